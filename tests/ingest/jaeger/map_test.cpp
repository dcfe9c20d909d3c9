#include "ingest/jaeger/map.h"

#include "api/jaeger/tags.h"

#include <doctest/doctest.h>

namespace belfry::ingest::jaeger {

TEST_CASE("references keep their types, and FOLLOWS_FROM names the parent when there is no CHILD_OF") {
    using Types = std::vector<bool>;  // true: CHILD_OF
    for (const Types& types : {Types{false}, Types{true, true}, Types{true, false}, Types{false, false}}) {
        std::vector<Reference> references;
        for (const bool child_of : types)
            references.push_back({child_of, {.span_id = {static_cast<uint8_t>(references.size() + 1)}}});
        SpanBuilder builder;
        TaggedSpan span;
        span.resource = builder.resource("shop");
        set_parent(references, span);
        CHECK(span.span.parent_id == model::SpanId{1});
        builder.add(span);
        Types shown;
        belfry::jaeger::for_each_reference(
            builder.batch(), builder.batch().spans[0],
            [&](bool child_of, const model::TraceId&, const model::SpanId&) { shown.push_back(child_of); });
        CHECK(shown == types);
    }
}

TEST_CASE("the numeric tag error=0 is no error") {
    for (const int64_t value : {0, 1}) {
        SpanBuilder builder;
        TaggedSpan span;
        span.resource = builder.resource("shop");
        span.tags.push_back({"error", {.kind = model::ValueKind::integer, .integer = value}});
        builder.add(span);
        span.tags = {{"error", {.kind = model::ValueKind::real, .real = static_cast<double>(value)}}};
        builder.add(span);
        for (const model::Span& one : builder.batch().spans)
            CHECK((one.status == model::SpanStatus::error) == (value == 1));
    }
}

}  // namespace belfry::ingest::jaeger
