#include "api/pixie/profile_route.h"

#include "api/pixie/distributed_run.h"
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
#include "query/pxl/compiler.h"

namespace belfry::pixie {
namespace {

struct ProfileSelection {
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    // The filters of the scripts `perf_flamegraph`, `service` and `pod`
    std::string service;
    std::string exact_service;
    std::string pod;
    std::string environment;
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
    ProfileSelection selection{.service = request.query.get("service").value_or(""),
                               .exact_service = request.query.get("exact_service").value_or(""),
                               .pod = request.query.get("pod").value_or(""),
                               .environment = request.query.get("environment").value_or("")};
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

constexpr std::string_view PROFILE_SCRIPT = R"(import px
def samples(first_ns: int, last_ns: int, service: str, exact_service: str, pod: str):
    df = px.DataFrame('stack_traces.beta', start_time=first_ns, end_time=last_ns)
    df.service = df.ctx['service']
    df = df[px.contains_any(df.service, service)]
    short_name = px.substring(df.service, px.find(df.service, '/') + 1, px.length(df.service))
    df = df[df.service == exact_service or short_name == exact_service or exact_service == '']
    df = df[df.ctx['pod'] == pod or pod == '']
    return df.groupby(['upid', 'service', 'stack_trace', 'period']).agg(count=('count', px.sum))
)";

/// Receives the result of `PROFILE_SCRIPT`.
class ProfileSink final : public pxl::ResultSink {
  public:
    ProfileSink(PprofBuilder& profile, std::optional<uint64_t> pid) : profile_(profile), pid_(pid) {}

    [[nodiscard]] Status rows(size_t /*output*/, const table::Batch& batch) override {
        for (size_t row = 0; row < batch.rows; ++row) {
            const PprofBuilder::Sample sample{.stack = batch.columns[2]->string_at(row),
                                              .service = batch.columns[1]->string_at(row),
                                              .pid = table::pid_of(batch.columns[0]->uint128_at(row)),
                                              .period_ns = batch.columns[3]->integers[row],
                                              .count = batch.columns[4]->integers[row]};
            if (pid_.value_or(sample.pid) == sample.pid) TRY(profile_.add(sample));
        }
        return {};
    }
    [[nodiscard]] Status end(size_t /*output*/, bool /*truncated*/) override { return {}; }

  private:
    PprofBuilder& profile_;  // outlives this
    const std::optional<uint64_t> pid_;
};

Status add_profile_samples(const PxlParts& parts,
                           const http::Identity& identity,
                           const ProfileSelection& selection,
                           query::Context& context,
                           PprofBuilder& profile) {
    if (selection.from_ns == selection.to_ns) return {};
    pxl::Environment visible = environment_for(parts, identity);
    const pxl::Script script{.text = std::string(PROFILE_SCRIPT),
                             .arguments = {{"first_ns", std::to_string(selection.from_ns)},
                                           {"last_ns", std::to_string(selection.to_ns - 1)},
                                           {"service", selection.service},
                                           {"exact_service", selection.exact_service},
                                           {"pod", selection.pod}},
                             .entry_points = {{.output = "samples", .function = "samples"}},
                             .deployment_environment = selection.environment};
    pxl::SourcePosition position;
    pxl::Plan plan = TRY(pxl::compile(script, visible, context, position));
    plan.rows_max = UINT64_MAX;
    std::unique_ptr<DistributedRun> distributed;
    RunSummary summary;
    if (visible.is_distributed) distributed = TRY(DistributedRun::split(parts, identity, plan, context));
    if (distributed) TRY(distributed->begin_round(Delivery::atomic, visible, context, summary));
    for (const std::string& node : summary.incomplete)
        profile.add_comment(fmt::format("Incomplete profile: no samples from {}", node));
    ProfileSink sink(profile, selection.pid);
    return pxl::Execution(std::move(plan)).run(visible, context, sink);
}

Result<http::Response> get_profile(const PxlParts& parts, const http::Request& request) {
    const ProfileSelection selection = TRY(read_profile_selection(request, parts.clock.now_ms()));
    query::Context context = api::query_context(request, parts.limits, parts.clock);
    PprofBuilder profile(context);
    TRY(add_profile_samples(parts, request.identity, selection, context, profile));
    http::Response response;
    response.content_type = "application/octet-stream";
    response.set_header("Content-Disposition", "attachment; filename=\"cpu.pb.gz\"");
    response.set_header("Cache-Control", "no-store");
    response.body =
        codec::compress(codec::Coding::gzip, profile.encode({.from_ns = selection.from_ns, .to_ns = selection.to_ns}));
    return response;
}

}  // namespace

void add_profile_route(http::Router& router, const PxlParts& parts) {
    http::add_routes<PxlParts>(router, parts, {{"GET", "/api/v1/capture/profile", "pxl.run", get_profile}});
}

}  // namespace belfry::pixie
