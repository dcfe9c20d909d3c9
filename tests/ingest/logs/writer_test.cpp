#include "ingest/logs/writer.h"

#include "ingest/elasticsearch/decode.h"
#include "ingest/fluent/decode.h"
#include "support/memory_log.h"

#include <doctest/doctest.h>

using namespace belfry;
using Retries = ingest::LineBuilder::Retries;

namespace {

constexpr int64_t NOW_NS = 1'795'348'800'000'000'000;

struct WriterFixture {
    ManualClock clock{NOW_NS / 1'000'000};
    std::unique_ptr<queue::Queue> queue =
        queue::Queue::open(std::make_unique<tests::MemoryLog>(std::make_shared<tests::MemoryLog::Disk>()), clock, {})
            .value();
    std::optional<ingest::LogWriter> writer;

    WriterFixture() { restart(); }
    void restart() {
        writer.emplace(clock, *queue, ingest::LogConfig{}, ingest::LineSecrets::make({.secrets = {"card"}}).value());
    }
    /// How many lines were stored.
    uint64_t send(Retries retries, const std::vector<int64_t>& times_ns, uint64_t part = 0, const char* tenant = "a") {
        clock.advance_ms(1);
        ingest::LineBuilder lines = writer->begin(tenant);
        lines.detect_retries(retries, part);
        lines.begin_stream({{"app", "shop"}});
        for (const int64_t time_ns : times_ns)
            lines.add(time_ns, "paid");
        const ingest::LineOutcome outcome = writer->write(std::move(lines)).value();
        CHECK(outcome.accepted == times_ns.size());
        return outcome.accepted - outcome.duplicates;
    }
};

}  // namespace

TEST_CASE("a retried log request is stored once, and lines that can be equal by chance twice") {
    const std::tuple<Retries, std::vector<int64_t>, bool> cases[] = {
        {Retries::by_timestamps, {0}, false},
        {Retries::by_timestamps, {NOW_NS - 1}, true},
        {Retries::by_timestamps, {NOW_NS - 1, 0}, false},
        {Retries::by_timestamps, {NOW_NS - 1'000'000'000, NOW_NS}, true},
        {Retries::by_timestamps, {NOW_NS, NOW_NS}, false},
        {Retries::none, {NOW_NS - 1}, false},
    };
    for (const auto& one : cases) {
        const Retries retries = std::get<0>(one);
        const std::vector<int64_t>& times = std::get<1>(one);
        const size_t again = std::get<2>(one) ? 0 : times.size();
        WriterFixture f;
        CHECK(f.send(retries, times) == times.size());
        CHECK(f.send(retries, times) == again);
        f.restart();
        CHECK(f.send(retries, times) == again);
        CHECK(f.send(retries, times, 1) == times.size());
        CHECK(f.send(retries, times, 0, "b") == times.size());
        REQUIRE(f.writer->erase("a", {}).ok());
        CHECK(f.send(retries, times) == times.size());
    }
}

TEST_CASE("the timestamp of a rejected line does not make a log request a retry") {
    WriterFixture f;
    for (int i = 0; i < 2; ++i) {
        ingest::LineBuilder lines = f.writer->begin("a");
        lines.detect_retries(Retries::by_timestamps);
        lines.begin_stream({});
        lines.add(1, "too old");
        lines.add(NOW_NS, "paid");
        const ingest::LineOutcome outcome = f.writer->write(std::move(lines)).value();
        CHECK(outcome.accepted == 1);
        CHECK(outcome.duplicates == 0);
    }
}

TEST_CASE("equal Elasticsearch documents with different IDs are not a retry") {
    WriterFixture f;
    const auto duplicates = [&](const std::string& id) {
        const std::string body = R"({"create":{"_id":")" + id + "\"}}\n" +
                                 R"({"@timestamp":"2026-11-22T12:00:00.000001Z","message":"paid"})";
        ingest::LineBuilder lines = f.writer->begin("a");
        CHECK(ingest::elasticsearch::decode_bulk(body, "shop", ingest::RecordFields::usual(), lines).ok());
        return f.writer->write(std::move(lines)).value().duplicates;
    };
    CHECK(duplicates("1") == 0);
    CHECK(duplicates("2") == 0);
    CHECK(duplicates("1") == 1);
}

TEST_CASE("a log request is stored again after a deletion that the search for retries did not reach") {
    WriterFixture f;
    CHECK(f.send(Retries::by_timestamps, {NOW_NS - 1}) == 1);
    CHECK(f.send(Retries::by_timestamps, {NOW_NS - 1}) == 0);
    REQUIRE(f.writer->erase("a", {}).ok());
    // the search goes backward and stops at records that are older than its window
    const int64_t shift_ms = 2 * ingest::RecentRequests::WINDOW_MS;
    f.clock.jump_ms(-shift_ms);
    for (int i = 0; i < 64; ++i)
        CHECK(f.send(Retries::none, {0}) == 1);
    f.clock.jump_ms(shift_ms);
    CHECK(f.send(Retries::by_timestamps, {NOW_NS - 1}) == 1);
}

TEST_CASE("a Fluent chunk that is sent again is acknowledged again and stored once") {
    WriterFixture f;
    const auto send = [&](char id) {
        const std::string message = std::string("\x94\xa1t\xc0\x81\xa3msg\xa1x\x81\xa5") + "chunk\xa1" + id;
        ingest::LineBuilder lines = f.writer->begin("a");
        std::string answers;
        CHECK(ingest::fluent::decode(message, {}, lines, answers).ok());
        CHECK(answers.ends_with(id));
        return f.writer->write(std::move(lines)).value().accepted;
    };
    CHECK(send('1') == 1);
    f.restart();
    CHECK(send('1') == 0);
    CHECK(send('2') == 1);
}

TEST_CASE("the sample of a rejected log line is redacted before it is shortened") {
    WriterFixture f;
    ingest::LineBuilder lines = f.writer->begin("a");
    lines.begin_stream({});
    lines.add(1, lines.keep(std::string(187, 'x') + " 4111 1111 1111 1111"));
    CHECK(f.writer->write(std::move(lines)).value().first_line == std::string(187, 'x') + " [card]");
}

TEST_CASE("log fields whose names become equal are all kept") {
    WriterFixture f;
    ingest::LineBuilder lines = f.writer->begin("a");
    lines.begin_stream({});
    lines.add(0, "x");
    for (const model::Label label : {model::Label{"a.b", "1"}, {"a-b", "2"}, {"a_b", "1"}, {"用户", "3"}, {"4xx", "4"}})
        lines.add_label(label.name, label.value);
    lines.add_priority(3, "err");
    lines.add(0, "level=info started");
    lines.add_priority(3, "err");
    const auto all = lines.finish();
    std::string fields;
    for (const model::Label& label : all->metadata)
        fields += fmt::format("{}={} ", label.name, label.value);
    CHECK(fields == "a_b=1 a_b_2=2 用户=3 _4xx=4 severity=err detected_level=error severity=err detected_level=info ");
}
