#include "ingest/logs/stream_limit.h"

#include "ingest/logs/line_builder.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr int64_t NOW_NS = 1'790'000'000'000'000'000;
constexpr int64_t DAY_NS = 86'400'000'000'000;

std::shared_ptr<model::LogLines> lines_of(const std::vector<std::string>& pods, std::string_view service) {
    static const ingest::LogConfig config;
    ingest::LineBuilder lines("default", config, {.now_ns = NOW_NS, .oldest_ns = 0, .newest_ns = NOW_NS + DAY_NS});
    for (const std::string& pod : pods) {
        lines.begin_stream({{"service_name", lines.keep(std::string(service))}, {"pod", lines.keep(pod)}});
        for (int i = 0; i < 2; ++i) {
            lines.add(NOW_NS + i, "GET /");
            lines.add_label("status", "200");
        }
    }
    return lines.finish();
}

std::string all_of(const model::LogLines& lines) {
    std::string out;
    for (const model::LogLines::Stream& stream : lines.streams)
        for (const model::LogLines::Line& line : lines.lines_of(stream)) {
            out += model::LabelsView(stream.labels).to_string();
            for (const model::Label& label : lines.metadata_of(line))
                out += fmt::format(" {}={}", label.name, label.value);
            out += '\n';
        }
    return out;
}

}  // namespace

TEST_CASE("lines of too many sources become lines of their service, and lose nothing") {
    ingest::StreamLimit limit(2);
    const auto first = lines_of({"a", "b"}, "web");
    const std::string as_sent = all_of(*first);
    CHECK(limit.apply(*first, NOW_NS) == 0);
    CHECK(all_of(*first) == as_sent);
    const auto second = lines_of({"c", "a"}, "web");
    CHECK(limit.apply(*second, NOW_NS) == 2);
    CHECK(all_of(*second) ==
          "{service_name=\"web\"} status=200 pod=c\n{service_name=\"web\"} status=200 pod=c\n"
          "{pod=\"a\",service_name=\"web\"} status=200\n"
          "{pod=\"a\",service_name=\"web\"} status=200\n");
    CHECK(limit.used() == 3);
    const auto next_day = lines_of({"c"}, "web");
    CHECK(limit.apply(*next_day, NOW_NS + DAY_NS) == 0);
    CHECK(limit.used() == 1);
}

TEST_CASE("where each line names a service of its own, there is an end to services, too") {
    ingest::StreamLimit limit(1);
    for (int i = 0; i < 3'000; ++i)
        CHECK(limit.apply(*lines_of({"a"}, std::to_string(i)), NOW_NS) == (i == 0 ? 0 : 2));
    CHECK(limit.used() == 1'001);
    const auto last = lines_of({"a"}, "last");
    CHECK(limit.apply(*last, NOW_NS) == 2);
    const std::string line = "{service_name=\"unknown_service\"} status=200 pod=a service=last\n";
    CHECK(all_of(*last) == line + line);
}

TEST_CASE("a tenant that reaches the stream limit leaves the others their share") {
    ingest::StreamLimit limit(4);
    CHECK(limit.apply(*lines_of({"a", "b", "c", "d", "e"}, "web"), NOW_NS) == 2);
    const auto other = lines_of({"a", "b", "c"}, "web");
    other->tenant = "other";
    CHECK(limit.apply(*other, NOW_NS) == 2);
}

TEST_CASE("streams keep their labels after midnight, although series have taken the budget") {
    const auto budget = std::make_shared<CardinalityBudget>(100'000);
    ingest::StreamLimit limit(1'000, budget);
    std::vector<std::string> pods;
    for (int i = 0; i < 50; ++i)
        pods.push_back(std::to_string(i));
    CHECK(limit.apply(*lines_of(pods, "web"), NOW_NS) == 0);
    CardinalityAccount series(budget);
    series.set(budget->bytes_max());
    CHECK(limit.apply(*lines_of(pods, "web"), NOW_NS + DAY_NS) == 0);
    CHECK(limit.apply(*lines_of({"new"}, "web"), NOW_NS + DAY_NS) == 2);
    CHECK(limit.apply(*lines_of({"new"}, "small service"), NOW_NS + DAY_NS) == 0);
}
