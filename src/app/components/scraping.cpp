#include "app/components/scraping.h"

#include "api/belfry/kinds.h"
#include "app/configuration/file_report.h"
#include "app/delegated_scrapes.h"
#include "app/listening_exporters.h"
#include "base/log.h"
#include "resource/service.h"

namespace belfry::app {

Status ScrapeComponent::open() {
    // not by `sink`, which passes on: the node that leads next scrapes itself
    const auto write = [this](const ingest::WireBatch& batch) -> Result<ingest::WriteOutcome> {
        if (!shared_.leadership.may_act())
            return make_error(Code::unavailable, "this node may no longer be the leader");
        return metrics_.write(batch, "scrape");
    };
    ingest::scrape::ScraperConfig config = shared_.config.scrape;
    config.config_file = files_.path("scrape.config_file", config.config_file);
    if (shared_.leader_tasks != nullptr && shared_.config.shards.delegate)
        delegate_ = std::make_unique<ScrapeSender>(*shared_.leader_tasks);
    manager_ = std::make_unique<ingest::scrape::ScrapeManager>(ingest::scrape::ScrapeManager::Parts{
        .clock = shared_.clock,
        .config = std::move(config),
        .sink = write,
        .stats = shared_.receivers.add("scrape", "Scraping", "pulled by this server"),
        .node = shared_.server.node,
        .may_scrape = [this] { return shared_.leadership.may_act(); },
        .delegate = delegate_.get()});
    view_ = std::make_unique<ScrapeView>(*manager_);
    jobs_ = std::make_unique<ScrapeJobs>(catalog_.catalog(), *manager_);
    // A bad file at the start is shown and logged, and read again when it changes; the rest of the server runs.
    if (Status read = manager_->reload(); !read.ok())
        log_error("scrape", "scraping is disabled: cannot load the scrape configuration",
                  {{"error", read.error().message}});
    return {};
}

void ScrapeComponent::add_routes(http::Router& router) {
    api::add_target_routes(router, *view_);
    const api::ScrapeJobParts parts{.catalog = catalog_.catalog(),
                                    .changes = catalog_.changes(),
                                    .check = [this](const catalog::ScrapeJob& job) { return jobs_->check(job); },
                                    .changed = [this] { jobs_->sync(); },
                                    .found = [this] { return found(); }};
    catalog_.resources().add(api::scrape_job_kind(parts));
    api::add_scrape_job_routes(router, parts);
}

void ScrapeComponent::start() {
    jobs_->sync();
    manager_->start();
}

void ScrapeComponent::add_status(api::StatusFacts& out) const {
    // The jobs share a subject, because one outage can fail them all.
    for (const std::string& sentence : manager_->failing_jobs())
        out.problems.push_back({.sentence = sentence,
                                .check = model::HealthCheck::collection,
                                .subject = "scrape jobs",
                                .tenant = std::string(model::DEFAULT_TENANT),
                                .alerts = true});
    const std::string error = manager_->last_error();
    if (error.empty()) return;
    const std::string& path = manager_->config().config_file;
    add_file_problem({.path = path.empty() ? "scrape.targets" : path,
                      .cause = error,
                      .consequence = manager_->config_text().empty() ? "Its targets are not scraped."
                                                                     : "Scraping continues with the previous version."},
                     out.problems);
}

// What is scraped already, and Belfry's own ports, are not offered.
std::vector<api::FoundExporter> ScrapeComponent::found() const {
    std::set<std::string> known = {shared_.server.address};
    for (const api::ServerFacts::Alias& alias : shared_.server.aliases)
        known.insert(alias.address.substr(0, alias.address.find('/')));
    for (const ingest::scrape::PoolView& pool : manager_->pools())
        for (const auto& target : pool.targets)
            known.insert(target->plan.server.authority());
    std::vector<api::FoundExporter> out;
    for (ListeningExporter& exporter : listening_exporters(shared_.config.host.root)) {
        const auto taken = [&](std::string_view name) {
            return known.contains(fmt::format("{}:{}", name, exporter.port));
        };
        if (taken("127.0.0.1") || taken("localhost") || taken("0.0.0.0") || taken("[::1]") || taken("[::]")) continue;
        out.push_back({.address = fmt::format("127.0.0.1:{}", exporter.port),
                       .path = std::move(exporter.path),
                       .title = std::move(exporter.title),
                       .job = std::move(exporter.job)});
    }
    return out;
}

}  // namespace belfry::app
