#include "support/partitioned_sources.h"

namespace belfry::test {
namespace {

/// A partition has a budget of its own.
struct PartitionSpace {
    explicit PartitionSpace(const query::Context& of) : context(of.tenant(), of.limits(), system_clock()) {}
    query::Context context;
    query::Workers workers{0};
    query::Workspace space{context, workers};
};

}  // namespace

Result<bool> PartitionedMetrics::evaluate(query::Context& context,
                                          const promql::PartialQuery& partial,
                                          const promql::PartialSink& sink) const {
    std::vector<MemorySource> partitions(count_);
    for (size_t index = 0; const auto& [labels, samples] : all_series())
        partitions[index++ % count_].add(labels, samples);
    for (const MemorySource& partition : partitions) {
        PartitionSpace own(context);
        if (!TRY(promql::evaluate_partition(partition, partial, own.context, sink))) return false;
    }
    return true;
}

PartitionedLogs::PartitionedLogs(const std::vector<NewLine>& lines, size_t count) : own_(count) {
    for (size_t index = 0; index < lines.size(); ++index)
        own_[index % count].add(lines[index]);
    for (const MemoryLogs& partition : own_)
        partitions_.push_back(&partition);
}

Status PartitionedLogs::evaluate(query::Context& context,
                                 const logql::PartialRange& partial,
                                 const logql::PartialSink& sink) const {
    for (const query::LogSource* partition : partitions_) {
        PartitionSpace own(context);
        TRY(logql::evaluate_partition(*partition, partial, own.space, sink));
    }
    return {};
}

Status PartitionedLogs::filter(query::Context& context,
                               const std::string& text,
                               const logql::LineRequest& request,
                               const Visit& visit) const {
    MemoryLogs merged;
    for (const query::LogSource* partition : partitions_) {
        TRY(logql::filter_partition(*partition, text, request, context, [&](const query::LogLine& line) {
            NewLine copy{model::Labels(line.stream), line.time_ns, std::string(line.text)};
            for (const model::Label& label : line.metadata)
                copy.metadata.emplace_back(label.name, label.value);
            merged.add(std::move(copy));
            return true;
        }));
    }
    return merged.scan(context, {.from_ns = INT64_MIN, .to_ns = INT64_MAX}, request.order, visit);
}

PartitionedTraces::PartitionedTraces(const MemoryTraces& all, size_t count) : MemoryTraces(all), partitions_(count) {
    for (const auto& [id, spans] : all_traces())
        for (const NewSpan& span : spans)
            partitions_[id % count].add(span);
}

Status PartitionedTraces::evaluate(query::Context& context,
                                   const std::string& text,
                                   const traceql::SeriesRequest& request,
                                   const std::function<Status(const traceql::PartialSeries&)>& merge) const {
    for (const MemoryTraces& partition : partitions_) {
        PartitionSpace own(context);
        const traceql::PartialSeries partial = TRY(traceql::evaluate_partition(partition, text, request, own.space));
        TRY(merge(partial));
    }
    return {};
}

}  // namespace belfry::test
