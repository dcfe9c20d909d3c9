#pragma once

#include "base/backoff.h"
#include "base/clock.h"
#include "base/file.h"
#include "cluster/health/node_health.h"
#include "datapath/layout.h"

#include <atomic>
#include <functional>
#include <memory>

namespace belfry::cluster {

/// The body of `Call::repair_begin`.
struct RepairRequest {
    std::string store;           // the source must have no damage in it
    std::vector<uint64_t> ends;  // of the topics: the snapshot must cover them, as the WAL before them may be gone
    friend bool operator==(const RepairRequest&, const RepairRequest&) = default;
};
[[nodiscard]] std::string encode_repair_request(const RepairRequest& request);
[[nodiscard]] Result<RepairRequest> decode_repair_request(std::string_view bytes);

/// Replaces a damaged store with the copy of a node on which that store is intact. The node keeps running during the download,
/// and its WAL and other stores stay as they are, so nodes with different damage can repair each other. The next start
/// installs the copy. One thread; destroy it before the log.
class StoreRepair {
  public:
    struct Parts {
        FileSystem& files;                  // outlives this
        Clock& clock;                       // outlives this
        Links& links;                       // outlives this
        RaftLog& raft;                      // outlives this
        const std::atomic<bool>& stopping;  // outlives this
        const datapath::Layout& data;       // outlives this
        uint64_t reserve_bytes = 0;         // of the disk, which a download leaves free
        uint64_t log_bytes_max = 0;         // the WAL is retained during a download, up to this size
        std::function<std::vector<uint64_t>()> ends;
        std::function<void()> restart;
        std::function<void()> resync;  // takes the node offline and replaces its WAL and all its stores
    };
    explicit StoreRepair(Parts parts) : parts_(std::move(parts)) {}

    /// Blocks for as long as a download takes.
    void tick(const ClusterFacts& cluster);

  private:
    /// `exhausted`: the copy does not fit on the disk.
    [[nodiscard]] Status download(NodeId source, const std::string& store);

    static constexpr int64_t RETRY_MS_MIN = 1'000;
    static constexpr int64_t RETRY_MS_MAX = 600'000;  // each attempt costs the source a snapshot
    /// The restart takes seconds, so it is postponed no longer than this for the sake of the quorum.
    static constexpr int64_t RESTART_WAIT_MS = 30'000;

    const Parts parts_;
    Backoff retries_{RETRY_MS_MIN, RETRY_MS_MAX};
    std::optional<int64_t> downloaded_ms_;  // monotonic
};

}  // namespace belfry::cluster
