#include "shard/shard_store.h"

#include "api/prometheus/bulk_api.h"
#include "base/log.h"
#include "cluster/forwarding/forwarded_samples.h"
#include "cluster/forwarding/node_label.h"
#include "codec/log_deletion_record.h"
#include "codec/log_lines_record.h"
#include "codec/span_record.h"
#include "datapath/snapshot_files.h"
#include "journal/segment_log.h"
#include "model/shard_label.h"
#include "shard/forward_backlog.h"
#include "shard/record.h"
#include "shard/stats.h"
#include "shard/wire_types.h"

namespace belfry::shard {
namespace {

constexpr const char* RECENT_LOGS_FILE = "recent_logs";
constexpr const char* LAST_RECORD_FILE = "last_record";
constexpr const char* DERIVED_BACKLOG_FILE = "derived_backlog";
constexpr const char* LOG_COUNT_TIMES_FILE = "log_count_times";
constexpr int64_t SNAPSHOT_CATCH_UP_MS = 30'000;
constexpr int64_t DROP_REPORT_MS = 300'000;

constexpr size_t RESERVED_ROWS_MAX = 16'384;

LogLimiter rejected_samples_log;

/// Gives the records of a shard's WAL the time at which Kafka received them, also in a replay.
class WatermarkClock final : public Clock {
  public:
    /// Both outlive this.
    WatermarkClock(const Clock& clock, const std::atomic<int64_t>& watermark_ms)
        : clock_(clock), watermark_ms_(watermark_ms) {}
    [[nodiscard]] int64_t now_ns() const override {
        return watermark_ms_ > 0 ? watermark_ms_ * 1'000'000 : clock_.now_ns();
    }
    [[nodiscard]] int64_t monotonic_ns() const override { return clock_.monotonic_ns(); }
    [[nodiscard]] int64_t settled_ms() const override { return clock_.settled_ms(); }

