#pragma once

#include "ingest/metric/writer.h"

namespace belfry::ingest {

// How a write's outcome records rejected samples and exemplars.

void refuse(WriteOutcome& outcome, Refusal reason, uint64_t samples, const auto& message, const auto& series) {
    outcome.rejected[static_cast<size_t>(reason)] += samples;
    outcome.rejected_samples += samples;
    if (outcome.first_reason) return;
    outcome.first_reason = reason;
    outcome.first_message = message();
    outcome.first_series = series();
}

void refuse_exemplar(const WireBatch& batch, uint32_t series, WriteOutcome& outcome, const std::string& message);
void count_refusals(const WriteOutcome& outcome);
/// For messages and the status page.
[[nodiscard]] std::string show_series(const WireBatch& batch, std::string_view wire);

}  // namespace belfry::ingest
