#include "query/traceql/search.h"

#include "query/traceql/needs.h"
#include "query/traceql/parser.h"
#include "query/traceql/partitions.h"
#include "query/traceql/print.h"
#include "query/traceql/pushdown.h"

namespace belfry::traceql {
namespace {

void add_shown(const Field& field, bool chosen, std::vector<const Field*>& out) {
    // of intrinsics every answer has the name and the duration already
    const bool named = field.kind == Field::Kind::attribute || (chosen && field.kind == Field::Kind::intrinsic);
    const auto same = [&](const Field* other) { return print(*other) == print(field); };
    if (named && std::none_of(out.begin(), out.end(), same)) out.push_back(&field);
    if (field.left) add_shown(*field.left, chosen, out);
    if (field.right) add_shown(*field.right, chosen, out);
}

void add_shown(const Stage& stage, std::vector<const Field*>& out) {
    if (stage.field) add_shown(*stage.field, false, out);
    for (const FieldPtr& field : stage.fields)
        add_shown(*field, true, out);
    for (const StagePtr& inner : stage.stages)
        add_shown(*inner, out);
    if (stage.left) add_shown(*stage.left, out);
    if (stage.right) add_shown(*stage.right, out);
}

/// Also true after an error, which the caller reports when it runs the query again.
bool may_match(const Query& query, const query::Budget& budget, const model::SpanBatch& batch) {
    TraceView trace(batch, &budget);
    const auto sets = run(query, trace, budget);
    return !sets.ok() || !sets->empty();
}

Status scan_candidates(const query::TraceSource& source,
                       const Query& query,
                       const query::TraceScan& scan,
                       query::Context& context,
                       const query::TraceSource::VisitNext& visit) {
    if (const auto* partitions = query::pushdown_source<PartitionedSource>(source))
        if (const std::string text = print(query); parse(text).ok())  // the canonical text can exceed a limit
            return partitions->filter(context, text, scan, visit);
    return source.scan(context, scan, visit);
}

}  // namespace

std::vector<const Field*> shown_fields(const Query& query) {
    std::vector<const Field*> out;
    for (const StagePtr& stage : query.stages)
        add_shown(*stage, out);
    return out;
}

model::SpanNeeds only_services() {
    return {.ids = true, .events = false, .keys = {{"service.name"}}};
}

Status search(const query::TraceSource& source,
              const Query& query,
              const SearchRange& range,
              query::Context& context,
              const VisitMatch& visit) {
    Needs needs{.of_spans = range.needs, .whole_traces = true};
    add_needs(query, needs);
    const query::TraceScan scan{.from_ns = range.from_ns,
                                .to_ns = range.to_ns,
                                .conditions = conditions_of(query, context),
                                .needs = std::move(needs.of_spans),
                                .one_span_meets_all = asks_for_single_spans(query),
                                .filter = std::bind_front(may_match, std::cref(query), std::cref(context))};
    Status failed;
    TRY(scan_candidates(source, query, scan, context, [&](const model::SpanBatch& batch) {
        if (batch.spans.empty()) return true;
        TraceView trace(batch, &context);
        auto sets = run(query, trace, context);
        if (!sets) {
            failed = std::move(sets).error();
            return false;
        }
        const bool wants_more = sets->empty() || visit({trace, *sets});
        failed = trace.check().status();  // the visitor evaluates fields, too
        return wants_more && failed.ok();
    }));
    return failed;
}

Status filter_partition(const query::TraceSource& source,
                        const std::string& text,
                        const query::TraceScan& scan,
                        query::Context& context,
                        const query::TraceSource::VisitNext& visit) {
    constexpr uint64_t PROGRESS_TRACES = 256;
    const Query query = TRY(parse(text));
    uint64_t rejected = 0;
    query::TraceScan local = scan;
    local.conditions = conditions_of(query, context);  // regular expressions are not sent with a scan
    return source.scan(context, local, [&](const model::SpanBatch& batch) {
        if (batch.spans.empty()) return true;
        const bool is_sent = may_match(query, context, batch) || ++rejected % PROGRESS_TRACES == 0;
        return !is_sent || visit(batch);
    });
}

}  // namespace belfry::traceql
