#include "insight/entity_selectors.h"
#include "insight/log_operations.h"
#include "insight/log_sample.h"
#include "insight/log_statement.h"
#include "insight/wording.h"
#include "query/literal.h"

namespace belfry::insight {
namespace {

constexpr double LOG_STRENGTH_MIN = 0.05;
constexpr size_t LOG_FINDINGS_PER_KIND = 2;
constexpr double WARNING_RELEVANCE = 0.6;
constexpr double FIRST_LOGS_RELEVANCE = 0.3;
constexpr double NEW_PATTERN_RELEVANCE = 0.5;
constexpr double NOTICEABLE_LOG_SHARE = 0.002;   // of the entity's lines
constexpr size_t COMPANION_PATTERNS_MAX = 64;    // the most frequent ones
constexpr double REGULAR_LOG_SHARE = 0.9;        // a statement that fewer requests log depends on their input
constexpr double UNTRACED_LOG_RELEVANCE = 0.33;  // without trace IDs, the traffic mix may have changed
constexpr double LOG_SHORTFALL = 0.6;            // of the usual lines: two statements can share a pattern
constexpr double LOG_DROP_SCORE_MIN = 3;
constexpr double STEADY_LOG_LINES_MIN = 10;  // the first of fewer lines does not show when collection began
constexpr double REWORDED_LOG_RELEVANCE = 0.3;

/// The lines of one pattern in one window.
struct PatternLines {
    struct Request {
        uint64_t id = 0;
        double lines = 0;
    };
    std::vector<Request> requests;  // by ID
    double lines = 0;
    double traced_lines = 0;
    TimeSlots slots;
    int64_t first_ns = INT64_MAX;
    int64_t last_ns = INT64_MIN;

    /// In the order of their requests.
    void add(const EntityLogs::Line& line, PeriodNs window) {
        if (requests.empty() || requests.back().id != line.request) requests.push_back({line.request});
        ++requests.back().lines;
        ++lines;
        if (line.has_trace_id) ++traced_lines;
        slots.set(window.slot_of(line.time_ns));
        first_ns = std::min(first_ns, line.time_ns);
        last_ns = std::max(last_ns, line.time_ns);
    }
    [[nodiscard]] double request_count() const { return static_cast<double>(requests.size()); }
};

struct ComparedPattern {
    std::string text;
    std::string level;
    std::array<PatternLines, 2> windows;

