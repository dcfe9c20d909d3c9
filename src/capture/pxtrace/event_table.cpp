#include "capture/pxtrace/event_table.h"

namespace belfry::pxtrace {
namespace {

constexpr size_t BATCH_ROWS = 256;

size_t batch_bytes(const table::Batch& batch) {
    size_t bytes = 0;
    for (const table::ColumnPtr& column : batch.columns)
        bytes += column->memory_bytes();
    return bytes;
}

}  // namespace

EventTable::EventTable(std::string name, table::Relation relation, size_t bytes_max)
    : name_(std::move(name)),
      relation_(std::move(relation)),
      time_column_(table::find_field(relation_, "time_").value_or(0)),
      bytes_max_(bytes_max),
      hot_(relation_) {}

void EventTable::append(std::span<const table::Cell> row) {
    const std::lock_guard lock(mutex_);
    hot_.append(row);
    if (hot_.rows() < BATCH_ROWS) return;
    sealed_bytes_ += batch_bytes(sealed_.emplace_back(hot_.take()));
    while (sealed_bytes_ > bytes_max_) {
        const table::Batch& oldest = sealed_.front();
        sealed_bytes_ -= batch_bytes(oldest);
        evicted_rows_ += oldest.rows;
        complete_since_ns_ = oldest.columns[time_column_]->integers.back();
        sealed_.pop_front();
    }
}

uint64_t EventTable::evicted_rows() const {
    const std::lock_guard lock(mutex_);
    return evicted_rows_;
}

std::optional<int64_t> EventTable::complete_since_ns() const {
    const std::lock_guard lock(mutex_);
    return complete_since_ns_;
}

Status EventTable::check_open() const {
    if (!is_closed_) return {};
    return make_error(Code::not_found, "the tracepoint of the table '{}' has expired, or was deleted or replaced",
                      name_);
}

table::Batch EventTable::select(const table::Batch& batch, size_t from_row, const pxl::ScanRequest& request) const {
    std::vector<size_t> rows;
    const std::vector<int64_t>& times = batch.columns[time_column_]->integers;
    for (size_t row = from_row; row < batch.rows; ++row)
        if (times[row] >= request.from_ns && times[row] < request.to_ns) rows.push_back(row);
    table::Batch selected{.rows = rows.size()};
    for (const size_t index : request.columns) {
        auto column = std::make_shared<table::Column>();
        column->type = relation_[index].type;
        for (const size_t row : rows)
            column->append(batch.columns[index]->cell_at(row));
        selected.columns.push_back(std::move(column));
    }
    return selected;
}

Result<uint64_t> EventTable::scan(const pxl::ScanRequest& request,
                                  query::Context& context,
                                  const pxl::BatchConsumer& consume) const {
    std::unique_lock lock(mutex_);
    std::vector<table::Batch> batches(sealed_.begin(), sealed_.end());
    batches.push_back(table::BatchBuilder(hot_).take());
    uint64_t next_row = evicted_rows_;
    const bool has_evicted = request.cursor < next_row && request.from_ns < complete_since_ns_;
    lock.unlock();
    if (context.warnings() && has_evicted)
        (void)context.warnings()->add(
            fmt::format("{} does not cover the whole time range: older rows were evicted", name_));
    if (context.warnings() && request.from_ns < last_drop_ns_)
        (void)context.warnings()->add(
            fmt::format("{} is incomplete: the kernel has dropped events or map updates, or a process was not traced; "
                        "see px.GetTracepointStatus()",
                        name_));
    for (const table::Batch& batch : batches) {
        TRY(context.check());
        table::Batch selected = select(batch, std::max(request.cursor, next_row) - next_row, request);
        next_row += batch.rows;
        if (selected.rows > 0 && !TRY(consume(std::move(selected)))) break;
    }
    return next_row;
}

}  // namespace belfry::pxtrace
