#include "api/pixie/visibility.h"

#include "http/permission.h"
#include "query/pxl/source_wrapper.h"
#include "table/schemas.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

/// A captured table as other tenants see it.
class EmptyTable final : public pxl::TableSource {
  public:
    explicit EmptyTable(const table::Schema& schema) : schema_(schema), relation_(table::script_relation(schema)) {}

    [[nodiscard]] std::string_view name() const override { return schema_.name; }
    [[nodiscard]] std::string_view description() const override { return schema_.description; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }
    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest&,
                                        query::Context&,
                                        const pxl::BatchConsumer&) const override {
        return uint64_t{0};
    }

  private:
    const table::Schema& schema_;  // static
    const table::Relation relation_;
};

table::ColumnPtr placeholder_column(table::Type type, size_t rows) {
    auto column = std::make_shared<table::Column>();
    column->type = type;
    if (type == table::Type::string) {
        auto dictionary = std::make_shared<table::Column>();
        dictionary->type = type;
        dictionary->strings.push_back(RESTRICTED);
        column->dictionary = std::move(dictionary);
        column->codes.resize(rows);
    } else if (type == table::Type::float64) {
        column->floats.resize(rows);
    } else if (type == table::Type::uint128) {
        column->uint128s.resize(rows);
    } else {
        column->integers.resize(rows);
    }
    return column;
}

bool has_query_strings(const table::Field& field) {
    return field.name == "req_path";
}

/// Replaces the query, fragment or parameters of each path. A dictionary column is rewritten once per entry.
table::ColumnPtr without_query_strings(const table::ColumnPtr& paths) {
    const table::StringPool& strings = paths->dictionary ? paths->dictionary->strings : paths->strings;
    auto plain = std::make_shared<table::Column>();
    plain->type = table::Type::string;
    for (size_t index = 0; index < strings.size(); ++index) {
        const std::string_view path = strings[index];
        const size_t mark = path.find_first_of("?#;");
        if (mark == path.npos)
            plain->strings.push_back(path);
        else
            plain->strings.push_back(std::string(path.substr(0, mark + 1)).append(RESTRICTED));
    }
    if (!paths->dictionary) return plain;
    auto encoded = std::make_shared<table::Column>(*paths);
    encoded->dictionary = std::move(plain);
    return encoded;
}

/// The cells of `original` in the rows without values, and those of `restricted` in the others.
table::ColumnPtr merged_by_row(const table::Column& metadata_only,
                               const table::Column& original,
                               const table::Column& restricted) {
    auto out = std::make_shared<table::Column>();
    out->type = original.type;
    for (size_t row = 0; row < metadata_only.size(); ++row)
        out->append((metadata_only.integers[row] != 0 ? original : restricted).cell_at(row));
    return out;
}

/// Hides the payload columns and the query strings of the rows that hold values. Neither is used as a hint, so a script
/// cannot test a guess.
class RestrictedTable final : public pxl::SourceWrapper {
  public:
    using SourceWrapper::SourceWrapper;

    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest& request,
                                        query::Context& context,
                                        const pxl::BatchConsumer& consume) const override {
        const table::Relation& fields = relation();
        const auto is_restricted = [&](size_t column) {
            return fields[column].payload || has_query_strings(fields[column]);
        };
        const std::optional<size_t> flag = wrapped().metadata_only_column();
        pxl::ScanRequest permitted = request;
        if (flag) permitted.columns.push_back(*flag);
        std::erase_if(permitted.hints, [&](const pxl::EqualityHint& hint) { return is_restricted(hint.column); });
        return wrapped().scan_lazily(
            permitted, context, [&](table::Batch batch, const pxl::ColumnLoader& load) -> Result<bool> {
                const table::ColumnPtr flags = flag ? batch.columns.back() : nullptr;
                const size_t value_rows =
                    flags ? static_cast<size_t>(std::ranges::count(flags->integers, 0)) : batch.rows;
                batch.columns.resize(request.columns.size());
                for (size_t position = 0; position < batch.columns.size(); ++position) {
                    const table::Field& field = fields[request.columns[position]];
                    table::ColumnPtr& column = batch.columns[position];
                    if (!column && (!field.payload || value_rows < batch.rows)) column = TRY(load(position));
                    if (!is_restricted(request.columns[position]) || (column && value_rows == 0)) continue;
                    const table::ColumnPtr hidden =
                        field.payload ? placeholder_column(field.type, batch.rows) : without_query_strings(column);
                    column = value_rows == batch.rows ? hidden : merged_by_row(*flags, *column, *hidden);
                }
                return consume(std::move(batch));
            });
    }
};

