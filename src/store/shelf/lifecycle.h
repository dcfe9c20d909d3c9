#pragma once

#include "store/kv/cached_file.h"
#include "store/kv/verify.h"
#include "store/shelf/compaction.h"
#include "store/shelf/corrupt_files.h"
#include "store/shelf/deferred_files.h"
#include "store/shelf/folding.h"
#include "store/shelf/housekeeping.h"
#include "store/shelf/pending_deletion.h"
#include "store/shelf/shelf.h"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <variant>

namespace belfry::store {

struct LifecycleOptions {
    Folder::Options folder;
    RetentionLimits retention;
    int64_t flush_interval_ms = 0;
    int64_t compaction_interval_ms = 0;
    uint64_t head_bytes_max = 0;
    std::string head_bytes_key;  // of the configuration, for messages
    kv::CheckValues check_values = nullptr;
    kv::Origin* origin = nullptr;
    std::function<int64_t()> expiry_age_ms = {};  // if set, it replaces `retention.keep_ms`
    uint64_t part_bytes_max = UINT64_MAX;
};

/// What the life cycle needs to know about a head.
struct HeadLoad {
    bool is_empty = true;  // a flush only advances the WAL offset
    uint64_t memory_bytes = 0;
    int64_t newest_ms = INT64_MIN;
};

/// The life cycle of every store: recovery, flush, backpressure, compaction, retention, snapshots, scrubbing and repair. A store
/// derives from it and supplies its head and its file format. `Api` derives from `Store`; `FileView` shows what a `View` needs.
/// `Deleted` describes what `erase_applied` removes.
///
/// Locks, in the order in which they are taken:
///   compaction_mutex_   one compaction, repair or retention at a time; flushes, writers and readers never wait for it
///   flush_mutex_        one flush or change of the view at a time
///   write_mutex_        writes against the rotation of the head
template <typename Api, typename View, typename Head, typename Deleted = std::monostate>
class Lifecycle : public Api {
  public:
    uint64_t applied_offset() const final { return applied_offset_.load(std::memory_order_acquire); }
    uint64_t covered_offset() const final { return shelf_.covered_offset(); }
    Status maintain() final;
    Status seal() final {
        const std::lock_guard lock(flush_mutex_);
        return flush();
    }
    Status compact() final {
        TRY(open_deferred(INT64_MIN));
        TRY(seal());
        const std::unique_lock lock = lock_compaction();
        TRY(run_pending_erasures());
        TRY(compact_flushed(true));
        return rewrite(true);
    }
    Status snapshot(const std::string& directory, bool with_head) final {
        const std::lock_guard lock(flush_mutex_);
        if (!pending_erasures_.empty()) return make_error(Code::try_again, "a deletion is still rewriting files");
        if (with_head) TRY(flush());
        return shelf_.snapshot(directory);
    }
    Status scrub(const std::function<void(uint64_t bytes)>& throttle) final;
    Status record_gap() final {
        const std::lock_guard lock(flush_mutex_);
        return shelf_.record_gap();
    }
    void stop() final { housekeeping_.stop(); }
    std::vector<std::shared_ptr<const kv::CachedFile>> cached_files() const final;
    Result<bool> evict_file(const kv::CachedFile& file) final;
    /// Not under flush_mutex_ or write_mutex_.
    Status open_deferred(int64_t from_ms) const final { return deferred_.open_from(from_ms); }
    void use_clock_for_retention() final { uses_clock_for_retention_ = true; }
    void set_disk_pressure(uint64_t reserve_bytes, bool is_full) final {
        disk_reserve_bytes_ = reserve_bytes;
        is_disk_full_ = is_full;
    }
    Status remove_parts_before(int64_t time_ms) final {
        const std::lock_guard compaction_lock(compaction_mutex_);
        const std::lock_guard flush_lock(flush_mutex_);
        return shelf_.drop_expired({}, time_ms);
    }
    void set_disk_budget(uint64_t bytes) final { disk_budget_bytes_ = bytes; }
    StoreFiles stored_files() const final {
        StoreFiles out{shelf_.view()->manifest.files, retention()};
        out.limits.future_from_ms = future_from_ms(clock_);
        return out;
    }
    Status evict_parts(const std::set<std::string>& names) final;

