#include "app/kubernetes/prometheus_rules.h"

#include "support/kubernetes_objects.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

app::ObjectWatch::Snapshot rule_objects(const std::map<std::string, std::string>& expressions) {
    app::ObjectWatch::Snapshot out;
    for (const auto& [name, expression] : expressions)
        out.objects.merge(tests::kubernetes_objects(
            ingest::kubernetes::Kind::prometheus_rule,
            fmt::format(R"([{{"metadata":{{"namespace":"shop","name":"{}"}},"spec":{{"groups":[
                {{"name":"g","partial_response_strategy":"warn","rules":[{{"record":"r","expr":"{}"}}]}}]}}}}])",
                        name, expression)));
    return out;
}

}  // namespace

TEST_CASE("an invalid PrometheusRule keeps its previous version while the others change") {
    app::PrometheusRules rules;
    rules.update(rule_objects({{"a", "first"}, {"b", "first"}}), {});
    rules.update(rule_objects({{"a", "sum("}, {"c", "first"}}), {});
    CHECK(rules.paths() == std::vector<std::string>{"kubernetes:shop/a", "kubernetes:shop/c"});
    CHECK(rules.read("kubernetes:shop/a").value().find("first") != std::string::npos);
    CHECK(rules.findings().at(0).path == "PrometheusRule shop/a");
}

TEST_CASE("the rule limit rejects the new PrometheusRule and keeps the loaded one") {
    app::PrometheusRules rules;
    rules.update(rule_objects({{"b", "up"}}), {.rules_max = 1});
    rules.update(rule_objects({{"a", "up"}, {"b", "up"}}), {.rules_max = 1});
    CHECK(rules.paths() == std::vector<std::string>{"kubernetes:shop/b"});
    CHECK(rules.findings().at(0).cause.find("rules.rules_max") != std::string::npos);
}
