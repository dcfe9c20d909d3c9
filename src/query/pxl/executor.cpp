#include "query/pxl/executor.h"

#include "query/pxl/physical_operator.h"
#include "query/pxl/schedule.h"

#include <algorithm>
#include <any>
#include <map>
#include <utility>

namespace belfry::pxl {
namespace {

/// Runs either the streaming outputs of a plan or the others. Operators exist for one run only, because the query context
/// does; a stream keeps just its cursors and the rest of its limits.
class PlanRunner {
  public:
    PlanRunner(const Plan& plan, Schedule schedule, ExecutionStats& stats)
        : plan_(plan), schedule_(std::move(schedule)), stats_(stats), progress_(schedule_.nodes.size()) {
        for (size_t index = 0; index < progress_.size(); ++index) {
            const auto& op = schedule_.nodes[index].node->op;
            if (const auto* scan = std::get_if<ScanOp>(&op)) progress_[index].cursor = scan->request.cursor;
            if (const auto* limit = std::get_if<LimitOp>(&op)) progress_[index].rows_left = limit->rows;
        }
    }

    [[nodiscard]] bool finished() const { return schedule_.outputs.empty(); }

    Status run(RunContext& context, ResultSink& sink) {
        if (finished()) return {};
        const std::vector<PhysicalOperatorPtr> operators = instantiate(context, sink);
        for (const size_t source : schedule_.sources) {
            for (size_t index = operators.size(); index-- > 0;)
                operators[index]->update_closed();
            if (!operators[source]->closed()) TRY(read(source, *operators[source], context, sink));
            TRY(operators[source]->end_input(0));
        }
        return retire_outputs(sink);
    }

  private:
    struct Progress {
        uint64_t cursor = 0;            // of a scan
        uint64_t rows_left = ALL_ROWS;  // of a limit
        bool exhausted = false;         // no later run can produce rows
    };

    /// One operator per node, followed by one per output.
    std::vector<PhysicalOperatorPtr> instantiate(RunContext& context, ResultSink& sink) {
        std::vector<PhysicalOperatorPtr> operators;
        for (size_t index = 0; index < schedule_.nodes.size(); ++index) {
            operators.push_back(make_operator(index, context));
            if (!schedule_.nodes[index].needed) continue;
            for (const size_t input : schedule_.nodes[index].inputs)
                operators[input]->connect(*operators.back());
        }
        for (const auto& [output, node] : schedule_.outputs) {
            const bool streaming = plan_.outputs[output].streaming;
            operators.push_back(make_output_operator({sink, output, plan_.rows_max_of(output), streaming}, context));
            operators[node]->connect(*operators.back());
        }
        return operators;
    }

    PhysicalOperatorPtr make_operator(size_t index, RunContext& context) {
        const ScheduledNode& scheduled = schedule_.nodes[index];
        const Node& node = *scheduled.node;
        if (const auto* map = std::get_if<MapOp>(&node.op)) return make_map_operator(*map, context);
        if (const auto* filter = std::get_if<FilterOp>(&node.op)) return make_filter_operator(*filter, context);
        if (std::holds_alternative<LimitOp>(node.op)) return make_limit_operator(progress_[index].rows_left, context);
        if (std::holds_alternative<AggregateOp>(node.op)) return make_aggregate_operator(node, context);
        if (std::holds_alternative<JoinOp>(node.op)) return make_join_operator(node, scheduled.build_input, context);
        std::optional<SortOp> sort = sort_of(node);
        if (!sort || (!sort->limit && !scheduled.order_needed)) return make_passthrough_operator(context);
        sort->limit = std::min(sort->limit.value_or(ALL_ROWS), scheduled.rows_needed);
        return make_sort_operator(node.relation, *std::move(sort), context);
    }

    static std::optional<SortOp> sort_of(const Node& node) {
        if (const auto* sort = std::get_if<SortOp>(&node.op)) return *sort;
        const std::optional<size_t> time = table::find_field(node.relation, "time_");
        if (!time || !std::holds_alternative<UnionOp>(node.op)) return std::nullopt;
        return SortOp{.keys = {{.column = *time}}};
    }

    Status read(size_t index, PhysicalOperator& source, RunContext& context, const ResultSink& sink) {
        TRY(context.query.check());
        const Node& node = *schedule_.nodes[index].node;
        if (const auto* scan = std::get_if<ScanOp>(&node.op)) return read_table(*scan, index, source, context, sink);
        if (std::exchange(progress_[index].exhausted, true)) return {};
        const TableFunction& function = *std::get<TableFunctionOp>(node.op).function;
        table::BatchBuilder rows(function.relation);
        TRY(function.run(context.environment, rows));
        return source.push(0, rows.take());
    }