    [[nodiscard]] const PatternLines& before() const { return windows[LOG_BASELINE]; }
    [[nodiscard]] const PatternLines& during() const { return windows[LOG_INCIDENT]; }
    [[nodiscard]] bool is_problem() const { return is_error_log_level(level) || level == "warn"; }
    /// Debug lines come and go with the log level.
    [[nodiscard]] bool is_routine() const { return !is_problem() && level != "debug" && level != "trace"; }
};

/// The most frequent first.
std::vector<ComparedPattern> mine_log_patterns(EntityLogs& logs, const std::array<PeriodNs, 2>& periods) {
    std::vector<ComparedPattern> out;
    std::vector<size_t> pattern_of_kind;
    for (logql::FoundPatterns::Pattern& pattern : logs.patterns.take()) {
        for (const uint32_t kind : pattern.kinds) {
            if (kind >= pattern_of_kind.size()) pattern_of_kind.resize(kind + 1);
            pattern_of_kind[kind] = out.size();
        }
        out.push_back({std::move(pattern.text), std::move(pattern.level)});
    }
    for (const size_t window : {LOG_BASELINE, LOG_INCIDENT}) {
        std::ranges::sort(logs.windows[window].lines, {}, &EntityLogs::Line::request);
        for (const EntityLogs::Line& line : logs.windows[window].lines)
            out[pattern_of_kind[line.kind]].windows[window].add(line, periods[window]);
    }
    return out;
}

/// For each request with `companion`, the lines of `pattern` per line of `companion`.
std::vector<double> lines_per_companion(const PatternLines& pattern, const PatternLines& companion) {
    std::vector<double> out;
    auto same = pattern.requests.begin();
    for (const PatternLines::Request& request : companion.requests) {
        while (same != pattern.requests.end() && same->id < request.id)
            ++same;
        out.push_back(same != pattern.requests.end() && same->id == request.id ? same->lines / request.lines : 0);
    }
    return out;
}

/// The requests that log a companion statement, but lack lines of a pattern that used to come with it.
struct MissingLines {
    Proportion during;
    double strength = 0;
};

double shared_requests(const PatternLines& a, const PatternLines& b) {
    return static_cast<double>(
        std::ranges::count_if(lines_per_companion(a, b), [](double ratio) { return ratio > 0; }));
}

/// A request lacks the pattern if it has at most `shortfall` times the usual lines.
MissingLines find_missing_lines(const ComparedPattern& pattern, const ComparedPattern& companion, double shortfall) {
    if (companion.before().requests.empty() || companion.during().requests.empty() ||
        pattern.before().request_count() < REGULAR_LOG_SHARE * companion.before().request_count())
        return {};
    const bool is_traced = pattern.before().traced_lines > pattern.before().lines / 2;
    std::vector<double> usual = lines_per_companion(pattern.before(), companion.before());
    const auto low =
        usual.begin() + static_cast<ptrdiff_t>((1 - REGULAR_LOG_SHARE) * static_cast<double>(usual.size()));
    std::ranges::nth_element(usual, low);
    if (*low == 0) return {};
    const double limit = is_traced ? shortfall * *low : 0;
    const auto lacking = [&](const std::vector<double>& ratios) {
        return Proportion{
            static_cast<double>(std::ranges::count_if(ratios, [&](double ratio) { return ratio <= limit; })),
            static_cast<double>(ratios.size())};
    };
    const Proportion before = lacking(usual);
    const Proportion during = lacking(lines_per_companion(pattern.during(), companion.during()));
    const double score = proportion_score(before, during) * independent_share(during.count, companion.during().slots);
    return {during, certainty_of_score(score) * skipped_step_relevance(before, during) *
                        (is_traced ? 1 : UNTRACED_LOG_RELEVANCE)};
}

/// Finds the changes in the logs of one entity. All arguments outlive it.
class LogComparison {
  public:
    LogComparison(const CollectorInput& input, const model::EntityRef& ref, EntityLogs& logs, int64_t tenant_first_ns)
        : entities_(input.entities),
          ref_(ref),
          logs_(logs),
          periods_{baseline_period(input.windows), incident_period(input.windows)},
          patterns_(mine_log_patterns(logs, periods_)),
          collected_since_ns_(std::ranges::all_of(patterns_, &ComparedPattern::is_problem) ? tenant_first_ns
                                                                                           : logs.first_ns),
          traffic_growth_(find_traffic_growth()),
          collection_began_(logs.is_new &&
                            std::ranges::count(patterns_, std::string_view("info"), &ComparedPattern::level) > 0) {}

    /// Whether a pattern dropped, and traces can tell if its requests did too.
    [[nodiscard]] bool needs_operations() const {
        return std::ranges::any_of(patterns_, [&](const ComparedPattern& pattern) {
            const Proportion before{pattern.before().traced_lines, minutes_of(pattern, LOG_BASELINE)};
            const Proportion during{pattern.during().lines, minutes_of(pattern, LOG_INCIDENT)};
            return pattern.is_routine() &&
                   std::min(coverage_of(pattern, LOG_BASELINE), coverage_of(pattern, LOG_INCIDENT)) >= 1 &&
                   during.value() < before.value() / 2 && rate_score(during, before) > LOG_DROP_SCORE_MIN;
        });
    }

    /// A statement that is the only one of its operation has no companion, so spans take that role.
    void find_silent_operations(LoggedOperations& operations) {
        ComparedPattern any_line;
        for (const size_t window : {LOG_BASELINE, LOG_INCIDENT})
            for (const EntityLogs::Line& line : logs_.windows[window].lines)
                if (line.has_trace_id) any_line.windows[window].add(line, periods_[window]);
        for (auto& [name, requests] : operations) {
            ComparedPattern operation{.text = name};
            for (const size_t window : {LOG_BASELINE, LOG_INCIDENT}) {
                std::ranges::sort(requests[window], {}, &EntityLogs::Line::request);
                for (const EntityLogs::Line& request : requests[window])
                    if (request.time_ns <= any_line.during().last_ns)  // later lines may not have arrived
                        operation.windows[window].add(request, periods_[window]);
            }
            add_silent_operation(operation, find_missing_lines(any_line, operation, 0));
        }
    }

    void run(Findings& out) {
        for (const ComparedPattern& pattern : patterns_)
            find_surge(pattern);
        const auto frequent = std::span(patterns_).first(std::min(patterns_.size(), COMPANION_PATTERNS_MAX));
        for (const ComparedPattern& pattern : frequent)
            if (pattern.is_routine()) find_stop(pattern, frequent);
        std::ranges::stable_sort(found_, std::greater<>(), [](const auto& one) { return one.first.strength; });
        std::map<FindingKind, size_t> counts;
        for (auto& [finding, pattern] : found_) {
            if (++counts[finding.kind] > LOG_FINDINGS_PER_KIND) continue;
            finding.evidence = {{.language = "logql", .query = query_of(*pattern)}};
            out.all.push_back(std::move(finding));
        }
    }

