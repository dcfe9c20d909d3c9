#include "api/pixie/distributed_run.h"

#include "api/pixie/fragment_run.h"
#include "api/pixie/visibility.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"
#include "http/permission.h"
#include "query/pxl/batch_codec.h"
#include "query/pxl/memory_charge.h"
#include "query/pxl/plan_codec.h"
#include "query/pxl/plan_edit.h"

#include <algorithm>
#include <deque>

namespace belfry::pixie {

struct DistributedRun::Received {
    struct FromNode {
        std::string name;
        std::string bytes;
        std::vector<ResponseFrame> frames;  // in `bytes`
    };
    std::deque<FromNode> nodes;
};

namespace {

/// The results of one fragment from all nodes.
class FragmentSource final : public pxl::TableSource {
  public:
    FragmentSource(std::shared_ptr<const DistributedRun::Received> received, size_t fragment, table::Relation fields)
        : received_(std::move(received)), fragment_(fragment), relation_(std::move(fields)) {}

    [[nodiscard]] std::string_view name() const override { return "fragment"; }
    [[nodiscard]] std::string_view description() const override { return ""; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }
    [[nodiscard]] bool holds_results() const override { return true; }

    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest& /*request*/,
                                        query::Context& context,
                                        const pxl::BatchConsumer& consume) const override {
        for (const auto& node : received_->nodes)
            for (const ResponseFrame& frame : node.frames)
                if (frame.tag == fragment_ && !TRY(read(node.name, frame, context, consume))) return uint64_t{0};
        return uint64_t{0};
    }

  private:
    Result<bool> read(std::string_view node,
                      const ResponseFrame& frame,
                      query::Context& context,
                      const pxl::BatchConsumer& consume) const {
        const std::string content = TRY(frame.content().context("the rows of {}", node));
        pxl::MemoryCharge charge(context);
        TRY(charge.set(2 * content.size()));
        for (pxl::WireFields in(content); !in.done();) {
            table::Batch batch = TRY(pxl::decode_batch(TRY(in.text()), relation_).context("the rows of {}", node));
            if (!TRY(consume(std::move(batch)))) return false;
        }
        return true;
    }

    const std::shared_ptr<const DistributedRun::Received> received_;
    const size_t fragment_;
    const table::Relation relation_;
};

bool reads_captured_rows(const pxl::Plan& plan) {
    const std::vector<pxl::NodePtr> nodes = pxl::topological_order(plan);
    return std::any_of(nodes.begin(), nodes.end(), [](const pxl::NodePtr& node) {
        const auto* scan = std::get_if<pxl::ScanOp>(&node->op);
        return scan != nullptr && pxl::is_captured(*scan->source);
    });
}

void warn_about_node(query::Context& context, std::string_view node, std::string_view what) {
    if (context.warnings())
        (void)context.warnings()->add(fmt::format("{}: {}", node, fleet::shortened(what, fleet::MESSAGE_BYTES_MAX)));
}

}  // namespace

DistributedRun::DistributedRun(const PxlParts& parts, const http::Identity& identity)
    : parts_(parts),
      task_{.tenant = identity.tenant, .includes_servers = http::sees_capture(identity)},
      request_{.sees_payloads = http::holds_permission(identity, http::Permission::payloads)},
      received_(std::make_shared<Received>()) {}

DistributedRun::~DistributedRun() = default;

Result<std::unique_ptr<DistributedRun>> DistributedRun::split(const PxlParts& parts,
                                                              const http::Identity& identity,
                                                              pxl::Plan& plan,
                                                              query::Context& context) {
    if (!reads_captured_rows(plan)) return std::unique_ptr<DistributedRun>();
    std::unique_ptr<DistributedRun> run(new DistributedRun(parts, identity));
    const auto sources = [&](size_t fragment, const table::Relation& relation) {
        return std::make_shared<const FragmentSource>(run->received_, fragment, relation);
    };
    pxl::SplitPlan parted = TRY(pxl::split_plan(std::move(plan), context, sources));
    plan = std::move(parted.merger);
    run->request_.fragments = pxl::encode_fragments(parted.fragments);
    run->request_.needs = parted.needs;
    return run;
}

