// The route that compares a selection of traces or spans, such as the slow or failed ones, with the others.
#include "query/analysis/trace_difference.h"

#include "api/belfry/traces/trace_list.h"
#include "api/prometheus/params.h"
#include "api/query_context.h"
#include "query/traceql/parser.h"

namespace belfry::api {
namespace {

using analysis::Shares;
using analysis::TraceDifference;

constexpr size_t FIELDS_DEFAULT = 20;
constexpr size_t FIELDS_MAX = 500;
constexpr size_t VALUES_DEFAULT = 6;
constexpr size_t VALUES_MAX = 100;
constexpr size_t OPERATIONS_MAX = 10;

struct DifferenceLimits {
    size_t fields = 0;
    size_t values = 0;
};

/// Without a time of its own it has that of the others.
Result<TraceDifference::Selection> selection_param(const http::Request& request, RangeNs others) {
    const std::string text = request.param("selection").value_or("");
    const int64_t from_ms = TRY(time_param(request, "selection_start", TIME_MIN_MS));
    const int64_t to_ms = TRY(time_param(request, "selection_end", TIME_MAX_MS));
    if (text.empty() && from_ms == TIME_MIN_MS && to_ms == TIME_MAX_MS)
        return make_error(Code::invalid,
                          "selection is required: a TraceQL query for the spans to compare with the baseline");
    traceql::Query query = TRY(traceql::parse(text.empty() ? "{}" : text));
    return TraceDifference::Selection{std::move(query), from_ms == TIME_MIN_MS ? others.from_ns : ns_of(from_ms),
                                      to_ms == TIME_MAX_MS ? others.to_ns : ns_of(to_ms)};
}

void write_operations(JsonWriter& json, const analysis::SelfTimes& times) {
    json.begin_array();
    for (const analysis::SelfTimes::Row& row : times.ranked(OPERATIONS_MAX)) {
        json.begin_object()
            .field("service", row.service)
            .field("name", row.name)
            .field("selected_ms", row.selected.ms)
            .field("others_ms", row.others.ms)
            .field("selected_calls", row.selected.calls)
            .field("others_calls", row.others.calls);
        if (row.is_network) json.field("network", true);
        json.end_object();
    }
    json.end_array();
}

std::string json_of(const TraceDifference& difference, DifferenceLimits limits, int64_t complete_from_ns) {
    const Shares& shares = difference.shares();
    JsonWriter json;
    json.begin_object()
        .field("of", difference.compares_spans() ? "spans" : "traces")
        .field("complete_from_ms", ms_of(complete_from_ns))
        .field("selected", shares.members().selected)
        .field("others", shares.members().others)
        .key("fields")
        .begin_array();
    for (const Shares::Field& field : shares.ranked(limits.fields, limits.values)) {
        json.begin_object()
            .field("field", field.name)
            .field("difference", field.difference)
            .field("selected", field.count.selected)
            .field("others", field.count.others)
            .field("values_count", field.values_count)
            .key("values")
            .begin_array();
        for (const Shares::Value& value : field.values) {
            json.begin_object();
            if (value.to == value.from)
                json.field("value", value.text);
            else
                json.field("from", value.from).field("to", value.to);
            json.field("selected", value.count.selected).field("others", value.count.others).end_object();
        }
        json.end_array().end_object();
    }
    json.end_array().key("operations");
    write_operations(json, difference.self_times());
    json.end_object();
    return json.take();
}

}  // namespace

Result<http::Response> trace_difference(const TraceApiParts& parts, const http::Request& request) {
    const std::string text = request.param("q").value_or("");
    const traceql::Query query = TRY(traceql::parse(text.empty() ? "{}" : text));
    const bool of_spans = TRY(of_spans_param(request));
    const RangeNs range = TRY(range_ns_params(request));
    TraceDifference::Selection selection = TRY(selection_param(request, range));
    const RangeNs selected{selection.from_ns, selection.to_ns};
    TraceDifference difference(std::move(selection), of_spans);
    DifferenceLimits limits;
    limits.fields = TRY(limit_up_to(request, FIELDS_DEFAULT, FIELDS_MAX));
    limits.values = TRY(limit_up_to(request, VALUES_DEFAULT, VALUES_MAX, "values"));
    query::Context context = query_context(request, parts.limits, parts.clock);
    using Of = TraceDifference::Of;
    // Newest first, until the time is over; back to when all were looked at.
    const auto look_at = [&](RangeNs part, Of of, int64_t until_ms) -> Result<int64_t> {
        int64_t complete_from_ns = part.from_ns;
        Status added;
        TRY(traceql::search(parts.source, query, {part.from_ns, part.to_ns}, context, [&](const traceql::Match& match) {
            added = difference.add(match, of, context);
            if (!added.ok()) return false;
            if (context.elapsed_ms() < until_ms) return true;
            complete_from_ns = std::clamp(match.trace.start_ns(), part.from_ns, part.to_ns);
            return false;
        }));
        TRY(std::move(added));
        return complete_from_ns;
    };
    // A selection outside the range of the others, such as now against last week, needs its own search.
    const bool apart = selected.from_ns < range.from_ns || selected.to_ns > range.to_ns;
    const int64_t complete_from_ns =
        TRY(look_at(range, apart ? Of::others : Of::both, apart ? COUNTING_MS / 2 : COUNTING_MS));
    if (apart) TRY(look_at(selected, Of::selected, COUNTING_MS));
    return http::json_response(json_of(difference, limits, complete_from_ns));
}

}  // namespace belfry::api
