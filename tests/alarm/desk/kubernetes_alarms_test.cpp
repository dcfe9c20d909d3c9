#include "alarm/desk/kubernetes_alarms.h"

#include "model/kubernetes_identity.h"
#include "query/promql/engine.h"
#include "query/workers.h"
#include "support/memory_source.h"

#include <doctest/doctest.h>

namespace belfry::alarm {
namespace {

constexpr int64_t SCRAPED_MS = 1'800'000'000'000;

/// The labels of the alarms that `key` raises.
std::string kubernetes_alarms_in(const test::MemorySource& source, std::string_view key) {
    query::Workers workers{0};
    query::Context context("default", {}, system_clock());
    const auto all = kubernetes_alarms();
    const std::string_view expression = std::ranges::find(all, key, &ReadyMade::key)->expression;
    const auto result = promql::Engine{source, workers}.run_instant(expression, SCRAPED_MS, {}, context).value();
    std::string out;
    for (const auto& series : result.series)
        for (const model::Label& label : series.labels.view())
            out += fmt::format("{}={};", label.name, label.value);
    return out;
}

TEST_CASE("alarms and entities agree on a pod's workload, also with two exporters") {
    struct Row {
        std::string_view kind, controller, workload;
    };
    for (const Row& row : {Row{"ReplicaSet", "shop-api-5d8f7c9b4", "shop-api"},
                           {"ReplicaSet", "api", "api"},
                           {"StatefulSet", "db-main", "db-main"},
                           {"Job", "backup-29981460", "backup"},
                           {"Job", "migrate-20270103", "migrate-20270103"},
                           {"Cluster", "pg-main", "pg-main"},
                           {"Node", "web-1", ""},
                           {"<none>", "<none>", ""},
                           {"", "", ""}}) {
        test::MemorySource source;
        for (const char* exporter : {"a", "b"}) {
            model::LabelsBuilder labels;
            labels.set("instance", exporter)
                .set("pod", "p")
                .set("created_by_kind", row.kind)
                .set("created_by_name", row.controller);
            source.add(labels.set("__name__", "kube_pod_info").build(), SCRAPED_MS, 1);
        }
        source.add(
            {{"__name__", "kube_pod_init_container_status_waiting_reason"}, {"pod", "p"}, {"reason", "ErrImagePull"}},
            SCRAPED_MS, 1);
        CHECK((model::workload_of_controller(row.kind, row.controller) == row.workload));
        CHECK(kubernetes_alarms_in(source, "kube_image_pull") ==
              (row.workload.empty() ? "pod=p;" : fmt::format("workload={};", row.workload)));
    }
}

TEST_CASE("an old OOM kill raises no alarm") {
    test::MemorySource source;
    for (const std::string_view pod : {"old", "new"}) {
        source.add({{"__name__", "kube_pod_info"}, {"pod", pod}}, SCRAPED_MS, 1);
        source.add(
            {{"__name__", "kube_pod_container_status_last_terminated_reason"}, {"pod", pod}, {"reason", "OOMKilled"}},
            SCRAPED_MS, 1);
        const model::Labels restarts = {{"__name__", "kube_pod_container_status_restarts_total"}, {"pod", pod}};
        source.add(restarts, SCRAPED_MS - 60'000, pod == "old" ? 1 : 0);
        source.add(restarts, SCRAPED_MS, 1);
    }
    CHECK(kubernetes_alarms_in(source, "kube_oom") == "pod=new;");
}

TEST_CASE("a node has ten minutes to join") {
    test::MemorySource source;
    for (const std::string_view node : {"joining", "stuck"}) {
        source.add({{"__name__", "kube_node_created"}, {"node", node}}, SCRAPED_MS,
                   1.8e9 - (node == "stuck" ? 700 : 300));
        source.add(
            {{"__name__", "kube_node_status_condition"}, {"condition", "Ready"}, {"node", node}, {"status", "true"}},
            SCRAPED_MS, 0);
    }
    CHECK(kubernetes_alarms_in(source, "kube_node") == "node=stuck;");
}

}  // namespace
}  // namespace belfry::alarm
