#include "query/trace_store_source.h"

#include "query/store_reads.h"
#include "store/trace/trace_store.h"

namespace belfry::query {
namespace {

using Counts = store::TraceStore::Counts;

store::TraceStore::Meter meter_of(Budget& budget) {
    return [&budget](uint64_t spans, uint64_t bytes) {
        budget.count_bytes_read(bytes);
        return budget.charge_samples(spans);
    };
}

/// The most frequent first.
std::vector<TraceSource::Seen> sorted(const Counts& counts) {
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

  private:
    void add(const model::SpanBatch& trace, model::Rows rows) {
        for (const model::Attribute& a : trace.attributes_of(rows)) {
            if (a.key != key_) continue;
            if (std::string text = text_of(a.value); !text.empty()) ++counts_[std::move(text)];
        }
    }

    const AttributeScope scope_;
    const std::string_view key_;
    Counts counts_;
};

}  // namespace

Status TraceStoreSource::find(std::string_view tenant,
                              const model::TraceId& id,
                              Budget& budget,
                              const Visit& visit) const {
    catch_up_();
    return store_.find(tenant, id, meter_of(budget), visit, context_of(budget));
}

Status TraceStoreSource::scan(std::string_view tenant,
                              const TraceScan& scan,
                              Budget& budget,
                              const VisitNext& visit) const {
    catch_up_();
    Status checked;
    const auto check_and_visit = [&](const model::SpanBatch& trace) {
        checked = budget.check();  // the newest spans are in memory and cost no reading
        return checked.ok() && visit(trace);
    };
    TRY(store_.scan(tenant, scan, meter_of(budget), check_and_visit, context_of(budget)));
    return checked;
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::services(std::string_view tenant,
                                                                  int64_t from_ns,
                                                                  int64_t to_ns) const {
    catch_up_();
    return sorted(TRY(store_.services(tenant, from_ns, to_ns, context_of_request())));
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::operations(std::string_view tenant,
                                                                    std::string_view service,
                                                                    int64_t from_ns,
                                                                    int64_t to_ns) const {
    catch_up_();
    return sorted(TRY(store_.operations(tenant, service, from_ns, to_ns, context_of_request())));
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::keys(std::string_view tenant,
                                                              AttributeScope scope,
                                                              int64_t from_ns,
                                                              int64_t to_ns) const {
    catch_up_();
    return sorted(TRY(store_.keys(tenant, scope, from_ns, to_ns, context_of_request())));
}

Result<std::vector<TraceSource::Seen>> TraceStoreSource::values(
    std::string_view tenant, AttributeScope scope, std::string_view key, int64_t from_ns, int64_t to_ns) const {
    catch_up_();
    TraceScan scan{.from_ns = from_ns, .to_ns = to_ns};
    SpanCondition& has_key = scan.conditions.emplace_back();
    has_key.scope = scope;
    has_key.key = key;
    has_key.op = SpanOperator::exists;
    ValueCounter values(scope, key);
    size_t traces = 0;
    const auto count = [&](const model::SpanBatch& trace) {
        values.add(trace);
        return ++traces < VALUES_TRACES_MAX;
    };
    TRY(store_.scan(tenant, scan, nullptr, count, context_of_request()));
    return sorted(values.counts());
}

}  // namespace belfry::query
