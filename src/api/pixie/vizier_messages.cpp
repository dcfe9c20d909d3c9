#include "api/pixie/vizier_messages.h"

#include "base/hash.h"
#include "base/utf8.h"
#include "codec/protobuf.h"
#include "http/grpc.h"

//   ExecuteScriptRequest   1 query_str   4 exec_funcs* (1 func_name   2 arg_values* (1 name  2 value)   3 output_table_prefix)
//                          5 mutation
//   ExecuteScriptResponse  1 status   2 query_id   3 data (1 batch   2 execution_stats)   4 meta_data (1 relation  2 name  3 id)
//                          5 mutation_info (1 status   2 states* (1 id   2 state   3 name))
//   Status                 1 code   2 message   4 error_details* (1 compiler_error (1 line   2 column   3 message))
//   Relation               1 columns* (1 name   2 type   3 description   4 semantic type)
//   RowBatchData           1 cols*   2 num_rows   3 eow   4 eos   5 table_id
//   Column                 one of 1 boolean  2 int64  3 uint128 (1 low  2 high)  4 time64ns  5 float64  6 string; each has 1 data*
//   QueryExecutionStats    1 timing (1 execution_time_ns   2 compilation_time_ns)   2 bytes_processed   3 records_processed

namespace belfry::pixie {
namespace {

using codec::ProtoReader;
using codec::ProtoWriter;

std::string nested(uint32_t field, std::string_view message) {
    std::string out;
    ProtoWriter(out).bytes(field, message);
    return out;
}

/// Clients cannot parse a message with a protobuf `string` that is not UTF-8.
std::string valid_text(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const size_t length = utf8_length(text);
        out += length == 0 ? std::string_view("?") : text.substr(0, length);
        text.remove_prefix(std::max<size_t>(length, 1));
    }
    return out;
}

bool decode_argument(std::string_view message, pxl::ScriptArguments& out) {
    std::string_view name;
    std::string_view value;
    ProtoReader fields(message);
    while (fields.next()) {
        if (fields.field() == 1) name = fields.bytes();
        if (fields.field() == 2) value = fields.bytes();
    }
    out[std::string(name)] = value;
    return fields.ok();
}

bool decode_entry_point(std::string_view message, pxl::EntryPoint& out) {
    ProtoReader fields(message);
    while (fields.next()) {
        if (fields.field() == 1) out.function = fields.bytes();
        if (fields.field() == 2 && !decode_argument(fields.bytes(), out.arguments)) return false;
        if (fields.field() == 3) out.output = fields.bytes();
    }
    if (out.output.empty()) out.output = out.function;
    return fields.ok();
}

std::string encode_status(http::GrpcCode code, std::string_view message) {
    std::string out;
    ProtoWriter(out).varint(1, static_cast<uint64_t>(code));
    ProtoWriter(out).bytes(2, valid_text(message));
    return out;
}

std::string encode_relation(const table::Relation& relation) {
    std::string out;
    for (const table::Field& field : relation) {
        std::string column;
        ProtoWriter fields(column);
        fields.bytes(1, valid_text(field.name));
        fields.varint(2, static_cast<uint64_t>(field.type));
        fields.bytes(3, valid_text(field.description));
        fields.varint(4, static_cast<uint64_t>(field.semantic));
        ProtoWriter(out).bytes(1, column);
    }
    return out;
}

uint32_t column_field(table::Type type) {
    switch (type) {
        case table::Type::boolean: return 1;
        case table::Type::int64: return 2;
        case table::Type::uint128: return 3;
        case table::Type::time64ns: return 4;
        case table::Type::float64: return 5;
        case table::Type::string: break;
    }
    return 6;
}

std::string encode_column(table::Type type, const RowSlice& slice, size_t index) {
    std::string values;
    for (size_t row = slice.begin; row < slice.end; ++row) {
        const table::Column& column = *slice.batch.columns[index];
        if (type == table::Type::string) {
            ProtoWriter(values).bytes(1, column.string_at(row));
        } else if (type == table::Type::uint128) {
            std::string halves;
            ProtoWriter(halves).varint(1, column.uint128_at(row).low);
            ProtoWriter(halves).varint(2, column.uint128_at(row).high);
            ProtoWriter(values).bytes(1, halves);
        } else if (type == table::Type::float64) {
            put_le(values, std::bit_cast<uint64_t>(column.floats[row]));
        } else {
            put_varint(values, static_cast<uint64_t>(column.integers[row]));
        }
    }
    const bool is_packed = type != table::Type::string && type != table::Type::uint128;
    if (is_packed && !values.empty()) values = nested(1, values);
    return nested(column_field(type), values);
}

class VizierEncoder final : public ResultEncoder {
  public:
    explicit VizierEncoder(std::string query_id) : query_id_(std::move(query_id)) {}