    /// Once, before anything else.
    [[nodiscard]] Status recover();

  protected:
    /// All outlive this.
    Lifecycle(FileSystem& files, Clock& clock, ShelfStats& stats, LifecycleOptions options)
        : clock_(clock),
          shelf_(files, clock, stats, options.folder, options.check_values),
          housekeeping_(clock, stats.work_failing),
          cycle_(std::move(options)),
          stats_(stats),
          corrupt_(stats, shelf_.directory()),
          last_compaction_ms_(clock.monotonic_ms()),
          last_flush_ms_(clock.monotonic_ms()) {}

    // ---- what a store supplies

    /// Under write_mutex_. The previous head, if there is one, takes no more writes.
    [[nodiscard]] virtual std::shared_ptr<Head> new_head() = 0;
    /// Any thread.
    [[nodiscard]] virtual HeadLoad load_of(const Head& head) const = 0;
    /// Reasons for a flush beside the interval and the memory limit. Under write_mutex_.
    [[nodiscard]] virtual bool is_flush_due(const Head& /*head*/, int64_t /*since_flush_ms*/) const { return false; }
    /// Writes a head that is not empty to a file. Under flush_mutex_; `next` is published afterwards.
    [[nodiscard]] virtual Result<FileEntry> write_head(const Head& head, uint64_t seq, View& next) = 0;
    /// Reasons for a compaction beside the interval and the size of the flushed files.
    [[nodiscard]] virtual bool is_compaction_due(uint64_t /*flushed_items*/) { return false; }
    /// Merges at least the oldest flushed file into parts, by `replace_files`. Under compaction_mutex_.
    [[nodiscard]] virtual Status merge(bool everything) = 0;
    /// Rewrites parts for retention rules and deletions: all that are due, or the next one. Under compaction_mutex_.
    [[nodiscard]] virtual Status rewrite(bool all) = 0;
    /// Rewrites those of the files that the deletion concerns. Under compaction_mutex_; it may be repeated.
    [[nodiscard]] virtual Status erase_from(const PendingDeletion<Deleted>& /*deletion*/) { return {}; }
    /// Opens a file of the manifest at the start.
    [[nodiscard]] virtual Status recover_file(const FileEntry& entry, View& next) { return open_file(entry, next); }

    // ---- what a store uses

    [[nodiscard]] Status open_file(const FileEntry& entry, View& next) const;

    /// Locks write_mutex_. With two full heads, waits for a flush first; `try_again` while flushes fail.
    [[nodiscard]] Result<std::unique_lock<std::mutex>> begin_write();
    /// Under write_mutex_.
    void set_applied(uint64_t offset) { applied_offset_.store(offset + 1, std::memory_order_release); }
    /// Makes all that was applied durable. Under flush_mutex_.
    [[nodiscard]] Status flush();
    /// Locks compaction_mutex_ for work that writes parts.
    [[nodiscard]] std::unique_lock<std::mutex> lock_compaction() {
        std::unique_lock lock(compaction_mutex_);
        const std::lock_guard flush_lock(flush_mutex_);
        is_compaction_outdated_ = false;
        return lock;
    }
    /// For a deletion that cannot wait for compaction_mutex_: its holder publishes nothing. Under flush_mutex_.
    void outdate_compaction(bool is_outdated) { is_compaction_outdated_ = is_outdated; }
    /// Calls `erase_from` on the files with all that was applied. With an origin, the housekeeping does that, so that later records
    /// wait for no download. Snapshots fail until then, because only a replay would repeat it.
    [[nodiscard]] Status erase_applied(Deleted what);
    struct Readable {
        std::shared_ptr<const View> view;
        std::vector<PendingDeletion<Deleted>> deletions;
    };
    /// For the reads of a store that uses `erase_applied`. Not under flush_mutex_ or write_mutex_.
    [[nodiscard]] Result<Readable> begin_read(int64_t from_ms) const;
    /// Calls `merge` until the files flushed so far are in parts. Under compaction_mutex_.
    [[nodiscard]] Status compact_flushed(bool everything);
    /// Replaces the inputs that `write` takes by the outputs that it adds. `adjust` may change the view just before they are
    /// swapped. `work` names the crash points. Under compaction_mutex_.
    [[nodiscard]] Status replace_files(std::string_view work,
                                       const std::function<Status(Compaction& job)>& write,
                                       const std::function<void(View& next, const Compaction& job)>& adjust = nullptr);
    /// The context for a read: the caller's, with the store taking note of corruption.
    [[nodiscard]] ReadContext observed(const ReadContext& caller) const;
    /// What retention and its rules count back from (retention.h).
    [[nodiscard]] int64_t kept_now_ms() const;
    [[nodiscard]] uint64_t part_bytes_max() const {
        constexpr uint64_t STORES = 4;
        return std::min({cycle_.part_bytes_max, store::part_bytes_max(cycle_.retention.bytes_max),
                         store::part_bytes_max(disk_budget_bytes_ / STORES)});
    }
    void add_status(StoreStatus& out, const View& seen) const {
        shelf_.add_to(out, seen);
        housekeeping_.add_to(out);
        corrupt_.add_to(out);
        out.applied_offset = applied_offset();
    }

