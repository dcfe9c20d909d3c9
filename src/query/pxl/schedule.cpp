#include "query/pxl/schedule.h"

#include <algorithm>
#include <unordered_map>

namespace belfry::pxl {
namespace {

// A batch travels through the operators by nested calls, so their depth bounds the stack.
constexpr size_t OPERATOR_DEPTH_MAX = 1000;
// Bounds the operators and scans that joins add to a plan. Past it, they buffer their probe side.
constexpr size_t COPIED_NODES_MAX = 256;

class PlanScheduler {
  public:
    Status add_output(size_t output, const Node& node, uint64_t rows_needed) {
        const size_t index = TRY(add_node(node, 1));
        schedule_.outputs.push_back({output, index});
        require(index, true, rows_needed);
        add_sources(index);
        return {};
    }

    Schedule finish() && {
        for (size_t index = schedule_.nodes.size(); index-- > 0;)
            if (schedule_.nodes[index].needed) require_of_inputs(schedule_.nodes[index]);
        return std::move(schedule_);
    }

  private:
    struct Facts {
        size_t height = 1;
        bool reduced = false;  // all rows come through an aggregation or a limit, so there are probably few
        bool sources_added = false;
    };

    static Error too_deep() {
        return make_error(Code::exhausted, "the script chains more than {} operations", OPERATOR_DEPTH_MAX);
    }

    static bool reduces(const Node& node) {
        if (const auto* sort = std::get_if<SortOp>(&node.op)) return sort->limit.has_value();
        return std::holds_alternative<AggregateOp>(node.op) || std::holds_alternative<LimitOp>(node.op);
    }

    static bool streams(const Node& node) {
        return std::holds_alternative<MapOp>(node.op) || std::holds_alternative<FilterOp>(node.op) ||
               std::holds_alternative<JoinOp>(node.op);
    }

    Result<size_t> add_node(const Node& node, size_t depth) {
        if (const auto found = indexes_.find(&node); found != indexes_.end()) return found->second;
        if (depth > OPERATOR_DEPTH_MAX) return too_deep();
        ScheduledNode scheduled{.node = &node};
        Facts facts{.reduced = !std::holds_alternative<ScanOp>(node.op)};
        for (const NodePtr& input : node.inputs) {
            const size_t index = TRY(add_node(*input, depth + 1));
            scheduled.inputs.push_back(index);
            facts.height = std::max(facts.height, facts_[index].height + 1);
            facts.reduced = facts.reduced && facts_[index].reduced;
        }
        if (facts.height > OPERATOR_DEPTH_MAX) return too_deep();
        facts.reduced = facts.reduced || reduces(node);
        if (std::holds_alternative<JoinOp>(node.op) && facts_[scheduled.inputs[0]].reduced &&
            !facts_[scheduled.inputs[1]].reduced) {
            scheduled.build_input = 0;
        }
        if (std::holds_alternative<JoinOp>(node.op)) separate_probe_side(scheduled);
        return indexes_[&node] = append(std::move(scheduled), facts);
    }

    size_t append(ScheduledNode scheduled, Facts facts) {
        schedule_.nodes.push_back(std::move(scheduled));
        facts_.push_back(facts);
        return facts_.size() - 1;
    }

    /// The input whose rows stream through a map, a filter or a join.
    static size_t& streamed_input(ScheduledNode& scheduled) {
        return scheduled.inputs[std::holds_alternative<JoinOp>(scheduled.node->op) ? 1 - scheduled.build_input : 0];
    }

    /// A join buffers the probe rows that arrive before its build side ends. If they come from a scan that is read by
    /// then, the join gets its own copy of that scan and of the operators in between.
    void separate_probe_side(ScheduledNode& join) {
        const size_t build = join.inputs[join.build_input];
        std::vector<size_t> path = {streamed_input(join)};
        if (!facts_[build].reduced || facts_[path.back()].reduced) return;
        while (streams(*schedule_.nodes[path.back()].node))
            path.push_back(streamed_input(schedule_.nodes[path.back()]));
        const size_t source = path.back();
        const auto* scan = std::get_if<ScanOp>(&schedule_.nodes[source].node->op);
        if (scan == nullptr || !scan->source->can_repeat() || copied_nodes_ + path.size() > COPIED_NODES_MAX) return;
        if (!facts_[source].sources_added && !depends_on(build, source)) return;

        copied_nodes_ += path.size();
        schedule_.nodes[source].repeated = true;
        size_t copy = 0;
        for (auto at = path.rbegin(); at != path.rend(); ++at) {
            const ScheduledNode& original = schedule_.nodes[*at];
            ScheduledNode scheduled{.node = original.node,
                                    .inputs = original.inputs,
                                    .build_input = original.build_input,
                                    .repeated = original.repeated};
            if (*at != source) streamed_input(scheduled) = copy;
            copy = append(std::move(scheduled), {.height = facts_[*at].height, .reduced = facts_[*at].reduced});
        }
        streamed_input(join) = copy;
    }

    [[nodiscard]] bool depends_on(size_t consumer, size_t source) const {
        std::vector<bool> reached(schedule_.nodes.size());
        reached[consumer] = true;
        for (size_t index = consumer; index > source; --index) {
            if (!reached[index]) continue;
            for (const size_t input : schedule_.nodes[index].inputs)
                reached[input] = true;
        }
        return reached[source];
    }

    void add_sources(size_t index) {
        if (std::exchange(facts_[index].sources_added, true)) return;
        const ScheduledNode& scheduled = schedule_.nodes[index];
        if (scheduled.inputs.empty()) schedule_.sources.push_back(index);
        if (std::holds_alternative<JoinOp>(scheduled.node->op)) add_sources(scheduled.inputs[scheduled.build_input]);
        for (const size_t input : scheduled.inputs)
            add_sources(input);
    }

    void require(size_t index, bool order, uint64_t rows) {
        ScheduledNode& scheduled = schedule_.nodes[index];
        scheduled.needed = true;
        scheduled.order_needed = scheduled.order_needed || order;
        scheduled.rows_needed = std::max(scheduled.rows_needed, rows);
    }

    void require_of_inputs(const ScheduledNode& consumer) {
        const auto& op = consumer.node->op;
        const bool order =
            !std::holds_alternative<AggregateOp>(op) && (consumer.order_needed || reduces(*consumer.node));
        uint64_t rows = UINT64_MAX;
        if (std::holds_alternative<MapOp>(op)) rows = consumer.rows_needed;
        if (const auto* limit = std::get_if<LimitOp>(&op)) rows = std::min(limit->rows, consumer.rows_needed);
        for (const size_t input : consumer.inputs)
            require(input, order, rows);
    }

    Schedule schedule_;
    std::vector<Facts> facts_;  // parallel to `schedule_.nodes`
    std::unordered_map<const Node*, size_t> indexes_;
    size_t copied_nodes_ = 0;
};

}  // namespace

Result<Schedule> schedule_plan(const Plan& plan, bool streaming) {
    PlanScheduler scheduler;
    for (size_t output = 0; output < plan.outputs.size(); ++output) {
        if (plan.outputs[output].streaming != streaming) continue;
        // One more row than the limit shows that an output is truncated.
        const uint64_t rows_max = plan.rows_max_of(output);
        TRY(scheduler.add_output(output, *plan.outputs[output].node, rows_max == UINT64_MAX ? rows_max : rows_max + 1));
    }
    return std::move(scheduler).finish();
}

}  // namespace belfry::pxl
