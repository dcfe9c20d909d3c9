#include "api/pixie/window_run.h"

#include "api/pixie/export_sink.h"
#include "api/pixie/script_run.h"
#include "api/pixie/visibility.h"
#include "base/time_units.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

/// Counts a script's rows and exports instead of encoding them.
class RunRecorder final : public ResultEncoder {
  public:
    RunRecorder(ScheduleRun& run, bool is_alarm) : run_(run), is_alarm_(is_alarm) {}

    std::string begin(const std::vector<pxl::PlanOutput>& outputs) override {
        outputs_ = &outputs;
        return {};
    }
    std::string rows(size_t output, const RowSlice& slice) override {
        if (!(*outputs_)[output].export_spec) {
            run_.rows += static_cast<int64_t>(slice.end - slice.begin);
            return {};
        }
        for (size_t row = slice.begin; row < slice.end; ++row) {
            run_.exported += slice.batch.columns[EXPORTED_COLUMN]->integers[row];
            run_.rejected += slice.batch.columns[REJECTED_COLUMN]->integers[row];
            note(slice.batch.columns[EXPORT_MESSAGE_COLUMN]->string_at(row));
        }
        return {};
    }
    std::string end(size_t output, bool truncated) override {
        if (truncated) note(fmt::format("the table '{}' is truncated", (*outputs_)[output].name));
        return {};
    }
    std::string summary(const RunSummary& done) override {
        const bool begins_late = done.complete_since_ns > ns_of_ms(run_.from_ms);
        run_.predates_capture = done.complete_since_ns >= ns_of_ms(run_.to_ms) && done.rows_scanned == 0;
        run_.outcome = done.incomplete.empty() && done.warnings.empty() && !begins_late ? "ok" : "incomplete";
        if (done.reads_captured_rows && !done.complete_since_ns) {
            run_.outcome = is_alarm_ && run_.rows == 0 ? "skipped" : "incomplete";
            note("the script reads captured data, but capture is off on every connected node (capture.enabled)");
        }
        for (const std::string& warning : done.warnings)
            note(warning);
        if (begins_late && done.warnings.empty())
            note(
                "a node has no captured rows for the start of this window, as after a restore, or a restart without "
                "capture.persist");
        return {};
    }
    std::string failure(const Error& /*error*/) override { return {}; }

  private:
    void note(std::string_view text) {
        if (text.empty()) return;
        run_.message = fleet::shortened(fmt::format("{}{}{}", run_.message, run_.message.empty() ? "" : "; ", text),
                                        fleet::MESSAGE_BYTES_MAX);
    }

    ScheduleRun& run_;  // outlives this
    const bool is_alarm_;
    const std::vector<pxl::PlanOutput>* outputs_ = nullptr;
};

}  // namespace

Result<ScheduleRun> run_window(const PxlParts& parts, const Schedule& schedule, const WindowRequest& window) {
    const http::Request request{
        .identity = schedule.author, .disconnected = window.cancelled, .warnings = std::make_shared<Warnings>()};
    const RunRequest run{.script = {.text = schedule.script},
                         .allows_streams = false,
                         .may_trace = false,
                         .window = pxl::RunWindow{ns_of_ms(window.from_ms), ns_of_ms(window.to_ms)},
                         .destination = window.destination,
                         .requires_live_nodes = window.requires_live_nodes,
                         .settled_ns = ns_of_ms(window.to_ms + schedule.delay_ms / 2),
                         .is_backtest = window.is_backtest};
    ScheduleRun out{.from_ms = window.from_ms, .to_ms = window.to_ms};
    http::Response response;
    std::optional<pxl::SourcePosition> position;
    Status ran =
        run_script(parts, request, run, std::make_unique<RunRecorder>(out, schedule.alarm), response, position);
    if (position) return make_error(Code::unavailable, "line {}: {}", position->line, ran.error().message);
    TRY(std::move(ran));
    for (bool has_more = static_cast<bool>(response.more); has_more;)
        has_more = TRY(response.more(response.body));
    return out;
}

Status check_schedule_script(const PxlParts& parts, const Schedule& schedule, pxl::SourcePosition& position) {
    pxl::Environment environment = environment_for(parts, schedule.author);
    environment.may_trace = false;
    environment.window = {environment.now_ns - ns_of_ms(schedule.interval_ms), environment.now_ns};
    query::Context context(schedule.tenant, parts.limits, parts.clock);
    const pxl::Plan plan = TRY(pxl::compile({.text = schedule.script}, environment, context, position));
    position = {};
    const auto displays = [](const pxl::PlanOutput& output) { return !output.export_spec; };
    if (schedule.alarm && std::none_of(plan.outputs.begin(), plan.outputs.end(), displays))
        return make_error(Code::invalid, "a script with \"alarm\" must call px.display with the rows that raise it");
    return {};
}

}  // namespace belfry::pixie
