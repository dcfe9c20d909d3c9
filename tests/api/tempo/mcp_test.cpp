#include "api/tempo/mcp.h"

#include "api/trace_fixture.h"

namespace belfry::tempo {
namespace {

/// Ten seconds after 1970, so that the last hour has the fixture's traces.
struct Fixture : tests::TraceFixture {
    Fixture() { clock.set_ms(10'000); }
    [[nodiscard]] http::Response post(const std::string& body) const {
        const auto match = router.find("POST", "/tempo/api/mcp");
        REQUIRE(match.route != nullptr);
        CHECK(match.route->access == http::Access::read);
        http::Request request;
        request.body = body;
        return match.route->handler(request);
    }
    [[nodiscard]] JsonView result(const std::string& method, const std::string& params = "{}") const {
        const http::Response answer =
            post(R"({"jsonrpc":"2.0","id":"a","method":")" + method + R"(","params":)" + params + "}");
        CAPTURE(answer.body);
        CHECK(answer.status == 200);
        const JsonView json = JsonView::parse(answer.body).value();
        CHECK(json.string_or("id", "") == "a");
        return json.get("result");
    }
    /// What a tool says.
    [[nodiscard]] std::string call(const std::string& tool, const std::string& arguments, bool fails = false) const {
        const JsonView found = result("tools/call", R"({"name":")" + tool + R"(","arguments":)" + arguments + "}");
        CHECK(found.bool_or("isError", !fails) == fails);
        return found.get("content").at(0).string_or("text", "");
    }
};

TEST_CASE("assistants begin with a handshake, or without one") {
    const Fixture f;
    const auto version = [&](const std::string& wanted) {
        return f.result("initialize", R"({"protocolVersion":")" + wanted + R"("})").string_or("protocolVersion", "");
    };
    CHECK(version("2025-06-18") == "2025-06-18");
    CHECK(version("2031-01-01") == "2025-11-25");
    CHECK(version("2026-07-28") == "2025-11-25");  // has no handshake
    CHECK(f.post(R"({"jsonrpc":"2.0","method":"notifications/initialized"})").status == 202);
    CHECK(f.result("ping").size() == 0);
    const std::string meta = R"({"_meta":{"io.modelcontextprotocol/protocolVersion":"2026-07-28"}})";
    CHECK(f.result("server/discover", meta).get("supportedVersions").dump() == R"(["2026-07-28"])");
    CHECK(f.result("tools/list", meta).string_or("resultType", "") == "complete");
    const http::Response other = f.post(
        R"({"id":1,"method":"tools/list","params":{"_meta":{"io.modelcontextprotocol/protocolVersion":"2030-01-01"}}})");
    CHECK(other.status == 400);
    CHECK(other.body.find("-32022") != std::string::npos);
}

TEST_CASE("the tools find traces, count spans and name attributes") {
    const Fixture f;
    CHECK(f.result("tools/list").get("tools").size() == 7);
    CHECK(f.call("traceql-search", R"({"query":"{ status = error }"})").find("00ab") != std::string::npos);
    CHECK(JsonView::parse(
              f.call("traceql-search", R"({"query":"{}","start":"1970-01-01T00:00:04Z","end":"1970-01-01T00:00:06Z"})"))
              ->get("traces")
              .size() == 1);
    CHECK(f.call("traceql-metrics-instant", R"json({"query":"{} | count_over_time()"})json").find(R"("value":4)") !=
          std::string::npos);
    CHECK(f.call("traceql-metrics-range", R"json({"query":"{} | rate()"})json").find("samples") != std::string::npos);
    CHECK(f.call("get-trace", R"({"trace_id":"cd"})").find("POST /") != std::string::npos);
    CHECK(f.call("get-attribute-names", R"({"scope":"span"})").find("http.status") != std::string::npos);
    CHECK(f.call("get-attribute-values", R"({"name":"resource.service.name"})").find("shop") != std::string::npos);
    CHECK(f.call("docs-traceql", R"({"name":"basic"})").find("rate()") != std::string::npos);
}

TEST_CASE("MCP tools accept relative times and report ignored arguments") {
    const Fixture f;
    const std::string found = f.call("traceql-search", R"({"query":"{}","start":"now-6s","end":"now-4s"})");
    CHECK(JsonView::parse(found)->get("traces").size() == 1);
    const JsonView result =
        f.result("tools/call", R"({"name":"traceql-search","arguments":{"end":[],"from":"1h","query":"{}"}})");
    CHECK(result.get("content").at(1).string_or("text", "") ==
          "Warning: ignored arguments: end (not a string) from (unknown)");
}

TEST_CASE("mistakes of assistants are told to them") {
    const Fixture f;
    CHECK(f.call("traceql-search", R"({"query":"{ status = "})", true).size() > 10);
    CHECK(f.call("traceql-search", "{}", true) == "query is missing");
    CHECK(f.call("traceql-search", R"({"query":"{}","start":"x"})", true).find("RFC 3339") != std::string::npos);
    CHECK(f.call("get-trace", R"({"trace_id":"99"})", true) == "trace 99 not found");
    CHECK(f.post("{").status == 400);
    CHECK(f.post("[]").status == 400);
    CHECK(f.post(R"({"id":1,"method":"x"})").body.find("-32601") != std::string::npos);
    CHECK(f.post(R"({"id":1,"method":"tools/call","params":{"name":"x"}})").body.find("-32602") != std::string::npos);
}

}  // namespace
}  // namespace belfry::tempo
