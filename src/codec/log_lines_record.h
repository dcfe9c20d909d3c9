#pragma once

#include "base/result.h"
#include "model/log_lines.h"
#include "model/pattern.h"
#include "model/retry_groups.h"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::codec {

// A record of topic `logs`, format 2 (format 1: codec/log_record.h):
//
//   u8 format = 2 | u8 coding (0 plain, 1 snappy) | tenant sized | lines
//   u8 format = 2 | u8 coding + 16 | tenant sized | mark sized | lines
//   u8 format = 2 | u8 2 | tenant sized | from i64 | to i64 | varint count x (u8 operator, name sized, value sized): a deletion
//   u8 format = 2 | u8 3 | the same | varint count x (u8 is negated, RE2 expression sized): a deletion with line filters
//   u8 format = 2 | u8 4 | the same, with a field name sized after each expression: a deletion with field filters too
//
//   lines   varint streams x (labels sized, varint lines)
//           varint names x (name sized)                         of metadata
//           for each line: zigzag time, minus that of the line before | varint bytes of its text | varint count
//             x (varint name, value sized)
//           the texts
//   mark    where the source of the lines goes on, in its own words: it is durable with them (ingest/logs/source_positions.h)
//   labels  as model::LabelsView has them; operators are those of model::Matcher

/// Of lines, when they are not compressed.
inline constexpr uint64_t LOG_LINES_BYTES_MAX = 256ULL << 20;

/// Selects the lines in which a regular expression is found, or is not found.
struct LogTextFilter {
    bool is_negated = false;
    std::string regex;
    model::Pattern pattern;  // compiled from `regex`
    std::string field = {};  // the metadata whose value is searched instead of the line's text
};
using LogTextFilters = std::vector<LogTextFilter>;
[[nodiscard]] bool matches_all(const LogTextFilters& filters,
                               std::string_view text,
                               std::span<const model::Label> metadata);

/// Removes the lines of all records before it in streams that match, in [from_ns, to_ns), if they pass all filters.
struct LogDeletion {
    model::Matchers streams;
    int64_t from_ns = 0;
    int64_t to_ns = 0;
    LogTextFilters filters = {};
};
[[nodiscard]] std::string encode_log_deletion(std::string_view tenant, const LogDeletion& deletion);
[[nodiscard]] std::string encode_log_lines(const model::LogLines& lines, std::string_view mark = {});
/// "" when the record has none or is none.
[[nodiscard]] std::string_view mark_of_log_record(std::string_view bytes);
/// "" unless it is a record of format 2.
[[nodiscard]] std::string_view tenant_of_log_record(std::string_view bytes);

/// What stands beside a live record (queue::Record::decoded), so that its consumers need not decode it.
struct DecodedLogs {
    std::shared_ptr<const model::LogLines> lines;  // without any for a deletion
    std::optional<LogDeletion> deletion;
    model::RetryGroups retry_groups = {};  // not part of the record
};
/// From the bytes of a record of either format; `corrupt` for what is none.
[[nodiscard]] Result<DecodedLogs> decode_log_record(std::string_view bytes);

}  // namespace belfry::codec
