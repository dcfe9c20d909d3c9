#pragma once

#include "query/pxl/source.h"
#include "query/pxl/tracer.h"
#include "table/metadata.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace belfry::pxl {

/// A row of `px.GetAgentStatus()`.
struct AgentStatus {
    table::Uint128 id;
    uint32_t asid = 0;
    std::string name;
    std::string address;
    std::string site;
    std::string version;
    bool is_healthy = true;
    int64_t started_ns = 0;
    int64_t heartbeat_age_ns = 0;
    uint64_t backlog_records = 0;
    std::string probes;  // a JSON array
};

/// The time range [from_ns, to_ns) of one run of a scheduled script.
struct RunWindow {
    int64_t from_ns = 0;
    int64_t to_ns = 0;
};

/// What one run of a script can see and do.
struct Environment {
    std::vector<std::shared_ptr<const TableSource>> tables;
    std::shared_ptr<const table::Metadata> metadata;  // never null
    int64_t now_ns = 0;
    int64_t started_ns = 0;  // when the server started
    bool may_export = false;
    bool may_trace = false;
    bool exports_disabled = false;      // by the request, whatever the permissions
    bool arguments_restricted = false;  // command lines show only the process name
    Tracer* tracer = nullptr;           // null without capture or the permission pxl-trace; outlives the run
    std::function<void(const TracepointStatus&)> on_mutation;  // the script has deployed or deleted a tracepoint
    bool is_distributed = false;                               // other nodes hold captured rows, too
    std::function<Result<std::vector<AgentStatus>>()> agents;  // the registered agents; may be null
    std::optional<RunWindow> window;                           // `px.plugin`

    /// `tables`, and the tables of the running tracepoints.
    [[nodiscard]] std::vector<std::shared_ptr<const TableSource>> all_tables() const {
        auto all = tables;
        if (tracer != nullptr)
            for (auto& source : tracer->tables())
                all.push_back(std::move(source));
        return all;
    }
};

}  // namespace belfry::pxl
