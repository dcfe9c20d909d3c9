#include "forward/archive.h"

#include "forward/line_requests.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::forward;

namespace {

constexpr int64_t RECORD_MS = 1'798'429'666'123;  // 2026-12-28T03:47:46Z

queue::Record log_record(uint64_t offset, int64_t time_ms, const std::vector<std::string>& texts) {
    model::LogLines lines;
    lines.tenant = "default";
    lines.texts = {model::Labels{{"app", "till"}}.bytes()};
    lines.metadata = {{"trace_id", "ab"}};
    for (const std::string& text : texts)
        lines.lines.push_back({1'000'000'001, text, 0, lines.lines.empty() ? 1U : 0U});
    lines.streams = {{lines.texts[0], 0, static_cast<uint32_t>(texts.size())}};
    queue::Record out{.offset = offset, .time_ms = time_ms, .payload_storage = codec::encode_log_lines(lines)};
    out.payload = out.payload_storage;
    return out;
}

struct Archive {
    DestinationConfig config{.protocol = Protocol::log_lines};
    ArchiveBuilder builder{std::make_unique<LineRequestBuilder>(config)};
    std::vector<std::pair<std::string, std::string>> objects;
    const Outgoing::Emit emit = [this](std::string content, uint64_t) {
        objects.emplace_back(builder.idempotency_key(), std::move(content));
        return true;
    };
};

}  // namespace

TEST_CASE_FIXTURE(Archive, "archived log lines are JSON, under the time and offset of their first record") {
    config.samples_per_send = 2;
    CHECK(builder.add(log_record(7, RECORD_MS, {"a \"b\"\n"}), emit));
    CHECK(builder.add(log_record(8, RECORD_MS + 3'600'000, {"c", "d"}), emit));
    CHECK(builder.flush(emit));
    REQUIRE(objects.size() == 2);
    CHECK(objects[0].first.starts_with("logs/2026/12/28/03/20261228T034746Z-00000000000000000007-"));
    CHECK(objects[1].first.starts_with("logs/2026/12/28/04/20261228T044746Z-00000000000000000008-"));
    CHECK(objects[0].second.starts_with(
        R"({"time":"1970-01-01T00:00:01.000000001Z","labels":{"app":"till"},"line":"a \"b\"\n","metadata":{"trace_id":"ab"}})"
        "\n"));
    CHECK(objects[1].second == R"({"time":"1970-01-01T00:00:01.000000001Z","labels":{"app":"till"},"line":"d"})"
                               "\n");
}

TEST_CASE_FIXTURE(Archive, "equal lines that fill several objects from one record get a key each") {
    config.samples_per_send = 1;
    CHECK(builder.add(log_record(7, RECORD_MS, {"same", "same", "same"}), emit));
    CHECK(std::map(objects.begin(), objects.end()).size() == 3);
}

TEST_CASE_FIXTURE(Archive, "a resent batch keeps its key only if it has the same lines") {
    for (const bool is_longer : {false, false, true}) {
        CHECK(builder.add(log_record(7, RECORD_MS, {"a"}), emit));
        if (is_longer) CHECK(builder.add(log_record(8, RECORD_MS, {"b"}), emit));
        CHECK(builder.flush(emit));
    }
    CHECK(objects.at(0).first == objects.at(1).first);
    CHECK(objects.at(0).first != objects.at(2).first);
}

TEST_CASE_FIXTURE(Archive, "a large record becomes several bounded objects") {
    CHECK(builder.add(log_record(7, RECORD_MS, std::vector(50, std::string(100'000, 'x'))), emit));
    CHECK(builder.flush(emit));
    REQUIRE(objects.size() == 2);
    CHECK(objects[0].second.size() < LineRequestBuilder::MESSAGE_BYTES_MAX + 101'000);
}

TEST_CASE("an s3:// URL makes a destination an archive") {
    const Destinations read = parse_destinations(R"(
belfry_traces:
  - {url: "s3://b/x", s3: {endpoint: "http://127.0.0.1:1", region: r, credentials_file: keys}}
belfry_logs:
  - url: s3://b/x
    s3: {endpoint: "http://127.0.0.1:1", credentials_file: keys}
    tls_config: {ca_file: ca.pem}
    queue_config: {batch_send_deadline: 5s}
)",
                                                 "/etc")
                                  .value();
    REQUIRE(read.list.size() == 2);
    CHECK(read.warnings.empty());
    CHECK(read.list[0].name == "traces_s3_b_x");
    CHECK(read.list[0].batch_deadline_ms == 60'000);
    CHECK(read.list[0].bucket->region == "r");
    CHECK(read.list[0].bucket->credentials.file == "/etc/keys");
    CHECK(read.list[1].name == "logs_s3_b_x");
    CHECK(read.list[1].batch_deadline_ms == 5'000);
    CHECK(read.list[1].bucket->tls.ca_file == "/etc/ca.pem");
}

TEST_CASE("an archive with settings that cannot work is ignored with a warning") {
    for (const char* yaml :
         {"remote_write: [{url: 's3://b'}]", "belfry_logs: [{url: 's3://b', s3: {endpiont: x}}]",
          "belfry_logs: [{url: 'http://127.0.0.1:1', s3: {region: r}}]",
          "belfry_logs: [{url: 's3://b', bearer_token: t}]", "belfry_logs: [{url: 's3://'}]",
          "belfry_traces: [{url: 's3://b', format: otlp}]", "belfry_traces: [{url: 's3://b', file: f}]"}) {
        CAPTURE(yaml);
        const Destinations read = parse_destinations(yaml, "").value();
        CHECK(read.list.empty());
        CHECK(read.warnings.size() == 1);
    }
}
