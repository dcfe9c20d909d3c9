#include "api/deletion_slots.h"

#include "http/deferred.h"

#include <doctest/doctest.h>

namespace belfry::api {
namespace {

TEST_CASE("deletions wait for one of the same target, and for one of two slots if they delete data") {
    const std::string series = "/api/v1/admin/tsdb/delete_series";
    const std::string lines = "/loki/api/v1/delete";
    std::function<void()> while_running;
    const auto handler = [&](const http::Request&) {
        std::exchange(while_running, nullptr)();
        return http::empty_response();
    };
    http::Router router;
    for (const std::string& pattern : {series, "/prometheus" + series, lines})
        router.add("POST", pattern, http::Access::change, handler, {.deletes = pattern == lines ? "logs" : "series"});
    router.add("DELETE", "/topics/:name", http::Access::edit, handler);
    limit_concurrent_deletions(router);
    const auto runs = [&](
                          const std::string& tenant, const std::string& path, std::function<void()> meanwhile = [] {}) {
        while_running = std::move(meanwhile);
        http::Request request;
        request.path = path;
        request.identity.tenant = tenant;
        http::Response response =
            router.find(path.starts_with("/topics") ? "DELETE" : "POST", path).route->handler(request);
        return !http::take_deferral(response, request);
    };

    const auto with_both_slots_taken = [&] {
        CHECK_FALSE(runs("c", lines));
        CHECK(runs("a", "/topics/x"));
    };
    const auto while_deleting_series = [&] {
        CHECK_FALSE(runs("a", "/prometheus" + series));
        CHECK(runs("a", lines));
        CHECK(runs("b", series, with_both_slots_taken));
    };
    const auto while_deleting_topic = [&] { CHECK((!runs("a", "/topics/x") && runs("a", "/topics/y"))); };
    CHECK(runs("a", series, while_deleting_series));
    CHECK(runs("a", "/topics/x", while_deleting_topic));
    CHECK_THROWS(runs("a", series, [] { throw std::bad_alloc(); }));
    CHECK(runs("a", series));
}

}  // namespace
}  // namespace belfry::api
