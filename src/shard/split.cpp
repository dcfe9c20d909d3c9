#include "shard/split.h"

#include "cluster/forwarding/forwarded_samples.h"
#include "codec/log_lines_record.h"
#include "codec/otlp_spans.h"
#include "codec/span_record.h"
#include "ingest/logs/recent_requests.h"

#include <algorithm>
#include <map>

namespace belfry::shard {
namespace {

/// The position of `row` in a sparse column.
std::optional<size_t> find_sparse_row(const std::vector<uint32_t>& rows, size_t row) {
    const auto found = std::lower_bound(rows.begin(), rows.end(), row);
    return found != rows.end() && *found == row ? std::optional<size_t>(found - rows.begin()) : std::nullopt;
}

/// Adds a sample to the last series of `to`, and returns an upper bound of its encoded size.
size_t copy_sample(const ingest::WireBatch& from, size_t row, ingest::WireBatch& to) {
    size_t bytes = 32;
    if (from.histogram_rows.empty() && from.start_rows.empty()) {
        to.add_sample(from.samples[row].time_ms, from.samples[row].value);
        return bytes;
    }
    if (const auto histogram = find_sparse_row(from.histogram_rows, row)) {
        to.add_histogram(from.samples[row].time_ms, from.histograms[*histogram], from.histogram_counts[*histogram]);
        bytes += 2 * from.histograms[*histogram]->memory_bytes();
    } else {
        to.add_sample(from.samples[row].time_ms, from.samples[row].value);
    }
    if (const auto start = find_sparse_row(from.start_rows, row)) to.set_start_time(from.start_times_ms[*start]);
    return bytes;
}

/// Collects the samples of one shard, and starts a new record whenever one is full.
class SamplePieces {
  public:
    SamplePieces(uint32_t shard, std::string_view tenant, std::string_view receiver, Pieces& out)
        : shard_(shard), tenant_(tenant), receiver_(receiver), out_(out) {}

    /// The batch to add to, whose last series has these labels. Afterwards, call `grow`.
    Result<ingest::WireBatch*> series(std::string_view labels) {
        if (bytes_ + labels.size() > PIECE_BYTES_MAX) TRY(flush());
        if (batch_.series.empty() || batch_.series.back().wire.data() != labels.data()) {
            batch_.add_series(labels);
            grow(labels.size() + 8);
        }
        return &batch_;
    }
    void reserve(size_t series) {
        batch_.series.reserve(series);
        batch_.samples.reserve(series);
    }
    void grow(size_t bytes) { bytes_ += bytes; }

    Status add(const model::MetricMetadata& metadata) {
        if (bytes_ > PIECE_BYTES_MAX) TRY(flush());
        batch_.metadata.push_back(metadata);
        grow(metadata.name.size() + metadata.unit.size() + metadata.help.size() + 8);
        return {};
    }

    Status flush() {
        if (std::exchange(bytes_, 0) == 0) return {};
        batch_.decoder = &ingest::canonical_label_decoder();
        batch_.tenant = tenant_;
        out_.emplace_back(shard_, RecordKind::samples,
                          TRY(cluster::encode_samples(batch_, receiver_, cluster::SampleParts::all,
                                                      cluster::SampleLabels::validated)));
        batch_.clear();
        return {};
    }

