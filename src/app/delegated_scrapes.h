#pragma once

#include "ingest/scrape/scraper.h"
#include "shard/leader_tasks.h"

#include <mutex>
#include <unordered_map>

namespace belfry::app {

// In sharded mode, the leader schedules scrapes and sends their requests, so credentials and targets on loopback stay with it.
// Another node decompresses, parses, relabels and writes each response, and remembers the target's series for staleness markers.

/// The leader's part. Any thread.
class ScrapeSender final : public ingest::scrape::Delegate {
  public:
    /// `tasks` outlives this.
    explicit ScrapeSender(shard::LeaderTasks& tasks) : tasks_(tasks) {}

    [[nodiscard]] std::optional<ingest::scrape::StoredScrape> store(ingest::scrape::Target& target,
                                                                    const ingest::scrape::Download& download) override;
    [[nodiscard]] bool end_series(ingest::scrape::Target& target, int64_t time_ms) override;

  private:
    shard::LeaderTasks& tasks_;
    ingest::scrape::MetadataPool metadata_;
};

/// The other node's part. Any thread.
class ScrapeWorker {
  public:
    /// The references outlive this.
    ScrapeWorker(Clock& clock, const ingest::scrape::ScraperConfig& config, ingest::MetricSink sink);

    [[nodiscard]] Result<std::string> serve(std::string_view request);
    void forget_idle_targets();

  private:
    struct Entry {
        std::mutex mutex;  // held during a request; guards the next three
        std::optional<ingest::scrape::Target> target;
        std::shared_ptr<const ingest::scrape::MetadataList> hashed_metadata;
        uint64_t metadata_hash = 0;
        std::atomic<int64_t> expires_ms{INT64_MAX};  // monotonic
    };
    Clock& clock_;
    ingest::Receivers uncounted_{clock_};  // the leader reports each outcome
    ingest::scrape::Scraper scraper_;
    std::mutex mutex_;  // guards entries_
    std::unordered_map<uint64_t, std::shared_ptr<Entry>> entries_;
};

}  // namespace belfry::app
