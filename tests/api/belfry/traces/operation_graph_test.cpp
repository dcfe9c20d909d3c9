#include "api/trace_fixture.h"

namespace belfry::api {
namespace {

std::string operation_edges(const tests::TraceFixture& f, const tests::Parameters& params) {
    const http::Response response = f.get("/api/v1/belfry/traces/graph", params);
    REQUIRE_MESSAGE(response.status == 200, response.body);
    const JsonView json = JsonView::parse(response.body).value();
    std::string out;
    for (size_t i = 0; i < json.get("edges").size(); ++i) {
        const JsonView edge = json.get("edges").at(i);
        out += fmt::format("{}/{} > {}/{}: {} calls, {} errors, p99 {:.2g} ms; ", edge.string_or("client", ""),
                           edge.string_or("client_operation", ""), edge.string_or("server", ""),
                           edge.string_or("server_operation", ""), edge.int_or("calls", 0), edge.int_or("errors", 0),
                           edge.double_or("p99_ms", 0));
    }
    return out + json.get("more").dump();
}

TEST_CASE("the operation graph connects the operations with which services began their work") {
    using model::SpanKind;
    tests::TraceFixture f;
    uint64_t trace = 0;
    const auto add = [&](uint64_t id, uint64_t parent, const char* service, const char* name, SpanKind kind) {
        const bool fails = trace == 2 && kind == SpanKind::client;
        f.traces.add({.trace = trace,
                      .id = id,
                      .parent = parent,
                      .name = name,
                      .service = service,
                      .start_ms = kind == SpanKind::consumer ? 900'000 : 100'000,
                      .duration_ms = static_cast<int64_t>(trace) * 10,
                      .kind = kind,
                      .status = fails ? model::SpanStatus::error : model::SpanStatus::unset});
    };
    for (trace = 1; trace <= 2; ++trace) {
        add(1, 0, "a/b", "POST /order", SpanKind::server);
        add(2, 1, "a/b", "validate", SpanKind::internal);
        add(3, 2, "a/b", "POST", SpanKind::client);
        add(trace == 1 ? 4 : 3, trace == 1 ? 3 : 2, "bank", "Charge", SpanKind::server);  // Zipkin's shared ID
    }
    trace = 1;
    add(5, 4, "bank", "publish", SpanKind::producer);
    add(6, 5, "mail", "send receipt", SpanKind::consumer);
    const std::string charge = "a/b/POST /order > bank/Charge: 2 calls, 1 errors, p99 20 ms; ";
    const std::string receipt = "bank/Charge > mail/send receipt: 1 calls, 0 errors, p99 10 ms; ";
    CHECK(operation_edges(f, {{"start", "50"}}) == charge + receipt + "false");
    CHECK(operation_edges(f, {{"service", "bank"}}) == charge + receipt + "false");
    CHECK(operation_edges(f, {{"service", "a/b"}}) == charge + "false");
    CHECK(operation_edges(f, {{"start", "500"}}) == receipt + "false");
    CHECK(operation_edges(f, {{"start", "50"}, {"limit", "1"}}) == charge + "true");
    CHECK(operation_edges(f, {{"service", "\"}"}}) == "false");
}

}  // namespace
}  // namespace belfry::api
