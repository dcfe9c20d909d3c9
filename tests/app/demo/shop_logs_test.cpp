#include "app/demo/shop_logs.h"

#include "app/demo/shop_traces.h"
#include "codec/otlp_spans.h"
#include "model/span_text.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::app;

namespace {

constexpr int64_t SINCE_MS = 1'790'000'000'000;
constexpr int64_t MINUTE_MS = 60'000;

struct Read {
    Read(int64_t from_ms, int64_t to_ms) : spans(ShopTraces(SINCE_MS).between(from_ms, to_ms)) {
        ingest::LineBuilder builder("default", config, {.now_ns = SINCE_MS * 1'000'000, .newest_ns = INT64_MAX});
        ShopLogs(SINCE_MS).add(from_ms, to_ms, spans, builder);
        lines = builder.finish();
        CHECK(builder.outcome().refused == 0);
    }
    ingest::LogConfig config;
    const std::string spans;
    std::shared_ptr<model::LogLines> lines;

    [[nodiscard]] std::string_view label(const model::LogLines::Line& line, std::string_view name) const {
        for (const model::Label& one : lines->metadata_of(line))
            if (one.name == name) return one.value;
        return {};
    }
    [[nodiscard]] size_t count(std::string_view level, std::string_view service = {}) const {
        size_t out = 0;
        for (const model::LogLines::Stream& stream : lines->streams) {
            if (!service.empty() && model::LabelsView(stream.labels).get("service_name") != service) continue;
            for (const model::LogLines::Line& line : lines->lines_of(stream))
                out += label(line, model::LEVEL_LABEL) == level ? 1 : 0;
        }
        return out;
    }
};

}  // namespace

TEST_CASE("lines of the shop belong to its traces and to services on its hosts") {
    const Read hour(SINCE_MS - 60 * MINUTE_MS, SINCE_MS);
    model::SpanBatch batch;
    REQUIRE(codec::decode_otlp_spans(hour.spans, batch).ok());
    std::set<std::string> ids;
    for (const model::Span& span : batch.spans)
        ids.insert(model::hex_of(span.span_id));

    CHECK(hour.lines->lines.size() > 10'000);
    size_t without_trace = 0;
    std::set<std::string_view> services;
    for (const model::LogLines::Stream& stream : hour.lines->streams) {
        const model::LabelsView labels(stream.labels);
        services.insert(labels.get("service_name"));
        CHECK(labels.get("demo") == "true");
        CHECK_FALSE(labels.get("host_name").empty());
    }
    for (const model::LogLines::Line& line : hour.lines->lines) {
        const std::string_view id = hour.label(line, "span_id");
        if (id.empty())
            ++without_trace;
        else
            CHECK(ids.contains(std::string(id)));
    }
    CHECK(services.size() == 9);  // and the database
    CHECK(without_trace > 60);
    for (const std::string_view level : {"debug", "info", "warn", "error"})
        CHECK_MESSAGE(hour.count(level) > 0, level);
}

TEST_CASE("what ails the shop shows in its logs") {
    const Read quiet(SINCE_MS - 28 * MINUTE_MS, SINCE_MS - 18 * MINUTE_MS);
    const Read deploy(SINCE_MS - 40 * MINUTE_MS, SINCE_MS - 30 * MINUTE_MS);
    const Read errors(SINCE_MS - 14 * MINUTE_MS, SINCE_MS - 10 * MINUTE_MS);
    CHECK(quiet.count("error") <= 6);
    CHECK(quiet.count("warn", "demo-checkout") <= 4);
    CHECK(deploy.count("warn", "demo-checkout") > 30);
    for (const std::string_view service : {"demo-frontend", "demo-checkout", "demo-payment"})
        CHECK_MESSAGE(errors.count("error", service) > 5, service);
}

TEST_CASE("lines that no request causes come once, however the time is cut") {
    const auto count = [](int64_t from_ms, int64_t to_ms) {
        ingest::LogConfig config;
        ingest::LineBuilder builder("default", config, {.now_ns = 1, .newest_ns = INT64_MAX});
        ShopLogs(SINCE_MS).add(from_ms, to_ms, "", builder);
        return builder.finish()->lines.size();
    };
    size_t in_parts = 0;
    for (int64_t from_ms = SINCE_MS - 90 * MINUTE_MS; from_ms < SINCE_MS; from_ms += 10'000)
        in_parts += count(from_ms, from_ms + 10'000);
    CHECK(in_parts == count(SINCE_MS - 90 * MINUTE_MS, SINCE_MS));
    CHECK(in_parts == 90 + 18 + 9 + 3);
}
