#pragma once

#include "base/result.h"

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::kv {

class CachedFile;
class Origin;

/// A write-once file, opened for reading. Its pages never change, so keys and values that were read stay valid as long as
/// the object, even after the file was unlinked. Any thread.
class ReadFile {
  public:
    /// `damaged` when the footer or an index page is; `not_found` when there is no such file; what may pass (memory,
    /// descriptors, address space) has a code of its own. Tables from place
    /// `required` on may be missing: files that are older than they are have none. With an `origin`, the file may have holes.
    [[nodiscard]] static Result<std::shared_ptr<const ReadFile>> open(const std::string& path,
                                                                      const std::vector<std::string>& tables,
                                                                      size_t required = SIZE_MAX,
                                                                      Origin* origin = nullptr);
    ~ReadFile();
    ReadFile(const ReadFile&) = delete;
    ReadFile& operator=(const ReadFile&) = delete;

    struct Entry {
        std::string_view key;
        std::string_view value;
    };

    /// A place in a table. Borrows a read transaction of the file; the file outlives it. One thread.
    class Cursor {
      public:
        Cursor(Cursor&& other) noexcept;
        Cursor& operator=(Cursor&&) = delete;
        ~Cursor();
        /// The first entry whose key is not below `key`; nothing: no such entry. Errors of LMDB read as `corrupt`.
        [[nodiscard]] Result<std::optional<Entry>> seek(std::string_view key);
        /// The last entry whose key is not above `key`.
        [[nodiscard]] Result<std::optional<Entry>> seek_at_or_below(std::string_view key);
        [[nodiscard]] Result<std::optional<Entry>> first();
        [[nodiscard]] Result<std::optional<Entry>> last();
        [[nodiscard]] Result<std::optional<Entry>> next();
        [[nodiscard]] Result<std::optional<Entry>> previous();

      private:
        friend class ReadFile;
        Cursor(const ReadFile& file, void* transaction, void* cursor)
            : file_(&file), transaction_(transaction), cursor_(cursor) {}
        [[nodiscard]] Result<std::optional<Entry>> move(int operation, std::string_view key);
        const ReadFile* file_;
        void* transaction_;
        void* cursor_;
    };

    [[nodiscard]] bool has_table(size_t table) const { return table < tables_.size() && tables_[table] != NO_TABLE; }
    [[nodiscard]] Result<Cursor> cursor(size_t table) const;
    [[nodiscard]] Result<std::optional<std::string_view>> get(size_t table, std::string_view key) const;

    /// A value that starts with the CRC-32C (u32) of its other bytes: those bytes, or `damaged`. A large value is checked
    /// when it is seen for the first time.
    [[nodiscard]] Result<std::string_view> checked(std::string_view value) const;

    /// For a value without a CRC of its own: verifies the pages that hold it, each once. Always succeeds in a file without page
    /// checksums.
    [[nodiscard]] Status check_pages(std::string_view value) const;
    /// Makes both of the above verify everything again.
    void forget_checks() const;
    /// The page on which a value of this file starts.
    [[nodiscard]] uint64_t page_of(std::string_view value) const;

    [[nodiscard]] std::string_view name() const { return std::string_view(path_).substr(path_.rfind('/') + 1); }
    [[nodiscard]] uint64_t file_bytes() const { return file_bytes_; }
    [[nodiscard]] const std::string& path() const { return path_; }
    /// Null without an origin.
    [[nodiscard]] const std::shared_ptr<CachedFile>& cached() const { return cached_; }

  private:
    static constexpr unsigned NO_TABLE = ~0U;
    ReadFile() = default;
    [[nodiscard]] size_t seen_words() const;
    [[nodiscard]] bool is_seen(uint64_t page) const;
    void set_seen(uint64_t page) const;
    [[nodiscard]] Result<void*> acquire() const;
    void release(void* transaction) const;
    [[nodiscard]] Status load(std::string_view value) const;

    std::string path_;
    std::shared_ptr<CachedFile> cached_;
    uint64_t file_bytes_ = 0;
    void* env_ = nullptr;  // MDB_env; lmdb.h stays in read_file.cpp
    std::vector<unsigned> tables_;
    mutable std::mutex mutex_;         // guards pool_
    mutable std::vector<void*> pool_;  // idle read transactions (MDB_NOTLS); they never need to be renewed
    const char* map_ = nullptr;        // where page 0 lies, for numbering pages
    const char* page_crcs_ = nullptr;  // in the map; null in a file without page checksums
    mutable std::unique_ptr<std::atomic<uint64_t>[]>
        seen_;  // a bit a page: it, or the value that starts there, is good
};

}  // namespace belfry::kv
