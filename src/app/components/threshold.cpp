#include "app/components/threshold.h"

namespace belfry::app {

Status ThresholdComponent::open() {
    alarm::ThresholdConfig settings = shared_.config.threshold;
    settings.alarms_max = shared_.config.alarms.alarms_max;
    runner_ =
        TRY(alarm::ThresholdRunner::open(
                {.queue = wal_,
                 .files = shared_.files,
                 .clock = shared_.clock,
                 .log = alarms_.log(),
                 .path = shared_.data.alarm_windows(),
                 .config = settings,
                 .definitions = [this] { return catalog_.catalog().snapshot()->documents(catalog::ALARM_DEFINITION); },
                 .alarms = [this] { return alarms_.store().alarms(""); },
                 .covered = [this] { return alarms_.store().covered(); },
                 .labels_of = [this](auto ids, const auto& visit) { metrics_.store().head_labels(ids, visit); },
                 .wait_applied = [this](uint64_t offset) { metrics_.wait_applied(offset); },
                 .alone = shared_.leadership.alone(),
                 .is_incomplete =
                     [this](std::string_view metric, bool is_merged) {
                         return shared_.is_metric_incomplete && shared_.is_metric_incomplete(metric, is_merged);
                     },
                 .has_shards = shared_.config.shards.is_enabled(),
                 .is_merge_behind = [this](std::string_view tenant) { return shared_.is_merge_behind(tenant); }})
                .context("open the threshold engine"));
    alarms_.listen_to_changes([this](const model::AlarmBatch& batch) { runner_->tell(batch); });
    return {};
}

}  // namespace belfry::app