  private:
    /// The minutes that the sampled lines of a pattern stand for, without the time before collection began.
    [[nodiscard]] double minutes_of(const ComparedPattern& pattern, size_t window) const {
        PeriodNs period = periods_[window];
        if (logs_.windows[window].stored_lines >= STEADY_LOG_LINES_MIN && period.contains(collected_since_ns_) &&
            (window == LOG_BASELINE || logs_.is_new))
            period.from_ns = collected_since_ns_;
        return coverage_of(pattern, window) * static_cast<double>(period.length_ns()) / 60e9;
    }
    [[nodiscard]] double coverage_of(const ComparedPattern& pattern, size_t window) const {
        return is_error_log_level(pattern.level) ? logs_.windows[window].error_coverage
                                                 : logs_.windows[window].other_coverage;
    }
    [[nodiscard]] double per_minute(const ComparedPattern& pattern, size_t window) const {
        return Proportion{pattern.windows[window].lines, minutes_of(pattern, window)}.value();
    }

    /// How much more often the entity logs its routine statements; at least 1.
    [[nodiscard]] double find_traffic_growth() const {
        Proportion growth;
        for (const ComparedPattern& pattern : patterns_) {
            if (pattern.is_problem() || pattern.before().slots.count() < TIME_SLOT_COUNT / 8) continue;
            growth.count += per_minute(pattern, LOG_INCIDENT);
            growth.total += per_minute(pattern, LOG_BASELINE);
        }
        return std::max(1.0, growth.value());
    }

    [[nodiscard]] std::string query_of(const ComparedPattern& pattern) const {
        std::string out = entity_selectors(entities_, ref_).logs + log_pattern_filters(pattern.text);
        if (pattern.is_problem())
            query::append_quoted(out.append(" | ").append(model::LEVEL_LABEL).append("="), pattern.level);
        return out;
    }

    /// From 0.5 for a burst that is over, to 1 for a pattern that continues.
    [[nodiscard]] double persistence_of(const ComparedPattern& pattern) const {
        if (coverage_of(pattern, LOG_INCIDENT) < 1) return 1;
        const PatternLines& lines = pattern.during();
        return std::min(1.0, 0.5 + static_cast<double>(lines.last_ns - lines.first_ns) /
                                       static_cast<double>(periods_[LOG_INCIDENT].to_ns - lines.first_ns));
    }

    void find_surge(const ComparedPattern& pattern) {
        const PatternLines& lines = pattern.during();
        const Proportion before{pattern.before().lines, minutes_of(pattern, LOG_BASELINE) / traffic_growth_};
        const Proportion during{lines.lines, minutes_of(pattern, LOG_INCIDENT)};
        double score = rate_score(before, during);
        if (score <= 0 || (!pattern.is_problem() && logs_.windows[LOG_BASELINE].lines.empty())) return;
        score *= lines.request_count() / lines.lines * independent_share(lines.request_count(), lines.slots);
        const double added = (during.value() - before.value()) * during.total / coverage_of(pattern, LOG_INCIDENT);
        const double share = added / std::max(added, logs_.windows[LOG_INCIDENT].stored_lines);
        double relevance = (during.value() - before.value()) / (during.value() + 2 * before.value());
        relevance *= persistence_of(pattern) * (1 + share / (share + NOTICEABLE_LOG_SHARE)) / 2;
        if (!is_error_log_level(pattern.level))
            relevance *= pattern.is_problem() ? WARNING_RELEVANCE : NEW_PATTERN_RELEVANCE;
        if (collection_began_) relevance *= FIRST_LOGS_RELEVANCE;
        const double strength = certainty_of_score(score) * relevance;
        if (strength < LOG_STRENGTH_MIN) return;
        const bool is_onset_known = before.count == 0 && coverage_of(pattern, LOG_INCIDENT) >= 1;
        found_.emplace_back(
            Finding{.kind = pattern.is_problem() ? FindingKind::error_logs : FindingKind::new_logs,
                    .entity = ref_,
                    .strength = strength,
                    .effect = added,
                    .onset_ms = is_onset_known ? lines.first_ns / 1'000'000 : 0,
                    .summary = fmt::format(
                        "{} logs \"{}\" {}{} times per minute, up from {}", ref_.name,
                        log_pattern_excerpt(pattern.text), coverage_of(pattern, LOG_INCIDENT) < 1 ? "about " : "",
                        format_amount(during.value()), format_amount(per_minute(pattern, LOG_BASELINE)))},
            &pattern);
    }

