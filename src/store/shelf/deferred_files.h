#pragma once

#include "store/shelf/manifest.h"

#include <atomic>
#include <functional>
#include <map>
#include <mutex>

namespace belfry::store {

/// The files of a manifest that are not open yet, because their index must first be downloaded. They are opened newest first.
/// Any thread.
class DeferredFiles {
  public:
    using Open = std::function<Status(const FileEntry& entry)>;
    /// `download` lets `open` succeed without a request, and is called by several threads at once.
    DeferredFiles(Open download, Open open) : download_(std::move(download)), open_(std::move(open)) {}

    /// Only during recovery.
    void add(const FileEntry& entry);
    [[nodiscard]] bool empty() const { return end_ms_ == INT64_MIN; }
    /// Opens up to `count_max` of the files that may have data at or after this time.
    [[nodiscard]] Status open_from(int64_t from_ms, size_t count_max = SIZE_MAX);

  private:
    const Open download_;
    const Open open_;
    std::atomic<int64_t> end_ms_{INT64_MIN};  // the first key of `by_end_`
    std::mutex mutex_;                        // held while files are opened; guards by_end_
    std::multimap<int64_t, FileEntry, std::greater<>> by_end_;
};

}  // namespace belfry::store
