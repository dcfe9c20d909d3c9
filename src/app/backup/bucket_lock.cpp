#include "app/backup/bucket_lock.h"

#include "base/log.h"
#include "s3/digest.h"

namespace belfry::app {
namespace {

constexpr std::string_view LOCKS = "locks/";
constexpr std::string_view BACKUP_LOCK = "locks/backup-";
constexpr std::string_view PRUNE_LOCK = "locks/prune-";
constexpr int64_t RELEASE_TIMEOUT_MS = 3'000;

}  // namespace

BucketLock::BucketLock(s3::Client& bucket, Clock& clock, Kind kind)
    : bucket_(bucket),
      clock_(clock),
      kind_(kind),
      key_(std::string(kind == Kind::backup ? BACKUP_LOCK : PRUNE_LOCK) + s3::random_hex(8)) {}

BucketLock::~BucketLock() {
    if (!is_written_) return;
    if (const Status removed = bucket_.remove(key_); !removed.ok())
        log_warn("app", "cannot release the bucket lock; it will expire", {{"error", removed.error().message}});
}

// The monotonic clock stands still while the machine is suspended, and the wall clock can be set back.
int64_t BucketLock::age_ms() const {
    return std::max(clock_.now_ms() - written_wall_ms_, clock_.monotonic_ms() - written_monotonic_ms_);
}

Status BucketLock::acquire() {
    written_wall_ms_ = clock_.now_ms();
    written_monotonic_ms_ = clock_.monotonic_ms();
    TRY(bucket_.put(key_, ""));
    is_written_ = true;
    std::map<std::string, int64_t> modified_ms;
    TRY(bucket_.list(LOCKS, [&](const s3::ListedObject& lock) { modified_ms[lock.key] = lock.modified_ms; }));
    const auto own = modified_ms.extract(key_);
    if (own.empty())
        return make_error(Code::unavailable, "{} was written but is not listed: backups need consistent listings",
                          bucket_.options().url_of(key_));
    for (const auto& [key, time_ms] : modified_ms) {
        const bool is_prune = key.starts_with(PRUNE_LOCK);
        if (!is_prune && (kind_ == Kind::backup || !key.starts_with(BACKUP_LOCK))) continue;
        if (const int64_t left_ms = time_ms + EXPIRY_MS - own.mapped(); left_ms > 0)
            return make_error(
                Code::conflict, "a {} is running; if it was killed, delete {} or wait {} min for that lock to expire",
                is_prune ? "prune" : "backup", bucket_.options().url_of(key), (left_ms + 59'999) / 60'000);
        if (kind_ == Kind::prune) TRY(bucket_.remove(key));
    }
    return {};
}

Status BucketLock::keep() {
    if (age_ms() < RENEW_MS) return {};
    const int64_t wall_ms = clock_.now_ms();
    const int64_t monotonic_ms = clock_.monotonic_ms();
    if (age_ms() < TRUSTED_MS) TRY(bucket_.put(key_, ""));
    if (age_ms() >= TRUSTED_MS)
        return make_error(Code::conflict, "the bucket lock was not renewed for {} min and may have expired: try again",
                          age_ms() / 60'000);
    written_wall_ms_ = wall_ms;
    written_monotonic_ms_ = monotonic_ms;
    return {};
}

s3::Transport connect_for_locks(const s3::Options& options, Clock& clock, int cancel_fd) {
    s3::Transport out = s3::connect_to(options, clock, cancel_fd);
    out.send = [cancelable = out.send, plain = s3::connect_to(options, clock).send](const http::FetchRequest& request) {
        if (request.method != "DELETE" || request.target.find(LOCKS) == std::string::npos) return cancelable(request);
        http::FetchRequest release = request;
        release.timeout_ms = RELEASE_TIMEOUT_MS;
        return plain(release);
    };
    return out;
}

}  // namespace belfry::app
