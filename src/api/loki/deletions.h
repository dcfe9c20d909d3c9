#pragma once

#include "base/clock.h"
#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "codec/log_lines_record.h"
#include "http/router.h"

#include <functional>
#include <string_view>

namespace belfry::api {

/// What deletes lines; all outlive the router.
struct LogDeletionParts {
    const Clock& clock;
    const catalog::Catalog& catalog;
    catalog::Changes& changes;
    std::function<Result<std::vector<model::Labels>>(std::string_view tenant, const model::LogScan& scan)> streams;
    /// Returns when no query sees the lines any more.
    std::function<Status(std::string_view tenant, const codec::LogDeletion& deletion)> erase;
};

/// /loki/api/v1/delete. Lines are gone when the request is answered, so that none can be withdrawn; the newest are listed.
void add_log_deletion_routes(http::Router& router, const LogDeletionParts& parts);

}  // namespace belfry::api
