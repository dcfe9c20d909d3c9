#include "ingest/files/map.h"

#include "base/number.h"
#include "ingest/files/container_line.h"
#include "ingest/files/container_path.h"
#include "ingest/logs/level.h"

namespace belfry::ingest::files {
namespace {

constexpr std::string_view SYSTEM_LOGS = "/var/log/";

bool is_host_name(std::string_view text) {
    return !text.empty() && std::all_of(text.begin(), text.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '.' ||
               c == '_' || c == ':';
    });
}

/// `Dec 23 22:13:01 host app[42]: text`, `2026-12-23T22:13:01.123+01:00 host app: text`. Many programs write a level where
/// syslog has the host.
std::optional<syslog::Message> parse_syslog_line(std::string_view text, LineClock& clock, int64_t now_ns) {
    if (text.size() <= 16 || (text[3] != ' ' && text[10] != 'T')) return std::nullopt;
    syslog::Message out = syslog::decode(text, clock, now_ns);
    if (!out.time_ns || out.app.empty() || !is_host_name(out.host) || !level_of_word(out.host).empty())
        return std::nullopt;
    return out;
}

/// `Connection`, as in `Connection failed: timeout`.
bool is_capitalized_word(std::string_view text) {
    return text[0] >= 'A' && text[0] <= 'Z' && text.size() > 1 &&
           std::all_of(text.begin() + 1, text.end(), [](char c) { return c >= 'a' && c <= 'z'; });
}

/// The container that Kubernetes names in `/var/log/containers/POD_NAMESPACE_CONTAINER-ID.log` or
/// `/var/log/pods/NAMESPACE_POD_ID/CONTAINER/0.log`; "" for other files.
std::string_view container_of(std::string_view path) {
    constexpr std::string_view PODS = "/pods/";
    const size_t slash = path.rfind('/');
    if (slash == std::string_view::npos) return {};
    const std::string_view name = path.substr(slash + 1);
    const std::string_view directory = path.substr(0, slash);
    if (directory.ends_with("/containers")) {
        const size_t begin = name.find('_', name.find('_') + 1);
        const size_t end = name.rfind('-');
        if (begin != std::string_view::npos && end != std::string_view::npos && end > begin)
            return name.substr(begin + 1, end - begin - 1);
    }
    const size_t pod = directory.rfind(PODS);
    const size_t container = pod == std::string_view::npos ? pod : directory.find('/', pod + PODS.size());
    return container == std::string_view::npos ? std::string_view() : directory.substr(container + 1);
}

}  // namespace

bool looks_like_syslog(std::string_view head, LineClock& clock, int64_t now_ns) {
    size_t lines = 0;
    size_t matching = 0;
    bool has_evidence = false;
    std::string_view last_host;
    for (size_t end = head.find('\n'); end != std::string_view::npos; end = head.find('\n')) {
        const std::string_view line = head.substr(0, end);
        head.remove_prefix(end + 1);
        if (line.empty() || line[0] == ' ' || line[0] == '\t') continue;
        ++lines;
        const std::optional<syslog::Message> message = parse_syslog_line(line, clock, now_ns);
        if (!message) continue;
        ++matching;
        const bool is_host_repeated = std::exchange(last_host, message->host) == message->host;
        has_evidence = has_evidence || !message->process.empty() ||
                       (!is_capitalized_word(message->host) && (is_host_repeated || line[3] == ' '));
    }
    return has_evidence && matching * 4 >= lines * 3;
}

std::optional<syslog::Message> read_syslog_line(
    std::string_view text, bool is_syslog_file, std::string_view own_host, LineClock& clock, int64_t now_ns) {
    std::optional<syslog::Message> out = parse_syslog_line(text, clock, now_ns);
    if (!out || is_syslog_file) return out;
    const bool is_own_host = out->host.substr(0, out->host.find('.')) == own_host.substr(0, own_host.find('.'));
    const bool has_pid = parse_uint(out->process) && !is_capitalized_word(out->host);
    if (!is_own_host && !has_pid) out.reset();
    return out;
}

std::string service_of(std::string_view path) {
    if (const std::string_view container = container_of(path); !container.empty()) return std::string(container);
    if (path.starts_with(SYSTEM_LOGS))
        if (const std::string_view below = path.substr(SYSTEM_LOGS.size()); below.find('/') != std::string_view::npos)
            return std::string(below.substr(0, below.find('/')));
    const std::string_view name = path.substr(path.rfind('/') + 1);
    const std::string_view stem = name.substr(0, name.find('.'));
    return std::string(stem.empty() ? name : stem);
}

