#pragma once

#include "resource/kind.h"

#include <string>

namespace belfry::alarm {
class Definitions;
}

namespace belfry::catalog {
struct NotificationMethod;
}

namespace belfry::notify {
class Engine;
struct NotifyConfig;
}  // namespace belfry::notify

namespace belfry::api {

struct ScrapeJobParts;

// The resource kinds behind this directory's routes. References outlive the kind; `parts` is copied.

/// With `has_built_ins`, a resource that has the name of a built-in alarm overrides it.
[[nodiscard]] resource::Kind alarm_kind(alarm::Definitions& definitions, bool has_built_ins = false);
[[nodiscard]] resource::Kind anomaly_monitor_kind();
[[nodiscard]] resource::Kind dashboard_kind();
[[nodiscard]] resource::Kind receiver_kind(const notify::NotifyConfig& config);
[[nodiscard]] resource::Kind routing_kind(notify::Engine& engine);
[[nodiscard]] resource::Kind scrape_job_kind(const ScrapeJobParts& parts);

/// Admins and Monasca users read the URLs of receivers on the receivers' own routes, unless they ask for `mask_secrets`.
/// `is_writer`: the caller may change receivers.
[[nodiscard]] bool reads_receiver_urls(const http::Request& request, bool is_writer);
/// The address as those routes return it.
[[nodiscard]] std::string visible_address(const catalog::NotificationMethod& method,
                                          const http::Request& request,
                                          bool is_writer);

}  // namespace belfry::api
