#include "capture/protocol/pgsql_values.h"

#include "base/bytes.h"
#include "base/number.h"
#include "capture/protocol/row_text.h"

#include <bit>

namespace belfry::capture {
namespace {

enum class PgsqlType : uint32_t {
    text = 0,
    boolean = 16,
    int8 = 20,
    int2 = 21,
    int4 = 23,
    float4 = 700,
    float8 = 701,
    jsonb = 3802
};

/// Decodes the binary format of numbers, booleans and jsonb. Other values stay as they are.
std::string pgsql_value_text(std::string_view bytes, PgsqlType type) {
    FieldReader in(bytes);
    const size_t size = bytes.size();
    if (type == PgsqlType::boolean && size == 1) return in.u8() != 0 ? "t" : "f";
    if ((type == PgsqlType::int2 && size == 2) || (type == PgsqlType::int4 && size == 4) ||
        (type == PgsqlType::int8 && size == 8))
        return std::to_string(in.signed_be(size));
    if (type == PgsqlType::float4 && size == 4)
        return format_double(std::bit_cast<float>(static_cast<uint32_t>(in.be(4))));
    if (type == PgsqlType::float8 && size == 8) return format_double(std::bit_cast<double>(in.be(8)));
    // It has a version byte. Some drivers do not declare the types of parameters.
    if (bytes.starts_with('\x01') && (type == PgsqlType::jsonb || (size > 8 && bytes.substr(1).starts_with("{\""))))
        bytes.remove_prefix(1);
    return std::string(bytes);
}

std::string read_pgsql_value(FieldReader& in, PgsqlType type) {
    const int64_t size = in.signed_be(4);
    return size < 0 ? "NULL" : pgsql_value_text(in.bytes(static_cast<uint64_t>(size)), type);
}

}  // namespace

std::string pgsql_execution_text(const PreparedStatement& statement, FieldReader in, size_t limit) {
    ExecutionText text(statement.sql, limit);
    const uint64_t format_count = in.be(2);
    FieldReader formats(in.bytes(2 * format_count));
    FieldReader types(statement.parameter_types);
    bool binary = false;
    const uint64_t count = in.be(2);
    for (uint64_t i = 0; i < count && in.ok(); ++i) {
        if (i < format_count) binary = formats.be(2) == 1;  // a single format applies to all
        const auto type = static_cast<PgsqlType>(types.be(4));
        const std::string value = read_pgsql_value(in, binary ? type : PgsqlType::text);
        text.add(value, !in.ok());
    }
    if (!in.ok()) text.truncate();
    return text.finish();
}

PgsqlResponse::PgsqlResponse(const ParserOptions& options) : limit_(row_text_limit(options)), redact_(options.redact) {}

void PgsqlResponse::add_columns(FieldReader in) {
    column_types_.clear();
    secret_columns_ = {};
    if (!full_) begin_line();
    const uint64_t count = in.be(2);
    for (uint64_t i = 0; i < count && in.ok() && !full_; ++i) {
        const std::string_view name = in.c_string();
        in.bytes(6);  // table and column number
        const uint64_t type = in.be(4);
        in.bytes(6);  // size and modifier
        put_be32(column_types_, in.be(2) == 1 ? static_cast<uint32_t>(type) : 0);
        if (redact_ && is_secret_name(name)) secret_columns_.add(i);
        add_value(name, i == 0, !in.ok());
    }
}

void PgsqlResponse::add_row(FieldReader in) {
    if (!wants_rows()) return;
    begin_line();
    FieldReader types(column_types_);
    const uint64_t count = std::min<uint64_t>(in.be(2), column_types_.size() / 4);
    for (uint64_t i = 0; i < count && !full_; ++i) {
        const std::string value = read_pgsql_value(in, static_cast<PgsqlType>(types.be(4)));
        add_value(secret_columns_.has(i) ? REDACTED_VALUE : value, i == 0, !in.ok());
    }
    if (!full_ && text_.size() > limit_) add_value("", true, true);
}

void PgsqlResponse::add_status(std::string_view status) {
    // Rows leave room for the status lines, but a script of many statements can exhaust that too. Its error is kept.
    constexpr size_t status_bytes_max = 256;
    column_types_.clear();
    if (text_.size() > limit_ + status_bytes_max * (failed_ ? 3 : 1)) {
        if (!text_.ends_with(TRUNCATED_SUFFIX)) text_ += TRUNCATED_SUFFIX;
        return;
    }
    begin_line();
    text_ += limit_text(status, status_bytes_max);
}

void PgsqlResponse::add_error(FieldReader in, bool with_message) {
    std::string_view severity = "ERROR";
    std::string_view code;
    std::string_view message;
    for (uint8_t field = in.u8(); field != 0; field = in.u8()) {
        const std::string_view value = in.c_string();
        if (field == 'V') severity = value;
        if (field == 'C') code = value;
        if (field == 'M') message = with_message ? value : REDACTED_VALUE;
    }
    failed_ = true;
    add_status(std::string(severity).append(" ").append(code).append(": ").append(message));
}

void PgsqlResponse::clear() {
    text_.clear();
    column_types_.clear();
    full_ = false;
    failed_ = false;
}

void PgsqlResponse::begin_line() {
    if (!text_.empty()) text_ += '\n';
}

void PgsqlResponse::add_value(std::string_view value, bool first, bool truncated) {
    if (!first) text_ += ',';
    const bool exhausted = text_.size() >= limit_;
    text_ += limit_value(value, exhausted ? 0 : limit_ - text_.size(), truncated || exhausted);
    full_ = text_.ends_with(TRUNCATED_SUFFIX);
}

}  // namespace belfry::capture
