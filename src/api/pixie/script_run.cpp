#include "api/pixie/script_run.h"

#include "api/pixie/distributed_run.h"
#include "api/pixie/export_sink.h"
#include "api/pixie/result_buffer.h"
#include "api/pixie/stats.h"
#include "api/pixie/stream_slot.h"
#include "api/pixie/visibility.h"
#include "api/query_context.h"
#include "audit/requests.h"
#include "http/live_body.h"
#include "query/pxl/plan_edit.h"

namespace belfry::pixie {
namespace {

/// A scheduled window may run twice, and then has to export the same data.
void prepare_scheduled_exports(const RunRequest& run, pxl::Plan& plan) {
    for (pxl::PlanOutput& output : plan.outputs) {
        if (!output.export_spec) continue;
        pxl::ExportSpec spec = *output.export_spec;
        if (!spec.endpoint) spec.endpoint = run.destination;
        spec.is_scheduled = true;
        output.export_spec = std::make_shared<const pxl::ExportSpec>(std::move(spec));
    }
}

/// Removes the exports, and hides the rows that did not exist yet at `to_ns`.
void prepare_backtest(pxl::Plan& plan, int64_t to_ns) {
    std::erase_if(plan.outputs, [](const pxl::PlanOutput& output) { return output.export_spec != nullptr; });
    std::map<pxl::NodePtr, pxl::NodePtr> bounded;
    for (const pxl::NodePtr& node : pxl::topological_order(plan)) {
        pxl::Node copy = *node;
        for (pxl::NodePtr& input : copy.inputs)
            input = bounded.at(input);
        if (auto* scan = std::get_if<pxl::ScanOp>(&copy.op)) scan->request.to_ns = std::min(scan->request.to_ns, to_ns);
        bounded[node] = std::make_shared<const pxl::Node>(std::move(copy));
    }
    for (pxl::PlanOutput& output : plan.outputs)
        output.node = bounded.at(output.node);
}

/// A script from its compilation to the last byte of its response. It runs in rounds: the first produces all tables, and each
/// later one the new rows of the streams. A round has its own query budget, and begins only after the client has read the
/// previous one. One thread at a time.
class ScriptRun {
  public:
    ScriptRun(const PxlParts& parts,
              const http::Request& request,
              const RunRequest& run,
              std::unique_ptr<ResultEncoder> encoder)
        : parts_(parts),
          request_(api::subrequest_of(request)),
          may_export_(run.may_export),
          may_trace_(run.may_trace),
          requires_live_nodes_(run.requires_live_nodes),
          settled_ns_(run.settled_ns),
          encoder_(std::move(encoder)) {}

    /// Runs the first round.
    [[nodiscard]] Status start(const RunRequest& run, std::optional<pxl::SourcePosition>& error_position);
    [[nodiscard]] bool is_stream() const { return !execution_->finished(); }
    /// As `LiveBody::poll`.
    bool read(std::string& out);
    void abort(const Error& error, std::string& out) { out += encoder_->failure(error); }

  private:
    struct Round {
        Round(const PxlParts& parts, const http::Request& request)
            : context(api::query_context(request, parts.limits, parts.clock)) {}
        query::Context context;
        std::optional<ResultBuffer> results;
    };

    [[nodiscard]] pxl::Environment environment() const;
    [[nodiscard]] Status execute(pxl::Environment visible);
    void write_new_warnings(std::vector<std::string> warnings, std::string& out);
    void write_heartbeat(std::string& out);

