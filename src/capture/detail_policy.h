#pragma once

#include "capture/tracker.h"
#include "model/route.h"

#include <map>
#include <string>
#include <unordered_map>

namespace belfry::capture {

/// Decides which requests are stored, which of them with values, and under which route. One thread.
class DetailPolicy {
  public:
    /// `callbacks` outlives this.
    DetailPolicy(const CaptureConfig& config, const TrackerCallbacks& callbacks);

    /// Names the process whose traffic is parsed next.
    void select(const table::Uint128& upid, int64_t now_ns);
    /// Whether a request of that process may be stored with values, so that parsers have to copy them.
    [[nodiscard]] const bool& wants_values() const { return wants_values_; }
    [[nodiscard]] bool is_metadata_mode() const { return is_metadata_mode_; }

    [[nodiscard]] bool is_ignored(const Exchange& exchange) const;
    /// Whether a rule or a recording asks for the values of this request.
    [[nodiscard]] bool is_requested(const Exchange& exchange) const;
    /// The configured pattern of an HTTP request, or in metadata mode its learned route. Valid until the next call.
    [[nodiscard]] std::string_view route_of(const Exchange& exchange, Role role);
    /// The same for a subject or routing key, whose parts are separated by dots.
    [[nodiscard]] std::string subject_pattern(std::string_view subject);

  private:
    struct Service {
        model::RouteSet served{model::RouteSet::Literals::frequent};
        model::RouteSet called{model::RouteSet::Literals::frequent};
        model::RouteSet subjects{model::RouteSet::Literals::frequent};
    };
    struct Process {
        std::vector<const ValueRule*> rules;  // those for its service
        std::shared_ptr<Service> service;
        int64_t checked_ns = 0;
        bool is_recorded = false;
        /// Requests that began earlier were parsed without values, and so without what identifies their secrets.
        std::optional<int64_t> values_since_ns;
    };

    void refresh(const table::Uint128& upid, Process& process);
    void evict();

    const TrackerCallbacks& callbacks_;
    const bool is_metadata_mode_;
    const std::vector<std::string> routes_;
    const std::vector<std::string> ignored_paths_;
    const std::vector<ValueRule> rules_;
    std::unordered_map<table::Uint128, Process, table::Uint128Hash> processes_;
    std::map<std::string, std::shared_ptr<Service>> services_;
    table::Uint128 upid_;
    Process* process_ = nullptr;  // of `upid_`
    int64_t now_ns_ = 0;
    bool wants_values_;
    std::string route_;
};

}  // namespace belfry::capture
