#pragma once

#include "base/file.h"
#include "base/live_retention.h"
#include "base/result.h"
#include "store/table/table_file.h"
#include "store/table/table_store.h"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

namespace belfry::store {

struct TablePersistenceOptions {
    std::string directory;  // created when missing
    /// The metadata to store with the rows of a process; null if there is none.
    std::function<std::shared_ptr<const table::Process>(const table::Uint128&)> find_process;
    /// Called by `load`, possibly several times for one process.
    std::function<void(const PersistedProcess&)> restore_process;
    /// Replaces a smaller budget of the store, which the fixed overhead of the files would fill.
    uint64_t budget_bytes_min = 8ULL << 20;
    /// May be null. The files take at most a quarter of its disk budget.
    std::shared_ptr<LiveRetention> live_retention = nullptr;
};

/// Mirrors the sealed batches of a table store on disk, within the store's byte budget and retention period. Queries never read
/// the files. One thread at a time, which may block on the disk.
class TablePersistence {
  public:
    /// The file system and the store outlive this.
    TablePersistence(FileSystem& files, TableStore& tables, TablePersistenceOptions options)
        : files_(files), tables_(tables), options_(std::move(options)) {}

    /// Restores the rows of earlier runs. Call it once, before the first row is appended. It cannot fail: a file that cannot be
    /// read is logged and counted, and is deleted if it is corrupt or has an unknown version.
    void load(int64_t now_ns);
    /// Seals the hot batches and calls `flush` once per `FLUSH_INTERVAL_NS`. Call it after `TableStore::maintain`.
    [[nodiscard]] Status maintain(int64_t now_ns);
    /// Writes the batches that were sealed since the last successful call, and deletes obsolete files. At shutdown, call
    /// `TableStore::seal_all` first.
    [[nodiscard]] Status flush(int64_t now_ns);

    [[nodiscard]] uint64_t disk_bytes() const;

    static constexpr int64_t FLUSH_INTERVAL_NS = 60'000'000'000;

  private:
    struct StoredFile {
        std::string name;
        uint64_t first_row = 0;
        uint64_t end_row = 0;
        int64_t max_ns = INT64_MIN;
        uint64_t bytes = 0;
        int64_t appendable_until_ns = INT64_MIN;  // until then, a flush rewrites the file with more batches
    };
    struct TableFiles {
        std::deque<StoredFile> files;  // oldest first
        uint64_t next_row = 0;         // the first that has not been written

        [[nodiscard]] uint64_t bytes() const;
    };

    [[nodiscard]] Status load_directory(int64_t now_ns);
    [[nodiscard]] Status load_file(const std::string& name, int64_t now_ns);
    [[nodiscard]] Status flush_table(table::TableId id, int64_t now_ns);
    [[nodiscard]] Status write(table::TableId id, std::span<const NumberedBatch> batches, StoredFile& file);
    void delete_obsolete(int64_t now_ns);
    void enforce_budget();
    [[nodiscard]] uint64_t disk_budget_share() const;
    void delete_file(const std::string& name);
    [[nodiscard]] int64_t expired_before_ns(int64_t now_ns) const;
    [[nodiscard]] std::string path_of(const std::string& name) const { return options_.directory + "/" + name; }

    FileSystem& files_;
    TableStore& tables_;
    const TablePersistenceOptions options_;
    std::map<table::TableId, TableFiles> stored_;
    uint64_t next_sequence_ = 1;
    int64_t flushed_ns_ = 0;
};

/// For the files of an earlier run while persistence is off: deletes those that were last written before this time. Returns whether
/// any are left.
bool expire_table_files(FileSystem& files, const std::string& directory, int64_t before_ms);

}  // namespace belfry::store
