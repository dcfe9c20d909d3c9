// Input: a Kubernetes object, read as every kind, or a kubeconfig. Its targets and monitor jobs can be made.
#include "ingest/kubernetes/event_map.h"
#include "ingest/kubernetes/object_state.h"
#include "ingest/scrape/kubernetes_access.h"
#include "ingest/scrape/kubernetes_targets.h"
#include "ingest/scrape/monitor_jobs.h"

using namespace belfry;

namespace {

void map_state_and_events(const JsonView& json) {
    using namespace ingest::kubernetes;
    for (const StateKind& kind : state_kinds())
        visit_series(kind, read_state(kind.kind, json), [](model::LabelsView labels, double) {
            if (!model::Labels::is_canonical(labels.bytes())) __builtin_trap();
        });
    const auto find = [&](Kind kind, const std::string&) {
        return std::make_shared<const Object>(read_state(kind, json));
    };
    const Objects none;
    const Objects listed{{"event", find(Kind::event, "")}};
    if (map_events({none, listed}, find).empty()) __builtin_trap();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    namespace kubernetes = ingest::kubernetes;
    using kubernetes::Kind;
    if (size > 1 << 14) return 0;
    const std::string_view text(reinterpret_cast<const char*>(input), size);
    static_cast<void>(ingest::scrape::read_kubeconfig(text, "/nonexistent"));
    const Result<JsonView> json = JsonView::parse(text);
    if (!json.ok()) return 0;
    map_state_and_events(*json);
    ingest::scrape::ObjectsByKind objects;
    for (const Kind kind :
         {Kind::node, Kind::pod, Kind::service, Kind::endpoints, Kind::endpoint_slice, Kind::ingress}) {
        const auto object = std::make_shared<const kubernetes::Object>(kubernetes::read_object(kind, *json));
        objects[kind][kubernetes::object_key(object->name_space, object->name)] = object;
    }
    for (const auto& entry : objects)
        ingest::scrape::visit_kubernetes_targets({.role = entry.first}, objects,
                                                 [](const ingest::scrape::TargetGroup& group) {
                                                     if (group.targets.size() != 1) __builtin_trap();
                                                 });
    const auto lookup = [](Kind, const std::string&) -> Result<kubernetes::Pairs> {
        return kubernetes::Pairs{{"k", "v"}};
    };
    for (const Kind kind : {Kind::service_monitor, Kind::pod_monitor})
        for (const auto& job : ingest::scrape::monitor_jobs(kind, kubernetes::read_object(kind, *json), {}, lookup))
            if (!job->access.credentials_file.empty() || !job->access.tls.key_file.empty()) __builtin_trap();
    return 0;
}
