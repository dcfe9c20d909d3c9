#include "http/body_limits.h"

#include "base/request_budget.h"
#include "base/scope_exit.h"
#include "codec/compress.h"
#include "codec/protobuf.h"

#include <doctest/doctest.h>

#include <array>
#include <vector>

using namespace belfry;
using namespace belfry::http;

namespace {

BodyLimit default_limit_for(Policy access, RouteOptions options = {}, std::span<const BodyLimitRule> rules = {}) {
    return body_limit_of({"POST", "/new", access, nullptr, options}, HttpConfig(), rules);
}

}  // namespace

TEST_CASE("a new route accepts a large body only if it ingests") {
    CHECK(default_limit_for(Access::open).sent_bytes == 64 << 10);
    CHECK(default_limit_for("alarms.write").sent_bytes == 1 << 20);
    CHECK(default_limit_for("alarms.write").decoded_bytes == 1 << 20);
    CHECK(default_limit_for(Access::read).decoded_bytes == 4 << 20);
    CHECK(default_limit_for(Access::ingest).sent_bytes == HttpConfig().body_bytes_max);
    CHECK(default_limit_for(Access::ingest).decoded_bytes == HttpConfig().decoded_bytes_max);
}

TEST_CASE("a route's option and a feature's setting raise the body limit") {
    CHECK(default_limit_for(Access::ingest, {.body_bytes_max = 32 << 20}).sent_bytes == 32 << 20);
    const BodyLimitRule rules[] = {{"dashboards.write", 5 << 20}};
    CHECK(default_limit_for("dashboards.write", {}, rules).sent_bytes == 5 << 20);
    CHECK(default_limit_for("slos.write", {}, rules).sent_bytes == 1 << 20);
}

#ifndef __SANITIZE_THREAD__  // its operator new replaces the one that counts
TEST_CASE("a request beyond the memory budget gets 413, although its decoder sees malformed input") {
    set_request_budget(4 << 20);
    const ScopeExit restore([] { set_request_budget(UINT64_MAX); });
    const auto decode = [](const Request& request) {
        const Result<std::string> message =
            codec::decompress(codec::Coding::zstd, request.body, {.ratio_max = 100'000});
        if (!message.ok()) return error_response(400, "bad_data", "malformed");
        std::vector<std::array<char, 1024>> items;
        codec::ProtoReader fields(*message);
        while (fields.next())
            items.emplace_back();
        return fields.ok() ? empty_response(204) : error_response(400, "bad_data", "malformed");
    };
    const Handler handler = metered_handler({"POST", "/new", Access::ingest, decode});
    const auto status_for = [&](size_t bytes) {
        Request request;
        request.body = codec::compress(codec::Coding::zstd, std::string(bytes, '\x08'));  // field 1 is 8
        return handler(request).status;
    };
    CHECK(status_for(100'000) == 413);
    CHECK(status_for(8 << 20) == 413);
    CHECK(status_for(1000) == 204);
}
#endif
