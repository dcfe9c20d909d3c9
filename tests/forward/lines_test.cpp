#include "forward/destination_config.h"
#include "forward/forwarder.h"
#include "forward/line_requests.h"
#include "ingest/loki/decode.h"
#include "support/faulty_file.h"
#include "support/memory_log.h"
#include "support/recorded_lines.h"

#include <doctest/doctest.h>

#include <future>

using namespace belfry;
using namespace belfry::forward;

namespace {

queue::Record record_of(std::string_view tenant, int64_t time_ns, std::string_view text) {
    model::LogLines lines;
    lines.tenant = tenant;
    lines.texts = {model::Labels{{"service_name", "a \"b\"\n"}}.bytes(), std::string(text)};
    lines.streams = {{lines.texts[0], 0, 1}};
    lines.metadata = {{"detected_level", "error"}, {"trace_id", "ab"}};
    lines.lines = {{time_ns, lines.texts[1], 0, 2}};
    queue::Record out;
    out.payload_storage = codec::encode_log_lines(lines);
    out.payload = out.payload_storage;
    return out;
}

}  // namespace

TEST_CASE("lines arrive elsewhere as they are here") {
    DestinationConfig config;
    config.protocol = Protocol::loki;
    config.samples_per_send = 2;
    LineRequestBuilder builder(config);
    tests::RecordedLines there;
    const Outgoing::Emit emit = [&](const std::string& message, uint64_t count) {
        ingest::LineBuilder lines = there.begin("default");
        REQUIRE(ingest::loki::decode_protobuf(lines.keep(message), lines).ok());
        const auto outcome = there.write(std::move(lines));
        CHECK(outcome->accepted == count);
        return true;
    };
    CHECK(builder.add(record_of("default", 1'795'348'800'000'000'001, "one"), emit));
    CHECK(builder.add(record_of("other", 5, "theirs"), emit));
    CHECK(there.lines.empty());
    CHECK(builder.add(record_of("default", 7, "two"), emit));
    REQUIRE(there.lines.size() == 2);
    CHECK(there.lines[0].stream == R"({service_name="a \"b\"\n"})");
    CHECK(there.lines[0].time_ns == 1'795'348'800'000'000'001);
    CHECK(there.lines[0].labels == std::map<std::string, std::string>{{"detected_level", "error"}, {"trace_id", "ab"}});
    CHECK(there.lines[1].text == "two");
    CHECK(builder.empty());

    queue::Record damaged;
    damaged.payload = "\x09";
    CHECK(builder.add(damaged, emit));
    uint64_t left_out = 0;
    builder.take_left_out([&](const char*, uint64_t lines) { left_out += lines; });
    CHECK(left_out == 1);
}

