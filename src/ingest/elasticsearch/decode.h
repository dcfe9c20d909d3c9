#pragma once

#include "ingest/logs/line_builder.h"
#include "ingest/logs/record.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest::elasticsearch {

// The body of Elasticsearch's _bulk: an action and, below it, its record.
//
//   {"create": {"_index": "logs"}}     or "index"; "delete" has no record, "update" one that is none of ours
//   {"@timestamp": "2026-12-23T10:00:00Z", "message": "..."}

/// Holds the index that the client named. It is not a stream label, because index names often contain the date.
inline constexpr std::string_view INDEX_FIELD = "_index";

/// What became of an action, as the answer tells it.
struct Item {
    std::string action;  // "create"
    std::string index;
    int status = 201;
    std::string reason = {};  // of a refusal
};

/// Adds the records to `to` and gives an item for each action. A corrupt or missing action counts as "create".
/// `invalid` when the body has no action at all, or when an action names a pipeline: shippers drop a rejected document, but
/// keep a rejected request. `part` is that of `LineBuilder::detect_retries`.
[[nodiscard]] Result<std::vector<Item>> decode_bulk(
    std::string_view body, std::string_view index, const RecordFields& fields, LineBuilder& to, uint64_t part = 0);

}  // namespace belfry::ingest::elasticsearch
