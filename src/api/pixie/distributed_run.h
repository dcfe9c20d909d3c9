#pragma once

#include "api/pixie/fragment_results.h"
#include "api/pixie/pixie_api.h"
#include "api/pixie/result_encoder.h"
#include "fleet/task.h"
#include "query/pxl/executor.h"
#include "query/pxl/metadata_codec.h"

#include <map>
#include <memory>
#include <string>
#include <vector>

namespace belfry::pixie {

[[nodiscard]] bool reads_captured_rows(const pxl::Plan& plan);

/// The part of a script that runs on all nodes. One thread at a time.
class DistributedRun {
  public:
    /// Replaces `plan` with the merger's plan. Null if the plan reads no captured table. `parts` outlives the result.
    [[nodiscard]] static Result<std::unique_ptr<DistributedRun>> split(const PxlParts& parts,
                                                                       const http::Identity& identity,
                                                                       pxl::Plan& plan,
                                                                       query::Context& context);
    ~DistributedRun();

    /// Starts the fragments, waits until the merger's plan can run, and gives `environment` the metadata that it needs. With
    /// atomic delivery, `summary` then has the missing nodes. `context` outlives the round.
    [[nodiscard]] Status begin_round(Delivery delivery,
                                     pxl::Environment& environment,
                                     query::Context& context,
                                     RunSummary& summary);
    /// Call it after the merger's plan. Completes `summary`, and adds what the nodes have scanned so far to `stats`.
    [[nodiscard]] Status finish_round(query::Context& context, RunSummary& summary, pxl::ExecutionStats& stats);
    /// A stream waits this long between rounds, and at most this long for a node.
    static constexpr int64_t ROUND_MS = 1'000;

  private:
    DistributedRun(const PxlParts& parts, const http::Identity& identity);
    void summarize(query::Context& context, RunSummary& summary);

    const PxlParts& parts_;
    fleet::Task task_;
    FragmentRequest request_;
    size_t fragment_count_ = 0;
    std::string own_cursors_;
    pxl::ExecutionStats scanned_;
    Delivery delivery_ = Delivery::atomic;
    std::unique_ptr<FragmentResults> results_;  // of the current round; the merger's sources read it
};

/// This node's share of a script that another node runs. `allows_payloads` false hides them whatever the user's permissions.
[[nodiscard]] fleet::TaskHandler fragment_handler(const PxlParts& parts, bool allows_payloads);

}  // namespace belfry::pixie
