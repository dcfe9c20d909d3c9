#pragma once

#include "base/file.h"
#include "base/result.h"
#include "datapath/layout.h"

#include <memory>
#include <string>

namespace belfry::app {

/// The directory that holds everything. Held by one process at a time; released when destroyed or when the process ends,
/// however it ends.
class DataDir : public datapath::Layout {
  public:
    /// Creates it when missing, and makes it private. `unavailable` when another process holds it; names that process.
    [[nodiscard]] static Result<DataDir> hold(FileSystem& files, const std::string& path);
    ~DataDir();
    DataDir(DataDir&& other) noexcept : Layout(other.path()), lock_fd_(std::exchange(other.lock_fd_, -1)) {}
    DataDir& operator=(DataDir&&) = delete;

  private:
    DataDir(std::string path, int lock_fd) : Layout(std::move(path)), lock_fd_(lock_fd) {}
    int lock_fd_ = -1;
};

}  // namespace belfry::app