    // NOLINTBEGIN(readability-identifier-naming)
    Clock& clock_;
    Shelf<View> shelf_;
    Housekeeping housekeeping_;
    std::mutex compaction_mutex_;
    mutable std::mutex flush_mutex_;
    std::mutex write_mutex_;  // guards live_
    std::shared_ptr<Head> live_;
    // NOLINTEND(readability-identifier-naming)

  private:
    static constexpr int64_t CHECKPOINT_MS = 100;  // how often a compaction looks whether a flush is due
    // The WAL can request a flush twice a minute, and a query reads every flushed file in its range.
    static constexpr uint64_t SMALL_FLUSH_BYTES = 1ULL << 20;
    static constexpr size_t SMALL_FLUSHES_MAX = 128;
    // After a takeover, the replay and the first queries have the bandwidth to themselves.
    static constexpr int64_t PREFETCH_DELAY_MS = 15'000;
    static constexpr size_t PREFETCH_FILES = 8;  // per `maintain`
    // A verified page can leave the page cache, and be corrupt when it is read from the disk again.
    static constexpr int64_t VERIFIED_FOR_MS = 60'000;

    /// A head that takes no more writes. Readers see it until its file is published.
    struct Frozen {
        std::shared_ptr<Head> head;
        uint64_t covered_offset = 0;
        uint64_t seq = 0;  // retries overwrite the same file; 0: the head is empty
    };
    [[nodiscard]] bool has_two_full_heads() const {
        return (frozen_bytes_ + load_of(*live_).memory_bytes) / 2 >= cycle_.head_bytes_max;
    }
    [[nodiscard]] RetentionLimits retention() const {
        RetentionLimits out = cycle_.retention;
        if (cycle_.expiry_age_ms) out.keep_ms = cycle_.expiry_age_ms();
        return out;
    }
    void freeze();
    [[nodiscard]] Status write_frozen();
    void flush_if_due(Status& first_error);
    enum class CompactionCause : uint8_t { none, routine, retention };
    [[nodiscard]] CompactionCause compaction_cause();
    [[nodiscard]] Status check_running() const {
        return housekeeping_.stopped() ? Status(make_error(Code::unavailable, "the store is shutting down")) : Status();
    }
    [[nodiscard]] Status check_current() const {
        return is_compaction_outdated_ ? Status(make_error(Code::try_again, "a deletion has interrupted it"))
                                       : Status();
    }
    /// Under compaction_mutex_.
    [[nodiscard]] Status run_pending_erasures();
    [[nodiscard]] std::set<std::string> file_names() const;
    [[nodiscard]] Status checkpoint();
    /// Publishes the outputs of a compaction that is `done`, or else removes them.
    [[nodiscard]] Status finish(const Compaction& job,
                                std::string_view work,
                                Status done,
                                const std::function<void(View& next, const Compaction& job)>& adjust);
    [[nodiscard]] Status download_index(const FileEntry& entry) const {
        const std::string path = shelf_.path(entry.name);
        return cycle_.origin->is_placeholder(path) ? cycle_.origin->fetch_stub(path) : Status();
    }
    [[nodiscard]] Status open_placeholder(const FileEntry& entry);
    /// False: the file was quarantined.
    [[nodiscard]] Result<bool> verify_and_repair(const std::string& name);

