// What is different about some traces or spans: the page Traces asks it of the slow and the failed ones.
#include "api/belfry/self_times.h"
#include "api/belfry/shares.h"
#include "api/belfry/trace_list.h"
#include "api/prometheus/params.h"
#include "model/span_text.h"
#include "query/traceql/names.h"
#include "query/traceql/parser.h"
#include "query/traceql/print.h"

namespace belfry::api {
namespace {

using traceql::Match;
using traceql::SpanSet;

constexpr size_t FIELDS_DEFAULT = 20;
constexpr size_t FIELDS_MAX = 500;
constexpr size_t VALUES_DEFAULT = 6;
constexpr size_t VALUES_MAX = 100;
constexpr size_t OPERATIONS_MAX = 10;

/// What spans and traces have beside attributes.
constexpr traceql::Intrinsic OF_SPANS[] = {traceql::Intrinsic::name, traceql::Intrinsic::kind,
                                           traceql::Intrinsic::status, traceql::Intrinsic::status_message};
constexpr traceql::Intrinsic OF_TRACES[] = {traceql::Intrinsic::root_name, traceql::Intrinsic::root_service};

SpanSet spans_of(const std::vector<traceql::SetOfSpans>& sets) {
    SpanSet out;
    for (const traceql::SetOfSpans& set : sets)
        out = traceql::unite(out, set.spans);
    return out;
}

/// Counts the fields of spans by the names that TraceQL has for them.
class Fields {
  public:
    void add_trace(Shares& shares, traceql::TraceView& trace) {
        for (const traceql::Intrinsic intrinsic : OF_TRACES)
            add(shares, trace, 0, intrinsic);
    }
    void add(Shares& shares, traceql::TraceView& trace, uint32_t index) {
        const model::SpanBatch& batch = trace.batch();
        const model::Span& span = batch.spans[index];
        for (const traceql::Intrinsic intrinsic : OF_SPANS)
            add(shares, trace, index, intrinsic);
        add(shares, trace, span.attributes, model::AttributeScope::any);
        for (const model::SpanEvent& event : batch.events_of(span))
            add(shares, trace, event.attributes, model::AttributeScope::event);
    }
    void add(Shares& shares, traceql::TraceView& trace, const model::SpanResource& resource) {
        add(shares, trace, resource.attributes, model::AttributeScope::any);
    }

  private:
    void add(Shares& shares, traceql::TraceView& trace, uint32_t index, traceql::Intrinsic intrinsic) {
        asked_.intrinsic = intrinsic;
        shares.add(traceql::name_of(intrinsic).name, trace.evaluate(asked_, index));
    }
    void add(Shares& shares, traceql::TraceView& trace, model::Rows rows, model::AttributeScope scope) {
        for (const model::Attribute& attribute : trace.batch().attributes_of(rows))
            shares.add(name_of(attribute.key, scope), trace.converted(attribute.value));
    }
    /// `.http.route`, `."with a space"`, `event.exception.type`; printed once.
    const std::string& name_of(std::string_view key, model::AttributeScope scope) {
        auto& names = names_[scope == model::AttributeScope::event ? 1 : 0];
        const auto found = names.find(key);
        if (found != names.end()) return found->second;
        traceql::Field field;
        field.kind = traceql::Field::Kind::attribute;
        field.text = key;
        field.scope = key == "service.name" ? model::AttributeScope::resource : scope;
        return names.emplace(std::string(key), print(field)).first->second;
    }

    traceql::Field asked_{.kind = traceql::Field::Kind::intrinsic};
    std::array<std::map<std::string, std::string, std::less<>>, 2> names_;  // of attributes, of those of events
};

/// Which of the traces or spans are the selection: what a query matches and, if it is given, begins in a range.
struct Selection {
    traceql::Query query;
    RangeNs range;

    [[nodiscard]] bool holds(int64_t start_ns) const { return start_ns >= range.from_ns && start_ns < range.to_ns; }
    /// Not all of it lies in the time of the others: now against last week.
    [[nodiscard]] bool leaves(RangeNs others) const {
        return range.from_ns < others.from_ns || range.to_ns > others.to_ns;
    }
};

/// Without a time of its own it has that of the others.
Result<Selection> selection_param(const http::Request& request, RangeNs others) {
    const std::string text = request.param("selection").value_or("");
    const int64_t from_ms = TRY(time_param(request, "selection_start", TIME_MIN_MS));
    const int64_t to_ms = TRY(time_param(request, "selection_end", TIME_MAX_MS));
    if (text.empty() && from_ms == TIME_MIN_MS && to_ms == TIME_MAX_MS)
        return make_error(Code::invalid,
                          "selection is required: a TraceQL query for the spans to compare with the baseline");
    traceql::Query query = TRY(traceql::parse(text.empty() ? "{}" : text));
    return Selection{
        std::move(query),
        {from_ms == TIME_MIN_MS ? others.from_ns : ns_of(from_ms), to_ms == TIME_MAX_MS ? others.to_ns : ns_of(to_ms)}};
}

class Difference {
  public:
    Difference(Selection selection, bool of_spans) : selection_(std::move(selection)), of_spans_(of_spans) {}

