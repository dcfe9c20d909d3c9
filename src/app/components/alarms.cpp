#include "app/components/alarms.h"

#include "api/belfry/kinds.h"
#include "base/log.h"
#include "consumer/decode_or_wait.h"
#include "datapath/missing_data.h"
#include "model/control_alert.h"
#include "resource/service.h"

namespace belfry::app {
namespace {

constexpr int64_t SETTLE_MS = 1'000;
constexpr int64_t STOP_MS = 10'000;

}  // namespace

Status AlarmComponent::open() {
    const std::string path = shared_.data.alarms();
    TRY(datapath::check_not_lost(shared_.files, shared_.data, datapath::entry::ALARMS, wal_));
    store_ = TRY(catalog::AlarmStore::open(path, shared_.config.alarms, shared_.clock).context("open the alarm store"));
    stage_ = std::make_unique<consumer::AlarmStage>(*store_);
    TRY(datapath::check_not_behind(shared_.files, shared_.data, datapath::entry::ALARMS, wal_, stage_->stored_offset(),
                                   shared_.cluster != nullptr));
    consumer_ = std::make_unique<consumer::TopicConsumer>(
        wal_, static_cast<uint32_t>(queue::Topic::transitions),
        consumer::decoder_for<consumer::AlarmStage::decode>(shared_.leadership.alone()));
    consumer_->add_stage(*stage_);
    alarm_log_ = std::make_unique<QueueAlarmLog>(wal_, shared_.leadership);
    desk_ = std::make_unique<alarm::Desk>(alarm::Desk::Parts{.clock = shared_.clock,
                                                             .store = *store_,
                                                             .log = *alarm_log_,
                                                             .catalog = catalog_.catalog(),
                                                             .changes = catalog_.changes()});
    definitions_ = std::make_unique<alarm::Definitions>(
        alarm::Definitions::Parts{.catalog = catalog_.catalog(),
                                  .changes = catalog_.changes(),
                                  .desk = *desk_,
                                  .config = shared_.config.alarm_desk,
                                  .expressions = shared_.config.threshold.limits,
                                  .has_shards = shared_.config.shards.is_enabled()});
    catalog_.resources().add(api::alarm_kind(*definitions_, shared_.config.alarm_desk.ready_made));
    return consumer_->start().context("start the alarm consumer");
}

void AlarmComponent::settle() {
    (void)consumer_->catch_up(SETTLE_MS);
}

// Only now all that was committed is known here.
void AlarmComponent::lead() {
    store_->limit_covered(wal_.end_offset(static_cast<uint32_t>(queue::Topic::metrics)));
}

void AlarmComponent::add_status(api::StatusFacts& out) const {
    out.limits.push_back({.key = "alarms.max",
                          .value = static_cast<double>(shared_.config.alarms.alarms_max),
                          .used = static_cast<double>(store_->alarm_count()),
                          .unit = "alarms"});
    if (store_->alarm_count() >= shared_.config.alarms.alarms_max)
        out.problems.push_back({.sentence = "New alarms are not stored, because alarms.max has been reached.",
                                .check = model::HealthCheck::evaluation,
                                .subject = "alarms.max",
                                .alerts = true});
    for (const auto& alarm : store_->alarms("")) {
        if (alarm->state != model::AlarmState::alarm || model::is_control_alert(*alarm)) continue;
        ++out.alarms_ringing[alarm->tenant];
        int64_t& newest_ms = out.newest_alarm_ms[alarm->tenant];
        newest_ms = std::max(newest_ms, alarm->state_updated_ms);
    }
}

void AlarmComponent::every_minute() {
    if (Status done = store_->trim(); !done.ok())
        log_warn("app", "cannot trim the alarm history", {{"error", done.error().message}});
}

Status AlarmComponent::copy_to(const SnapshotRequest& request) {
    const std::string path = datapath::Layout(request.directory).alarms();
    TRY(store_->copy_to(path));
    return TRY(shared_.files.open(path, OpenMode::write))->sync_data();
}

void AlarmComponent::stop() {
    (void)consumer_->catch_up(STOP_MS);
    consumer_->stop();
}

}  // namespace belfry::app