FileMapper::FileMapper(const Source& source, LineClock& clock, LineBuilder& to)
    : clock_(clock),
      to_(to),
      path_(to.keep(source.path)),
      host_(to.keep(source.host)),
      service_(to.keep(source.service)),
      time_ns_(source.time_ns),
      written_ns_(source.written_ns == 0 ? to.now_ns() : source.written_ns),
      is_syslog_(source.is_syslog),
      is_history_(source.is_history),
      fields_(RecordFields::usual()),
      json_(fields_, to) {
    // a service that the record names counts more than "job"
    fields_.assumed = {{"filename", source.path}, {"host", source.host}, {"job", source.service}};
    fields_.origin = time_ns_ == 0 ? RecordFields::Origin::live : RecordFields::Origin::backlog;
    fields_.added = source.labels;
    for (const auto& [name, value] : source.labels) {
        custom_labels_.push_back({to.keep(name), to.keep(value)});
        // Otherwise a label such as "app" would rename the service of JSON records, but not that of plain lines.
        if (is_service_label(name)) fields_.assumed.emplace_back("service_name", service_);
    }
    const std::optional<PodLogPath> pod = parse_pod_log_path(path_);
    if (!pod) return;
    pod_labels_ = {{"namespace", pod->name_space}, {"pod", pod->pod}, {"container", pod->container}};
    for (const model::Label& label : pod_labels_)
        fields_.assumed.emplace_back(label.name, label.value);
    // Without this label, the container's name would count more than "job".
    if (service_ != pod->container) fields_.assumed.emplace_back("service_name", service_);
}

void FileMapper::begin_stream(std::string_view host, std::string_view service) {
    std::vector<model::Label> labels = {{"filename", path_}, {"host", host}, {"service_name", service}};
    labels.insert(labels.end(), pod_labels_.begin(), pod_labels_.end());
    for (const model::Label& custom : custom_labels_) {
        std::erase_if(labels, [&](const model::Label& label) { return label.name == custom.name; });
        labels.push_back(custom);
    }
    json_.leave_stream();
    to_.begin_inferred_stream(std::move(labels));
}

bool FileMapper::is_too_old(int64_t time_ns) const {
    return is_history_ && time_ns < to_.now_ns() && !to_.takes(time_ns);
}

/// Only a certain timestamp in a file's history can make a line too old, and not one from an unset clock.
bool FileMapper::is_plausible(const FoundTime& found) const {
    const bool is_live = time_ns_ == 0;
    if (!to_.takes(found.ns)) return found.is_certain && found.ns >= YEAR_2001_NS && is_too_old(found.ns);
    return found.is_certain || !is_live || found.ns >= to_.now_ns() - LIVE_LAG_NS_MAX;
}

void FileMapper::begin_plain_stream() {
    if (!std::exchange(is_plain_, true)) begin_stream(host_, service_);
}

bool FileMapper::add_json(const JsonView& record, int64_t time_ns) {
    is_plain_ = false;
    if (json_.add(record, time_ns)) return true;
    if (is_history_) return false;
    // the record's own timestamp is wrong, so it is ignored as in a live record
    const RecordFields::Origin origin = std::exchange(fields_.origin, RecordFields::Origin::live);
    const bool is_added = json_.add(record, to_.takes(time_ns) ? time_ns : 0);
    fields_.origin = origin;
    return is_added;
}

bool FileMapper::add_syslog(std::string_view text) {
    const std::optional<syslog::Message> parsed = read_syslog_line(text, is_syslog_, host_, clock_, written_ns_);
    if (!parsed) return false;
    const syslog::Message& message = *parsed;
    const int64_t time_ns = to_.takes(*message.time_ns) ? *message.time_ns : 0;
    if (time_ns != 0) last_time_ns_ = time_ns;
    is_plain_ = false;
    begin_stream(message.host, message.app);
    to_.add(time_ns, message.text);
    to_.add_label("pid", message.process);
    return true;
}

bool FileMapper::add(std::string_view text) {
    if (text.find_first_not_of(" \t\r\n") == std::string_view::npos) return true;
    std::optional<FoundTime> found;
    if (const std::optional<SaidTime> said = clock_.read(text, written_ns_)) {
        found = FoundTime{said->ns};
        if (const ContainerLine line = ContainerLine::read(text); !line.stream.empty()) text = line.text;
        if (text.empty()) return true;
    } else {
        found = clock_.find(text, written_ns_);
    }
    const std::optional<int64_t> time_ns = found && is_plausible(*found) ? std::optional(found->ns) : std::nullopt;
    if (is_too_old(time_ns.value_or(time_ns_ == 0 ? to_.now_ns() : time_ns_))) return false;
    if (text.starts_with('{')) {
        if (const Result<JsonView> record = parse_record(text); record.ok() && record->is_object())
            return add_json(*record, time_ns.value_or(time_ns_));
    }
    if (add_syslog(text)) return true;
    // the lines of a backlog that tell no time belong to the one before them
    int64_t time_of_line_ns = time_ns_ != 0 && last_time_ns_ != 0 ? last_time_ns_ : time_ns_;
    if (time_ns) time_of_line_ns = last_time_ns_ = *time_ns;
    begin_plain_stream();
    to_.add(to_.takes(time_of_line_ns) ? time_of_line_ns : 0, text);
    return true;
}

}  // namespace belfry::ingest::files
