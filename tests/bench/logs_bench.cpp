// The log store: what a byte of text costs to store and takes on disk, and what queries take over it. CPU time, best of several
// runs. Arguments: MB of text (default 128), or files of text logs, which are compared with what zstd -3 makes of them.
#include "base/clock.h"
#include "base/file.h"
#include "codec/zstd_frames.h"
#include "query/log_store_source.h"
#include "query/logql/parser.h"
#include "query/logql/search.h"
#include "query/logql/series.h"
#include "store/log/line_block.h"
#include "store/log/log_file.h"
#include "store/log/log_store.h"
#include "support/mixed_lines.h"
#include "support/temp_dir.h"

#include <cstdio>
#include <fstream>

#include <time.h>

using namespace belfry;

namespace {

constexpr int64_t START_MS = 1'790'000'000'000 / 3'600'000 * 3'600'000;
constexpr int64_t HOUR_MS = 3'600'000;
constexpr int64_t MS_NS = 1'000'000;
constexpr size_t REQUEST_BYTES = 512 * 1024;
constexpr int RUNS = 7;

double cpu_ms() {
    timespec t{};
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
    return static_cast<double>(t.tv_sec) * 1e3 + static_cast<double>(t.tv_nsec) / 1e6;
}

void check(const Status& done) {
    if (done) return;
    std::printf("%s\n", done.error().message.c_str());
    std::exit(1);
}

std::unique_ptr<store::LogStore> open(const tests::TempDir& dir, Clock& clock) {
    auto opened = store::LogStore::open(real_file_system(), clock, {dir.path(), {}, {}});
    check(opened ? Status() : Status(opened.error()));
    return std::move(*opened);
}

/// `run` gives how many rows it has found.
template <typename T>
void measure(std::string_view what, const T& run) {
    double best = 1e9;
    size_t rows = 0;
    for (int i = 0; i < RUNS; ++i) {
        const double before = cpu_ms();
        rows = run();
        best = std::min(best, cpu_ms() - before);
    }
    std::printf("  %-78s %7zu rows %8.2f ms\n", std::string(what).c_str(), rows, best);
    std::fflush(stdout);
}

void run_queries(const store::LogStore& store) {
    const query::LogStoreSource source(store, [] {});
    query::Workers workers(0);
    struct Wanted {
        const char* query;
        uint64_t limit;   // of lines
        int64_t step_ms;  // of series; 0: at the end alone
    };
    constexpr Wanted QUERIES[] = {
        {R"({env="bench"} |= "NEEDLE1")", 100, 0},
        {R"({env="bench"} |= "EEDL")", 100, 0},
        {R"({env="bench"} |= "0123456789abcdef0123456789abcdef")", 100, 0},
        {R"({env="bench"} |= "zqnotthereqz")", 100, 0},
        {R"({app="checkout", host="web-1"})", 100, 0},
        {R"({env="bench"} |= "error")", 100, 0},
        {R"({app="checkout"} | json | duration_ms > 2990)", 1'000, 0},
        {R"(sum(count_over_time({app="nginx"} |~ "\" 500 [0-9]+" [1h])))", 0, 0},
        {R"(sum(count_over_time({app="checkout"} | json | duration_ms > 2990 [1h])))", 0, 0},
        {R"(sum(count_over_time({app="gateway"} | logfmt | level="error" [1h])))", 0, 0},
        {R"(sum by (level) (count_over_time({app="gateway"} | logfmt [1h])))", 0, 0},
        {R"(sum by (level, detected_level) (count_over_time({app="gateway"} | drop __error__ [1m])))", 0, 60'000},
        {R"(sum by (app) (rate({env="bench"}[1m])))", 0, 60'000},
        {R"(sum by (app) (rate({env="bench"} |= "error" [1m])))", 0, 60'000},
        {R"(avg by (host) (avg_over_time({app="checkout"} | json | unwrap duration_ms [5m])))", 0, 300'000},
        {R"(avg_over_time({app="checkout"} | json | unwrap duration_ms [5m]) by (host))", 0, 300'000},
    };
    for (const Wanted& wanted : QUERIES) {
        const auto parsed = logql::parse(wanted.query);
        check(parsed ? Status() : Status(parsed.error()));
        measure(wanted.query, [&]() -> size_t {
            query::Context context("default", {.memory_bytes_max = 1 << 30}, system_clock());
            size_t rows = 0;
            if (const logql::LineQuery* lines = parsed->lines()) {
                const logql::LineRequest request{START_MS * MS_NS, (START_MS + HOUR_MS) * MS_NS, wanted.limit};
                check(logql::find_lines(source, *lines, request, context, [&](const logql::Entry&) { ++rows; }));
                return rows;
            }
            query::Workspace space(context, workers);
            query::Grid grid{.start_ms = START_MS + HOUR_MS};
            if (wanted.step_ms != 0)
                grid = {START_MS + wanted.step_ms, wanted.step_ms, static_cast<size_t>(HOUR_MS / wanted.step_ms)};
            const auto answer = logql::run(source, *parsed->series(), {grid, wanted.step_ms == 0}, space);
            check(answer ? Status() : Status(answer.error()));
            return answer->series.size();
        });
    }
}

void measure_load(size_t bytes) {
    const tests::TempDir dir;
    ManualClock clock(START_MS + HOUR_MS);
    auto store = open(dir, clock);
    tests::MixedLines lines(1);
    const size_t requests = bytes / REQUEST_BYTES;
    double texts = 0;
    double apply_ms = 0;
    double seal_ms = 0;
    for (size_t i = 0; i < requests; ++i) {
        // one after another, each host in its turn
        const auto begin = static_cast<int64_t>(i) * HOUR_MS * MS_NS / static_cast<int64_t>(requests);
        const auto end = static_cast<int64_t>(i + 1) * HOUR_MS * MS_NS / static_cast<int64_t>(requests);
        const auto request = lines.request(i % tests::MixedLines::HOSTS, REQUEST_BYTES, START_MS * MS_NS + begin,
                                           START_MS * MS_NS + end);
        if (i == 0 || i == requests / 2 || i == requests - 1) {
            std::string& text = request->texts.emplace_back(request->lines[100].text);
            request->lines[100].text = text += " NEEDLE1";
        }
        for (const model::LogLines::Line& line : request->lines)
            texts += static_cast<double>(line.text.size());
        double before = cpu_ms();
        check(store->apply(request, i));
        apply_ms += cpu_ms() - before;
        if (store->status().head_bytes < 128 << 20 && i + 1 < requests) continue;
        if (i + 1 == requests) {
            std::printf("%.0f MB of text, of which the newest %.0f MB are in memory:\n", texts / 1e6,
                        static_cast<double>(store->status().head_bytes) / 1e6);
            run_queries(*store);
        }
        before = cpu_ms();
        check(store->seal());
        seal_ms += cpu_ms() - before;
    }
    const auto disk = [&] { return static_cast<double>(store->status().disk_bytes) / texts; };
    std::printf("\nhead %.2f ns a byte of text, seal %.2f ns, %.4f bytes on disk\n", apply_ms * 1e6 / texts,
                seal_ms * 1e6 / texts, disk());
    std::printf("all in files:\n");
    run_queries(*store);
    const double before = cpu_ms();
    check(store->compact());
    std::printf("\nfold %.2f ns a byte of text, %.4f bytes on disk\n", (cpu_ms() - before) * 1e6 / texts, disk());
}

/// Bytes beside those of what zstd makes of all.
struct Parts {
    double blocks = 0;
    double with_index = 0;
};

/// Blocks of a file's lines and their index of words, without what a file of the store has besides.
Parts compare_file(const char* name) {
    std::ifstream in(name, std::ios::binary);
    const std::string all{std::istreambuf_iterator<char>(in), {}};
    std::string packed;
    const auto zstd = static_cast<double>(codec::ZstdWriter(3).append(all, packed));
    model::LogLines lines;
    for (std::string_view rest = all; !rest.empty();) {
        const size_t end = std::min(rest.find('\n'), rest.size() - 1);
        lines.lines.push_back(
            {.time_ns = static_cast<int64_t>(lines.lines.size()) * MS_NS, .text = rest.substr(0, end)});
        rest.remove_prefix(end + 1);
    }
    std::vector<store::LineBlockWriter::Line> refs;
    for (const model::LogLines::Line& line : lines.lines)
        refs.push_back({&lines, &line});
    store::LineBlockWriter writer(1, true);
    store::LineBlockWriter::Output block;
    size_t count = 0;
    size_t blocks = 0;
    size_t filters = 0;
    std::set<std::string> runs;
    size_t text_bytes = store::BLOCK_TEXT_BYTES;
    for (std::span<const store::LineBlockWriter::Line> rest = refs; !rest.empty(); ++count) {
        const auto part = store::LineBlockWriter::split(rest, text_bytes).front();
        rest = rest.subspan(part.size());
        writer.write(part, block);
        text_bytes = store::next_text_bytes(block.summary.text_bytes, block.bytes.size());
        blocks += block.bytes.size();
        filters += block.words.filter.size();
        runs.insert(block.words.letters.begin(), block.words.letters.end());
    }
    std::string letters;  // each with its length and a bit a block
    for (const std::string& run : runs)
        (letters += static_cast<char>(run.size())) += run + '\x1';
    std::string packed_letters;
    const bool is_listed = count >= store::LISTED_BLOCKS_LEAST;
    const size_t letter_bytes = is_listed ? codec::ZstdWriter(3).append(letters, packed_letters) : 0;
    const Parts out{static_cast<double>(blocks) / zstd, static_cast<double>(blocks + filters + letter_bytes) / zstd};
    std::printf("%-40s %6.2f MB, zstd -3 %.4f, blocks %.2f of it, with their index %.2f\n", name,
                static_cast<double>(all.size()) / 1e6, zstd / static_cast<double>(all.size()), out.blocks,
                out.with_index);
    return out;
}

}  // namespace

int main(int argc, char** argv) {
    const std::string_view first = argc > 1 ? argv[1] : "128";
    if (first.find_first_not_of("0123456789") == std::string_view::npos) {
        measure_load(std::strtoull(first.data(), nullptr, 10) << 20);
        return 0;
    }
    Parts sum;
    for (int i = 1; i < argc; ++i) {
        const Parts one = compare_file(argv[i]);
        sum.blocks += one.blocks;
        sum.with_index += one.with_index;
    }
    std::printf("on average: blocks %.3f, with their index %.3f\n", sum.blocks / (argc - 1),
                sum.with_index / (argc - 1));
    return 0;
}
