#include "ingest/kubernetes/list_watch.h"

#include "base/ascii.h"
#include "http/url.h"

namespace belfry::ingest::kubernetes {
namespace {

constexpr int STATUS_GONE = 410;  // the resource version or continue token has expired
constexpr int64_t RETRY_AFTER_S_MAX = 300;
constexpr size_t MESSAGE_BYTES_MAX = 500;

bool same_objects(const Objects& a, const Objects& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                      [](const auto& left, const auto& right) { return left.second == right.second; });
}

std::string message_of(const JsonView& status) {
    return status.string_or("message", "").substr(0, MESSAGE_BYTES_MAX);
}

}  // namespace

std::string Query::target() const {
    const Resource resource = resource_of(kind);
    std::string out(resource.api);
    if (resource.namespaced && !name_space.empty()) out += "/namespaces/" + http::percent_encode(name_space);
    out += fmt::format("/{}?", resource.name);
    if (!label_selector.empty()) out += "labelSelector=" + http::percent_encode(label_selector) + "&";
    if (!field_selector.empty()) out += "fieldSelector=" + http::percent_encode(field_selector) + "&";
    return out;
}

Status ListWatch::step(const Transport& transport, int64_t watch_s) {
    retry_after_ms_ = 0;
    const std::string_view resource = resource_of(query_.kind).name;
    Status status;
    if (resource_version_.empty()) status = list(transport).context("list {}", resource);
    // A quiet watch proves that it works only by ending, so the first one after an error is short.
    if (status.ok()) status = watch(transport, state_.error.empty() ? watch_s : 1).context("watch {}", resource);
    set_error(status.ok() ? "" : status.error().message);
    // The API server may come back from a restored etcd, where the old resource version means nothing.
    if (!status.ok()) resource_version_.clear();
    return status;
}

Status ListWatch::list(const Transport& transport) {
    Objects listed;
    std::string token;
    std::string version;
    do {
        std::string target =
            fmt::format("{}limit={}", query_.target(), query_.page_objects > 0 ? query_.page_objects : PAGE_OBJECTS);
        if (!token.empty()) target += "&continue=" + http::percent_encode(token);
        http::FetchRequest request{
            .target = std::move(target), .timeout_ms = LIST_TIMEOUT_MS, .body_bytes_max = PAGE_BYTES_MAX};
        const http::FetchResponse response = TRY(transport(std::move(request)));
        if (response.status != 200) return rejection(response);
        const JsonView page = TRY(JsonView::parse(response.body));
        version = page.get("metadata").string_or("resourceVersion", "");
        if (version.empty() || !page.has("items"))
            return make_error(Code::corrupt, "the response is not a Kubernetes list");
        for (const JsonView& item : elements_of(page.get("items"))) {
            Object object = query_.read(query_.kind, item);
            std::string key = object_key(object.name_space, object.name);
            const auto known = objects_.find(key);
            const bool unchanged = known != objects_.end() && *known->second == object;
            listed[std::move(key)] = unchanged ? known->second : std::make_shared<const Object>(std::move(object));
        }
        std::string next = page.get("metadata").string_or("continue", "");
        if (!next.empty() && next == token) return make_error(Code::corrupt, "the server repeats a continue token");
        token = std::move(next);
    } while (!token.empty());
    resource_version_ = std::move(version);
    const std::lock_guard lock(mutex_);
    if (!state_.synced || !same_objects(objects_, listed)) state_.version++;
    state_.synced = true;
    objects_.swap(listed);
    return {};
}

Status ListWatch::watch(const Transport& transport, int64_t seconds) {
    std::string pending;
    Status applied;
    const auto receive = [&](std::string_view part) {
        // A chunk is not a line.
        for (size_t end = part.find('\n'); end != std::string_view::npos; end = part.find('\n')) {
            pending += part.substr(0, end);
            part.remove_prefix(end + 1);
            if (!trim_blanks(pending).empty()) applied = apply_event(pending);
            pending.clear();
            if (!applied.ok() || resource_version_.empty()) return false;
        }
        pending += part;
        if (pending.size() > EVENT_BYTES_MAX)
            applied = make_error(Code::too_large, "an event is larger than {} MiB", EVENT_BYTES_MAX >> 20);
        return applied.ok();
    };
    const Result<http::FetchResponse> response =
        transport({.target = fmt::format("{}watch=1&allowWatchBookmarks=true&resourceVersion={}&timeoutSeconds={}",
                                         query_.target(), http::percent_encode(resource_version_), seconds),
                   .timeout_ms = seconds * 1000 + WATCH_GRACE_MS,
                   .receive = receive});
    if (!applied.ok()) return applied;
    if (response.ok() && response->status == STATUS_GONE) resource_version_.clear();
    if (resource_version_.empty()) return {};
    if (!response.ok()) return response.error();
    if (response->status != 200) return rejection(*response);
    return {};
}

Status ListWatch::apply_event(std::string_view line) {
    const JsonView event = TRY(JsonView::parse(line));
    const std::string type = event.string_or("type", "");
    const JsonView json = event.get("object");
    if (type == "ERROR") {
        const int64_t code = json.int_or("code", 0);
        if (code != STATUS_GONE) return make_error(Code::unavailable, "error {}: {}", code, message_of(json));
        resource_version_.clear();
        return {};
    }
    std::string version = json.get("metadata").string_or("resourceVersion", "");
    if (version.empty()) return make_error(Code::corrupt, "an event has no resource version");
    resource_version_ = std::move(version);
    if (type != "ADDED" && type != "MODIFIED" && type != "DELETED") return {};
    Object object = query_.read(query_.kind, json);
    const std::string key = object_key(object.name_space, object.name);
    const std::lock_guard lock(mutex_);
    if (type == "DELETED") {
        state_.version += objects_.erase(key);
    } else if (std::shared_ptr<const Object>& known = objects_[key]; !known || *known != object) {
        known = std::make_shared<const Object>(std::move(object));
        state_.version++;
    }
    return {};
}

Error ListWatch::rejection(const http::FetchResponse& response) {
    const std::string_view after = response.header("retry-after");
    int64_t seconds = 0;
    std::from_chars(after.data(), after.data() + after.size(), seconds);
    retry_after_ms_ = std::clamp<int64_t>(seconds, 0, RETRY_AFTER_S_MAX) * 1000;
    const Result<JsonView> status = JsonView::parse(response.body);
    std::string message = status.ok() ? message_of(*status) : "";
    if (response.status == 404 && resource_of(query_.kind).api == resource_of(Kind::service_monitor).api)
        message = CRD_MISSING;
    return make_error(Code::unavailable, "HTTP {}{}{}", response.status, message.empty() ? "" : ": ", message);
}

void ListWatch::set_error(std::string error) {
    const std::lock_guard lock(mutex_);
    state_.error = std::move(error);
}

ListWatch::State ListWatch::state() const {
    const std::lock_guard lock(mutex_);
    return state_;
}

std::shared_ptr<const Object> ListWatch::find(const std::string& key) const {
    const std::lock_guard lock(mutex_);
    const auto found = objects_.find(key);
    return found == objects_.end() ? nullptr : found->second;
}

void ListWatch::copy_to(Objects& out) const {
    const std::lock_guard lock(mutex_);
    out.insert(objects_.begin(), objects_.end());
}

}  // namespace belfry::ingest::kubernetes
