#include "capture/protocol/cql_bodies.h"

#include "base/hex.h"
#include "base/json.h"
#include "base/number.h"
#include "capture/protocol/row_text.h"

#include <bit>

namespace belfry::capture {
namespace {

SqlStatement read_cql_statement(FieldReader& in, const ParserOptions& options) {
    const std::string_view text = read_cql_bytes(in);
    return read_sql_statement(text, !in.ok(), SqlDialect::cql, options);
}

PreparedStatement read_cql_prepared(FieldReader& in, PreparedStatements& statements, const ParserOptions& options) {
    const std::string_view id = read_cql_string(in);
    const PreparedStatement* known = statements.find_to_execute(id, SqlDialect::cql, options);
    const ParserOptions unnumbered{.redact = options.redact};  // the ID is a hash of the statement
    return known != nullptr ? *known : PreparedStatement{statement_prepared_earlier(hex_encode(id), unnumbered)};
}

/// Decodes numbers, timestamps, booleans and UUIDs. Other values stay as they are.
std::string cql_value_text(std::string_view bytes, uint8_t type) {
    enum Type : uint8_t {
        bigint = 2,
        boolean = 4,
        counter = 5,
        float64 = 7,
        float32 = 8,
        int32 = 9,
        timestamp = 11,
        uuid = 12,
        varint = 14,
        timeuuid = 15,
        smallint = 19,
        tinyint = 20
    };
    constexpr Type INTEGERS[] = {bigint, counter, int32, timestamp, varint, smallint, tinyint};
    FieldReader in(bytes);
    const size_t size = bytes.size();
    if (std::ranges::count(INTEGERS, type) > 0 && size > 0 && size <= 8) return std::to_string(in.signed_be(size));
    if (type == boolean && size == 1) return in.u8() != 0 ? "true" : "false";
    if (type == float32 && size == 4) return fmt::format("{}", std::bit_cast<float>(static_cast<uint32_t>(in.be(4))));
    if (type == float64 && size == 8) return format_double(std::bit_cast<double>(in.be(8)));
    if ((type == uuid || type == timeuuid) && size == 16) return table::to_text({.high = in.be(8), .low = in.be(8)});
    return std::string(bytes);
}

/// Appends the bound values to the statement as a JSON array.
void append_cql_values(PreparedStatement& statement, CqlBody& body, const ParserOptions& options) {
    SqlStatement& sql = statement.sql;
    FieldReader types(statement.parameter_types);
    constexpr uint64_t with_values = 0x01;
    constexpr uint64_t with_names = 0x40;
    FieldReader& in = body.in;
    in.bytes(2);  // consistency
    const uint64_t flags = in.be(body.version >= 5 ? 4 : 1);
    const uint64_t count = (flags & with_values) != 0 ? in.be(2) : 0;
    if (count == 0) return;
    const bool named = (flags & with_names) != 0;  // named values come in any order
    JsonWriter json;
    json.begin_array();
    const size_t limit = row_text_limit(options);
    const bool binds_map_key = options.redact && sql.text.find('[') != std::string::npos;  // SET m[?] = ?
    bool follows_secret_key = false;
    uint64_t index = 0;
    for (; index < count && in.ok() && json.text().size() < limit; ++index) {
        if (named) read_cql_string(in);
        const bool is_null = FieldReader(in).signed_be(4) < 0;
        const std::string_view bytes = read_cql_bytes(in);
        const std::string value = cql_value_text(bytes, named || !in.ok() ? 0 : types.u8());
        const bool secret = follows_secret_key || (named ? sql.has_secrets : sql.secret_parameters.has(index));
        follows_secret_key = binds_map_key && is_secret_path(value);
        sql.has_secrets = sql.has_secrets || secret;
        if (is_null)
            json.null();
        else
            json.string(secret ? std::string(REDACTED_VALUE)
                               : limit_value(value, limit - json.text().size(), !in.ok()));
    }
    if (index < count) json.string(TRUNCATED_SUFFIX);
    sql.text.append("\n").append(json.end_array().text());
}

/// A JSON array of the statements, without their values.
SqlStatement read_cql_batch(FieldReader in, PreparedStatements& statements, const ParserOptions& options) {
    SqlStatement batch{.operation = "BATCH"};
    JsonWriter json;
    json.begin_array();
    in.u8();  // logged, unlogged or counter
    uint64_t left = in.be(2);
    for (; left > 0 && in.ok() && json.text().size() < row_text_limit(options); --left) {
        const SqlStatement sql =
            in.u8() == 0 ? read_cql_statement(in, options) : read_cql_prepared(in, statements, options).sql;
        batch.has_secrets = batch.has_secrets || sql.has_secrets;
        json.begin_object().field("query", sql.text).end_object();
        for (uint64_t values = in.be(2); values > 0 && in.ok(); --values)
            read_cql_bytes(in);
    }
    if (left > 0) json.string(TRUNCATED_SUFFIX);
    batch.has_secrets = batch.has_secrets || (left > 0 && options.redact);
    batch.text = json.end_array().take();
    return batch;
}

void write_cql_strings(FieldReader& in, JsonWriter& json) {
    json.begin_array();
    for (uint64_t left = in.be(2); left > 0 && in.ok(); --left)
        json.string(read_cql_string(in));
    json.end_array();
}

/// A `[string map]` or, with `lists`, a `[string multimap]`.
std::string cql_map_text(FieldReader in, bool lists, size_t limit) {
    JsonWriter json;
    json.begin_object();
    for (uint64_t left = in.be(2); left > 0 && in.ok(); --left) {
        json.key(read_cql_string(in));
        if (lists)
            write_cql_strings(in, json);
        else
            json.string(read_cql_string(in));
    }
    return limit_text(json.end_object().text(), limit, !in.ok());
}

void skip_cql_type(FieldReader& in, int depth) {
    enum Type : uint8_t { custom = 0, list = 0x20, map = 0x21, set = 0x22, user_defined = 0x30, tuple = 0x31 };
    constexpr int depth_max = 16;
    if (depth > depth_max) in.fail();
    const uint64_t type = in.be(2);
    if (type == custom || type == user_defined) read_cql_string(in);
    if (type == user_defined) read_cql_string(in);
    uint64_t parts = type == list || type == set ? 1 : type == map ? 2 : 0;
    if (type == user_defined || type == tuple) parts = in.be(2);
    for (; parts > 0 && in.ok(); --parts) {
        if (type == user_defined) read_cql_string(in);
        skip_cql_type(in, depth + 1);
    }
}

/// Reads a column's specification up to its type. `flags` are those of the metadata.
std::string_view read_cql_column_name(FieldReader& in, uint64_t flags, uint64_t index) {
    constexpr uint64_t GLOBAL_TABLE = 1;
    if (index == 0 || (flags & GLOBAL_TABLE) == 0) {
        read_cql_string(in);  // keyspace
        read_cql_string(in);  // table
    }
    return read_cql_string(in);
}

/// `in` stands after the statement's ID.
std::string read_cql_parameter_types(FieldReader& in, uint8_t version) {
    if (version >= 5) read_cql_string(in);  // ID of the result metadata
    const uint64_t flags = in.be(4);
    const uint64_t count = in.be(4);
    if (version >= 4) in.bytes(2 * in.be(4));  // partition key
    std::string types;
    while (types.size() < count && in.ok()) {
        read_cql_column_name(in, flags, types.size());
        types += static_cast<char>(FieldReader(in).be(2));
        skip_cql_type(in, 0);
    }
    return types;
}

std::string cql_rows_text(FieldReader in, size_t limit) {
    enum Flag : uint8_t { more_pages = 2, no_metadata = 4, metadata_changed = 8 };
    const uint64_t flags = in.be(4);
    const uint64_t columns = in.be(4);
    if ((flags & more_pages) != 0) read_cql_bytes(in);
    if ((flags & metadata_changed) != 0) read_cql_string(in);
    JsonWriter names;
    names.begin_array();
    for (uint64_t i = 0; i < columns && (flags & no_metadata) == 0 && in.ok(); ++i) {
        names.string(read_cql_column_name(in, flags, i));
        skip_cql_type(in, 0);
    }
    const uint64_t rows = in.be(4);
    return "ROWS\nNumber of columns = " + std::to_string(columns) + "\n" + limit_text(names.end_array().text(), limit) +
           "\nNumber of rows = " + (in.ok() ? std::to_string(rows) : std::string(TRUNCATED_SUFFIX));
}

CqlResponse read_cql_result(FieldReader in, uint8_t version, size_t limit) {
    enum Kind : uint8_t { nothing = 1, rows = 2, set_keyspace = 3, prepared = 4, schema_change = 5 };
    const std::string prefix = "Response type = ";
    switch (in.be(4)) {
        case nothing: return {prefix + "VOID"};
        case rows: return {prefix + cql_rows_text(in, limit)};
        case set_keyspace: return {prefix + "SET_KEYSPACE\nKeyspace = " + limit_text(read_cql_string(in), limit)};
        case prepared: return {prefix + "PREPARED", read_cql_string(in), read_cql_parameter_types(in, version)};
        case schema_change: return {prefix + "SCHEMA_CHANGE"};
        default: return {std::string(TRUNCATED_SUFFIX)};
    }
}

}  // namespace

SqlStatement read_cql_request(CqlBody body, PreparedStatements& statements, const ParserOptions& options) {
    const size_t limit = row_text_limit(options);
    switch (body.opcode) {
        case CqlOpcode::query:
        case CqlOpcode::execute: {
            const bool prepared = body.opcode == CqlOpcode::execute;
            PreparedStatement statement = prepared ? read_cql_prepared(body.in, statements, options)
                                                   : PreparedStatement{read_cql_statement(body.in, options)};
            if (prepared && body.version >= 5) read_cql_string(body.in);  // ID of the result metadata
            if (options.keeps_values()) append_cql_values(statement, body, options);
            return std::move(statement.sql);
        }
        case CqlOpcode::prepare: return read_cql_statement(body.in, options);
        case CqlOpcode::batch: return read_cql_batch(body.in, statements, options);
        case CqlOpcode::startup: return {cql_map_text(body.in, false, limit)};
        case CqlOpcode::register_events: {
            JsonWriter json;
            write_cql_strings(body.in, json);
            return {limit_text(json.text(), limit)};
        }
        default: return {};  // AUTH_RESPONSE holds the credentials
    }
}

CqlResponse read_cql_response(CqlBody body, bool has_secrets, size_t limit) {
    FieldReader& in = body.in;
    switch (body.opcode) {
        case CqlOpcode::result: return read_cql_result(in, body.version, limit);
        case CqlOpcode::error: {
            const std::string code = std::to_string(in.be(4));
            return {"[" + code + "] " + limit_text(has_secrets ? REDACTED_VALUE : read_cql_string(in), limit)};
        }
        case CqlOpcode::supported: return {cql_map_text(in, true, limit)};
        case CqlOpcode::authenticate: return {limit_text(read_cql_string(in), limit)};
        case CqlOpcode::event: {
            const std::string type(read_cql_string(in));
            return {limit_text(type + " " + std::string(read_cql_string(in)), limit)};
        }
        default: return {};
    }
}

}  // namespace belfry::capture
