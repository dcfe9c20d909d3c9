#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "notify/demo_alarms.h"

#include <string>
#include <string_view>

namespace belfry::app {

/// What the demo defines beside its samples, so that every page has something to show: dashboards, alarm definitions, a
/// notification method and a silence, an anomaly monitor, targets, rules. All of it has ids of its own and is found by
/// them again. A definition that a user has edited, or has applied from a file, is that user's.
class DemoDefinitions {
  public:
    struct Parts {
        Clock& clock;
        catalog::Catalog& catalog;
        catalog::Changes& changes;
        std::string rule_file;        // written and removed here; the rules read it when it is there
        std::string scheme = "http";  // that this server is asked by
    };
    explicit DemoDefinitions(Parts parts) : parts_(std::move(parts)) {}

    /// `address`: where this server answers on this machine, host:port. Makes what is missing, leaves the rest.
    [[nodiscard]] Status make(const std::string& address, std::string_view by);
    /// Removes what is still the demo's, also after an incomplete `make`. The receiver stays while something uses it.
    [[nodiscard]] Status remove(std::string_view by);

    static constexpr std::string_view METHOD_ID = notify::DEMO_RECEIVER_ID;
    /// Below the server's address: the demo's exporters (a name follows), and where its notifications go.
    static constexpr std::string_view EXPORTER_PATH = "/api/v1/belfry/demo/exporter/";
    static constexpr std::string_view INBOX_PATH = "/api/v1/belfry/demo/inbox";

  private:
    const Parts parts_;
};

/// What the demo's exporter `name` shows; nothing for one that is out of order.
[[nodiscard]] std::optional<std::string> demo_exposition(std::string_view name, int64_t now_ms);

}  // namespace belfry::app
