#include "app/components/diagnostics.h"

#include "base/build_info.h"
#include "base/json.h"
#include "base/log_tail.h"
#include "http/route_table.h"

namespace belfry::app {
namespace {

// A crash is reported until one run has lasted this long. So a crash loop is one alarm, and downtime cannot hide a crash.
constexpr int64_t CRASH_REPORT_MS = 1'800'000;

}  // namespace

DiagnosticsComponent::DiagnosticsComponent(Shared& shared)
    : shared_(shared),
      diagnostics_(shared.files, shared.data),
      crashes_(diagnostics_.recent_crashes()),
      build_info_("belfry_build_info",
                  "Always 1. The labels are the version and the commit of this process.",
                  {{"version", shared.server.version}, {"revision", std::string(build_commit())}}) {
    build_info_.set(1);
}

void DiagnosticsComponent::add_routes(http::Router& router) {
    const http::RouteTable<const DiagnosticsComponent*> rows = {
        {"GET",
         std::string(DIAGNOSTICS_PATH),
         "server.manage",
         [](const DiagnosticsComponent* self, const http::Request&) { return self->download(); },
         {.placement = http::Placement::this_node}},
    };
    http::add_routes(router, this, rows);
}

Result<http::Response> DiagnosticsComponent::download() const {
    // A full or failing disk must not hide what is in memory.
    Result<DiagnosticFiles> saved = diagnostics_.read_all();
    if (!saved.ok()) log_warn("app", "cannot read the saved diagnostics", {{"error", saved.error().message}});
    DiagnosticFiles files = saved.ok() ? *std::move(saved) : DiagnosticFiles();
    files[Diagnostics::STARTUP_FILE] = startup_json(shared_.server.start_ms, shared_.server.config);
    files[Diagnostics::LATEST_LOG] = log_tail();
    JsonWriter json;
    json.begin_object().key("files").begin_object();
    for (const auto& [name, content] : files)
        json.field(name, content);
    return http::json_response(json.end_object().end_object().take());
}

void DiagnosticsComponent::ready() {
    report_until_ms_ = shared_.clock.monotonic_ms() + CRASH_REPORT_MS;
}

void DiagnosticsComponent::add_status(api::StatusFacts& out) const {
    if (!crashes_ || !is_reporting()) return;
    std::string sentence = "Belfry has restarted after ";
    sentence += crashes_->count == 1 ? "a crash" : fmt::format("{} crashes", crashes_->count);
    if (!crashes_->last_time.empty())
        sentence += fmt::format(" ({}{} at {})", crashes_->count == 1 ? "" : "latest: ", crashes_->last_signal,
                                crashes_->last_time);
    out.problems.push_back({.sentence = sentence + ".", .check = model::HealthCheck::crash, .alerts = true});
}

void DiagnosticsComponent::every_minute() {
    save_log_tail();
    if (!crashes_ || is_marked_reported_ || is_reporting()) return;
    is_marked_reported_ = diagnostics_.mark_reported(*crashes_).ok();  // a failing disk has its own check
}

}  // namespace belfry::app
