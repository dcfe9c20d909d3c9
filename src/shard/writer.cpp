#include "shard/writer.h"

#include "base/duration.h"
#include "cluster/forwarding/forwarded_samples.h"
#include "codec/blob_record.h"
#include "codec/log_deletion_record.h"
#include "codec/log_lines_record.h"
#include "codec/span_record.h"
#include "model/shard_label.h"
#include "query/metric_store_source.h"
#include "shard/deletion_fence.h"
#include "shard/metric_source.h"
#include "shard/split.h"
#include "shard/stored_samples.h"
#include "shard/wire_types.h"

namespace belfry::shard {
namespace {

constexpr double BLOCKING_RETENTION_RATIO = 0.5;

bool is_log_record(const queue::Append& record) {
    return record.topic == static_cast<uint32_t>(queue::Topic::logs);
}

/// The late samples of a scrape or a rule have no retry that they could undo, so they are kept.
bool is_retried_at_next_leader(std::string_view receiver) {
    return receiver == "otlp" || receiver == "monasca";
}

bool is_deletion(const queue::Append& record) {
    return is_log_record(record) ? codec::decode_if_log_deletion(record.payload).has_value()
                                 : codec::is_span_deletion(record.payload);
}

DeletionMark mark_of_deletion(const queue::Append& record) {
    if (!is_log_record(record)) return {.selector = hash64(record.payload)};
    codec::LogDeletion deletion = *codec::decode_if_log_deletion(record.payload)->deletion;
    DeletionMark out{.from = std::exchange(deletion.from_ns, 0), .to = std::exchange(deletion.to_ns, 0)};
    out.selector = hash64(codec::encode_log_deletion(codec::tenant_of_log_record(record.payload), deletion));
    return out;
}

/// One for each shard. Commit the deletion locally after this and before producing them: that validates it, and proves that this node
/// was still the leader when it read the offsets, so that they precede any retry.
Result<Pieces> fenced_deletions(const ShardWriter::Parts& parts,
                                DeletionMark mark,
                                RecordKind kind,
                                std::string_view payload) {
    TRY(parts.topic.check_writable());
    const std::vector<int64_t> ends = TRY(parts.topic.end_offsets(parts.clock.monotonic_ms()));
    Pieces out = to_all_shards(parts.config.count, kind, payload);
    for (Piece& piece : out) {
        mark.offset = ends[piece.shard];
        piece = Piece(piece.shard, RecordKind::fenced_deletion, to_wire(mark, piece.bytes));
    }
    return out;
}

}  // namespace

Status ShardWriter::check_checkpoint_age(double retention_ratio) const {
    const int64_t retention_ms = TRY(parts_.topic.facts()).retention_ms;
    const auto [shard, saved_until_ms] = parts_.directory.oldest_checkpoint();
    const auto age_ms = static_cast<double>(parts_.clock.now_ms() - saved_until_ms);
    if (retention_ms < 0 || age_ms < retention_ratio * static_cast<double>(retention_ms)) return {};
    return make_error(
        Code::try_again,
        "shard {} has no checkpoint of its recent records, and Kafka deletes them after {} (retention.ms)", shard,
        format_duration_ms(retention_ms));
}

bool ShardWriter::is_blocked() const {
    const Result<ShardTopic::Facts> topic = parts_.topic.facts();
    return !topic.ok() || !topic->unwritable_partitions.empty() || !parts_.topic.problem().empty() ||
           parts_.topic.are_writes_failing() || !parts_.topic.check_writable().ok() ||
           !check_checkpoint_age(BLOCKING_RETENTION_RATIO).ok();
}

Status ShardWriter::produce(Pieces pieces, bool is_fenced) {
    if (pieces.empty()) return {};
    TRY(check_checkpoint_age(BLOCKING_RETENTION_RATIO));
    if (!is_fenced) return parts_.topic.produce(std::move(pieces));
    const uint64_t term = TRY(parts_.leader_term.mark(pieces));
    Status produced = parts_.topic.produce(std::move(pieces));
    // An oversized item is not retried, and the rest of its batch counts as stored.
    if (produced.ok() || produced.error().code == Code::too_large) TRY(parts_.leader_term.confirm(term));
    return produced;
}

Result<ingest::WriteOutcome> ShardWriter::write(const ingest::WireBatch& batch, std::string_view receiver) {
    const bool is_fenced = is_retried_at_next_leader(receiver);
    if (receiver == STATELESS_OTLP_RECEIVER) receiver = "otlp";
    ingest::ValidRows valid = TRY(parts_.local_metrics.writer().validate(batch));
    if (receiver != ingest::SELF_RECEIVER) parts_.apply_limits(batch, valid);
    const auto names = parts_.thresholds.of(batch.tenant);
    HasThreshold has_threshold;
    // After a migration, the local span metrics repeat their last values for ten minutes. The merged series include them.
    if (!names->empty() && receiver != "trend")
        has_threshold = [&](std::string_view metric) { return names->contains(metric); };
    SplitSamples split = TRY(split_samples(batch, valid, receiver, parts_.config.count, has_threshold));
    TRY(produce(std::move(split.pieces), is_fenced));
    if (!split.replicated.samples.empty()) TRY(parts_.local_metrics.write_replicated(split.replicated, receiver));
    return valid.outcome;
}

Result<std::string> ShardWriter::select_derived(const ingest::WireBatch& batch) {
    const auto names = parts_.thresholds.of(batch.tenant);
    ingest::WireBatch out{.decoder = batch.decoder, .tenant = batch.tenant};
    for (size_t series = 0; series < batch.series.size(); ++series) {
        const model::LabelsView labels(batch.series[series].wire);  // labeling has made them canonical
        const auto found = names->find(labels.metric_name());
        if (found == names->end() || (!found->second && model::is_partial_series(labels))) continue;
        out.add_series(labels.bytes());
        for (size_t row = batch.samples_begin(series); row < batch.series[series].samples_end; ++row)
            if (!std::ranges::binary_search(batch.histogram_rows, row))
                out.add_sample(batch.samples[row].time_ms, batch.samples[row].value);
    }
    if (out.samples.empty()) return std::string();
    return cluster::encode_samples(out, DERIVED_RECEIVER);
}

Status ShardWriter::send_derived(std::string_view encoded) {
    cluster::ForwardedSamples samples = TRY(cluster::decode_samples(encoded));
    samples.batch.tenant = samples.tenant;
    TRY(parts_.local_metrics.write_replicated(samples.batch, DERIVED_RECEIVER));
    return {};
}

Result<ingest::WriteOutcome> ShardWriter::write_as_leader(const ingest::WireBatch& batch, std::string_view receiver) {
    if (receiver != DERIVED_RECEIVER) return parts_.local_metrics.writer().write(batch, receiver);
    return TRY(write_derived({&batch, 1})).front();
}

// They repeat after a timeout or a takeover, and while a frozen owner has not yet learned that it has lost its shard.
Result<std::vector<ingest::WriteOutcome>> ShardWriter::write_derived(std::span<const ingest::WireBatch> batches) {
    datapath::Metrics& metrics = parts_.local_metrics;
    const std::lock_guard lock(derived_mutex_);
    metrics.settle();
    const auto fresh = TRY(without_stored_samples(batches, query::MetricStoreSource(metrics.store()), parts_.clock));
    std::vector<ingest::WriteOutcome> out;
    for (const ingest::WireBatch& batch : fresh)
        out.push_back(TRY(metrics.writer().write(batch, DERIVED_RECEIVER)));
    return out;
}

Result<uint64_t> ShardWriter::erase(const model::MetricDeletion& deletion) {
    if (selects_all_shards(deletion.matchers))
        return make_error(Code::invalid, "belfry_shard=\"all\" is only for queries; omit it to delete from all shards");
    const DeletionMark mark{hash64(to_wire(deletion.tenant, deletion.matchers)), deletion.range.from_ms,
                            deletion.range.to_ms};
    Pieces pieces = TRY(fenced_deletions(parts_, mark, RecordKind::sample_deletion, to_wire(deletion)));
    const uint64_t offset =
        TRY(parts_.local_metrics.writer().erase(deletion.tenant, deletion.matchers, deletion.range));
    TRY(parts_.topic.produce(std::move(pieces)));
    return offset;
}

Result<Pieces> ShardWriter::pieces_of(const queue::Append& record) const {
    const uint32_t count = parts_.config.count;
    if (is_log_record(record)) {
        const auto& logs = *static_cast<const codec::DecodedLogs*>(record.decoded.get());
        const std::string_view mark = codec::mark_of_log_record(record.payload);
        if (mark.empty() || !logs.retry_groups.keys.empty()) return split_lines(*logs.lines, logs.retry_groups, count);
        // A file that is rewritten with the same lines has the same position again, so only the timestamps differ.
        const Hash128 key = hash128(ingest::is_request_mark(mark) ? mark : std::string_view(record.payload));
        return split_lines(*logs.lines, {.keys = {key}}, count);
    }
    if (codec::is_blob_record(record.payload)) {
        const codec::BlobRecord blob = TRY(codec::read_blob_record(record.payload));
        return Pieces{Piece(shard_of_key(blob.tenant, blob.key, count), RecordKind::spans, record.payload)};
    }
    const auto& spans = *static_cast<const codec::DecodedSpans*>(record.decoded.get());
    return split_spans(spans.tenant, spans.batch, count);
}

Result<uint64_t> ShardWriter::write(queue::Append record, const ingest::RecordWriter::Appender& append_locally) {
    if (is_deletion(record)) {
        const RecordKind kind = is_log_record(record) ? RecordKind::logs : RecordKind::spans;
        Pieces pieces = TRY(fenced_deletions(parts_, mark_of_deletion(record), kind, record.payload));
        const uint64_t offset = TRY(append_locally(std::move(record)));  // first, so that an adoption cannot miss it
        TRY(parts_.topic.produce(std::move(pieces)));
        return offset;
    }
    const bool is_blob = !is_log_record(record) && codec::is_blob_record(record.payload);
    INVARIANT(record.decoded || is_blob, "spans and lines come decoded");
    TRY(produce(TRY(pieces_of(record)), is_blob));
    const std::string_view mark = is_log_record(record) ? codec::mark_of_log_record(record.payload) : "";
    if (mark.empty() || ingest::is_request_mark(mark)) return uint64_t{0};
    model::LogLines none;
    none.tenant = static_cast<const codec::DecodedLogs*>(record.decoded.get())->lines->tenant;
    return append_locally({.topic = record.topic, .payload = codec::encode_log_lines(none, mark)});
}

}  // namespace belfry::shard
