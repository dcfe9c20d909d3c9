#pragma once

#include "base/file.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::tests {

/// The machine's file system with a hook before each change: an error is what the caller gets instead, and the hook may end
/// the process, as a power cut does. "torn" comes when the first half of a write is done.
class WatchedFiles final : public FileSystem {
  public:
    using Hook = std::function<Status(std::string_view change, const std::string& path)>;
    explicit WatchedFiles(Hook hook) : hook_(std::move(hook)) {}

    Result<std::unique_ptr<File>> open(const std::string& path, OpenMode mode) override {
        if (mode != OpenMode::read) TRY(hook_("open", path));
        return std::unique_ptr<File>(std::make_unique<WatchedFile>(*this, path, TRY(real_.open(path, mode))));
    }
    Status rename(const std::string& from, const std::string& to) override {
        TRY(hook_("rename", to));
        return real_.rename(from, to);
    }
    Status link(const std::string& from, const std::string& to) override {
        TRY(hook_("link", to));
        return real_.link(from, to);
    }
    Status remove(const std::string& path) override {
        TRY(hook_("remove", path));
        return real_.remove(path);
    }
    Status make_dirs(const std::string& directory) override {
        TRY(hook_("make_dirs", directory));
        return real_.make_dirs(directory);
    }
    Status sync_dir(const std::string& directory) override {
        TRY(hook_("sync_dir", directory));
        return real_.sync_dir(directory);
    }
    Result<std::vector<std::string>> list(const std::string& directory) override { return real_.list(directory); }
    Result<DiskSpace> space(const std::string& path) override {
        return free_bytes ? DiskSpace{*free_bytes, *free_bytes} : real_.space(path);
    }
    Result<uint64_t> disk_usage(const std::string& path) override { return real_.disk_usage(path); }
    bool exists(const std::string& path) override { return real_.exists(path); }

    std::optional<uint64_t> free_bytes;  // what `space` reports instead of the truth

  private:
    class WatchedFile final : public File {
      public:
        WatchedFile(WatchedFiles& files, std::string path, std::unique_ptr<File> real)
            : files_(files), path_(std::move(path)), real_(std::move(real)) {}
        Result<size_t> pread(char* out, size_t count, uint64_t offset) const override {
            return real_->pread(out, count, offset);
        }
        Result<size_t> pwritev(std::span<const std::string_view> parts, uint64_t offset) override {
            TRY(files_.hook_("write", path_));
            const std::string_view half[] = {parts.front().substr(0, parts.front().size() / 2)};
            (void)TRY(real_->pwritev(half, offset));
            TRY(files_.hook_("torn", path_));
            return real_->pwritev(parts, offset);
        }
        Status sync_data() override {
            TRY(files_.hook_("sync", path_));
            return real_->sync_data();
        }
        Status allocate(uint64_t offset, uint64_t length) override { return real_->allocate(offset, length); }
        Status truncate(uint64_t size) override { return real_->truncate(size); }
        Result<uint64_t> size() const override { return real_->size(); }

      private:
        WatchedFiles& files_;  // outlives this
        const std::string path_;
        const std::unique_ptr<File> real_;
    };

    FileSystem& real_ = real_file_system();
    const Hook hook_;
};

}  // namespace belfry::tests