  private:
    const Clock& clock_;
    const std::atomic<int64_t>& watermark_ms_;
};

bool deletes_data(const RecordView& record) {
    if (record.kind == RecordKind::logs) return codec::decode_if_log_deletion(record.payload).has_value();
    if (record.kind == RecordKind::spans) return codec::is_span_deletion(record.payload);
    return record.kind == RecordKind::sample_deletion || record.kind == RecordKind::fenced_deletion;
}

}  // namespace

Status catch_up(const datapath::StoreComponent& store) {
    // The shard is paused meanwhile, so it must not wait for a store that is failing.
    consumer::TopicConsumer& consumer = store.topic_consumer();
    consumer.settle(SNAPSHOT_CATCH_UP_MS);
    const auto stages = consumer.status();
    const auto failing = std::ranges::find(stages, consumer::StageState::retrying, &consumer::StageStatus::state);
    if (failing != stages.end()) return make_error(Code::try_again, "{}: {}", failing->name, failing->error);
    if (consumer.catch_up(SNAPSHOT_CATCH_UP_MS)) return {};
    return make_error(Code::try_again, "{} has not caught up", store.name());
}

config::Config config_of_one_shard(config::Config config) {
    constexpr uint64_t SHARE_BYTES_MIN = 8ULL << 20;
    for (uint64_t* bytes :
         {&config.metric_store.head_bytes_max, &config.trace_store.head_bytes_max, &config.log_store.head_bytes_max,
          &config.blob_store.head_bytes_max, &config.metric_store.retention_bytes, &config.trace_store.retention_bytes,
          &config.log_store.retention_bytes, &config.blob_store.retention_bytes, &config.queue.ring_bytes,
          &config.queue.unstored_bytes_max, &config.forward.keep_bytes, &config.forward.labels_bytes_max})
        *bytes = std::max(*bytes / config.shards.count, std::min(*bytes, SHARE_BYTES_MIN));
    config.queue.gather_ms = 0;
    config.queue.retention_ms = 0;
    config.journal.sync_policy = journal::SyncPolicy::never;
    config.journal.segment_bytes = 16ULL << 20;
    config.journal.spare_segments_max = 0;
    return config;
}

config::Config config_of_reader(config::Config shard_config) {
    shard_config.forward = {};
    return shard_config;
}

config::Config config_of_adopted_shard(config::Config config) {
    config.shards.count = 1;
    return config_of_one_shard(config_of_reader(std::move(config)));
}

Result<std::unique_ptr<ShardStore>> ShardStore::open(const Parts& parts,
                                                     uint32_t shard,
                                                     std::string directory,
                                                     std::unique_ptr<BucketOrigin> origin,
                                                     ForwardProgress forwarded) {
    std::unique_ptr<ShardStore> out(new ShardStore(parts, std::move(directory)));
    out->origin_ = std::move(origin);
    out->forwarded_ = std::move(forwarded);
    out->applies_only_deletions_ = shard == ADOPTED_SHARD;
    out->is_reader_ = parts.is_reader;
    const auto read_saved = [&](const char* name) -> Result<std::optional<std::string>> {
        const std::string path = out->layout_.file(name);
        if (!parts.files.exists(path)) return std::optional<std::string>();
        return std::optional(TRY(read_file(parts.files, path, UINT32_MAX)));
    };
    if (const auto bytes = TRY(read_saved(RECENT_LOGS_FILE))) out->recent_logs_ = TRY(RecentPieces::decode(*bytes));
    bool has_evicted_blobs = false;
    if (const auto bytes = TRY(read_saved(LAST_RECORD_FILE))) {
        WireReader in(*bytes);
        TRY(in.read(out->last_record_.offset, out->last_record_.hash, out->last_record_.newest_ms));
        int64_t watermark_ms = INT64_MAX;
        if (!in.done()) TRY(in.read(watermark_ms));
        if (!in.done()) TRY(in.read(out->deletions_.applied));
        if (!in.done()) TRY(in.read(out->leaders_.applied, has_evicted_blobs));
        out->advance_watermark(watermark_ms);
        out->restored_watermark_ms_ = out->watermark_ms_;
    }
    if (const auto bytes = TRY(read_saved(DERIVED_BACKLOG_FILE))) TRY(out->derived_backlog_.restore(*bytes));
    journal::JournalConfig journal = parts.config.journal;
    journal.directory = out->layout_.wal();
    auto log = TRY(journal::SegmentLog::open(parts.files, parts.clock, std::move(journal)));
    out->wal_clock_ = std::make_unique<WatermarkClock>(parts.clock, out->watermark_ms_);
    auto wal = TRY(queue::Queue::open(std::move(log), *out->wal_clock_, parts.config.queue));
    TRY(ForwardBacklog(parts.files, *wal, out->layout_.forward()).replay());
    // Several shards count the same service, so each needs series of its own.
    const auto label_derived = [shard, &self = *out, select = parts.select_derived](const ingest::MetricSink& sink) {
        const auto write = [sink, &self, select](const ingest::WireBatch& batch) -> Result<ingest::WriteOutcome> {
            std::string selected;
            if (select && !self.is_replaying()) selected = TRY(select(batch));
            Result<ingest::WriteOutcome> outcome = sink(batch);
            if (outcome.ok() && !selected.empty()) self.derived_backlog_.add(std::move(selected));
            return outcome;
        };
        return cluster::with_label(write, model::SHARD_LABEL, shard_name(shard));
    };
    out->path_ = TRY(
        datapath::DataPath::open({parts.files, parts.clock, parts.config, out->layout_, out->leadership_, label_derived,
                                  out->origin_.get(), &out->watermark_ms_, parts.event_collector, shard_name(shard)},
                                 std::move(wal), parts.metric_store));
    for (const datapath::StoreComponent* store : out->path_->stores())
        store->base_store().use_clock_for_retention();
    if (has_evicted_blobs) out->path_->blobs().set_evicted();
    ingest::LineCounts* const counts = out->path_->logs().counts();
    if (const auto bytes = TRY(read_saved(LOG_COUNT_TIMES_FILE)); bytes && counts != nullptr)
        TRY(counts->restore_used_times(*bytes));
    TRY(out->open_forwarder(parts, shard));
    TRY(catch_up(out->path_->metrics()));  // the backlog may end with span metrics that the snapshot lacks
    out->path_->wal().start_retention();
    out->path_->start();
    out->forwarder_->start();
    return out;
}

Status ShardStore::open_forwarder(const Parts& parts, uint32_t shard) {
    datapath::Metrics& metrics = path_->metrics();
    const auto post = [shard](forward::DestinationConfig to, Clock& clock, int cancel_fd) {
        if (!to.file.empty()) to.file += fmt::format(".shard{}", shard);
        return forward::post_to(to, clock, cancel_fd);
    };
    model::Labels external = TRY(api::parse_external_labels(parts.config.bulk.external_labels));
    forward::Destinations destinations;
    if (parts.destinations) destinations = TRY(parts.destinations());
    forwarder_ = TRY(forward::Forwarder::open(
        {.queue = path_->wal(),
         .files = files_,
         .clock = parts.clock,
         .dir = layout_.forward(),
         .config = parts.config.forward,
         .external_labels = std::move(external),
         .names = {.labels_of = [&metrics](auto ids, const auto& visit) { metrics.store().head_labels(ids, visit); },
                   .wait_applied = [&metrics](uint64_t offset) { metrics.wait_applied(offset); }},
         .post = post,
         .destinations = std::move(destinations),
         .make_pacer = parts.make_pacer,
         .was_sent = [this](const std::string& consumer, const queue::Record& record) {
             return record.offset < replay_end_ && record.time_ms < forwarded_.sent_before_ms(consumer);
         }}));
    if (forwarder_->status().empty() && !TRY(ForwardBacklog(files_, path_->wal(), layout_.forward()).is_empty()))
        log_error("shard", "discarding a forwarding backlog, because this node has no destinations",
                  {{"shard", shard_name(shard)}});
    return {};
}

ShardStore::~ShardStore() {
    forwarder_.reset();
    path_.reset();
    if (const Status removed = datapath::remove_tree(files_, layout_.path()); !removed.ok())
        log_warn("shard", "cannot remove a shard's directory", {{"error", removed.error().message}});
}

Status ShardStore::append(queue::Topic topic, std::string_view payload) {
    queue::Append record{.topic = static_cast<uint32_t>(topic), .payload = std::string(payload)};
    TRY(TRY(path_->wal().append(std::move(record))).wait());
    return {};
}

Result<size_t> ShardStore::apply_samples(const RecordView& head, std::span<const std::string_view> later) {
    std::deque<std::string> buffers;  // the batch refers to them
    const auto decode = [&](const RecordView& record) -> Result<cluster::ForwardedSamples> {
        return cluster::decode_samples(TRY(samples_of(record, buffers.emplace_back())),
                                       cluster::SampleLabels::validated);
    };
    cluster::ForwardedSamples samples = TRY(decode(head));
    samples.batch.tenant = samples.tenant;
    // Records tend to be alike. The bound holds when they are not.
    const auto expected = [&](size_t first) { return std::min(first * (later.size() + 2), RESERVED_ROWS_MAX); };
    samples.batch.series.reserve(expected(samples.batch.series.size()));
    samples.batch.samples.reserve(expected(samples.batch.samples.size()));
    for (const std::string_view record : later) {
        const Result<RecordView> view = parse_record(record);
        if (!view.ok() || !has_samples(*view) || view->leader != head.leader) break;
        const Result<cluster::ForwardedSamples> next = decode(*view);
        if (!next.ok() || next->tenant != samples.tenant || next->receiver != samples.receiver) break;
        samples.batch.append_request(next->batch);
    }
    const ingest::WriteOutcome outcome = TRY(path_->metrics().writer().write(samples.batch, samples.receiver));
    if (is_reader_) return 1 + samples.batch.request_rows.size();  // the owner reports the rejections
    shard_rejected_samples_total.add(outcome.rejected_samples);
    if (outcome.rejected_samples > 0) reports_drops_until_ms_ = clock_.monotonic_ms() + DROP_REPORT_MS;
    if (uint64_t more = 0; outcome.rejected_samples > 0 && rejected_samples_log.allow(&more))
        log_error("shard", "rejected samples that were already acknowledged",
                  {{"error", outcome.first_message}, {"series", outcome.first_series}, {"more", more}});
    return 1 + samples.batch.request_rows.size();
}

// Only a record with a mark can be told from another request with the same lines.
Status ShardStore::apply_logs(std::string_view payload) {
    const std::string_view tenant = codec::tenant_of_log_record(payload);
    if (codec::decode_if_log_deletion(payload)) recent_logs_.clear(tenant);
    const std::string_view mark = codec::mark_of_log_record(payload);
    if (mark.empty()) return append(queue::Topic::logs, payload);
    const Hash128 key = RecentPieces::key_of(tenant, mark);
    if (recent_logs_.contains(key)) return {};
    TRY(append(queue::Topic::logs, payload));
    recent_logs_.add(key);
    return {};
}

Result<size_t> ShardStore::apply(std::span<const std::string_view> records, int64_t offset) {
    // Offsets are reused after a gap, and in a new topic.
    if (last_record_.offset < 0 || offset <= last_record_.offset) {
        deletions_ = {};
        leaders_ = {};
    }
    const RecordView view = TRY(parse_record(records.front()));
    has_applied_ = true;
    if (applies_only_deletions_ && !deletes_data(view)) return size_t{1};
    if (view.leader && leaders_.is_superseded(*view.leader)) {
        log_info("shard", "skipping a former leader's unacknowledged write", {{"offset", offset}});
        return size_t{1};
    }
    if (view.leader) leaders_.add(*view.leader, offset);
    switch (view.kind) {
        case RecordKind::samples:
        case RecordKind::compressed_samples: return apply_samples(view, records.subspan(1));
        case RecordKind::sample_deletion: TRY(apply_sample_deletion(view.payload)); break;
        case RecordKind::fenced_deletion: TRY(apply_fenced_deletion(view.payload, offset)); break;
        case RecordKind::spans: TRY(append(queue::Topic::spans, view.payload)); break;
        case RecordKind::logs: TRY(apply_logs(view.payload)); break;
        case RecordKind::probe: break;
    }
    return size_t{1};
}

Status ShardStore::apply_fenced_deletion(std::string_view payload, int64_t offset) {
    DeletionMark mark;
    std::string_view record;
    TRY(WireReader(payload).read(mark, record));
    if (TRY(parse_record(record)).kind == RecordKind::fenced_deletion) return WireReader::malformed();
    if (deletions_.is_superseded(mark)) {
        log_info("shard", "skipping a deletion whose retry was already applied", {{"offset", offset}});
        return {};
    }
    TRY(apply({&record, 1}, offset));
    deletions_.add(mark, offset);
    return {};
}

Status ShardStore::apply_sample_deletion(std::string_view payload) {
    model::MetricDeletion deletion;
    TRY(WireReader(payload).read(deletion));
    path_->settle_derived_metrics(SNAPSHOT_CATCH_UP_MS);
    TRY(path_->metrics().writer().erase(deletion.tenant, deletion.matchers, deletion.range));
    return {};
}

void ShardStore::advance_watermark(int64_t time_ms) {
    time_ms = std::min(std::max(watermark_ms_.load(), time_ms), clock_.now_ms());
    // Derived samples lag behind a replay, and would otherwise get a time at which they do not count as forwarded.
    if (is_replaying() && has_applied_ && forwarded_.ends_between(watermark_ms_, time_ms))
        path_->settle_derived_metrics(SNAPSHOT_CATCH_UP_MS);
    watermark_ms_ = time_ms;
}

void ShardStore::advance_to_record(int64_t time_ms) {
    advance_watermark(time_ms);
    if (!is_replaying()) skew_ms_ = std::max(skew_ms_.load(), watermark_ms_ - time_ms);
}

std::string ShardStore::encode_forward_progress() const {
    const int64_t watermark_ms = watermark_ms_;  // first, because an idle destination has got everything before it
    return forwarded_.encode(destinations(), watermark_ms, std::max(skew_ms_.load(), previous_skew_ms_.load()));
}

void ShardStore::end_replay() {
    if (has_applied_) path_->settle_derived_metrics(SNAPSHOT_CATCH_UP_MS);
    replay_end_ = path_->wal().end_offset(static_cast<uint32_t>(queue::Topic::metrics));
}

Status ShardStore::snapshot(const std::string& target, int64_t idle_ms_max) {
    TRY(catch_up(path_->logs()));
    path_->logs().write_counts();
    for (const datapath::StoreComponent* store : path_->stores())
        TRY(catch_up(*store));
    previous_skew_ms_ = skew_ms_.load();
    skew_ms_ = 0;
    const datapath::Layout copy(target);
    const auto forwarded = TRY(forwarder_->copy_offsets(copy.forward()));
    TRY(path_->snapshot(copy, true));
    TRY(ForwardBacklog(files_, path_->wal(), layout_.forward()).snapshot(forwarded, copy.forward()));
    std::vector<uint64_t> offsets{static_cast<uint64_t>(last_record_.offset)};
    for (const datapath::StoreComponent* store : path_->stores())
        offsets.push_back(store->base_store().applied_offset());
    if (std::exchange(saved_offsets_, offsets) != offsets || watermark_ms_ - saved_watermark_ms_ >= idle_ms_max)
        saved_watermark_ms_ = watermark_ms_;
    TRY(write_file_atomically(
        files_, copy.file(LAST_RECORD_FILE),
        to_wire(last_record_.offset, last_record_.hash, last_record_.newest_ms, saved_watermark_ms_, deletions_.applied,
                leaders_.applied, path_->blobs().has_evicted())));
    ingest::LineCounts* const counts = path_->logs().counts();
    if (const std::string times = counts != nullptr ? counts->encode_used_times() : ""; !times.empty())
        TRY(write_file_atomically(files_, copy.file(LOG_COUNT_TIMES_FILE), times));
    if (const std::string backlog = derived_backlog_.encode(); !backlog.empty())
        TRY(write_file_atomically(files_, copy.file(DERIVED_BACKLOG_FILE), backlog));
    return write_file_atomically(files_, copy.file(RECENT_LOGS_FILE), recent_logs_.encode());
}

Checkpoints::CachedFiles ShardStore::cached_files() const {
    Checkpoints::CachedFiles out;
    for (const datapath::StoreComponent* store : path_->stores())
        for (const auto& file : store->base_store().cached_files())
            out[name_of(file->path())] = file;
    return out;
}

Result<uint64_t> ShardStore::trim_cache(uint64_t bytes_max, Checkpoints& checkpoints) const {
    std::vector<store::Store*> stores;
    for (const datapath::StoreComponent* store : path_->stores())
        stores.push_back(&store->base_store());
    const CacheTrim trim = shard::trim_cache(files_, stores, *origin_, bytes_max);
    for (const std::string& path : trim.evicted_paths)
        TRY(checkpoints.relink(name_of(path), path));
    return trim.cached_bytes;
}

bool has_corrupt_files(const datapath::DataPath& path) {
    return std::ranges::any_of(path.stores(), [](const datapath::StoreComponent* store) {
        const store::StoreStatus status = store->store_status();
        return status.unrepairable_files > 0 || status.quarantined_files > 0;
    });
}

std::string ShardStore::storage_error() const {
    constexpr uint64_t TRANSIENT_FAILURES_MAX = 2;
    if (has_corrupt_files(*path_)) return "some data is corrupt or lost in shards.bucket; see the server log";
    for (const datapath::StoreComponent* store : path_->stores())
        for (const store::StoreStatus status = store->store_status();
             const store::StoreTrouble& trouble : status.troubles)
            if (trouble.attempts > TRANSIENT_FAILURES_MAX) return trouble.error;
    if (clock_.monotonic_ms() < reports_drops_until_ms_)
        return "acknowledged samples were dropped in the last five minutes; see the server log";
    return "";
}

}  // namespace belfry::shard
