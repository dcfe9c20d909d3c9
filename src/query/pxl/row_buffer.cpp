#include "query/pxl/row_buffer.h"

namespace belfry::pxl {

Status append_entry(const table::Column& from, size_t row, table::Column& to) {
    if (from.type == table::Type::string) return append_to_pool(to.strings, from.string_at(row));
    to.uint128s.push_back(from.uint128_at(row));
    return {};
}

Status check_retained_rows(size_t rows) {
    constexpr size_t rows_max = size_t{1} << 30;
    if (rows <= rows_max) return {};
    return make_error(Code::exhausted, "a join, sort or group-by holds more than {} rows. Add a filter", rows_max);
}

RowBuffer::RowBuffer(const table::Relation& relation, RunContext& run) : run_(run), charge_(run.query) {
    for (const table::Field& field : relation) {
        Target target{.column = std::make_shared<table::Column>()};
        target.column->type = field.type;
        if (has_dictionary_form(field.type)) {
            target.dictionary = std::make_shared<table::Column>();
            target.dictionary->type = field.type;
            target.column->dictionary = target.dictionary;
        }
        batch_.columns.push_back(target.column);
        targets_.push_back(std::move(target));
    }
}

Status RowBuffer::append_entries(const table::Column& from, Target& to) {
    const auto first = static_cast<uint32_t>(to.dictionary->size());
    if (!from.dictionary) {
        for (size_t row = 0, rows = from.size(); row < rows; ++row) {
            TRY(append_entry(from, row, *to.dictionary));
            to.column->codes.push_back(first + static_cast<uint32_t>(row));
        }
        return {};
    }
    run_.used_entries.find(from);
    for (const uint32_t code : run_.used_entries.codes())
        TRY(append_entry(*from.dictionary, code, *to.dictionary));
    for (const uint32_t position : run_.used_entries.positions())
        to.column->codes.push_back(first + position);
    return {};
}

Status RowBuffer::append(const table::Batch& batch) {
    TRY(check_retained_rows(batch_.rows + batch.rows));
    for (size_t index = 0; index < targets_.size(); ++index) {
        const table::Column& from = *batch.columns[index];
        table::Column& to = *targets_[index].column;
        const size_t before = batch_.rows == 0 ? 0 : to.memory_bytes();
        if (to.dictionary) TRY(append_entries(from, targets_[index]));
        to.integers.insert(to.integers.end(), from.integers.begin(), from.integers.end());
        to.floats.insert(to.floats.end(), from.floats.begin(), from.floats.end());
        // Per column, because many columns can refer to one large input.
        TRY(charge_.add(to.memory_bytes() - before));
    }
    batch_.rows += batch.rows;
    return {};
}

}  // namespace belfry::pxl
