#pragma once

#include "query/pxl/source.h"
#include "table/metadata.h"

#include <cstdint>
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
};

}  // namespace belfry::pxl
