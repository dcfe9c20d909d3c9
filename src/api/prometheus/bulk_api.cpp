#include "api/prometheus/bulk_api.h"

#include "api/prometheus/api_style.h"
#include "api/prometheus/bulk_stats.h"
#include "api/query_context.h"

namespace belfry::api {

void BulkApi::add_routes(http::Router& router) {
    using http::Access;
    using Method = Answer (BulkApi::*)(const http::Request&) const;
    const auto counted = [](const std::string& way, Method method) {
        return [way, method](const BulkApi* api, const http::Request& request) {
            Answer answer = (api->*method)(request);
            if (!answer.ok()) bulk_refused_total.at({way, std::string(to_string(answer.error().code))}).add();
            return answer;
        };
    };
    const auto open_metrics = counted("export", &BulkApi::export_open_metrics);
    const auto json_lines = counted("export", &BulkApi::export_json_lines);
    const http::RouteTable<const BulkApi*> rows = {
        {"POST", "/api/v1/read", Access::read, counted("remote_read", &BulkApi::remote_read), {.raw_body = true}},
        {"GET", "/federate", Access::read, counted("federate", &BulkApi::federate)},
        {"GET POST", "/api/v1/export/openmetrics", Access::read, open_metrics},
        {"GET POST", "/api/v1/export", Access::read, json_lines},
    };
    http::add_routes(router, this, rows, PROMETHEUS_STYLE);
}

std::shared_ptr<query::Context> BulkApi::shared_context(const http::Request& request,
                                                        std::shared_ptr<Warnings> trailing) const {
    query::BudgetLimits limits = options_.limits;
    limits.samples_max = 0;
    limits.wall_ms_max = options_.config.wall_ms_max;
    http::Request own = subrequest_of(request);
    if (trailing) own.warnings = std::move(trailing);
    // make_shared would have to move the context.
    return std::shared_ptr<query::Context>(new query::Context(query_context(own, limits, clock_)));
}

std::shared_ptr<Warnings> BulkApi::trailing_warnings(const http::Request& request) {
    return request.param("allow_partial") == "true" ? std::make_shared<Warnings>() : nullptr;
}

Result<model::Labels> parse_external_labels(const std::vector<std::string>& lines) {
    std::vector<model::Label> labels;
    for (const std::string& line : lines) {
        const size_t equals = line.find('=');
        if (equals == 0 || equals == std::string::npos || equals + 1 == line.size())
            return make_error(Code::invalid, "bulk.external_labels: {} is not name=value", line);
        labels.push_back({std::string_view(line).substr(0, equals), std::string_view(line).substr(equals + 1)});
    }
    return model::Labels::from(std::move(labels));
}

}  // namespace belfry::api
