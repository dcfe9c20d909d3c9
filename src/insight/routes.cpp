#include "insight/routes.h"

#include "http/route_table.h"
#include "insight/analyzer.h"
#include "insight/ranking.h"
#include "insight/request.h"

namespace belfry::insight {
namespace {

std::optional<model::EntityRef> named_scope(const Analyzer& analyzer,
                                            const std::string& tenant,
                                            const InsightRequest& request) {
    model::EntityIdentity identity = model::identify_pairs(request.labels);
    identity.add(model::ENTITY_ENVIRONMENT_LABEL, request.environment);
    return request.entity ? request.entity : analyzer.resolve(tenant, identity);
}

/// Adds a warning if the scope is unknown or ambiguous.
std::optional<model::EntityRef> requested_scope(const Analyzer& analyzer,
                                                const std::string& tenant,
                                                const Ranking& ranking,
                                                InsightRequest& request) {
    const size_t environment_labels = model::identify_pairs(request.labels).environment().empty() ? 0 : 1;
    std::optional<model::EntityRef> wanted = named_scope(analyzer, tenant, request);
    if (!wanted) {
        if (request.labels.size() > environment_labels)
            request.warnings.emplace_back("scope is ignored, because it names no service, host, pod or container");
        return std::nullopt;
    }
    const std::vector<model::EntityRef> matches = analyzer.find(tenant, *wanted, request.any_type);
    if (matches.size() > 1)
        request.warnings.push_back(fmt::format("scope matches {} entities, such as {}; using {}", matches.size(),
                                               matches[1].display_name(), matches[0].display_name()));
    if (!matches.empty()) return matches.front();
    if (ranking.knows(*wanted)) return wanted;
    request.warnings.push_back(
        fmt::format("scope is ignored, because \"{:.200}\" was not found", wanted->display_name()));
    return std::nullopt;
}

Result<http::Response> post_insights(const InsightApi& api, const http::Request& request) {
    InsightRequest parsed = TRY(parse_request(request.body, api.clock.now_ms()));
    const std::string& tenant = request.identity.tenant;
    std::optional<OnsetScope> onset;
    if (!parsed.has_baseline) onset = {named_scope(api.analyzer, tenant, parsed), parsed.environment};
    const Findings findings =
        api.analyzer.examine(tenant, parsed.windows, api.limits,
                             {.disconnected = request.disconnected, .warnings = request.warnings}, onset);
    const Ranking ranking(findings);
    const Report report = ranking.report(requested_scope(api.analyzer, tenant, ranking, parsed), parsed.environment);
    for (std::string& warning : parsed.warnings)
        if (request.warnings) (void)request.warnings->add(std::move(warning));
    JsonWriter json;
    write_report(json, report);
    return http::json_response(json.take());
}

}  // namespace

void add_insight_routes(http::Router& router, const InsightApi& api) {
    const http::RouteTable<InsightApi> rows = {
        {"POST", "/api/v1/insights", http::Access::read, post_insights, {.warnings = http::WarningField::always}}};
    http::add_routes(router, api, rows, {.plain_body = true});
}

}  // namespace belfry::insight
