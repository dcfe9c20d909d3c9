#pragma once

#include "base/clock.h"
#include "base/log.h"
#include "store/kv/verify.h"
#include "store/shelf/change_tracker.h"
#include "store/shelf/folder.h"
#include "store/shelf/retention.h"
#include "store/shelf/stats.h"
#include "store/shelf/store.h"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <set>
#include <string>

namespace belfry::store {

/// The files of a store and what its readers see of them, which change together: the manifest is replaced on disk, then the
/// view is swapped whole. A `View` is copied, changed and published; it has
///   `manifest`                                a Manifest, or the store's own that derives from it
///   `leave_out(const std::set<std::string>&)`   takes files out of the manifest and out of what is open
/// `view`, `covered_offset` and `add_to`: any thread; the others one at a time.
template <typename View>
class Shelf : public Folder {
  public:
    /// All outlive this.
    Shelf(FileSystem& files, const Clock& clock, ShelfStats& stats, Options options, kv::CheckValues check_values)
        : Folder(files, stats.quarantined_files, std::move(options)),
          clock_(clock),
          stats_(stats),
          check_values_(check_values) {}

    /// Opens a file of the manifest into the view. After `damaged` the file is repaired and opened again, or quarantined.
    using OpenFile = std::function<Status(const FileEntry& entry, View& next)>;
    /// The first view is `next` with all files that can serve. What no manifest names is removed.
    [[nodiscard]] Status recover(View next, const OpenFile& open_file);

    [[nodiscard]] std::shared_ptr<const View> view() const {
        const std::lock_guard lock(mutex_);
        return view_;
    }
    /// All records below are in files.
    [[nodiscard]] uint64_t covered_offset() const { return covered_offset_.load(std::memory_order_acquire); }

    /// Any thread. Published views are recorded here; the store records its writes and deletions.
    [[nodiscard]] ChangeTracker& changes() const { return changes_; }

    /// For a view whose manifest is that of the one before.
    void swap(View next);
    /// After an error readers keep the view before. On disk is its manifest or the new one, whole: both name only files that
    /// are there.
    [[nodiscard]] Status publish(View next);
    /// The same, of a view that has left out `gone`, and removes these files.
    [[nodiscard]] Status publish(View next, const std::set<std::string>& gone, std::string_view work);

    /// For the outputs of a failed `publish`, which the manifest on disk may name.
    void remove_after_next_publish(const std::set<std::string>& names) { orphans_.insert(names.begin(), names.end()); }
    /// Gives up a file of the view and records its data as lost.
    [[nodiscard]] Status quarantine_and_publish(const std::string& name, const Error& why);
    /// See `Store::record_gap`.
    [[nodiscard]] Status record_gap();
    /// Removes whole files. `now_ms`: see `kept_now_ms`.
    [[nodiscard]] Status drop_expired(RetentionLimits limits, int64_t now_ms);
    /// A store in `directory` that holds what is in files now.
    [[nodiscard]] Status snapshot(const std::string& directory) const {
        const std::shared_ptr<const View> seen = view();
        return link_to(directory, seen->manifest.files, seen->manifest.encode());
    }

    /// All but the applied offset and what `Housekeeping` says.
    void add_to(StoreStatus& out, const View& seen) const;

