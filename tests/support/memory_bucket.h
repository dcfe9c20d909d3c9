#pragma once

#include "base/clock.h"
#include "s3/client.h"

#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace belfry::tests {

/// An S3 server in memory, behind the client's transport. It does not check signatures; tests/e2e/fake_bucket.py does.
class MemoryBucket {
  public:
    struct Stored {
        std::string content;
        std::string write_id;
        int64_t modified_ms = 0;
    };
    using Fault = std::function<std::optional<http::FetchResponse>(const http::FetchRequest&)>;

    /// For s3://bucket/, with a backoff that takes no time.
    [[nodiscard]] s3::Client client() { return client(options()); }
    [[nodiscard]] s3::Client client(const s3::Options& with);
    [[nodiscard]] static s3::Options options();
    [[nodiscard]] static http::FetchResponse error(int status, std::string_view code, std::string_view more_xml = "");
    [[nodiscard]] size_t count(std::string_view prefix) const;

    ManualClock clock{1'798'429'666'123};
    std::map<std::string, Stored> objects;
    std::map<std::string, Stored> uploads;  // multipart uploads in progress, by ID
    std::vector<std::string> requests;      // "PUT /bucket/key"
    std::vector<int64_t> pauses_ms;
    /// Sees each request first, and may respond in place of the bucket.
    Fault fault;
    /// True: the request takes effect, but its response is lost.
    std::function<bool(const http::FetchRequest&)> loses_response;
    size_t download_bytes_max = SIZE_MAX;  // the connection breaks after so many bytes of an object
    size_t page_keys = 2;
    bool wants_unquoted_etags = false;  // in the If-Match of a write, like some releases of Ceph

  private:
    std::recursive_mutex mutex_;  // prefetches are concurrent, and a fault may send requests
    [[nodiscard]] Result<http::FetchResponse> handle(const http::FetchRequest& request);
    [[nodiscard]] http::FetchResponse list(const std::string& prefix, const std::string& after) const;
    [[nodiscard]] http::FetchResponse store(const http::FetchRequest& request, const std::string& key, Stored object);
    [[nodiscard]] Result<http::FetchResponse> download(const http::FetchRequest& request, const std::string& key) const;
};

}  // namespace belfry::tests
