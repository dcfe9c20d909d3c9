#include "query/analysis/trace_difference.h"

#include "model/span_text.h"
#include "query/traceql/names.h"
#include "query/traceql/print.h"

namespace belfry::analysis {
namespace {

using traceql::Match;
using traceql::SpanSet;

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

}  // namespace

/// Counts the fields of spans by the names that TraceQL has for them.
class TraceDifference::Fields {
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

TraceDifference::TraceDifference(Selection selection, bool of_spans)
    : selection_(std::move(selection)), of_spans_(of_spans), fields_(std::make_unique<Fields>()) {}

TraceDifference::~TraceDifference() = default;

Status TraceDifference::add(const Match& match, Of of, query::Budget& budget) {
    const SpanSet selected = spans_of(TRY(traceql::run(selection_.query, match.trace, budget)));
    const bool chosen = !selected.empty() && selection_.holds(match.trace.start_ns());
    if (of_spans_)
        add_spans(match, selected, of);
    else if (of != (chosen ? Of::others : Of::selected))
        add_trace(match.trace, chosen);
    const uint64_t bytes = shares_.bytes() + times_.bytes();
    return budget.charge_memory(bytes - std::exchange(charged_bytes_, bytes));
}

void TraceDifference::add_trace(traceql::TraceView& trace, bool selected) {
    const model::SpanBatch& batch = trace.batch();
    shares_.begin(selected);
    fields_->add_trace(shares_, trace);
    for (uint32_t i = 0; i < batch.spans.size(); ++i)
        fields_->add(shares_, trace, i);
    for (const model::SpanResource& resource : batch.resources)
        fields_->add(shares_, trace, resource);
    times_.add(trace, selected);
}

void TraceDifference::add_spans(const Match& match, const SpanSet& selected, Of of) {
    const model::SpanBatch& batch = match.trace.batch();
    for (const uint32_t i : spans_of(match.sets)) {
        const model::Span& span = batch.spans[i];
        const bool chosen = selection_.holds(span.start_ns) && std::binary_search(selected.begin(), selected.end(), i);
        if (of == (chosen ? Of::others : Of::selected)) continue;
        shares_.begin(chosen);
        fields_->add_trace(shares_, match.trace);
        fields_->add(shares_, match.trace, i);
        fields_->add(shares_, match.trace, batch.resource_of(span));
    }
}

}  // namespace belfry::analysis
