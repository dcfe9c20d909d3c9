#include "query/vector/cached_range.h"

#include "query/result_cache.h"
#include "query/stats.h"

namespace belfry::query {

struct CachedRange {
    model::Revision revision;  // from before the evaluation
    Grid grid;
    RangeResult result;
};

namespace {

/// Each evaluation selects its series and reads a whole window before its first step.
constexpr size_t EVALUATIONS_MAX = 3;

/// The steps [first, end) of a query.
struct StepRun {
    size_t first = 0;
    size_t end = 0;
};

size_t steps_before(const Grid& grid, int64_t time_ms) {
    if (time_ms <= grid.start_ms) return 0;
    return time_ms > grid.end_ms() ? grid.count : static_cast<size_t>((time_ms - grid.start_ms - 1) / grid.step_ms) + 1;
}

/// Ascending. The last step is always among them, so that the source can still fail the query or warn.
std::vector<StepRun> outdated_steps(const CacheableQuery& query,
                                    const Grid& cached,
                                    const model::DataChanges& changes) {
    constexpr int64_t FAR_MS = INT64_MAX / 2;
    const Grid& grid = query.grid;
    std::vector<StepRun> all = {{0, steps_before(grid, cached.start_ms)},
                                {std::min(steps_before(grid, cached.end_ms() + 1), grid.count - 1), grid.count}};
    for (const model::TimeRange& range : changes.ranges)
        all.push_back({steps_before(grid, std::max(range.from_ms, -FAR_MS) - query.reach.after_ms),
                       steps_before(grid, std::min(range.to_ms, FAR_MS) + query.reach.before_ms)});
    std::ranges::sort(all, {}, &StepRun::first);
    std::vector<StepRun> out;
    for (const StepRun& run : all) {
        if (run.first >= run.end) continue;
        if (!out.empty() && run.first <= out.back().end)
            out.back().end = std::max(out.back().end, run.end);
        else
            out.push_back(run);
    }
    while (out.size() > EVALUATIONS_MAX) {
        auto closest = out.begin();
        for (auto run = out.begin(); run + 1 != out.end(); ++run)
            if (run[1].first - run->end < closest[1].first - closest->end) closest = run;
        closest->end = closest[1].end;
        out.erase(closest + 1);
    }
    return out;
}

/// Joins parts of results in the order of time.
class ResultSplicer {
  public:
    explicit ResultSplicer(const Grid& grid) : grid_(grid) {}

    void append(const RangeResult& part, StepRun steps) {
        if (steps.first >= steps.end) return;
        const int64_t after_ms = grid_.at(steps.first) - grid_.step_ms;
        const int64_t last_ms = grid_.at(steps.end - 1);
        for (const ResultSeries& one : part.series) {
            const model::SampleColumns& from = one.samples;
            const auto begin = std::ranges::upper_bound(from.times_ms, after_ms) - from.times_ms.begin();
            const auto end = std::ranges::upper_bound(from.times_ms, last_ms) - from.times_ms.begin();
            if (begin == end) continue;
            const auto place = places_.try_emplace(one.labels.bytes(), out_.series.size());
            if (place.second) out_.series.push_back({.labels = one.labels});
            model::SampleColumns& to = out_.series[place.first->second].samples;
            if (!from.histograms.empty()) {
                to.histograms.resize(to.size());
                to.histograms.insert(to.histograms.end(), from.histograms.begin() + begin,
                                     from.histograms.begin() + end);
            }
            to.times_ms.insert(to.times_ms.end(), from.times_ms.begin() + begin, from.times_ms.begin() + end);
            to.values.insert(to.values.end(), from.values.begin() + begin, from.values.begin() + end);
            if (!to.histograms.empty()) to.histograms.resize(to.size());
        }
        for (const RangeResult::Attachment& one : part.attachments)
            if (one.time_ms > after_ms && one.time_ms <= last_ms) out_.attachments.push_back(one);
    }

    RangeResult finish() {
        sort_by_labels(out_.series);
        return std::move(out_);
    }

