#include "insight/trace_collector.h"

#include "base/plural.h"
#include "insight/span_attributes.h"
#include "insight/trace_sample.h"
#include "insight/wording.h"

namespace belfry::insight {
namespace {

constexpr double SMALL_SERVICE_REQUESTS = 20;  // in the sample
// The searches in the gaps of a sample, relative to that sample.
constexpr int64_t GAP_TIME_FACTOR = 8;
constexpr uint64_t GAP_SPANS_DIVISOR = 10;
constexpr size_t SMALL_SERVICE_SEARCHES_MAX = 8;
constexpr size_t ATTRIBUTE_SEARCHES_MAX = 3;
constexpr double ATTRIBUTE_SEARCH_STRENGTH_MIN = 0.3;

/// The ends of `periods`, which together take at most `total_ns`.
std::vector<PeriodNs> ends_of_periods(std::vector<PeriodNs> periods, int64_t total_ns) {
    for (PeriodNs& period : periods)
        period.from_ns = period.to_ns - std::min(period.length_ns(), total_ns / std::ssize(periods));
    return periods;
}

/// Fills the profile of one window. All arguments outlive it.
class TraceWindowReader {
  public:
    TraceWindowReader(const query::TraceSource& source,
                      query::Context& context,
                      TraceProfile& profile,
                      uint64_t spans_max)
        : source_(source), context_(context), profile_(profile), spans_max_(spans_max) {}

    /// Searches the gaps for failures if the sample covers less than `failures_ns`.
    [[nodiscard]] Status read(int64_t failures_ns) {
        const TraceSample sample{profile_.window(), trace_slices(profile_.window()), spans_max_,
                                 TraceRequests::needs()};
        coverage_ = TRY(read_trace_sample(source_, context_, sample, [&](const auto& trace) { profile_.add(trace); }));
        failures_ns_ = coverage_.read_ns;
        if (is_sampled()) TRY(read_small_services());
        if (is_sampled() && coverage_.read_ns < failures_ns) TRY(read_failures());
        profile_.finish();
        return {};
    }

    [[nodiscard]] bool is_sampled() const { return !coverage_.gaps.empty(); }
    /// How much time a search with conditions may cover.
    [[nodiscard]] int64_t search_ns() const {
        return std::min(coverage_.read_ns, INT64_MAX / GAP_TIME_FACTOR) * GAP_TIME_FACTOR;
    }

    void add_omissions(std::string_view window, Findings& out) const {
        const auto share = [&](int64_t ns) {
            return format_percent(static_cast<double>(ns) / static_cast<double>(profile_.window().length_ns()));
        };
        if (is_sampled())
            out.not_examined.push_back(
                {"traces", fmt::format("Traces were sampled: {} of the {} was read{}", share(coverage_.read_ns), window,
                                       failures_ns_ > coverage_.read_ns
                                           ? ", and " + share(failures_ns_) + " was searched for errors"
                                           : "")});
        if (skipped_services_ > 0)
            out.not_examined.push_back({"traces", fmt::format("The sample of the {} has too few requests of {}", window,
                                                              plural(skipped_services_, "service"))});
        if (profile_.is_full())
            out.not_examined.push_back(
                {"traces", fmt::format("Only {} distinct operations and calls of the {} were compared",
                                       TraceProfile::ENTRIES_MAX, window)});
    }

  private:
    [[nodiscard]] Result<TraceCoverage> search_gaps(const model::SpanCondition& condition,
                                                    const query::TraceSource::Visit& visit) {
        return read_trace_sample(source_, context_,
                                 {profile_.window(),
                                  ends_of_periods(coverage_.gaps, search_ns()),
                                  spans_max_ / GAP_SPANS_DIVISOR,
                                  TraceRequests::needs(),
                                  {condition}},
                                 visit);
    }

