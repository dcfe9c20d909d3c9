#include "capture/protocol/span_export.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

TEST_CASE("span export: it is recognized by its path, its format and its status") {
    struct Example {
        std::string_view path;
        std::string_view content_type;
        std::string_view body;
        int16_t status = 0;
        bool expected = false;
    };
    constexpr Example EXAMPLES[] = {
        {"/v1/traces", "application/x-protobuf", "x", 200, true},
        {"/otlp/v1/traces", "application/json", R"({"resourceSpans":[]})", 200, true},
        {"/opentelemetry.proto.collector.trace.v1.TraceService/Export", "application/grpc", "x", 200, true},
        {"/api/traces?format=jaeger.thrift", "application/x-thrift", "x", 202, true},
        {"/api/v2/spans", "application/json", R"([{"traceId":"1"}])", 202, true},
        {"/v0.4/traces", "application/msgpack", "x", 200, true},
        {"/api/traces", "application/json", "", 200, false},
        {"/shop/api/traces", "application/json", R"({"parcel":1})", 201, false},
        {"/v1/traces", "application/json", R"({"parcel":1})", 200, false},
        {"/v1/traces", "application/x-protobuf", "x", 404, false},
        {"/v1/metrics", "application/x-protobuf", "x", 200, false},
    };
    for (const Example& example : EXAMPLES) {
        CAPTURE(example.path);
        HttpMessage request;
        request.set_path(example.path);
        request.add_header("Content-Type", example.content_type, {});
        request.add_body(example.body, 0, {});
        CHECK(is_span_export(request, {.status = example.status}) == example.expected);
    }
}

}  // namespace
}  // namespace belfry::capture
