#include "support/pxl_script.h"

#include "query/pxl/executor.h"
#include "table/schemas.h"

#include <algorithm>
#include <numeric>

namespace belfry::tests {
namespace {

using table::Cell;
using table::Semantic;
using table::Type;
using CellRows = std::vector<std::vector<Cell>>;

constexpr int64_t ONE_SECOND_NS = 1'000'000'000;
constexpr table::Uint128 WEB_UPID = table::make_upid(1, 10, 100);
constexpr table::Uint128 DB_UPID = table::make_upid(1, 20, 200);

class ScriptTable final : public pxl::TableSource {
  public:
    ScriptTable(std::string_view name, table::Relation relation, CellRows rows)
        : name_(name), relation_(std::move(relation)), rows_(std::move(rows)) {}

    [[nodiscard]] std::string_view name() const override { return name_; }
    [[nodiscard]] std::string_view description() const override { return "A table for tests"; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }

    Result<uint64_t> scan(const pxl::ScanRequest& request,
                          query::Context& context,
                          const pxl::BatchConsumer& consume) const override {
        TRY(context.check());
        table::Relation selected;
        for (const size_t column : request.columns)
            selected.push_back(relation_[column]);
        table::BatchBuilder builder(selected);
        for (const std::vector<Cell>& row : std::span(rows_).subspan(request.cursor)) {
            if (!matches(row, request)) continue;
            std::vector<Cell> cells;
            for (const size_t column : request.columns)
                cells.push_back(row[column]);
            builder.append(cells);
        }
        if (builder.rows() > 0) TRY(consume(builder.take()));
        return rows_.size();
    }

  private:
    [[nodiscard]] bool matches(const std::vector<Cell>& row, const pxl::ScanRequest& request) const {
        if (relation_[0].name == "time_") {
            const int64_t time_ns = std::get<int64_t>(row[0]);
            if (time_ns < request.from_ns || time_ns >= request.to_ns) return false;
        }
        return std::all_of(request.hints.begin(), request.hints.end(), [&](const pxl::EqualityHint& hint) {
            return std::get<std::string_view>(row[hint.column]) == hint.value;
        });
    }

