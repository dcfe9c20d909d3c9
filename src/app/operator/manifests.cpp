#include "app/operator/manifests.h"

#include "ingest/kubernetes/objects.h"

#include <map>

namespace belfry::reconcile {
namespace {

using ingest::kubernetes::elements_of;
using RawFields = std::map<std::string, std::string>;  // JSON text by field name

// Scaling between three and five replicas keeps the list, and so restarts no server.
constexpr size_t SEEDS_MAX = 3;
// An agent that crashes within this time stops the rolling update.
constexpr int AGENT_READY_S = 10;

std::string json_string(std::string_view text) {
    return JsonWriter().string(text).take();
}

std::string with_fields(const JsonView& object, RawFields fields) {
    for (const std::string& name : object.keys())
        fields.try_emplace(name, object.get(name).dump());
    JsonWriter out;
    out.begin_object();
    for (const auto& [name, json] : fields)
        out.key(name).raw(json);
    return out.end_object().take();
}

std::string name_of(const JsonView& resource) {
    return resource.get("metadata").string_or("name", "");
}

RawFields selector_labels(const JsonView& resource, std::string_view component) {
    return {{"app.kubernetes.io/name", json_string("belfry")},
            {"app.kubernetes.io/instance", json_string(name_of(resource))},
            {"app.kubernetes.io/component", json_string(component)}};
}

std::string pod_template(const JsonView& resource, std::string_view component, const std::vector<std::string>& flags) {
    const JsonView source = resource.get("spec").get(component);
    const JsonView containers = source.get("spec").get("containers");
    JsonWriter args;
    args.begin_array();
    for (const JsonView& argument : elements_of(containers.at(0).get("args")))
        args.raw(argument.dump());
    for (const std::string& flag : flags)
        args.string(flag);
    JsonWriter list;
    list.begin_array().raw(with_fields(
        containers.at(0), {{"image", resource.get("spec").get("image").dump()}, {"args", args.end_array().take()}}));
    for (size_t index = 1; index < containers.size(); ++index)
        list.raw(containers.at(index).dump());
    const JsonView metadata = source.get("metadata");
    const std::string labels = with_fields(metadata.get("labels"), selector_labels(resource, component));
    return with_fields({}, {{"metadata", with_fields(metadata, {{"labels", labels}})},
                            {"spec", with_fields(source.get("spec"), {{"containers", list.end_array().take()}})}});
}

/// Leaves `spec` open.
JsonWriter begin_workload(const JsonView& resource, std::string_view kind, std::string_view component) {
    const std::string labels = with_fields({}, selector_labels(resource, component));
    JsonWriter out;
    out.begin_object().field("apiVersion", "apps/v1").field("kind", kind).key("metadata").begin_object();
    out.field("name", name_of(resource) + (component == "agent" ? "-agent" : "")).key("labels").raw(labels);
    out.key("ownerReferences").begin_array().begin_object();
    out.field("apiVersion", API_VERSION).field("kind", RESOURCE_KIND).field("name", name_of(resource));
    out.field("uid", resource.get("metadata").string_or("uid", "")).field("controller", true);
    out.end_object().end_array().end_object();
    out.key("spec").begin_object().key("selector").begin_object().key("matchLabels").raw(labels).end_object();
    return out;
}

void write_claim_template(JsonWriter& out, const JsonView& storage) {
    out.begin_object().key("metadata").begin_object().field("name", "data").end_object();
    out.key("spec").begin_object().key("accessModes").begin_array().string("ReadWriteOnce").end_array();
    if (storage.has("storageClassName")) out.field("storageClassName", storage.string_or("storageClassName", ""));
    out.key("resources").begin_object().key("requests").begin_object().field("storage", storage.string_or("size", ""));
    out.end_object().end_object().end_object().end_object();
}

}  // namespace

std::string member_address(const JsonView& resource, size_t ordinal) {
    return fmt::format("{0}-{1}.{0}-nodes.{2}.svc:{3}", name_of(resource), ordinal,
                       resource.get("metadata").string_or("namespace", ""), SERVER_PORT);
}

std::string stateful_set_of(const JsonView& resource, size_t replicas) {
    const JsonView spec = resource.get("spec");
    std::vector<std::string> flags = {"--join=" + member_address(resource, 0)};
    for (size_t ordinal = 1; ordinal < std::min(replicas, SEEDS_MAX); ++ordinal)
        flags[0] += "," + member_address(resource, ordinal);
    for (const auto& [key, value] : ingest::kubernetes::pairs_of(spec.get("config")))
        flags.push_back(fmt::format("--set={}={}", key, value));
    JsonWriter out = begin_workload(resource, "StatefulSet", "server");
    out.field("replicas", replicas).field("serviceName", name_of(resource) + "-nodes");
    out.field("podManagementPolicy", "Parallel");
    out.key("updateStrategy").begin_object().field("type", "OnDelete").end_object();
    out.key("template").raw(pod_template(resource, "server", flags));
    write_claim_template(out.key("volumeClaimTemplates").begin_array(), spec.get("storage"));
    return out.end_array().end_object().end_object().take();
}

std::string daemon_set_of(const JsonView& resource) {
    JsonWriter out = begin_workload(resource, "DaemonSet", "agent");
    out.field("minReadySeconds", AGENT_READY_S);
    out.key("template").raw(pod_template(resource, "agent", {}));
    return out.end_object().end_object().take();
}

}  // namespace belfry::reconcile
