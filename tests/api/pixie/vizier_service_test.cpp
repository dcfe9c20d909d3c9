#include "api/pixie/pxl_fixture.h"
#include "api/pixie/stream_slot.h"
#include "api/pixie/vizier_messages.h"
#include "codec/protobuf.h"
#include "http/grpc.h"

namespace belfry::pixie {
namespace {

/// The first message at this path of field numbers; nothing if it is absent.
std::optional<std::string_view> field_at(std::string_view message, std::initializer_list<uint32_t> path) {
    for (const uint32_t number : path) {
        codec::ProtoReader fields(message);
        bool found = false;
        while (!found && fields.next())
            found = fields.field() == number;
        if (!found) return std::nullopt;
        message = fields.bytes();
    }
    return message;
}

uint64_t number_at(std::string_view message, std::initializer_list<uint32_t> path, uint32_t number) {
    codec::ProtoReader fields(field_at(message, path).value_or(""));
    while (fields.next())
        if (fields.field() == number) return fields.uint64();
    return 0;
}

http::Response call_vizier(const tests::PxlFixture& f, const std::string& method, std::string_view message) {
    return f.call(
        "POST", "/px.api.vizierpb.VizierService/" + method,
        {.headers = {{"content-type", "application/grpc"}}, .body = http::write_grpc_frame(message), .http2 = true});
}

std::vector<std::string> execute(const tests::PxlFixture& f, std::string_view script, std::string request = "") {
    codec::ProtoWriter(request).bytes(1, script);
    const std::string body = call_vizier(f, "ExecuteScript", request).body;
    std::vector<std::string> messages;
    for (size_t at = 0; at < body.size(); at += 5 + messages.back().size())
        messages.push_back(body.substr(at + 5, get_be32(body.data() + at + 1)));
    return messages;
}

TEST_CASE("a gRPC stream has a warning once, with its next batch") {
    const auto encoder = pixie::vizier_encoder("id");
    const std::vector<pxl::PlanOutput> outputs = {{.node = std::make_shared<pxl::Node>()}};
    const table::Batch nothing;
    CHECK_FALSE(encoder->begin(outputs).empty());
    CHECK(encoder->warning("rows are missing").empty());
    CHECK(encoder->rows(0, {nothing}).find("rows are missing") != std::string::npos);
    CHECK(encoder->rows(0, {nothing}).find("rows are missing") == std::string::npos);
}

TEST_CASE("pxl: ExecuteScript calls a function, and sends metadata, batches, an end and statistics") {
    tests::PxlFixture f;
    f.requests->rows = {{"/a"}, {"/b"}};
    const std::string call_top = "\x22\x12\x0a\x03top\x12\x06\x0a\x01n\x12\x01\x31\x1a\x03out";  // out = top(n=1)
    const auto messages = execute(
        f, "import px\ndef top(n: int):\n    return px.DataFrame('http_events')[['req_path']].head(n)\n", call_top);
    REQUIRE(messages.size() == 4);
    CHECK(field_at(messages[0], {4, 2}) == "out");
    CHECK(field_at(messages[1], {3, 1, 5}) == field_at(messages[0], {4, 3}));
    CHECK(field_at(messages[1], {3, 1, 1, 6, 1}) == "/a");
    CHECK(number_at(messages[1], {3, 1}, 2) == 1);
    CHECK(number_at(messages[1], {3, 1}, 4) == 0);
    CHECK(number_at(messages[2], {3, 1}, 4) == 1);
    CHECK(number_at(messages[3], {3, 2}, 3) == 2);
}

TEST_CASE("pxl: the line of a gRPC compile error exists in the script") {
    const tests::PxlFixture f;
    const auto messages = execute(f, "import px\ndef f():\n");
    REQUIRE(messages.size() == 1);
    CHECK(number_at(messages[0], {1}, 1) == 3);
    CHECK(number_at(messages[0], {1, 4, 1}, 1) == 2);
    CHECK(call_vizier(f, "ExecuteScript", "\x22\x01\x12").has_header("grpc-message"));
}

TEST_CASE("pxl: ExecuteScript begins with mutation_info if the request has the flag mutation") {
    tests::PxlFixture f;
    const std::string script = "import pxtrace\npxtrace.UpsertTracepoint('n', 't', 'p', pxtrace.kprobe(), '1m')\n";
    const auto messages = execute(f, script, "\x28\x01");
    REQUIRE(messages.size() == 2);
    CHECK(field_at(messages[0], {5, 1}) == "");
    CHECK(field_at(messages[0], {5, 2, 3}) == "n");
    CHECK(number_at(messages[0], {5, 2}, 2) == 2);
    CHECK(execute(f, script).size() == 1);
    CHECK(f.tracer.specs.size() == 2);
}

TEST_CASE("pxl: HealthCheck repeats its status") {
    tests::PxlFixture f;
    const http::Response response = call_vizier(f, "HealthCheck", "");
    std::string later;
    CHECK(response.more(later).value());
    CHECK(later.empty());
    f.clock.advance_ms(HEARTBEAT_MS);
    CHECK(response.more(later).value());
    CHECK(later == response.body);
    CHECK(later == http::write_grpc_frame(std::string("\x0a\x00", 2)));
}

}  // namespace
}  // namespace belfry::pixie
