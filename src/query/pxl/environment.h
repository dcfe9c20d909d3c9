#pragma once

#include "query/pxl/source.h"
#include "query/pxl/tracer.h"
#include "table/metadata.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace belfry::pxl {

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
