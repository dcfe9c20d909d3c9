// A shard that this node keeps open for queries without owning it.
#include "base/log.h"
#include "datapath/snapshot_files.h"
#include "shard/owner.h"

namespace belfry::shard {
namespace {

constexpr int64_t READER_RENEWAL_MS_MIN = 2'000;
constexpr int64_t READER_RENEWAL_MS_MAX = 300'000;
constexpr int64_t DEMOTED_RENEWAL_MS = 30'000;  // a former owner no longer flushes
constexpr int64_t READER_BACKOFF_MS_MIN = 2'000;
constexpr int64_t READER_BACKOFF_MS_MAX = 60'000;

std::atomic<uint64_t> next_reader_number{0};

/// A reader compacts nothing, and its files must not outlast the retained checkpoints, so it moves on to a later checkpoint.
int64_t renewal_interval_ms(const ShardConfig& config) {
    return std::clamp(config.checkpoint_retention_ms / 4, READER_RENEWAL_MS_MIN, READER_RENEWAL_MS_MAX);
}

}  // namespace

void ShardOwner::set_reader_wanted(bool is_wanted) {
    const std::lock_guard lock(mutex_);
    if (is_owner_ || std::exchange(is_reader_wanted_, is_wanted) == is_wanted) return;
    if (!is_wanted) reader_error_.clear();
    changed_.notify_all();
}

std::optional<ShardReport> ShardOwner::reader_report() const {
    const std::lock_guard lock(mutex_);
    if (!is_reader_wanted_) return std::nullopt;
    ShardReport out{.shard = shard_, .error = reader_error_};
    if (!reader_) return out;
    const ShardConsumer::Progress progress = reader_->progress();
    out.is_open = !progress.has_failed;
    out.offset = progress.offset;
    out.cached_bytes = consumer_ ? 0 : cached_bytes_.load();
    return out;
}

void ShardOwner::replace_reader(std::shared_ptr<ShardConsumer> next) {
    std::unique_lock lock(mutex_);
    reader_.swap(next);
    if (is_owner_) is_reader_wanted_ = reader_ != nullptr;
    const bool has_changed = (next == nullptr) != (reader_ == nullptr);
    lock.unlock();
    if (!has_changed) return;
    log_info("shard", next ? "stopped reading a shard" : "serving a shard as a reader",
             {{"shard", shard_name(shard_)}});
    parts_.on_change();
}

void ShardOwner::demote() {
    const std::shared_ptr<ShardConsumer> former = consumer();
    former->store().stop_forwarding();
    former->stop_compaction();
    if (former->is_current() && !former->progress().has_failed) {
        replace_reader(former);
        reader_files_.reset();
        reader_due_ms_ = parts_.store.clock.monotonic_ms() + std::min(renewal_interval_ms(config_), DEMOTED_RENEWAL_MS);
    }
    const std::lock_guard lock(mutex_);
    consumer_ = nullptr;
}

Status ShardOwner::renew_reader() {
    FileSystem& files = parts_.store.files;
    const Checkpoints::Claim expected = TRY(claim());
    s3::Client bucket = connect(aborted_);
    Checkpoints checkpoints(checkpoint_parts(bucket));
    TRY(checkpoints.read(expected).context("shards.bucket"));
    const ShardState& state = checkpoints.state();
    if (reader_ && reader_files_ == state.files) return {};
    if (shard_ == ADOPTED_SHARD) {
        const std::optional<Adoption> adoption = Adoption::find(parts_.catalog);
        if (!adoption || !adoption->is_uploaded(state)) return make_error(Code::not_found, "it is not uploaded");
    }
    const std::string data = fmt::format("{}/reader-{}", directory_, next_reader_number++);
    Status restored = checkpoints.restore(data).context("restore from shards.bucket");
    TRY(datapath::remove_tree(files, restored.ok() ? datapath::Layout(data).forward() : data));
    TRY(std::move(restored));
    next_reader_ =
        TRY(open_copy(shard_ == ADOPTED_SHARD ? parts_.adopted_store : parts_.reader_store, state, data, {}));
    reader_files_ = state.files;
    return {};
}

void ShardOwner::follow() {
    const Clock& clock = parts_.store.clock;
    if (std::unique_lock lock(mutex_); !is_reader_wanted_) {
        lock.unlock();
        next_reader_.reset();
        reader_due_ms_ = 0;
        return replace_reader(nullptr);
    }
    Status status;
    if (!next_reader_ && clock.monotonic_ms() >= reader_due_ms_) {
        status = renew_reader();
        if (status.ok() && !next_reader_) reader_backoff_ms_ = 0;
        reader_due_ms_ = clock.monotonic_ms() + renewal_interval_ms(config_);
    }
    if (next_reader_ && next_reader_->check_current()) {
        replace_reader(std::exchange(next_reader_, nullptr));
        reader_backoff_ms_ = 0;
    }
    for (const std::shared_ptr<ShardConsumer>& copy : {next_reader_, reader_}) {
        if (!copy) continue;
        if (const ShardConsumer::Progress progress = copy->progress(); progress.has_failed) {
            status = Error(Code::damaged, progress.error);
            reader_files_.reset();
            if (copy == reader_) replace_reader(nullptr);
            if (copy == next_reader_) next_reader_.reset();
            continue;
        }
        copy->pass_on_derived([](std::string_view) { return Status(); });  // the owner sends them
    }
    if (reader_ && clock.monotonic_ms() >= trim_due_ms_) {
        s3::Client bucket = connect(aborted_);
        Checkpoints checkpoints(checkpoint_parts(bucket));
        trim_cache(reader_->store(), checkpoints);
    }
    if (!status.ok()) {
        reader_backoff_ms_ = std::clamp(2 * reader_backoff_ms_, READER_BACKOFF_MS_MIN, READER_BACKOFF_MS_MAX);
        reader_due_ms_ = clock.monotonic_ms() + reader_backoff_ms_;
    }
    std::unique_lock lock(mutex_);
    if (status.ok() && reader_ && reader_backoff_ms_ == 0) reader_error_.clear();
    if (status.ok() || std::exchange(reader_error_, status.error().message) == status.error().message) return;
    lock.unlock();
    if (!aborted_.wait(0))
        log_warn("shard", "cannot open a reader; retrying",
                 {{"shard", shard_name(shard_)}, {"error", status.error().message}});
}

}  // namespace belfry::shard