    const LifecycleOptions cycle_;
    ShelfStats& stats_;
    mutable CorruptFiles corrupt_;
    mutable DeferredFiles deferred_{[this](const FileEntry& entry) { return download_index(entry); },
                                    [this](const FileEntry& entry) { return open_placeholder(entry); }};
    const int64_t prefetch_from_ms_ = clock_.monotonic_ms() + PREFETCH_DELAY_MS;
    std::atomic<uint64_t> applied_offset_{0};
    std::atomic<uint64_t> next_seq_{0};
    std::atomic<uint64_t> frozen_bytes_{0};
    std::atomic<bool> uses_clock_for_retention_{false};
    std::atomic<uint64_t> disk_reserve_bytes_{0};
    std::atomic<bool> is_disk_full_{false};
    std::atomic<bool> is_compaction_outdated_{false};  // changed under flush_mutex_
    std::atomic<uint64_t> disk_budget_bytes_{0};

    // Under flush_mutex_. While there are any, the only compactions are their own rewrites.
    std::vector<PendingDeletion<Deleted>> pending_erasures_;
    std::atomic<bool> has_pending_erasures_{false};  // spares reads the lock

    // under compaction_mutex_
    int64_t last_compaction_ms_;
    int64_t last_checkpoint_ms_ = 0;
    int64_t verified_until_ms_ = 0;
    bool is_routine_ = false;  // the running compaction is not meant to delete data

