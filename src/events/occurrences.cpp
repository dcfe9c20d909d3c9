#include "events/occurrences.h"

#include "base/hash.h"
#include "model/span_meaning.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <tuple>

namespace belfry::events {
namespace {

constexpr int64_t OCCURRENCE_WINDOW_MS = 300'000;  // the retry period of an OpenTelemetry Collector
constexpr size_t WINDOW_ENTRIES_MAX = 150'000;     // three for each occurrence; about 25 MB
constexpr size_t REPORTS_KEPT_MAX = 16;
constexpr size_t CANDIDATES_MAX = 256;
constexpr size_t SAVED_KEYS_MAX = 2'000;
constexpr int64_t CHANNEL_DISTANCE_NS = 2'000'000'000;  // log files may have whole seconds, or the time of reading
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

bool has_span_context(const Report& report) {
    return is_traced(report) && report.span_id != model::SpanId{};
}

uint64_t report_span_key(const Report& report) {
    return hash64({reinterpret_cast<const char*>(report.span_id.data()), report.span_id.size()},
                  hash64(report.origin->service().name, hash64(report.origin->tenant)));
}

uint64_t report_kind_key(uint64_t key, ReportChannel channel, bool has_trace) {
    return key + 2 * static_cast<uint64_t>(channel) + (has_trace ? 1U : 0U);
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

bool matches_by_identity(const Report& report, const Occurrence& occurrence) {
    bool has_identity = false;
    bool has_conflict = false;
    for (const Report& other : occurrence.reports) {
        if (other.identity != report.identity) continue;
        if (is_retry_of(report, other)) return true;
        has_identity = true;
        has_conflict |= !may_be_one_occurrence(report, other);
    }
    return has_identity && !has_conflict;
}

bool mentions_type_of(const Exception& a, const Exception& b) {
    const std::string_view type = model::unqualified_type(b.type);
    return a.type.ends_with(type) || a.stacktrace.find(type) != std::string::npos;
}

/// Pairs the channels of one span, whichever message or exception of a chain the parser chose in each.
/// The raw text must relate them, because a span may log one exception and fail with another.
bool matches_by_span(const Report& report, const Occurrence& occurrence) {
    bool is_related = false;
    for (const Report& other : occurrence.reports) {
        if (other.channel == report.channel || !may_be_one_occurrence(report, other)) return false;
        is_related |= mentions_type_of(*report.exception, *other.exception) ||
                      mentions_type_of(*other.exception, *report.exception);
    }
    return is_related;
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
                                                           int64_t distance_ns_max,
                                                           Matcher matches) const {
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
        if (matches(report, *entry->second)) return entry->second;
    }
    return nullptr;
}

// An occurrence is indexed by its trace, its spans, and the kind of its first report. Without a trace on both sides,
// only reports of different channels can match, so a flood on one channel searches nothing.
std::shared_ptr<Occurrence> OccurrenceWindow::find(const Report& report) const {
    const bool traced = is_traced(report);
    std::shared_ptr<Occurrence> found =
        traced ? find_nearest(trace_key(report), report, INT64_MAX, matches_by_identity) : nullptr;
    if (!found && has_span_context(report))
        found = find_nearest(report_span_key(report), report, CHANNEL_DISTANCE_NS, matches_by_span);
    const uint64_t key = occurrence_key(report);
    for (const ReportChannel other : {ReportChannel::span, ReportChannel::log_attributes, ReportChannel::log_text})
        for (const bool has_trace : {true, false}) {
            const uint64_t kind = report_kind_key(key, other, has_trace);
            if (!found && other != report.channel && kinds_[kind % kinds_.size()] && !(traced && has_trace))
                found = find_nearest(kind, report, CHANNEL_DISTANCE_NS, matches_by_identity);
        }
    return found;
}

void OccurrenceWindow::insert(const Report& report, const std::shared_ptr<Occurrence>& occurrence, int64_t now_ms) {
    const auto index = [&](uint64_t key) {
        by_arrival_.emplace_back(now_ms, index_.emplace(std::pair(key, report.time_ns), occurrence));
    };
    bool needs_kind = true;
    bool needs_trace = is_traced(report);
    bool needs_span = has_span_context(report);
    for (const Report& other : occurrence->reports) {
        needs_kind &= other.identity != report.identity;
        needs_trace &= other.identity != report.identity || !is_traced(other);
        needs_span &= other.span_id != report.span_id;
    }
    if (needs_kind) {
        const uint64_t kind = report_kind_key(occurrence_key(report), report.channel, is_traced(report));
        index(kind);
        kinds_.set(kind % kinds_.size());
    }
    if (needs_trace) {
        index(trace_key(report));
        occurrence->is_counted |= restored_.erase(trace_key(report)) > 0;
    }
    if (needs_span) index(report_span_key(report));
    if (occurrence->reports.size() == REPORTS_KEPT_MAX) occurrence->reports.pop_back();
    occurrence->reports.push_back(report);
    expire(now_ms);
}

std::pair<std::shared_ptr<Occurrence>, bool> OccurrenceWindow::add(const Report& report, int64_t now_ms) {
    std::shared_ptr<Occurrence> found = find(report);
    const bool is_new = !found;
    if (is_new) found = std::make_shared<Occurrence>();
    insert(report, found, now_ms);
    const auto conflicts = [&](const Report& other) {
        return other.channel == report.channel && other.identity != report.identity;
    };
    if (std::none_of(found->reports.begin(), found->reports.end(), conflicts)) return {found, is_new};

    // One channel has reported both identities, so the span paired two different exceptions.
    const auto separated = std::make_shared<Occurrence>();
    const auto is_separate = [kept = found->reports.front().identity](const Report& other) {
        return other.identity != kept;
    };
    for (const Report& other : found->reports)
        if (is_separate(other)) insert(other, separated, now_ms);
    std::erase_if(found->reports, is_separate);
    return {separated, true};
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
