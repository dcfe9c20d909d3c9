#pragma once

#include "app/component.h"
#include "app/components/alarms.h"
#include "app/components/notify_store.h"
#include "app/notify_stage.h"
#include "app/periodic.h"
#include "notify/engine.h"
#include "notify/outside_alarms.h"
#include "notify/routing_file.h"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace belfry::app {

/// Sends notifications of alarms; a consumer of topic `transitions`. Also takes alerts that other programs send, with
/// the APIs of both.
class NotifyComponent final : public Component {
  public:
    NotifyComponent(Shared& shared,
                    queue::Queue& wal,
                    CatalogComponent& catalog,
                    AlarmComponent& alarms,
                    NotifyStoreComponent& stored)
        : shared_(shared), wal_(wal), catalog_(catalog), alarms_(alarms), stored_(stored) {}

    using Texts = std::function<void(model::Alarm&)>;
    /// `texts` puts the current texts of an engine into its firing alarms. Called by engines while they open.
    void take_texts_from(model::AlarmSource source, Texts texts) { texts_[source] = std::move(texts); }
    [[nodiscard]] notify::Engine& engine() { return *engine_; }

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*consumer_, false}}; }
    [[nodiscard]] Status reload() override;
    void add_status(api::StatusFacts& out) const override;
    void every_second() override;
    void every_minute() override;
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    void refresh_texts(model::Alarm& alarm) const;

    Shared& shared_;
    queue::Queue& wal_;
    CatalogComponent& catalog_;
    AlarmComponent& alarms_;
    NotifyStoreComponent& stored_;
    std::map<model::AlarmSource, Texts> texts_;  // complete before `start`
    std::unique_ptr<notify::Engine> engine_;
    std::unique_ptr<NotifyStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    std::unique_ptr<notify::OutsideAlarms> outside_;
    std::unique_ptr<notify::RoutingFile> routing_file_;  // null without alarms.routing_file
    std::optional<Periodic> outside_watch_;
    std::optional<Periodic> routing_watch_;
    mutable std::mutex findings_mutex_;  // guards findings_
    std::vector<notify::Finding> findings_;
};

}  // namespace belfry::app
