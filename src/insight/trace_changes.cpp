#include "insight/trace_changes.h"

#include "insight/entity_selectors.h"
#include "insight/topology.h"
#include "insight/wording.h"
#include "query/literal.h"

#include <cmath>

namespace belfry::insight {
namespace {

using model::EntityRef;
using model::EntityType;

constexpr double TRACE_STRENGTH_MIN = 0.05;
constexpr double NOTICEABLE_SECONDS = 0.01;
constexpr double NOTICEABLE_ERROR_SHARE = 0.01;
constexpr double REGULAR_CALL_SHARE = 0.9;  // a call that fewer requests make depends on their input
constexpr double NOTICEABLE_EXTRA_CALLS = 3;
constexpr double SELECTION_PENALTY = 2;  // the score that an operation reaches by chance

template <typename Map>
const typename Map::mapped_type& profile_or_empty(const Map& profiles, const typename Map::key_type& key) {
    static const typename Map::mapped_type empty;
    const auto found = profiles.find(key);
    return found == profiles.end() ? empty : found->second;
}

struct CallTarget {
    std::optional<EntityRef> entity;
    bool sends_spans = false;
};

/// Where unanswered calls go: to the one service that answers the others, or else to the peer that they name.
CallTarget target_of_call(const entity::Graph& graph,
                          const EntityRef& caller,
                          const CallProfile& call,
                          const CallProfile& other_window) {
    std::set<EntityRef> callees;
    for (const CallProfile* one : {&call, &other_window})
        for (const auto& [callee, usage] : one->callees)
            if (callee != nullptr) callees.insert(callee->ref);
    if (callees.size() == 1) return {*callees.begin(), true};
    if (!callees.empty() || call.peer.empty()) return {std::nullopt, !callees.empty()};
    const bool is_demo = caller.environment == model::DEMO_ENVIRONMENT;
    for (const std::string& name : {call.peer, std::string(model::host_without_port(call.peer))})
        for (const std::string& name_space : {caller.name_space, std::string()})
            if (const entity::Entity* known = graph.find({EntityType::service, name, name_space, caller.environment});
                known != nullptr && is_demo == (known->ref.environment == model::DEMO_ENVIRONMENT))
                return {as_called_from(known->ref, caller.environment)};
    return {
        EntityRef{EntityType::dependency, std::string(model::canonical_dependency(call.peer)), "", caller.environment}};
}

std::string span_name_condition(const SpanName& name) {
    std::string pattern;
    for (const char c : name.text) {
        if (c == '*') pattern += '.';
        if (std::string_view("\\^$.+?()[]{}|").find(c) != std::string_view::npos) pattern += '\\';
        pattern += c;
    }
    std::string out = name.is_template ? "name =~ " : "name = ";
    query::append_quoted(out, name.is_template ? pattern + "/?([?#].*)?" : name.text);
    return out;
}

std::string traceql_duration(double seconds) {
    constexpr double WHOLE_MS_FROM_S = 0.01;
    return seconds < WHOLE_MS_FROM_S ? fmt::format("{:.0f}us", seconds * 1e6) : fmt::format("{:.0f}ms", seconds * 1e3);
}

std::string failure_condition(const SpanOutcomes& outcomes) {
    return outcomes.lacks_status
               ? "(status = error || span.http.response.status_code >= 500 || span.http.status_code >= 500)"
               : "status = error";
}

/// " with HTTP 429", if nearly all failures have that status.
std::string with_http_status(const SpanOutcomes& outcomes) {
    constexpr double SHARE_MIN = 0.9;
    for (const auto& [status, count] : outcomes.by_http_status)
        if (count >= SHARE_MIN * outcomes.failed) return fmt::format(" with HTTP {}", status);
    return "";
}

/// ", up from 4 ms (p90)".
std::string up_from(const UpwardShift& shift, std::string (*format)(double) = format_seconds) {
    return ", up from " + format(shift.before) + (shift.rank > 0.5 ? fmt::format(" (p{:.0f})", shift.rank * 100) : "");
}

/// Finds the changes of one operation. All arguments outlive it.
class OperationComparison {
  public:
    OperationComparison(const entity::Snapshot& entities,
                        const OperationProfile& before,
                        const OperationProfile& during,
                        std::vector<TraceChange>& out)
        : entities_(entities),
          before_(before),
          during_(during),
          service_(during.service->ref),
          name_(during.name->label()),
          out_(out) {}