Status DistributedRun::gather(pxl::Environment& environment, query::Context& context, RunSummary& summary) {
    // Half of the query's time is left for merging, so that a frozen node cannot fail it.
    const int64_t query_ms = context.limits().wall_ms_max;
    task_.timeout_ms = std::min(parts_.fleet.timeout_ms, query_ms > 0 ? query_ms / 2 : INT64_MAX);
    if (request_.streams_only && !summary.incomplete.empty()) task_.timeout_ms = std::min(task_.timeout_ms, ROUND_MS);
    task_.body = request_.encode();
    fleet::NodeResponse own{.name = environment.metadata->host_name};
    const auto run_own_share = [&] {
        return run_fragments(request_, own_cursors_, environment, context, nullptr, [&](std::string_view bytes) {
            own.body->append(bytes);
            return context.charge_memory(bytes.size());
        });
    };
    std::vector<fleet::NodeResponse> responses = TRY(parts_.fleet.gather(task_, context, run_own_share));
    request_.streams_only = true;

    pxl::MetadataMerger metadata(*environment.metadata);
    TRY(accept(std::move(own), metadata, context, summary));
    summary.incomplete.clear();
    summary.misses_live_node = false;
    for (fleet::NodeResponse& response : responses) {
        const std::string name = response.name;
        const bool is_known_silent = response.is_known_silent;
        const Status accepted = accept(std::move(response), metadata, context, summary);
        if (accepted.ok()) continue;
        if (accepted.error().code == Code::exhausted) return accepted;
        TRY(context.check());
        summary.incomplete.push_back(name);
        summary.misses_live_node = summary.misses_live_node || !is_known_silent;
        warn_about_node(context, name, "its rows are missing: " + accepted.error().message);
    }
    if (request_.needs.any())
        environment.metadata = std::make_shared<const table::Metadata>(std::move(metadata).take());
    return {};
}

Status DistributedRun::accept(fleet::NodeResponse response,
                              pxl::MetadataMerger& metadata,
                              query::Context& context,
                              RunSummary& summary) {
    if (!response.body.ok()) return Error(Code::unavailable, response.body.error().message);
    Received::FromNode& node =
        received_->nodes.emplace_back(Received::FromNode{response.name, *std::move(response.body)});
    std::vector<ResponseFrame> frames = TRY(split_frames(node.bytes));
    FragmentTrailer trailer = TRY(FragmentTrailer::decode(TRY(frames.back().content())));
    if (request_.needs.any()) {
        constexpr uint64_t DECODED_METADATA_FACTOR = 4;
        TRY(context.charge_memory(DECODED_METADATA_FACTOR * trailer.metadata.size()));
        pxl::WireFields in(trailer.metadata);
        TRY(metadata.add(in));
    }
    node.frames = std::move(frames);  // only now do its rows count
    (response.id.empty() ? own_cursors_ : task_.by_node[response.id]) = std::move(trailer.cursors);
    scanned_.rows_scanned += trailer.rows_scanned;
    scanned_.bytes_scanned += trailer.bytes_scanned;
    scanned_.complete_since_ns = std::max(scanned_.complete_since_ns, trailer.complete_since_ns);
    if (!response.id.empty()) summary.bytes_transferred += node.bytes.size();
    if (!response.id.empty() && trailer.complete_since_ns && trailer.clock_ns < summary.earliest_clock_ns) {
        summary.earliest_node = node.name;
        summary.earliest_clock_ns = trailer.clock_ns;
    }
    for (const std::string& warning : trailer.warnings)
        warn_about_node(context, node.name, warning);
    return {};
}

void DistributedRun::finish_round(pxl::ExecutionStats& stats) {
    received_->nodes.clear();
    stats.rows_scanned += scanned_.rows_scanned;
    stats.bytes_scanned += scanned_.bytes_scanned;
    stats.complete_since_ns = std::max(stats.complete_since_ns, scanned_.complete_since_ns);
}

fleet::TaskHandler fragment_handler(const PxlParts& parts, bool allows_payloads) {
    return [parts, allows_payloads](const fleet::NodeTask& task, const fleet::ResponseWriter& write) -> Status {
        const FragmentRequest request = TRY(FragmentRequest::decode(task.body));
        query::BudgetLimits limits = parts.limits;
        limits.wall_ms_max = limits.wall_ms_max > 0 ? std::min(limits.wall_ms_max, task.timeout_ms) : task.timeout_ms;
        const auto warnings = std::make_shared<Warnings>();
        query::Context context(model::DEFAULT_TENANT, limits, parts.clock, {task.cancelled, warnings});
        const pxl::Environment environment = captured_environment(parts, allows_payloads && request.sees_payloads);
        return run_fragments(request, task.addition, environment, context, warnings.get(), write);
    };
}

}  // namespace belfry::pixie
