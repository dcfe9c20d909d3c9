#include "ingest/logs/record.h"

#include "base/ascii.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "base/time.h"
#include "codec/lenient_json.h"
#include "ingest/extra_labels.h"
#include "ingest/logs/level.h"
#include "ingest/logs/line_time.h"
#include "ingest/syslog/decode.h"

#include <cmath>

namespace belfry::ingest {
namespace {

constexpr int64_t MS_NS = 1'000'000;

const RecordFields::Names TEXTS = {
    "_msg",           "message", "msg", "log", "body", "text", "short_message", "event", "@m", "@mt", "renderedmessage",
    "messagetemplate"};
const RecordFields::Names TIMES = {"_time",
                                   "@timestamp",
                                   "timestamp",
                                   "time",
                                   "ts",
                                   "date",
                                   "datetime",
                                   "@t",
                                   "t.$date",
                                   "eventtime",
                                   "timestamp.seconds",
                                   "asctime",
                                   "timemillis",
                                   "instant.epochsecond",
                                   "record.time.timestamp",
                                   "__realtime_timestamp"};
const RecordFields::Names SOURCES = {
    "service.name",
    "service_name",
    "service",
    "app",
    "application",
    "job",
    "env",
    "environment",
    "host.name",
    "hostname",
    "host",
    "container.name",
    "container_name",
    "kubernetes.namespace",
    "kubernetes.pod.name",
    "kubernetes.container.name",
    "kubernetes.namespace_name",
    "kubernetes.pod_name",
    "kubernetes.container_name",
    "log.file.path",
};

RecordFields::Names split(std::string_view list) {
    RecordFields::Names out;
    while (!list.empty()) {
        const size_t comma = std::min(list.find(','), list.size());
        if (comma > 0) out.emplace_back(list.substr(0, comma));
        list.remove_prefix(std::min(comma + 1, list.size()));
    }
    return out;
}

bool is_one_of(std::string_view name, const RecordFields::Names& names) {
    return std::any_of(names.begin(), names.end(), [&](std::string_view known) {
        return known.ends_with('*') ? name.starts_with(known.substr(0, known.size() - 1)) : name == known;
    });
}

/// Ignoring an object ignores everything in it.
bool is_ignored(std::string_view name, const RecordFields::Names& ignored) {
    if (ignored.empty()) return false;
    for (size_t dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.', dot + 1))
        if (is_one_of(name.substr(0, dot), ignored)) return true;
    return is_one_of(name, ignored);
}

/// The members of an array's elements have the array's path.
void write_without(const JsonView& value,
                   const std::string& path,
                   const RecordFields::Names& ignored,
                   JsonWriter& out) {
    if (value.is_array()) {
        out.begin_array();
        for (size_t i = 0; i < value.size(); ++i)
            write_without(value.at(i), path, ignored, out);
        out.end_array();
    } else if (value.is_object()) {
        out.begin_object();
        for (const std::string& key : value.keys()) {
            const std::string name = path.empty() ? key : fmt::format("{}.{}", path, key);
            if (!is_ignored(name, ignored)) write_without(value.get(key), name, ignored, out.key(key));
        }
        out.end_object();
    } else {
        out.raw(value.dump());
    }
}

std::string dump_without(const JsonView& value, const std::string& path, const RecordFields::Names& ignored) {
    if (ignored.empty()) return value.dump();
    JsonWriter out;
    write_without(value, path, ignored, out);
    return out.take();
}

/// Of `10.123456789Z`: what stands behind the milliseconds.
int64_t ns_behind_ms(std::string_view text) {
    size_t at = text.find('.');
    if (at == std::string_view::npos) return 0;
    int64_t out = 0;
    int64_t unit = 100'000'000;
    for (++at; at < text.size() && text[at] >= '0' && text[at] <= '9' && unit > 0; ++at, unit /= 10)
        out += (text[at] - '0') * unit;
    return out % MS_NS;
}

}  // namespace

Result<JsonView> parse_record(std::string_view line) {
    line = line.substr(0, line.find_last_not_of(" \t\r\n,") + 1);
    return codec::parse_lenient_json(line);
}

RecordFields RecordFields::usual() {
    return {.text = TEXTS, .time = TIMES, .source = SOURCES, .ignored = {}, .added = {}};
}

Result<RecordFields> RecordFields::of(const http::Request& request) {
    const auto told = [&](std::string_view parameter, std::string_view header) {
        return request.query.get(parameter).value_or(std::string(request.header(header)));
    };
    RecordFields out{.text = split(told("_msg_field", "vl-msg-field")),
                     .time = split(told("_time_field", "vl-time-field")),
                     .source = split(told("_stream_fields", "vl-stream-fields")),
                     .ignored = split(told("ignore_fields", "vl-ignore-fields")),
                     .added = {}};
    out.added = TRY(extra_labels_of(request));
    if (out.text.empty()) out.text = TEXTS;
    out.is_time_named = !out.time.empty();
    if (out.time.empty()) out.time = TIMES;
    if (out.source.empty()) out.source = SOURCES;
    for (const std::string& pair : split(told("extra_fields", "vl-extra-fields"))) {
        const size_t equals = pair.find('=');
        if (equals == std::string::npos || equals == 0)
            return make_error(Code::invalid, "extra_fields={} is not name=value", pair);
        out.added.emplace_back(pair.substr(0, equals), pair.substr(equals + 1));
    }
    return out;
}

std::optional<int64_t> record_time_ns(std::string_view text) {
    if (text.empty()) return 0;
    if (const std::optional<int64_t> number = parse_int(text)) {
        // seconds until the year 5138 are less than milliseconds from 1973 on, and so on
        int64_t value = *number;
        for (const int64_t least : {100'000'000'000, 100'000'000'000'000, 100'000'000'000'000'000})
            if (value > -least && value < least && __builtin_mul_overflow(value, int64_t{1'000}, &value))
                return std::nullopt;
        return value;
    }
    if (const std::optional<double> seconds = parse_double(text)) {
        constexpr double SECONDS_MAX = 9e9;
        constexpr double US_PER_S = 1e6;
        constexpr double MS_MIN = 1e11;
        constexpr double MS_PER_S = 1e3;
        if (*seconds >= MS_MIN && *seconds < SECONDS_MAX * MS_PER_S) return std::llround(*seconds * MS_PER_S) * 1'000;
        if (!(std::abs(*seconds) < SECONDS_MAX)) return std::nullopt;
        return std::llround(*seconds * US_PER_S) * 1'000;
    }
    constexpr int64_t MS_MAX = INT64_MAX / MS_NS - 1;
    if (const std::optional<int64_t> ms = parse_rfc3339_ms(text))
        return std::abs(*ms) > MS_MAX ? std::nullopt : std::optional(*ms * MS_NS + ns_behind_ms(text));
    std::string date(text);
    constexpr size_t COMMA_AT = 19;  // Python's and Log4j's `2026-12-23 22:13:01,123`
    if (date.size() > COMMA_AT && date[COMMA_AT] == ',' && date[COMMA_AT - 3] == ':') date[COMMA_AT] = '.';
    const Result<int64_t> ms = read_date_ms(date, {.machine = true});
    if (!ms.ok() || std::abs(*ms) > MS_MAX) return std::nullopt;
    return *ms * MS_NS;
}

void RecordReader::flatten(const JsonView& value, const std::string& path) {
    for (const std::string& key : value.keys()) {
        const JsonView member = value.get(key);
        const std::string name = path.empty() ? key : fmt::format("{}.{}", path, key);
        if (member.is_object() && name.size() <= FLATTENED_NAME_BYTES_MAX)
            flatten(member, name);
        else if (!member.is_null())
            members_.emplace_back(name, member.is_string() ? member.as_string().value_or("")
                                                           : dump_without(member, name, fields_.ignored));
    }
}

std::string RecordReader::take(const RecordFields::Names& names) {
    for (const std::string& name : names)
        for (auto& [key, value] : members_)
            if (key.size() == name.size() && !value.empty() && equals_ignoring_case(key, name))
                return std::exchange(value, {});
    return {};
}

bool RecordReader::is_plausible(std::string_view name, std::string_view text, int64_t time_ns) const {
    constexpr size_t DATE_BYTES = 10;  // 2026-11-22, without a time of day
    if (fields_.is_time_named) return true;
    if (time_ns < YEAR_2001_NS || (text.size() <= DATE_BYTES && !parse_int(text))) return false;
    const bool is_live = fields_.origin == RecordFields::Origin::live;
    const bool may_be_content = name == "date" || name == "datetime";  // of a booking, say
    if (!to_.takes(time_ns)) return time_ns < to_.now_ns() && !is_live && !may_be_content;
    return !is_live || !may_be_content || time_ns >= to_.now_ns() - LIVE_LAG_NS_MAX;
}

int64_t RecordReader::take_time() {
    for (const std::string& name : fields_.time)
        for (auto& [key, value] : members_) {
            if (key.size() != name.size() || value.empty() || !equals_ignoring_case(key, name)) continue;
            std::optional<int64_t> time_ns = record_time_ns(value);
            if (!time_ns)  // the formats of text logs, such as nginx's time_local
                if (const auto said = LineClock(Zone{}).read(value, to_.now_ns()); said && said->has_zone)
                    time_ns = said->ns;
            if (!time_ns || !is_plausible(name, value, *time_ns)) continue;
            value.clear();
            if (name != "instant.epochsecond") return *time_ns;
            constexpr int64_t NANOS_MAX = 999'999'999;  // Log4j writes the fraction separately
            return *time_ns + std::clamp<int64_t>(parse_int(take({"instant.nanoofsecond"})).value_or(0), 0, NANOS_MAX);
        }
    return 0;
}

void RecordReader::begin_stream(Members labels) {
    if (stream_ == labels) return;
    std::vector<model::Label> kept;
    for (const auto& [name, value] : labels)
        kept.push_back({to_.keep(name), to_.keep(value)});
    to_.begin_inferred_stream(std::move(kept));
    stream_ = std::move(labels);
}

void RecordReader::add_text(std::string_view text, int64_t time_ns, Members labels) {
    labels.insert(labels.begin(), fields_.assumed.begin(), fields_.assumed.end());
    labels.insert(labels.end(), fields_.added.begin(), fields_.added.end());
    begin_stream(std::move(labels));
    to_.add(time_ns, text);
}

void RecordReader::add_level(const JsonView& record) {
    for (const auto& [name, value] : members_) {
        if (name == "PRIORITY" && value.size() == 1 && value[0] >= '0' && value[0] <= '7') {
            const auto priority = static_cast<uint32_t>(value[0] - '0');
            to_.add_priority(priority, syslog::severity_name(priority));
        } else if (name == "s" && !record.get("t").get("$date").is_null()) {
            to_.add_label(model::LEVEL_LABEL, level_of_value(std::string_view(value).substr(0, 1)));  // D1 to D5 too
        } else if (name == "error_severity" || name == "record.level.name") {  // PostgreSQL, loguru
            const std::string_view level = value == "LOG" || value == "SUCCESS" ? "info" : level_of_word(value);
            if (!level.empty()) to_.add_label(model::LEVEL_LABEL, level);
        }
    }
}

bool RecordReader::add(const JsonView& record, int64_t time_ns, std::string_view text_before) {
    members_.clear();
    flatten(record, "");
    if (const int64_t own_ns = take_time(); own_ns != 0) time_ns = own_ns;
    if (fields_.origin == RecordFields::Origin::backlog && time_ns != 0 && !to_.takes(time_ns)) {
        if (time_ns < to_.now_ns()) return false;
        time_ns = 0;
    }
    std::string text = take(fields_.text);
    text.insert(0, text_before);
    while (text.ends_with('\n'))  // as Docker has them
        text.pop_back();
    std::erase_if(members_, [&](const auto& member) { return is_ignored(member.first, fields_.ignored); });
    Members labels = fields_.assumed;
    for (auto& [name, value] : members_)
        if (is_one_of(name, fields_.source) && !value.empty()) labels.emplace_back(name, std::exchange(value, {}));
    labels.insert(labels.end(), fields_.added.begin(), fields_.added.end());
    begin_stream(std::move(labels));
    to_.add(time_ns, to_.keep(text.empty() ? dump_without(record, "", fields_.ignored) : std::move(text)));
    add_level(record);
    for (auto& [name, value] : members_)
        if (!value.empty()) to_.add_label(to_.keep(std::move(name)), to_.keep(std::move(value)));
    return true;
}

}  // namespace belfry::ingest
