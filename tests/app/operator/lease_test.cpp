#include "app/operator/lease.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::reconcile;

namespace {

/// Stores one Lease with optimistic concurrency.
struct LeaseServer {
    int version = 0;
    std::string spec;
    bool races = false;  // another write lands after each read

    http::FetchResponse operator()(const http::FetchRequest& request) {
        if (request.method == "GET") {
            if (version == 0) return {.status = 404};
            const int read = races ? version++ : version;
            return {.status = 200,
                    .body = fmt::format(R"({{"metadata":{{"resourceVersion":"{}"}},"spec":{}}})", read, spec)};
        }
        const JsonView sent = JsonView::parse(request.body).value();
        if (sent.get("metadata").string_or("resourceVersion", "") != (version == 0 ? "" : std::to_string(version)))
            return {.status = 409};
        ++version;
        spec = sent.get("spec").dump();
        return {.status = 200, .body = "{}"};
    }
};

}  // namespace

TEST_CASE("one operator holds the lease until it expires or is released") {
    ManualClock clock{1'800'000'000'007};
    LeaseServer server;
    const ApiClient api(std::ref(server));
    Lease first(clock, api, {"ns", "lease", "a"});
    Lease second(clock, api, {"ns", "lease", "b"});
    CHECK(first.hold().value());
    CHECK(server.spec.find("2027-01-15T08:00:00.007000Z") != std::string::npos);
    for (int renewal = 0; renewal < 3; ++renewal) {
        clock.advance_ms(Lease::DURATION_MS - 1);
        CHECK(first.hold().value());
        CHECK_FALSE(second.hold().value());
    }
    clock.advance_ms(Lease::DURATION_MS);
    CHECK(second.hold().value());
    CHECK(first.release().ok());
    CHECK_FALSE(first.hold().value());
    CHECK(second.release().ok());
    CHECK(first.hold().value());
    server.races = true;
    CHECK_FALSE(first.hold().value());
}
