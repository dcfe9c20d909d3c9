#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace belfry::table {

/// The data types of PxL. There is no null. The numbers are those of Pixie's API.
enum class Type : uint8_t { boolean = 1, int64 = 2, uint128 = 3, float64 = 4, string = 5, time64ns = 6 };

/// What a value means. It selects the display format and is inferred through expressions. The numbers are those of Pixie's API.
enum class Semantic : uint16_t {
    none = 1,
    time_ns = 2,
    agent_uid = 100,
    asid = 101,
    upid = 200,
    service_name = 300,
    pod_name = 400,
    pod_phase = 401,
    pod_status = 402,
    node_name = 500,
    container_name = 600,
    container_state = 601,
    container_status = 602,
    namespace_name = 700,
    bytes = 800,
    percent = 900,
    duration_ns = 901,
    throughput_per_ns = 902,
    throughput_bytes_per_ns = 903,
    quantiles = 1000,
    duration_ns_quantiles = 1001,
    ip_address = 1100,
    port = 1200,
    http_req_method = 1300,
    http_resp_status = 1400,
    http_resp_message = 1500,
    script_reference = 3000,
};

enum class Pattern : uint8_t { general, general_enum, structured, metric_counter, metric_gauge };

/// The names that APIs use: "INT64", "ST_DURATION_NS", "METRIC_GAUGE".
[[nodiscard]] std::string_view name_of(Type type);
[[nodiscard]] std::string_view name_of(Semantic semantic);
[[nodiscard]] std::string_view name_of(Pattern pattern);

/// True for the types that are held as `int64_t`.
[[nodiscard]] constexpr bool is_integer(Type type) {
    return type == Type::boolean || type == Type::int64 || type == Type::time64ns;
}

struct Uint128 {
    uint64_t high = 0;
    uint64_t low = 0;
    auto operator<=>(const Uint128&) const = default;
};

struct Uint128Hash {
    size_t operator()(const Uint128& value) const;
};

/// In the form of a UUID.
[[nodiscard]] std::string to_text(const Uint128& value);
[[nodiscard]] std::optional<Uint128> parse_uint128(std::string_view text);

/// A unique process ID: the agent's ID (ASID), the PID, and the start time in clock ticks since boot.
[[nodiscard]] constexpr Uint128 make_upid(uint32_t asid, uint32_t pid, uint64_t start_ticks) {
    return {.high = (uint64_t{asid} << 32) | pid, .low = start_ticks};
}
[[nodiscard]] constexpr uint32_t asid_of(const Uint128& upid) {
    return static_cast<uint32_t>(upid.high >> 32);
}
[[nodiscard]] constexpr uint32_t pid_of(const Uint128& upid) {
    return static_cast<uint32_t>(upid.high);
}

/// One value of a row. It does not own its text.
using Cell = std::variant<int64_t, double, Uint128, std::string_view>;

struct Field {
    std::string name;
    Type type = Type::int64;
    Semantic semantic = Semantic::none;
    Pattern pattern = Pattern::general;
    std::string description;
    bool payload = false;  // holds captured headers, bodies or statements, which need their own permission
};

using Relation = std::vector<Field>;

[[nodiscard]] std::optional<size_t> find_field(const Relation& relation, std::string_view name);

}  // namespace belfry::table
