#pragma once

#include "query/pxl/source.h"

#include <memory>
#include <string>
#include <vector>

namespace belfry::pxl {

struct TracepointSpec {
    std::string name;
    std::string table;
    std::string program;  // in the bpftrace language
    int64_t ttl_ns = 0;
};

/// The numbers are those of Pixie's API.
enum class TracepointState : uint8_t { running = 2, failed = 3, terminated = 4 };

struct TracepointStatus {
    table::Uint128 id;
    std::string name;
    TracepointState state = TracepointState::running;
    std::string message;  // why it has failed, or what it misses
    std::string table;
};

/// Deploys the tracepoints of `pxtrace`. Any thread.
class Tracer {
  public:
    virtual ~Tracer() = default;
    /// Returns when the tracepoint runs or has failed. The same program again only renews the TTL. An error means that
    /// the specification is invalid, and changes nothing.
    [[nodiscard]] virtual Result<TracepointStatus> upsert(const TracepointSpec& spec) = 0;
    [[nodiscard]] virtual Result<TracepointStatus> remove(std::string_view name) = 0;
    [[nodiscard]] virtual std::vector<TracepointStatus> statuses() const = 0;
    /// Of the running tracepoints.
    [[nodiscard]] virtual std::vector<std::shared_ptr<const TableSource>> tables() const = 0;
    /// As from `uname -r`.
    [[nodiscard]] virtual std::string kernel_release() const = 0;
};

}  // namespace belfry::pxl
