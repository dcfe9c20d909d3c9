#include "base/cardinality_budget.h"

#include "base/utf8.h"

#include <algorithm>
#include <cstdlib>

namespace belfry {

bool CardinalityAccount::admit(const Request& request) {
    constexpr uint64_t GUARANTEED_DIVISOR = 16;
    constexpr uint64_t MONITORING_DIVISOR = 8;
    constexpr uint64_t MONITORING_BYTES_MIN = 8 << 20;  // some 30 hosts
    // An owner stops at this multiple of what is left, which is 80% of an otherwise empty budget.
    constexpr uint64_t OWNER_FACTOR = 4;
    if (!budget_ || !is_enforced_) return true;
    const uint64_t bytes_max = budget_->bytes_max();
    const uint64_t used = budget_->used_bytes() + request.bytes;
    if (bytes_ + request.bytes <= bytes_max / GUARANTEED_DIVISOR) return true;
    if (used + request.owner_bytes / OWNER_FACTOR <= bytes_max) return true;
    // Regardless of the total, which exceeds the budget after a restart with less memory.
    if (request.is_monitoring && request.owner_bytes <= bytes_max / MONITORING_DIVISOR &&
        exempt_bytes_ + request.bytes <= std::max(bytes_max / MONITORING_DIVISOR, MONITORING_BYTES_MIN)) {
        exempt_bytes_ += request.bytes;
        return true;
    }
    rejected_ms_ = request.now_ms;
    return false;
}

void CardinalityAccount::set(uint64_t bytes) {
    if (budget_) budget_->used_bytes_.fetch_add(bytes - bytes_, std::memory_order_relaxed);  // wraps if it shrinks
    if (bytes < bytes_) exempt_bytes_ -= std::min(exempt_bytes_, bytes_ - bytes);
    bytes_ = bytes;
}

bool CardinalityAccount::has_rejected_recently(int64_t now_ms) const {
    constexpr int64_t REPORTED_MS = 660'000;  // outlasts the ingestion check's finding, whose alarm this one covers
    return std::abs(now_ms - rejected_ms_) < REPORTED_MS;
}

std::string quote_offender(std::string_view name) {
    constexpr size_t SHOWN_BYTES = 120;
    const std::string_view shown = name.substr(0, utf8_prefix(name.substr(0, SHOWN_BYTES)));
    return '"' + std::string(shown) + (shown.size() < name.size() ? "...\"" : "\"");
}

}  // namespace belfry
