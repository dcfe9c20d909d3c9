#include "api/pixie/distributed_run.h"

#include "api/pixie/fragment_run.h"
#include "api/pixie/recording_routes.h"
#include "api/pixie/visibility.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"
#include "http/permission.h"
#include "model/labels.h"
#include "query/pxl/plan_codec.h"
#include "query/pxl/plan_edit.h"
#include "query/pxl/schedule.h"

#include <algorithm>

namespace belfry::pixie {
namespace {

/// The results of one fragment from all nodes.
class FragmentSource final : public pxl::TableSource {
  public:
    FragmentSource(const std::unique_ptr<FragmentResults>& results, size_t fragment, table::Relation fields)
        : results_(results), fragment_(fragment), relation_(std::move(fields)) {}

    [[nodiscard]] std::string_view name() const override { return "fragment"; }
    [[nodiscard]] std::string_view description() const override { return ""; }
    [[nodiscard]] const table::Relation& relation() const override { return relation_; }
    [[nodiscard]] bool holds_results() const override { return true; }
    [[nodiscard]] size_t fragment() const { return fragment_; }
    void renumber(size_t fragment) { fragment_ = fragment; }

    [[nodiscard]] Result<uint64_t> scan(const pxl::ScanRequest& /*request*/,
                                        query::Context& /*context*/,
                                        const pxl::BatchConsumer& consume) const override {
        TRY(results_->read(fragment_, relation_, consume));
        return uint64_t{0};
    }

