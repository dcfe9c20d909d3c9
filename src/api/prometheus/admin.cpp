#include "api/prometheus/admin.h"

#include "api/deletion_selector.h"
#include "api/prometheus/api_style.h"
#include "api/prometheus/params.h"
#include "base/json.h"
#include "http/strict_parameters.h"

namespace belfry::api {
namespace {

using Answer = Result<http::Response>;

/// Beyond the year 5000, as a current time in milliseconds is when it is read as seconds.
bool is_implausible(int64_t time_ms) {
    return time_ms >= 100'000'000'000'000 && time_ms != TIME_MAX_MS;
}

Answer delete_series(StoreControl& control, const http::Request& request) {
    TRY(http::check_parameters(request, {"match[]", "start", "end"}));
    const std::vector<model::Matchers> selectors = TRY(match_params(request));
    if (selectors.empty()) return make_error(Code::invalid, "no match[] parameter provided");
    const model::TimeRange range = TRY(range_params(request));
    if (range.from_ms >= range.to_ms) return make_error(Code::invalid, "end timestamp must not be before start time");
    if (is_implausible(range.from_ms) || is_implausible(range.to_ms))
        return make_error(Code::invalid, "start and end are in seconds, not in milliseconds or nanoseconds");
    const auto has_series = [&](const model::Matchers& matchers) {
        return control.has_series(request.identity.tenant, matchers, range);
    };
    for (const model::Matchers& matchers : selectors)
        TRY(check_deletion_selector(matchers, has_series));
    for (const model::Matchers& matchers : selectors)
        TRY(control.erase(request.identity.tenant, matchers, range));
    return http::empty_response();
}

Answer clean_tombstones(StoreControl& control, const http::Request&) {
    TRY(control.clean_tombstones());
    return http::empty_response();
}

Answer make_snapshot(StoreControl& control, const http::Request& request) {
    const std::string skip = request.param("skip_head").value_or("false");
    if (skip != "true" && skip != "false" && skip != "1" && skip != "0")
        return make_error(Code::invalid, "unable to parse boolean 'skip_head' argument: {}", skip);
    JsonWriter json;
    json.begin_object().field("name", TRY(control.make_snapshot(skip == "false" || skip == "0"))).end_object();
    return success(json.text());
}

Answer list_snapshots(StoreControl& control, const http::Request&) {
    JsonWriter json;
    json.begin_object().key("snapshots").begin_array();
    for (const SnapshotEntry& entry : TRY(control.snapshots()))
        json.begin_object().field("name", entry.name).field("bytes", entry.bytes).end_object();
    json.end_array().end_object();
    return http::json_response(json.take());
}

Answer remove_snapshot(StoreControl& control, const http::Request& request) {
    const auto name = request.path_params.find("name");
    TRY(control.remove_snapshot(name == request.path_params.end() ? "" : name->second));
    return http::empty_response();
}

Answer backup(StoreControl& control, const http::Request&) {
    auto response = TRY(http::long_response("application/x-tar", TRY(control.backup())));
    response.set_header("Content-Disposition", "attachment; filename=\"belfry-backup.tar\"");
    response.set_header("Cache-Control", "no-store");
    return response;
}

}  // namespace

void add_store_admin_routes(http::Router& router, StoreControl& control) {
    const http::RouteTable<std::reference_wrapper<StoreControl>> rows = {
        {"POST PUT", "/api/v1/admin/tsdb/delete_series", "telemetry.delete", delete_series, {.deletes = "series"}},
        {"POST PUT", "/api/v1/admin/tsdb/clean_tombstones", "server.manage", clean_tombstones},
        {"POST PUT",
         "/api/v1/admin/tsdb/snapshot",
         "server.manage",
         make_snapshot,
         {.placement = http::Placement::any_node}},
    };
    http::add_routes(router, control, rows, PROMETHEUS_STYLE);
    const http::RouteTable<std::reference_wrapper<StoreControl>> own_rows = {
        {"GET", "/api/v1/belfry/snapshots", "server.manage", list_snapshots},
        {"DELETE",
         "/api/v1/belfry/snapshots/:name",
         "server.manage",
         remove_snapshot,
         {.placement = http::Placement::this_node}},
        // no telemetry: it holds the hashes of keys
        {"GET", "/api/v1/belfry/backup", "backups.download", backup, {.placement = http::Placement::any_node}},
    };
    http::add_routes(router, control, own_rows, {.refuse = query_error});
}

}  // namespace belfry::api