    /// An operation without a baseline is compared with `service_outcomes`.
    void run(const SpanOutcomes& service_outcomes) {
        compare_durations();
        compare_errors(before_.outcomes.total > 0 ? before_.outcomes : service_outcomes);
        for (const auto& [id, caller] : during_.callers)
            compare_network(profile_or_empty(before_.callers, id), caller);
        for (const auto& [id, call] : during_.calls)
            compare_call(profile_or_empty(before_.calls, id), call);
        const Usages usual = usages_of(before_, during_);
        const Usages current = usages_of(during_, before_);
        find_missing_calls(usual, current);
        find_extra_calls(usual, current);
    }

  private:
    using Usages = std::map<std::optional<EntityRef>, CallProfile::Usage>;  // by target, which may be unknown

    [[nodiscard]] std::string spans_of(const EntityRef& ref) const { return entity_selectors(entities_, ref).traces; }
    [[nodiscard]] std::string requests() const {
        return spans_of(service_) + " && " + span_name_condition(*during_.name);
    }

    [[nodiscard]] std::string direct_calls_to(const EntityRef& target) const {
        if (target.type == EntityType::dependency)
            return fmt::format("{{ {} && {} }}", spans_of(service_), spans_of(target));
        return fmt::format("({{ {} }} > {{ {} }})", spans_of(service_), spans_of(target));
    }

    /// Valid until the next call.
    TraceChange& add(FindingKind kind, const EntityRef& entity, std::string summary, std::string query) {
        return out_.emplace_back(
            TraceChange{.finding = {.kind = kind,
                                    .entity = entity,
                                    .summary = std::move(summary),
                                    .evidence = {{.language = "traceql", .query = std::move(query)}},
                                    .caller = entity == service_ ? std::nullopt : std::optional(service_)},
                        .operation = &during_});
    }

    /// Added time matters in relation to both the operation and the traces that it is part of.
    void rate_time(TraceChange& change, const UpwardShift& shift, const Reservoir& times) const {
        const double usual_s = std::sqrt(before_.duration.quantile(0.5) * before_.trace_duration.quantile(0.5));
        const double added_s = shift.added * times.values_per_trace();
        change.score = shift.score;
        change.relevance = added_s / (added_s + usual_s / 2 + NOTICEABLE_SECONDS);
        change.threshold_s = shift.threshold;
        change.finding.effect = shift.added;
    }

    TraceChange& add_slow(FindingKind kind,
                          const EntityRef& entity,
                          const std::string& what,
                          const std::string& spans,
                          const UpwardShift& shift) {
        return add(kind, entity, what + up_from(shift),
                   fmt::format("{{ {} }} | quantile_over_time(duration, {})", spans, shift.rank));
    }

    void compare_durations() {
        if (const auto shift = find_upward_shift(before_.duration, during_.duration)) {
            const std::string what =
                fmt::format("{} takes {} for {}", service_.name, format_seconds(shift->during), name_);
            rate_time(add_slow(FindingKind::latency, service_, what, requests(), *shift), *shift, during_.duration);
        }
        const auto shift = find_upward_shift(before_.self_time, during_.self_time);
        if (!shift) return;
        const std::string what =
            fmt::format("{} spends {} of self time on {}", service_.name, format_seconds(shift->during), name_);
        TraceChange& change = add_slow(FindingKind::self_time, service_, what, requests(), *shift);
        rate_time(change, *shift, during_.self_time);
        const double in_calls_s = std::max(0.0, before_.duration.quantile(0.1) - before_.self_time.quantile(0.1));
        change.bad_requests = requests() + " && duration > " + traceql_duration(shift->threshold + in_calls_s);
        change.finding.evidence.push_back(
            {"Traces of the slow requests", "traceql", "{ " + change.bad_requests + " }"});
    }

