#pragma once

#include "alarm/desk/definitions.h"
#include "alarm/desk/desk.h"
#include "app/component.h"
#include "app/components/catalog.h"
#include "app/queue_alarm_log.h"
#include "catalog/alarm_store.h"
#include "consumer/alarm_stage.h"
#include "consumer/topic_consumer.h"
#include "queue/queue.h"

#include <memory>

namespace belfry::app {

/// Alarms of all engines: the topic of their transitions, the store that is made of it, and what people do to them
/// (acknowledge, mute, delete).
class AlarmComponent final : public Component {
  public:
    AlarmComponent(Shared& shared, queue::Queue& wal, CatalogComponent& catalog)
        : shared_(shared), wal_(wal), catalog_(catalog) {}

    [[nodiscard]] catalog::AlarmStore& store() { return *store_; }
    /// Engines write transitions here.
    [[nodiscard]] catalog::AlarmLog& log() { return *alarm_log_; }
    [[nodiscard]] alarm::Desk& desk() { return *desk_; }
    [[nodiscard]] alarm::Definitions& definitions() { return *definitions_; }
    /// Called with every batch of changes after the store has applied it; see AlarmStage::listen.
    void listen_to_changes(consumer::AlarmStage::Listener listener) { stage_->listen(std::move(listener)); }
    /// Before reading: waits, for a short time at most, until the store has applied earlier transitions.
    void settle();

    [[nodiscard]] Status open() override;
    void lead() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*consumer_}}; }
    void add_status(api::StatusFacts& out) const override;
    void every_minute() override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    [[nodiscard]] bool is_copied_first() const override { return true; }
    void stop() override;

  private:
    Shared& shared_;
    queue::Queue& wal_;
    CatalogComponent& catalog_;
    std::unique_ptr<catalog::AlarmStore> store_;
    std::unique_ptr<consumer::AlarmStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    std::unique_ptr<QueueAlarmLog> alarm_log_;
    std::unique_ptr<alarm::Desk> desk_;
    std::unique_ptr<alarm::Definitions> definitions_;
};

}  // namespace belfry::app
