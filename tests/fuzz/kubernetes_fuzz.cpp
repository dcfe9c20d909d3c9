// Input: a Kubernetes object, read as every kind, or a kubeconfig. Its targets and monitor jobs can be made.
#include "ingest/scrape/kubernetes_access.h"
#include "ingest/scrape/kubernetes_targets.h"
#include "ingest/scrape/monitor_jobs.h"

using namespace belfry;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* input, size_t size) {
    namespace kubernetes = ingest::kubernetes;
    using kubernetes::Kind;
    if (size > 1 << 14) return 0;
    const std::string_view text(reinterpret_cast<const char*>(input), size);
    static_cast<void>(ingest::scrape::read_kubeconfig(text, "/nonexistent"));
    const Result<JsonView> json = JsonView::parse(text);
    if (!json.ok()) return 0;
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