Tables empty_captured_tables() {
    Tables out;
    for (const table::Schema& schema : table::schemas())
        out.push_back(std::make_shared<EmptyTable>(schema));
    return out;
}

bool has_captured_values(const PxlParts& parts, std::string_view name) {
    for (const table::Schema& schema : table::schemas())
        if (schema.name == name) return schema.has_payloads();
    return std::ranges::none_of(parts.telemetry_tables, [&](const auto& source) { return source->name() == name; });
}

bool reads_command_lines(std::vector<pxl::ExpressionPtr> pending) {
    std::set<pxl::ExpressionPtr> seen;
    while (!pending.empty()) {
        const pxl::ExpressionPtr next = std::move(pending.back());
        pending.pop_back();
        if (next->function != nullptr && next->function->name == "upid_to_cmdline") return true;
        if (seen.insert(next).second) pending.insert(pending.end(), next->arguments.begin(), next->arguments.end());
    }
    return false;
}

}  // namespace

std::set<std::string> captured_sources(const PxlParts& parts, const pxl::Plan& plan) {
    std::set<std::string> out;
    std::set<pxl::NodePtr> seen;
    std::vector<pxl::NodePtr> pending;
    std::vector<pxl::ExpressionPtr> expressions;
    pending.reserve(plan.outputs.size());
    for (const pxl::PlanOutput& output : plan.outputs)
        pending.push_back(output.node);
    while (!pending.empty()) {
        const pxl::NodePtr node = std::move(pending.back());
        pending.pop_back();
        if (!seen.insert(node).second) continue;
        pending.insert(pending.end(), node->inputs.begin(), node->inputs.end());
        if (const auto* filter = std::get_if<pxl::FilterOp>(&node->op)) expressions.push_back(filter->predicate);
        if (const auto* map = std::get_if<pxl::MapOp>(&node->op))
            expressions.insert(expressions.end(), map->columns.begin(), map->columns.end());
        const auto* scan = std::get_if<pxl::ScanOp>(&node->op);
        if (scan != nullptr && has_captured_values(parts, scan->source->name())) out.emplace(scan->source->name());
    }
    if (reads_command_lines(std::move(expressions))) out.emplace("command lines");
    return out;
}

pxl::Environment captured_environment(const PxlParts& parts, bool sees_payloads) {
    pxl::Environment out{.tables = parts.captured_tables(),
                         .metadata = parts.metadata(),
                         .now_ns = parts.clock.now_ns(),
                         .started_ns = parts.started_ns,
                         .arguments_restricted = !sees_payloads};
    if (!sees_payloads)
        for (auto& source : out.tables)
            source = std::make_shared<RestrictedTable>(source);
    return out;
}

pxl::Environment environment_for(const PxlParts& parts, const http::Identity& identity) {
    const bool sees_payloads = http::holds_permission(identity, http::Permission::payloads);
    pxl::Environment out = http::sees_capture(identity)
                               ? captured_environment(parts, sees_payloads)
                               : pxl::Environment{.tables = empty_captured_tables(),
                                                  .metadata = std::make_shared<const table::Metadata>(),
                                                  .now_ns = parts.clock.now_ns(),
                                                  .started_ns = parts.started_ns,
                                                  .arguments_restricted = !sees_payloads};
    out.tables.insert(out.tables.end(), parts.telemetry_tables.begin(), parts.telemetry_tables.end());
    out.is_distributed = parts.fleet.reaches_other_nodes && parts.fleet.reaches_other_nodes(identity);
    if (parts.fleet.agents) out.agents = [&parts, identity] { return parts.fleet.agents(identity); };
    out.may_export = http::has_permission(identity, http::Permission::exporting);
    out.may_trace = http::has_permission(identity, http::Permission::tracing);
    if (out.may_trace) out.tracer = parts.tracer;
    return out;
}

}  // namespace belfry::pixie
