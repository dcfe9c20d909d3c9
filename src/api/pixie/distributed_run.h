#pragma once

#include "api/pixie/fragment_messages.h"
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

/// The part of a script that runs on all nodes. Each round gathers their whole responses before the merger's plan reads them,
/// so a node that fails halfway contributes no rows. One thread at a time.
class DistributedRun {
  public:
    /// Replaces `plan` with the merger's plan. Null if the plan reads no captured table. `parts` outlives the result.
    [[nodiscard]] static Result<std::unique_ptr<DistributedRun>> split(const PxlParts& parts,
                                                                       const http::Identity& identity,
                                                                       pxl::Plan& plan,
                                                                       query::Context& context);
    ~DistributedRun();

    /// Runs the fragments, and gives `environment` the metadata that the merger needs. Records the missing nodes and the
    /// transferred bytes in `summary`.
    [[nodiscard]] Status gather(pxl::Environment& environment, query::Context& context, RunSummary& summary);
    /// Frees the responses once the merger has read them, and adds what the nodes have scanned so far to `stats`.
    void finish_round(pxl::ExecutionStats& stats);
    /// A stream waits this long between rounds, and at most this long for a node.
    static constexpr int64_t ROUND_MS = 1'000;

    struct Received;

  private:
    DistributedRun(const PxlParts& parts, const http::Identity& identity);
    [[nodiscard]] Status accept(fleet::NodeResponse response,
                                pxl::MetadataMerger& metadata,
                                query::Context& context,
                                RunSummary& summary);

    const PxlParts& parts_;
    fleet::Task task_;
    FragmentRequest request_;
    std::string own_cursors_;
    pxl::ExecutionStats scanned_;
    const std::shared_ptr<Received> received_;  // the merger's sources read it
};

/// This node's share of a script that another node runs. `allows_payloads` false hides them whatever the user's permissions.
[[nodiscard]] fleet::TaskHandler fragment_handler(const PxlParts& parts, bool allows_payloads);

}  // namespace belfry::pixie
