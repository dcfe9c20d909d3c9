#pragma once

#include "base/file.h"
#include "base/result.h"
#include "store/kv/footer.h"
#include "store/kv/verify.h"

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::kv {

/// Holds the complete copies of files whose local copies may have holes. Any thread.
class Origin {
  public:
    virtual ~Origin() = default;
    /// A range of the file that is at `path` locally; empty if the origin has no copy yet. Errors have transient codes, so that
    /// no reader takes them for corruption.
    [[nodiscard]] virtual Result<std::string> read(const std::string& path, uint64_t offset, uint64_t bytes) = 0;
    /// Fails if a read would fail at once, so that a reader does not first wait for another one's request.
    [[nodiscard]] virtual Status check_available() const = 0;
    /// Whether the local file has only its size, and not even its stub.
    [[nodiscard]] virtual bool is_placeholder(const std::string& path) const = 0;
    /// Replaces a placeholder with a file that can be opened. Errors are as for `read`.
    [[nodiscard]] virtual Status fetch_stub(const std::string& path) = 0;
    /// A page that `read` has returned does not match its checksum.
    virtual void note_corruption(const std::string& path) = 0;
};

/// While this exists, its thread's reads of missing pages fail with `try_again` instead of waiting for the origin.
class CachedPagesOnly {
  public:
    CachedPagesOnly();
    ~CachedPagesOnly();
    CachedPagesOnly(const CachedPagesOnly&) = delete;
    CachedPagesOnly& operator=(const CachedPagesOnly&) = delete;

    /// Fails on a thread that has one.
    [[nodiscard]] static Status check();
};

/// The local copy of a write-once file, sparse or complete. A page is present if it matches its checksum in the footer, so holes
/// and corrupt pages are both fetched from the origin, and nothing needs to be synced. Pages are never removed, because readers
/// keep views of them; eviction replaces the whole file with its stub. Any thread.
///
/// A stub has the footer and the pages that opening the file reads. Its format is a list of: u64 offset | u64 size | bytes
class CachedFile {
  public:
    /// Null for a file without page checksums. `origin` outlives the result.
    [[nodiscard]] static Result<std::shared_ptr<CachedFile>> open(const std::string& path, Origin& origin);
    /// Pages that are loaded from now on are not part of the stub. Before the file is shared.
    void finish_opening();

    /// Makes a range present. A page that the origin cannot correct is left to the reader's own checks.
    [[nodiscard]] Status load(uint64_t offset, uint64_t bytes);

    [[nodiscard]] Status write_stub(const std::string& target) const;
    /// Replaces the file at `path()` with one that has only the stub's pages. This object keeps reading the previous file.
    [[nodiscard]] Status replace_with_stub() const;

    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] uint64_t file_bytes() const { return mapping_->bytes().size(); }
    [[nodiscard]] uint64_t stub_bytes() const { return stub_bytes_; }
    /// Another eviction would free nothing. The disk usage cannot tell, because file systems round it up.
    [[nodiscard]] bool is_stub() const { return is_stub_; }
    void set_stub(bool is_stub) { is_stub_ = is_stub; }
    /// Greater for a file that was read more recently.
    [[nodiscard]] uint64_t last_use() const { return last_use_.load(std::memory_order_relaxed); }

  private:
    using VisitRange = std::function<Status(uint64_t offset, std::string_view bytes)>;

    CachedFile(std::string path, Origin& origin) : path_(std::move(path)), origin_(origin) {}
    [[nodiscard]] uint64_t page_count() const { return page_crcs_.size() / sizeof(uint32_t); }
    [[nodiscard]] bool check_page(uint64_t page);
    /// Makes `first` present, and maybe the pages up to `end`. Readers of the same page share a request.
    [[nodiscard]] Status fetch_pages(uint64_t first, uint64_t end);
    [[nodiscard]] Status store_pages(uint64_t first, uint64_t end, std::string_view bytes);
    /// Under `fetch_mutex_`.
    [[nodiscard]] bool is_requested(uint64_t page) const;
    [[nodiscard]] Status read_stub(const VisitRange& visit) const;

    const std::string path_;
    Origin& origin_;
    std::unique_ptr<File> file_;
    std::optional<Mapping> mapping_;
    std::string_view page_crcs_;  // in the mapping
    uint64_t stub_bytes_ = 0;
    std::vector<bool> is_in_stub_;
    bool is_opening_ = true;
    std::vector<std::atomic<bool>> is_present_;
    std::atomic<uint64_t> last_use_{0};
    std::atomic<bool> is_stub_{false};
    std::mutex fetch_mutex_;  // guards what follows
    std::condition_variable request_ended_;
    std::map<uint64_t, uint64_t> requested_;  // the end of each range of pages that is being fetched, by its start
    uint64_t fetched_pages_ = 0;
};

/// Creates a sparse file from a stub.
[[nodiscard]] Status expand_stub(const std::string& stub, const std::string& target);

/// Completes a local copy before it is verified. A missing file or a bad footer is left to the verification.
[[nodiscard]] Status fetch_missing_pages(const std::string& path, Origin& origin, const Pace& pace);

}  // namespace belfry::kv