TEST_CASE("a request that was larger than the other side takes goes on in parts") {
    model::LogLines lines;
    lines.tenant = "default";
    const std::string text(100'000, 'x');
    lines.texts = {model::Labels{{"service_name", "a"}}.bytes()};
    for (int64_t i = 0; i < 100; ++i)
        lines.lines.push_back({i + 1, text, 0, 0});
    lines.streams = {{lines.texts[0], 0, 100}};
    queue::Record record;
    record.payload_storage = codec::encode_log_lines(lines);
    record.payload = record.payload_storage;
    DestinationConfig config;
    config.protocol = Protocol::loki;
    LineRequestBuilder builder(config);
    tests::RecordedLines there;
    const Outgoing::Emit emit = [&](const std::string& message, uint64_t count) {
        CHECK(message.size() < LineRequestBuilder::MESSAGE_BYTES_MAX + 2 * text.size());
        ingest::LineBuilder taken = there.begin("default");
        REQUIRE(ingest::loki::decode_protobuf(taken.keep(message), taken).ok());
        CHECK(there.write(std::move(taken))->accepted == count);
        return true;
    };
    CHECK(builder.add(record, emit));
    CHECK(builder.flush(emit));
    REQUIRE(there.lines.size() == 100);
    for (size_t i = 0; i < 100; ++i)
        CHECK(there.lines[i].time_ns == static_cast<int64_t>(i) + 1);
}

TEST_CASE("another Belfry counts the errors in lines itself") {
    const DestinationConfig samples = destinations_at("http://there:2353", {})[0];
    const auto goes_there = [&](std::string_view name) {
        model::LabelsBuilder labels(model::Labels{{"__name__", name}, {"component", "shop"}});
        return model::relabel(samples.relabel, labels);
    };
    CHECK(!goes_there("log.error"));
    CHECK(!goes_there("log.warn"));
    CHECK(goes_there("log.errors"));
}

TEST_CASE("destinations of lines stand in a section of their own") {
    const auto read =
        parse_destinations("belfry_logs:\n- url: http://loki:3100\n- {url: 'http://a/push', belfry_tenant: x}\n", "");
    REQUIRE(read.ok());
    REQUIRE(read->list.size() == 2);
    CHECK(read->warnings.empty());
    CHECK(read->list[0].protocol == Protocol::loki);
    CHECK(read->list[0].target == "/loki/api/v1/push");
    CHECK(read->list[1].target == "/push");
    CHECK(read->list[1].tenant == "x");
}

TEST_CASE("log requests have distinct idempotency keys, and are resent unchanged after a restart") {
    using Request = std::pair<std::string, std::string>;  // key and body
    tests::FaultyFileSystem files(1);
    REQUIRE(files.make_dirs("/etc").ok());
    REQUIRE(write_file_atomically(files, "/etc/p.yml",
                                  "belfry_logs:\n- {url: 'http://h:1', queue_config: {batch_send_deadline: 1ms, "
                                  "max_samples_per_send: 2}}\n")
                .ok());
    const auto disk = std::make_shared<tests::MemoryLog::Disk>();
    /// Appends identical lines, and stops the forwarder while the response to request number `last` is pending.
    const auto run = [&](int lines, size_t last) {
        const auto queue = queue::Queue::open(std::make_unique<tests::MemoryLog>(disk), system_clock(), {}).value();
        std::vector<Request> sent;
        std::promise<void> is_pending;
        const Post post = [&](const auto& headers, const std::string& body) -> Result<PostAnswer> {
            if (sent.size() == last) return make_error(Code::unavailable, "no response");
            for (const auto& [name, value] : headers)
                if (name == "Idempotency-Key") sent.emplace_back(value, body);
            if (sent.size() < last) return PostAnswer{.status = 204};
            is_pending.set_value();
            return make_error(Code::unavailable, "no response");
        };
        const auto forwarder = Forwarder::open({.queue = *queue,
                                                .files = files,
                                                .clock = system_clock(),
                                                .dir = "/forward",
                                                .config = {.file = "/etc/p.yml"},
                                                .post = [&](const DestinationConfig&, Clock&, int) { return post; }})
                                   .value();
        for (int i = 0; i < lines; ++i) {
            queue::Append record;
            record.topic = static_cast<uint32_t>(queue::Topic::logs);
            record.payload = record_of("default", 5, "same").payload_storage;
            REQUIRE(queue->append(std::move(record))->wait().ok());
        }
        forwarder->start();
        REQUIRE(is_pending.get_future().wait_for(std::chrono::seconds(30)) == std::future_status::ready);
        forwarder->stop();
        return sent;
    };
    const std::vector<Request> first = run(5, 3);
    CHECK(first[0].second == first[1].second);
    CHECK(first[0].first != first[1].first);
    CHECK(run(1, 2) == std::vector{first[0], first[1]});
    const std::vector<Request> third = run(1, 4);
    CHECK(std::vector(third.begin(), third.begin() + 3) == first);
    CHECK(third[3].second == first[0].second);  // the two new lines
}

TEST_CASE("the halves of a split log request have distinct idempotency keys") {
    DestinationConfig config;
    config.protocol = Protocol::loki;
    std::vector<std::string> keys;
    const Post post = [&](const auto& headers, const std::string&) -> Result<PostAnswer> {
        for (const auto& [name, value] : headers)
            if (name == "Idempotency-Key") keys.push_back(value);
        return PostAnswer{.status = keys.size() == 1 ? 413 : 204};
    };
    Sender sender(config, system_clock(), [&](const DestinationConfig&, Clock&, int) { return post; });
    LineRequestBuilder builder(config);
    const Outgoing::Emit emit = [&](const std::string& message, uint64_t count) {
        return sender.send(message, count, {}, "k") == Sender::Outcome::taken;
    };
    for (int i = 0; i < 2; ++i)
        CHECK(builder.add(record_of("default", 5, "same"), emit));
    CHECK(builder.flush(emit));
    CHECK(keys == std::vector<std::string>{"k", "k.0", "k.1"});
}
