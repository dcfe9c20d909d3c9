#include "app/components/alarm_topic.h"

#include "consumer/alarm_stage.h"

namespace belfry::app {

Status AlarmTopicComponent::open() {
    stage_ = TRY(consumer::AlarmTopicStage::open(kafka_.broker(), shared_.config.kafka.retention_ms));
    alarms_ = std::make_unique<consumer::TopicConsumer>(wal_, static_cast<uint32_t>(queue::Topic::transitions),
                                                        consumer::AlarmStage::decode);
    alarms_->add_stage(*stage_);
    return alarms_->start();
}

void AlarmTopicComponent::stop() {
    if (alarms_) alarms_->stop();
}

}  // namespace belfry::app
