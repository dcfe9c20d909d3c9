#include "ingest/gelf/decode.h"

#include "base/json.h"
#include "base/number.h"
#include "codec/lenient_json.h"
#include "ingest/logs/record.h"
#include "ingest/syslog/decode.h"

namespace belfry::ingest::gelf {
namespace {

/// Say which program a message is of; the others belong to the line.
constexpr std::string_view SOURCES[] = {"service",          "service_name", "app",           "application",
                                        "application_name", "facility",     "container_name"};

/// Every other field is a custom one, with or without the underscore that GELF requires.
constexpr std::string_view STANDARD_FIELDS[] = {"version",      "host",      "short_message",
                                                "full_message", "timestamp", "level"};

std::string text_of(const JsonView& value) {
    return value.as_string().value_or(value.is_string() || value.is_null() ? "" : value.dump());
}

/// GELF specifies a syslog severity from 0 to 7. Clients also send it as "3" or 3.0.
std::optional<uint32_t> severity_of(std::string_view level) {
    if (level.ends_with(".0")) level.remove_suffix(2);
    if (level.size() != 1 || level[0] < '0' || level[0] > '7') return std::nullopt;
    return static_cast<uint32_t>(level[0] - '0');
}

}  // namespace

Status decode(std::string_view json, std::string_view host, int64_t arrived_ns, LineBuilder& to) {
    const JsonView message = TRY(codec::parse_lenient_json(json));
    std::string text = text_of(message.get("short_message"));
    std::string whole = text_of(message.get("full_message"));
    if (!message.is_object() || (text.empty() && whole.empty()))
        return make_error(Code::invalid, "a GELF message needs a short_message");
    if (whole.starts_with(text))
        text = std::move(whole);
    else if (!whole.empty())
        text += "\n" + whole;

    std::vector<model::Label> source = {{"host", to.keep(message.string_or("host", std::string(host)))}};
    std::vector<model::Label> own;
    for (const std::string& key : message.keys()) {
        const std::string_view name = std::string_view(key).substr(key.starts_with('_') ? 1 : 0);
        if (std::find(std::begin(STANDARD_FIELDS), std::end(STANDARD_FIELDS), key) != std::end(STANDARD_FIELDS))
            continue;
        const bool is_source = std::find(std::begin(SOURCES), std::end(SOURCES), name) != std::end(SOURCES);
        (is_source ? source : own).push_back({to.keep(std::string(name)), to.keep(text_of(message.get(key)))});
    }
    to.begin_inferred_stream(std::move(source));
    const JsonView said = message.get("timestamp");
    const std::optional<int64_t> time_ns = record_time_ns(text_of(said));
    const bool has_time = time_ns && *time_ns != 0 && to.takes(*time_ns);
    to.add(has_time ? *time_ns : arrived_ns, to.keep(std::move(text)));
    if (!has_time && !said.is_null()) to.add_label("timestamp", to.keep(text_of(said)));
    const std::string level = text_of(message.get("level"));
    const std::optional<uint32_t> severity = severity_of(level);
    if (severity) to.add_priority(*severity, syslog::severity_name(*severity));
    for (const model::Label& label : own)
        to.add_label(label.name, label.value);
    if (!severity) to.add_label("level", to.keep(level));
    return {};
}

}  // namespace belfry::ingest::gelf
