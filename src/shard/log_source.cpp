#include "shard/log_source.h"

#include "model/line_predicate.h"
#include "shard/ordered_merge.h"
#include "shard/wire_types.h"

#include <map>
#include <numeric>
#include <set>

namespace belfry::shard {
namespace {

/// An item is: the stream's labels unless they repeat, time, text, metadata.
struct LineCursor {
    ShardStream* stream = nullptr;
    size_t rank = 0;  // the local stores' lines were received first
    model::Labels labels;
    std::vector<model::Label> metadata;
    model::LogLine line;

    Result<bool> advance() {
        std::optional<model::Labels> changed;
        if (!TRY(stream->next(changed, line.time_ns, line.text, metadata))) return false;
        if (changed) labels = *std::move(changed);
        line.stream = labels;
        line.metadata = metadata;
        return true;
    }
};

Status serve_lines(const ReadCall& call, const query::LogSource& source, const model::LogScan& scan) {
    auto order = model::LogOrder::any;
    std::string text;  // of a LogQL query, which replaces the scan's conditions
    TRY(call.arguments.read(order, text));
    std::string labels;
    std::vector<model::Label> metadata;
    Status sent;
    const auto send = [&](const model::LogLine& line) {
        std::optional<std::string_view> changed;
        if (line.stream.bytes() != labels) changed = labels = line.stream.bytes();
        metadata.assign(line.metadata.begin(), line.metadata.end());
        sent = call.out.add(changed, line.time_ns, line.text, metadata);
        return sent.ok();
    };
    const logql::LineRequest request{.from_ns = scan.from_ns, .to_ns = scan.to_ns, .order = order};
    TRY(text.empty() ? source.scan(call.context, scan, order, send)
                     : logql::filter_partition(source, text, request, call.context, send));
    return sent;
}

/// An item is: labels, text bytes, and the columns of an extent, with each time relative to the previous one.
Status serve_extents(const ReadCall& call, const query::LogSource& source, const model::LogScan& scan) {
    model::LogColumns columns;
    return source.measure(call.context, scan, [&](const model::LogExtent& extent, const auto& read) -> Status {
        TRY(read(columns));
        std::adjacent_difference(columns.times_ns.begin(), columns.times_ns.end(), columns.times_ns.begin());
        if (!scan.with_text_bytes) columns.text_bytes.clear();
        if (!scan.with_levels) columns.levels.clear();
        return call.out.add(extent.stream.bytes(), extent.text_bytes, columns.times_ns, columns.text_bytes,
                            columns.levels);
    });
}

Status visit_extent(model::LabelsView stream,
                    uint64_t text_bytes,
                    const model::LogColumns& columns,
                    const query::LogSource::VisitExtent& visit) {
    if (columns.times_ns.empty()) return {};
    const model::LogExtent extent{stream, columns.times_ns.front(), columns.times_ns.back(), columns.times_ns.size(),
                                  text_bytes};
    return visit(extent, [&](model::LogColumns& out) {
        out = columns;
        return Status();
    });
}

/// Applies a scan's predicate to whole lines, and groups those that pass into extents.
class ExtentBuilder {
  public:
    /// Both outlive this.
    ExtentBuilder(const model::LogScan& scan, const query::LogSource::VisitExtent& visit)
        : scan_(scan), visit_(visit) {}

    Status add(const model::LogLine& line) {
        const auto is_contained = [&](const std::string& text) {
            return line.text.find(text) != std::string_view::npos;
        };
        if (!std::ranges::all_of(scan_.contained, is_contained) || !TRY(scan_.predicate->wants(line, reading_)))
            return {};
        if (line.stream != stream_.view() || columns_.times_ns.size() >= LINES_MAX || group_bytes_ >= GROUP_BYTES_MAX ||
            (!columns_.times_ns.empty() && line.time_ns < columns_.times_ns.back())) {
            TRY(flush());
            stream_ = model::Labels(line.stream);
        }
        const auto [group, is_new] = groups_.try_emplace(reading_.group, static_cast<uint32_t>(groups_.size()));
        if (is_new) group_bytes_ += columns_.group_labels.emplace_back(reading_.group).size();
        const auto level = std::ranges::find(line.metadata, model::LEVEL_LABEL, &model::Label::name);
        const bool has_level = scan_.with_levels && level != line.metadata.end();
        columns_.levels.push_back(has_level ? std::string_view(*levels_.emplace(level->value).first)
                                            : std::string_view());
        columns_.times_ns.push_back(line.time_ns);
        columns_.text_bytes.push_back(static_cast<int64_t>(line.text.size()));
        columns_.groups.push_back(group->second);
        if (scan_.with_samples) columns_.samples.push_back(reading_.sample);
        text_bytes_ += line.text.size();
        return {};
    }

    Status flush() {
        TRY(visit_extent(stream_, std::exchange(text_bytes_, 0), columns_, visit_));
        columns_ = {};
        groups_.clear();
        levels_.clear();
        group_bytes_ = 0;
        return {};
    }

