#include "shard/shard_consumer.h"

#include "base/hash.h"
#include "base/log.h"
#include "base/plural.h"
#include "shard/partition_reader.h"
#include "shard/span_metric_merge.h"
#include "shard/stats.h"

#include <pthread.h>

namespace belfry::shard {
namespace {

constexpr int CONSUME_POLL_MS = 200;
// A request leaves only a small record in each shard, and every write wakes two more threads.
constexpr int CONSUME_LINGER_MS = 50;
constexpr size_t CONSUME_BATCH_BYTES = 512 << 10;
constexpr int64_t SHARED_WRITE_MS_MAX = 1'000;  // records that are written as one get the time of the first

int64_t time_of(const kafka::ExternalMessage& message) {
    return rd_kafka_message_timestamp(message.get(), nullptr);
}

std::string_view payload_of(const rd_kafka_message_t& message) {
    return {static_cast<const char*>(message.payload), message.len};
}

}  // namespace

ShardConsumer::ShardConsumer(Parts parts, std::unique_ptr<ShardStore> store, int64_t offset, int64_t derived_offset)
    : parts_(std::move(parts)),
      store_(std::move(store)),
      derived_offset_(derived_offset),
      progress_{.offset = first_offset_to_read(offset)},
      thread_([this] { run(); }) {}

ShardConsumer::~ShardConsumer() {
    stop();
}

// The last record is read again and compared.
int64_t ShardConsumer::first_offset_to_read(int64_t next) const {
    return next > 0 && store_->last_record().offset == next - 1 ? next - 1 : next;
}

void ShardConsumer::stop() {
    is_stopping_ = true;
    if (thread_.joinable()) thread_.join();
    stop_compaction();
}

void ShardConsumer::stop_compaction() const {
    for (datapath::StoreComponent* part : store_->path().stores())
        part->cancel();
}

bool ShardConsumer::check_current() {
    constexpr int64_t CURRENT_WITHIN_MS = 500;
    if (is_current_ || !parts_.topic.problem().empty()) return is_current_;
    const Result<std::vector<int64_t>> ends = parts_.topic.end_offsets(parts_.clock.monotonic_ms());
    const auto is_applied = [](const datapath::StoreComponent* part) {
        return part->topic_consumer().catch_up(CURRENT_WITHIN_MS);
    };
    is_current_ = ends.ok() && wait_for((*ends)[parts_.shard], CURRENT_WITHIN_MS).ok() &&
                  std::ranges::all_of(store_->path().stores(), is_applied) &&
                  ((*ends)[parts_.shard] == 0 || store_->is_adopted() || wait_for_derived(CURRENT_WITHIN_MS).ok());
    return is_current_;
}

void ShardConsumer::run() {
    ::pthread_setname_np(::pthread_self(), "shard-consumer");
    Status consumed = consume();
    while (!consumed.ok() && consumed.error().code == Code::not_found) {
        const Status sought = seek_past_gap();
        if (!sought.ok() && sought.error().code == Code::not_found) break;
        if (!sought.ok()) std::this_thread::sleep_for(std::chrono::milliseconds(CONSUME_POLL_MS));
        consumed = consume();
    }
    if (consumed.ok()) return;
    const bool is_at_gap = consumed.error().code == Code::not_found;
    const std::string error =
        is_at_gap ? fmt::format(
                        "Kafka no longer has offset {}; set shards.accept_data_loss to continue without the "
                        "lost records",
                        progress().offset)
                  : fmt::format("cannot apply offset {}: {}; shards.accept_data_loss discards it permanently",
                                progress().offset, consumed.error().message);
    log_error("shard", "a shard has stopped", {{"shard", parts_.shard}, {"error", error}});
    const std::lock_guard lock(mutex_);
    progress_.error = error;
    progress_.has_failed = true;
    progress_.is_at_gap = is_at_gap;
    advanced_.notify_all();
}

Status ShardConsumer::seek_past_gap() {
    const int64_t offset = progress().offset;
    ShardStore::LastRecord& last = store_->last_record();
    int64_t next = TRY(parts_.topic.start_offset(parts_.shard));
    const bool has_only_last_expired = last.offset >= 0 && last.offset >= offset - 1 && next == last.offset + 1;
    if (!has_only_last_expired) {
        if (!parts_.config.accept_data_loss) return make_error(Code::not_found, "records are lost");
        // Kafka has lost the end of the partition and reuses its offsets. The records before that were applied.
        if (next <= offset) next = TRY(parts_.topic.offset_after(parts_.shard, last.newest_ms));
        log_error("shard", "continuing without records that Kafka has lost",
                  {{"shard", parts_.shard}, {"from", offset}, {"to", next}});
    }
    const std::lock_guard applying(apply_mutex_);
    const std::lock_guard lock(mutex_);
    last.offset = -1;
    progress_.offset = wanted_offset_ = derived_offset_ = next;
    advanced_.notify_all();
    return {};
}

Status ShardConsumer::consume() {
    PartitionReader reader(parts_.topic, *parts_.fetcher, parts_.clock, parts_.config.topic, parts_.shard,
                           first_offset_to_read(progress().offset));
    std::optional<int32_t> leader_epoch;  // the newest so far
    while (!is_stopping_) {
        std::vector<kafka::ExternalMessage> messages;
        size_t bytes = 0;
        bool has_new_leader = false;
        Result<kafka::ExternalMessage> next = reader.poll(CONSUME_POLL_MS);
        for (; next.ok() && *next; next = reader.poll(0)) {
            const int32_t epoch = rd_kafka_message_leader_epoch(next->get());
            has_new_leader = leader_epoch && epoch > *leader_epoch;
            if (has_new_leader || !leader_epoch) leader_epoch = epoch;
            if (has_new_leader) break;
            bytes += expanded_bytes(payload_of(*messages.emplace_back(std::exchange(*next, nullptr))));
            if (bytes >= CONSUME_BATCH_BYTES) break;
        }
        TRY(apply_all(messages));
        if (has_new_leader) {
            // After an unclean election, the new leader has other records at the offsets that were applied.
            next->reset();
            messages.clear();
            reader.seek(first_offset_to_read(progress().offset));
            continue;
        }
        if (!next.ok() && next.error().code == Code::not_found) return next.take_error();
        if (!next.ok() && next.error().code == Code::timeout) set_error(next.error().message);
        if (!next.ok())  // librdkafka retries
            log_warn("shard", "cannot fetch from Kafka", {{"shard", parts_.shard}, {"error", next.error().message}});
        if (bytes > 0 && bytes < CONSUME_BATCH_BYTES) linger();
        if (messages.empty() && reader.is_at_end()) {
            const std::lock_guard applying(apply_mutex_);
            if (store_->is_replaying()) store_->end_replay();
            store_->advance_watermark(INT64_MAX);
        }
    }
    return {};
}

void ShardConsumer::linger() {
    std::unique_lock lock(mutex_);
    wanted_.wait_for(lock, std::chrono::milliseconds(CONSUME_LINGER_MS),
                     [this] { return wanted_offset_ > progress_.offset; });
}

Status ShardConsumer::apply_all(std::span<const kafka::ExternalMessage> messages) {
    std::vector<std::string_view> payloads;
    for (const kafka::ExternalMessage& message : messages)
        payloads.push_back(payload_of(*message));
    const ShardStore::LastRecord& last = store_->last_record();
    for (size_t done = 0, end = 0; done < messages.size() && !is_stopping_;) {
        if (messages[done]->offset == last.offset && hash64(payloads[done]) != last.hash)
            return make_error(Code::not_found, "the offset has another record");
        while (end < messages.size() && time_of(messages[end]) - time_of(messages[done]) < SHARED_WRITE_MS_MAX)
            ++end;
        const Result<size_t> applied = apply(messages.subspan(done), std::span(payloads).subspan(done, end - done));
        if (applied.ok()) {
            done += *applied;
            continue;
        }
        if (!may_pass(applied.error().code)) return Error(Code::corrupt, applied.error().message);
        set_error(applied.error().message);
        std::this_thread::sleep_for(std::chrono::milliseconds(CONSUME_POLL_MS));
    }
    return {};
}

Result<size_t> ShardConsumer::apply(std::span<const kafka::ExternalMessage> messages,
                                    std::span<const std::string_view> payloads) {
    is_pause_wanted_.wait(true);  // a mutex alone is not fair to a snapshot
    const std::lock_guard applying(apply_mutex_);
    ShardStore::LastRecord& last = store_->last_record();
    if (store_->is_replaying() && messages[0]->offset >= derived_offset_) store_->end_replay();
    store_->advance_to_record(time_of(messages[0]));
    Result<size_t> applied =
        messages[0]->offset == last.offset ? Result<size_t>(size_t{1}) : store_->apply(payloads, messages[0]->offset);
    if (!applied.ok()) {
        if (may_pass(applied.error().code) || !parts_.config.accept_data_loss) return applied;
        log_error("shard", "skipping a record that cannot be applied",
                  {{"shard", parts_.shard}, {"offset", messages[0]->offset}, {"error", applied.error().message}});
    }
    const size_t count = applied.ok() ? *applied : 1;
    uint64_t bytes = 0;
    for (const kafka::ExternalMessage& message : messages.first(count)) {
        last.offset = message->offset;
        last.newest_ms = std::max(last.newest_ms, time_of(message));
        bytes += expanded_bytes(payload_of(*message));
    }
    last.hash = hash64(payloads[count - 1]);
    shard_consumed_bytes_total.add(bytes);
    const std::lock_guard lock(mutex_);
    progress_ = {.offset = last.offset + 1, .bytes = progress_.bytes + bytes};
    advanced_.notify_all();
    return count;
}

void ShardConsumer::pass_on_derived(const std::function<Status(std::string_view batch)>& send) {
    const bool is_replaying = store_->is_replaying();
    const int64_t offset = progress().offset;
    const bool has_all_lines = store_->path().logs().topic_consumer().catch_up(CONSUME_LINGER_MS);
    store_->path().logs().write_counts();
    if (store_->derived_backlog().flush(send) && has_all_lines && !is_replaying) derived_offset_ = offset;
}

void ShardConsumer::set_error(std::string error) {
    const std::lock_guard lock(mutex_);
    progress_.error = std::move(error);
}

ShardConsumer::Progress ShardConsumer::progress() const {
    const std::lock_guard lock(mutex_);
    return progress_;
}

Status ShardConsumer::wait_for(int64_t offset, int64_t timeout_ms) const {
    std::unique_lock lock(mutex_);
    wanted_offset_ = std::max(wanted_offset_, offset);
    if (offset > progress_.offset) wanted_.notify_one();
    advanced_.wait_for(lock, std::chrono::milliseconds(timeout_ms),
                       [&] { return progress_.offset >= offset || progress_.has_failed; });
    if (progress_.has_failed) return Error(Code::try_again, progress_.error);
    if (progress_.offset >= offset) return {};
    return make_error(Code::try_again, "it is {} behind{}{}", plural(offset - progress_.offset, "record"),
                      progress_.error.empty() ? "" : ": ", progress_.error);
}

std::unique_lock<std::mutex> ShardConsumer::pause() {
    is_pause_wanted_ = true;
    std::unique_lock applying(apply_mutex_);
    is_pause_wanted_ = false;
    is_pause_wanted_.notify_all();
    return applying;
}

Status ShardConsumer::wait_for_derived(int64_t timeout_ms) {
    if (has_restored_derived_) return {};
    const std::unique_lock paused = pause();
    if (has_restored_derived_) return {};
    if (store_->is_replaying() && progress().offset >= derived_offset_) store_->end_replay();
    store_->advance_watermark(opened_ms_);
    store_->path().settle_derived_metrics(timeout_ms);
    if (store_->path().span_metrics_written_ms() + SPAN_METRIC_INTERVAL_MS <=
        std::min(opened_ms_, store_->watermark_ms()))
        return make_error(Code::try_again, "it is replaying its span metrics");
    has_restored_derived_ = true;
    return {};
}

Result<ShardConsumer::Progress> ShardConsumer::snapshot(const std::string& target, int64_t idle_ms_max) {
    const std::unique_lock paused = pause();
    TRY(store_->snapshot(target, idle_ms_max));
    return progress();
}

}  // namespace belfry::shard
