#include "insight/request.h"

#include <doctest/doctest.h>

namespace belfry::insight {
namespace {

constexpr int64_t REQUESTED_AT_MS = 1'800'000'000'000;  // 2027-01-15T08:00:00Z

InsightRequest valid_request(std::string_view body) {
    Result<InsightRequest> parsed = parse_request(body, REQUESTED_AT_MS);
    REQUIRE(parsed.ok());
    return *std::move(parsed);
}

TEST_CASE("an empty insight request compares the last 15 minutes with the hour before") {
    const Windows windows = valid_request("").windows;
    CHECK(windows.end_ms == REQUESTED_AT_MS);
    CHECK(windows.start_ms == REQUESTED_AT_MS - 900'000);
    CHECK(windows.baseline_end_ms == windows.start_ms);
    CHECK(windows.baseline_start_ms == windows.start_ms - 3'600'000);
}

TEST_CASE("an insight request accepts the usual time formats, and ends now at the latest") {
    for (const std::string start : {"1799999940", "1799999940.0001", "1799999940000", R"("1799999940")", R"("now-1m")",
                                    R"("2027-01-15T08:59:00+01:00")"}) {
        const Windows windows = valid_request(R"({"end": 1900000000, "start": )" + start + "}").windows;
        CHECK(windows.start_ms == REQUESTED_AT_MS - 60'000);
        CHECK(windows.end_ms == REQUESTED_AT_MS);
    }
}

TEST_CASE("the scope of an insight request is a name, a reference or labels") {
    CHECK(valid_request(R"({"scope": "cart"})").any_type);
    CHECK(valid_request(R"({"scope": {"kind": "pod", "name": "a", "namespace": "shop"}})").entity ==
          model::EntityRef{model::EntityType::pod, "a", "shop"});
    const InsightRequest labeled = valid_request(R"({"scope": {"service": "a", "environment": "prod"}, "from": 1})");
    CHECK(labeled.labels.at("service") == "a");
    CHECK(labeled.environment == "prod");
    CHECK(labeled.warnings.size() == 1);
}

TEST_CASE("invalid insight requests are rejected") {
    for (const std::string_view body :
         {"[]", "{", R"({"start": "soon"})", R"({"start": true})", R"({"end": 1e300})", R"({"start": 1900000000})",
          R"({"start": "now-1m", "end": "now-2m"})", R"({"baseline_end": "now"})", R"({"baseline_start": "now"})",
          R"({"scope": 1})", R"({"scope": {"service": []}})", R"({"scope": {"kind": "planet", "name": "a"}})"})
        CHECK_MESSAGE(!parse_request(body, REQUESTED_AT_MS).ok(), body);
}

}  // namespace
}  // namespace belfry::insight
