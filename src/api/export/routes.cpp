#include "api/export/routes.h"

#include "api/export/pages.h"
#include "api/prometheus/api_style.h"
#include "api/prometheus/json_line.h"
#include "api/prometheus/params.h"
#include "api/query_context.h"
#include "base/time_units.h"
#include "http/route_table.h"
#include "http/strict_parameters.h"

namespace belfry::api {
namespace {

/// Each page is a query of its own, so a slow client holds no files and hits no timeout.
struct PagedBody {
    ExportSources sources;
    http::Request request;
    ExportPages pages;
    bool ends_with_warnings = false;
    std::string page = {};
    size_t sent_bytes = 0;
    bool has_more = true;

    Result<bool> operator()(std::string& out) {
        while (sent_bytes == page.size() && has_more) {
            page.clear();
            sent_bytes = 0;
            query::Context context = query_context(request, sources.limits, sources.clock);
            has_more = TRY(pages(context, page));
            if (!has_more && ends_with_warnings) append_json_warnings(page, *request.warnings);
        }
        const std::string_view part = std::string_view(page).substr(sent_bytes, http::BODY_PART_BYTES);
        out += part;
        sent_bytes += part.size();
        return has_more || sent_bytes < page.size();
    }
};

Result<http::Response> stream_pages(const ExportSources& sources, const http::Request& request, ExportPages pages) {
    PagedBody body{sources, subrequest_of(request), std::move(pages), request.param("allow_partial") == "true"};
    if (body.ends_with_warnings) body.request.warnings = std::make_shared<Warnings>();
    return http::long_response("application/stream+json; charset=utf-8", std::move(body));
}

Result<ExportRange> export_range(const http::Request& request) {
    const model::TimeRange range = TRY(range_params(request));
    return ExportRange{ns_of_ms(std::max<int64_t>(range.from_ms, 0)), ns_of_ms(std::max<int64_t>(range.to_ms, 0))};
}

Result<http::Response> export_logs(const ExportSources& sources, const http::Request& request) {
    TRY(http::check_parameters(request, {"match[]", "start", "end", "allow_partial"}));
    const ExportRange range = TRY(export_range(request));
    return stream_pages(sources, request, log_pages(sources.logs, TRY(match_params(request)), range));
}

Result<http::Response> export_traces(const ExportSources& sources, const http::Request& request) {
    if (request.param("match[]")) return make_error(Code::invalid, "match[] does not apply to traces");
    TRY(http::check_parameters(request, {"start", "end", "allow_partial"}));
    return stream_pages(sources, request, span_pages(sources.traces, TRY(export_range(request))));
}

}  // namespace

void add_export_routes(http::Router& router, const ExportSources& sources) {
    const http::RouteTable<ExportSources> rows = {
        {"GET", "/api/v1/export/logs", http::Access::read, export_logs},
        {"GET", "/api/v1/export/traces", http::Access::read, export_traces},
    };
    http::add_routes(router, sources, rows, PROMETHEUS_STYLE);
}

}  // namespace belfry::api
