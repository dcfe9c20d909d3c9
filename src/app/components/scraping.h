#pragma once

#include "api/belfry/scrape_jobs.h"
#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/config_files.h"
#include "app/scrape_jobs.h"
#include "app/scrape_view.h"
#include "datapath/metrics.h"
#include "ingest/scrape/scrape_manager.h"

#include <memory>
#include <vector>

namespace belfry::app {

/// Asks targets for their metrics: those of the configuration, and those that people add.
class ScrapeComponent final : public Component {
  public:
    ScrapeComponent(Shared& shared, datapath::Metrics& metrics, CatalogComponent& catalog, ConfigFileComponent& files)
        : shared_(shared), metrics_(metrics), catalog_(catalog), files_(files) {}

    [[nodiscard]] ScrapeJobs& jobs() { return *jobs_; }

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    void start() override;
    void add_status(api::StatusFacts& out) const override;
    [[nodiscard]] Status reload() override { return manager_->reload(); }
    void every_second() override { jobs_->sync(); }
    void stop() override { manager_->stop(); }

  private:
    /// Exporters that listen on this machine and are not scraped.
    [[nodiscard]] std::vector<api::FoundExporter> found() const;

    Shared& shared_;
    datapath::Metrics& metrics_;
    CatalogComponent& catalog_;
    ConfigFileComponent& files_;
    std::unique_ptr<ingest::scrape::Delegate> delegate_;  // null unless the leader delegates
    std::unique_ptr<ingest::scrape::ScrapeManager> manager_;
    std::unique_ptr<ScrapeView> view_;
    std::unique_ptr<ScrapeJobs> jobs_;
};

}  // namespace belfry::app
