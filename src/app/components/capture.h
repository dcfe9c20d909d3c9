#pragma once

#include "app/component.h"
#include "app/periodic.h"
#include "datapath/metrics.h"
#include "datapath/traces.h"
#include "fleet/heartbeat.h"
#include "ingest/traces/recent_services.h"
#include "query/pxl/tracer.h"
#include "store/table/table_persistence.h"
#include "store/table/table_store.h"
#include "table/service_selector.h"

#include <memory>
#include <optional>
#include <vector>

namespace belfry::capture {
class Collector;
}

namespace belfry::pxtrace {
class Registry;
}

namespace belfry::app {

/// The captured tables of this node, and the collector that fills them if `capture.enabled` is set.
class CaptureComponent final : public Component {
  public:
    CaptureComponent(Shared& shared, datapath::Metrics& metrics, datapath::Traces& traces);
    ~CaptureComponent() override;

    /// Any thread.
    [[nodiscard]] std::vector<std::shared_ptr<const pxl::TableSource>> tables() const;
    [[nodiscard]] std::shared_ptr<const table::Metadata> metadata() const;
    /// Empty while capture is off.
    [[nodiscard]] std::vector<fleet::ProbeStatus> probes() const;
    /// Null while capture is off.
    [[nodiscard]] pxl::Tracer* tracer() const;
    /// See `pixie::PxlParts::record`.
    [[nodiscard]] Result<std::optional<int64_t>> record(const table::ServiceSelector& service,
                                                        std::optional<int64_t> duration_ms);

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    /// When a counter of losses last grew.
    struct LastIncrease {
        uint64_t count = 0;
        std::atomic<int64_t> time_ns = INT64_MIN;

        void update(uint64_t current, int64_t now_ns) {
            if (std::exchange(count, current) != current) time_ns = now_ns;
        }
    };

    void restore();
    bool expire_files();
    void maintain();
    void report_losses(api::StatusFacts& out) const;
    [[nodiscard]] std::vector<std::string> instrumented_services() const;

    Shared& shared_;
    datapath::Metrics& metrics_;
    datapath::Traces& traces_;
    const capture::CaptureConfig& config_;
    store::TableStore store_;
    ingest::RecentServices recent_services_;  // only on an agent
    LastIncrease uncounted_requests_;
    LastIncrease unknown_statuses_;
    std::unique_ptr<capture::Collector> collector_;   // null while capture is off
    std::unique_ptr<pxtrace::Registry> tracepoints_;  // null while capture is off
    std::optional<store::TablePersistence> persistence_;
    std::optional<Periodic> maintenance_;
    std::optional<Periodic> expiry_;  // only for the files of an earlier run with persistence
};

}  // namespace belfry::app
