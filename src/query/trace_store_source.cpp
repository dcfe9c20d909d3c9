#include "query/trace_store_source.h"

#include "query/store_reads.h"
#include "store/trace/trace_store.h"

namespace belfry::query {
namespace {

using Counts = store::TraceStore::Counts;

constexpr uint64_t NAME_OVERHEAD_BYTES = 96;  // a map node, or a list entry and its JSON

store::TraceStore::Meter meter_of(Budget& budget) {
    return [&budget](uint64_t spans, uint64_t bytes) {
        budget.count_bytes_read(bytes);
        return budget.charge_spans(spans);
    };
}

/// The most frequent first. Charges the list to `budget`.
Result<std::vector<TraceSource::Seen>> sorted(const Counts& counts, Budget& budget) {
    uint64_t bytes = 0;
    for (const auto& [name, spans] : counts)
        bytes += NAME_OVERHEAD_BYTES + name.size();
    TRY(budget.charge_memory(bytes));
    std::vector<TraceSource::Seen> out;
    for (const auto& [name, spans] : counts)
        out.push_back({name, spans});
    std::stable_sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.spans > b.spans; });
    return out;
}

std::string text_of(const model::AttributeValue& value) {
    switch (value.kind) {
        case model::ValueKind::text: return std::string(value.text);
        case model::ValueKind::boolean: return value.boolean ? "true" : "false";
        case model::ValueKind::integer: return std::to_string(value.integer);
        case model::ValueKind::real: return fmt::format("{}", value.real);
        default: return {};
    }
}

/// Counts the values of a key, each once a span.
class ValueCounter {
  public:
    ValueCounter(AttributeScope scope, std::string_view key) : scope_(scope), key_(key) {}

    void add(const model::SpanBatch& trace) {
        for (const model::Span& s : trace.spans) {
            if (scope_ == AttributeScope::any || scope_ == AttributeScope::span) add(trace, s.attributes);
            if (scope_ == AttributeScope::any || scope_ == AttributeScope::resource)
                add(trace, trace.resource_of(s).attributes);
            if (scope_ == AttributeScope::scope) add(trace, trace.scopes[s.scope].attributes);
            if (scope_ == AttributeScope::event)
                for (const model::SpanEvent& e : trace.events_of(s))
                    add(trace, e.attributes);
            if (scope_ == AttributeScope::link)
                for (const model::SpanLink& l : trace.links_of(s))
                    add(trace, l.attributes);
        }
    }
    [[nodiscard]] const Counts& counts() const { return counts_; }
    [[nodiscard]] uint64_t memory_bytes() const { return memory_bytes_; }

  private:
    void add(const model::SpanBatch& trace, model::Rows rows) {
        for (const model::Attribute& a : trace.attributes_of(rows)) {
            if (a.key != key_) continue;
            std::string text = text_of(a.value);
            if (text.empty()) continue;
            const auto [counted, is_new] = counts_.try_emplace(std::move(text));
            if (is_new) memory_bytes_ += NAME_OVERHEAD_BYTES + counted->first.size();
            ++counted->second;
        }
    }

    const AttributeScope scope_;
    const std::string_view key_;
    Counts counts_;
    uint64_t memory_bytes_ = 0;
};

}  // namespace

Status TraceStoreSource::find(Context& context, const model::TraceId& id, const Visit& visit) const {
    TRY(context.check());
    catch_up_();
    return store_.find(context.tenant(), id, meter_of(context), visit, read_context(context));
}

Status TraceStoreSource::scan(Context& context, const TraceScan& scan, const VisitNext& visit) const {
    TRY(context.check());
    catch_up_();
    Status checked;
    const auto check_and_visit = [&](const model::SpanBatch& trace) {
        checked = context.check();  // the newest spans are in memory and cost no reading
        return checked.ok() && visit(trace);
    };
    TRY(store_.scan(context.tenant(), scan, meter_of(context), check_and_visit, read_context(context)));
    return checked;
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::services(Context& context,
                                                                  int64_t from_ns,
                                                                  int64_t to_ns) const {
    TRY(context.check());
    catch_up_();
    return sorted(TRY(store_.services(context.tenant(), from_ns, to_ns, read_context(context))), context);
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::operations(Context& context,
                                                                    std::string_view service,
                                                                    int64_t from_ns,
                                                                    int64_t to_ns) const {
    TRY(context.check());
    catch_up_();
    return sorted(TRY(store_.operations(context.tenant(), service, from_ns, to_ns, read_context(context))), context);
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::keys(Context& context,
                                                              AttributeScope scope,
                                                              int64_t from_ns,
                                                              int64_t to_ns) const {
    TRY(context.check());
    catch_up_();
    return sorted(TRY(store_.keys(context.tenant(), scope, from_ns, to_ns, read_context(context))), context);
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::values(
    Context& context, AttributeScope scope, std::string_view key, int64_t from_ns, int64_t to_ns) const {
    TraceScan with_key{.from_ns = from_ns, .to_ns = to_ns};
    SpanCondition& has_key = with_key.conditions.emplace_back();
    has_key.scope = scope;
    has_key.key = key;
    has_key.op = SpanOperator::exists;
    ValueCounter counter(scope, key);
    const store::ReadContext reading = read_context(context);
    store::HeldMemory memory(reading);
    Status charged;
    size_t traces = 0;
    TRY(scan(context, with_key, [&](const model::SpanBatch& trace) {
        counter.add(trace);
        charged = memory.grow_to(counter.memory_bytes());
        return charged.ok() && ++traces < VALUES_TRACES_MAX;
    }));
    TRY(std::move(charged));
    return sorted(counter.counts(), context);
}

Result<model::DataChanges> TraceStoreSource::changes_since(Context& context, const model::Revision& known) const {
    context.once(catch_up_);
    return store_.changes_since(known);
}

}  // namespace belfry::query
