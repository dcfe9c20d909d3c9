#include "query/logql/search.h"

#include "query/logql/field_predicate.h"
#include "query/logql/parser.h"
#include "query/logql/partitions.h"
#include "query/logql/print.h"

namespace belfry::logql {
namespace {

/// Each thread compiles its own pipeline, because threads that share a regular expression contend for its lock.
Result<query::LogScan::Filter> make_line_filter(const LineQuery& query) {
    const auto conditions =
        std::make_shared<Pipeline>(TRY(Pipeline::make(query.stages, WantedLabels(std::vector<std::string>()))));
    return query::LogScan::Filter([conditions, entry = std::make_shared<Entry>()](const query::LogLine& line) {
        entry->begin(line);
        return conditions->run(*entry);
    });
}

enum class RejectedLines : uint8_t { dropped, visited };

Status scan_candidates(const query::LogSource& source,
                       const LineQuery& query,
                       const Pipeline& pipeline,
                       const LineRequest& request,
                       RejectedLines rejected,
                       query::Context& context,
                       const query::LogSource::Visit& visit) {
    if (const auto* partitions = query::pushdown_source<PartitionedSource>(source))
        if (const std::string text = print(query); parse(text).ok())  // the canonical text can exceed a limit
            return partitions->filter(context, text, request, visit);
    query::LogScan scan{.from_ns = request.from_ns, .to_ns = request.to_ns, .streams = query.streams};
    pipeline.narrow(scan);
    const auto predicate = TRY(FieldPredicate::make(query.stages, pipeline));
    if (predicate && predicate->leaves_out()) scan.predicate = predicate.get();
    if (rejected == RejectedLines::dropped && !query.stages.empty())
        scan.make_filter = [&query] { return make_line_filter(query); };
    return source.scan(context, scan, request.order, visit);
}

}  // namespace

Status find_lines(const query::LogSource& source,
                  const LineQuery& query,
                  const LineRequest& request,
                  query::Context& context,
                  const VisitEntry& visit) {
    return keep_lines(source, query, request, context, [&](const Entry& entry) -> uint64_t {
        visit(entry);
        return 0;
    });
}

Status keep_lines(const query::LogSource& source,
                  const LineQuery& query,
                  const LineRequest& request,
                  query::Context& context,
                  const KeepEntry& keep) {
    const Pipeline pipeline = TRY(Pipeline::make(query.stages));
    // Most lines are left out for one or two of their fields; the others are made only of lines that stay.
    const bool has_conditions = std::any_of(query.stages.begin(), query.stages.end(), [](const Stage& stage) {
        return std::holds_alternative<LabelFilterPtr>(stage);
    });
    const Pipeline conditions = TRY(Pipeline::make(query.stages, WantedLabels(std::vector<std::string>())));
    if (request.limit == 0) return {};
    Entry entry;
    uint64_t found = 0;
    int64_t last_ns = 0;  // of those that were found
    Status charged;
    TRY(scan_candidates(source, query, pipeline, request, RejectedLines::dropped, context,
                        [&](const query::LogLine& line) {
                            entry.begin(line);
                            if (has_conditions) {
                                if (!conditions.run(entry)) return true;
                                entry.begin(line);
                            }
                            if (!pipeline.run(entry)) return true;
                            if (found > 0 && std::abs(line.time_ns - last_ns) < request.interval_ns) return true;
                            last_ns = line.time_ns;
                            if (++found <= request.skip) return true;
                            if (const uint64_t bytes = keep(entry); bytes > 0) charged = context.charge_memory(bytes);
                            return charged.ok() && found - request.skip < request.limit;
                        }));
    return charged;
}

Status filter_partition(const query::LogSource& source,
                        const std::string& text,
                        const LineRequest& request,
                        query::Context& context,
                        const query::LogSource::Visit& visit) {
    constexpr uint64_t PROGRESS_LINES = 256;
    const Query parsed = TRY(parse(text));
    if (parsed.lines() == nullptr) return make_error(Code::invalid, "expected a log query");
    const LineQuery& query = *parsed.lines();
    const Pipeline pipeline = TRY(Pipeline::make(query.stages));
    const Pipeline conditions = TRY(Pipeline::make(query.stages, WantedLabels(std::vector<std::string>())));
    Entry entry;
    uint64_t rejected = 0;
    return scan_candidates(source, query, pipeline, request, RejectedLines::visited, context,
                           [&](const query::LogLine& line) {
                               entry.begin(line);
                               const bool is_sent = conditions.run(entry) || ++rejected % PROGRESS_LINES == 0;
                               return !is_sent || visit(line);
                           });
}

}  // namespace belfry::logql
