#include "api/pixie/profile_route.h"

#include "api/pixie/pprof.h"
#include "api/pixie/visibility.h"
#include "api/query_context.h"
#include "base/duration.h"
#include "base/number.h"
#include "base/time.h"
#include "base/time_units.h"
#include "codec/compress.h"
#include "http/permission.h"
#include "http/route_table.h"
#include "table/schemas.h"

namespace belfry::pixie {
namespace {

struct ProfileParts {
    PxlParts pxl;
    int64_t period_ns = 0;
};

struct ProfileSelection {
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    std::string service;  // a substring, as in the flame graph scripts
    std::optional<uint64_t> pid;
};

Result<int64_t> profile_time_ns(const std::string& text, const TimeContext& context) {
    if (text.starts_with('-'))
        if (const auto ago_ms = parse_duration_ms(text.substr(1)))
            return ns_of_ms(std::max<int64_t>(context.now_ms - *ago_ms, 0));
    const int64_t time_ms = TRY(read_time_ms(text, context));
    return ns_of_ms(std::max<int64_t>(time_ms, 0));
}

Result<ProfileSelection> read_profile_selection(const http::Request& request, int64_t now_ms) {
    ProfileSelection selection{.service = request.query.get("service").value_or("")};
    const std::string start = request.query.get("start").value_or("-5m");
    const std::string end = request.query.get("end").value_or("now");
    selection.from_ns = TRY(profile_time_ns(start, {.now_ms = now_ms}).context("start"));
    selection.to_ns = TRY(profile_time_ns(end, {.now_ms = now_ms, .is_end = true}).context("end"));
    if (selection.to_ns < selection.from_ns) return make_error(Code::invalid, "end is before start");
    if (const auto pid = request.query.get("pid")) {
        selection.pid = parse_uint(*pid);
        if (!selection.pid) return make_error(Code::invalid, "pid must be a process ID");
    }
    return selection;
}

Status add_profile_samples(const pxl::Environment& visible,
                           const ProfileSelection& selection,
                           query::Context& context,
                           PprofBuilder& profile) {
    const auto add_batch = [&](const table::Batch& batch) -> Result<bool> {
        for (size_t row = 0; row < batch.rows; ++row) {
            const table::Uint128 upid = batch.columns[0]->uint128_at(row);
            PprofBuilder::Sample sample{.stack = batch.columns[1]->string_at(row),
                                        .pid = table::pid_of(upid),
                                        .count = batch.columns[2]->integers[row]};
            if (const auto process = visible.metadata->processes.find(upid);
                process != visible.metadata->processes.end())
                sample.service = process->second->workload->service_name;
            if (selection.pid.value_or(sample.pid) == sample.pid &&
                sample.service.find(selection.service) != std::string_view::npos)
                TRY(profile.add(sample));
        }
        TRY(context.check());
        return true;
    };
    const table::Schema& schema = table::schema_of(table::TableId::stack_traces);
    pxl::ScanRequest scan{.from_ns = selection.from_ns, .to_ns = selection.to_ns};
    for (const std::string_view name : {"upid", "stack_trace", "count"})
        scan.columns.push_back(table::find_field(schema.relation, name).value_or(0));
    for (const auto& source : visible.tables)
        if (source->name() == schema.name) TRY(source->scan(scan, context, add_batch));
    return {};
}

Result<http::Response> get_profile(const ProfileParts& parts, const http::Request& request) {
    if (auto rejected = http::require_credential(request)) return *std::move(rejected);
    const ProfileSelection selection = TRY(read_profile_selection(request, parts.pxl.clock.now_ms()));
    query::Context context = api::query_context(request, parts.pxl.limits, parts.pxl.clock);
    PprofBuilder profile(context);
    TRY(add_profile_samples(environment_for(parts.pxl, request.identity), selection, context, profile));
    http::Response response;
    response.content_type = "application/octet-stream";
    response.set_header("Content-Disposition", "attachment; filename=\"cpu.pb.gz\"");
    response.set_header("Cache-Control", "no-store");
    response.body = codec::compress(
        codec::Coding::gzip,
        profile.encode({.from_ns = selection.from_ns, .to_ns = selection.to_ns, .period_ns = parts.period_ns}));
    return response;
}

}  // namespace

void add_profile_route(http::Router& router, const PxlParts& parts, uint64_t profile_hz) {
    const ProfileParts with{parts, profile_hz == 0 ? 0 : static_cast<int64_t>(1'000'000'000 / profile_hz)};
    http::add_routes<ProfileParts>(router, with, {{"GET", "/api/v1/capture/profile", http::Access::read, get_profile}});
}

}  // namespace belfry::pixie