  private:
    static constexpr size_t LINES_MAX = 4'096;
    static constexpr size_t GROUP_BYTES_MAX = 1 << 20;

    const model::LogScan& scan_;
    const query::LogSource::VisitExtent& visit_;
    model::LinePredicate::Reading reading_;
    model::Labels stream_;
    model::LogColumns columns_;
    std::map<std::string, uint32_t> groups_;
    std::set<std::string> levels_;
    uint64_t text_bytes_ = 0;
    size_t group_bytes_ = 0;
};

}  // namespace

Status serve_log_read(const ReadCall& call) {
    if (call.kind == ReadKind::partial_range) return serve_partial_range(call);
    if (call.kind == ReadKind::new_lines) return serve_new_lines(call);
    const query::LogSource& source = call.path.logs().own_source();
    model::LogScan scan;
    TRY(call.arguments.read(scan));
    if (call.kind == ReadKind::lines) return serve_lines(call, source, scan);
    if (call.kind == ReadKind::line_extents) return serve_extents(call, source, scan);
    return call.out.add_each(TRY(source.volumes(call.context, scan)));
}

Status ShardedLogs::scan(query::Context& context,
                         const model::LogScan& lines,
                         model::LogOrder order,
                         const Visit& visit) const {
    return merge_lines(context, lines, "", order, visit);
}

Status ShardedLogs::filter(query::Context& context,
                           const std::string& text,
                           const logql::LineRequest& request,
                           const Visit& visit) const {
    return merge_lines(context, {.from_ns = request.from_ns, .to_ns = request.to_ns}, text, request.order, visit);
}

Status ShardedLogs::merge_lines(query::Context& context,
                                const model::LogScan& lines,
                                std::string_view text,
                                model::LogOrder order,
                                const Visit& visit) const {
    const ShardStreams shards = TRY(reader_.open(context, ReadKind::lines, to_wire(lines, order, text)));
    std::vector<LineCursor> cursors;
    for (const auto& stream : shards)
        cursors.push_back({.stream = stream.get(), .rank = cursors.size()});
    std::function<bool(const LineCursor&, const LineCursor&)> precedes;
    if (order != model::LogOrder::any)
        precedes = [order](const LineCursor& a, const LineCursor& b) {
            const bool is_older = std::pair(a.line.time_ns, a.rank) < std::pair(b.line.time_ns, b.rank);
            return is_older == (order == model::LogOrder::oldest_first);
        };
    return merge_cursors<LineCursor>(cursors, precedes, [&](const LineCursor& cursor) -> Result<bool> {
        TRY(context.charge_log_lines(1));
        return visit(cursor.line);
    });
}

Status ShardedLogs::measure(query::Context& context, const model::LogScan& lines, const VisitExtent& visit) const {
    if (lines.predicate != nullptr) {
        ExtentBuilder extents(lines, visit);
        Status added;
        TRY(scan(context, lines, model::LogOrder::any, [&](const model::LogLine& line) {
            added = extents.add(line);
            return added.ok();
        }));
        return added.ok() ? extents.flush() : added;
    }
    model::Labels labels;
    uint64_t text_bytes = 0;
    model::LogColumns columns;
    for (const auto& stream : TRY(reader_.open(context, ReadKind::line_extents, to_wire(lines)))) {
        while (TRY(stream->next(labels, text_bytes, columns.times_ns, columns.text_bytes, columns.levels))) {
            std::partial_sum(columns.times_ns.begin(), columns.times_ns.end(), columns.times_ns.begin());
            TRY(visit_extent(labels, text_bytes, columns, visit));
        }
    }
    return {};
}

Result<std::vector<model::Labels>> ShardedLogs::streams(query::Context& context, const model::LogScan& lines) const {
    std::vector<model::Labels> out;
    for (query::LogVolume& volume : TRY(volumes(context, lines)))
        out.push_back(std::move(volume.stream));
    return out;
}

Result<std::vector<query::LogVolume>> ShardedLogs::volumes(query::Context& context, const model::LogScan& lines) const {
    std::map<std::string, query::LogVolume> merged;
    for (const auto& stream : TRY(reader_.open(context, ReadKind::log_volumes, to_wire(lines)))) {
        for (query::LogVolume part; TRY(stream->next(part));) {
            const auto [entry, is_new] = merged.try_emplace(part.stream.bytes(), part);
            if (is_new) {
                TRY(context.charge_memory(sizeof part + part.stream.bytes().size()));  // as `memory_bytes_of`
                continue;
            }
            entry->second.lines += part.lines;
            entry->second.bytes += part.bytes;
            entry->second.blocks += part.blocks;
        }
    }
    std::vector<query::LogVolume> out;
    out.reserve(merged.size());
    for (auto& [labels, volume] : merged)
        out.push_back(std::move(volume));
    return out;
}

}  // namespace belfry::shard
