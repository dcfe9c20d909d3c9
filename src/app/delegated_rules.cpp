#include "app/delegated_rules.h"

#include "base/hash.h"
#include "query/logql/parser.h"
#include "shard/wire_types.h"

namespace belfry::shard {

void fields(auto& wire, alarm::DelegatedQuery& v) {
    wire(v.is_logql, v.text, v.times.start_ms, v.times.end_ms, v.times.step_ms, v.options.lookback_ms,
         v.options.default_step_ms);
}

void fields(auto& wire, query::ResultSeries& v) {
    wire(v.labels, v.samples);
}

void fields(auto& wire, promql::QueryResult& v) {
    wire(v.kind, v.time_ms, v.scalar, v.string, v.series, v.warnings, v.infos);
}

}  // namespace belfry::shard

namespace belfry::app {

alarm::Delegate rule_delegate(const Shared& shared) {
    if (shared.leader_tasks == nullptr || !shared.config.shards.delegate) return nullptr;
    return [&tasks = *shared.leader_tasks](const alarm::DelegatedQuery& asked,
                                           query::Context& context) -> std::optional<promql::QueryResult> {
        const Result<std::string> response = tasks.run(
            tasks.choose(hash64(asked.text, hash64(context.tenant()))), shard::LeaderTask::rule_query,
            shard::to_wire(asked, context.tenant(), context.limits().wall_ms_max, context.accepts_ingestion_gap()),
            [&context] { return context.check(); });
        promql::QueryResult out;
        if (!response.ok() || !shard::WireReader(*response).read(out).ok()) return std::nullopt;
        const auto is_valid = [](const query::ResultSeries& one) { return shard::has_equal_columns(one.samples); };
        return std::ranges::all_of(out.series, is_valid) ? std::optional(std::move(out)) : std::nullopt;
    };
}

Result<std::string> serve_rule_query(const alarm::Asked& stores,
                                     query::BudgetLimits limits,
                                     const Clock& clock,
                                     std::string_view request,
                                     const shard::LeaderTasks::Canceled& canceled) {
    alarm::DelegatedQuery asked;
    std::string_view tenant;
    bool accepts_ingestion_gap = false;
    TRY(shard::WireReader(request).read(asked, tenant, limits.wall_ms_max, accepts_ingestion_gap));
    query::Context context(tenant, limits, clock, {.disconnected = canceled});
    if (accepts_ingestion_gap) context.accept_ingestion_gap();
    if (asked.is_logql) {
        const logql::Query parsed = TRY(logql::parse(asked.text));
        if (parsed.series() == nullptr) return make_error(Code::invalid, "a rule needs a metric query");
        return shard::to_wire(TRY(alarm::ask_lines(stores.lines, parsed, asked.times, context)));
    }
    return shard::to_wire(TRY(asked.times.start_ms == asked.times.end_ms
                                  ? stores.engine.run_instant(asked.text, asked.times.end_ms, asked.options, context)
                                  : stores.engine.run_range(asked.text, asked.times, asked.options, context)));
}

}  // namespace belfry::app