  private:
    const Grid& grid_;
    RangeResult out_;
    std::unordered_map<std::string, size_t> places_;  // in the series, by labels
};

uint64_t cached_bytes(const RangeResult& result) {
    uint64_t bytes = 0;
    for (const ResultSeries& one : result.series) {
        bytes += 2 * sizeof one + one.labels.bytes().size() + one.samples.size() * sizeof(model::Sample);
        for (const auto& histogram : one.samples.histograms)
            bytes += sizeof histogram + (histogram ? histogram->memory_bytes() : 0);
    }
    for (const RangeResult::Attachment& one : result.attachments)
        bytes += sizeof one + one.bytes;
    for (const std::string& info : result.infos)
        bytes += sizeof(std::string) + info.size();
    return bytes;
}

/// None if the whole range has to be evaluated.
Result<std::optional<RangeResult>> refresh(Context& context,
                                           const CacheableQuery& query,
                                           const CachedRange& cached,
                                           const model::DataChanges& changes) {
    using Refreshed = std::optional<RangeResult>;
    const Grid& grid = query.grid;
    if ((grid.start_ms - cached.grid.start_ms) % grid.step_ms != 0) return Refreshed();
    const std::vector<StepRun> runs = outdated_steps(query, cached.grid, changes);
    size_t evaluated = 0;
    for (const StepRun& run : runs)
        evaluated += run.end - run.first;
    if (evaluated == grid.count) return Refreshed();
    ResultSplicer splicer(grid);
    std::set<std::string> infos;
    size_t next = 0;
    for (const StepRun& run : runs) {
        // The parts select the same series, which must count only once against the limits.
        const uint64_t series = context.series();
        const uint64_t memory_bytes = context.memory_bytes();
        const RangeResult part = TRY(query.evaluate({grid.at(run.first), grid.step_ms, run.end - run.first}));
        infos.insert(part.infos.begin(), part.infos.end());
        const bool is_last = run.end == grid.count;
        // Annotations do not say which steps they are about, so the cached ones hold only if they recur.
        const auto recurs = [&](const std::string& info) { return infos.contains(info); };
        const bool is_usable = part.warnings.empty() && (!is_last || std::ranges::all_of(cached.result.infos, recurs));
        context.release_memory(context.memory_bytes() - memory_bytes);
        if (!is_last || !is_usable) context.release_series(context.series() - series);
        if (!is_usable) return Refreshed();
        splicer.append(cached.result, {std::exchange(next, run.end), run.first});
        splicer.append(part, run);
    }
    RangeResult out = splicer.finish();
    out.infos.assign(infos.begin(), infos.end());
    for (const ResultSeries& series : out.series)
        TRY(context.charge_memory(answer_bytes(series)));
    stats::cache_evaluated_steps.add(evaluated);
    stats::cache_reused_steps.add(grid.count - evaluated);
    return Refreshed(std::move(out));
}

}  // namespace

Result<RangeResult> evaluate_cached(Context& context, const CacheableQuery& query) {
    ResultCache* const cache = context.result_cache();
    // A refresh can read a long window twice, so it could exceed a sample limit that the whole query meets.
    if (cache == nullptr || query.grid.count == 1 || context.limits().samples_max != 0)
        return query.evaluate(query.grid);
    std::string key =
        fmt::format("{} {} {} {}", context.tenant().size(), context.tenant(), query.grid.step_ms, query.key);
    const std::shared_ptr<const CachedRange> cached = cache->find(key);
    model::DataChanges changes =
        TRY(query.source.changes_since(context, cached ? cached->revision : model::Revision()));
    const auto is_degraded = [&] { return context.warnings() && !context.warnings()->peek().empty(); };
    if (changes.revision.empty() || is_degraded()) return query.evaluate(query.grid);
    std::optional<RangeResult> result;
    if (cached) result = TRY(refresh(context, query, *cached, changes));
    if (!result) {
        result = TRY(query.evaluate(query.grid));
        stats::cache_evaluated_steps.add(query.grid.count);
    }
    if (const uint64_t bytes = cached_bytes(*result);
        cache->admits(bytes) && result->warnings.empty() && !is_degraded())
        cache->put(std::move(key),
                   std::make_shared<const CachedRange>(CachedRange{std::move(changes.revision), query.grid, *result}),
                   bytes);
    return *std::move(result);
}

}  // namespace belfry::query