    [[nodiscard]] const Selection& selection() const { return selection_; }

    enum class Of : uint8_t { both, others, selected };
    /// `of`: what counts.
    Status add(const Match& match, Of of, query::Budget& budget) {
        const SpanSet selected = spans_of(TRY(traceql::run(selection_.query, match.trace, budget)));
        const bool chosen = !selected.empty() && selection_.holds(match.trace.start_ns());
        if (of_spans_)
            add_spans(match, selected, of);
        else if (of != (chosen ? Of::others : Of::selected))
            add_trace(match.trace, chosen);
        const uint64_t bytes = shares_.bytes() + times_.bytes();
        return budget.charge_memory(bytes - std::exchange(charged_bytes_, bytes));
    }

    struct Limits {
        size_t fields = 0;
        size_t values = 0;
    };
    [[nodiscard]] std::string to_json(Limits limits, int64_t complete_from_ns) const {
        JsonWriter json;
        json.begin_object()
            .field("of", of_spans_ ? "spans" : "traces")
            .field("complete_from_ms", ms_of(complete_from_ns))
            .field("selected", shares_.members().selected)
            .field("others", shares_.members().others)
            .key("fields")
            .begin_array();
        for (const Shares::Field& field : shares_.ranked(limits.fields, limits.values)) {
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
        times_.write(json, of_spans_ ? 0 : OPERATIONS_MAX);
        json.end_object();
        return json.take();
    }

  private:
    void add_trace(traceql::TraceView& trace, bool selected) {
        const model::SpanBatch& batch = trace.batch();
        shares_.begin(selected);
        fields_.add_trace(shares_, trace);
        for (uint32_t i = 0; i < batch.spans.size(); ++i)
            fields_.add(shares_, trace, i);
        for (const model::SpanResource& resource : batch.resources)
            fields_.add(shares_, trace, resource);
        times_.add(trace, selected);
    }
    void add_spans(const Match& match, const SpanSet& selected, Of of) {
        const model::SpanBatch& batch = match.trace.batch();
        for (const uint32_t i : spans_of(match.sets)) {
            const model::Span& span = batch.spans[i];
            const bool chosen =
                selection_.holds(span.start_ns) && std::binary_search(selected.begin(), selected.end(), i);
            if (of == (chosen ? Of::others : Of::selected)) continue;
            shares_.begin(chosen);
            fields_.add_trace(shares_, match.trace);
            fields_.add(shares_, match.trace, i);
            fields_.add(shares_, match.trace, batch.resource_of(span));
        }
    }

    const Selection selection_;
    const bool of_spans_;
    Fields fields_;
    Shares shares_;
    SelfTimes times_;
    uint64_t charged_bytes_ = 0;
};

}  // namespace

Result<http::Response> trace_difference(const TraceApiParts& parts, const http::Request& request) {
    const std::string text = request.param("q").value_or("");
    const traceql::Query query = TRY(traceql::parse(text.empty() ? "{}" : text));
    const bool of_spans = TRY(of_spans_param(request));
    const RangeNs range = TRY(range_ns_params(request));
    Difference difference(TRY(selection_param(request, range)), of_spans);
    Difference::Limits limits;
    limits.fields = TRY(limit_up_to(request, FIELDS_DEFAULT, FIELDS_MAX));
    limits.values = TRY(limit_up_to(request, VALUES_DEFAULT, VALUES_MAX, "values"));
    query::Budget budget(parts.limits, parts.clock);
    budget.cancel_with(request.disconnected);
    // Newest first, until the time is over; back to when all were looked at.
    const auto look_at = [&](RangeNs part, Difference::Of of, int64_t until_ms) -> Result<int64_t> {
        int64_t complete_from_ns = part.from_ns;
        Status added;
        TRY(traceql::search(parts.source, request.identity.tenant, query, {part.from_ns, part.to_ns}, budget,
                            [&](const Match& match) {
                                added = difference.add(match, of, budget);
                                if (!added.ok()) return false;
                                if (budget.elapsed_ms() < until_ms) return true;
                                complete_from_ns = std::clamp(match.trace.start_ns(), part.from_ns, part.to_ns);
                                return false;
                            }));
        TRY(std::move(added));
        return complete_from_ns;
    };
    using Of = Difference::Of;
    const bool apart = difference.selection().leaves(range);
    const int64_t complete_from_ns =
        TRY(look_at(range, apart ? Of::others : Of::both, apart ? COUNTING_MS / 2 : COUNTING_MS));
    if (apart) TRY(look_at(difference.selection().range, Of::selected, COUNTING_MS));
    return http::json_response(difference.to_json(limits, complete_from_ns));
}

}  // namespace belfry::api
