#include "capture/protocol/mysql_response.h"

#include "capture/protocol/mysql_values.h"
#include "capture/protocol/row_text.h"

namespace belfry::capture {
namespace {

constexpr uint8_t MYSQL_OK = 0x00;
constexpr uint8_t MYSQL_LOCAL_FILE = 0xfb;
constexpr uint8_t MYSQL_EOF = 0xfe;
constexpr uint8_t MYSQL_ERROR = 0xff;
constexpr uint64_t MYSQL_EOF_BYTES = 5;  // the OK packet that replaces it under CLIENT_DEPRECATE_EOF is longer
constexpr uint64_t MYSQL_MORE_RESULTS = 0x08;
constexpr uint64_t MYSQL_CURSOR_EXISTS = 0x40;

struct MysqlStatus {
    uint64_t affected_rows = 0;
    uint64_t flags = 0;
};

/// Reads an OK or EOF packet.
MysqlStatus read_mysql_status(std::string_view payload, uint64_t size) {
    FieldReader in(payload);
    if (in.u8() == MYSQL_EOF && size == MYSQL_EOF_BYTES) {
        in.bytes(2);  // warnings
        return {0, in.le(2)};
    }
    const uint64_t affected_rows = read_mysql_integer(in);
    read_mysql_integer(in);  // last insert ID
    return {affected_rows, in.le(2)};
}

}  // namespace

bool MysqlResponse::add(std::string_view payload, uint64_t size, const Request& request) {
    const uint8_t marker = FieldReader(payload).u8();
    if (marker == MYSQL_ERROR) return add_error(payload, request);
    if (request.command == MysqlCommand::connect || request.command == MysqlCommand::change_user) {
        phase_ = Phase::next_result;
        return marker == MYSQL_OK && size > 0;  // anything else belongs to the authentication exchange
    }
    switch (phase_) {
        case Phase::first:
        case Phase::next_result:
        case Phase::file: return add_first(payload, size, request);
        case Phase::definitions: return marker != MYSQL_EOF && --definitions_left_ == 0;
        case Phase::columns:
            if (--definitions_left_ == 0) phase_ = Phase::before_rows;
            return false;
        case Phase::before_rows:
        case Phase::rows: break;
    }
    return add_row(payload, size, request);
}

void MysqlResponse::truncate() {
    if (phase_ == Phase::rows)
        text_.append(text_.empty() ? "" : ", ").append("Resultset rows >= " + std::to_string(rows_));
    text_ += TRUNCATED_SUFFIX;
}

bool MysqlResponse::add_error(std::string_view payload, const Request& request) {
    constexpr uint64_t progress_report = 0xffff;  // MariaDB
    FieldReader in(payload.substr(1));
    const uint64_t code = in.le(2);
    if (code == progress_report) {
        if (!started()) phase_ = Phase::next_result;
        return false;
    }
    if (in.rest().starts_with('#')) in.bytes(6);  // SQLSTATE
    failed_ = true;
    text_ = "ERROR " + std::to_string(code) + ": " +
            limit_text(request.has_secrets ? REDACTED_VALUE : in.rest(), request.limit);
    return true;
}

bool MysqlResponse::add_first(std::string_view payload, uint64_t size, const Request& request) {
    FieldReader in(payload);
    const uint8_t marker = FieldReader(payload).u8();
    if (request.command == MysqlCommand::statistics) return end_result(payload, 0, request);
    if (request.command == MysqlCommand::fetch || request.command == MysqlCommand::field_list) {
        phase_ = Phase::rows;
        return add_row(payload, size, request);
    }
    if (request.command == MysqlCommand::prepare) {
        in.u8();
        statement_id_ = static_cast<uint32_t>(in.le(4));
        const uint64_t columns = in.le(2);
        parameter_count_ = static_cast<uint32_t>(in.le(2));
        definitions_left_ = columns + parameter_count_;
        phase_ = Phase::definitions;
        return definitions_left_ == 0;
    }
    if (marker == MYSQL_OK || marker == MYSQL_EOF) {
        const MysqlStatus status = read_mysql_status(payload, size);
        const bool changed = status.affected_rows > 0;
        return end_result(changed ? "Affected rows = " + std::to_string(status.affected_rows) : "", status.flags,
                          request);
    }
    if (marker == MYSQL_LOCAL_FILE) {
        phase_ = Phase::file;
        return false;
    }
    definitions_left_ = read_mysql_integer(in);
    // With metadata caching, one more byte says whether the column definitions are sent.
    const bool cached = in.rest() == std::string_view("\0", 1);
    phase_ = cached || definitions_left_ == 0 ? Phase::before_rows : Phase::columns;
    return false;
}

bool MysqlResponse::add_row(std::string_view payload, uint64_t size, const Request& request) {
    constexpr uint64_t packet_bytes_max = 0xffffff;  // only a row of this size can begin like EOF
    const bool before_rows = phase_ == Phase::before_rows;
    phase_ = Phase::rows;
    if (FieldReader(payload).u8() != MYSQL_EOF || size == packet_bytes_max) {
        ++rows_;
        return false;
    }
    const uint64_t flags = read_mysql_status(payload, size).flags;
    const bool ends_columns = before_rows && size == MYSQL_EOF_BYTES && (flags & MYSQL_CURSOR_EXISTS) == 0;
    return !ends_columns && end_result("Resultset rows = " + std::to_string(rows_), flags, request);
}

bool MysqlResponse::end_result(std::string_view summary, uint64_t status, const Request& request) {
    if (!summary.empty() && !text_.ends_with(TRUNCATED_SUFFIX)) {
        text_.append(text_.empty() ? "" : ", ").append(summary);
        if (text_.size() > request.limit) text_ = limit_text(text_, request.limit);
    }
    phase_ = Phase::next_result;
    rows_ = 0;
    return (status & MYSQL_MORE_RESULTS) == 0;
}

}  // namespace belfry::capture
