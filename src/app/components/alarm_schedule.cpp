#include "app/components/alarm_schedule.h"

namespace belfry::app {
namespace {

constexpr int64_t WATCH_MS = 1'000;

}  // namespace

alarm::AlarmOutbox& AlarmScheduleComponent::add_outbox(std::string origin) {
    const alarm::StoredAlarms stored{
        .find = [this](std::string_view tenant, std::string_view id) { return alarms_.store().find(tenant, id); },
        .all = [this] { return alarms_.store().alarms(""); },
        .applied_to = [this] { return alarms_.store().applied_to(); }};
    outboxes_.push_back(std::make_unique<alarm::AlarmOutbox>(alarms_.log(), stored, std::move(origin),
                                                             shared_.config.query_alarms.waiting_events_max));
    return *outboxes_.back();
}

model::PublicUrl AlarmScheduleComponent::external_url() const {
    const std::string& configured = shared_.config.rules.external_url;
    return configured.empty() ? model::PublicUrl(&shared_.server.public_url) : model::PublicUrl(configured);
}

void AlarmScheduleComponent::start() {
    schedule_.start();
    watch_.emplace("alarm-watch", WATCH_MS, [this, turn = int64_t{0}]() mutable {
        for (const auto& outbox : outboxes_)
            (void)outbox->flush();
        ++turn;
        for (const auto& work : work_)
            work(turn);
    });
}

void AlarmScheduleComponent::stop() {
    watch_.reset();
    schedule_.stop();
}

}  // namespace belfry::app
