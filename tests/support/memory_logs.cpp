#include "support/memory_logs.h"

#include "model/line_predicate.h"

#include <map>
#include <set>

namespace belfry::test {

std::vector<const NewLine*> MemoryLogs::select(std::string_view tenant,
                                               const query::LogScan& scan,
                                               bool is_exact) const {
    std::vector<const NewLine*> out;
    if (tenant != model::DEFAULT_TENANT) return out;
    for (const NewLine& line : lines_) {
        const bool in_range = line.time_ns >= scan.from_ns && line.time_ns < scan.to_ns;
        const bool in_stream = std::all_of(scan.streams.begin(), scan.streams.end(), [&](const model::Matcher& m) {
            return m.matches(line.stream.get(m.name()));
        });
        const bool has_texts = !(uses_texts || is_exact) ||
                               std::all_of(scan.contained.begin(), scan.contained.end(), [&](const std::string& text) {
                                   return line.text.find(text) != std::string::npos;
                               });
        if (in_range && in_stream && has_texts) out.push_back(&line);
    }
    return out;
}

Status MemoryLogs::scan(query::Context& context,
                        const query::LogScan& scan,
                        query::LogOrder order,
                        const Visit& visit) const {
    std::vector<const NewLine*> lines = select(context.tenant(), scan);
    if (order != query::LogOrder::any)
        std::stable_sort(lines.begin(), lines.end(),
                         [](const NewLine* a, const NewLine* b) { return a->time_ns < b->time_ns; });
    if (order == query::LogOrder::newest_first) std::reverse(lines.begin(), lines.end());
    std::vector<model::Label> metadata;
    for (const NewLine* line : lines) {
        TRY(context.check());
        metadata.clear();
        for (const auto& [name, value] : line->metadata)
            metadata.push_back({name, value});
        if (!visit({line->stream, line->time_ns, line->text, metadata})) break;
    }
    return {};
}

Status MemoryLogs::measure(query::Context& context, const query::LogScan& scan, const VisitExtent& visit) const {
    std::map<std::string, std::vector<std::pair<const NewLine*, model::LinePredicate::Reading>>> streams;
    for (const NewLine* line : select(context.tenant(), scan, true)) {
        std::vector<model::Label> metadata;
        for (const auto& [name, value] : line->metadata)
            metadata.push_back({name, value});
        model::LinePredicate::Reading reading;
        const bool is_wanted = scan.predicate == nullptr ||
                               TRY(scan.predicate->wants({line->stream, line->time_ns, line->text, metadata}, reading));
        if (is_wanted) streams[line->stream.bytes()].emplace_back(line, reading);
    }
    for (auto& [labels, lines] : streams) {
        std::stable_sort(lines.begin(), lines.end(),
                         [](const auto& a, const auto& b) { return a.first->time_ns < b.first->time_ns; });
        model::LogColumns columns;
        uint64_t bytes = 0;
        for (const auto& [line, reading] : lines) {
            columns.groups.push_back(static_cast<uint32_t>(columns.groups.size()));
            columns.group_labels.push_back(reading.group);
            columns.samples.push_back(reading.sample);
            columns.times_ns.push_back(line->time_ns);
            columns.text_bytes.push_back(static_cast<int64_t>(line->text.size()));
            bytes += line->text.size();
            columns.levels.emplace_back();
            for (const auto& [name, value] : line->metadata)
                if (name == model::LEVEL_LABEL) columns.levels.back() = value;
        }
        const model::LogExtent extent{model::LabelsView(labels), lines.front().first->time_ns,
                                      lines.back().first->time_ns, lines.size(), bytes};
        TRY(visit(extent, [&](model::LogColumns& out) {
            out = columns;
            return Status();
        }));
    }
    return {};
}

Result<std::vector<model::Labels>> MemoryLogs::streams(query::Context& context, const query::LogScan& scan) const {
    std::set<std::string> seen;
    std::vector<model::Labels> out;
    for (const NewLine* line : select(context.tenant(), scan))
        if (seen.insert(line->stream.bytes()).second) out.push_back(line->stream);
    return out;
}

Result<std::vector<query::LogVolume>> MemoryLogs::volumes(query::Context& context, const query::LogScan& scan) const {
    std::map<std::string, query::LogVolume> sums;
    for (const NewLine* line : select(context.tenant(), scan)) {
        query::LogVolume& sum = sums[line->stream.bytes()];
        sum.stream = line->stream;
        sum.blocks = 1;
        ++sum.lines;
        sum.bytes += line->text.size();
    }
    std::vector<query::LogVolume> out;
    for (auto& [labels, sum] : sums)
        out.push_back(std::move(sum));
    return out;
}

}  // namespace belfry::test
