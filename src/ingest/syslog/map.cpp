#include "ingest/syslog/map.h"

#include "ingest/logs/utf8_text.h"

namespace belfry::ingest::syslog {
namespace {

/// A relay may deliver its queue late, so a timestamp with a time zone is trusted for longer than one without.
constexpr int64_t ZONED_LAG_NS_MAX = 86'400'000'000'000;

/// `password: x` looks like a tag and a text. Redaction needs the name, so such a tag stays in the text. Without a header it is
/// no program either.
void restore_secret_name(Message& message, const MessageMapper::Redact& redact) {
    if (message.app.empty() || message.text.empty() || message.text.data() < message.app.data()) return;
    const std::string_view tag(message.app.data(), message.text.data());
    if (!tag.ends_with(": ")) return;
    const std::string probe = fmt::format("{}value", tag);
    if (redact(probe) == probe) return;
    message.text = {tag.data(), tag.size() + message.text.size()};
    if (message.time_text.empty()) message.app = message.process = {};
}

}  // namespace

void MessageMapper::add(std::string_view bytes, std::string_view host, int64_t arrived_ns, LineBuilder& to) {
    Message message = decode(bytes, clock_, arrived_ns);
    if (message.text.empty() && message.app.empty() && message.fields.empty()) return;  // a blank line
    if (redact_) restore_secret_name(message, redact_);
    std::vector<model::Label> source;
    const std::string_view from = message.host.empty() ? to.keep(std::string(host)) : utf8_text(message.host, to);
    if (!from.empty()) source.push_back({"host", from});
    if (!message.app.empty()) source.push_back({"service_name", utf8_text(message.app, to)});
    to.begin_inferred_stream(std::move(source));
    const int64_t oldest_ns = arrived_ns - (message.has_zone ? ZONED_LAG_NS_MAX : LIVE_LAG_NS_MAX);
    const bool has_time = message.time_ns && *message.time_ns >= oldest_ns && to.takes(*message.time_ns);
    to.add(has_time ? *message.time_ns : arrived_ns, utf8_text(message.text, to));
    if (!has_time) to.add_label("timestamp", message.time_text);
    if (message.priority) {
        to.add_label("facility", facility_name(*message.priority));
        to.add_priority(*message.priority, severity_name(*message.priority));
    }
    to.add_label("pid", message.process);
    to.add_label("msgid", message.id);
    for (auto& [name, value] : message.fields)
        to.add_label(name, utf8_text(to.keep(std::move(value)), to));
}

}  // namespace belfry::ingest::syslog
