#include "insight/ranking.h"

#include <doctest/doctest.h>

namespace belfry::insight {
namespace {

using Kind = FindingKind;
using CauseNames = std::vector<std::string>;

/// web calls cart and search, and cart calls db. cart and batch run on host-1.
struct RankedShop {
    const model::EntityRef web{.name = "web"};
    const model::EntityRef cart{.name = "cart"};
    const model::EntityRef search{.name = "search"};
    const model::EntityRef batch{.name = "batch"};
    const model::EntityRef db{model::EntityType::dependency, "db"};
    const model::EntityRef host{model::EntityType::host, "host-1"};
    const model::EntityRef pod{model::EntityType::pod, "cart-1"};
    Findings findings{.calls = {{web, cart, 100, 100, true}, {web, search, 100, 100, true}, {cart, db, 100, 100, true}},
                      .placements = {{cart, pod}, {pod, host}, {batch, host}}};

    Finding& add(Kind kind, const model::EntityRef& entity, const std::string& summary = "Something changed") {
        findings.all.push_back({.kind = kind,
                                .entity = entity,
                                .strength = 0.9,
                                .effect = 1,
                                .summary = summary,
                                .evidence = {{summary, "promql", "up", "/metrics?q=" + summary}}});
        return findings.all.back();
    }
    [[nodiscard]] CauseNames confident(const std::optional<model::EntityRef>& scope) const {
        CauseNames out;
        for (const Cause& cause : rank(findings, scope).causes)
            if (cause.confidence >= CONFIDENT_CAUSE) out.push_back(cause.entity.name);
        return out;
    }
    [[nodiscard]] std::string sentence() const { return rank(findings, web).causes.at(0).summary; }
};

TEST_CASE_FIXTURE(RankedShop, "the deepest slow callee is the cause, unless its delay is too small") {
    add(Kind::latency, web);
    add(Kind::latency, cart);
    Finding& deepest = add(Kind::latency, db);
    CHECK(confident(web) == CauseNames{"db"});
    deepest.effect = 0.005;
    CHECK(confident(web).at(0) == "cart");
}

TEST_CASE_FIXTURE(RankedShop, "services that call each other do not excuse each other") {
    findings.calls.push_back({cart, web});
    add(Kind::errors, web).effect = 0.2;
    add(Kind::errors, cart).effect = 0.6;
    CHECK(confident(web) == CauseNames{"cart"});
}

TEST_CASE_FIXTURE(RankedShop, "of two failing callees, the one with more failed requests comes first") {
    findings.calls.push_back({web, search, 10'000, 10'000});
    add(Kind::errors, cart).effect = 0.5;
    add(Kind::errors, search).effect = 0.2;
    CHECK(confident(web).at(0) == "search");
}

TEST_CASE_FIXTURE(RankedShop, "extra calls count against the caller, unless they are retries") {
    add(Kind::latency, cart);
    add(Kind::extra_calls, cart).peer = db;
    add(Kind::self_time, db);
    CHECK(confident(web) == CauseNames{"cart"});
    add(Kind::own_errors, db);
    CHECK(confident(web) == CauseNames{"db"});
}

TEST_CASE_FIXTURE(RankedShop, "slow edges count against the service that they share") {
    add(Kind::latency, web);
    add(Kind::network, cart).peer = web;
    add(Kind::network, db).peer = cart;
    CHECK(confident(web) == CauseNames{"cart"});
}

TEST_CASE_FIXTURE(RankedShop, "a deployment is a cause only if its own symptoms follow it") {
    add(Kind::change, web).onset_ms = 1'000'000;
    add(Kind::change, cart, "cart 2.0 was deployed").onset_ms = 900'000;
    CHECK(confident(web).empty());
    add(Kind::errors, web);
    Finding& failures = add(Kind::own_errors, cart, "Requests fail");
    CHECK(confident(web) == CauseNames{"cart"});
    CHECK(sentence() == "cart 2.0 was deployed; requests fail");
    failures.onset_ms = 300'000;
    CHECK(sentence() == "Requests fail");
}

TEST_CASE_FIXTURE(RankedShop, "a dead host explains its services and their callers") {
    add(Kind::errors, web);
    add(Kind::unreachable, cart);
    add(Kind::down, cart);
    add(Kind::traffic_drop, db);
    add(Kind::down, host);
    CHECK(confident(web) == CauseNames{"host-1"});
}

TEST_CASE_FIXTURE(RankedShop, "a full disk leads the errors that it causes, even after a deployment") {
    add(Kind::own_errors, cart, "cart fails");
    add(Kind::change, cart);
    add(Kind::saturation, host, "The disk is full").resource = "disk";
    CHECK(confident(web) == CauseNames{"host-1"});
    CHECK(sentence() == "The disk is full; cart fails");
}

TEST_CASE_FIXTURE(RankedShop, "a noisy neighbor takes the blame for a saturated host") {
    add(Kind::self_time, cart);
    add(Kind::saturation, host, "host-1 is saturated").resource = "cpu";
    CHECK(confident(web) == CauseNames{"host-1"});
    add(Kind::resource_usage, batch, "batch uses 4 cores").resource = "cpu";
    CHECK(confident(web) == CauseNames{"batch"});
    CHECK(confident(host) == CauseNames{"batch"});
    CHECK(sentence() == "batch uses 4 cores; host-1 is saturated");
}

TEST_CASE_FIXTURE(RankedShop, "a pod and its service are one cause") {
    add(Kind::self_time, cart, "cart is slow");
    add(Kind::saturation, pod, "cart-1 is throttled").resource = "cpu";
    const Report report = rank(findings, pod);
    REQUIRE(report.causes.size() == 1);
    CHECK(report.causes[0].entity == cart);
    CHECK(report.causes[0].evidence.size() == 2);
}

TEST_CASE_FIXTURE(RankedShop, "a cause that cannot affect the scope is listed, but not confident") {
    add(Kind::own_errors, batch);
    CHECK(rank(findings, web).causes.size() == 1);
    CHECK(confident(web).empty());
    CHECK(confident(host).empty());
    CHECK(confident(std::nullopt) == CauseNames{"batch"});
}

TEST_CASE_FIXTURE(RankedShop, "causes stay within their environment, and the demo stays apart") {
    const model::EntityRef demo{.name = "sample", .environment = std::string(model::DEMO_ENVIRONMENT)};
    const model::EntityRef production{.name = "api", .environment = "production"};
    add(Kind::own_errors, demo);
    add(Kind::own_errors, {.name = "api", .environment = "staging"});
    CHECK(rank(findings, production).causes.empty());
    CHECK(Ranking(findings).report(std::nullopt, "production").causes.empty());
    CHECK(confident(std::nullopt) == CauseNames{"api"});
    add(Kind::down, host);
    CHECK(rank(findings, demo).causes.size() == 1);
}

TEST_CASE_FIXTURE(RankedShop, "a cause names the host to which the failures are confined") {
    add(Kind::own_errors, cart, "cart fails");
    add(Kind::attribute, cart, "All failures are on host-1").peer = host;
    CHECK(sentence() == "cart fails; all failures are on host-1");
}

TEST_CASE_FIXTURE(RankedShop, "a report survives its JSON") {
    findings.windows = {1'800'000'600'001, 1'800'000'900'999, 1'800'000'000'000, 1'800'000'600'000};
    findings.not_examined = {{"logs", "No logs"}};
    add(Kind::self_time, db, "db is \"slow\"");
    JsonWriter first;
    write_report(first, rank(findings, web));
    const Report read = read_report(*JsonView::parse(first.text()));
    CHECK(read.windows.start_ms == findings.windows.start_ms);
    CHECK(read.causes.at(0).entity == db);
    JsonWriter second;
    write_report(second, read);
    CHECK(first.text() == second.text());
}

}  // namespace
}  // namespace belfry::insight
