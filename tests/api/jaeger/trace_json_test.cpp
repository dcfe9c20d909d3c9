#include "api/jaeger/trace_json.h"

#include <doctest/doctest.h>

namespace belfry::jaeger {
namespace {

model::SpanBatch trace_of_one_span() {
    model::SpanBatch out{.resources = {{}}, .scopes = {{}}};
    model::Span& span = out.spans.emplace_back();
    span.trace_id = {1};
    span.span_id = {2};
    span.parent_id = {3};
    return out;
}

JsonView span_json(const model::SpanBatch& trace) {
    JsonWriter json;
    write_trace(json, trace, true);
    return JsonView::parse(json.take()).value().get("spans").at(0);
}

}  // namespace

TEST_CASE("an integer tag that JavaScript would round is a string") {
    constexpr int64_t SAFE = 9'007'199'254'740'991;
    for (const int64_t value : {int64_t{0}, SAFE, -SAFE, SAFE + 1, -SAFE - 1, INT64_MIN}) {
        model::SpanBatch trace = trace_of_one_span();
        trace.attributes.push_back({.key = "n", .value = {.kind = model::ValueKind::integer, .integer = value}});
        trace.spans[0].attributes = {0, 1};
        const JsonView tag = span_json(trace).get("tags").at(0);
        CHECK(tag.string_or("type", "") == "int64");
        CHECK(tag.get("value").dump() ==
              (value >= -SAFE && value <= SAFE ? std::to_string(value) : fmt::format("\"{}\"", value)));
    }
}

TEST_CASE("a link to the parent is the same reference as the parent, and comes first") {
    model::SpanBatch trace = trace_of_one_span();
    for (const model::SpanId& id : {model::SpanId{4}, trace.spans[0].parent_id}) {
        model::SpanLink& link = trace.links.emplace_back();
        link.trace_id = trace.spans[0].trace_id;
        link.span_id = id;
    }
    trace.spans[0].links = {0, 2};
    const JsonView references = span_json(trace).get("references");
    REQUIRE(references.size() == 2);
    CHECK(references.at(0).string_or("spanID", "") == "0300000000000000");
    CHECK(references.at(0).string_or("refType", "") == "FOLLOWS_FROM");
}

}  // namespace belfry::jaeger
