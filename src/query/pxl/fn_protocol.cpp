#include "query/pxl/row_function.h"
#include "table/kafka_api_names.h"

namespace belfry::pxl {
namespace {

// The names are spelled as in Pixie, because scripts compare with them.

struct CodeName {
    int64_t code;
    std::string_view name;
};

constexpr std::string_view PROTOCOLS[] = {"Unknown", "HTTP", "HTTP2", "MySQL", "CQL", "PGSQL", "DNS",
                                          "Redis",   "NATS", "Mongo", "Kafka", "Mux", "AMQP",  "TLS"};

constexpr std::string_view MYSQL_COMMANDS[] = {
    "Sleep",          "Quit",           "InitDB",      "Query",       "FieldList",
    "CreateDB",       "DropDB",         "Refresh",     "Shutdown",    "Statistics",
    "ProcessInfo",    "Connect",        "ProcessKill", "Debug",       "Ping",
    "Time",           "DelayedInsert",  "ChangeUser",  "BinlogDump",  "TableDump",
    "ConnectOut",     "RegisterSlave",  "StmtPrepare", "StmtExecute", "StmtSendLongData",
    "StmtClose",      "StmtReset",      "SetOption",   "StmtFetch",   "Daemon",
    "BinlogDumpGTID", "ResetConnection"};

constexpr std::string_view CQL_OPCODES[] = {
    "Error",   "Startup", "Ready",    "Authenticate", "",      "Options",       "Supported",    "Query",      "Result",
    "Prepare", "Execute", "Register", "Event",        "Batch", "AuthChallenge", "AuthResponse", "AuthSuccess"};

constexpr std::string_view DNS_RCODES[] = {"NOERROR",  "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP",   "REFUSED",
                                           "YXDOMAIN", "YXRRSET", "NXRRSET",  "NOTAUTH",  "NOTZONE",  "DSOTYPENI",
                                           "",         "",        "",         "",         "BADVERS",  "BADKEY",
                                           "BADTIME",  "BADMODE", "BADNAME",  "BADALG",   "BADTRUNC", "BADCOOKIE"};

constexpr std::string_view GRPC_STATUSES[] = {
    "OK",        "CANCELLED",      "UNKNOWN",           "INVALID_ARGUMENT",   "DEADLINE_EXCEEDED",
    "NOT_FOUND", "ALREADY_EXISTS", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "FAILED_PRECONDITION",
    "ABORTED",   "OUT_OF_RANGE",   "UNIMPLEMENTED",     "INTERNAL",           "UNAVAILABLE",
    "DATA_LOSS", "UNAUTHENTICATED"};

constexpr CodeName MUX_TYPES[] = {
    {1, "Treq"},        {-1, "Rreq"},        {2, "Tdispatch"},       {-2, "Rdispatch"},
    {64, "Tdrain"},     {-64, "Rdrain"},     {65, "Tping"},          {-65, "Rping"},
    {66, "Tdiscarded"}, {-66, "Rdiscarded"}, {67, "Tlease"},         {68, "Tinit"},
    {-68, "Rinit"},     {-128, "Rerr"},      {127, "Rerr (legacy)"}, {-62, "Tdiscarded (legacy)"}};

constexpr CodeName AMQP_FRAMES[] = {{1, "Frame method"}, {2, "Content Header"}, {3, "Content Body"}, {8, "Heartbeat"}};

// By class ID * 1000 + method ID. Method 0 is a content header or body.
constexpr CodeName AMQP_METHODS[] = {{10'000, "Connection"},
                                     {10'010, "ConnectionStart"},
                                     {10'011, "ConnectionStart-ok"},
                                     {10'020, "ConnectionSecure"},
                                     {10'021, "ConnectionSecure-ok"},
                                     {10'030, "ConnectionTune"},
                                     {10'031, "ConnectionTune-ok"},
                                     {10'040, "ConnectionOpen"},
                                     {10'041, "ConnectionOpen-ok"},
                                     {10'050, "ConnectionClose"},
                                     {10'051, "ConnectionClose-ok"},
                                     {20'000, "Channel"},
                                     {20'010, "ChannelOpen"},
                                     {20'011, "ChannelOpen-ok"},
                                     {20'020, "ChannelFlow"},
                                     {20'021, "ChannelFlow-ok"},
                                     {20'040, "ChannelClose"},
                                     {20'041, "ChannelClose-ok"},
                                     {40'000, "Exchange"},
                                     {40'010, "ExchangeDeclare"},
                                     {40'011, "ExchangeDeclare-ok"},
                                     {40'020, "ExchangeDelete"},
                                     {40'021, "ExchangeDelete-ok"},
                                     {50'000, "Queue"},
                                     {50'010, "QueueDeclare"},
                                     {50'011, "QueueDeclare-ok"},
                                     {50'020, "QueueBind"},
                                     {50'021, "QueueBind-ok"},
                                     {50'030, "QueuePurge"},
                                     {50'031, "QueuePurge-ok"},
                                     {50'040, "QueueDelete"},
                                     {50'041, "QueueDelete-ok"},
                                     {50'050, "QueueUnbind"},
                                     {50'051, "QueueUnbind-ok"},
                                     {60'000, "Basic"},
                                     {60'010, "BasicQos"},
                                     {60'011, "BasicQos-ok"},
                                     {60'020, "BasicConsume"},
                                     {60'021, "BasicConsume-ok"},
                                     {60'030, "BasicCancel"},
                                     {60'031, "BasicCancel-ok"},
                                     {60'040, "BasicPublish"},
                                     {60'050, "BasicReturn"},
                                     {60'060, "BasicDeliver"},
                                     {60'070, "BasicGet"},
                                     {60'071, "BasicGet-ok"},
                                     {60'072, "BasicGet-empty"},
                                     {60'080, "BasicAck"},
                                     {60'090, "BasicReject"},
                                     {60'100, "BasicRecover-async"},
                                     {60'110, "BasicRecover"},
                                     {60'111, "BasicRecover-ok"},
                                     {60'120, "BasicNack"},
                                     {85'010, "ConfirmSelect"},
                                     {85'011, "ConfirmSelect-ok"},
                                     {90'000, "Tx"},
                                     {90'010, "TxSelect"},
                                     {90'011, "TxSelect-ok"},
                                     {90'020, "TxCommit"},
                                     {90'021, "TxCommit-ok"},
                                     {90'030, "TxRollback"},
                                     {90'031, "TxRollback-ok"}};

// RFC 9110, section 15, and the IANA registry
constexpr CodeName HTTP_REASONS[] = {{100, "Continue"},
                                     {101, "Switching Protocols"},
                                     {102, "Processing"},
                                     {103, "Early Hints"},
                                     {200, "OK"},
                                     {201, "Created"},
                                     {202, "Accepted"},
                                     {203, "Non-Authoritative Information"},
                                     {204, "No Content"},
                                     {205, "Reset Content"},
                                     {206, "Partial Content"},
                                     {207, "Multi-Status"},
                                     {208, "Already Reported"},
                                     {226, "IM Used"},
                                     {300, "Multiple Choices"},
                                     {301, "Moved Permanently"},
                                     {302, "Found"},
                                     {303, "See Other"},
                                     {304, "Not Modified"},
                                     {305, "Use Proxy"},
                                     {307, "Temporary Redirect"},
                                     {308, "Permanent Redirect"},
                                     {400, "Bad Request"},
                                     {401, "Unauthorized"},
                                     {402, "Payment Required"},
                                     {403, "Forbidden"},
                                     {404, "Not Found"},
                                     {405, "Method Not Allowed"},
                                     {406, "Not Acceptable"},
                                     {407, "Proxy Authentication Required"},
                                     {408, "Request Timeout"},
                                     {409, "Conflict"},
                                     {410, "Gone"},
                                     {411, "Length Required"},
                                     {412, "Precondition Failed"},
                                     {413, "Request Entity Too Large"},
                                     {414, "Request-URI Too Long"},
                                     {415, "Unsupported Media Type"},
                                     {416, "Requested Range Not Satisfiable"},
                                     {417, "Expectation Failed"},
                                     {421, "Misdirected Request"},
                                     {422, "Unprocessable Entity"},
                                     {423, "Locked"},
                                     {424, "Failed Dependency"},
                                     {425, "Too Early"},
                                     {426, "Upgrade Required"},
                                     {428, "Precondition Required"},
                                     {429, "Too Many Requests"},
                                     {431, "Request Header Fields Too Large"},
                                     {451, "Unavailable For Legal Reasons"},
                                     {500, "Internal Server Error"},
                                     {501, "Not Implemented"},
                                     {502, "Bad Gateway"},
                                     {503, "Service Unavailable"},
                                     {504, "Gateway Timeout"},
                                     {505, "HTTP Version Not Supported"},
                                     {506, "Variant Also Negotiates"},
                                     {507, "Insufficient Storage"},
                                     {508, "Loop Detected"},
                                     {510, "Not Extended"},
                                     {511, "Network Authentication Required"}};

std::string lookup(std::span<const std::string_view> names, int64_t code) {
    const auto index = static_cast<size_t>(code);
    return index < names.size() && !names[index].empty() ? std::string(names[index]) : std::to_string(code);
}

std::string lookup(std::span<const CodeName> names, int64_t code) {
    const auto found =
        std::find_if(names.begin(), names.end(), [&](const CodeName& entry) { return entry.code == code; });
    return found == names.end() ? std::to_string(code) : std::string(found->name);
}

/// An unknown code is returned as a number.
template <const auto& NAMES>
std::string name_in(int64_t code) {
    return lookup(NAMES, code);
}

std::string amqp_method_name(int64_t class_id, int64_t method_id) {
    for (const CodeName& method : AMQP_METHODS)
        if (method.code / 1000 == class_id && method.code % 1000 == method_id) return std::string(method.name);
    return "Unknown";
}

}  // namespace

std::vector<Function> protocol_functions() {
    return {
        row_function<name_in<PROTOCOLS>>("protocol_name", "Name of the protocol in conn_stats."),
        row_function<name_in<HTTP_REASONS>>("http_resp_message", "Reason phrase of an HTTP status.",
                                            table::Semantic::http_resp_message),
        row_function<name_in<GRPC_STATUSES>>("grpc_status_code_to_str", "Name of a gRPC status."),
        row_function<name_in<table::KAFKA_API_NAMES>>("kafka_api_key_name", "Name of a Kafka API key."),
        row_function<name_in<MYSQL_COMMANDS>>("mysql_command_name", "Name of a MySQL command."),
        row_function<name_in<CQL_OPCODES>>("cql_opcode_name", "Name of a CQL opcode."),
        row_function<name_in<DNS_RCODES>>("dns_rcode_name", "Name of a DNS response code."),
        row_function<name_in<MUX_TYPES>>("mux_frame_type_name", "Name of a Mux message type."),
        row_function<name_in<AMQP_FRAMES>>("amqp_frame_type_name", "Name of an AMQP frame type."),
        row_function<amqp_method_name>("amqp_method_name", "Name of an AMQP method, given its class and method IDs."),
    };
}

}  // namespace belfry::pxl
