#include "api/trace_archive.h"

#include "api/trace_fixture.h"
#include "model/span_text.h"
#include "support/loop_change_log.h"
#include "support/temp_dir.h"

#include <random>

namespace belfry::jaeger {
namespace {

struct Fixture : tests::TraceFixture {
    tests::TempDir dir;
    std::unique_ptr<catalog::Catalog> catalog =
        std::move(catalog::Catalog::open(dir.file("c.sqlite"), {}, clock)).value();
    tests::LoopChangeLog log{*catalog};
    catalog::Changes changes{log, *catalog, clock};
    api::TraceArchive archive{*catalog, changes};
    test::MemoryTraces none;
    http::Router later;  // the retention has taken all traces

    Fixture() {
        router = http::Router();
        api::add_trace_apis(router, {.source = traces, .clock = clock, .limits = {}, .archive = &archive});
        api::add_trace_apis(later, {.source = none, .clock = clock, .limits = {}, .archive = &archive});
    }
    static http::Response ask(const http::Router& router, const char* method, const std::string& path) {
        const auto match = router.find(method, path);
        REQUIRE(match.route != nullptr);
        http::Request request;
        request.path_params = match.path_params;
        return match.route->handler(request);
    }
};

TEST_CASE("an archived trace stays when the retention takes it, until it is removed") {
    const Fixture f;
    const std::string before = f.get("/api/traces/ab").body;
    CHECK(Fixture::ask(f.later, "GET", "/api/traces/ab").status == 404);
    CHECK(Fixture::ask(f.router, "POST", "/jaeger/api/archive/ab").body ==
          R"({"data":[],"total":0,"limit":0,"offset":0,"errors":null})");
    CHECK(Fixture::ask(f.router, "POST", "/api/archive/ab").status == 200);  // again: nothing changes
    const http::Response kept = Fixture::ask(f.later, "GET", "/api/traces/ab");
    CHECK(kept.status == 200);
    CHECK(JsonView::parse(kept.body)->get("data").at(0).get("spans").dump() ==
          JsonView::parse(before)->get("data").at(0).get("spans").dump());
    CHECK(Fixture::ask(f.later, "GET", "/api/v2/trace/ab").status == 200);
    CHECK(Fixture::ask(f.later, "GET", "/api/traces/cd").status == 404);
    CHECK(Fixture::ask(f.later, "DELETE", "/api/archive/ab").status == 200);
    CHECK(Fixture::ask(f.later, "GET", "/api/traces/ab").status == 404);
    CHECK(Fixture::ask(f.later, "DELETE", "/api/archive/ab").status == 404);
    CHECK(Fixture::ask(f.router, "POST", "/api/archive/99").status == 404);
    CHECK(Fixture::ask(f.router, "POST", "/api/archive/xyz").status == 400);
}

TEST_CASE("a trace that is too large for the archive is refused") {
    Fixture f;
    std::string noise(api::TraceArchive::TRACE_BYTES_MAX, ' ');
    std::mt19937_64 random(1);
    for (char& c : noise)
        c = static_cast<char>(' ' + random() % 90);
    f.traces.add({.trace = 0xef, .name = std::move(noise)});
    const http::Response answer = Fixture::ask(f.router, "POST", "/api/archive/ef");
    CHECK(answer.status == 422);
    CHECK(answer.body.find("the archive limit per trace is 4194304") != std::string::npos);
}

TEST_CASE("other tenants do not see an archived trace") {
    const Fixture f;
    CHECK(Fixture::ask(f.router, "POST", "/api/archive/ab").status == 200);
    const model::TraceId id = model::parse_trace_id("ab").value();
    const auto found = [&](std::string_view tenant) {
        return f.archive.find(tenant, id, [](const model::SpanBatch&) { return Status(); }).ok();
    };
    CHECK(found("default"));
    CHECK(!found("other"));
}

}  // namespace
}  // namespace belfry::jaeger
