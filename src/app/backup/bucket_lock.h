#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "s3/client.h"

#include <cstdint>
#include <string>

namespace belfry::app {

/// A lease that keeps a prune from deleting chunks that a running backup relies on but has not yet named in its manifest.
/// Backups may run together; a prune runs alone.
///
/// Each side writes its own empty object in locks/ and then lists the others, so at least one of two sees the other. That needs
/// consistent listings, but no conditional writes, which not every S3-compatible server has. A lock that was not renewed expires
/// by the server's clock, and its holder stops well before that by its own. One thread.
class BucketLock {
  public:
    enum class Kind { backup, prune };

    BucketLock(s3::Client& bucket, Clock& clock, Kind kind);
    /// Releases the lock. If that fails, it expires.
    ~BucketLock();
    BucketLock(const BucketLock&) = delete;
    BucketLock& operator=(const BucketLock&) = delete;

    /// `conflict` if an operation that excludes this one is running. A prune also removes expired locks.
    [[nodiscard]] Status acquire();
    /// Renews the lease when that is due. `conflict` if it may have expired. Call it around every step that relies on it.
    [[nodiscard]] Status keep();

    static constexpr int64_t RENEW_MS = 60'000;
    static constexpr int64_t EXPIRY_MS = 1'800'000;
    /// The other half covers one request with all its retries.
    static constexpr int64_t TRUSTED_MS = EXPIRY_MS / 2;

  private:
    /// Since the last write of the lock began.
    [[nodiscard]] int64_t age_ms() const;

    s3::Client& bucket_;  // outlives this
    Clock& clock_;        // outlives this
    const Kind kind_;
    const std::string key_;
    bool is_written_ = false;
    int64_t written_wall_ms_ = 0;
    int64_t written_monotonic_ms_ = 0;
};

/// Like `s3::connect_to`, but a lock is still released after the cancellation, if the bucket responds quickly.
[[nodiscard]] s3::Transport connect_for_locks(const s3::Options& options, Clock& clock, int cancel_fd);

}  // namespace belfry::app
