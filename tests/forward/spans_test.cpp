#include "codec/otlp_spans.h"
#include "forward/destination_config.h"
#include "forward/label_table.h"
#include "forward/span_file.h"
#include "forward/span_line.h"
#include "forward/span_requests.h"
#include "ingest/traces/span_builder.h"
#include "support/faulty_file.h"
#include "trend/family.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::forward;
using belfry::tests::FaultyFileSystem;

namespace {

constexpr int64_t START_NS = 1'797'600'000'123'456'789;

/// One span of the service "till".
std::string message_of(uint8_t id) {
    ingest::SpanBuilder builder;
    ingest::TaggedSpan one;
    one.resource = builder.resource("till");
    one.span.trace_id[15] = id;
    one.span.span_id[7] = id;
    one.span.name = "pay";
    one.span.kind = model::SpanKind::server;
    one.span.start_ns = START_NS;
    one.span.end_ns = START_NS + 5;
    one.tags = {ingest::text_attribute("user", "a\"b"), ingest::text_attribute("error", "true")};
    one.events = {{.time_ns = START_NS + 1, .name = "retry", .attributes = {ingest::text_attribute("why", "slow")}}};
    builder.add(one);
    std::string out;
    codec::encode_otlp_spans(builder.batch(), out);
    return out;
}

queue::Record record_of(std::string_view tenant, uint8_t id) {
    queue::Record out;
    out.payload_storage = codec::encode_span_record(tenant, message_of(id));
    out.payload = out.payload_storage;
    return out;
}

std::string content(FileSystem& files, const std::string& path) {
    const auto bytes = read_file(files, path, 1 << 20);
    return bytes.ok() ? *bytes : "none";
}

}  // namespace

TEST_CASE("requests of spans hold whole records of the tenant, up to a size") {
    DestinationConfig config;
    config.protocol = Protocol::otlp;
    config.samples_per_send = 2;
    SpanRequestBuilder builder(config);
    std::vector<std::string> sent;
    const Outgoing::Emit emit = [&](std::string message, uint64_t spans) {
        model::SpanBatch batch;
        REQUIRE(codec::decode_otlp_spans(message, batch).ok());
        CHECK(batch.spans.size() == spans);
        sent.push_back(std::move(message));
        return true;
    };
    CHECK(builder.add(record_of("default", 1), emit));
    CHECK(builder.add(record_of("other", 2), emit));
    CHECK(sent.empty());
    CHECK(builder.add(record_of("default", 3), emit));
    REQUIRE(sent.size() == 1);
    CHECK(sent[0] == message_of(1) + message_of(3));
    CHECK(builder.empty());

    queue::Record damaged;
    damaged.payload = "\x01\x07";
    CHECK(builder.add(damaged, emit));
    std::vector<std::string> left_out;
    builder.take_left_out(
        [&](const char* reason, uint64_t spans) { left_out.push_back(fmt::format("{} {}", reason, spans)); });
    builder.take_left_out([&](const char* reason, uint64_t) { left_out.emplace_back(reason); });
    CHECK(left_out == std::vector<std::string>{"damaged 1"});
    CHECK(builder.add(record_of("default", 4), emit));
    CHECK_FALSE(builder.flush([](const std::string&, uint64_t) { return false; }));
}

TEST_CASE("a span as a line of JSON") {
    model::SpanBatch batch;
    const std::string message = message_of(0xab);
    REQUIRE(codec::decode_otlp_spans(message, batch).ok());
    std::string line;
    append_span_line(line, batch, batch.spans.at(0));
    CHECK(line ==
          "{\"trace_id\":\"000000000000000000000000000000ab\",\"span_id\":\"00000000000000ab\",\"parent_id\":\"\","
          "\"service\":\"till\",\"name\":\"pay\",\"kind\":\"server\",\"status\":\"error\","
          "\"start\":\"2026-12-18T13:20:00.123456789Z\",\"duration_ns\":5,\"attributes\":{\"user\":\"a\\\"b\"},"
          "\"resource\":{\"service.name\":\"till\"},\"events\":[{\"time\":\"2026-12-18T13:20:00.123456790Z\","
          "\"name\":\"retry\",\"attributes\":{\"why\":\"slow\"}}]}\n");
    batch.spans[0].start_ns = -1;
    line.clear();
    append_span_line(line, batch, batch.spans[0]);
    CHECK(line.find("\"start\":\"1969-12-31T23:59:59.999999999Z\"") != std::string::npos);
}

