#include "ingest/scrape/kubernetes_access.h"
#include "ingest/scrape/kubernetes_targets.h"
#include "ingest/scrape/monitor_jobs.h"
#include "ingest/scrape/target_plan.h"
#include "support/kubernetes_objects.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::scrape;
using belfry::ingest::kubernetes::Kind;

namespace {

using Texts = std::vector<std::string>;

ObjectsByKind shop() {
    return {{Kind::pod, tests::kubernetes_objects(Kind::pod, R"([
        {"metadata":{"namespace":"shop","name":"cart-1","labels":{"app.kubernetes.io/name":"cart"}},
         "spec":{"containers":[{"name":"app","ports":[{"name":"web","containerPort":80},{"name":"admin","containerPort":81}]},
                               {"name":"sidecar"}]},"status":{"phase":"Running","podIP":"10.0.0.1"}},
        {"metadata":{"namespace":"shop","name":"done"},"status":{"phase":"Succeeded","podIP":"fd00::2"},
         "spec":{"containers":[{"name":"app","ports":[{"name":"web","containerPort":80}]}]}},
        {"metadata":{"namespace":"shop","name":"pending"},"spec":{"containers":[{"name":"app"}]}}])")},
            {Kind::service, tests::kubernetes_objects(Kind::service, R"([
        {"metadata":{"namespace":"shop","name":"cart","labels":{"team":"retail"}},"spec":{"ports":[{"port":8080}]}}])")},
            {Kind::endpoint_slice, tests::kubernetes_objects(Kind::endpoint_slice, R"([
        {"metadata":{"namespace":"shop","name":"cart-x","labels":{"kubernetes.io/service-name":"cart"}},
         "ports":[{"name":"web","port":80}],
         "endpoints":[{"addresses":["10.0.0.1"],"targetRef":{"kind":"Pod","namespace":"shop","name":"cart-1"}}]}])")},
            {Kind::node, tests::kubernetes_objects(Kind::node, R"([
        {"metadata":{"name":"n1"},"status":{"daemonEndpoints":{"kubeletEndpoint":{"Port":10250}},
         "addresses":[{"type":"ExternalIP","address":"192.0.2.1"},{"type":"InternalIP","address":"10.9.0.1"}]}}])")}};
}

Texts addresses_of(Kind role) {
    Texts out;
    visit_kubernetes_targets({.role = role}, shop(),
                             [&](const TargetGroup& group) { out.push_back(group.targets.at(0)); });
    return out;
}

std::shared_ptr<const JobConfig> monitor_job(Kind kind, std::string_view spec, const ScraperConfig& config = {}) {
    const auto monitors = tests::kubernetes_objects(
        kind, fmt::format(R"([{{"metadata":{{"namespace":"shop","name":"m"}},"spec":{}}}])", spec));
    const auto lookup = [](Kind, const std::string&) { return ingest::kubernetes::Pairs{{"token", "secret\n"}}; };
    return monitor_jobs(kind, *monitors.at("shop/m"), config, lookup).at(0);
}

Texts scraped_by(const JobConfig& job) {
    Texts out;
    REQUIRE(job.error.empty());
    visit_kubernetes_targets(*job.kubernetes.at(0), shop(), [&](const TargetGroup& group) {
        const TargetPlan plan = plan_target(job, group, group.targets.at(0)).value();
        if (!plan.dropped) out.push_back(plan.labels.view().to_string());
    });
    return out;
}

}  // namespace

TEST_CASE("each Kubernetes role has the addresses that Prometheus discovers") {
    CHECK(addresses_of(Kind::pod) == Texts{"10.0.0.1:80", "10.0.0.1:81", "10.0.0.1", "[fd00::2]:80"});
    CHECK(addresses_of(Kind::service) == Texts{"cart.shop.svc:8080"});
    CHECK(addresses_of(Kind::endpoint_slice) == Texts{"10.0.0.1:80", "10.0.0.1:81"});
    CHECK(addresses_of(Kind::node) == Texts{"10.9.0.1:10250"});
    CHECK(addresses_of(Kind::ingress).empty());
}

TEST_CASE("a ServiceMonitor scrapes the named port of the selected services") {
    const auto job =
        monitor_job(Kind::service_monitor, R"({"selector":{"matchLabels":{"team":"retail"}},"jobLabel":"team",
        "endpoints":[{"port":"web","interval":"20s","authorization":{"credentials":{"name":"s","key":"token"}}}]})");
    CHECK(job->name == "serviceMonitor/shop/m/0");
    CHECK(job->interval_ms == 20'000);
    CHECK(job->access.credentials == "secret");
    CHECK(scraped_by(*job).at(0) == R"({container="app",endpoint="web",instance="10.0.0.1:80",job="retail",)"
                                    R"(namespace="shop",pod="cart-1",service="cart"})");
    CHECK(scraped_by(*monitor_job(Kind::service_monitor, R"({"selector":{"matchLabels":{"a":"b"}},"endpoints":[{}]})"))
              .empty());
}

TEST_CASE("a PodMonitor skips finished pods") {
    const Texts targets =
        scraped_by(*monitor_job(Kind::pod_monitor, R"({"selector":{},"podMetricsEndpoints":[{"port":"web"}]})"));
    REQUIRE(targets.size() == 1);
    CHECK(targets[0].find(R"(job="shop/m")") != std::string::npos);
}

TEST_CASE("a monitor cannot read the server's files or leave the allowed namespaces") {
    for (const char* endpoint : {R"({"bearerTokenFile":"/t"})", R"({"tlsConfig":{"keyFile":"/k"}})", R"({"oauth2":{}})",
                                 R"({"proxyUrl":"http://p","proxyFromEnvironment":true})",
                                 R"({"bearerTokenSecret":{"name":"s","key":"missing"}})", R"({"interval":"soon"})"}) {
        const auto job =
            monitor_job(Kind::service_monitor, fmt::format(R"({{"selector":{{}},"endpoints":[{}]}})", endpoint));
        CHECK_FALSE(job->error.empty());
        CHECK(job->kubernetes.empty());
    }
    CHECK(monitor_job(Kind::service_monitor, R"({"selector":{},"scrapeClass":"mtls","endpoints":[{}]})")->error ==
          "scrapeClass is not supported");
    const ScraperConfig limited{.monitor_namespaces = {"shop"}};
    CHECK(monitor_job(Kind::service_monitor, R"({"selector":{},"namespaceSelector":{"matchNames":["bank"]}})", limited)
              ->error == R"(namespace "bank" is not in scrape.monitor_namespaces)");
    CHECK(monitor_job(Kind::service_monitor, R"({"selector":{},"namespaceSelector":{"any":true},"endpoints":[{}]})",
                      limited)
              ->kubernetes.at(0)
              ->namespaces == Texts{"shop"});
}

TEST_CASE("kubernetes_sd_configs are validated") {
    const auto read = [](std::string_view yaml) {
        Texts warnings;
        return read_kubernetes_source(parse_yaml_document(yaml).value(), "/etc", warnings);
    };
    const KubernetesSource source = read(
                                        "{role: endpointslice, kubeconfig_file: kc, selectors: [{role: pod, label: "
                                        "a=b}], attach_metadata: {node: true}}")
                                        .value();
    CHECK(source.access.kubeconfig_file == "/etc/kc");
    CHECK(source.selectors.at(Kind::pod).label == "a=b");
    CHECK(kinds_of(source) == std::vector{Kind::endpoint_slice, Kind::service, Kind::pod, Kind::node});
    CHECK_FALSE(read("{role: secret}").ok());
    CHECK_FALSE(read("{role: pod, selectors: [{role: ingress}]}").ok());
    CHECK_FALSE(read("{role: pod, api_server: 'https://a', kubeconfig_file: kc}").ok());
}

TEST_CASE("a kubeconfig is read from its current context") {
    const std::string start = R"(
current-context: c
contexts: [{name: other, context: {}}, {name: c, context: {cluster: k, user: u, namespace: shop}}]
clusters: [{name: k, cluster: {server: "https://api.test:6443", certificate-authority-data: cGVt}}]
)";
    const ApiServer server = read_kubeconfig(start + "users: [{name: u, user: {tokenFile: token}}]", "/etc").value();
    CHECK(server.url.authority() == "api.test:6443");
    CHECK(server.own_namespace == "shop");
    CHECK(server.http.tls.ca_text == "pem");
    CHECK(server.http.credentials_file == "/etc/token");
    CHECK_FALSE(read_kubeconfig(start + "users: [{name: u, user: {exec: {command: login}}}]", "").ok());
    CHECK_FALSE(read_kubeconfig(start, "").ok());
}

