#pragma once

#include "ingest/metric/writer.h"

#include <string>
#include <vector>

namespace belfry::ingest {

/// The valid rows of a batch as records that need no series dictionary (codec/standalone_samples.h).
[[nodiscard]] std::vector<std::string> standalone_records(const WireBatch& batch, const ValidRows& valid);
/// For a batch of canonical labels that its receiver will validate.
[[nodiscard]] ValidRows all_rows(const WireBatch& batch);

}  // namespace belfry::ingest