    // under flush_mutex_
    int64_t last_flush_ms_;
    std::optional<Frozen> frozen_;
};

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::recover() {
    live_ = new_head();
    View first;
    first.epochs.push_back(live_);
    TRY(shelf_.recover(std::move(first), [this](const FileEntry& entry, View& next) {
        if (cycle_.origin == nullptr || !cycle_.origin->is_placeholder(shelf_.path(entry.name)))
            return recover_file(entry, next);
        deferred_.add(entry);
        return Status();
    }));
    applied_offset_ = shelf_.covered_offset();
    next_seq_ = shelf_.view()->manifest.next_seq;
    return {};
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::maintain() {
    Status first_error;
    flush_if_due(first_error);
    const std::unique_lock lock = lock_compaction();
    if (clock_.monotonic_ms() >= verified_until_ms_) {
        verified_until_ms_ = clock_.monotonic_ms() + VERIFIED_FOR_MS;
        for (const std::shared_ptr<const View> seen = shelf_.view(); const FileEntry& entry : seen->manifest.files)
            if (const kv::ReadFile* file = seen->find(entry.name)) file->forget_checks();
    }
    const auto repair = [&]() -> Status {
        corrupt_.keep_only(shelf_.view()->manifest.files);
        for (const std::string& name : corrupt_.suspects())
            (void)TRY(verify_and_repair(name));
        return {};
    };
    const auto prefetch = [&] { return deferred_.open_from(INT64_MIN, PREFETCH_FILES); };
    CompactionCause cause = CompactionCause::none;
    const auto compact_due = [&] {
        is_routine_ = cause == CompactionCause::routine;
        Status done = compact_flushed(false);
        is_routine_ = false;
        return done;
    };
    const auto rewrite_due = [&] { return rewrite(false); };
    const auto drop_expired = [&] {
        const std::lock_guard flush_lock(flush_mutex_);
        return shelf_.drop_expired(retention(), kept_now_ms());
    };
    housekeeping_.attempt("repair", repair, first_error);
    if (clock_.monotonic_ms() >= prefetch_from_ms_) housekeeping_.attempt("prefetch", prefetch, first_error);
    bool may_compact = false;
    const auto erase = [&]() -> Status {
        TRY(run_pending_erasures());
        may_compact = deferred_.empty();
        return {};
    };
    housekeeping_.attempt("erase", erase, first_error);
    if (may_compact) cause = compaction_cause();
    if (cause != CompactionCause::none) housekeeping_.attempt("fold", compact_due, first_error);
    if (may_compact) housekeeping_.attempt("rewrite", rewrite_due, first_error);
    housekeeping_.attempt("retention", drop_expired, first_error);
    return first_error;
}

template <typename Api, typename View, typename Head, typename Deleted>
int64_t Lifecycle<Api, View, Head, Deleted>::kept_now_ms() const {
    if (uses_clock_for_retention_ || is_disk_full_) return clock_.settled_ms();
    const std::shared_ptr<const View> seen = shelf_.view();
    int64_t newest_ms = INT64_MIN;
    for (const auto& head : seen->epochs)
        newest_ms = std::max(newest_ms, load_of(*head).newest_ms);
    return store::kept_now_ms(clock_, seen->manifest.files, newest_ms);
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::evict_parts(const std::set<std::string>& names) {
    const auto run = [&]() -> Status {
        if (names.empty()) return {};
        const std::lock_guard compaction_lock(compaction_mutex_);
        const std::lock_guard flush_lock(flush_mutex_);
        View next = *shelf_.view();
        uint64_t bytes = 0;
        for (const std::string& name : names) {
            const FileEntry* file = next.manifest.find(name);
            if (file == nullptr) return {};
            bytes += file->bytes;
        }
        next.leave_out(names);
        TRY(shelf_.publish(std::move(next), names, "retention"));
        disk_budget_evicted_bytes.add(bytes);
        log_info("store", "the disk budget evicted files", {{"data", cycle_.folder.holds}, {"bytes", bytes}});
        return {};
    };
    Status error;
    housekeeping_.attempt("eviction", run, error);
    return error;
}

// ---------------------------------------------------------------- flush

template <typename Api, typename View, typename Head, typename Deleted>
Result<std::unique_lock<std::mutex>> Lifecycle<Api, View, Head, Deleted>::begin_write() {
    std::unique_lock lock(write_mutex_);
    if (!has_two_full_heads()) return lock;
    lock.unlock();
    Status shown_in_status;
    flush_if_due(shown_in_status);
    const std::lock_guard flush_lock(flush_mutex_);
    lock.lock();
    if (!frozen_ || !has_two_full_heads()) return lock;
    return make_error(Code::try_again, "{} MiB of {} are held in memory because they cannot be flushed to disk ({})",
                      (frozen_bytes_ + load_of(*live_).memory_bytes) >> 20, cycle_.folder.holds, cycle_.head_bytes_key);
}

template <typename Api, typename View, typename Head, typename Deleted>
void Lifecycle<Api, View, Head, Deleted>::flush_if_due(Status& first_error) {
    const std::lock_guard lock(flush_mutex_);
    {
        const std::lock_guard write_lock(write_mutex_);
        const uint64_t bytes = load_of(*live_).memory_bytes;
        const int64_t since_ms = clock_.monotonic_ms() - last_flush_ms_;
        stats_.head_bytes.set(static_cast<double>(bytes));
        const bool is_due = is_flush_due(*live_, since_ms) || since_ms >= cycle_.flush_interval_ms ||
                            bytes > cycle_.head_bytes_max || frozen_;
        if (!is_due || applied_offset() == covered_offset()) return;
    }
    const auto run = [&] { return flush(); };
    housekeeping_.attempt("seal", run, first_error);
}

// The head of a failed attempt is written first, and no other is frozen until then, so that failures do not pile up heads.
template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::flush() {
    for (const uint64_t wanted = applied_offset(); covered_offset() < wanted;) {
        if (!frozen_) freeze();
        const int64_t start_ns = clock_.monotonic_ns();
        housekeeping_.show_flush("flush " + cycle_.folder.holds);
        Status written = write_frozen();
        housekeeping_.show_flush("");
        TRY(std::move(written).context("flush {}", cycle_.folder.holds));
        stats_.seal_seconds.observe_ns(clock_.monotonic_ns() - start_ns);
        frozen_.reset();
        frozen_bytes_ = 0;
    }
    last_flush_ms_ = clock_.monotonic_ms();
    housekeeping_.clear_error("seal");
    return {};
}

template <typename Api, typename View, typename Head, typename Deleted>
void Lifecycle<Api, View, Head, Deleted>::freeze() {
    const std::lock_guard lock(write_mutex_);
    std::shared_ptr<Head> head = std::exchange(live_, new_head());
    const HeadLoad load = load_of(*head);
    frozen_ = Frozen{std::move(head), applied_offset(), load.is_empty ? 0 : next_seq_++};
    frozen_bytes_ = load.memory_bytes;
    View next = *shelf_.view();
    next.epochs.push_back(live_);
    shelf_.swap(std::move(next));
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::write_frozen() {
    View next = *shelf_.view();
    next.manifest.covered_offset = frozen_->covered_offset;
    next.manifest.next_seq = next_seq_;
    std::erase(next.epochs, frozen_->head);
    if (frozen_->seq == 0) return shelf_.publish(std::move(next));
    shelf_.crash_point("seal.begin");
    const FileEntry entry = TRY(write_head(*frozen_->head, frozen_->seq, next));
    stats_.bytes_written.add(entry.bytes);
    TRY(open_file(entry, next));
    next.manifest.files.push_back(entry);
    log_debug("store", "head flushed", {{"file", entry.name}, {"items", entry.items}, {"bytes", entry.bytes}});
    return shelf_.publish(std::move(next), {}, "seal");
}

// ---------------------------------------------------------------- compaction

template <typename Api, typename View, typename Head, typename Deleted>
auto Lifecycle<Api, View, Head, Deleted>::compaction_cause() -> CompactionCause {
    uint64_t bytes = 0;
    uint64_t items = 0;
    size_t small_files = 0;
    for (const std::shared_ptr<const View> seen = shelf_.view(); const FileEntry& file : seen->manifest.files) {
        bytes += file.kind == FileKind::seal ? file.bytes : 0;
        items += file.kind == FileKind::seal ? file.items : 0;
        small_files += file.kind == FileKind::seal && file.bytes < SMALL_FLUSH_BYTES ? 1 : 0;
    }
    if (bytes == 0) return CompactionCause::none;
    const bool is_due = clock_.monotonic_ms() - last_compaction_ms_ >= cycle_.compaction_interval_ms ||
                        bytes > part_bytes_max() || small_files >= SMALL_FLUSHES_MAX || is_compaction_due(items);
    if (retention_needs_compaction(shelf_.view()->manifest.files, retention(), kept_now_ms()))
        return CompactionCause::retention;
    return is_due ? CompactionCause::routine : CompactionCause::none;
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::compact_flushed(bool everything) {
    const uint64_t end_seq = next_seq_;
    const auto is_left = [&](const FileEntry& file) { return file.kind == FileKind::seal && file.seq < end_seq; };
    for (bool more = true; more;) {
        TRY(merge(everything));
        const std::shared_ptr<const View> seen = shelf_.view();
        more = std::any_of(seen->manifest.files.begin(), seen->manifest.files.end(), is_left);
    }
    last_compaction_ms_ = clock_.monotonic_ms();
    return {};
}

template <typename Api, typename View, typename Head, typename Deleted>
std::set<std::string> Lifecycle<Api, View, Head, Deleted>::file_names() const {
    std::set<std::string> out;
    for (const std::shared_ptr<const View> seen = shelf_.view(); const FileEntry& file : seen->manifest.files)
        out.insert(file.name);
    return out;
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::erase_applied(Deleted what) {
    if (cycle_.origin == nullptr) {
        const std::lock_guard lock(compaction_mutex_);
        TRY(seal());
        return erase_from({std::move(what), file_names()});
    }
    const std::lock_guard lock(flush_mutex_);
    TRY(flush());
    outdate_compaction(true);
    pending_erasures_.push_back({std::move(what), file_names()});
    has_pending_erasures_ = true;
    shelf_.changes().record(INT64_MIN, INT64_MAX);
    return {};
}

template <typename Api, typename View, typename Head, typename Deleted>
auto Lifecycle<Api, View, Head, Deleted>::begin_read(int64_t from_ms) const -> Result<Readable> {
    TRY(open_deferred(from_ms));
    if (!has_pending_erasures_) return Readable{shelf_.view(), {}};
    const std::lock_guard lock(flush_mutex_);
    return Readable{shelf_.view(), pending_erasures_};
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::run_pending_erasures() {
    std::unique_lock lock(flush_mutex_);
    for (; !pending_erasures_.empty(); pending_erasures_.erase(pending_erasures_.begin())) {
        const PendingDeletion<Deleted> deletion = pending_erasures_.front();
        outdate_compaction(false);
        lock.unlock();
        TRY(open_deferred(INT64_MIN));
        TRY(erase_from(deletion));
        lock.lock();
    }
    if (has_pending_erasures_.exchange(false)) shelf_.changes().record(INT64_MIN, INT64_MAX);
    return {};
}

// A compaction may take minutes, during which more data arrives than fits in memory.
template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::checkpoint() {
    const int64_t now_ms = clock_.monotonic_ms();
    if (now_ms - last_checkpoint_ms_ >= CHECKPOINT_MS) {
        last_checkpoint_ms_ = now_ms;
        housekeeping_.note_progress();
        Status shown_in_status;
        flush_if_due(shown_in_status);
    }
    TRY(check_current());
    return check_running();
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::replace_files(
    std::string_view work,
    const std::function<Status(Compaction& job)>& write,
    const std::function<void(View& next, const Compaction& job)>& adjust) {
    const auto verify = [this](const std::string& name) -> Status {
        if (TRY(verify_and_repair(name))) return {};
        return make_error(Code::damaged, "{} is corrupt and was quarantined", name);
    };
    Compaction job({shelf_, next_seq_, [this] { return checkpoint(); }, verify,
                    is_routine_ ? disk_reserve_bytes_.load() : 0, is_disk_full_ && !is_routine_});
    const int64_t start_ns = clock_.monotonic_ns();
    shelf_.crash_point(fmt::format("{}.begin", work));
    housekeeping_.show("compact " + cycle_.folder.holds, 0);
    Status done = write(job);
    const bool has_changes = !done || !job.inputs().empty() || !job.outputs().empty();
    if (has_changes) done = finish(job, work, std::move(done), adjust);
    housekeeping_.show("", 0);
    if (has_changes && done) stats_.fold_seconds.observe_ns(clock_.monotonic_ns() - start_ns);
    return done;
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::finish(
    const Compaction& job,
    std::string_view work,
    Status done,
    const std::function<void(View& next, const Compaction& job)>& adjust) {
    const std::lock_guard lock(flush_mutex_);
    View next = *shelf_.view();  // with what was flushed and deleted meanwhile
    if (done) done = check_current();
    for (const FileEntry& output : job.outputs())
        if (done) done = open_file(output, next);
    if (!done) {
        shelf_.remove(job.written_files());
        return std::move(done).context("compact {}", cycle_.folder.holds);
    }
    if (adjust) adjust(next, job);
    for (const auto& [name, error] : job.skipped())
        next.manifest.add_loss(name, clock_.now_ms());
    for (const FileEntry& output : job.outputs()) {
        stats_.bytes_written.add(output.bytes);
        next.manifest.files.push_back(output);
        for (PendingDeletion<Deleted>& deletion : pending_erasures_)
            deletion.files.insert(output.name);
    }
    next.manifest.next_seq = next_seq_;
    next.leave_out(job.inputs());
    if (Status published = shelf_.publish(std::move(next), job.inputs(), work); !published) {
        shelf_.remove_after_next_publish(job.written_files());
        return published;
    }
    for (const auto& [name, error] : job.skipped())
        shelf_.note_lost_blocks(name, error);
    corrupt_.keep_only(shelf_.view()->manifest.files);
    return {};
}

// ---------------------------------------------------------------- cached files

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::open_file(const FileEntry& entry, View& next) const {
    kv::Origin* const origin = is_in_span(entry.kind) ? cycle_.origin : nullptr;
    TRY(next.open(shelf_.directory(), entry, origin));
    if (origin == nullptr) return {};
    if (const auto& cached = next.find(entry.name)->cached()) cached->finish_opening();
    return {};
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::open_placeholder(const FileEntry& entry) {
    Status fetched = download_index(entry);
    const std::lock_guard lock(flush_mutex_);
    View next = *shelf_.view();
    if (next.manifest.find(entry.name) == nullptr) {  // retention was first
        if (fetched) shelf_.remove({entry.name});
        return {};
    }
    TRY(std::move(fetched));
    TRY(open_file(entry, next));
    shelf_.swap(std::move(next));
    return {};
}

template <typename Api, typename View, typename Head, typename Deleted>
std::vector<std::shared_ptr<const kv::CachedFile>> Lifecycle<Api, View, Head, Deleted>::cached_files() const {
    std::vector<std::shared_ptr<const kv::CachedFile>> out;
    for (const std::shared_ptr<const View> seen = shelf_.view(); const FileEntry& entry : seen->manifest.files)
        if (const kv::ReadFile* file = seen->find(entry.name); file != nullptr && file->cached())
            out.push_back(file->cached());
    return out;
}

template <typename Api, typename View, typename Head, typename Deleted>
Result<bool> Lifecycle<Api, View, Head, Deleted>::evict_file(const kv::CachedFile& file) {
    const std::unique_lock compaction_lock(compaction_mutex_, std::try_to_lock);
    if (!compaction_lock) return false;
    const std::lock_guard lock(flush_mutex_);
    View next = *shelf_.view();
    const FileEntry* entry = next.manifest.find(std::string_view(file.path()).substr(file.path().rfind('/') + 1));
    if (entry == nullptr) return false;
    TRY(file.replace_with_stub());
    TRY(open_file(*entry, next));
    next.find(entry->name)->cached()->set_stub(true);
    shelf_.swap(std::move(next));
    return true;
}

// ---------------------------------------------------------------- corruption

template <typename Api, typename View, typename Head, typename Deleted>
ReadContext Lifecycle<Api, View, Head, Deleted>::observed(const ReadContext& caller) const {
    ReadContext out = caller;
    out.on_damage = [this, tell = caller.on_damage](const Damage& damage) -> Status {
        if (damage.effect != Damage::Effect::lost) corrupt_.report(damage);
        if (damage.effect == Damage::Effect::bypassed) return {};
        if (tell) return tell(damage);
        return damage.effect == Damage::Effect::lost ? Status() : Error{Code::damaged, std::string(damage.reason)};
    };
    return out;
}

template <typename Api, typename View, typename Head, typename Deleted>
Result<bool> Lifecycle<Api, View, Head, Deleted>::verify_and_repair(const std::string& name) {
    const kv::Pace pace = [this](uint64_t) { return checkpoint(); };
    if (cycle_.origin != nullptr) {
        Status fetched = kv::fetch_missing_pages(shelf_.path(name), *cycle_.origin, pace);
        const std::shared_ptr<const View> current = shelf_.view();
        if (const kv::ReadFile* file = current->find(name); file && file->cached()) file->cached()->set_stub(false);
        TRY(std::move(fetched));
    }
    Result<kv::Findings> found = kv::verify_and_repair(shelf_.path(name), cycle_.check_values, pace);
    if (!found && found.error().code != Code::not_found) return std::move(found).error();
    if (!found || !found->unreadable.empty()) {
        const std::lock_guard lock(flush_mutex_);
        TRY(shelf_.quarantine_and_publish(name, found ? Error{Code::damaged, found->unreadable} : found.error()));
        corrupt_.set_verified(name, 0);
        return false;
    }
    corrupt_.set_verified(name, found->corrupt_pages.size());
    if (found->clean()) return true;
    log_error("store", "a file has corrupt blocks that cannot be repaired",
              {{"file", shelf_.path(name)}, {"error", found->describe()}});
    const std::shared_ptr<const View> seen = shelf_.view();
    if (const kv::ReadFile* file = seen->find(name)) file->forget_checks();
    return true;
}

template <typename Api, typename View, typename Head, typename Deleted>
Status Lifecycle<Api, View, Head, Deleted>::scrub(const std::function<void(uint64_t bytes)>& throttle) {
    const kv::Pace pace = [&](uint64_t bytes) {
        if (throttle) throttle(bytes);
        stats_.scrubbed_bytes.add(bytes);
        return check_running();
    };
    // A copy, because a view would keep deleted files on disk for the whole pass.
    const std::vector<FileEntry> files = shelf_.view()->manifest.files;
    Status first_error;
    for (const FileEntry& file : files) {
        const Result<kv::Findings> found = kv::verify(shelf_.path(file.name), cycle_.check_values, pace);
        if (housekeeping_.stopped()) return {};
        if (!found && found.error().code != Code::not_found) {
            if (first_error) first_error = found.error();
            continue;
        }
        const std::lock_guard lock(flush_mutex_);  // a file that compaction removed is not missing
        if ((!found || !found->clean()) && shelf_.view()->manifest.find(file.name) != nullptr)
            corrupt_.suspect(file.name);
    }
    return first_error;
}

}  // namespace belfry::store
