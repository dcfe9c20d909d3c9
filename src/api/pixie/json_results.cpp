// The results of scripts as JSON and as newline-delimited JSON (NDJSON).
#include "api/pixie/result_encoder.h"
#include "base/json.h"
#include "http/message.h"

namespace belfry::pixie {
namespace {

void write_columns(JsonWriter& json, const table::Relation& relation) {
    json.key("columns").begin_array();
    for (const table::Field& field : relation)
        json.begin_object()
            .field("name", field.name)
            .field("type", table::name_of(field.type))
            .field("semantic", table::name_of(field.semantic))
            .end_object();
    json.end_array();
}

void write_cell(JsonWriter& json, table::Type type, const table::Column& column, size_t row) {
    switch (type) {
        case table::Type::boolean: json.boolean(column.integers[row] != 0); break;
        case table::Type::int64: json.integer(column.integers[row]); break;
        case table::Type::uint128: json.string(table::to_text(column.uint128_at(row))); break;
        case table::Type::float64: json.number(column.floats[row]); break;
        case table::Type::string: json.string(column.string_at(row)); break;
        // JavaScript would round a number
        case table::Type::time64ns: json.string(std::to_string(column.integers[row])); break;
    }
}

void write_rows(JsonWriter& json, const table::Relation& relation, const RowSlice& slice) {
    for (size_t row = slice.begin; row < slice.end; ++row) {
        json.begin_array();
        for (size_t column = 0; column < relation.size(); ++column)
            write_cell(json, relation[column].type, *slice.batch.columns[column], row);
        json.end_array();
    }
}

void write_strings(JsonWriter& json, std::string_view name, const std::vector<std::string>& strings) {
    json.key(name).begin_array();
    for (const std::string& text : strings)
        json.string(text);
    json.end_array();
}

void write_completeness(JsonWriter& json, const RunSummary& run) {
    write_strings(json, "incomplete", run.incomplete);
    json.key("since");
    if (run.complete_since_ns)
        json.string(std::to_string(*run.complete_since_ns));
    else
        json.null();
    if (!run.warnings.empty()) write_strings(json, "warnings", run.warnings);
}

void write_stats(JsonWriter& json, const RunSummary& run) {
    json.field("rows_scanned", run.rows_scanned).field("bytes_scanned", run.bytes_scanned);
    if (run.bytes_transferred > 0) json.field("bytes_transferred", run.bytes_transferred);
    json.field("compilation_ns", run.compilation_ns).field("execution_ns", run.execution_ns);
}

class JsonEncoder final : public ResultEncoder {
  public:
    std::string begin(const std::vector<pxl::PlanOutput>& outputs) override {
        outputs_ = &outputs;
        has_rows_.assign(outputs.size(), false);
        return R"({"tables":[)";
    }

    std::string rows(size_t output, const RowSlice& slice) override {
        if (slice.begin == slice.end) return {};
        JsonWriter json;
        json.buffer() = has_rows_[output] ? "," : table_head(output);
        has_rows_[output] = true;
        write_rows(json, (*outputs_)[output].node->relation, slice);
        return json.take();
    }

    std::string end(size_t output, bool truncated) override {
        return fmt::format(R"({}],"truncated":{}}})", has_rows_[output] ? "" : table_head(output), truncated);
    }

    std::string summary(const RunSummary& run) override {
        JsonWriter json;
        json.buffer() = "],";
        write_completeness(json, run);
        json.key("stats").begin_object();
        write_stats(json, run);
        json.end_object().end_object();
        return json.take();
    }

    std::string failure(const Error&) override { return {}; }

  private:
    /// Up to the first row.
    [[nodiscard]] std::string table_head(size_t output) const {
        JsonWriter json;
        if (output > 0) json.buffer() = ",";
        json.begin_object().field("name", (*outputs_)[output].name);
        write_columns(json, (*outputs_)[output].node->relation);
        json.key("rows").begin_array();
        return json.take();
    }

    const std::vector<pxl::PlanOutput>* outputs_ = nullptr;
    std::vector<bool> has_rows_;
};

class NdjsonEncoder final : public ResultEncoder {
  public:
    std::string begin(const std::vector<pxl::PlanOutput>& outputs) override {
        outputs_ = &outputs;
        std::string out;
        for (const pxl::PlanOutput& output : outputs) {
            JsonWriter json = open_line("meta");
            json.field("table", output.name);
            write_columns(json, output.node->relation);
            if (output.streaming) json.field("streaming", true);
            out += close_line(json);
        }
        return out;
    }

    std::string rows(size_t output, const RowSlice& slice) override {
        JsonWriter json = open_line("rows");
        json.field("table", (*outputs_)[output].name).key("rows").begin_array();
        write_rows(json, (*outputs_)[output].node->relation, slice);
        return close_line(json.end_array());
    }

    std::string end(size_t output, bool truncated) override {
        if (!truncated) return {};
        JsonWriter json = open_line("rows");
        json.field("table", (*outputs_)[output].name).key("rows").begin_array().end_array();
        return close_line(json.field("truncated", true));
    }

    std::string warning(std::string_view text) override {
        JsonWriter json = open_line("warning");
        json.field("warning", text);
        return close_line(json);
    }

    std::string incomplete(const std::vector<std::string>& nodes) override {
        JsonWriter json = open_line("incomplete");
        write_strings(json, "nodes", nodes);
        return close_line(json);
    }

    std::string summary(const RunSummary& run) override {
        JsonWriter json = open_line("stats");
        write_strings(json, "truncated", run.truncated);
        write_completeness(json, run);
        write_stats(json, run);
        return close_line(json);
    }

    std::string failure(const Error& error) override {
        return R"({"type":"error",)" + http::error_response(error).body.substr(1) + "\n";
    }

  private:
    static JsonWriter open_line(std::string_view type) {
        JsonWriter json;
        json.begin_object().field("type", type);
        return json;
    }
    static std::string close_line(JsonWriter& json) { return json.end_object().take() + "\n"; }

    const std::vector<pxl::PlanOutput>* outputs_ = nullptr;
};

}  // namespace

std::unique_ptr<ResultEncoder> json_encoder() {
    return std::make_unique<JsonEncoder>();
}

std::unique_ptr<ResultEncoder> ndjson_encoder() {
    return std::make_unique<NdjsonEncoder>();
}

}  // namespace belfry::pixie
