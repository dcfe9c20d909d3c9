#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/kafka.h"
#include "datapath/metrics.h"

namespace belfry::app {

/// A topic of orders and a lagging consumer group, for as long as the demo is on. It follows the demo's catalog setting,
/// because the topics may briefly have another leader when the demo starts or is removed.
class DemoTopicComponent final : public Component {
  public:
    DemoTopicComponent(Shared& shared, datapath::Metrics& metrics, CatalogComponent& catalog, KafkaComponent& kafka)
        : shared_(shared), metrics_(metrics), catalog_(catalog), kafka_(kafka) {}

    [[nodiscard]] Status open() override { return {}; }
    void every_second() override;

  private:
    [[nodiscard]] Status create();
    [[nodiscard]] Status feed(const kafka::Topic& topic, uint64_t orders);
    [[nodiscard]] Status remove(const kafka::Topic& topic);

    Shared& shared_;
    datapath::Metrics& metrics_;
    CatalogComponent& catalog_;
    KafkaComponent& kafka_;
    int64_t next_feed_ms_ = 0;  // monotonic
};

}  // namespace belfry::app