    std::string mutations(const std::vector<pxl::TracepointStatus>& states) override {
        std::string message = nested(1, "");  // OK: no tracepoint is pending when a script runs
        for (const pxl::TracepointStatus& tracepoint : states) {
            std::string state = nested(1, table::to_text(tracepoint.id));
            ProtoWriter(state).varint(2, static_cast<uint64_t>(tracepoint.state));
            message += nested(2, state + nested(3, valid_text(tracepoint.name)));
        }
        return frame(nested(5, message));
    }

    std::string begin(const std::vector<pxl::PlanOutput>& outputs) override {
        outputs_ = &outputs;
        std::string out;
        for (size_t output = 0; output < outputs.size(); ++output) {
            const std::string metadata = nested(1, encode_relation(outputs[output].node->relation)) +
                                         nested(2, valid_text(outputs[output].name)) + nested(3, table_id(output));
            out += frame(nested(4, metadata));
        }
        return out;
    }

    std::string rows(size_t output, const RowSlice& slice) override { return batch_frame(output, slice, false); }

    std::string end(size_t output, bool) override {
        const table::Batch nothing;
        return batch_frame(output, {nothing}, true);
    }

    std::string summary(const RunSummary& run) override {
        std::string timing;
        ProtoWriter(timing).int64(1, run.execution_ns);
        ProtoWriter(timing).int64(2, run.compilation_ns);
        std::string stats = nested(1, timing);
        ProtoWriter(stats).varint(2, run.bytes_scanned);
        ProtoWriter(stats).varint(3, run.rows_scanned);
        notes_.clear();  // the summary has all warnings
        for (const std::string& name : run.truncated)
            warning(fmt::format("the table '{}' is truncated", name));
        for (const std::string& text : run.warnings)
            warning(text);
        return frame(take_notes() + nested(3, nested(2, stats)));
    }

    std::string warning(std::string_view text) override {
        notes_.append(notes_.empty() ? "" : "; ").append(text);
        return {};
    }

    std::string failure(const Error& error) override { return status_frame(&error); }

  private:
    [[nodiscard]] std::string table_id(size_t output) const {
        return table::to_text({.high = hash64(query_id_), .low = output});
    }

    [[nodiscard]] std::string frame(std::string response) const {
        ProtoWriter(response).bytes(2, query_id_);
        return http::write_grpc_frame(response);
    }

    /// The API has no field for warnings, so they are the message of an OK status in the next response with data.
    [[nodiscard]] std::string take_notes() {
        return notes_.empty() ? "" : nested(1, encode_status(http::GrpcCode::ok, std::exchange(notes_, {})));
    }

    [[nodiscard]] std::string batch_frame(size_t output, const RowSlice& slice, bool is_last) {
        const table::Relation& relation = (*outputs_)[output].node->relation;
        std::string batch;
        ProtoWriter fields(batch);
        for (size_t column = 0; column < relation.size(); ++column)
            fields.bytes(1, encode_column(relation[column].type, slice, column));
        fields.varint(2, slice.end - slice.begin);
        fields.varint(3, is_last ? 1 : 0);
        fields.varint(4, is_last ? 1 : 0);
        fields.bytes(5, table_id(output));
        return frame(take_notes() + nested(3, nested(1, batch)));
    }

    const std::string query_id_;
    std::string notes_;
    const std::vector<pxl::PlanOutput>* outputs_ = nullptr;
};

}  // namespace

Result<pxl::Script> decode_execute_request(std::string_view message) {
    pxl::Script out;
    ProtoReader fields(message);
    bool is_valid = true;
    while (is_valid && fields.next()) {
        if (fields.field() == 1) out.text = fields.bytes();
        if (fields.field() == 5) out.reports_mutations = fields.uint64() != 0;
        if (fields.field() == 4) is_valid = decode_entry_point(fields.bytes(), out.entry_points.emplace_back());
    }
    if (!is_valid || !fields.ok()) return make_error(Code::invalid, "malformed ExecuteScriptRequest message");
    return out;
}

std::unique_ptr<ResultEncoder> vizier_encoder(const std::string& query_id) {
    return std::make_unique<VizierEncoder>(query_id);
}

std::string compiler_error_frame(const Error& error, const pxl::SourcePosition& position, std::string_view script) {
    // Python's client looks the line up in the script, so it must exist, also for an error at the end of the text.
    const int64_t line_count =
        std::count(script.begin(), script.end(), '\n') + (script.empty() || script.ends_with('\n') ? 0 : 1);
    std::string detail;
    ProtoWriter fields(detail);
    fields.int64(1, std::min<int64_t>(position.line, line_count));
    fields.int64(2, position.column);
    fields.bytes(3, valid_text(error.message));
    std::string status = encode_status(http::GrpcCode::invalid_argument, error.message);
    if (line_count > 0) status += nested(4, nested(1, detail));
    return http::write_grpc_frame(nested(1, status));
}

std::string status_frame(const Error* error) {
    const std::string status = error == nullptr ? "" : encode_status(http::grpc_code(*error), error->message);
    return http::write_grpc_frame(nested(1, status));
}

}  // namespace belfry::pixie
