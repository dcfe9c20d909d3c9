#include "query/pxl/memory_charge.h"

namespace belfry::pxl {
namespace {

constexpr uint64_t COLUMN_TEXT_BYTES_MAX = UINT32_MAX;  // StringPool has 32-bit offsets

Error column_text_too_large() {
    return make_error(Code::exhausted,
                      "a string column exceeds its limit of 4 GiB. Use a shorter time range, or add a filter");
}

}  // namespace

Status MemoryCharge::set(uint64_t bytes) {
    if (bytes > bytes_) {
        TRY(budget_.charge_memory(bytes - bytes_));
        bytes_ = bytes;
        return {};
    }
    budget_.release_memory(bytes_ - bytes);
    bytes_ = bytes;
    return budget_.check();
}

Status check_text_fits(query::Budget& budget, uint64_t bytes) {
    if (bytes > COLUMN_TEXT_BYTES_MAX) return column_text_too_large();
    return MemoryCharge(budget).set(bytes);
}

Status append_to_pool(table::StringPool& pool, std::string_view text) {
    if (pool.memory_bytes() + text.size() > COLUMN_TEXT_BYTES_MAX) return column_text_too_large();
    pool.push_back(text);
    return {};
}

}  // namespace belfry::pxl
