#include "ingest/journald/map.h"

#include "base/ascii.h"
#include "base/number.h"
#include "ingest/logs/utf8_text.h"
#include "ingest/syslog/decode.h"

namespace belfry::ingest::journald {
namespace {

/// Said by other labels, or of use to the journal alone.
constexpr std::string_view LEFT_OUT[] = {
    "MESSAGE",          "PRIORITY",   "SYSLOG_IDENTIFIER", "SYSLOG_PID", "SYSLOG_FACILITY",
    "SYSLOG_TIMESTAMP", "SYSLOG_RAW", "INVOCATION_ID",     "UNIT",       "USER_UNIT"};

std::string_view first_of(const Entry& entry, std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names)
        if (const std::string_view value = entry.get(name); !value.empty()) return value;
    return {};
}

}  // namespace

bool add(const Entry& entry, LineBuilder& to) {
    const std::string_view text = entry.get("MESSAGE");
    const std::optional<int64_t> time_us = parse_int(entry.get("__REALTIME_TIMESTAMP"));
    int64_t time_ns = 0;
    if (text.empty() || !time_us || __builtin_mul_overflow(*time_us, 1'000, &time_ns)) return false;
    if (time_ns >= YEAR_2001_NS && time_ns < to.oldest_ns()) return false;
    to.tolerate_wrong_clocks();
    std::vector<model::Label> source;
    const auto tell = [&](std::string_view name, std::string_view value) {
        if (!value.empty()) source.push_back({name, utf8_text(value, to)});
    };
    tell("host", entry.get("_HOSTNAME"));
    tell("service_name", first_of(entry, {"CONTAINER_NAME", "SYSLOG_IDENTIFIER", "_COMM", "_SYSTEMD_UNIT"}));
    tell("unit", first_of(entry, {"UNIT", "USER_UNIT", "_SYSTEMD_USER_UNIT", "_SYSTEMD_UNIT"}));
    to.begin_inferred_stream(std::move(source));
    to.add(time_ns, utf8_text(text, to));
    if (const std::optional<uint64_t> priority = parse_uint(entry.get("PRIORITY")); priority && *priority < 8)
        to.add_priority(static_cast<uint32_t>(*priority), syslog::severity_name(static_cast<uint32_t>(*priority)));
    to.add_label("pid", first_of(entry, {"SYSLOG_PID", "_PID"}));
    for (const auto& [name, value] : entry.fields)
        if (!name.starts_with('_') && std::find(std::begin(LEFT_OUT), std::end(LEFT_OUT), name) == std::end(LEFT_OUT))
            to.add_label(to.keep(lower(name)), utf8_text(value, to));
    return true;
}

}  // namespace belfry::ingest::journald
