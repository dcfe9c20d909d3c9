#include "query/vector/growing_rows.h"

namespace belfry::query {

Result<size_t> GrowingRows::row_of(std::string_view labels) {
    const size_t row = index_.find_or_add(labels);
    if (row < table_->count()) return row;
    TRY(space_.budget().charge_series(1));
    TRY(space_.budget().charge_memory(labels.size() + bytes_a_row_ + ROW_OVERHEAD_BYTES));
    return table_->add({index_.labels(row)});
}

Steps steps_of(const Windows& windows, int64_t time_ms) {
    const Grid& grid = windows.grid;
    const int64_t first_end_ms = windows.end_ms(0);
    if (time_ms <= first_end_ms - windows.range_ms || time_ms > windows.end_ms(grid.count - 1)) return {};
    const auto steps_before = [&](int64_t length_ms) {  // windows whose ends lie less than this behind the first
        return length_ms <= 0 ? size_t{0} : static_cast<size_t>((length_ms - 1) / grid.step_ms + 1);
    };
    return {steps_before(time_ms - first_end_ms),
            std::min(grid.count, steps_before(time_ms + windows.range_ms - first_end_ms))};
}

}  // namespace belfry::query
