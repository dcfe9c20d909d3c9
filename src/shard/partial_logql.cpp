// LogQL range aggregations that the shards evaluate themselves.
#include "query/vector/workspace.h"
#include "shard/log_source.h"
#include "shard/wire_types.h"

#include <numeric>

namespace belfry::shard {

void fields(auto& wire, logql::OuterAggregation& v) {
    wire(v.function, v.by.labels, v.by.without);
}

void fields(auto& wire, logql::PartialRange& v) {
    wire(v.text, v.grid, v.outer);
}

void fields(auto& wire, model::LogSample& v) {
    wire(v.value, v.series);
}

/// Only unwrapped values.
void fields(auto& wire, model::LogColumns& v) {
    wire(v.times_ns, v.samples, v.groups, v.group_labels);
}

// An item is a row or, if it has no cells, columns with each time relative to the previous one.
Status serve_partial_range(const ReadCall& call) {
    logql::PartialRange partial;
    TRY(call.arguments.read(partial));
    query::Workers workers(0);  // the shards already run side by side
    query::Workspace space(call.context, workers);
    const auto add_row = [&](std::string_view labels, const std::vector<double>& cells) {
        return call.out.add(labels, cells, model::LogColumns());
    };
    const auto add_values = [&](model::LogColumns& columns) {
        std::adjacent_difference(columns.times_ns.begin(), columns.times_ns.end(), columns.times_ns.begin());
        return call.out.add(std::string_view(), std::vector<double>(), columns);
    };
    return logql::evaluate_partition(call.path.logs().own_source(), partial, space, {add_row, add_values});
}

Status ShardedLogs::evaluate(query::Context& context,
                             const logql::PartialRange& partial,
                             const logql::PartialSink& sink) const {
    std::string_view labels;
    std::vector<double> cells;
    model::LogColumns columns;
    const auto is_unknown = [&](uint32_t group) { return group >= columns.group_labels.size(); };
    for (const auto& stream : TRY(reader_.open(context, ReadKind::partial_range, to_wire(partial)))) {
        while (TRY(stream->next(labels, cells, columns))) {
            const size_t lines = columns.times_ns.size();
            if ((!cells.empty() && cells.size() != partial.grid.count) || columns.samples.size() != lines ||
                columns.groups.size() != lines || std::ranges::any_of(columns.groups, is_unknown))
                return WireReader::malformed();
            std::partial_sum(columns.times_ns.begin(), columns.times_ns.end(), columns.times_ns.begin());
            TRY(cells.empty() ? sink.add_values(columns) : sink.add_row(labels, cells));
        }
        TRY(context.charge_log_lines(stream->usage().samples));
    }
    return {};
}

}  // namespace belfry::shard
