#pragma once

#include "app/operator/api_client.h"
#include "app/operator/lease.h"
#include "app/operator/plan.h"
#include "base/clock.h"

#include <string>
#include <vector>

namespace belfry::reconcile {

struct ReconcilerOptions {
    std::string name_space, name;  // of the BelfryCluster
    std::string key_file;          // its first line is an admin key of the servers
    std::string ca_file;           // empty if the servers use plain HTTP
};

/// Moves one BelfryCluster towards its spec. It reads the API server directly, because a decision must not rest on a stale
/// cache. One thread.
class Reconciler {
  public:
    /// The references outlive this.
    Reconciler(const Clock& clock, const ApiClient& api, Lease& lease, ReconcilerOptions options)
        : clock_(clock), api_(api), lease_(lease), options_(std::move(options)) {}

    /// Observes the cluster, takes at most one step and writes the status. True if nothing is left to do.
    [[nodiscard]] Result<bool> run_pass();

  private:
    struct Pass {
        JsonView resource;
        std::vector<JsonView> pods, claims;  // by ordinal; null if missing
        Observation cluster;
        std::string leader_ip;
        std::string report_error;  // why a running server did not list the members
    };

    [[nodiscard]] Result<Step> advance(Pass& pass);
    [[nodiscard]] Status observe(Pass& pass) const;
    void probe(Pass& pass, size_t ordinal) const;
    [[nodiscard]] Status execute(const Pass& pass, const Step& step) const;
    [[nodiscard]] Status update_agents(const JsonView& resource) const;
    [[nodiscard]] Status write_status(const Pass& pass, const Step& step) const;
    [[nodiscard]] Result<JsonView> call_server(const std::string& ip,
                                               const std::string& method,
                                               const std::string& target) const;
    [[nodiscard]] std::string path(std::string_view api, std::string_view resource, std::string_view name) const;

    const Clock& clock_;
    const ApiClient& api_;
    Lease& lease_;
    const ReconcilerOptions options_;
    std::string logged_message_;
};

}  // namespace belfry::reconcile