    struct ErrorRise {
        Proportion before;
        Proportion during;
        double score = 0;
    };
    static std::optional<ErrorRise> find_error_rise(const SpanOutcomes& before,
                                                    const SpanOutcomes& during,
                                                    double SpanOutcomes::*count) {
        ErrorRise out{{before.*count, before.total}, {during.*count, during.total}};
        out.score = proportion_score(out.before, out.during) * independent_share(out.during.count, during.failed_slots);
        return out.score > 0 ? std::optional(out) : std::nullopt;
    }

    TraceChange& add_failing(FindingKind kind,
                             const EntityRef& entity,
                             const std::string& what,
                             const std::string& spans,
                             const ErrorRise& rise) {
        TraceChange& change = add(kind, entity,
                                  fmt::format("{} of {}, up from {}", format_percent(rise.during.value()), what,
                                              format_percent(rise.before.value())),
                                  "{ " + spans + " }");
        const double added = rise.during.value() - rise.before.value();
        change.score = rise.score;
        change.relevance = added / (rise.during.value() + rise.before.value() + NOTICEABLE_ERROR_SHARE);
        change.finding.effect = added;
        return change;
    }

    void compare_errors(const SpanOutcomes& usual) {
        if (during_.outcomes.failed == 0) return;
        const std::string failed = requests() + " && " + failure_condition(during_.outcomes);
        if (const auto rise = find_error_rise(usual, during_.outcomes, &SpanOutcomes::failed))
            add_failing(FindingKind::errors, service_, fmt::format("{} requests to {} fail", name_, service_.name),
                        failed, *rise);
        if (const auto rise = find_error_rise(usual, during_.outcomes, &SpanOutcomes::originated)) {
            const std::string what = fmt::format("{} requests fail in {} itself", name_, service_.name);
            add_failing(FindingKind::own_errors, service_, what, failed, *rise).bad_requests = failed;
        }
    }

    void compare_network(const OperationProfile::Caller& before, const OperationProfile::Caller& during) {
        const auto shift = find_upward_shift(before.network_time, during.network_time);
        if (!shift || shift->score < SELECTION_PENALTY) return;
        const EntityRef& caller = during.service->ref;
        // TraceQL cannot subtract the durations of two spans, so this asks for slow clients of fast servers.
        const double server_s = during_.duration.quantile(0.5);
        TraceChange& change = add(FindingKind::network, service_,
                                  fmt::format("Calls from {} to {} spend {} on the network{}", caller.name,
                                              service_.name, format_seconds(shift->during), up_from(*shift)),
                                  fmt::format("{{ {} && duration < {} }} < {{ {} && duration > {} }}", requests(),
                                              traceql_duration(server_s + shift->threshold / 2), spans_of(caller),
                                              traceql_duration(server_s + shift->threshold)));
        change.finding.peer = caller;
        rate_time(change, *shift, during.network_time);
    }

    void compare_call(const CallProfile& before, const CallProfile& during) {
        if (during.outcomes.failed == 0 && during.unanswered_duration.values().empty()) return;
        const CallTarget target = target_of_call(entities_.graph, service_, during, before);
        const EntityRef& entity = target.entity ? *target.entity : service_;
        const auto rise =
            find_error_rise(before.outcomes.total > 0 ? before.outcomes : before_.outcomes, during.outcomes,
                            target.sends_spans ? &SpanOutcomes::originated : &SpanOutcomes::failed);
        const auto shift = target.sends_spans
                               ? std::nullopt
                               : find_upward_shift(before.unanswered_duration, during.unanswered_duration);
        if (!rise && !shift) return;
        const std::string calls = fmt::format("{} calls from {}{}", during.name->label(), service_.name,
                                              target.entity ? " to " + entity.name : "");
        std::string spans = spans_of(service_) + " && " + span_name_condition(*during.name) + " && ";
        spans += entity.type == EntityType::dependency ? spans_of(entity) : "kind != server";
        // A service that does not continue the trace can still be waiting for its own callees.
        const bool is_last = !target.entity || entity.type == EntityType::dependency;
        if (shift)
            rate_time(add_slow(is_last ? FindingKind::self_time : FindingKind::latency, entity,
                               calls + " take " + format_seconds(shift->during), spans, *shift),
                      *shift, during.unanswered_duration);
        if (!rise) return;
        spans += " && " + failure_condition(during.outcomes);
        if (target.sends_spans && target.entity)
            add_failing(FindingKind::unreachable, entity, calls + " fail without a response", spans, *rise);
        else
            add_failing(is_last && !target.sends_spans ? FindingKind::own_errors : FindingKind::errors, entity,
                        calls + " fail" + with_http_status(during.outcomes), spans, *rise);
    }

