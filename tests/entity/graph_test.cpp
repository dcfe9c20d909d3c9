#include "entity/graph.h"

#include "entity/query_matchers.h"
#include "entity/selectors.h"

#include <doctest/doctest.h>

namespace belfry::entity {
namespace {

using model::EntityType;
using model::Labels;

constexpr int64_t TODAY_MS = 100 * Observations::DETAIL_MS;

Graph graph_of(const std::vector<std::pair<Origin, Labels>>& seen) {
    Observations all(1'000, TODAY_MS);
    for (const auto& [origin, labels] : seen)
        all.add({origin, false, labels.bytes()}, TODAY_MS);
    return Graph(std::move(all));
}

std::string names_in(const Graph& graph, EntityType type = EntityType::service) {
    std::string out;
    for (const auto& [ref, entity] : graph.entities())
        if (ref.type == type) out += ref.display_name() + ";";
    return out;
}

std::string resolved(const Graph& graph, const Labels& labels, std::string_view query = "") {
    model::EntityIdentity identity = model::identify(labels.view());
    add_query_matchers(query, identity);
    std::string out;
    for (const model::EntityRef& ref : graph.resolve(identity))
        out += ref.page_path() + ";";
    return out;
}

Observation pod_log(const std::string& service, const std::string& pod) {
    return {Origin::logs, false, Labels{{"service_name", service}, {"pod", pod}, {"host", "node-" + pod}}.bytes()};
}

TEST_CASE("the labels of an entity identify it") {
    const std::vector<model::EntityRef> all = {{EntityType::service, "a b/c", "shop", "prod"},
                                               {EntityType::dependency, "redis", "", "prod"},
                                               {EntityType::host, "fe80::1", "", ""},
                                               {EntityType::container, "app", "web-1", ""},
                                               {EntityType::container, "app", "shop/api-1", ""},
                                               {EntityType::pod, "api-1", "shop", ""},
                                               {EntityType::workload, "api", "shop", ""}};
    for (const model::EntityRef& ref : all)
        CHECK((model::identify(ref.labels().view()).subject() == ref));
    CHECK(all[0].page_path("errors") == "/services/a%20b%2Fc?env=prod&ns=shop&tab=errors");
}

TEST_CASE("a generated instance ID, a probed URL and a NUMA node are not hosts") {
    const Graph graph = graph_of({});
    CHECK(resolved(graph, {{"instance", "0f3c1a2b-1111-2222-3333-444455556666"}}).empty());
    CHECK(resolved(graph, {{"instance", "https://shop.example"}}).empty());
    CHECK(resolved(graph, {{"instance", "web-1:9100"}, {"node", "0"}}) == "/hosts/web-1;");
}

TEST_CASE("object state is about the object, not about its exporter") {
    std::vector<std::pair<std::string, std::string>> labels = {{"container", "main"},
                                                               {"instance", "10.0.0.9:8080"},
                                                               {"namespace", "monitoring"},
                                                               {"pod", "exporter-1"},
                                                               {"service", "kube-state-metrics"}};
    const auto pages = [&](std::string_view query) {
        std::string out;
        for (const model::EntityRef& ref : identify_result(labels, query).entities())
            out += ref.page_path() + ";";
        return out;
    };
    CHECK(pages("up == 0").starts_with("/services/kube-state-metrics"));
    CHECK(pages("max_over_time(kube_node_spec_unschedulable{node='n1'}[5m])") == "/hosts/n1;");
    labels.emplace_back("exported_namespace", "shop");
    CHECK(pages("kube_deployment_spec_replicas{deployment='cart'}") == "/workloads/cart?ns=shop;");
    labels.emplace_back("exported_pod", "cart-1");
    CHECK(pages("kube_pod_status_ready == 0") == "/pods/cart-1?ns=shop;");
}

TEST_CASE("a Kubernetes node and the host at its address are one entity") {
    const Graph graph = graph_of({
        {Origin::infrastructure, {{"instance", "10.0.0.5:9100"}, {"nodename", "ip-5"}}},
        {Origin::infrastructure, {{"k8s_node_name", "ip-5.internal"}, {"internal_ip", "10.0.0.5"}, {"kind", "Node"}}},
        {Origin::logs, {{"service_name", "sshd"}, {"host", "ip-5"}}},
    });
    CHECK(names_in(graph, EntityType::host) == "ip-5.internal;");
}

TEST_CASE("pod logs join the service of their Kubernetes namespace") {
    const Graph graph = graph_of({
        {Origin::spans, {{"service", "api"}, {"service_namespace", "shop"}, {"k8s_namespace", "blue"}}},
        {Origin::logs, {{"service_name", "api"}, {"namespace", "blue"}, {"pod", "api-1"}}},
        {Origin::logs, {{"service_name", "api"}, {"namespace", "green"}, {"pod", "api-1"}}},
    });
    CHECK(names_in(graph) == "green/api;shop/api;");
    CHECK(names_in(graph, EntityType::pod) == "blue/api-1;green/api-1;");
    CHECK(selectors_of(graph, {}, *graph.find({EntityType::service, "api", "shop", ""})).logs ==
          R"({service_name="api", namespace="blue"})");
}

TEST_CASE("an environment that only the scrape job knows does not split a service, but two do") {
    std::vector<std::pair<Origin, Labels>> seen = {{Origin::spans, {{"service", "api"}}},
                                                   {Origin::target, {{"app", "api"}, {"env", "prod"}}}};
    CHECK(names_in(graph_of(seen)) == "api;");
    seen.emplace_back(Origin::target, Labels{{"app", "api"}, {"env", "test"}});
    CHECK(names_in(graph_of(seen)) == "api;api (prod);api (test);");
}

TEST_CASE("real data never joins a demo entity") {
    CHECK(names_in(graph_of({{Origin::spans, {{"service", "api"}, {"environment", model::DEMO_ENVIRONMENT}}},
                             {Origin::logs, {{"service_name", "api"}}}})) == "api;api (belfry-demo);");
}

TEST_CASE("a database is one dependency for its clients, its logs and capture") {
    const Graph graph = graph_of({
        {Origin::spans, {{"service", "api"}, {"environment", "prod"}}},
        {Origin::capture, {{"service", "postgres"}, {"capture_node", "db"}}},
        {Origin::logs, {{"service_name", "postgresql@15-main"}}},
        {Origin::call,
         {{"client", "api"},
          {"client_environment", "prod"},
          {"server", "postgresql"},
          {"server_environment", "prod"},
          {"connection_type", "database"}}},
    });
    CHECK(names_in(graph) == "api (prod);");
    REQUIRE(names_in(graph, EntityType::dependency) == "postgresql;");
    const Entity* api = graph.find({EntityType::service, "api", "", ""});
    CHECK(api->relations.contains({Relation::calls, graph.find({EntityType::service, "postgres", "", ""})}));
}

TEST_CASE("a client calls the database of its own environment, and the demo has its own") {
    std::vector<std::pair<Origin, Labels>> seen;
    for (const char* environment : {"prod", "test"})
        seen.emplace_back(Origin::logs, Labels{{"service_name", "redis"}, {"env", environment}});
    for (const char* environment : {"prod", "belfry-demo"}) {
        seen.emplace_back(Origin::spans, Labels{{"service", "api"}, {"environment", environment}});
        seen.emplace_back(Origin::call, Labels{{"client", "api"},
                                               {"client_environment", environment},
                                               {"server", "redis"},
                                               {"connection_type", "database"}});
    }
    const Graph graph = graph_of(seen);
    REQUIRE(names_in(graph, EntityType::dependency) == "redis (belfry-demo);redis (prod);redis (test);");
    CHECK(graph.find({EntityType::dependency, "redis", "", "prod"})->relations.size() == 1);
    CHECK(graph.find({EntityType::dependency, "redis", "", "test"})->relations.empty());
}

TEST_CASE("a client calls the database of its own namespace") {
    const Graph graph = graph_of({
        {Origin::spans, {{"service", "api"}, {"service_namespace", "b"}}},
        {Origin::logs, {{"service_name", "redis"}, {"namespace", "a"}}},
        {Origin::logs, {{"service_name", "redis"}, {"namespace", "b"}}},
        {Origin::call, {{"client", "api"}, {"client_service_namespace", "b"}, {"server", "redis"}}},
    });
    REQUIRE(names_in(graph, EntityType::dependency) == "a/redis;b/redis;");
    CHECK(graph.find({EntityType::dependency, "redis", "a", ""})->relations.empty());
    CHECK(graph.find({EntityType::dependency, "redis", "b", ""})->relations.size() == 1);
}

TEST_CASE("a selector excludes environments that do not exist yet") {
    const Graph graph = graph_of({{Origin::logs, {{"service_name", "api"}, {"env", "prod"}}}});
    CHECK(selectors_of(graph, {}, graph.entities().begin()->second).logs == R"({service_name="api", env=~"|prod"})");
}

TEST_CASE("a scraped host has its node name unless another host shares it") {
    const Graph graph = graph_of({
        {Origin::infrastructure, {{"instance", "10.0.0.1:9100"}, {"nodename", "web"}}},
        {Origin::infrastructure, {{"instance", "10.0.0.2:9100"}, {"nodename", "clone"}}},
        {Origin::infrastructure, {{"instance", "10.0.0.3:9100"}, {"nodename", "clone"}}},
        {Origin::target, {{"instance", "10.0.0.4:80"}, {"job", "node"}}},
    });
    CHECK(names_in(graph, EntityType::host) == "10.0.0.2;10.0.0.3;web;");
    CHECK(resolved(graph, {{"instance", "10.0.0.1:8080"}, {"job", "node"}}) == "/hosts/web;");
}

TEST_CASE("only the equality matchers of a query name an entity, and labels take precedence") {
    const Graph graph = graph_of({});
    CHECK(resolved(graph, {}, R"({ resource.service.name = "api" && .env="prod" })") == "/services/api?env=prod;");
    CHECK(resolved(graph, {}, R"({service!="a", host=~"b"} |= "x\", service=" |= `,host="c"`)").empty());
    CHECK(resolved(graph, {{"app", "web"}}, "up{service='api'}") == "/services/web;");
}

TEST_CASE("the index levels off when pods are replaced daily") {
    Observations all(1'000, 0);
    for (int day = 1; day <= 10; ++day) {
        Observations next(1'000, day * Observations::DETAIL_MS);
        for (int pod = 0; pod < 100; ++pod)
            next.add(pod_log("api", std::to_string(day * 100 + pod)), day * Observations::DETAIL_MS);
        for (const auto& [observation, seen_ms] : all.all())
            next.add(observation, seen_ms);
        all = next;
    }
    CHECK(all.all().size() == 101);
    CHECK_FALSE(all.is_truncated());
}

TEST_CASE("pods cannot crowd services out of a full index") {
    Observations all(100, TODAY_MS);
    for (int pod = 0; pod < 500; ++pod)
        all.add(pod_log(pod < 499 ? "api" : "web", std::to_string(pod)), TODAY_MS);
    CHECK(all.is_truncated());
    CHECK(all.all().size() <= 100);
    CHECK(names_in(Graph(all)) == "api;web;");
}

}  // namespace
}  // namespace belfry::entity
