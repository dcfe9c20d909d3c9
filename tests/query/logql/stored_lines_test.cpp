#include "base/clock.h"
#include "base/file.h"
#include "query/log_store_source.h"
#include "query/logql/parser.h"
#include "query/logql/search.h"
#include "query/logql/series.h"
#include "store/log/log_store.h"
#include "support/memory_logs.h"
#include "support/mixed_lines.h"
#include "support/partitioned_sources.h"
#include "support/plain_logql.h"
#include "support/random_logs.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <cstdlib>
#include <set>

using namespace belfry;

namespace {

constexpr int64_t BEGIN_MS = 1'790'000'000'000;
constexpr int64_t MINUTE_NS = 60'000'000'000;

/// What a query answers, as text.
std::string answer(const query::LogSource& source, const char* text) {
    const auto parsed = logql::parse(text);
    REQUIRE_MESSAGE(parsed.ok(), text);
    query::Context context("default", {.memory_bytes_max = 1 << 30}, system_clock());
    std::string out;
    if (const logql::LineQuery* lines = parsed->lines()) {
        const logql::LineRequest request{BEGIN_MS * 1'000'000, BEGIN_MS * 1'000'000 + 10 * MINUTE_NS, 10'000};
        std::set<std::string> found;  // of equal times any may come first
        const Status done = logql::find_lines(source, *lines, request, context,
                                              [&](const logql::Entry& entry) { found.emplace(entry.text()); });
        for (const std::string& line : found)
            out += line + '\n';
        return done.ok() ? out : done.error().message;
    }
    query::Workers workers(2);
    query::Workspace space(context, workers);
    const query::Grid grid{BEGIN_MS + 90'000, 90'000, 5};
    const auto found = logql::run(source, *parsed->series(), {grid, false}, space);
    if (!found) return found.error().message;
    for (const query::ResultSeries& series : found->series) {
        out += series.labels.to_string();
        for (size_t i = 0; i < series.samples.values.size(); ++i)
            out += fmt::format(" {}:{}", series.samples.times_ms[i] - BEGIN_MS, series.samples.values[i]);
        out += '\n';
    }
    return out;
}

test::LogqlAnswer answer(const query::LogSource& source, const logql::Query& query, const test::LogqlTimes& times) {
    test::LogqlAnswer out;
    query::Context context("default", {.memory_bytes_max = 1 << 30}, system_clock());
    if (const logql::LineQuery* lines = query.lines()) {
        const logql::LineRequest request{times.from_ns, times.to_ns, times.limit, times.order};
        out.failed = !logql::find_lines(source, *lines, request, context, [&](const logql::Entry& entry) {
                          out.lines.push_back(test::shown(entry));
                      }).ok();
        return out;
    }
    static query::Workers workers(1);
    query::Workspace space(context, workers);
    const auto found = logql::run(source, *query.series(), {times.grid, false}, space);
    out.failed = !found.ok();
    if (out.failed) return out;
    for (const query::ResultSeries& series : found->series) {
        std::string labels;
        for (const model::Label& label : series.labels.view())
            labels += fmt::format("{}={:?} ", label.name, label.value);
        std::map<int64_t, double>& points = out.series[labels];
        for (size_t i = 0; i < series.samples.values.size(); ++i)
            points[series.samples.times_ms[i]] = series.samples.values[i];
    }
    return out;
}

std::shared_ptr<model::LogLines> request_of(const std::vector<test::NewLine>& lines) {
    std::map<std::string, std::vector<const test::NewLine*>> streams;
    for (const test::NewLine& line : lines)
        streams[line.stream.bytes()].push_back(&line);
    auto out = std::make_shared<model::LogLines>();
    out->tenant = model::DEFAULT_TENANT;
    for (const auto& [labels, of_stream] : streams) {
        out->streams.push_back({out->texts.emplace_back(labels), static_cast<uint32_t>(out->lines.size()),
                                static_cast<uint32_t>(of_stream.size())});
        for (const test::NewLine* line : of_stream) {
            out->lines.push_back({line->time_ns, out->texts.emplace_back(line->text),
                                  static_cast<uint32_t>(out->metadata.size()),
                                  static_cast<uint32_t>(line->metadata.size())});
            for (const auto& [name, value] : line->metadata)
                out->metadata.push_back({out->texts.emplace_back(name), out->texts.emplace_back(value)});
        }
    }
    return out;
}

/// Random lines in the head, in sealed files and in parts of days, and random queries. Gives how many found something.
int compare_with_plain_answers(uint64_t seed, int queries) {
    const tests::TempDir dir;
    ManualClock clock(BEGIN_MS + 600'000);
    const auto store = store::LogStore::open(real_file_system(), clock, {dir.path(), {}, {}});
    REQUIRE(store.ok());
    test::RandomLogs random(seed);
    std::vector<test::NewLine> all;
    for (uint64_t request = 0; request < 8; ++request) {
        // requests lie beside each other, or all in the same minutes
        const int64_t from_ns =
            (BEGIN_MS * 1'000'000) + (seed % 2 == 0 ? static_cast<int64_t>(request) * MINUTE_NS : 0);
        std::vector<test::NewLine> lines =
            random.lines(20 + random.below(180), from_ns + static_cast<int64_t>(request), from_ns + 2 * MINUTE_NS);
        REQUIRE((*store)->apply(request_of(lines), request).ok());
        std::move(lines.begin(), lines.end(), std::back_inserter(all));
        if (random.below(3) == 0) REQUIRE((*store)->seal().ok());
        if (random.below(6) == 0) REQUIRE((*store)->compact().ok());
    }
    const query::LogStoreSource source(**store, [] {});
    const test::PartitionedLogs stored_partition(source);
    const test::PartitionedLogs split_streams(all, 6);
    int found = 0;
    for (int i = 0; i < queries; ++i) {
        const std::string text = random.query();
        const auto query = logql::parse(text);
        if (!query) continue;  // not every text of a line is a pattern
        const auto part_ns = [&] { return static_cast<int64_t>(random.below(10)) * MINUTE_NS; };
        const test::LogqlTimes times{
            .from_ns = BEGIN_MS * 1'000'000 + part_ns() / 4,
            .to_ns = BEGIN_MS * 1'000'000 + 10 * MINUTE_NS - part_ns() / 3,
            .limit = random.below(2) == 0 ? 10U : 5000U,
            .order = random.below(2) == 0 ? query::LogOrder::newest_first : query::LogOrder::oldest_first,
            .grid = {BEGIN_MS + 60'000 + static_cast<int64_t>(random.below(2)) * 7'531,
                     random.below(2) == 0 ? 45'000 : 120'000, 1 + random.below(6)}};
        const test::LogqlAnswer expected = test::answer_plainly(all, text, times);
        const std::string difference = answer(source, *query, times).difference(expected);
        CHECK_MESSAGE(difference.empty(), fmt::format("seed {}: {}\n  {}", seed, text, difference));
        for (const test::PartitionedLogs* partitioned : {&stored_partition, &split_streams}) {
            const std::string pushed = answer(*partitioned, *query, times).difference(expected);
            CHECK_MESSAGE(pushed.empty(), fmt::format("seed {}, pushed down: {}\n  {}", seed, text, pushed));
        }
        if (!expected.is_empty()) ++found;
    }
    return found;
}

}  // namespace

TEST_CASE("a store answers conditions on fields as if it looked at each line") {
    const tests::TempDir dir;
    ManualClock clock(BEGIN_MS + 600'000);
    auto store = store::LogStore::open(real_file_system(), clock, {dir.path(), {}, {}});
    REQUIRE(store.ok());
    test::MemoryLogs all;
    std::vector<test::NewLine> plain;
    tests::MixedLines lines(7);
    for (int64_t minute = 0; minute < 10; ++minute) {
        const int64_t begin_ns = BEGIN_MS * 1'000'000 + minute * MINUTE_NS;
        const auto request =
            lines.request(static_cast<size_t>(minute) % 2, 160 * 1'024, begin_ns, begin_ns + MINUTE_NS);
        for (const model::LogLines::Stream& stream : request->streams)
            for (const model::LogLines::Line& line : request->lines_of(stream)) {
                test::NewLine added{model::Labels(model::LabelsView(stream.labels)), line.time_ns,
                                    std::string(line.text)};
                for (const model::Label& label : request->metadata_of(line))
                    added.metadata.emplace_back(label.name, label.value);
                plain.push_back(added);
                all.add(std::move(added));
            }
        REQUIRE((*store)->apply(request, static_cast<uint64_t>(minute)).ok());
        if (minute == 4 || minute == 7) REQUIRE((*store)->seal().ok());  // the newest are in memory
    }
    const query::LogStoreSource source(**store, [] {});
    for (const char* text : {
             R"(sum(count_over_time({app="checkout"} | json | duration_ms > 2500 [3m])))",
             R"(sum by (host) (rate({app="checkout"} |= "cache" | json | http_path = "/login" [2m])))",
             R"(sum(bytes_over_time({app="gateway"} | logfmt | level = "warn" [1m])))",
             R"(sum by (status) (count_over_time({app="checkout"} | json | status >= 500 [3m])))",
             R"(sum by (detected_level) (count_over_time({app="gateway"} | logfmt | took > 800ms [3m])))",
             R"(sum(count_over_time({app="checkout"} | json | msg > 5 [3m])))",
             R"({app="checkout"} | json | duration_ms > 2900 and status = 200)",
             R"({app="gateway"} | logfmt | level="error" |~ "took=[0-9]{3}")",
         }) {
        const std::string expected = answer(all, text);
        CHECK_MESSAGE(answer(source, text) == expected, text);
        CHECK_MESSAGE(!expected.empty(), text);
    }
    const test::LogqlTimes times{.grid = {BEGIN_MS + 90'000, 90'000, 5}};
    for (
        const char* text : {
            R"(avg_over_time({app="checkout"} | json | unwrap duration_ms [2m]) by (host))",
            R"(max_over_time({app="checkout"} | json | status > 200 | unwrap duration_ms [2m]) by (host, msg))",
            R"(last_over_time({app="gateway"} |= "cache" | logfmt | unwrap duration(took) [3m]) by (level))",
            R"(sum by (status) (sum_over_time({app="checkout"} | json | unwrap status [1m])))",
            R"(max(max_over_time({app="checkout"} | json | unwrap span_id | __error__="" [1m])))",
            R"(avg by (host) (avg_over_time({app="checkout"} | json | unwrap duration_ms [2m])))",
            // some series have one sample, and some have several
            R"(avg by (host) (avg_over_time({app="checkout"} | json | keep host, duration_ms, user_id | unwrap duration_ms [4m])))",
            R"(sum by (level) (last_over_time({app="checkout"} | json | keep level, duration_ms, http_path | unwrap duration_ms [2m])))",
            R"(min(max_over_time({app="checkout"} | json | keep duration_ms, http_path | unwrap duration_ms [2m])))",
            R"(max(avg_over_time({app="checkout"} | json | keep duration_ms, http_path | unwrap duration_ms [2m])))",
            R"(sum by (host) (bytes_over_time({app="checkout"} | json | line_format "{{.msg}}" [2m])))",
        }) {
        const auto query = logql::parse(text);
        REQUIRE_MESSAGE(query.ok(), text);
        const test::LogqlAnswer expected = test::answer_plainly(plain, text, times);
        const std::string difference = answer(source, *query, times).difference(expected);
        CHECK_MESSAGE(difference.empty(), fmt::format("{}\n  {}", text, difference));
        CHECK_MESSAGE(!expected.is_empty(), text);
    }
}

TEST_CASE("stored lines are found by alternatives and in any letter case") {
    const tests::TempDir dir;
    ManualClock clock(BEGIN_MS + 600'000);
    const auto store = store::LogStore::open(real_file_system(), clock, {dir.path(), {}, {}});
    REQUIRE(store.ok());
    std::vector<test::NewLine> lines;
    for (int64_t i = 0; i < 2'000; ++i) {
        const std::array<const char*, 5> ends = {"TimeOut", "REFUSED", "ok", "", i % 2 == 0 ? "o\u212a" : "a|b"};
        lines.push_back({model::Labels::from({{"app", "a"}, {"host", i % 2 == 0 ? "x" : "y"}}),
                         BEGIN_MS * 1'000'000 + (i + 1) * 100'000'000,
                         fmt::format("10.0.{}.{} took {}.{} ms {}", i % 7, i % 200, i % 13, i % 9, ends.at(i % 5))});
    }
    REQUIRE((*store)->apply(request_of(lines), 0).ok());
    REQUIRE((*store)->seal().ok());
    const query::LogStoreSource source(**store, [] {});
    const test::LogqlTimes times{.grid = {BEGIN_MS + 90'000, 90'000, 4}};
    for (const char* filter :
         {"|~ `(?i)timeout|refused`", "|~ `TimeOut|refused`", "|~ `(?i)MS OK`", "|~ `REFUSED|`",
          "|~ `panic|[Tt]ime[Oo]ut`", "|~ `o\u212a|REF.SED`", R"(|~ `(?i)a\|B`)", R"(|~ `(?i)0\.3\.17`)",
          R"(|= "10.0" |= "2.5")", R"(|= "TimeOut" or "3.17")", "!~ `(?i)timeout|s ok`"}) {
        const std::string text = fmt::format(R"(sum by (host) (count_over_time({{app="a"}} {} [90s])))", filter);
        const test::LogqlAnswer expected = test::answer_plainly(lines, text, times);
        const std::string difference = answer(source, logql::parse(text).value(), times).difference(expected);
        CHECK_MESSAGE(difference.empty(), fmt::format("{}\n  {}", text, difference));
        CHECK_MESSAGE(!expected.is_empty(), text);
    }
    for (const auto& [range, regex] :
         {std::pair("10.0.3.17", R"(10\.0\.3\.17 )"), std::pair("10.0.3.0/24", R"(10\.0\.3\.)"),
          std::pair("10.0.2.0-10.0.3.255", R"(10\.0\.[23]\.)"), std::pair("0.0.0.0/0", "took")}) {
        const auto count = [&](const std::string& filter) {
            return fmt::format(R"(sum by (host) (count_over_time({{app="a"}} {} [90s])))", filter);
        };
        const test::LogqlAnswer expected = test::answer_plainly(lines, count(fmt::format("|~ `{}`", regex)), times);
        const std::string text = count(fmt::format(R"(|= ip("{}"))", range));
        CHECK_MESSAGE(answer(source, logql::parse(text).value(), times).difference(expected).empty(), text);
        CHECK_MESSAGE(!expected.is_empty(), text);
    }
}

TEST_CASE("series stay apart and together when an ID that is unique at first repeats later") {
    const tests::TempDir dir;
    ManualClock clock(BEGIN_MS + 600'000);
    const auto store = store::LogStore::open(real_file_system(), clock, {dir.path(), {}, {}});
    REQUIRE(store.ok());
    std::vector<test::NewLine> all;
    for (uint64_t request = 0; request < 3; ++request) {
        std::vector<test::NewLine> lines;
        for (uint64_t i = request * 1'200; i < (request + 1) * 1'200; ++i) {
            const uint64_t number = request > 0 && i % 5 == 0 ? i % 70 : i;
            const std::string id = fmt::format(R"("id":"{:016x}")", (number + 1) * 0x9e3779b97f4a7c15);
            const std::string rest = fmt::format(R"("kind":"k{}","ms":{})", i / 70 % 3, i * 37 % 1'000);
            std::string text = i % 3 == 0 ? fmt::format("{{{},{}}}", id, rest) : fmt::format("{{{}, {}}}", rest, id);
            if (request > 0 && i % 97 == 0) text = fmt::format("{{{}}}", rest);
            lines.push_back({model::Labels::from({{"app", "a"}, {"host", i / 7 % 2 == 0 ? "x" : "y"}}),
                             BEGIN_MS * 1'000'000 + static_cast<int64_t>(i + 1) * 100'000'000, std::move(text)});
        }
        REQUIRE((*store)->apply(request_of(lines), request).ok());
        if (request < 2) REQUIRE((*store)->seal().ok());
        all.insert(all.end(), lines.begin(), lines.end());
    }
    const query::LogStoreSource source(**store, [] {});
    const test::LogqlTimes times{.grid = {BEGIN_MS + 90'000, 90'000, 4}};
    for (const char* text : {
             R"(avg by (host) (avg_over_time({app="a"} | json | unwrap ms [4m])))",
             R"(sum by (kind) (last_over_time({app="a"} | json | ms > 100 | unwrap ms [5m])))",
             R"(count(max_over_time({app="a"} | json | unwrap ms [6m])))",
         }) {
        const test::LogqlAnswer expected = test::answer_plainly(all, text, times);
        const std::string difference = answer(source, logql::parse(text).value(), times).difference(expected);
        CHECK_MESSAGE(difference.empty(), fmt::format("{}\n  {}", text, difference));
        CHECK_MESSAGE(!expected.is_empty(), text);
    }
}

TEST_CASE("what a store answers faster is what all stages make of all lines") {
    const char* rounds = std::getenv("BELFRY_TEST_ROUNDS");  // more seeds for a long run
    const uint64_t seeds = rounds ? std::strtoull(rounds, nullptr, 10) : 4;
    constexpr int QUERIES = 25;
    int found = 0;
    for (uint64_t seed = 1; seed <= seeds; ++seed)
        found += compare_with_plain_answers(seed, QUERIES);
    CHECK(found > static_cast<int>(seeds) * QUERIES / 4);
}