TEST_CASE("a file of lines is begun anew when it is full, and a torn line is written over") {
    FaultyFileSystem files{1};
    const auto open = [&](uint64_t old_files) {
        return LineFile(files, "/out/a.jsonl", {.bytes_max = 8, .old_files_max = old_files});
    };
    {
        LineFile file = open(2);
        for (const char* line : {"one\n", "two\n", "three\n", "four\n", "a line past the limit\n", "six\n"})
            REQUIRE(file.append(line).ok());
    }
    CHECK(content(files, "/out/a.jsonl") == "six\n");
    CHECK(content(files, "/out/a.jsonl.1") == "a line past the limit\n");
    CHECK(content(files, "/out/a.jsonl.2") == "four\n");
    CHECK_FALSE(files.exists("/out/a.jsonl.3"));

    auto torn = files.open("/out/a.jsonl", OpenMode::write);
    REQUIRE(write_all(**torn, "sev", 4).ok());
    LineFile again = open(0);
    REQUIRE(again.append("7\n").ok());
    CHECK(content(files, "/out/a.jsonl") == "six\n7\n");
    REQUIRE(files.remove("/out/a.jsonl").ok());  // by somebody else
    REQUIRE(again.append("8\n").ok());
    CHECK(content(files, "/out/a.jsonl") == "8\n");
    REQUIRE(again.append("a long one\n").ok());
    CHECK(content(files, "/out/a.jsonl") == "a long one\n");
}

TEST_CASE("destinations of traces stand in a section of their own") {
    const auto got = parse_destinations(R"(
belfry_traces:
- {url: "https://collector:4318", authorization: {credentials_file: key}}
- {url: "http://b/in", format: json_lines, name: b}
- {file: spans.jsonl, file_bytes_max: 10MiB, old_files_max: 0}
- {name: nothing}
- {url: "http://c", format: xml}
)",
                                        "/etc");
    REQUIRE(got.ok());
    REQUIRE(got->list.size() == 3);
    CHECK(got->list[0].protocol == Protocol::otlp);
    CHECK(got->list[0].target == "/v1/traces");
    CHECK(got->list[0].file_headers.at(0).file == "/etc/key");
    CHECK(got->list[1].protocol == Protocol::span_lines);
    CHECK(got->list[1].target == "/in");
    CHECK(got->list[2].file == "/etc/spans.jsonl");
    CHECK(got->list[2].name == "traces_spans.jsonl");
    CHECK(got->list[2].file_bytes_max == 10 << 20);
    CHECK(got->list[2].old_files_max == 0);
    CHECK(got->warnings == std::vector<std::string>{
                               "line 6: an entry of belfry_traces needs a url or a file; this destination is ignored",
                               "line 7: format must be otlp or json_lines, not xml; this destination is ignored"});
}

TEST_CASE("another Belfry gets samples, spans, lines and blobs of all tenants") {
    const auto got = destinations_at("https://host/belfry/", {.text = "k", .file = ""});
    REQUIRE(got.size() == 8);
    for (const char* tenant : {"default", "shop"})
        CHECK(std::count_if(got.begin(), got.end(), [&](const auto& one) { return one.takes_tenant(tenant); }) == 4);
    CHECK(got[3].target == "/belfry/api/v1/belfry/blobs");
    CHECK(got[0].url == "https://host");
    CHECK(got[0].target == "/belfry/api/v1/write");
    CHECK(got[1].target == "/belfry/v1/traces");
    CHECK(got[2].target == "/belfry/loki/api/v1/push");
    CHECK(got[1].headers.at(0).second == "Bearer k");
    CHECK(got[0].name != got[1].name);
}

TEST_CASE("another Belfry derives span metrics itself, but gets those of other generators") {
    const std::vector<DestinationConfig> destinations = destinations_at("http://there:2353", {});
    const auto is_sent = [&](const std::vector<model::Label>& labels) {
        model::MetricBatch batch;
        batch.add_series(1, model::Labels::from(labels).bytes());
        return std::any_of(destinations.begin(), destinations.end(), [&](const DestinationConfig& config) {
            const model::Labels external{{"site", "edge"}};
            LabelTable table(config, external, {}, 1 << 20);
            table.learn(batch);
            return config.protocol == Protocol::remote_write && table.find(1, 0).found == LabelTable::Found::wanted;
        });
    };
    for (const trend::Family* family : {&trend::span_family(), &trend::edge_family()}) {
        for (const trend::Column& column : trend::columns_of(*family)) {
            std::vector<model::Label> labels = {{"__name__", column.metric}, {"le", "1.0"}, {"late", "true"}};
            for (const std::string_view name : family->labels)
                labels.push_back({name, "x"});
            CHECK(!is_sent(labels));
            labels.push_back({"", "shop"});
            CHECK(!is_sent(labels));
            labels.push_back({"source", "beyla"});
            CHECK(is_sent(labels));
        }
    }
}
