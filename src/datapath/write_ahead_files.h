#pragma once

#include "base/file.h"
#include "queue/queue.h"

namespace belfry::datapath {

/// The file system of a store. It syncs the WAL before a file is opened for writing, so that no manifest can cover an
/// offset that a power failure would assign again. Any thread.
class WriteAheadFiles final : public FileSystem {
  public:
    WriteAheadFiles(FileSystem& files, const queue::Queue& wal) : files_(files), wal_(wal) {}

    Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
        if (mode != OpenMode::read) TRY(wal_.sync());
        return files_.open(path, mode);
    }
    Status rename(const std::string& from, const std::string& to) override { return files_.rename(from, to); }
    Status link(const std::string& from, const std::string& to) override { return files_.link(from, to); }
    Status remove(const std::string& path) override { return files_.remove(path); }
    Result<std::vector<std::string>> list(const std::string& directory) override { return files_.list(directory); }
    Status make_dirs(const std::string& directory) override { return files_.make_dirs(directory); }
    Status sync_dir(const std::string& directory) override { return files_.sync_dir(directory); }
    Result<DiskSpace> space(const std::string& path) override { return files_.space(path); }
    Result<uint64_t> disk_usage(const std::string& path) override { return files_.disk_usage(path); }
    bool exists(const std::string& path) override { return files_.exists(path); }

  private:
    FileSystem& files_;  // both outlive this
    const queue::Queue& wal_;
};

}  // namespace belfry::datapath