TEST_CASE("file access is granted by the monitor's namespace") {
    const char* spec =
        R"({"selector":{},"namespaceSelector":{"matchNames":["bank"]},"endpoints":[{"bearerTokenFile":"/t"}]})";
    CHECK(monitor_job(Kind::service_monitor, spec, {.monitor_file_namespaces = {"shop"}})->access.credentials_file ==
          "/t");
    CHECK_FALSE(monitor_job(Kind::service_monitor, spec, {.monitor_file_namespaces = {"bank"}})->error.empty());
}

TEST_CASE("a monitor scrapes each pod of a dual-stack Service once") {
    const ObjectsByKind objects = {{Kind::service, tests::kubernetes_objects(Kind::service, R"([
        {"metadata":{"name":"cart"},"spec":{"ipFamilies":["IPv6","IPv4"]}}])")},
                                   {Kind::endpoint_slice, tests::kubernetes_objects(Kind::endpoint_slice, R"([
        {"metadata":{"name":"a","labels":{"kubernetes.io/service-name":"cart"}},"addressType":"IPv4","ports":[{"port":80}],
         "endpoints":[{"addresses":["10.0.0.1"],"targetRef":{"name":"both"}},{"addresses":["10.0.0.2"],"targetRef":{"name":"one"}}]},
        {"metadata":{"name":"b","labels":{"kubernetes.io/service-name":"cart"}},"addressType":"IPv6","ports":[{"port":80}],
         "endpoints":[{"addresses":["fd00::1"],"targetRef":{"name":"both"}}]}])")}};
    const auto job = monitor_job(Kind::service_monitor, R"({"selector":{},"endpoints":[{}]})");
    Texts addresses;
    visit_kubernetes_targets(*job->kubernetes.at(0), objects,
                             [&](const TargetGroup& group) { addresses.push_back(group.targets.at(0)); });
    CHECK(addresses == Texts{"10.0.0.2:80", "[fd00::1]:80"});
}
