#include "table/types.h"

#include <fmt/core.h>

#include <charconv>

namespace belfry::table {

std::string_view name_of(Type type) {
    switch (type) {
        case Type::boolean: return "BOOLEAN";
        case Type::int64: return "INT64";
        case Type::uint128: return "UINT128";
        case Type::float64: return "FLOAT64";
        case Type::string: return "STRING";
        case Type::time64ns: return "TIME64NS";
    }
    return "";
}

std::string_view name_of(Semantic semantic) {
    switch (semantic) {
        case Semantic::none: return "ST_NONE";
        case Semantic::time_ns: return "ST_TIME_NS";
        case Semantic::agent_uid: return "ST_AGENT_UID";
        case Semantic::asid: return "ST_ASID";
        case Semantic::upid: return "ST_UPID";
        case Semantic::service_name: return "ST_SERVICE_NAME";
        case Semantic::pod_name: return "ST_POD_NAME";
        case Semantic::pod_phase: return "ST_POD_PHASE";
        case Semantic::pod_status: return "ST_POD_STATUS";
        case Semantic::node_name: return "ST_NODE_NAME";
        case Semantic::container_name: return "ST_CONTAINER_NAME";
        case Semantic::container_state: return "ST_CONTAINER_STATE";
        case Semantic::container_status: return "ST_CONTAINER_STATUS";
        case Semantic::namespace_name: return "ST_NAMESPACE_NAME";
        case Semantic::bytes: return "ST_BYTES";
        case Semantic::percent: return "ST_PERCENT";
        case Semantic::duration_ns: return "ST_DURATION_NS";
        case Semantic::throughput_per_ns: return "ST_THROUGHPUT_PER_NS";
        case Semantic::throughput_bytes_per_ns: return "ST_THROUGHPUT_BYTES_PER_NS";
        case Semantic::quantiles: return "ST_QUANTILES";
        case Semantic::duration_ns_quantiles: return "ST_DURATION_NS_QUANTILES";
        case Semantic::ip_address: return "ST_IP_ADDRESS";
        case Semantic::port: return "ST_PORT";
        case Semantic::http_req_method: return "ST_HTTP_REQ_METHOD";
        case Semantic::http_resp_status: return "ST_HTTP_RESP_STATUS";
        case Semantic::http_resp_message: return "ST_HTTP_RESP_MESSAGE";
        case Semantic::script_reference: return "ST_SCRIPT_REFERENCE";
    }
    return "";
}

std::string_view name_of(Pattern pattern) {
    switch (pattern) {
        case Pattern::general: return "GENERAL";
        case Pattern::general_enum: return "GENERAL_ENUM";
        case Pattern::structured: return "STRUCTURED";
        case Pattern::metric_counter: return "METRIC_COUNTER";
        case Pattern::metric_gauge: return "METRIC_GAUGE";
    }
    return "";
}

size_t Uint128Hash::operator()(const Uint128& value) const {
    const uint64_t mixed = (value.high ^ (value.low * 0x9e3779b97f4a7c15ULL)) * 0xd6e8feb86659fd93ULL;
    return mixed ^ (mixed >> 32);
}

std::string to_text(const Uint128& value) {
    return fmt::format("{:08x}-{:04x}-{:04x}-{:04x}-{:012x}", value.high >> 32, (value.high >> 16) & 0xffff,
                       value.high & 0xffff, value.low >> 48, value.low & 0xffff'ffff'ffffULL);
}

std::optional<Uint128> parse_uint128(std::string_view text) {
    std::string digits(text);
    std::erase(digits, '-');
    if (digits.size() != 32) return std::nullopt;
    Uint128 out;
    const char* begin = digits.data();
    if (std::from_chars(begin, begin + 16, out.high, 16).ptr != begin + 16) return std::nullopt;
    if (std::from_chars(begin + 16, begin + 32, out.low, 16).ptr != begin + 32) return std::nullopt;
    return out;
}

std::optional<size_t> find_field(const Relation& relation, std::string_view name) {
    for (size_t index = 0; index < relation.size(); ++index)
        if (relation[index].name == name) return index;
    return std::nullopt;
}

}  // namespace belfry::table