  private:
    const Clock& clock_;
    ShelfStats& stats_;
    const kv::CheckValues check_values_;
    std::set<std::string> orphans_;
    mutable ChangeTracker changes_;
    std::atomic<uint64_t> covered_offset_{0};
    std::atomic<uint64_t> files_past_retention_{0};
    std::atomic<uint64_t> bytes_past_size_{0};
    mutable std::mutex mutex_;  // guards view_
    std::shared_ptr<const View> view_;
};

template <typename View>
Status Shelf<View>::recover(View next, const OpenFile& open_file) {
    const std::optional<std::string> bytes = TRY(read_manifest());
    if (bytes)
        next.manifest = TRY(decltype(next.manifest)::decode(*bytes).context("{}", path(Manifest::NAME)));
    else
        TRY(write_manifest(next.manifest.encode()));
    TRY(remove_unnamed(next.manifest.files));
    TRY(count_quarantined());
    std::set<std::string> damaged;
    for (const FileEntry& entry : next.manifest.files) {
        const auto open = [&]() -> Status {
            TRY(check_size(entry));
            return open_file(entry, next);
        };
        Status opened = open();
        if (!opened && opened.error().code == Code::damaged &&
            TRY(kv::verify_and_repair(path(entry.name), check_values_, nullptr)).repaired_pages > 0)
            opened = open();
        if (opened) continue;
        // what may pass, or what a newer program wrote, must not be put aside
        if (opened.error().code != Code::damaged && opened.error().code != Code::not_found) return opened;
        quarantine(entry.name, opened.error());
        next.manifest.add_loss(entry.name, clock_.now_ms());
        damaged.insert(entry.name);
    }
    if (!damaged.empty()) {
        next.leave_out(damaged);
        TRY(write_manifest(next.manifest.encode()));
    }
    swap(std::move(next));
    return {};
}

template <typename View>
void Shelf<View>::swap(View next) {
    covered_offset_.store(next.manifest.covered_offset, std::memory_order_release);
    uint64_t bytes = 0;
    for (const FileEntry& file : next.manifest.files)
        bytes += file.bytes;
    stats_.files_bytes.set(static_cast<double>(bytes));
    std::shared_ptr<const View> fresh = std::make_shared<const View>(std::move(next));
    const std::lock_guard lock(mutex_);
    view_.swap(fresh);  // the old view is destroyed outside of the lock
}

template <typename View>
Status Shelf<View>::publish(View next) {
    auto& files = next.manifest.files;
    std::sort(files.begin(), files.end(), [](const FileEntry& a, const FileEntry& b) { return a.seq < b.seq; });
    INVARIANT(files.empty() || files.back().seq < next.manifest.next_seq, "sequence numbers are never used again");
    INVARIANT(next.manifest.covered_offset >= covered_offset(), "the WAL may be trimmed up to the covered offset");
    TRY(write_manifest(next.manifest.encode()));
    const std::shared_ptr<const View> before = view();
    swap(std::move(next));
    changes_.record_replacement(before->manifest, view()->manifest);
    remove(std::exchange(orphans_, {}));
    return {};
}

template <typename View>
Status Shelf<View>::publish(View next, const std::set<std::string>& gone, std::string_view work) {
    crash_point(fmt::format("{}.written", work));
    TRY(publish(std::move(next)));
    crash_point(fmt::format("{}.published", work));
    remove(gone);
    crash_point(fmt::format("{}.removed", work));
    return {};
}

template <typename View>
Status Shelf<View>::quarantine_and_publish(const std::string& name, const Error& why) {
    View next = *view();
    if (next.manifest.find(name) == nullptr) return {};
    quarantine(name, why);
    next.manifest.add_loss(name, clock_.now_ms());
    next.leave_out({name});
    return publish(std::move(next));
}

// The missing records may be late data of any age.
template <typename View>
Status Shelf<View>::record_gap() {
    View next = *view();
    std::erase_if(next.manifest.losses, [](const Loss& loss) { return loss.file == Loss::OUTDATED; });
    next.manifest.losses.push_back({std::string(Loss::OUTDATED), INT64_MIN, clock_.now_ms()});
    return publish(std::move(next));
}

template <typename View>
Status Shelf<View>::drop_expired(RetentionLimits limits, int64_t now_ms) {
    const std::shared_ptr<const View> seen = view();
    limits.future_from_ms = future_from_ms(clock_);
    const ExpiredFiles expired = expired_files(seen->manifest.files, limits, now_ms);
    const auto is_expired = [&](const Loss& loss) { return loss.max_ms < now_ms - limits.keep_ms; };
    const std::vector<Loss>& losses = seen->manifest.losses;
    if (expired.names.empty() && std::none_of(losses.begin(), losses.end(), is_expired)) return {};
    View next = *seen;
    std::erase_if(next.manifest.losses, is_expired);
    next.leave_out(expired.names);
    TRY(publish(std::move(next), expired.names, "retention"));
    files_past_retention_.fetch_add(expired.by_time, std::memory_order_relaxed);
    stats_.files_past_retention.add(expired.by_time);
    bytes_past_size_.fetch_add(expired.bytes_by_size, std::memory_order_relaxed);
    stats_.bytes_past_size.add(expired.bytes_by_size);
    log_info("store", "retention deleted files",
             {{"by_time", expired.by_time}, {"by_size", expired.names.size() - expired.by_time}});
    return {};
}

template <typename View>
void Shelf<View>::add_to(StoreStatus& out, const View& seen) const {
    out.covered_offset = seen.manifest.covered_offset;
    out.quarantined_files = quarantined_files();
    out.files_past_retention = files_past_retention_.load(std::memory_order_relaxed);
    out.bytes_past_size = bytes_past_size_.load(std::memory_order_relaxed);
    out.files = seen.manifest.files;
    sum_up_files(out, day_of(clock_.now_ms()));
}

}  // namespace belfry::store
