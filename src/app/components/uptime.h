#pragma once

#include "app/component.h"
#include "app/components/catalog.h"
#include "app/gauge_writer.h"
#include "app/periodic.h"
#include "datapath/logs.h"
#include "datapath/metrics.h"
#include "uptime/monitor_book.h"
#include "uptime/monitor_runner.h"

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::app {

/// Uptime monitors on the leader. Alarms and storage have separate threads, so a blocked write delays no notification. Neither
/// starts until a monitor exists.
class UptimeComponent final : public Component {
  public:
    struct Uses {
        datapath::Metrics& metrics;
        datapath::Logs& logs;
        CatalogComponent& catalog;
        fleet::Registry& registry;
    };
    UptimeComponent(Shared& shared, Uses uses);

    void add_routes(http::Router& router) override;
    void add_status(api::StatusFacts& out) const override;
    void every_second() override;
    void stop() override;

  private:
    [[nodiscard]] std::shared_ptr<const catalog::Documents> documents() const;
    [[nodiscard]] std::vector<uptime::CheckResult> take_server_results();
    void mask_stored_names();
    void evaluate();
    void store(bool is_final);
    [[nodiscard]] Status store_results();
    [[nodiscard]] Status write_lines(const std::string& tenant, std::vector<uptime::MonitorResult>& results);
    [[nodiscard]] Status store_gauges();

    Shared& shared_;
    const Uses uses_;
    uptime::MonitorRunner runner_{system_clock()};
    uptime::MonitorBook monitors_;
    int64_t next_name_check_ms_ = 0;  // monotonic
    // Only `evaluate` uses the next two.
    std::shared_ptr<const catalog::Documents> assigned_;
    int64_t next_publish_ms_ = 0;  // monotonic
    // Only `store` uses the next four.
    GaugeWriter gauges_;
    uptime::ResultCounts counts_;
    std::map<std::string, std::vector<uptime::MonitorResult>> unstored_;  // by tenant
    int64_t next_sample_ms_ = 0;                                          // monotonic
    mutable std::mutex mutex_;                                            // guards store_error_
    std::string store_error_;
    std::optional<Periodic> evaluation_thread_;
    std::optional<Periodic> storage_thread_;
};

}  // namespace belfry::app
