// The reads of ChunkReader that return summaries instead of samples. They use the cheapest source that is exact: the table of
// summaries, a chunk's header, or the pieces of a chunk that the query's windows touch.

#include "codec/chunk.h"
#include "codec/sample_side.h"
#include "store/metric/chunk_table.h"
#include "store/metric/merge.h"
#include "store/metric/summary.h"

namespace belfry::store {
namespace {

model::TimeRange intersection(model::TimeRange a, model::TimeRange b) {
    return {std::max(a.from_ms, b.from_ms), std::min(a.to_ms, b.to_ms)};
}

model::TimeRange inclusive_range(int64_t first_ms, int64_t last_ms) {
    return {first_ms, std::min(last_ms, INT64_MAX - 1) + 1};
}

/// Equal extremes do not rule out a mix of 0 and -0, but the size does: a piece of zeros takes four bytes.
bool is_constant(const codec::ChunkSummary& header, size_t value_bytes) {
    return header.stale == 0 && header.min == header.max && std::isfinite(header.sum) &&
           (header.min != 0 || value_bytes <= 4 * (header.count / PIECE_SAMPLES + 1));
}

}  // namespace

Result<std::optional<model::TimeRange>> ChunkReader::ordered_extent(uint32_t id) {
    using Extent = std::optional<model::TimeRange>;
    records_.clear();
    TRY(slab_.records(id, records_));
    model::TimeRange out{INT64_MAX, INT64_MIN};
    for (const std::string_view record : records_) {
        ByteReader in(record);
        const ChunkHead head = TRY(chunk_head(id, in));
        const Result<ColumnHead> times = column_head(head.column);
        if (!times || head.late || times->first < out.to_ms) return Extent();  // `read` reports corruption
        out = inclusive_range(std::min(out.from_ms, times->first), times->last);
    }
    return Extent(out);
}

Result<ChunkReader::StoredSummary> ChunkReader::find_summary(uint32_t id,
                                                             const Segments& segments,
                                                             model::TimeRange range) {
    plan_.clear();
    records_.clear();
    StoredSummary out;
    if (!file_.has_table(SUMM)) return out;
    if (const Status found = summaries_.records(id, records_); !found)
        TRY(context_.bypass(file_.name(), "summaries", found.error()));
    if (records_.empty()) return out;
    ByteReader in(records_.front());
    for (TimeColumn* times : {&out.firsts_ms, &out.lasts_ms}) {
        uint64_t number = 0;
        if (in.varint(&number) && number <= UINT32_MAX) *times = TRY(all_times(static_cast<uint32_t>(number)));
    }
    if (!out.firsts_ms || !out.lasts_ms || out.firsts_ms->size() != out.lasts_ms->size()) return StoredSummary();
    out.bytes = {in.position(), in.left()};
    std::span<const model::TimeRange> rest =
        segments.overlapping(inclusive_range(out.firsts_ms->front(), out.lasts_ms->back()));
    for (size_t i = 0; i < out.lasts_ms->size(); ++i) {
        const model::TimeRange window = inclusive_range((*out.firsts_ms)[i], (*out.lasts_ms)[i]);
        while (!rest.empty() && rest.front().to_ms <= window.from_ms)
            rest = rest.subspan(1);
        if (rest.empty() || !rest.front().overlaps(window) || !range.overlaps(window)) continue;
        if (encloses(intersection(rest.front(), range), window)) {
            plan_.push_back({.window = i});
            ++out.usable_windows;
        } else if (!plan_.empty() && !plan_.back().window) {
            plan_.back().samples.to_ms = std::min(window.to_ms, range.to_ms);
        } else {
            plan_.push_back({.samples = intersection(window, range)});
        }
    }
    return out;
}

Result<bool> ChunkReader::summarize(
    uint32_t id, const Segments& segments, model::TimeRange range, model::SampleRecords& out, ReadCounts& counts) {
    const StoredSummary stored = TRY(find_summary(id, segments, range));
    // Each read of samples decodes whole pieces, which hold several windows.
    if (4 * stored.usable_windows <= 3 * plan_.size()) return summarize_chunks(id, segments, range, out, counts);
    windows_.resize(stored.lasts_ms->size());
    if (!TRY(decode_float_summary(stored.bytes, segments.kind(), windows_).context("{}: series {}", file_.path(), id)))
        return summarize_chunks(id, segments, range, out, counts);
    counts.bytes += stored.bytes.size();
    for (const PlannedRead& next : plan_) {
        if (next.window) {
            model::SampleRecord& record = out.emplace_back(windows_[*next.window]);
            record.first_ms = (*stored.firsts_ms)[*next.window];
            record.end_ms = record.last_ms = (*stored.lasts_ms)[*next.window];
        } else if (!TRY(summarize_chunks(id, segments, next.samples, out, counts))) {
            return false;
        }
    }
    return true;
}

Result<bool> ChunkReader::read_histogram_totals(
    uint32_t id, const Segments& segments, model::TimeRange range, model::SampleColumns& out, ReadCounts& counts) {
    const StoredSummary stored = TRY(find_summary(id, segments, range));
    if (stored.usable_windows == 0) return false;
    model::SampleColumns totals{.times_ms = *stored.lasts_ms};
    if (!TRY(decode_histogram_summary(stored.bytes, totals).context("{}: series {}", file_.path(), id))) return false;
    counts.bytes += stored.bytes.size();
    for (const PlannedRead& next : plan_) {
        if (!next.window) {
            TRY(read(id, next.samples, out, out, counts));
            continue;
        }
        out.histograms.resize(out.size());
        out.histograms.push_back(totals.histograms[*next.window]);
        out.times_ms.push_back(totals.times_ms[*next.window]);
        out.values.push_back(totals.values[*next.window]);
        fit_side(out);
    }
    return true;
}

Result<bool> ChunkReader::summarize_chunks(
    uint32_t id, const Segments& segments, model::TimeRange range, model::SampleRecords& out, ReadCounts& counts) {
    records_.clear();
    TRY(slab_.records(id, records_));
    for (const std::string_view record : records_) {
        ByteReader in(record);
        const ChunkHead head = TRY(chunk_head(id, in));
        const Result<ColumnHead> times = column_head(head.column);
        if (!times || head.late) return false;  // `read` reports corruption
        const model::TimeRange extent = inclusive_range(times->first, times->last);
        const std::span<const model::TimeRange> touched = segments.overlapping(intersection(extent, range));
        if (touched.empty()) continue;
        if (!head.side.empty() && (segments.kind() == SummaryKind::growth || codec::side_has_histograms(head.side)))
            return false;
        const codec::ChunkSummary header = TRY(codec::decode_summary(in).context("{}: series {}", file_.path(), id));
        if (header.stale > 0 || !encloses(intersection(touched.front(), range), extent)) {
            counts.bytes += record.size();
            const TimeColumn all = TRY(column(head.column, range));
            if (!all) continue;
            runs_.clear();
            segments.split(*all, range, [&](size_t begin, size_t end) {
                runs_.emplace_back(segments.kind() == SummaryKind::last ? end - 1 : begin, end);
            });
            TRY(summarize_runs(in, header, *all, segments.kind(), out, counts)
                    .context("{}: series {}", file_.path(), id));
            continue;
        }
        counts.bytes += record.size() - in.left();
        out.push_back({.end_ms = times->last,
                       .count = static_cast<double>(times->count),
                       .sum = header.sum,
                       .min = header.min,
                       .max = header.max,
                       .first = header.first,
                       .last = header.last,
                       .first_ms = times->first,
                       .last_ms = times->last,
                       .lost = header.reset_sum});
    }
    return true;
}

Status ChunkReader::summarize_runs(ByteReader pieces,
                                   const codec::ChunkSummary& header,
                                   std::span<const int64_t> times_ms,
                                   SummaryKind kind,
                                   model::SampleRecords& out,
                                   ReadCounts& counts) {
    const bool is_flat = is_constant(header, pieces.left());
    double buffer[codec::CHUNK_SAMPLES_MAX];
    const std::span<double> decoded(buffer);
    size_t decoded_end = 0;
    for (size_t i = 0; i < runs_.size(); ++i) {
        const size_t begin = runs_[i].first;
        const size_t length = runs_[i].second - begin;
        const std::span<const int64_t> times = times_ms.subspan(begin, length);
        if (is_flat) {
            model::SampleRecord& record = out.emplace_back(record_of_ends(times, header.first, header.first));
            record.min = record.max = header.first;
            record.sum = record.count * header.first;
            continue;
        }
        if (begin >= decoded_end) {  // decodes up to a gap that can hold a whole piece
            decoded_end = begin;
            for (size_t k = i; k < runs_.size() && runs_[k].first < decoded_end + PIECE_SAMPLES; ++k)
                decoded_end = runs_[k].second;
            TRY(read_values(pieces, times_ms.size(), begin, decoded_end, decoded.subspan(begin), counts));
        }
        const std::span<const double> values = decoded.subspan(begin, length);
        if (header.stale > 0 && kind != SummaryKind::last) {
            append_runs(times, values, kind, out);
            continue;
        }
        out.push_back(record_of_ends(times, values.front(), values.back()));
        if (kind != SummaryKind::growth || header.resets > 0) aggregate_into(out.back(), values, kind);
    }
    return {};
}

}  // namespace belfry::store
