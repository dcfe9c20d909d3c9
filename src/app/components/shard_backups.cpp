#include "app/components/shard_backups.h"

#include "app/backup/bucket_backups.h"
#include "app/backup/bucket_lock.h"
#include "base/log.h"
#include "shard/shard_node.h"
#include "shard/stats.h"

namespace belfry::app {

void ShardBackupComponent::start() {
    constexpr int64_t CHECK_MS_MIN = 1'000;
    constexpr int64_t CHECK_MS_MAX = 600'000;
    const int64_t interval_ms = shared_.config.shards.backup_interval_ms;
    if (node_ == nullptr || interval_ms == 0) return;
    aborted_.emplace();
    thread_.emplace("shard-backup", std::clamp(interval_ms / 4, CHECK_MS_MIN, CHECK_MS_MAX), [this] { tick(); });
}

// A server outside the consumer group may be a restored copy, whose backups would displace those of the bucket's owner.
void ShardBackupComponent::tick() {
    const Status done = shared_.leadership.leads_now() && node_->has_joined() ? back_up_if_due() : Status();
    shard::shard_backup_failing.set(done.ok() ? 0 : 1);
    if (!done.ok() && !aborted_->wait(0))
        log_warn("shard", "the scheduled backup has failed; retrying", {{"error", done.error().message}});
}

// The bucket's listing is the schedule, so it survives restarts and failovers.
Status ShardBackupComponent::back_up_if_due() {
    const shard::ShardConfig& config = shared_.config.shards;
    Clock& clock = shared_.clock;
    s3::Options options = node_->bucket();
    options.prefix += "cluster-backups/";
    options.attempts_max = 3;
    s3::Client bucket(options, clock, connect_for_locks(options, clock, aborted_->fd()));
    const std::string from = new_backup_id(clock.now_ms() - config.backup_interval_ms);
    const std::string to = new_backup_id(clock.now_ms() + config.backup_interval_ms);  // later: from a wrong clock
    const std::vector<std::string> ids = TRY(list_backups(bucket));
    if (std::ranges::any_of(ids, [&](const std::string& id) { return id > from && id < to; })) return {};

    const BackupStream stream = [this](const std::function<Status(std::string_view)>& take) -> Status {
        const auto next = TRY(snapshots_.stream());
        for (bool has_more = true; has_more;) {
            std::string part;
            has_more = TRY(next(part));
            TRY(take(part));
        }
        return {};
    };
    const UploadedBackup backup = TRY(upload_backup(bucket, clock, stream));
    log_info("shard", "wrote a scheduled backup", {{"id", backup.id}, {"uploaded_bytes", backup.uploaded_bytes}});
    Result<PrunedBackups> pruned = prune_backups(bucket, clock, {.keep = config.backups_kept});
    // The lock of an interrupted backup postpones pruning to the next run.
    if (!pruned.ok() && pruned.error().code != Code::conflict) return pruned.take_error();
    return {};
}

void ShardBackupComponent::add_status(api::StatusFacts& out) const {
    if (shard::shard_backup_failing.value() != 0)
        out.problems.push_back({true, "The scheduled backup to shards.bucket is failing; see this node's log.",
                                model::HealthCheck::backups});
}

void ShardBackupComponent::stop() {
    if (aborted_) aborted_->raise();
    thread_.reset();
}

}  // namespace belfry::app