    Status read_table(
        const ScanOp& scan, size_t index, PhysicalOperator& source, RunContext& context, const ResultSink& sink) {
        Progress& progress = progress_[index];
        ScanRequest request = scan.request;
        request.cursor = progress.cursor;
        if (schedule_.nodes[index].repeated) request.snapshot = &snapshots_[&scan];
        const bool is_stream = plan_.outputs[schedule_.outputs.front().output].streaming;
        const bool can_pause = is_stream && scan.source->can_pause();
        Status open = is_stream ? scan.source->check_open() : Status();
        const auto consume = [&](table::Batch batch, const ColumnLoader& load) -> Result<bool> {
            TRY(scan.source->holds_results() ? source.push(0, batch)
                                             : push_scanned(std::move(batch), load, source, context.deferred));
            return !source.closed() && !(can_pause && sink.is_full());
        };
        progress.cursor = TRY(scan.source->scan_lazily(request, context.query, consume));
        if (!open.ok() && progress.cursor == request.cursor) return open;
        constexpr int64_t LATE_ROWS_NS = 5'000'000'000;
        progress.exhausted = !sink.is_full() && request.to_ns < context.environment.now_ns - LATE_ROWS_NS;
        stats_.complete_since_ns = std::max(stats_.complete_since_ns, scan.source->complete_since_ns());
        return {};
    }

    Status push_scanned(table::Batch batch,
                        const ColumnLoader& load,
                        PhysicalOperator& source,
                        DeferredColumns& deferred) {
        stats_.rows_scanned += batch.rows;
        for (const table::ColumnPtr& column : batch.columns)
            if (column) stats_.bytes_scanned += column->memory_bytes();
        const ColumnLoader counted_load = [&](size_t position) -> Result<table::ColumnPtr> {
            table::ColumnPtr column = TRY(load(position));
            stats_.bytes_scanned += column->memory_bytes();
            return column;
        };
        deferred.defer(batch, counted_load);
        Status status = source.push(0, batch);
        deferred.clear();
        return status;
    }

    /// Removes the outputs that have ended: the streams whose limits are reached, and all others.
    Status retire_outputs(ResultSink& sink) {
        const auto is_exhausted = [&](size_t index) { return progress_[index].exhausted; };
        for (size_t index = 0; index < progress_.size(); ++index) {
            const std::vector<size_t>& inputs = schedule_.nodes[index].inputs;
            if (inputs.empty()) continue;
            progress_[index].exhausted =
                progress_[index].rows_left == 0 || std::all_of(inputs.begin(), inputs.end(), is_exhausted);
        }
        std::vector<ScheduledOutput> open;
        for (const ScheduledOutput& output : schedule_.outputs) {
            if (!plan_.outputs[output.output].streaming) continue;
            if (is_exhausted(output.node))
                TRY(sink.end(output.output, false));
            else
                open.push_back(output);
        }
        schedule_.outputs = std::move(open);
        return {};
    }

    const Plan& plan_;  // outlives this
    Schedule schedule_;
    ExecutionStats& stats_;                        // outlives this
    std::vector<Progress> progress_;               // by node
    std::map<const ScanOp*, std::any> snapshots_;  // a stream has none, because it has no joins
};

}  // namespace

struct Execution::State {
    Plan plan;
    ExecutionStats stats;
    std::unique_ptr<PlanRunner> streams;  // null until the other outputs have ended
};

Execution::Execution(Plan plan) : state_(std::make_unique<State>()) {
    state_->plan = std::move(plan);
}

Execution::~Execution() = default;

Status Execution::run(const Environment& environment, query::Context& context, ResultSink& sink) {
    RunContext shared{environment, context, {}};
    if (!state_->streams) {
        Schedule once = TRY(schedule_plan(state_->plan, false));
        Schedule streams = TRY(schedule_plan(state_->plan, true));
        TRY(PlanRunner(state_->plan, std::move(once), state_->stats).run(shared, sink));
        state_->streams = std::make_unique<PlanRunner>(state_->plan, std::move(streams), state_->stats);
    }
    return state_->streams->run(shared, sink);
}

bool Execution::finished() const {
    return state_->streams && state_->streams->finished();
}

const Plan& Execution::plan() const {
    return state_->plan;
}

const ExecutionStats& Execution::stats() const {
    return state_->stats;
}

}  // namespace belfry::pxl
