#pragma once

#include "app/component.h"
#include "app/components/queries.h"
#include "datapath/metrics.h"

#include <memory>

namespace belfry::app {

class ScrapeWorker;

/// In sharded mode, processes the scrapes and runs the rule queries that the leader delegates to this node.
class LeaderTaskComponent final : public Component {
  public:
    LeaderTaskComponent(Shared& shared, datapath::Metrics& metrics, QueryComponent& queries);
    ~LeaderTaskComponent() override;
    LeaderTaskComponent(const LeaderTaskComponent&) = delete;
    LeaderTaskComponent& operator=(const LeaderTaskComponent&) = delete;

    void start() override;
    void every_minute() override;
    void stop() override;

  private:
    Shared& shared_;
    datapath::Metrics& metrics_;
    QueryComponent& queries_;
    std::unique_ptr<ScrapeWorker> scrapes_;
};

}  // namespace belfry::app