    /// Whether new, harmless patterns have taken the place of the missing lines, as after a release.
    [[nodiscard]] bool is_reworded(const ComparedPattern& companion, double missing_requests) const {
        double replaced = 0;
        for (const ComparedPattern& pattern :
             std::span(patterns_).first(std::min(patterns_.size(), 2 * COMPANION_PATTERNS_MAX)))
            if (!pattern.is_problem() && pattern.before().lines == 0)
                replaced += shared_requests(companion.during(), pattern.during());
        return replaced >= REGULAR_LOG_SHARE * missing_requests;
    }

    /// A companion that continues shows that the operation still runs, whatever the traffic mix.
    void find_stop(const ComparedPattern& pattern, std::span<const ComparedPattern> companions) {
        MissingLines best;
        const ComparedPattern* best_companion = nullptr;
        for (const ComparedPattern& companion : companions) {
            if (&companion == &pattern || companion.is_problem()) continue;
            const MissingLines missing = find_missing_lines(pattern, companion, LOG_SHORTFALL);
            if (missing.strength <= best.strength) continue;
            best = missing;
            best_companion = &companion;
        }
        if (best_companion == nullptr || best.strength < LOG_STRENGTH_MIN) return;
        if (is_reworded(*best_companion, best.during.count)) best.strength *= REWORDED_LOG_RELEVANCE;
        const std::string excerpt = log_pattern_excerpt(pattern.text);
        found_.emplace_back(
            Finding{.kind = FindingKind::missing_logs,
                    .entity = ref_,
                    .strength = best.strength,
                    .effect = best.during.count / coverage_of(pattern, LOG_INCIDENT),
                    .summary = pattern.during().lines == 0
                                   ? fmt::format("{} stopped logging \"{}\", while related log lines continue",
                                                 ref_.name, excerpt)
                                   : fmt::format("{} omits the usual log line \"{}\" {} of the time", ref_.name,
                                                 excerpt, format_percent(best.during.value()))},
            &pattern);
    }

    void add_silent_operation(const ComparedPattern& operation, const MissingLines& missing) {
        if (missing.strength < LOG_STRENGTH_MIN) return;
        const ComparedPattern& usual = *std::ranges::max_element(patterns_, {}, [&](const ComparedPattern& pattern) {
            return shared_requests(operation.before(), pattern.before());
        });
        if (!usual.is_routine()) return;
        found_.emplace_back(Finding{.kind = FindingKind::missing_logs,
                                    .entity = ref_,
                                    .strength = missing.strength,
                                    .effect = missing.during.count,
                                    .summary = fmt::format("{} no longer logs \"{}\" in {} of {} requests", ref_.name,
                                                           log_pattern_excerpt(usual.text),
                                                           format_percent(missing.during.value()), operation.text)},
                            &usual);
    }

    const entity::Snapshot& entities_;
    const model::EntityRef& ref_;
    const EntityLogs& logs_;
    const std::array<PeriodNs, 2> periods_;
    const std::vector<ComparedPattern> patterns_;
    const int64_t collected_since_ns_;  // an entity that logs only problems was silent, not absent
    const double traffic_growth_;
    const bool collection_began_;  // as opposed to a service that logs only when something is wrong
    std::vector<std::pair<Finding, const ComparedPattern*>> found_;
};

}  // namespace

Status collect_logs_within(const CollectorInput& input, query::Context& context, LogReadLimits limits, Findings& out) {
    auto sample = TRY(read_log_sample(input, context, limits, out.not_examined));
    std::optional<std::map<model::EntityRef, LoggedOperations>> operations;
    int64_t first_ns = INT64_MAX;
    for (const auto& [ref, logs] : sample)
        first_ns = std::min(first_ns, logs.first_ns);
    for (auto& [ref, logs] : sample) {
        TRY(context.check());
        if (logs.patterns.others() > 0) {
            out.not_examined.push_back(
                {"logs", fmt::format("The logs of {} have too many patterns to compare", ref.name)});
            continue;
        }
        LogComparison comparison(input, ref, logs, first_ns);
        if (comparison.needs_operations()) {
            if (!operations) operations = read_logged_operations(input, context, out.not_examined);
            comparison.find_silent_operations((*operations)[ref]);
        }
        comparison.run(out);
    }
    return {};
}

Status collect_logs(const CollectorInput& input, query::Context& context, Findings& out) {
    return collect_logs_within(input, context, {}, out);
}

}  // namespace belfry::insight
