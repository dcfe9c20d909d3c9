#pragma once

#include "api/queue/subscribers.h"
#include "app/gauge_writer.h"
#include "ingest/metric_sink.h"
#include "kafka/broker.h"
#include "kafka/groups.h"
#include "store/metric/metric_store.h"

#include <map>
#include <string>

namespace belfry::app {

/// Writes topic offsets and consumer lag into each tenant's metrics, under the names that kafka_exporter uses. Only the
/// leader writes them, and no label names the node, so that the series continue across a failover. One thread.
class KafkaMetrics {
  public:
    /// The references outlive it.
    KafkaMetrics(kafka::Broker& broker,
                 const kafka::Groups& groups,
                 api::Subscribers& subscribers,
                 const store::MetricStore& store,
                 ingest::MetricSink sink)
        : broker_(broker), groups_(groups), subscribers_(subscribers), store_(store), sink_(std::move(sink)) {}

    /// Writes one sample of each series, and a stale marker for each series that has ended.
    [[nodiscard]] Status collect();

  private:
    [[nodiscard]] Status write_tenant(const std::string& tenant);

    kafka::Broker& broker_;
    const kafka::Groups& groups_;
    api::Subscribers& subscribers_;
    const store::MetricStore& store_;
    const ingest::MetricSink sink_;
    std::map<std::string, GaugeValues> written_;  // by tenant: the last samples
};

}  // namespace belfry::app
