#include "shard/owner.h"

#include "base/log.h"
#include "datapath/snapshot_files.h"

#include <pthread.h>

namespace belfry::shard {
namespace {

constexpr int64_t OWNER_TICK_MS = 200;
constexpr int64_t OWNER_BACKOFF_MS = 2'000;
constexpr int64_t URGENT_BACKOFF_MS_MAX = 5'000;
constexpr int64_t CACHE_TRIM_MS = 2'000;
constexpr int64_t IDLE_CHECKPOINT_MS_MAX = 3'600'000;

s3::Client connect_to_shards(const ShardOwner::Parts& parts, const EventFlag& canceled, int64_t timeout_ms) {
    s3::Options options = parts.bucket;
    options.attempts_max = 3;  // the callers retry, and show the error meanwhile
    options.timeout_ms = timeout_ms;
    return {options, parts.store.clock, s3::connect_to(options, parts.store.clock, canceled.fd())};
}

}  // namespace

ShardOwner::ShardOwner(const Parts& parts, uint32_t shard)
    : parts_(parts),
      config_(parts.store.config.shards),
      shard_(shard),
      directory_(fmt::format("{}/{}", parts.directory, shard_name(shard))),
      report_{.shard = shard},
      thread_([this] { run(); }) {}

ShardOwner::~ShardOwner() {
    std::unique_lock lock(mutex_);
    is_closing_ = is_leaving_ = true;
    aborted_.raise();
    changed_.notify_all();
    lock.unlock();
    thread_.join();
    for (const std::weak_ptr<ShardConsumer>& weak : copies_)
        if (const auto copy = weak.lock()) copy->stop();
}

void ShardOwner::set_assigned(bool is_assigned) {
    const std::lock_guard lock(mutex_);
    if (!is_assigned_.exchange(is_assigned) && is_assigned && is_owner_) was_reassigned_ = true;
    if (!is_assigned || is_owner_.exchange(true)) return;
    report_ = {.shard = shard_};
    is_reader_wanted_ = reader_ != nullptr;
    reader_error_.clear();
    changed_.notify_all();
}

void ShardOwner::begin_handover() {
    const std::lock_guard lock(mutex_);
    is_leaving_ = is_owner_;
    changed_.notify_all();
}

void ShardOwner::wait_for_handover(int64_t deadline_ms) {
    std::unique_lock lock(mutex_);
    const auto has_ended = [this] { return !is_owner_; };
    if (changed_.wait_for(lock, std::chrono::milliseconds(deadline_ms - parts_.store.clock.monotonic_ms()), has_ended))
        return;
    aborted_.raise();
    is_leaving_ = true;
    changed_.notify_all();
    changed_.wait(lock, has_ended);
}

bool ShardOwner::is_idle() const {
    const std::lock_guard lock(mutex_);
    return !is_owner_ && !is_reader_wanted_ && std::ranges::all_of(copies_, &std::weak_ptr<ShardConsumer>::expired);
}

bool ShardOwner::pause(int64_t ms) {
    std::unique_lock lock(mutex_);
    return !changed_.wait_for(lock, std::chrono::milliseconds(ms), [this] { return is_leaving_; });
}

void ShardOwner::run() {
    ::pthread_setname_np(::pthread_self(), "shard-owner");
    const Clock& clock = parts_.store.clock;
    int64_t retry_ms = 0;
    for (std::unique_lock lock(mutex_); !is_closing_;) {
        const auto role = [this] { return std::tuple(is_owner_.load(), is_leaving_, is_reader_wanted_); };
        if (is_leaving_) {
            is_owner_ = is_assigned_ = is_leaving_ = false;
            retry_ms = 0;
            aborted_.clear();
            changed_.notify_all();
        }
        const auto seen = role();
        lock.unlock();
        if (!std::get<0>(seen)) {
            follow();
        } else if (is_assigned_ && (was_reassigned_.exchange(false) || clock.monotonic_ms() >= retry_ms)) {
            next_reader_.reset();
            if (const Status owned = own(); !owned.ok()) {
                set_error(owned.error());
                // After a claim by another node, this one needs time to learn that the group has moved the shard.
                retry_ms = clock.monotonic_ms() +
                           (owned.error().code == Code::conflict ? config_.session_timeout_ms : OWNER_BACKOFF_MS);
            }
        }
        lock.lock();
        changed_.wait_for(lock, std::chrono::milliseconds(OWNER_TICK_MS), [&] { return role() != seen; });
    }
}

s3::Client ShardOwner::connect(const EventFlag& canceled) const {
    return connect_to_shards(parts_, canceled, parts_.bucket.timeout_ms);
}

Checkpoints::Parts ShardOwner::checkpoint_parts(s3::Client& bucket) const {
    return {bucket, parts_.store.files, shard_, fmt::format("{}/{}", directory_, LOCAL_CHECKPOINT),
            config_.checkpoint_retention_ms};
}

Result<Checkpoints::Claim> ShardOwner::claim() const {
    const ShardTopic::Facts topic = TRY(parts_.topic.facts());
    return Checkpoints::Claim{parts_.node_name, topic.id, config_.count, config_.accept_data_loss};
}

Result<ShardState> ShardOwner::restore(Checkpoints& checkpoints, const std::string& target) {
    if (shard_ == ADOPTED_SHARD) {
        adoption_ = Adoption::find(parts_.catalog);
        if (!adoption_) return make_error(Code::not_found, "the adoption was canceled");
        if (!adoption_->is_uploaded(checkpoints.state())) {
            const bool is_lost = adoption_->stage == Adoption::Stage::local_deleted || adoption_->is_recovered;
            if (is_lost && !config_.accept_data_loss)
                return make_error(Code::not_found,
                                  "shards.bucket lacks the adopted data; restore it, or set shards.accept_data_loss");
            TRY(adoption_->snapshot(parts_.store.files, parts_.local, target));
            return ShardState{.epoch = checkpoints.state().epoch, .offset = adoption_->offset};
        }
    }
    TRY(checkpoints.restore(target).context("restore from shards.bucket"));
    return checkpoints.state();
}

Result<std::shared_ptr<ShardConsumer>> ShardOwner::open_copy(const ShardStore::Parts& store_parts,
                                                             const ShardState& state,
                                                             const std::string& data,
                                                             const CommittedOffset& committed) {
    // Downloads stop before the WAL would reject writes.
    const double used_ratio_max = parts_.store.config.queue.disk_full_ratio - 0.02;
    const auto connect_for_queries = [&parts = parts_] {
        return connect_to_shards(parts, *parts.stopped, DownloadBreaker::TIMEOUT_MS);
    };
    auto origin = std::make_unique<BucketOrigin>(
        BucketOrigin::Parts{parts_.store.files, connect_for_queries, shard_, data, used_ratio_max, parts_.breaker});
    origin->set_checkpoint(state);
    auto store =
        TRY(ShardStore::open(store_parts, shard_, data, std::move(origin), ForwardProgress(committed.metadata)));
    // Applying a span downloads nothing, and without these indexes it must assume that its trace continues in them.
    (void)store->path().traces().base_store().open_deferred(parts_.store.clock.now_ms()).ok();
    const int64_t derived_offset = std::max(state.offset, committed.offset);
    if (derived_offset > state.offset) store->derived_backlog().clear();  // it was sent after the checkpoint
    const uint32_t partition = partition_of(shard_);
    auto client = TRY(parts_.fetchers.lease(partition));
    const auto out = std::make_shared<ShardConsumer>(
        ShardConsumer::Parts{config_, parts_.topic, std::move(client), parts_.store.clock, partition}, std::move(store),
        state.offset, derived_offset);
    const std::lock_guard lock(mutex_);
    std::erase_if(copies_, std::mem_fn(&std::weak_ptr<ShardConsumer>::expired));
    copies_.push_back(out);
    return out;
}

Status ShardOwner::own() {
    FileSystem& files = parts_.store.files;
    const Checkpoints::Claim wanted = TRY(claim());
    s3::Client bucket = connect(aborted_);
    Checkpoints checkpoints(checkpoint_parts(bucket));
    TRY(checkpoints.claim(wanted).context("shards.bucket"));
    // Each copy has its own directory, because queries may still be reading the previous one.
    const std::string data = fmt::format("{}/{}", directory_, checkpoints.state().epoch);
    TRY(datapath::remove_tree(files, data));
    Result<ShardState> restored = restore(checkpoints, data);
    if (!restored.ok()) TRY(datapath::remove_tree(files, data));
    const ShardState state = TRY(std::move(restored));
    // Without it, the threshold engine may count some replayed lines again, which is no reason to stay closed.
    const Result<std::vector<CommittedOffset>> offsets = parts_.topic.committed_offsets();
    const auto consumer = TRY(open_copy(adoption_ ? parts_.adopted_store : parts_.store, state, data,
                                        offsets.ok() ? (*offsets)[partition_of(shard_)] : CommittedOffset()));
    int64_t saved_until_ms = state.checkpoint_ms == 0 ? parts_.store.clock.now_ms() : state.checkpoint_ms;
    // A shard that was handed over before its first fetch has no watermark.
    if (const int64_t watermark_ms = consumer->store().restored_watermark_ms(); watermark_ms > 0)
        saved_until_ms = std::min(saved_until_ms, watermark_ms);
    log_info("shard", "opened a shard",
             {{"shard", shard_name(shard_)}, {"epoch", state.epoch}, {"offset", state.offset}});
    std::unique_lock lock(mutex_);
    consumer_ = consumer;
    report_.saved_until_ms = saved_until_ms;  // an open shard that reported 0 would block all writes
    lock.unlock();
    record(state, saved_until_ms);
    Status served = serve(*consumer, checkpoints);
    demote();
    log_info("shard", "closed a shard", {{"shard", shard_name(shard_)}, {"epoch", state.epoch}});
    return served;
}

Status ShardOwner::serve(ShardConsumer& consumer, Checkpoints& checkpoints) {
    const Clock& clock = parts_.store.clock;
    // The checkpoint that was restored may already be old.
    const int64_t age_ms = std::max<int64_t>(clock.now_ms() - report().saved_until_ms, 0);
    int64_t due_ms = clock.monotonic_ms() + config_.checkpoint_interval_ms - age_ms;
    if (adoption_ && !adoption_->is_uploaded(checkpoints.state())) due_ms = 0;
    int64_t earliest_ms = 0;
    uint64_t saved_bytes = 0;
    bool has_saved_during_problem = false;
    for (bool goes_on = true; goes_on;) {
        if (!consumer.is_current() && consumer.check_current()) parts_.on_change();
        if (consumer.is_current() || consumer.progress().has_failed) replace_reader(nullptr);
        goes_on = pause(OWNER_TICK_MS);
        if (aborted_.wait(0)) break;
        // Once only, because the bucket's copy may be corrupt as well.
        if (!has_discarded_corrupt_files_ && has_corrupt_files(consumer.store().path())) {
            has_discarded_corrupt_files_ = true;
            return make_error(Code::damaged, "a local file is corrupt; restoring the shard from the bucket");
        }
        const int64_t now_ms = clock.monotonic_ms();
        if (now_ms >= trim_due_ms_) {
            trim_cache(consumer.store(), checkpoints);
            std::string error = consumer.store().storage_error();
            const std::lock_guard lock(mutex_);
            storage_error_ = std::move(error);
        }
        const ShardConsumer::Progress progress = consumer.progress();
        const bool has_topic_problem = !parts_.topic.problem().empty();
        if (!has_topic_problem) has_saved_during_problem = false;
        // This node may now have the only copy of what it has applied since the last checkpoint.
        const bool is_urgent =
            progress.offset > checkpoints.state().offset &&
            (progress.has_failed ? progress.is_at_gap : has_topic_problem && !has_saved_during_problem);
        if (progress.has_failed && !is_urgent) continue;  // the bucket stays as it is until an operator decides
        const int64_t wanted = wanted_offset_;
        const bool is_due = is_urgent || (checkpoints.state().offset < wanted && wanted <= progress.offset) ||
                            was_reassigned_ || now_ms >= due_ms ||
                            progress.bytes - saved_bytes >= config_.checkpoint_bytes ||
                            is_due_by_retention(consumer.store());
        if (goes_on && (!is_due || now_ms < earliest_ms)) continue;
        if (!goes_on) consumer.store().stop_forwarding();
        Result<uint64_t> saved = checkpoint(consumer, checkpoints, !goes_on).context("checkpoint to shards.bucket");
        if (saved.ok()) {
            was_reassigned_ = false;
            saved_bytes = *saved;
            has_saved_during_problem = has_topic_problem;
            due_ms = now_ms + config_.checkpoint_interval_ms;
            continue;
        }
        if (saved.error().code == Code::conflict) return saved.take_error();
        set_error(saved.error());
        // Every attempt flushes the stores, so frequent ones would leave many small files.
        earliest_ms = clock.monotonic_ms() + std::clamp(config_.checkpoint_interval_ms / 10, OWNER_BACKOFF_MS,
                                                        is_urgent ? URGENT_BACKOFF_MS_MAX : INT64_MAX);
    }
    return {};
}

// Long before the alarm at a quarter of the topic's retention.
bool ShardOwner::is_due_by_retention(const ShardStore& store) const {
    const Result<ShardTopic::Facts> topic = parts_.topic.facts();
    const std::lock_guard lock(mutex_);
    return topic.ok() && topic->retention_ms > 0 &&
           store.watermark_ms() - report_.saved_until_ms > topic->retention_ms / 8;
}

void ShardOwner::trim_cache(const ShardStore& store, Checkpoints& checkpoints) {
    trim_due_ms_ = parts_.store.clock.monotonic_ms() + CACHE_TRIM_MS;
    if (const Status evicted = evict(store, checkpoints); !evicted.ok())
        log_warn("shard", "cannot trim the cache", {{"shard", shard_name(shard_)}, {"error", evicted.error().message}});
}

Status ShardOwner::evict(const ShardStore& store, Checkpoints& checkpoints) {
    const DiskSpace disk = TRY(parts_.store.files.space(directory_));
    const size_t shares = std::max<size_t>(parts_.owned_count(), 1);
    uint64_t bytes_max = (config_.cache_bytes > 0 ? config_.cache_bytes : disk.total_bytes / 2) / shares;
    // On a disk that is running out of space, the cache gives way to everything else.
    if (const double excess = disk.used_ratio() - parts_.store.config.queue.disk_low_ratio; excess > 0) {
        const uint64_t excess_bytes = static_cast<uint64_t>(excess * static_cast<double>(disk.total_bytes)) / shares;
        bytes_max = std::min(bytes_max, std::max(cached_bytes_.load(), excess_bytes) - excess_bytes);
    }
    cached_bytes_ = TRY(store.trim_cache(bytes_max, checkpoints));
    return {};
}

Result<uint64_t> ShardOwner::checkpoint(ShardConsumer& consumer, Checkpoints& checkpoints, bool is_last) {
    const std::string snapshot = directory_ + "/snapshot";
    const int64_t now_ms = parts_.store.clock.now_ms();
    const int64_t saved_until_ms = std::max(consumer.store().watermark_ms(), report().saved_until_ms);
    TRY(datapath::remove_tree(parts_.store.files, snapshot));
    TRY(parts_.store.files.make_dirs(snapshot));
    // After a crash, the age of the saved watermark counts toward the limit at which writes are rejected.
    const Result<ShardTopic::Facts> topic = parts_.topic.facts();
    const int64_t retention_ms = topic.ok() && topic->retention_ms > 0 ? topic->retention_ms : INT64_MAX;
    const int64_t idle_ms_max = is_last ? 0 : std::min(IDLE_CHECKPOINT_MS_MAX, retention_ms / 32);
    const ShardConsumer::Progress progress = TRY(consumer.snapshot(snapshot, idle_ms_max));
    if (adoption_) TRY(write_file_atomically(parts_.store.files, snapshot + "/" + adoption_->marker_name(), ""));
    TRY(checkpoints.publish(snapshot, progress.offset, now_ms, consumer.store().cached_files()));
    consumer.store().origin().set_checkpoint(checkpoints.state());
    record(checkpoints.state(), saved_until_ms);
    if (!pause(0)) return progress.bytes;
    Status removed =
        consumer.store().origin().replace_corrupt_objects(std::bind_front(&Checkpoints::upload_again, &checkpoints));
    if (removed.ok()) removed = checkpoints.remove_unreferenced();
    constexpr int CLEANUP_FAILURES_REPORTED = 3;
    cleanup_failures_ = removed.ok() ? 0 : cleanup_failures_ + 1;
    if (removed.ok() || removed.error().code == Code::damaged || cleanup_failures_ >= CLEANUP_FAILURES_REPORTED) {
        const std::lock_guard lock(mutex_);
        cleanup_error_ = removed.ok() ? "" : removed.error().message;
    }
    if (!removed.ok())
        log_warn("shard", "the cleanup of the bucket has failed",
                 {{"shard", shard_name(shard_)}, {"error", removed.error().message}});
    return progress.bytes;
}

void ShardOwner::record(const ShardState& state, int64_t saved_until_ms) {
    {
        const std::lock_guard lock(mutex_);
        report_ = {.shard = shard_,
                   .epoch = state.epoch,
                   .checkpoint_offset = state.offset,
                   .checkpoint_ms = state.checkpoint_ms,
                   .saved_until_ms = saved_until_ms};
        for (const ShardState::File& file : state.files)
            report_.stored_bytes += file.bytes;
    }
    parts_.on_checkpoint(
        shard_, {std::max(state.offset, consumer()->derived_offset()), consumer()->store().encode_forward_progress()});
}

void ShardOwner::set_error(const Error& error) {
    std::unique_lock lock(mutex_);
    const bool is_new = std::exchange(report_.error, error.message) != error.message;
    lock.unlock();
    if (is_new && !aborted_.wait(0))
        log_warn("shard", "shard operation failed; retrying",
                 {{"shard", shard_name(shard_)}, {"error", error.message}});
}

std::shared_ptr<ShardConsumer> ShardOwner::consumer() const {
    const std::lock_guard lock(mutex_);
    return consumer_;
}

std::shared_ptr<ShardConsumer> ShardOwner::serving() const {
    const std::lock_guard lock(mutex_);
    return reader_ && !(consumer_ && consumer_->is_current()) ? reader_ : consumer_;
}

bool ShardOwner::is_failing() const {
    const std::lock_guard lock(mutex_);
    return is_owner_ && !report_.error.empty();
}

ShardReport ShardOwner::report() const {
    const std::lock_guard lock(mutex_);
    ShardReport out = report_;
    if (!consumer_) return out;
    const ShardConsumer::Progress progress = consumer_->progress();
    out.is_open = !progress.has_failed;
    if (!consumer_->is_current()) out.stage = ShardStage::catching_up;
    if (progress.has_failed) out.stage = ShardStage::stopped;
    out.offset = progress.offset;
    out.cached_bytes = cached_bytes_;
    const int64_t watermark_ms = consumer_->store().watermark_ms();
    out.lag_ms = parts_.store.clock.now_ms() - watermark_ms;
    if (!progress.error.empty()) out.error = progress.error;
    if (out.error.empty()) out.error = cleanup_error_;
    if (out.error.empty()) out.error = storage_error_;
    if (out.error.empty() && parts_.breaker->has_timed_out(shard_))
        out.error = "downloads from shards.bucket time out; see the server log";
    for (const forward::DestinationStatus& destination : consumer_->store().destinations()) {
        out.destinations.push_back(
            {destination.consumer, std::min(destination.progress_ms, watermark_ms), destination.has_recent_loss});
        if (!destination.trouble.empty())
            out.error +=
                fmt::format("{}{}: {}", out.error.empty() ? "" : "; ", destination.consumer, destination.trouble);
    }
    return out;
}

}  // namespace belfry::shard
