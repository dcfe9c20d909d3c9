#pragma once

#include "query/pxl/plan.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pixie {

/// The rows [begin, end) of a batch.
struct RowSlice {
    const table::Batch& batch;
    size_t begin = 0;
    size_t end = 0;
};

struct RunSummary {
    uint64_t rows_scanned = 0;
    uint64_t bytes_scanned = 0;
    uint64_t bytes_transferred = 0;  // from other nodes
    int64_t compilation_ns = 0;
    int64_t execution_ns = 0;
    std::optional<int64_t> complete_since_ns;  // none if no node captures
    bool reads_captured_rows = false;
    std::vector<std::string> truncated;  // names of tables
    std::vector<std::string> warnings;
    std::vector<std::string> incomplete;  // the nodes whose rows are missing
    bool misses_live_node = false;        // one of them is not known to be silent
    // Of the other nodes that capture, the one whose clock is furthest behind.
    std::string earliest_node;
    int64_t earliest_clock_ns = INT64_MAX;
};

/// A wire format for the result of one script. Each method returns the next bytes. The client receives `begin` first, then
/// the tables that are not streams one after another, then the streams, and last `summary` or `failure`. One thread at a time.
class ResultEncoder {
  public:
    virtual ~ResultEncoder() = default;
    /// Precedes `begin` if the client has asked for it. Only Pixie's API has such a message.
    [[nodiscard]] virtual std::string mutations(const std::vector<pxl::TracepointStatus>& /*states*/) { return {}; }
    /// `outputs` stays valid for all later calls, where `output` is an index in it.
    [[nodiscard]] virtual std::string begin(const std::vector<pxl::PlanOutput>& outputs) = 0;
    /// An empty slice is a heartbeat, and its batch may have no columns.
    [[nodiscard]] virtual std::string rows(size_t output, const RowSlice& slice) = 0;
    [[nodiscard]] virtual std::string end(size_t output, bool truncated) = 0;
    /// The nodes that a stream is missing have changed. Only NDJSON has such a message.
    [[nodiscard]] virtual std::string incomplete(const std::vector<std::string>& /*nodes*/) { return {}; }
    /// A stream may be missing rows.
    [[nodiscard]] virtual std::string warning(std::string_view /*text*/) { return {}; }
    [[nodiscard]] virtual std::string summary(const RunSummary& run) = 0;
    /// A stream has failed after its response began.
    [[nodiscard]] virtual std::string failure(const Error& error) = 0;
};

/// One JSON document. It cannot carry streams.
[[nodiscard]] std::unique_ptr<ResultEncoder> json_encoder();
[[nodiscard]] std::unique_ptr<ResultEncoder> ndjson_encoder();

}  // namespace belfry::pixie
