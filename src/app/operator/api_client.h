#pragma once

#include "base/json.h"
#include "ingest/kubernetes/list_watch.h"

#include <string>

namespace belfry::reconcile {

/// Single requests to the Kubernetes API server. HTTP 404 is `not_found`, and 409 is `conflict`.
class ApiClient {
  public:
    explicit ApiClient(ingest::kubernetes::Transport transport) : transport_(std::move(transport)) {}

    /// A null value if the object does not exist.
    [[nodiscard]] Result<JsonView> get(const std::string& path) const;
    /// Server-side apply. Returns the stored object.
    [[nodiscard]] Result<JsonView> apply(const std::string& path, const std::string& json) const;
    [[nodiscard]] Result<JsonView> put(const std::string& path, const std::string& json) const;
    /// Deletes this object, but never a later one with the same name.
    [[nodiscard]] Status remove(const std::string& path, const JsonView& object) const;

    static constexpr int64_t TIMEOUT_MS = 10'000;

  private:
    [[nodiscard]] Result<JsonView> send(const std::string& method,
                                        const std::string& path,
                                        const std::string& json) const;

    ingest::kubernetes::Transport transport_;
};

/// RFC 3339 in UTC, without the fraction and the zone.
[[nodiscard]] std::string utc_seconds(int64_t time_ms);

}  // namespace belfry::reconcile
