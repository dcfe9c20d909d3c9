#include "ingest/kubernetes/event_map.h"

#include "events/service_history.h"
#include "model/labels.h"

#include <algorithm>

namespace belfry::ingest::kubernetes {
namespace {

/// The name of the workload that an object is or belongs to; "" for other kinds.
std::string workload_name(std::string_view kind,
                          const std::string& name_space,
                          const std::string& name,
                          const ObjectLookup& find) {
    if (kind == "Deployment" || kind == "StatefulSet" || kind == "DaemonSet" || kind == "CronJob") return name;
    if (kind != "ReplicaSet" && kind != "Job") return "";
    const auto object = find(kind == "Job" ? Kind::job : Kind::replica_set, object_key(name_space, name));
    return object && !object->controller_name.empty() ? object->controller_name : name;
}

/// A controller names its pods after itself, with one suffix.
std::string workload_of_deleted_pod(const ClusterEvent& event, const ObjectLookup& find) {
    constexpr std::pair<Kind, std::string_view> controllers[] = {{Kind::replica_set, "ReplicaSet"},
                                                                 {Kind::job, "Job"},
                                                                 {Kind::stateful_set, "StatefulSet"},
                                                                 {Kind::daemon_set, "DaemonSet"}};
    const std::string owner = event.name.substr(0, event.name.rfind('-'));
    for (const auto& [kind, kind_name] : controllers)
        if (find(kind, object_key(event.name_space, owner)))
            return workload_name(kind_name, event.name_space, owner, find);
    return "";
}

std::vector<model::EntityRef> involved_entities(const ClusterEvent& event, const ObjectLookup& find) {
    std::vector<model::EntityRef> out;
    const auto add = [&](model::EntityType type, const std::string& name) {
        if (!name.empty()) out.push_back({type, name, type == model::EntityType::host ? "" : event.name_space});
    };
    if (event.kind == "Node") {
        add(model::EntityType::host, event.name);
    } else if (event.kind == "Pod") {
        const auto pod = find(Kind::pod, object_key(event.name_space, event.name));
        add(model::EntityType::pod, event.name);
        add(model::EntityType::workload,
            pod ? workload_name(pod->controller_kind, event.name_space, pod->controller_name, find)
                : workload_of_deleted_pod(event, find));
        if (pod) add(model::EntityType::host, std::get<ObjectState>(pod->detail).node);
    } else {
        add(model::EntityType::workload, workload_name(event.kind, event.name_space, event.name, find));
    }
    return out;
}

/// These probes fail in every rollout, while pods start and stop. A node's NodeNotReady has the type Normal.
bool indicates_fault(const ClusterEvent& event) {
    if (event.message.starts_with("Readiness probe") || event.message.starts_with("Startup probe")) return false;
    return event.is_warning || event.reason == "NodeNotReady";
}

/// Its subject is the workload, if there is one. A pod's warning is no change to its node.
events::Event warning_of(events::Event event) {
    if (event.entities.size() > 1 && event.entities.back().type == model::EntityType::host) event.entities.pop_back();
    std::reverse(event.entities.begin(), event.entities.end());
    event.kind = events::EventKind::warning;
    event.id = events::stable_id(event.tenant, event.entities.front(),
                                 fmt::format("{} {}", event.title, event.time_ms / EVENT_REPEAT_MS));
    return event;
}

/// The tag, or else the start of the digest.
std::string image_version(std::string_view image) {
    constexpr size_t digest_digits = 12;
    image.remove_prefix(image.rfind('/') + 1);
    const std::string_view name = image.substr(0, image.find('@'));
    if (const size_t colon = name.find(':'); colon != name.npos) return std::string(name.substr(colon + 1));
    return std::string(name == image ? "latest" : image.substr(image.rfind(':') + 1, digest_digits));
}

const ObjectState* previous_revision(const Objects& all, const Object& object, int64_t time_ms) {
    const int64_t revision = std::get<ObjectState>(object.detail).revision;
    const std::string prefix = object_key(object.name_space, object.controller_name);
    const ObjectState* out = nullptr;
    for (auto entry = all.lower_bound(prefix); entry != all.end() && entry->first.starts_with(prefix); ++entry) {
        const Object& other = *entry->second;
        const auto& state = std::get<ObjectState>(other.detail);
        if (other.controller_name == object.controller_name && other.controller_kind == object.controller_kind &&
            state.created_ms <= time_ms && state.revision < revision &&
            (out == nullptr || state.revision > out->revision))
            out = &state;
    }
    return out;
}

events::Event rollout_of(const Object& object, const ObjectState& previous, bool is_rollback) {
    const auto& state = std::get<ObjectState>(object.detail);
    events::Event out{.tenant = std::string(model::DEFAULT_TENANT),
                      .kind = is_rollback ? events::EventKind::rollback : events::EventKind::config,
                      .entities = {{model::EntityType::workload, object.controller_name, object.name_space}},
                      .title = is_rollback ? "The pod template was rolled back" : "The pod template changed",
                      .description = fmt::format("{} {}, revision {}", object.controller_kind, object.controller_name,
                                                 state.revision)};
    out.id = events::stable_id(out.tenant, out.entities.front(),
                               fmt::format("{} {}", object.uid, is_rollback ? state.revision : 0));
    for (const std::string& image : state.images) {
        if (std::find(previous.images.begin(), previous.images.end(), image) != previous.images.end()) continue;
        out.description += ", image " + image;
        if (out.version.empty()) out.version = image_version(image);
    }
    if (out.version.empty()) return out;
    if (!is_rollback) out.kind = events::EventKind::deployment;
    out.title = events::deployment_title(out.kind, out.version);
    return out;
}

}  // namespace

std::vector<events::Event> map_events(const SnapshotChange& change, const ObjectLookup& find) {
    std::vector<events::Event> out;
    for (const auto& [key, object] : change.after) {
        if (const auto known = change.before.find(key); known != change.before.end() && known->second == object)
            continue;
        const auto& source = std::get<ClusterEvent>(object->detail);
        const int64_t period = (source.last_ms - source.first_ms) / EVENT_REPEAT_MS;
        out.push_back(
            {.id = events::stable_id(model::DEFAULT_TENANT, {}, fmt::format("{} {} {}", key, object->uid, period)),
             .tenant = std::string(model::DEFAULT_TENANT),
             .time_ms = std::min(source.last_ms, change.now_ms),
             .kind = events::EventKind::kubernetes,
             .entities = involved_entities(source, find),
             .title = source.reason,
             .description = source.message,
             .kubernetes = std::make_shared<const events::KubernetesDetail>(events::KubernetesDetail{
                 source.is_warning, source.reason, source.kind, source.name_space, source.name, source.count})});
        if (indicates_fault(source) && !out.back().entities.empty()) out.push_back(warning_of(out.back()));
    }
    return out;
}

std::vector<events::Event> map_rollouts(const SnapshotChange& change) {
    std::vector<events::Event> out;
    for (const auto& [key, object] : change.after) {
        const auto& state = std::get<ObjectState>(object->detail);
        const auto known = change.before.find(key);
        const bool is_known = known != change.before.end() && known->second->uid == object->uid;
        const int64_t known_revision = is_known ? std::get<ObjectState>(known->second->detail).revision : 0;
        if (state.revision <= known_revision || object->controller_name.empty()) continue;
        // A rollback renumbers an existing revision and leaves no timestamp.
        const bool is_rollback = known_revision > 0;
        const int64_t time_ms = is_rollback ? change.now_ms : state.created_ms;
        const ObjectState* previous = previous_revision(change.after, *object, time_ms);
        if (previous == nullptr) previous = previous_revision(change.before, *object, time_ms);
        if (previous == nullptr) continue;
        out.push_back(rollout_of(*object, *previous, is_rollback));
        out.back().time_ms = std::min(time_ms, change.now_ms);
    }
    return out;
}

}  // namespace belfry::ingest::kubernetes