    const PxlParts& parts_;  // outlives this
    http::Request request_;
    const bool may_export_;
    const bool may_trace_;
    const bool requires_live_nodes_;
    const int64_t settled_ns_;
    const std::unique_ptr<ResultEncoder> encoder_;
    std::vector<pxl::PlanOutput> tables_;  // as the client sees them
    std::unique_ptr<Round> round_;
    std::optional<pxl::Execution> execution_;
    std::unique_ptr<DistributedRun> distributed_;  // null if the script runs on this node only
    Delivery delivery_ = Delivery::atomic;
    std::vector<std::string> reported_incomplete_;
    std::vector<std::string> reported_warnings_;  // of the previous round
    std::shared_ptr<void> stream_slot_;
    std::string head_;  // not sent yet
    std::set<size_t> open_streams_;
    RunSummary summary_;
    int64_t next_round_ms_ = 0;      // monotonic
    int64_t next_heartbeat_ms_ = 0;  // monotonic
};

pxl::Environment ScriptRun::environment() const {
    pxl::Environment out = environment_for(parts_, request_.identity);
    out.may_export = out.may_export && may_export_;
    out.may_trace = out.may_trace && may_trace_;
    return out;
}

Status ScriptRun::start(const RunRequest& run, std::optional<pxl::SourcePosition>& error_position) {
    const int64_t began_ns = parts_.clock.monotonic_ns();
    pxl::Environment visible = environment();
    visible.exports_disabled = !run.allows_exports;
    visible.window = run.window;
    if (run.window) visible.now_ns = run.window->to_ns;
    std::vector<pxl::TracepointStatus> mutations;
    if (run.script.reports_mutations)
        visible.on_mutation = [&](const pxl::TracepointStatus& state) { mutations.push_back(state); };
    round_ = std::make_unique<Round>(parts_, request_);
    pxl::SourcePosition position;
    Result<pxl::Plan> plan = pxl::compile(run.script, visible, round_->context, position);
    if (!plan.ok()) {
        if (!may_pass(plan.error().code)) error_position = position;
        return std::move(plan).error();
    }
    if (audit::RequestContext* audited = audit::current_request()) {
        audited->captured_sources = captured_sources(parts_, *plan);
        // Constant folding removes a call with a literal UPID from the plan.
        if (run.script.text.find("upid_to_cmdline") != std::string::npos)
            audited->captured_sources.emplace("command lines");
    }
    if (run.is_backtest) prepare_backtest(*plan, visible.now_ns);
    summary_.reads_captured_rows = reads_captured_rows(*plan);
    summary_.compilation_ns = parts_.clock.monotonic_ns() - began_ns;
    for (size_t output = 0; output < plan->outputs.size(); ++output) {
        bool& streaming = plan->outputs[output].streaming;
        streaming = streaming && run.allows_streams;
        if (streaming) open_streams_.insert(output);
    }
    if (!open_streams_.empty()) stream_slot_ = TRY(take_stream_slot(parts_.open_streams, request_.identity.tenant));
    if (run.window) prepare_scheduled_exports(run, *plan);
    tables_ = client_tables(plan->outputs);
    // Schedules and streams request the rows of a failed node again.
    if (!run.window && open_streams_.empty()) delivery_ = Delivery::incremental;
    if (visible.is_distributed)
        distributed_ = TRY(DistributedRun::split(parts_, request_.identity, *plan, round_->context));
    execution_.emplace(*std::move(plan));
    if (!mutations.empty()) head_ = encoder_->mutations(mutations);
    head_ += encoder_->begin(tables_);
    TRY(execute(std::move(visible)));
    if (request_.warnings) summary_.warnings = request_.warnings->finish();
    if (is_stream()) write_new_warnings(summary_.warnings, head_);
    return {};
}

Status ScriptRun::execute(pxl::Environment visible) {
    const int64_t began_ns = parts_.clock.monotonic_ns();
    if (distributed_) TRY(distributed_->begin_round(delivery_, visible, round_->context, summary_));
    if (requires_live_nodes_ && summary_.misses_live_node)
        return make_error(Code::unavailable, "waiting for {} of the nodes, such as {}", summary_.incomplete.size(),
                          summary_.incomplete.front());
    if (summary_.earliest_clock_ns < settled_ns_) {
        const std::string problem =
            fmt::format("the clock of {} is {} seconds behind", summary_.earliest_node,
                        (parts_.clock.now_ns() - std::max<int64_t>(summary_.earliest_clock_ns, 0)) / 1'000'000'000);
        if (requires_live_nodes_) return Error(Code::unavailable, problem);
        if (request_.warnings) (void)request_.warnings->add(problem);
    }
    ResultBuffer& results = round_->results.emplace(tables_, *encoder_, round_->context);
    ExportSink exports(parts_, request_, execution_->plan().outputs, round_->context, results);
    Status ran = execution_->run(visible, round_->context, exports);
    if (!ran.ok() && ran.error().code == Code::timeout && !round_->context.check().ok())
        return make_error(Code::timeout, "{} (query.wall_max)", ran.error().message);
    TRY(std::move(ran));
    TRY(exports.finish_round());
    for (const size_t output : results.ended())
        open_streams_.erase(output);
    summary_.truncated.insert(summary_.truncated.end(), results.truncated().begin(), results.truncated().end());
    summary_.execution_ns += parts_.clock.monotonic_ns() - began_ns;
    pxl::ExecutionStats stats = execution_->stats();
    if (distributed_) TRY(distributed_->finish_round(round_->context, summary_, stats));
    summary_.rows_scanned = stats.rows_scanned;
    summary_.bytes_scanned = stats.bytes_scanned;
    summary_.complete_since_ns = stats.complete_since_ns;
    next_round_ms_ = parts_.clock.monotonic_ms() + (distributed_ ? DistributedRun::ROUND_MS : STREAM_POLL_MS / 2);
    if (!distributed_ && results.is_full()) next_round_ms_ = 0;
    return {};
}

void ScriptRun::write_new_warnings(std::vector<std::string> warnings, std::string& out) {
    for (const std::string& warning : warnings)
        if (std::ranges::count(reported_warnings_, warning) == 0) out += encoder_->warning(warning);
    reported_warnings_ = std::move(warnings);
}

void ScriptRun::write_heartbeat(std::string& out) {
    const table::Batch nothing;
    if (!open_streams_.empty()) out += encoder_->rows(*open_streams_.begin(), {nothing});
    next_heartbeat_ms_ = parts_.clock.monotonic_ms() + HEARTBEAT_MS;
}

bool ScriptRun::read(std::string& out) {
    const bool is_first = !head_.empty();
    out += std::exchange(head_, {});
    if (!is_first && round_->results->empty() && is_stream()) {
        if (parts_.clock.monotonic_ms() < next_round_ms_) return true;
        request_.warnings = std::make_shared<Warnings>();
        round_ = std::make_unique<Round>(parts_, request_);
        if (const Status executed = execute(environment()); !executed.ok()) {
            distributed_.reset();  // cancels the round on the other nodes
            abort(executed.error(), out);
            return false;
        }
        write_new_warnings(request_.warnings->finish(), out);
    }
    round_->results->take(out);
    if (!round_->results->empty()) return true;
    if (!is_stream()) {
        out += encoder_->summary(summary_);
        return false;
    }
    if (summary_.incomplete != reported_incomplete_) {
        reported_incomplete_ = summary_.incomplete;
        out += encoder_->incomplete(reported_incomplete_);
    }
    if (parts_.clock.monotonic_ms() >= next_heartbeat_ms_) write_heartbeat(out);
    return true;
}

}  // namespace

Status run_script(const PxlParts& parts,
                  const http::Request& request,
                  const RunRequest& run,
                  std::unique_ptr<ResultEncoder> encoder,
                  http::Response& response,
                  std::optional<pxl::SourcePosition>& error_position) {
    const auto running = std::make_shared<ScriptRun>(parts, request, run, std::move(encoder));
    const Status started = running->start(run, error_position);
    pxl_scripts_total.at({started.ok() ? "ok" : error_position ? "compile_error" : "failed"}).add();
    TRY(started);
    if (!running->read(response.body)) return {};
    const auto poll = [running](std::string& out) { return running->read(out); };
    const auto abort = [running](const Error& reason, std::string& out) { running->abort(reason, out); };
    if (running->is_stream())
        response.more = http::LiveBody{.poll = poll, .abort = abort, .idle_ms = STREAM_POLL_MS};
    else
        response.more = poll;
    return {};
}

}  // namespace belfry::pixie
