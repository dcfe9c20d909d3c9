#pragma once

#include "base/file.h"
#include "base/result.h"

#include <memory>
#include <string>

namespace belfry::app {

/// The directory that holds everything: DATA/lock, log/, metrics/, traces/, blobs/, logs/, catalog.sqlite, alarms.sqlite,
/// notify.sqlite, clock, log_sources.json, server.json, logs.created, blobs.created; of a node of a cluster also cluster.json,
/// and incoming/ or repair/ while it gets a copy. Held by one process at a time; released when destroyed or when the process ends,
/// however it ends.
class DataDir {
  public:
    /// Creates it (mode 0700) when missing. `unavailable` when another process holds it; names that process.
    [[nodiscard]] static Result<DataDir> hold(FileSystem& files, const std::string& path);
    ~DataDir();
    DataDir(DataDir&& other) noexcept : path_(std::move(other.path_)), lock_fd_(std::exchange(other.lock_fd_, -1)) {}
    DataDir& operator=(DataDir&&) = delete;

    [[nodiscard]] const std::string& path() const { return path_; }
    [[nodiscard]] std::string log() const { return path_ + "/log"; }
    [[nodiscard]] std::string metrics() const { return path_ + "/metrics"; }
    [[nodiscard]] std::string traces() const { return path_ + "/traces"; }
    [[nodiscard]] std::string lines() const { return path_ + "/logs"; }
    [[nodiscard]] std::string blobs() const { return path_ + "/blobs"; }
    [[nodiscard]] std::string line_sources() const { return path_ + "/log_sources.json"; }
    [[nodiscard]] std::string topics() const { return path_ + "/topics"; }
    [[nodiscard]] std::string snapshots() const { return path_ + "/snapshots"; }
    [[nodiscard]] std::string clock() const { return path_ + "/clock"; }
    [[nodiscard]] std::string token_key() const { return path_ + "/identity.key"; }
    [[nodiscard]] std::string catalog() const { return path_ + "/catalog.sqlite"; }
    [[nodiscard]] std::string alarm_windows() const { return path_ + "/alarms/windows"; }
    [[nodiscard]] std::string alarms() const { return path_ + "/alarms.sqlite"; }
    [[nodiscard]] std::string notifications() const { return path_ + "/notify.sqlite"; }
    [[nodiscard]] std::string forward() const { return path_ + "/forward"; }
    [[nodiscard]] std::string transform_position() const { return path_ + "/transform.position"; }
    [[nodiscard]] std::string certificates() const { return path_ + "/tls"; }
    [[nodiscard]] std::string demo_rules() const { return path_ + "/demo_rules.yml"; }

  private:
    DataDir(std::string path, int lock_fd) : path_(std::move(path)), lock_fd_(lock_fd) {}
    std::string path_;
    int lock_fd_ = -1;
};

}  // namespace belfry::app