    [[nodiscard]] Usages usages_of(const OperationProfile& operation, const OperationProfile& other_window) const {
        Usages out;
        for (const auto& [id, call] : operation.calls)
            for (const auto& [callee, usage] : call.callees) {
                CallProfile::Usage& sum =
                    out[callee != nullptr
                            ? callee->ref
                            : target_of_call(entities_.graph, service_, call, profile_or_empty(other_window.calls, id))
                                  .entity];
                sum.calls += usage.calls;
                sum.requests = std::min(operation.successes, sum.requests + usage.requests);
            }
        return out;
    }

    [[nodiscard]] double added_calls(const Usages& usual,
                                     const Usages& current,
                                     const std::optional<EntityRef>& target) const {
        return profile_or_empty(current, target).calls -
               Proportion{profile_or_empty(usual, target).calls, before_.successes}.value() * during_.successes;
    }

    void find_missing_calls(const Usages& usual, const Usages& current) {
        // The missing calls may be among those to an unknown or a new address.
        double moved = 0;
        for (const auto& [target, usage] : current)
            if (!target || !usual.contains(target)) moved += std::max(0.0, added_calls(usual, current, target));
        for (const auto& [target, usage] : usual) {
            if (!target || usage.requests < REGULAR_CALL_SHARE * before_.successes) continue;
            const Proportion calling{profile_or_empty(current, target).requests, during_.successes};
            const Proportion before{before_.successes - usage.requests, before_.successes};
            const Proportion during{calling.total - calling.count - moved, calling.total};
            const double score = proportion_score(before, during);
            if (score <= 0) continue;
            TraceChange& change =
                add(FindingKind::missing_calls, service_,
                    fmt::format("{} calls {} in {} of {} requests, down from {}", service_.name, target->name,
                                format_percent(calling.value()), name_, format_percent(1 - before.value())),
                    fmt::format("{} !<< {{ {} }}", direct_calls_to(*target), requests()));
            change.score = score;
            change.relevance = skipped_step_relevance(before, during);
            change.finding.peer = target;
            change.finding.effect = during.count;
        }
    }

    void find_extra_calls(const Usages& usual, const Usages& current) {
        const auto shift = find_upward_shift(before_.call_count, during_.call_count);
        if (!shift || current.empty()) return;
        const std::optional<EntityRef>& target = std::ranges::max_element(current, {}, [&](const auto& one) {
                                                     return added_calls(usual, current, one.first);
                                                 })->first;
        TraceChange& change = add(
            FindingKind::extra_calls, service_,
            fmt::format("{} makes {} calls per {} request{}{}", service_.name, format_amount(shift->during), name_,
                        up_from(*shift, format_amount), target ? ", with the largest increase to " + target->name : ""),
            fmt::format("{{ {} }} >> {{ {} && (kind = client || kind = producer) }} | count() > {}", requests(),
                        spans_of(service_), std::floor(shift->threshold)));
        change.score = shift->score;
        change.relevance = shift->added / (shift->added + shift->before + NOTICEABLE_EXTRA_CALLS);
        change.finding.peer = target;
        change.finding.effect = shift->added * during_.successes;
    }

