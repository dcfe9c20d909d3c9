#pragma once

#include "base/json.h"
#include "codec/remote_read_stream.h"
#include "ingest/scrape/config.h"

#include <string>

namespace belfry::app {

class Progress;

/// The Prometheus that an import reads. It never gets Belfry's API key.
class PrometheusClient {
  public:
    /// `url` may have a user and password, and may end with /api/v1/read. `http_config_file` may be empty.
    [[nodiscard]] static Result<PrometheusClient> open(std::string url,
                                                       const std::string& http_config_file,
                                                       Progress& progress);

    /// Without credentials.
    [[nodiscard]] std::string url() const { return url_.scheme + "://" + url_.authority() + url_.path; }
    [[nodiscard]] Result<JsonView> get(const std::string& path) const;
    [[nodiscard]] Result<ingest::scrape::TextPairs> external_labels() const;
    /// Streams chunks. Unlike the older sample response, they have no sample limit, and every version includes its native
    /// histograms. Fails with `try_again` if the connection breaks.
    [[nodiscard]] Status read(const model::Matchers& matchers,
                              model::TimeRange range,
                              const codec::RemoteReadStream::Visit& visit) const;

  private:
    [[nodiscard]] Result<std::string> send(http::FetchRequest request) const;

    http::Url url_;
    ingest::scrape::HttpAccess access_;
};

}  // namespace belfry::app
