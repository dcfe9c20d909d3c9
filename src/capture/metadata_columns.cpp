#include "capture/metadata_columns.h"

#include "base/ascii.h"
#include "base/json.h"
#include "capture/flat_json.h"
#include "capture/protocol/http_message.h"
#include "capture/protocol/row_text.h"
#include "capture/protocol/sql_literals.h"
#include "capture/protocol/sql_statement.h"
#include "model/route.h"

namespace belfry::capture {
namespace {

using std::string_view;

/// Whether the text is short, and has only the punctuation given and the classes that `a`, `A` and `0` stand for.
bool consists_of(string_view text, string_view classes, size_t bytes_max = 64) {
    return text.size() <= bytes_max && std::ranges::all_of(text, [&](char c) {
               const char kind = c >= 'a' && c <= 'z'   ? 'a'
                                 : c >= 'A' && c <= 'Z' ? 'A'
                                 : c >= '0' && c <= '9' ? '0'
                                                        : c;
               return std::ranges::find(classes, kind) != classes.end();
           });
}

/// `list` has a `|` after each entry.
bool is_listed(string_view list, string_view entry) {
    for (size_t end = 0; (end = list.find('|')) != list.npos; list.remove_prefix(end + 1))
        if (list.substr(0, end) == entry) return true;
    return false;
}

string_view text_before(string_view text, string_view separator) {
    return text.substr(0, text.find(separator));
}

template <typename T>
T cell_at(const ParsedCell& cell, size_t index) {
    return std::get<T>(cell.exchange.cells[index]);
}

/// For columns that the parser builds only from names, codes and numbers.
void keep_whole(const ParsedCell& cell, std::string& out) {
    out += cell.text;
}

// ---- JSON

struct JsonAllowlist {
    string_view names = {};       // members whose string is a name
    string_view numbers = {};     // members with a number or a boolean; `*` for all
    string_view containers = {};  // objects and arrays, whose members pass the same lists
    string_view subjects = {};
};

void append_allowed(string_view json, const JsonAllowlist& list, const ParsedCell& cell, std::string& out, int depth) {
    constexpr int DEPTH_MAX = 8;
    const bool is_array = json.starts_with('[');
    out += is_array ? '[' : '{';
    for_each_json_member(json, [&](const JsonMember& member) {
        const bool is_container = member.value[0] == '{' || member.value[0] == '[';
        const bool is_subject = is_listed(list.subjects, member.name);
        const bool is_allowed = is_container
                                    ? depth < DEPTH_MAX && (is_array || is_listed(list.containers, member.name))
                                : member.value[0] == '"' ? is_subject || is_listed(list.names, member.name)
                                                         : list.numbers == "*" || is_listed(list.numbers, member.name);
        if (!is_allowed) return;
        if (out.back() != '{' && out.back() != '[') out += ',';
        out += member.text.substr(0, member.text.size() - member.value.size());
        if (is_container)
            append_allowed(member.value, list, cell, out, depth + 1);
        else if (is_subject)
            append_json_string(out, cell.subject_pattern(json_string_content(member.value)));
        else
            out += member.value;
    });
    out += is_array ? ']' : '}';
}

template <const JsonAllowlist& LIST>
void keep_members(const ParsedCell& cell, std::string& out) {
    if (cell.text.empty() || cell.text == UNANSWERED_JSON) return keep_whole(cell, out);
    append_allowed(cell.text, LIST, cell, out, 0);
}

constexpr JsonAllowlist KAFKA_MEMBERS = {
    .names =
        "name|topic_id|group_id|member_id|group_instance_id|leader|host|protocol|protocol_name|protocol_type|"
        "mechanism|client_software_name|client_software_version|",
    .numbers = "*",
    .containers = "topics|partitions|message_set|brokers|groups|coordinators|protocols|members|assignments|"};
constexpr JsonAllowlist MONGO_COMMAND_MEMBERS = {
    .names =
        "find|insert|update|delete|aggregate|count|distinct|findAndModify|create|drop|createIndexes|dropIndexes|"
        "listIndexes|killCursors|collection|$db|"};
constexpr JsonAllowlist MONGO_ERROR_MEMBERS = {
    .names = "codeName|", .numbers = "ok|code|index|", .containers = "writeErrors|writeConcernError|"};
constexpr JsonAllowlist NATS_MEMBERS = {.names = "queue group|", .subjects = "subject|"};
constexpr JsonAllowlist AMQP_MEMBERS = {
    .names = "exchange|queue|virtual_host|source|destination|",
    .numbers = "reply_code|class_id|method_id|size|body_size|message_count|consumer_count|prefetch_count|redelivered|",
    .subjects = "routing_key|"};

// ---- HTTP

string_view allowed_header_value(string_view name, string_view value) {
    constexpr size_t TRACEPARENT_BYTES = 55;
    if (!is_metadata_header(name)) return {};
    if (is_header(name, "host") || is_header(name, ":authority")) return valid_host(value);
    if (is_header(name, "traceparent"))
        return value.size() == TRACEPARENT_BYTES && value.find_first_not_of("0123456789abcdef-") == value.npos ? value
                                                                                                               : "";
    value = text_before(value, ";");
    return consists_of(value, "aA0/.+-") ? value : "";
}

void keep_headers(const ParsedCell& cell, std::string& out) {
    out += '{';
    for_each_json_member(cell.text, [&](const JsonMember& header) {
        const string_view value = allowed_header_value(header.name, json_string_content(header.value));
        if (value.empty()) return;
        out.append(out.size() > 1 ? ",\"" : "\"").append(header.name).append("\":\"").append(value) += '"';
    });
    out += '}';
}

void keep_method(const ParsedCell& cell, std::string& out) {
    out += valid_method(cell.text);
}

/// A parameter without a value is omitted, because it can be a token.
void keep_route(const ParsedCell& cell, std::string& out) {
    constexpr size_t NAME_BYTES_MAX = 32;
    out += cell.route;
    string_view query = text_before(cell.text.substr(std::min(cell.text.find('?'), cell.text.size())), "#");
    for (char separator = '?'; !query.empty();) {
        const string_view parameter = text_before(query.substr(1), "&");
        query.remove_prefix(parameter.size() + 1);
        const string_view name = text_before(parameter, "=");
        if (parameter.find_first_not_of('=', name.size()) != parameter.npos &&
            consists_of(name, "aA0_.-[]", NAME_BYTES_MAX) && model::is_word_like(name))
            (out += std::exchange(separator, '&')).append(name).append("=*");
    }
}

/// A server can put any text into its reason phrase.
void keep_reason(const ParsedCell& cell, std::string& out) {
    constexpr string_view PHRASES =
        "OK|Created|Accepted|No Content|Partial Content|Switching Protocols|Moved Permanently|Found|See Other|"
        "Not Modified|Temporary Redirect|Permanent Redirect|Bad Request|Unauthorized|Forbidden|Not Found|"
        "Method Not Allowed|Request Timeout|Conflict|Gone|Too Many Requests|Internal Server Error|Not Implemented|"
        "Bad Gateway|Service Unavailable|Gateway Timeout|";
    const string_view text = cell.text;
    if (is_listed(PHRASES, text) || is_outcome_message(text)) out += text;
}

// ---- Databases

void append_statement(string_view text, SqlDialect dialect, std::string& out) {
    const bool truncated = text.ends_with(TRUNCATED_SUFFIX);
    if (truncated) text.remove_suffix(TRUNCATED_SUFFIX.size());
    const StatementShape shape = without_literals(text, truncated, dialect);
    out.append(shape.text).append(shape.is_truncated ? TRUNCATED_SUFFIX : "");
}

void append_execution(string_view text, SqlDialect dialect, std::string& out) {
    constexpr string_view PREFIX = "query=[";
    if (!text.starts_with(PREFIX)) return append_statement(text, dialect, out);
    text = text_before(text.substr(PREFIX.size()), "] params=[");
    out += PREFIX;
    if (text.starts_with(PREPARED_EARLIER))
        out += text;
    else
        append_statement(text, dialect, out);
    out += "] params=[]";
}

void keep_pgsql_statement(const ParsedCell& cell, std::string& out) {
    if (is_listed("Query|Execute|Parse|Fetch|", cell_at<string_view>(cell, 0)))
        append_execution(cell.text, SqlDialect::pgsql, out);
}

/// The last command tag, or the severity and the SQLSTATE code.
void keep_pgsql_status(const ParsedCell& cell, std::string& out) {
    const string_view last = cell.text.substr(cell.text.rfind('\n') + 1);
    if (last == UNANSWERED_TEXT ||
        (!cell.exchange.failed && !cell.exchange.status_unknown && consists_of(last, "A0 "))) {
        out += last;
        return;
    }
    for (string_view rest = cell.text; cell.exchange.failed && !rest.empty();) {
        const string_view line = text_before(rest, "\n");
        rest.remove_prefix(std::min(line.size() + 1, rest.size()));
        const string_view code = text_before(line, ": ");
        if (code.size() == string_view("ERROR 42P01").size() && code.size() < line.size() &&
            is_listed("ERROR|FATAL|PANIC|", text_before(code, " ")) && consists_of(code, "A0 "))
            out = code;
    }
}

void keep_mysql_statement(const ParsedCell& cell, std::string& out) {
    constexpr int64_t COMMANDS[] = {3, 22, 23, 28, 250};  // query, prepare, execute, fetch, bulk execute
    if (std::ranges::count(COMMANDS, cell_at<int64_t>(cell, 0)) > 0)
        append_execution(cell.text, SqlDialect::mysql, out);
}

void keep_mysql_status(const ParsedCell& cell, std::string& out) {
    const string_view text = cell.text;
    if (cell.exchange.failed || text.starts_with("Resultset rows") || text.starts_with("Affected rows"))
        out += text_before(text, ":");
}

void keep_cql_statement(const ParsedCell& cell, std::string& out) {
    constexpr int64_t STATEMENTS[] = {7, 9, 10};  // query, prepare, execute
    constexpr int64_t BATCH = 13;
    const int64_t opcode = cell_at<int64_t>(cell, 0);
    const string_view statement = text_before(cell.text, "\n[");  // the bound values follow
    if (opcode == STATEMENTS[2] && statement.starts_with(PREPARED_EARLIER))
        out += statement;
    else if (std::ranges::count(STATEMENTS, opcode) > 0)
        append_statement(statement, SqlDialect::cql, out);
    if (opcode != BATCH) return;
    const Result<JsonView> batch = JsonView::parse(cell.text);
    JsonWriter json;
    json.begin_array();
    for (size_t index = 0; batch.ok() && index < batch->size(); ++index) {
        std::string shape;
        append_statement(batch->at(index).string_or("query", ""), SqlDialect::cql, shape);
        json.begin_object().field("query", shape).end_object();
    }
    out += json.end_array().text();
}

/// The error code, or the type of the result and its number of rows.
void keep_cql_status(const ParsedCell& cell, std::string& out) {
    const string_view text = cell.text;
    if (cell.exchange.failed) out += text == UNANSWERED_TEXT ? text : text_before(text, " ");
    if (!text.starts_with("Response type = ")) return;
    out += text_before(text, "\n");
    if (const size_t rows = text.rfind("\nNumber of rows = "); rows != text.npos) out += text.substr(rows);
}

/// A word that the server has rejected as a command or subcommand can be anything.
void keep_redis_command(const ParsedCell& cell, std::string& out) {
    out += cell.exchange.failed || cell.exchange.status_unknown ? cell.exchange.operation : cell.text;
}

void keep_redis_status(const ParsedCell& cell, std::string& out) {
    const string_view code = text_before(cell.text, " ");
    if (cell.text == UNANSWERED_TEXT || is_listed("OK|PONG|QUEUED|<NULL>|", cell.text))
        out += cell.text;
    else if (cell.exchange.failed ? consists_of(code, "A-") : is_listed("-MOVED|-ASK|-NOSCRIPT|", code))
        out += code;
}

void keep_mongo_command(const ParsedCell& cell, std::string& out) {
    out += consists_of(cell.text, "aA_") ? cell.text : OTHER_OPERATION;
}

void keep_mongo_error(const ParsedCell& cell, std::string& out) {
    if (cell.exchange.failed)
        keep_members<MONGO_ERROR_MEMBERS>(cell, out);
    else if (!cell.text.empty())
        out += "{}";
}

struct MetadataColumn {
    table::TableId table;
    string_view name;
    MetadataReducer reducer;
};

constexpr MetadataColumn METADATA_COLUMNS[] = {
    {table::TableId::http_events, "req_headers", keep_headers},
    {table::TableId::http_events, "req_method", keep_method},
    {table::TableId::http_events, "req_path", keep_route},
    {table::TableId::http_events, "resp_headers", keep_headers},
    {table::TableId::http_events, "resp_message", keep_reason},
    {table::TableId::http2_messages, "headers", keep_headers},
    {table::TableId::mysql_events, "req_body", keep_mysql_statement},
    {table::TableId::mysql_events, "resp_body", keep_mysql_status},
    {table::TableId::pgsql_events, "req_cmd", keep_whole},
    {table::TableId::pgsql_events, "req", keep_pgsql_statement},
    {table::TableId::pgsql_events, "resp", keep_pgsql_status},
    {table::TableId::redis_events, "req_cmd", keep_redis_command},
    {table::TableId::redis_events, "resp", keep_redis_status},
    {table::TableId::dns_events, "req_header", keep_whole},
    {table::TableId::dns_events, "req_body", keep_whole},
    {table::TableId::dns_events, "resp_header", keep_whole},
    {table::TableId::dns_events, "resp_body", keep_whole},
    {table::TableId::kafka_events, "client_id", keep_whole},
    {table::TableId::kafka_events, "req_body", keep_members<KAFKA_MEMBERS>},
    {table::TableId::kafka_events, "resp", keep_members<KAFKA_MEMBERS>},
    {table::TableId::mongodb_events, "req_cmd", keep_mongo_command},
    {table::TableId::mongodb_events, "req_body", keep_members<MONGO_COMMAND_MEMBERS>},
    {table::TableId::mongodb_events, "resp_status", keep_whole},
    {table::TableId::mongodb_events, "resp_body", keep_mongo_error},
    {table::TableId::nats_events, "cmd", keep_whole},
    {table::TableId::nats_events, "body", keep_members<NATS_MEMBERS>},
    {table::TableId::nats_events, "resp", keep_whole},
    {table::TableId::amqp_events, "req_msg", keep_members<AMQP_MEMBERS>},
    {table::TableId::amqp_events, "resp_msg", keep_members<AMQP_MEMBERS>},
    {table::TableId::cql_events, "req_body", keep_cql_statement},
    {table::TableId::cql_events, "resp_body", keep_cql_status},
    {table::TableId::tls_events, "req_body", keep_whole},
    {table::TableId::tls_events, "resp_body", keep_whole},
};

}  // namespace

MetadataReducer metadata_reducer(table::TableId table, string_view column) {
    for (const MetadataColumn& allowed : METADATA_COLUMNS)
        if (allowed.table == table && allowed.name == column) return allowed.reducer;
    return nullptr;
}

string_view valid_host(string_view text) {
    constexpr size_t HOST_AND_PORT_BYTES_MAX = 261;
    return consists_of(text, "a.0:A-_[]", HOST_AND_PORT_BYTES_MAX) ? text : "";
}

string_view valid_method(string_view text) {
    return consists_of(text, "A-_") || text == HTTP_UNKNOWN_FIELD ? text : OTHER_OPERATION;
}

}  // namespace belfry::capture