    std::string_view name_;
    table::Relation relation_;
    CellRows rows_;
};

std::shared_ptr<ScriptTable> requests_table() {
    const auto row = [](int64_t second, table::Uint128 upid, std::string_view path, int64_t status, int64_t latency,
                        double load) {
        return std::vector<Cell>{second * ONE_SECOND_NS, upid, path, status, latency, load};
    };
    return std::make_shared<ScriptTable>(
        "requests",
        table::Relation{{"time_", Type::time64ns},
                        {"upid", Type::uint128, Semantic::upid},
                        {"path", Type::string},
                        {"status", Type::int64},
                        {"latency", Type::int64, Semantic::duration_ns},
                        {"load", Type::float64}},
        CellRows{row(10, WEB_UPID, "/cart", 200, 30, 0.5), row(20, WEB_UPID, "/pay", 500, 90, 1.5),
                 row(50, DB_UPID, "/cart", 404, 10, 0.25), row(90, WEB_UPID, "/cart", 200, 50, 2.0)});
}

std::shared_ptr<ScriptTable> owners_table() {
    return std::make_shared<ScriptTable>("owners", table::Relation{{"path", Type::string}, {"team", Type::string}},
                                         CellRows{{"/cart", "red"}, {"/help", "blue"}});
}

/// A number is the row number times a factor that depends on the column's name, so each counter has its own rate.
Cell generated_cell(const table::Field& field, int64_t row) {
    if (field.name == "trace_role") return int64_t{2};
    if (field.name == "remote_port" || field.name == "protocol" || field.name == "counted_since") return int64_t{1};
    if (field.name == "resp_status" && field.type == Type::int64) return row * 200;
    if (field.name == "remote_addr") return "10.0.0.2";
    if (field.name == "pod_id") return "id-web";
    switch (field.type) {
        case Type::time64ns: return (70 + 4 * row) * ONE_SECOND_NS;
        case Type::uint128: return WEB_UPID;
        case Type::string: return "text";
        case Type::boolean: return int64_t{0};
        case Type::float64: return 0.5;
        default: return std::accumulate(field.name.begin(), field.name.end(), int64_t{0}) * row;
    }
}

std::shared_ptr<ScriptTable> generated_table(const table::Schema& schema) {
    CellRows rows;
    for (int64_t number = 1; number <= 3; ++number) {
        std::vector<Cell>& row = rows.emplace_back();
        for (const table::Field& field : schema.relation)
            row.push_back(generated_cell(field, number));
    }
    return std::make_shared<ScriptTable>(schema.name, schema.relation, std::move(rows));
}

void add_workload(table::Metadata& metadata, const std::string& name, const std::string& ip, table::Uint128 upid) {
    const auto workload = std::make_shared<table::Workload>(table::Workload{.pod_id = "id-" + name,
                                                                            .pod_name = "shop/" + name,
                                                                            .service_id = "service-" + name,
                                                                            .service_name = "shop/" + name + "-service",
                                                                            .namespace_name = "shop",
                                                                            .node_name = "host",
                                                                            .container_id = "container-" + name,
                                                                            .container_name = name,
                                                                            .ip = ip});
    metadata.workloads.push_back(workload);
    metadata.by_address[ip] = workload;
    metadata.processes[upid] = std::make_shared<table::Process>(table::Process{name, "/bin/" + name, workload});
}

class TextSink final : public pxl::ResultSink {
  public:
    explicit TextSink(const pxl::Plan& plan) {
        for (const pxl::PlanOutput& output : plan.outputs) {
            std::string& text = tables.emplace_back(output.name + ":");
            for (const table::Field& field : output.node->relation) {
                text += fmt::format(" {}:{}", field.name, name_of(field.type));
                if (field.semantic != Semantic::none) text += fmt::format("/{}", name_of(field.semantic).substr(3));
            }
            text += '\n';
        }
    }

    Status rows(size_t output, const table::Batch& batch) override {
        std::string& text = tables[output];
        for (size_t row = 0; row < batch.rows; ++row) {
            text += ' ';
            for (const table::ColumnPtr& column : batch.columns)
                text += " " + cell_text(*column, row);
            text += '\n';
        }
        return {};
    }

    Status end(size_t output, bool truncated) override {
        if (truncated) tables[output] += "  (truncated)\n";
        return {};
    }

    std::vector<std::string> tables;

  private:
    static std::string cell_text(const table::Column& column, size_t row) {
        if (table::is_integer(column.type)) return std::to_string(column.integers[row]);
        if (column.type == Type::float64) return fmt::format("{:.6g}", column.floats[row]);
        if (column.type == Type::uint128) return to_text(column.uint128_at(row));
        return fmt::format("'{}'", column.string_at(row));
    }
};

}  // namespace

const pxl::Environment& pxl_environment() {
    static const pxl::Environment environment = [] {
        auto metadata = std::make_shared<table::Metadata>();
        metadata->asid = 1;
        metadata->host_name = "host";
        add_workload(*metadata, "web", "10.0.0.1", WEB_UPID);
        add_workload(*metadata, "db", "10.0.0.2", DB_UPID);
        pxl::Environment result{
            .tables = {requests_table(), owners_table()}, .metadata = metadata, .now_ns = 100 * ONE_SECOND_NS};
        for (const table::Schema& schema : table::schemas())
            result.tables.push_back(generated_table(schema));
        return result;
    }();
    return environment;
}

Result<std::string> run_pxl_plan(pxl::Plan plan, query::Context& context) {
    TextSink sink(plan);
    TRY(pxl::Execution(std::move(plan)).run(pxl_environment(), context, sink));
    std::string text;
    for (const std::string& table : sink.tables)
        text += table;
    return text;
}

}  // namespace belfry::tests
