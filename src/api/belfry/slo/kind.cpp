#include "api/belfry/slo/kind.h"

#include "alarm/rules/query_run.h"
#include "api/belfry/service_calls.h"
#include "api/belfry/slo/burn_rate.h"
#include "model/entity.h"

#include <fmt/ranges.h>

#include <set>
#include <string>
#include <utility>

namespace belfry::api {
namespace {

Status check_slo(const Slo& slo) {
    if (slo.service.empty() == slo.monitor.empty())
        return make_error(Code::invalid, "service or monitor is required, but not both");
    if (!(slo.objective > 1 && slo.objective < 100))
        return make_error(Code::invalid, "objective must be a percentage above 1 and below 100, such as 99.9");
    if (slo.monitor.empty()) return {};
    if (slo.latency_ms > 0) return make_error(Code::invalid, "latency_ms applies only to services");
    if (!slo.name_space.empty()) return make_error(Code::invalid, "namespace applies only to services");
    if (!slo.environment.empty()) return make_error(Code::invalid, "environment applies only to services");
    return {};
}

Status remove_slo_alarms(resource::Draft& draft) {
    const Slo slo = Slo::read(draft.document.name, resource::json_view(draft.document.json));
    for (const catalog::AlarmDefinition& definition : burn_rate_alarms(slo, draft.document))
        draft.related.emplace_back(catalog::RemoveDocument{std::string(catalog::ALARM_DEFINITION), definition.id});
    return {};
}

/// Only a warning, because an SLO may precede its service. A tenant without any service gets none.
Status warn_of_unknown_service(const ServiceApi& services, const Slo& slo, resource::Draft& draft) {
    query::Context context(draft.document.tenant, services.limits, services.clock);
    const TrendReader trends(services.engine, {draft.now_ms - SLO_DAY_MS, draft.now_ms}, context, context);
    std::set<std::string> candidates;
    for (const model::Labels& labels : TRY(trends.request_series({slo.service}))) {
        const std::string_view name_space = labels.get(model::ENTITY_NAMESPACE_LABEL);
        const std::string_view environment = labels.get(model::ENTITY_ENVIRONMENT_LABEL);
        if (name_space == slo.name_space && environment == slo.environment) return {};
        candidates.insert(
            fmt::format("; it had requests with namespace '{}' and environment '{}'", name_space, environment));
    }
    if (candidates.empty() && TRY(trends.services_with_spans()).empty()) return {};
    draft.warnings.push_back(fmt::format("no requests matched service {} in the day before this was applied{}",
                                         slo.subject(), fmt::join(candidates, "")));
    return {};
}

Status build_slo(const ServiceApi& services, resource::Draft& draft) {
    const Slo slo = Slo::read(draft.document.name, draft.spec);
    TRY(check_slo(slo));
    if (!slo.monitor.empty() && slo.objective > 99.95)
        draft.warnings.emplace_back("one check per minute cannot measure an objective above 99.95 %");
    if (slo.monitor.empty()) (void)warn_of_unknown_service(services, slo, draft);  // saving must not depend on a query
    if (!slo.has_alarms) return remove_slo_alarms(draft);
    for (const catalog::AlarmDefinition& definition : burn_rate_alarms(slo, draft.document)) {
        TRY(alarm::check_query_definition(definition));
        catalog::Document document = catalog::to_document(definition);
        document.updated_by = "belfry";  // generated definitions are not exported
        draft.related.emplace_back(std::move(document));
    }
    return {};
}

}  // namespace

resource::Kind slo_kind(const ServiceApi& services) {
    using resource::Type;
    return {
        .name = SLO_KIND,
        .help = "A service level objective of a service or an uptime monitor, with burn-rate alarms.",
        .write = "slos.write",
        .fields =
            {
                {.name = "service", .help = "The service whose requests are measured.", .max = 1'024},
                {.name = "namespace", .help = "The service's namespace. Required if it has one.", .max = 1'024},
                {.name = "environment", .help = "The service's environment. Required if it has one.", .max = 1'024},
                {.name = "monitor", .help = "The uptime monitor, instead of a service.", .reference = "uptime_monitor"},
                {.name = "objective",
                 .type = Type::number,
                 .help = "The percentage of good requests, or of uptime.",
                 .required = true},
                {.name = "latency_ms",
                 .type = Type::duration,
                 .help = "Makes it a latency SLO: slower requests are bad, instead of failed ones.",
                 .min = 1},
                {.name = "period_days",
                 .type = Type::integer,
                 .help = "The rolling period of the error budget.",
                 .fallback = "30",
                 .min = 7,
                 .max = 90},
                {.name = "alarms",
                 .type = Type::boolean,
                 .help = "Generates the burn-rate alarms.",
                 .fallback = "true"},
            },
        .build = [services](resource::Draft& draft) { return build_slo(services, draft); },
        .remove = remove_slo_alarms,
    };
}

}  // namespace belfry::api