  private:
    const std::unique_ptr<FragmentResults>& results_;  // outlives every scan
    size_t fragment_;
    const table::Relation relation_;
};

/// Nodes run fragments in their order. In that of the merger, the probe side of a join does not wait in memory for its build side.
Result<std::vector<pxl::Fragment>> in_reading_order(const pxl::SplitPlan& plan,
                                                    std::vector<std::shared_ptr<FragmentSource>> sources) {
    const pxl::Schedule schedule = TRY(pxl::schedule_plan(plan.merger, false));
    std::map<const pxl::TableSource*, size_t> ranks;
    for (const size_t index : schedule.sources)
        if (const auto* scan = std::get_if<pxl::ScanOp>(&schedule.nodes[index].node->op))
            ranks.emplace(scan->source.get(), ranks.size());
    for (const auto& source : sources)
        ranks.emplace(source.get(), ranks.size());  // those that only streams read
    std::sort(sources.begin(), sources.end(),
              [&](const auto& a, const auto& b) { return ranks.at(a.get()) < ranks.at(b.get()); });
    std::vector<pxl::Fragment> out;
    for (const auto& source : sources) {
        out.push_back(plan.fragments[source->fragment()]);
        source->renumber(out.size() - 1);
    }
    return out;
}

void warn_about_node(query::Context& context, std::string_view node, std::string_view what) {
    if (context.warnings())
        (void)context.warnings()->add(fmt::format("{}: {}", node, fleet::shortened(what, fleet::MESSAGE_BYTES_MAX)));
}

}  // namespace

bool reads_captured_rows(const pxl::Plan& plan) {
    const std::vector<pxl::NodePtr> nodes = pxl::topological_order(plan);
    return std::any_of(nodes.begin(), nodes.end(), [](const pxl::NodePtr& node) {
        const auto* scan = std::get_if<pxl::ScanOp>(&node->op);
        return scan != nullptr && pxl::is_captured(*scan->source);
    });
}

DistributedRun::DistributedRun(const PxlParts& parts, const http::Identity& identity)
    : parts_(parts),
      task_{.tenant = identity.tenant, .includes_servers = http::sees_capture(identity)},
      request_{.sees_payloads = http::holds_permission(identity, http::Permission::payloads)} {}

DistributedRun::~DistributedRun() = default;

Result<std::unique_ptr<DistributedRun>> DistributedRun::split(const PxlParts& parts,
                                                              const http::Identity& identity,
                                                              pxl::Plan& plan,
                                                              query::Context& context) {
    if (!reads_captured_rows(plan)) return std::unique_ptr<DistributedRun>();
    std::unique_ptr<DistributedRun> run(new DistributedRun(parts, identity));
    std::vector<std::shared_ptr<FragmentSource>> sources;
    const auto add_source = [&](size_t fragment, const table::Relation& relation) {
        return sources.emplace_back(std::make_shared<FragmentSource>(run->results_, fragment, relation));
    };
    pxl::SplitPlan parted = TRY(pxl::split_plan(std::move(plan), context, add_source));
    run->request_.fragments = pxl::encode_fragments(TRY(in_reading_order(parted, std::move(sources))));
    run->fragment_count_ = parted.fragments.size();
    plan = std::move(parted.merger);
    run->request_.needs = parted.needs;
    return run;
}

Status DistributedRun::begin_round(Delivery delivery,
                                   pxl::Environment& environment,
                                   query::Context& context,
                                   RunSummary& summary) {
    // Half of the query's time is left for merging, so that a frozen node cannot fail it.
    const int64_t query_ms = context.limits().wall_ms_max;
    task_.timeout_ms = std::min(parts_.fleet.timeout_ms, query_ms > 0 ? query_ms / 2 : INT64_MAX);
    if (request_.streams_only && !summary.incomplete.empty()) task_.timeout_ms = std::min(task_.timeout_ms, ROUND_MS);
    task_.body = request_.encode();
    delivery_ = delivery;
    results_ =
        std::make_unique<FragmentResults>(parts_.fleet.start(task_, context), fragment_count_, delivery, context);
    const std::string own_name = environment.metadata->host_name;
    const auto write = [&](std::string_view bytes) {
        return results_->add({.name = own_name, .body = std::string(bytes), .is_last = false});
    };
    TRY(run_fragments(request_, own_cursors_, environment, context, nullptr, write));
    TRY(results_->add({.name = own_name}));
    request_.streams_only = true;

    pxl::MetadataMerger metadata(*environment.metadata);
    TRY(results_->wait(request_.needs.any() ? &metadata : nullptr));
    if (request_.needs.any())
        environment.metadata = std::make_shared<const table::Metadata>(std::move(metadata).take());
    if (delivery_ == Delivery::atomic) summarize(context, summary);
    return {};
}

void DistributedRun::summarize(query::Context& context, RunSummary& summary) {
    summary.incomplete.clear();
    summary.misses_live_node = false;
    for (const FragmentResults::Node& node : results_->nodes()) {
        if (!node.id.empty()) summary.bytes_transferred += node.received_bytes;
        if (!node.trailer) {
            summary.incomplete.push_back(node.name);
            summary.misses_live_node = summary.misses_live_node || !node.is_known_silent;
            warn_about_node(
                context, node.name,
                fmt::format("{}its rows are missing: {}", node.has_contributed ? "some of " : "", node.failure));
            continue;
        }
        const FragmentTrailer& trailer = *node.trailer;
        (node.id.empty() ? own_cursors_ : task_.by_node[node.id]) = trailer.cursors;
        scanned_.rows_scanned += trailer.rows_scanned;
        scanned_.bytes_scanned += trailer.bytes_scanned;
        scanned_.complete_since_ns = std::max(scanned_.complete_since_ns, trailer.complete_since_ns);
        if (!node.id.empty() && trailer.complete_since_ns && trailer.clock_ns < summary.earliest_clock_ns) {
            summary.earliest_node = node.name;
            summary.earliest_clock_ns = trailer.clock_ns;
        }
        for (const std::string& warning : trailer.warnings)
            warn_about_node(context, node.name, warning);
    }
}

Status DistributedRun::finish_round(query::Context& context, RunSummary& summary, pxl::ExecutionStats& stats) {
    TRY(results_->drain());
    if (delivery_ == Delivery::incremental) summarize(context, summary);
    results_.reset();
    stats.rows_scanned += scanned_.rows_scanned;
    stats.bytes_scanned += scanned_.bytes_scanned;
    stats.complete_since_ns = std::max(stats.complete_since_ns, scanned_.complete_since_ns);
    return {};
}

fleet::TaskHandler fragment_handler(const PxlParts& parts, bool allows_payloads) {
    return [parts, allows_payloads](const fleet::NodeTask& task, const fleet::ResponseWriter& write) -> Status {
        if (is_recording_task(task.body)) return write(TRY(run_recording_task(parts, allows_payloads, task.body)));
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