    const entity::Snapshot& entities_;
    const OperationProfile& before_;
    const OperationProfile& during_;
    const EntityRef& service_;
    const std::string name_;
    std::vector<TraceChange>& out_;
};

void sort_trace_changes(std::vector<TraceChange>& changes) {
    for (TraceChange& change : changes)
        change.finding.strength = certainty_of_score(change.score) * change.relevance;
    std::ranges::stable_sort(changes, std::greater<>(), [](const TraceChange& one) { return one.finding.strength; });
}

/// Operations with a similar change confirm each other.
std::vector<TraceChange> pool_operations(std::vector<TraceChange> changes) {
    sort_trace_changes(changes);
    std::vector<TraceChange> out;
    std::map<std::tuple<FindingKind, EntityRef, std::optional<EntityRef>>, size_t> indexes;
    for (TraceChange& change : changes) {
        const auto [entry, is_new] =
            indexes.try_emplace({change.finding.kind, change.finding.entity, change.finding.peer}, out.size());
        if (is_new) {
            out.push_back(std::move(change));
        } else if (TraceChange& best = out[entry->second]; change.relevance > best.relevance / 2) {
            best.score += std::max(0.0, change.score - SELECTION_PENALTY);
            if (change.finding.caller != best.finding.caller)
                best.finding.other_callers.push_back(std::move(change.finding));
        }
    }
    sort_trace_changes(out);
    std::erase_if(out, [](const TraceChange& one) { return one.finding.strength < TRACE_STRENGTH_MIN; });
    return out;
}

}  // namespace

std::vector<TraceChange> find_trace_changes(const entity::Snapshot& entities, const TraceProfiles& profiles) {
    std::map<uint64_t, SpanOutcomes> by_service;
    for (const auto& [id, operation] : profiles.baseline.operations()) {
        SpanOutcomes& sum = by_service[operation.service->id];
        sum.total += operation.outcomes.total;
        sum.failed += operation.outcomes.failed;
        sum.originated += operation.outcomes.originated;
    }
    std::vector<TraceChange> changes;
    for (const auto& [id, operation] : profiles.incident.operations())
        OperationComparison(entities, profile_or_empty(profiles.baseline.operations(), id), operation, changes)
            .run(by_service[operation.service->id]);
    return pool_operations(std::move(changes));
}

void add_traced_graph(const entity::Graph& graph, const TraceProfiles& profiles, Findings& out) {
    constexpr size_t COMPARABLE_VALUES_MIN = 3;
    const auto are_comparable = [](const Reservoir& a, const Reservoir& b) {
        return std::min(a.values().size(), b.values().size()) >= COMPARABLE_VALUES_MIN;
    };
    std::map<std::pair<EntityRef, EntityRef>, Call> edges;
    std::set<EntityRef> traced;
    const auto add = [&](const OperationProfile& operation, const OperationProfile& other, double Call::*count) {
        const EntityRef& service = operation.service->ref;
        if (are_comparable(operation.self_time, other.self_time)) traced.insert(service);
        for (const auto& [id, caller] : operation.callers) {
            Call& edge = edges[{caller.service->ref, service}];
            edge.*count += caller.calls;
            if (are_comparable(caller.network_time, profile_or_empty(other.callers, id).network_time))
                edge.has_network_time = true;
        }
        for (const auto& [id, call] : operation.calls) {
            if (!call.callees.contains(nullptr)) continue;
            const CallTarget target = target_of_call(graph, service, call, profile_or_empty(other.calls, id));
            if (target.entity)
                edges[{service, *target.entity}].*count +=
                    target.sends_spans ? call.outcomes.failed : call.outcomes.total;
        }
    };
    for (const auto& [id, operation] : profiles.baseline.operations())
        add(operation, profile_or_empty(profiles.incident.operations(), id), &Call::baseline_count);
    for (const auto& [id, operation] : profiles.incident.operations())
        add(operation, profile_or_empty(profiles.baseline.operations(), id), &Call::incident_count);
    for (auto& [ends, edge] : edges) {
        std::tie(edge.caller, edge.callee) = ends;
        if (edge.caller != edge.callee) out.calls.push_back(std::move(edge));
    }
    out.traced.insert(out.traced.end(), traced.begin(), traced.end());
}

}  // namespace belfry::insight