    [[nodiscard]] Status read_small_services() {
        std::map<std::string_view, double> requests;
        for (const auto& [id, operation] : profile_.operations())
            requests[operation.service->ref.name] += operation.outcomes.total;
        auto services = TRY(source_.services(context_, profile_.window().from_ns, profile_.window().to_ns));
        std::erase_if(services, [&](const query::TraceSource::Seen& service) {
            const auto seen = requests.find(service.name);
            return seen != requests.end() && seen->second >= SMALL_SERVICE_REQUESTS;
        });
        skipped_services_ = services.size() - std::min(services.size(), SMALL_SERVICE_SEARCHES_MAX);
        services.resize(services.size() - skipped_services_);
        for (const query::TraceSource::Seen& service : services)
            TRY(search_gaps(service_condition(service.name),
                            [&](const auto& trace) { profile_.add_service(trace, service.name); }));
        return {};
    }

    [[nodiscard]] Status read_failures() {
        const model::SpanCondition failed{
            .field = model::SpanField::status,
            .value = {.kind = model::ValueKind::integer, .integer = static_cast<int64_t>(model::SpanStatus::error)}};
        failures_ns_ += TRY(search_gaps(failed, [&](const auto& trace) { profile_.add_failures(trace); })).read_ns;
        profile_.scale_totals(static_cast<double>(failures_ns_) / static_cast<double>(coverage_.read_ns));
        return {};
    }

    const query::TraceSource& source_;
    query::Context& context_;
    TraceProfile& profile_;
    const uint64_t spans_max_;
    TraceCoverage coverage_;
    int64_t failures_ns_ = 0;
    size_t skipped_services_ = 0;
};

Status add_attribute_findings(const CollectorInput& input,
                              query::Context& context,
                              const std::vector<TraceChange>& changes,
                              int64_t search_ns,
                              Findings& out) {
    const std::vector<PeriodNs> slices = ends_of_periods(trace_slices(incident_period(input.windows)), search_ns);
    size_t count = 0;
    for (const TraceChange& change : changes) {
        if (change.bad_requests.empty() || change.finding.strength < ATTRIBUTE_SEARCH_STRENGTH_MIN) continue;
        if (++count <= ATTRIBUTE_SEARCHES_MAX) TRY(find_span_attributes(input, context, change, slices, out));
    }
    if (count > ATTRIBUTE_SEARCHES_MAX)
        out.not_examined.push_back(
            {"traces", fmt::format("Span attributes were compared for the {} strongest of {} findings",
                                   ATTRIBUTE_SEARCHES_MAX, count)});
    return {};
}

}  // namespace

Status collect_traces_within(const CollectorInput& input,
                             query::Context& context,
                             TraceReadLimits limits,
                             Findings& out) {
    const entity::Graph& graph = input.entities.graph;
    TraceProfiles profiles{{graph, baseline_period(input.windows)}, {graph, incident_period(input.windows)}};
    TraceWindowReader baseline(input.sources.traces, context, profiles.baseline, limits.baseline_spans);
    TraceWindowReader incident(input.sources.traces, context, profiles.incident, limits.incident_spans);
    std::array<Status, 2> results;
    input.workers.run(results.size(), [&](size_t i) {
        results[i] = (i == 0 ? incident : baseline).read(profiles.incident.window().length_ns());
    });
    for (Status& result : results)
        TRY(std::move(result));

    incident.add_omissions("time range", out);
    baseline.add_omissions("baseline", out);
    if (profiles.incident.operations().empty())
        out.not_examined.push_back({"traces", "There are no traces in the time range"});
    else if (profiles.baseline.operations().empty())
        out.not_examined.push_back({"traces", "There are no traces in the baseline"});

    add_traced_graph(graph, profiles, out);
    if (baseline.is_sampled() || incident.is_sampled())
        for (Call& call : out.calls)
            call.baseline_count = call.incident_count = 0;
    const std::vector<TraceChange> changes = find_trace_changes(input.entities, profiles);
    for (const TraceChange& change : changes)
        out.all.push_back(change.finding);
    return add_attribute_findings(input, context, changes, incident.search_ns(), out);
}

Status collect_traces(const CollectorInput& input, query::Context& context, Findings& out) {
    return collect_traces_within(input, context, {}, out);
}

}  // namespace belfry::insight
