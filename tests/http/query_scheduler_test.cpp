#include "http/query_scheduler.h"

#include <doctest/doctest.h>

namespace belfry::http {
namespace {

QueryScheduler::Submitted submit_query(QueryScheduler& scheduler, const std::string& tenant, const std::string& label) {
    auto job = std::make_unique<Job>();
    job->body = label;
    return scheduler.submit({tenant, std::move(job)});
}

std::string label_of_query(const std::optional<QueryScheduler::Query>& query) {
    return query ? query->job->body : "none";
}

TEST_CASE("a tenant that holds all query slots does not delay another tenant's first query") {
    QueryScheduler scheduler({.slots = 2, .waiting_max = 10});
    CHECK(submit_query(scheduler, "a", "a1").started.has_value());
    CHECK(submit_query(scheduler, "a", "a2").started.has_value());
    CHECK_FALSE(submit_query(scheduler, "a", "a3").started.has_value());
    CHECK(label_of_query(submit_query(scheduler, "b", "b1").started) == "b1");
    CHECK_FALSE(submit_query(scheduler, "b", "b2").started.has_value());
    CHECK(label_of_query(scheduler.finish("b")) == "b2");
    CHECK(label_of_query(scheduler.finish("b")) == "none");  // the reserved slot stays free
    CHECK(label_of_query(scheduler.finish("a")) == "a3");
}

TEST_CASE("tenants with equally many running queries take turns") {
    QueryScheduler scheduler({.slots = 1, .waiting_max = 10});
    for (const std::string label : {"a1", "b1", "a2", "a3", "c1", "c2"})
        (void)submit_query(scheduler, label.substr(0, 1), label);
    CHECK(label_of_query(scheduler.finish("a")) == "a2");
    CHECK(label_of_query(scheduler.finish("a")) == "c1");
    CHECK(label_of_query(scheduler.finish("c")) == "a3");
    CHECK(label_of_query(scheduler.finish("a")) == "c2");
}

TEST_CASE("a full query queue sheds the newest query of the tenant with the most waiting") {
    QueryScheduler scheduler({.slots = 1, .waiting_max = 3});
    for (const std::string label : {"a1", "b1", "a2", "a3", "a4"})
        CHECK_FALSE(submit_query(scheduler, label.substr(0, 1), label).shed);
    const QueryScheduler::Submitted submitted = submit_query(scheduler, "b", "b2");
    REQUIRE(submitted.shed);
    CHECK(submitted.shed->body == "a4");
}

}  // namespace
}  // namespace belfry::http
