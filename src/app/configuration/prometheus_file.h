#pragma once

#include "ingest/scrape/config.h"

#include <mutex>
#include <string>
#include <utility>
#include <vector>

namespace belfry::app {

/// The settings of scrape.config_file that apply outside scraping. Any thread.
class PrometheusFile {
  public:
    explicit PrometheusFile(std::string path) : path_(std::move(path)) {}

    /// The last valid version, without its jobs. Until there is one, whatever is readable, so that an invalid job does not
    /// stop the rules.
    [[nodiscard]] ingest::scrape::ScrapeFile current();
    /// Those that `current` last returned, without reading the file.
    [[nodiscard]] ingest::scrape::TextPairs last_external_labels();

  private:
    const std::string path_;
    std::mutex mutex_;  // guards what follows
    std::vector<std::string> includes_;
    std::string signature_;
    bool was_valid_ = false;
    ingest::scrape::ScrapeFile file_;
};

}  // namespace belfry::app
