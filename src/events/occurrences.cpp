#include "events/occurrences.h"

#include "base/hash.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <tuple>

namespace belfry::events {
namespace {

constexpr int64_t OCCURRENCE_WINDOW_MS = 300'000;  // the retry period of an OpenTelemetry Collector
constexpr size_t WINDOW_ENTRIES_MAX = 100'000;     // two for each occurrence; about 20 MB
constexpr size_t REPORTS_KEPT_MAX = 16;
constexpr size_t CANDIDATES_MAX = 256;
constexpr size_t SAVED_KEYS_MAX = 2'000;
constexpr int64_t UNTRACED_DISTANCE_NS = 2'000'000'000;  // log files may have whole seconds, or the time of reading
constexpr int64_t RETHROW_NS = 100'000'000;

bool is_traced(const Report& report) {
    return report.trace_id != model::TraceId{};
}

uint64_t occurrence_key(const Report& report) {
    return hash64(report.origin->service().name, hash64(report.origin->tenant, report.identity));
}

uint64_t trace_key(const Report& report) {
    return hash64({reinterpret_cast<const char*>(report.trace_id.data()), report.trace_id.size()},
                  occurrence_key(report));
}

/// The spans between the two may not have recorded the exception, so their times decide.
bool is_nested_in(const Report& inner, const Report& outer) {
    return inner.parent_id == outer.span_id ||
           (inner.parent_id != outer.parent_id && inner.start_ns >= outer.start_ns && inner.end_ns <= outer.end_ns);
}

bool is_retry_of(const Report& a, const Report& b) {
    return is_traced(a) && std::tie(a.channel, a.trace_id, a.span_id, a.time_ns, a.text_hash) ==
                               std::tie(b.channel, b.trace_id, b.span_id, b.time_ns, b.text_hash);
}

bool may_be_one_occurrence(const Report& a, const Report& b) {
    const auto differ = [](const std::string& x, const std::string& y) { return !x.empty() && !y.empty() && x != y; };
    if (is_traced(a) && is_traced(b) && a.trace_id != b.trace_id) return false;
    if (differ(a.origin->service().environment, b.origin->service().environment) ||
        differ(a.origin->service().name_space, b.origin->service().name_space))
        return false;
    if (a.channel != b.channel) return true;
    if (!is_traced(a) || !is_traced(b)) return false;
    if (a.channel == ReportChannel::span && a.span_id != b.span_id) return is_nested_in(a, b) || is_nested_in(b, a);
    // A handler recorded it and raised it again. A loop that fails repeatedly has the same frames each time.
    return a.exception->frames != b.exception->frames && std::abs(a.time_ns - b.time_ns) < RETHROW_NS;
}

}  // namespace

Report Occurrence::merged() const {
    Report out = *std::min_element(reports.begin(), reports.end(), [](const Report& a, const Report& b) {
        return std::tie(a.channel, a.time_ns) < std::tie(b.channel, b.time_ns);
    });
    for (const Report& report : reports)
        if (report.exception->frames > out.exception->frames) out.exception = report.exception;
    return out;
}

std::shared_ptr<Occurrence> OccurrenceWindow::find_nearest(uint64_t key,
                                                           const Report& report,
                                                           int64_t distance_ns_max) const {
    const auto distance_ns = [&](Index::const_iterator entry) {
        return entry == index_.end() || entry->first.first != key ? INT64_MAX
                                                                  : std::abs(entry->first.second - report.time_ns);
    };
    const auto before = [&](Index::const_iterator entry) {
        return entry == index_.begin() ? index_.end() : std::prev(entry);
    };
    auto later = index_.lower_bound({key, report.time_ns});
    auto earlier = before(later);
    for (size_t i = 0; i < CANDIDATES_MAX && std::min(distance_ns(earlier), distance_ns(later)) < distance_ns_max;
         ++i) {
        const auto entry =
            distance_ns(earlier) < distance_ns(later) ? std::exchange(earlier, before(earlier)) : later++;
        const std::vector<Report>& known = entry->second->reports;
        if (std::all_of(known.begin(), known.end(),
                        [&](const Report& other) { return may_be_one_occurrence(report, other); }) ||
            std::any_of(known.begin(), known.end(), [&](const Report& other) { return is_retry_of(report, other); }))
            return entry->second;
    }
    return nullptr;
}

// An occurrence is indexed by its trace, and by the kind of its first report. Without a trace on both sides, only
// reports of different channels can match, so a flood on one channel searches nothing.
std::pair<std::shared_ptr<Occurrence>, bool> OccurrenceWindow::add(const Report& report, int64_t now_ms) {
    const auto kind_key = [key = occurrence_key(report)](ReportChannel channel, bool has_trace) {
        return key + 2 * static_cast<uint64_t>(channel) + (has_trace ? 1U : 0U);
    };
    const bool traced = is_traced(report);
    std::shared_ptr<Occurrence> found = traced ? find_nearest(trace_key(report), report, INT64_MAX) : nullptr;
    const bool needs_trace_entry = traced && !found;
    for (const ReportChannel other : {ReportChannel::span, ReportChannel::log_attributes, ReportChannel::log_text})
        for (const bool has_trace : {true, false})
            if (!found && other != report.channel && kinds_[kind_key(other, has_trace) % kinds_.size()] &&
                !(traced && has_trace))
                found = find_nearest(kind_key(other, has_trace), report, UNTRACED_DISTANCE_NS);

    const auto index = [&](uint64_t key) {
        by_arrival_.emplace_back(now_ms, index_.emplace(std::pair(key, report.time_ns), found));
    };
    const bool is_new = !found;
    if (is_new) {
        found = std::make_shared<Occurrence>();
        index(kind_key(report.channel, traced));
        kinds_.set(kind_key(report.channel, traced) % kinds_.size());
    }
    if (needs_trace_entry) {
        index(trace_key(report));
        found->is_counted |= restored_.erase(trace_key(report)) > 0;
    }
    if (found->reports.size() == REPORTS_KEPT_MAX) found->reports.pop_back();
    found->reports.push_back(report);
    expire(now_ms);
    return {found, is_new};
}

void OccurrenceWindow::expire(int64_t now_ms) {
    while (!by_arrival_.empty() &&
           (by_arrival_.size() > WINDOW_ENTRIES_MAX || by_arrival_.front().first < now_ms - OCCURRENCE_WINDOW_MS)) {
        index_.erase(by_arrival_.front().second);
        by_arrival_.pop_front();
        if (by_arrival_.empty()) kinds_.reset();
    }
}

std::vector<uint64_t> OccurrenceWindow::newest_keys() const {
    std::set<uint64_t> out;
    for (auto entry = by_arrival_.rbegin(); entry != by_arrival_.rend() && out.size() < SAVED_KEYS_MAX; ++entry)
        for (const Report& report : entry->second->second->reports)
            if (is_traced(report)) out.insert(trace_key(report));
    return {out.begin(), out.end()};
}

}  // namespace belfry::events