  private:
    const uint32_t shard_;
    const std::string_view tenant_;
    const std::string_view receiver_;
    Pieces& out_;
    ingest::WireBatch batch_;
    size_t bytes_ = 0;
};

/// The common request has only valid float samples, and fits in one record per shard. Empty for any other.
std::optional<Pieces> split_plain_samples(const ingest::WireBatch& batch,
                                          const ingest::ValidRows& valid,
                                          std::string_view receiver,
                                          uint32_t count) {
    if (valid.outcome.accepted_samples != batch.samples.size() || !batch.histograms.empty() ||
        !batch.start_rows.empty() || !batch.exemplars.empty() || !batch.metadata.empty())
        return std::nullopt;
    struct Share {
        std::vector<const ingest::ValidRows::Series*> series;
        size_t bytes = 0;
    };
    std::vector<Share> shares(count);
    for (Share& share : shares)
        share.series.reserve(valid.series.size() / count * 3 / 2);
    for (const ingest::ValidRows::Series& series : valid.series) {
        Share& share = shares[series.hash % count];
        const size_t first = batch.samples_begin(series.row);
        share.series.push_back(&series);
        share.bytes +=
            series.labels.bytes().size() + 8 + (batch.series[series.row].samples_end - first) * sizeof(model::Sample);
        if (share.bytes > PIECE_BYTES_MAX) return std::nullopt;
    }
    Pieces out;
    for (uint32_t shard = 0; shard < count; ++shard) {
        if (shares[shard].series.empty()) continue;
        std::string& bytes = out.emplace_back(shard, RecordKind::samples, "").bytes;
        bytes.reserve(shares[shard].bytes);
        cluster::append_sample_values(batch, shares[shard].series, receiver, bytes);
    }
    return out;
}

/// Gives `out`, a copy of `all`, only these spans, and the scopes and resources that they use.
void select_spans(const model::SpanBatch& all, std::span<const model::Span> spans, model::SpanBatch& out) {
    std::map<uint32_t, uint32_t> scopes;
    std::map<uint32_t, uint32_t> resources;
    const auto renumber = [](uint32_t& index, std::map<uint32_t, uint32_t>& numbers, const auto& from, auto& to) {
        const auto [entry, is_new] = numbers.try_emplace(index, static_cast<uint32_t>(to.size()));
        if (is_new) to.push_back(from[index]);
        index = entry->second;
    };
    out.spans.assign(spans.begin(), spans.end());
    out.scopes.clear();
    out.resources.clear();
    for (model::Span& span : out.spans)
        renumber(span.scope, scopes, all.scopes, out.scopes);
    for (model::SpanScope& scope : out.scopes)
        renumber(scope.resource, resources, all.resources, out.resources);
}

Status add_span_pieces(std::string_view tenant,
                       uint32_t shard,
                       const model::SpanBatch& all,
                       std::span<const model::Span> spans,
                       model::SpanBatch& batch,
                       uint64_t& uncompressed_bytes,
                       Pieces& out) {
    select_spans(all, spans, batch);
    std::string message;
    codec::encode_otlp_spans(batch, message);
    if (message.size() <= PIECE_BYTES_MAX || spans.size() == 1) {
        out.emplace_back(shard, RecordKind::spans, codec::encode_span_record(tenant, message));
        return check_request_bytes(uncompressed_bytes += message.size());
    }
    std::string().swap(message);
    TRY(add_span_pieces(tenant, shard, all, spans.first(spans.size() / 2), batch, uncompressed_bytes, out));
    return add_span_pieces(tenant, shard, all, spans.subspan(spans.size() / 2), batch, uncompressed_bytes, out);
}

/// Consecutive lines of one stream.
using LineRun = model::LogLines::Stream;

/// Omits the timestamps, because a retry gives new ones to lines without their own. The rest counts, because another node may move
/// lines to other streams and so to other pieces.
std::string mark_of(const model::LogLines& piece, Hash128 key) {
    for (const model::LogLines::Stream& stream : piece.streams)
        key.low = hash64(stream.labels, key.low + stream.line_count);
    for (const model::LogLines::Line& line : piece.lines)
        key.low = hash64(line.text, key.low + line.metadata_count);
    for (const model::Label& label : piece.metadata)
        key.low = hash64(label.value, hash64(label.name, key.low));
    return ingest::encode_request_mark({&key, 1});
}

/// With a `key`, each piece gets a mark of its own, because the pieces of one request can have equal lines.
void add_line_pieces(const model::LogLines& lines,
                     uint32_t shard,
                     std::span<const LineRun> runs,
                     std::optional<Hash128> key,
                     Pieces& out) {
    constexpr size_t LINE_OVERHEAD_BYTES = 16;
    model::LogLines piece;
    piece.tenant = lines.tenant;
    size_t piece_bytes = 0;
    const auto flush = [&] {
        if (piece.lines.empty()) return;
        const std::string mark = key ? mark_of(piece, *key) : "";
        if (key) ++key->high;
        out.emplace_back(shard, RecordKind::logs, codec::encode_log_lines(piece, mark));
        piece.clear();
        piece_bytes = 0;
    };
    for (const LineRun& run : runs) {
        for (model::LogLines::Line line : lines.lines_of(run)) {
            const auto metadata = lines.metadata_of(line);
            size_t bytes = line.text.size() + LINE_OVERHEAD_BYTES;
            for (const model::Label& label : metadata)
                bytes += label.name.size() + label.value.size() + 4;
            if (piece_bytes + bytes + run.labels.size() > PIECE_BYTES_MAX) flush();
            if (piece.streams.empty() || piece.streams.back().labels != run.labels) {
                piece.streams.push_back({run.labels, static_cast<uint32_t>(piece.lines.size()), 0});
                bytes += run.labels.size() + 8;
            }
            line.metadata_begin = static_cast<uint32_t>(piece.metadata.size());
            piece.metadata.insert(piece.metadata.end(), metadata.begin(), metadata.end());
            piece.lines.push_back(line);
            ++piece.streams.back().line_count;
            piece_bytes += bytes;
        }
    }
    flush();
}

}  // namespace

Result<SplitSamples> split_samples(const ingest::WireBatch& batch,
                                   const ingest::ValidRows& valid,
                                   std::string_view receiver,
                                   uint32_t count,
                                   const HasThreshold& has_threshold) {
    SplitSamples out{.replicated = {.decoder = batch.decoder, .tenant = batch.tenant}};
    const auto needs_replica = [&](const ingest::ValidRows::Series& series) {
        return has_threshold && has_threshold(series.labels.metric_name());
    };
    if (!has_threshold || std::ranges::none_of(valid.series, needs_replica)) {
        if (std::optional<Pieces> pieces = split_plain_samples(batch, valid, receiver, count)) {
            out.pieces = *std::move(pieces);
            return out;
        }
    }
    std::vector<SamplePieces> shards;
    shards.reserve(count);
    for (uint32_t shard = 0; shard < count; ++shard)
        shards.emplace_back(shard, batch.tenant, receiver, out.pieces).reserve(valid.series.size() / count * 3 / 2);
    auto exemplar = valid.exemplars.begin();
    for (const ingest::ValidRows::Series& series : valid.series) {
        SamplePieces& pieces = shards[series.hash % count];
        const bool is_replicated = needs_replica(series);
        if (is_replicated) out.replicated.add_series(batch.series[series.row].wire);
        const size_t first = batch.samples_begin(series.row);
        for (size_t row = first; row < batch.series[series.row].samples_end; ++row) {
            if (!valid.samples[row]) continue;
            ingest::WireBatch* const to = TRY(pieces.series(series.labels.bytes()));
            pieces.grow(copy_sample(batch, row, *to));
            if (is_replicated) copy_sample(batch, row, out.replicated);
        }
        for (; exemplar != valid.exemplars.end() && batch.exemplar_rows[*exemplar] == series.row; ++exemplar) {
            TRY(pieces.series(series.labels.bytes()))->add_exemplar(batch.exemplars[*exemplar]);
            pieces.grow(batch.exemplars[*exemplar].labels.bytes().size() + 32);
        }
    }
    for (const model::MetricMetadata& metadata : batch.metadata)
        TRY(shards[shard_of_key(batch.tenant, metadata.name, count)].add(metadata));
    for (SamplePieces& pieces : shards)
        TRY(pieces.flush());
    return out;
}

Result<Pieces> split_spans(std::string_view tenant, const model::SpanBatch& all, uint32_t count) {
    model::SpanBatch batch = all;
    std::map<uint32_t, std::vector<model::Span>> by_shard;
    for (const model::Span& span : all.spans)
        by_shard[shard_of_trace(tenant, span.trace_id, count)].push_back(span);
    Pieces out;
    uint64_t uncompressed_bytes = 0;
    for (const auto& [shard, spans] : by_shard)
        TRY(add_span_pieces(tenant, shard, all, spans, batch, uncompressed_bytes, out));
    return out;
}

Pieces split_lines(const model::LogLines& lines, const model::RetryGroups& groups, uint32_t count) {
    const auto group_of = [&](uint32_t line) { return groups.of_line.empty() ? 0 : groups.of_line[line]; };
    std::map<std::pair<uint32_t, uint32_t>, std::vector<LineRun>> by_shard_and_group;
    for (const model::LogLines::Stream& stream : lines.streams) {
        const uint32_t shard = shard_of_key(lines.tenant, stream.labels, count);
        const uint32_t end = stream.line_begin + stream.line_count;
        for (uint32_t begin = stream.line_begin, next = begin; begin < end; begin = next) {
            while (next < end && group_of(next) == group_of(begin))
                ++next;
            by_shard_and_group[{shard, group_of(begin)}].push_back({stream.labels, begin, next - begin});
        }
    }
    Pieces out;
    for (auto& [place, runs] : by_shard_and_group) {
        // The order of the streams depends on the other groups, which a retry need not have.
        std::ranges::stable_sort(runs, {}, &LineRun::labels);
        const auto [shard, group] = place;
        add_line_pieces(lines, shard, runs, groups.keys.empty() ? std::nullopt : std::optional(groups.keys[group]),
                        out);
    }
    return out;
}

}  // namespace belfry::shard
