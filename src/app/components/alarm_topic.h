#pragma once

#include "app/component.h"
#include "app/components/kafka.h"
#include "consumer/alarm_topic.h"
#include "consumer/topic_consumer.h"
#include "queue/queue.h"

#include <memory>

namespace belfry::app {

/// Copies what happens to alarms into a topic that Kafka's clients read.
class AlarmTopicComponent final : public Component {
  public:
    AlarmTopicComponent(Shared& shared, queue::Queue& wal, KafkaComponent& kafka)
        : shared_(shared), wal_(wal), kafka_(kafka) {}

    [[nodiscard]] Status open() override;
    [[nodiscard]] std::vector<TopicReader> readers() override { return {{*alarms_, false}}; }
    void stop() override;

  private:
    Shared& shared_;
    queue::Queue& wal_;
    KafkaComponent& kafka_;
    std::unique_ptr<consumer::AlarmTopicStage> stage_;
    std::unique_ptr<consumer::TopicConsumer> alarms_;
};

}  // namespace belfry::app
