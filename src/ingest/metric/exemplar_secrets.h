#pragma once

#include "ingest/metric/wire_batch.h"

#include <optional>

namespace belfry::ingest {

class LineSecrets;

/// A copy of the batch with redacted exemplar labels, or nothing if they contain no secret. Labels are treated like the fields
/// of a log line, except for trace and span IDs, which never change.
[[nodiscard]] std::optional<WireBatch> redact_exemplars(const WireBatch& batch, const LineSecrets& secrets);

}  // namespace belfry::ingest
