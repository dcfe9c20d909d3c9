#include "ingest/kubernetes/label_selector.h"
#include "ingest/kubernetes/node_pods.h"
#include "support/kubernetes_objects.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::kubernetes;

namespace {

std::string workload_of(std::string_view kind, std::string_view owner) {
    const std::string json =
        fmt::format(R"([{{"metadata":{{"name":"etcd-n1","uid":"u","labels":{{"pod-template-hash":"5d4"}},
        "ownerReferences":[{{"kind":"{}","name":"{}","controller":true}}]}}}}])",
                    kind, owner);
    const PodContext pod = index_pods(tests::kubernetes_objects(Kind::pod, json), {}).at("u");
    return pod.workload_kind + "/" + pod.workload;
}

}  // namespace

TEST_CASE("fields of the wrong type are read as empty") {
    const JsonView json =
        JsonView::parse(R"({"metadata":{"name":1,"labels":[]},"spec":{"containers":{}},"status":3})").value();
    for (int kind = 0; kind <= static_cast<int>(Kind::belfry_cluster); ++kind)
        CHECK(read_object(static_cast<Kind>(kind), json).name.empty());
    CHECK(std::get<Pod>(read_object(Kind::pod, json).detail).ready == "unknown");
}

TEST_CASE("a Secret is decoded, and its last applied manifest is dropped") {
    const Objects secrets = tests::kubernetes_objects(Kind::secret, R"([{"data":{"k":"aGk="},"metadata":{"name":"s",
        "annotations":{"kubectl.kubernetes.io/last-applied-configuration":"password"}}}])");
    CHECK(std::get<Data>(secrets.at("s")->detail).entries == Pairs{{"k", "hi"}});
    CHECK(secrets.at("s")->annotations.at(0).second.empty());
}

TEST_CASE("label selectors match as in Kubernetes") {
    const auto read = [](std::string_view json) { return LabelSelector::read(JsonView::parse(json).value()); };
    const auto matches = [&](std::string_view expression) {
        return read(fmt::format(R"({{"matchExpressions":[{}]}})", expression)).value().matches({{"a", "1"}});
    };
    CHECK(read("{}").value().matches({}));
    CHECK_FALSE(read(R"({"matchLabels":{"a":"1","b":"2"}})").value().matches({{"a", "1"}}));
    CHECK(matches(R"({"key":"a","operator":"In","values":["1","2"]})"));
    CHECK_FALSE(matches(R"({"key":"a","operator":"NotIn","values":["1"]})"));
    CHECK(matches(R"({"key":"b","operator":"NotIn","values":["1"]})"));
    CHECK(matches(R"({"key":"a","operator":"Exists"})"));
    CHECK_FALSE(matches(R"({"key":"a","operator":"DoesNotExist"})"));
    CHECK_FALSE(read(R"({"matchExpressions":[{"key":"a","operator":"Like"}]})").ok());
}

TEST_CASE("a pod's workload is its top-level controller") {
    CHECK(workload_of("ReplicaSet", "cart-5d4") == "Deployment/cart");
    CHECK(workload_of("ReplicaSet", "cart-v2") == "ReplicaSet/cart-v2");
    CHECK(workload_of("Job", "report-29834560") == "CronJob/report");
    CHECK(workload_of("Job", "migrate-2") == "Job/migrate-2");
    CHECK(workload_of("StatefulSet", "db") == "StatefulSet/db");
    CHECK(workload_of("Node", "n1") == "Pod/etcd");
    CHECK(workload_of("", "") == "Pod/etcd-n1");
}

TEST_CASE("a pod gets its containers and a Service of its own namespace") {
    const Objects pods = tests::kubernetes_objects(Kind::pod, R"([
        {"metadata":{"namespace":"shop","name":"cart","uid":"u","labels":{"app":"cart"}},"spec":{"containers":[{"name":"web"}]},
         "status":{"containerStatuses":[{"name":"web","containerID":"containerd://abc"}]}},
        {"metadata":{"namespace":"sho","name":"static","uid":"api","labels":{"app":"cart"},
         "annotations":{"kubernetes.io/config.mirror":"hash"}}}])");
    const Objects services = tests::kubernetes_objects(Kind::service, R"([
        {"metadata":{"namespace":"sho","name":"no-selector"}},
        {"metadata":{"namespace":"shop","name":"all"},"spec":{"clusterIP":"10.96.0.7","selector":{"app":"cart"}}},
        {"metadata":{"namespace":"shop","name":"cart"},"spec":{"clusterIP":"None","selector":{"app":"cart"}}}])");
    const PodIndex index = index_pods(pods, services);
    CHECK(index.at("u").service == "cart");
    CHECK(index.at("u").cluster_ips == std::map<std::string, std::string>{{"10.96.0.7", "all"}});
    CHECK(index.at("u").containers.at("abc") == "web");
    CHECK(index.at("hash").uid == "api");
    CHECK(index.at("hash").service.empty());
}
