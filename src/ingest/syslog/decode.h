#pragma once

#include "ingest/logs/line_time.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::ingest::syslog {

/// What a message of syslog says of itself; what it does not say is empty. Views are valid as long as its bytes.
struct Message {
    std::optional<uint32_t> priority;  // facility * 8 + severity
    std::optional<int64_t> time_ns;
    std::string_view time_text;  // as it was written
    bool has_zone = false;       // the timestamp names its time zone
    std::string_view host;
    std::string_view app;
    std::string_view process;
    std::string_view id;  // kind of message: "CONFIG_I"
    std::vector<std::pair<std::string_view, std::string>> fields;
    std::string_view text;
};

/// Reads a message of any form: a message that follows no rule is a text alone.
///
///   <165>1 2026-10-11T22:14:15.003Z host app 8710 ID47 [id@32473 name="value"] text      RFC 5424
///   <34>Oct 11 22:14:15 host app[42]: text      RFC 3164; host, process and priority may be missing, a year may be there
///   <189>29: host: *Oct 11 22:14:15.123 UTC: %SYS-5-CONFIG_I: text      Cisco
///   <189>date=2026-10-11 time=22:14:15 devname="fw" level="notice" msg="text"      Fortinet
[[nodiscard]] Message decode(std::string_view bytes, LineClock& clock, int64_t now_ns);

/// "auth"; "" past the last one.
[[nodiscard]] std::string_view facility_name(uint32_t priority);
/// "warning".
[[nodiscard]] std::string_view severity_name(uint32_t priority);

}  // namespace belfry::ingest::syslog
