#pragma once

#include "base/clock.h"
#include "query/pxl/executor.h"

#include <doctest/doctest.h>

#include <algorithm>
#include <string>
#include <vector>

namespace belfry::executor_test {

using TextRows = std::vector<std::string>;

inline std::string cell_text(const table::Cell& cell) {
    if (const auto* integer = std::get_if<int64_t>(&cell)) return fmt::format("{}", *integer);
    if (const auto* real = std::get_if<double>(&cell))
        return std::isnan(*real) ? "nan" : fmt::format("{}", *real + 0.0);
    if (const auto* id = std::get_if<table::Uint128>(&cell)) return fmt::format("{}:{}", id->high, id->low);
    return std::string(std::get<std::string_view>(cell));
}

inline TextRows sorted(TextRows rows) {
    std::sort(rows.begin(), rows.end());
    return rows;
}

inline table::ColumnPtr column_of(table::Type type, std::initializer_list<table::Cell> cells) {
    table::Column column{.type = type};
    for (const table::Cell& cell : cells)
        column.append(cell);
    return std::make_shared<const table::Column>(std::move(column));
}

/// Null if there is no such overload.
inline const pxl::Function* find_operator(std::string_view name, const std::vector<table::Type>& parameters) {
    static const std::vector<pxl::Function> ALL = pxl::operator_functions();
    for (const pxl::Function& function : ALL)
        if (function.name == name && function.parameters == parameters) return &function;
    return nullptr;
}

inline const pxl::AggregateFunction* find_aggregate(std::string_view name, table::Type parameter) {
    for (const pxl::AggregateFunction& function : pxl::aggregate_functions())
        if (function.name == name && function.parameter == parameter) return &function;
    return nullptr;
}

/// A table of prepared batches. It ignores time ranges and hints, and its cursor counts batches.
class BatchTable : public pxl::TableSource {
  public:
    BatchTable(std::string table_name, table::Relation fields)
        : name_(std::move(table_name)), relation_(std::move(fields)) {}

    void add(std::initializer_list<std::initializer_list<table::Cell>> rows) {
        table::BatchBuilder builder(relation_);
        for (const auto& row : rows)
            builder.append(row);
        batches.push_back(builder.take());
    }

    [[nodiscard]] std::string_view name() const override { return name_; }
    [[nodiscard]] std::string_view description() const override { return ""; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }
    Result<uint64_t> scan(const pxl::ScanRequest& request,
                          query::Context& /*context*/,
                          const pxl::BatchConsumer& consume) const override {
        for (size_t index = request.cursor; index < batches.size(); ++index) {
            table::Batch batch{.rows = batches[index].rows};
            for (const size_t column : request.columns)
                batch.columns.push_back(batches[index].columns[column]);
            ++batches_read;
            if (!TRY(consume(std::move(batch)))) break;
        }
        return uint64_t{batches.size()};
    }
    [[nodiscard]] std::optional<int64_t> complete_since_ns() const override { return since_ns; }

    std::vector<table::Batch> batches;
    std::optional<int64_t> since_ns;
    mutable size_t batches_read = 0;

  private:
    std::string name_;
    table::Relation relation_;
};

/// Each row as its cells, separated by commas.
struct TextSink : pxl::ResultSink {
    struct Output {
        TextRows rows;
        size_t batch_rows_max = 0;
        int ends = 0;
        bool truncated = false;
    };
    std::map<size_t, Output> outputs;

    Status rows(size_t output, const table::Batch& batch) override {
        Output& target = outputs[output];
        CHECK(target.ends == 0);
        target.batch_rows_max = std::max(target.batch_rows_max, batch.rows);
        for (size_t row = 0; row < batch.rows; ++row) {
            std::string& text = target.rows.emplace_back();
            for (size_t column = 0; column < batch.columns.size(); ++column)
                text += (column == 0 ? "" : ",") + cell_text(batch.columns[column]->cell_at(row));
        }
        return {};
    }
    Status end(size_t output, bool truncated) override {
        ++outputs[output].ends;
        outputs[output].truncated = truncated;
        return {};
    }
};

}  // namespace belfry::executor_test
