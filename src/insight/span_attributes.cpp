#include "insight/span_attributes.h"

#include "insight/trace_sample.h"
#include "insight/wording.h"
#include "query/analysis/shares.h"
#include "query/literal.h"
#include "query/traceql/print.h"
#include "query/traceql/trace_view.h"

namespace belfry::insight {
namespace {

using analysis::Shares;
using model::EntityField;

constexpr uint64_t ATTRIBUTE_SPANS_MAX = 40'000;
constexpr size_t ATTRIBUTE_FIELDS_MAX = 50;
constexpr size_t ATTRIBUTE_VALUES_MAX = 4;
constexpr size_t ATTRIBUTE_FINDINGS_MAX = 3;
constexpr double ATTRIBUTE_DIFFERENCE_MIN = 0.4;
constexpr double OTHER_ATTRIBUTE_RELEVANCE = 0.8;  // a process ID says less than the pod that it belongs to

/// These describe the result of a request, so they always differ.
bool is_outcome_attribute(std::string_view key) {
    constexpr std::string_view WORDS[] = {"status", "error", "exception", "response", "duration", "outcome"};
    return std::ranges::any_of(WORDS, [&](std::string_view word) { return key.find(word) != key.npos; });
}

/// All arguments outlive it.
class AttributeComparison {
  public:
    AttributeComparison(const CollectorInput& input, const TraceChange& change)
        : graph_(input.entities.graph), change_(change), window_(incident_period(input.windows)), splitter_(graph_) {}

    void add(const model::SpanBatch& trace) {
        splitter_.split(trace);
        for (const TraceRequest& request : splitter_.requests()) {
            if (request.service->id != change_.operation->service->id ||
                request.name->id != change_.operation->name->id || !window_.contains(request.span->end_ns))
                continue;
            shares_.begin(is_about_errors() ? request.failed && !request.has_failed_call
                                            : static_cast<double>(request.self_ns) * 1e-9 > change_.threshold_s);
            const auto resource = trace.attributes_of(trace.resource_of(*request.span).attributes);
            count(trace, trace.attributes_of(request.span->attributes));
            count(trace, resource);
            note_identity(model::identify(resource));
        }
    }

    /// The strongest first.
    [[nodiscard]] std::vector<Finding> findings() const {
        std::vector<Finding> out;
        for (const Shares::Field& field : shares_.ranked(ATTRIBUTE_FIELDS_MAX, ATTRIBUTE_VALUES_MAX))
            for (const Shares::Value& value : field.values)
                if (std::optional<Finding> finding = finding_of(field.name, value)) out.push_back(*std::move(finding));
        std::ranges::stable_sort(out, std::greater<>(), &Finding::strength);
        out.resize(std::min(out.size(), ATTRIBUTE_FINDINGS_MAX));
        return out;
    }

  private:
    struct Identity {
        EntityField field = EntityField::version;
        std::optional<model::EntityRef> place;
    };

    [[nodiscard]] bool is_about_errors() const { return change_.finding.kind == FindingKind::own_errors; }

    void count(const model::SpanBatch& trace, std::span<const model::Attribute> attributes) {
        traceql::TraceView view(trace);
        for (const model::Attribute& attribute : attributes) {
            if (attribute.value.kind > model::ValueKind::real || is_outcome_attribute(attribute.key)) continue;
            shares_.add(attribute.key, view.converted(attribute.value));
            if (attribute.value.kind != model::ValueKind::text) unquoted_keys_.emplace(attribute.key);
        }
    }

    void note_identity(const model::EntityIdentity& identity) {
        for (const EntityField field : {EntityField::version, EntityField::pod, EntityField::host}) {
            const model::Label& label = identity.source(field);
            const auto [entry, is_new] =
                identities_.try_emplace({std::string(label.name), std::string(label.value)}, Identity{field});
            if (!is_new || field == EntityField::version) continue;
            for (const model::EntityRef& ref : graph_.resolve(identity))
                if (ref.type == (field == EntityField::pod ? model::EntityType::pod : model::EntityType::host))
                    entry->second.place = ref;
        }
    }

    [[nodiscard]] std::string condition_of(const std::string& key, const Shares::Value& value) const {
        traceql::Field field;
        field.kind = traceql::Field::Kind::attribute;
        field.text = key;
        const std::string name = print(field);
        if (std::isinf(value.from)) return name + " < 0";
        if (value.text.empty()) return fmt::format("{0} >= {1} && {0} < {2}", name, value.from, value.to);
        std::string out = name + " = ";
        if (unquoted_keys_.contains(key)) return out + value.text;
        query::append_quoted(out, value.text);
        return out;
    }

    [[nodiscard]] std::optional<Finding> finding_of(const std::string& key, const Shares::Value& value) const {
        const Proportion bad{static_cast<double>(value.count.selected),
                             static_cast<double>(shares_.members().selected)};
        const Proportion good{static_cast<double>(value.count.others), static_cast<double>(shares_.members().others)};
        const double difference = bad.value() - good.value();
        if (difference < ATTRIBUTE_DIFFERENCE_MIN || good.total == 0) return std::nullopt;
        Finding out{.kind = FindingKind::attribute,
                    .entity = change_.finding.entity,
                    .strength = change_.finding.strength * certainty_of_score(proportion_score(good, bad)) *
                                std::sqrt(difference),
                    .effect = difference};
        std::string what = value.text.empty() ? fmt::format("have {} from {} to {}", key, value.from, value.to)
                                              : fmt::format("have {}={}", key, value.text);
        if (const auto known = identities_.find({key, value.text}); known != identities_.end()) {
            what = fmt::format("run on {} {}", to_string(known->second.field), value.text);
            out.peer = known->second.place;
            if (known->second.field == EntityField::version) out.version = value.text;
        } else {
            out.strength *= OTHER_ATTRIBUTE_RELEVANCE;
        }
        out.summary =
            fmt::format("{} of the {} {} requests to {} {}, compared with {} of the others",
                        format_percent(bad.value()), is_about_errors() ? "failed" : "slow",
                        change_.operation->name->label(), out.entity.name, what, format_percent(good.value()));
        out.evidence = {{.language = "traceql",
                         .query = fmt::format("{{ {} && {} }}", change_.bad_requests, condition_of(key, value))}};
        return out;
    }

    const entity::Graph& graph_;
    const TraceChange& change_;
    const PeriodNs window_;
    TraceRequests splitter_;
    Shares shares_;
    std::set<std::string> unquoted_keys_;
    std::map<std::pair<std::string, std::string>, Identity> identities_;  // by key and value
};

}  // namespace

Status find_span_attributes(const CollectorInput& input,
                            query::Context& context,
                            const TraceChange& change,
                            const std::vector<PeriodNs>& slices,
                            Findings& out) {
    const PeriodNs window = incident_period(input.windows);
    TraceSample sample{
        window, slices, ATTRIBUTE_SPANS_MAX, {.events = false}, {service_condition(change.finding.entity.name)}};
    if (const SpanName& name = *change.operation->name; !name.is_template)
        sample.conditions.push_back(
            {.field = model::SpanField::name, .value = {.kind = model::ValueKind::text, .text = name.text}});
    AttributeComparison comparison(input, change);
    TRY(read_trace_sample(input.sources.traces, context, sample,
                          [&](const model::SpanBatch& trace) { comparison.add(trace); }));
    std::ranges::move(comparison.findings(), std::back_inserter(out.all));
    return {};
}

}  // namespace belfry::insight
