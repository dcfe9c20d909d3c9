#pragma once

#include "codec/log_lines_record.h"
#include "queue/queue.h"

#include <cstdint>
#include <map>
#include <mutex>
#include <string_view>
#include <vector>

namespace belfry::loki {

/// The deletions in the WAL, for readers of its log records, which keep deleted lines until they are truncated. Each record is
/// examined once. Any thread.
class DeletedLines {
  public:
    /// `queue` outlives this.
    explicit DeletedLines(const queue::Queue& queue) : queue_(queue) {}

    /// The tenant's deletions that apply to the record at `offset`.
    [[nodiscard]] Result<std::vector<codec::LogDeletion>> after(std::string_view tenant, uint64_t offset);
    [[nodiscard]] static bool covers(const std::vector<codec::LogDeletion>& deletions,
                                     model::LabelsView stream,
                                     const model::LogLines& lines,
                                     const model::LogLines::Line& line);

  private:
    [[nodiscard]] Status examine(uint64_t from, uint64_t to);

    const queue::Queue& queue_;
    std::mutex mutex_;   // one reader of the WAL at a time; guards what follows
    uint64_t from_ = 0;  // [from_, to_) was examined
    uint64_t to_ = 0;
    std::map<uint64_t, codec::DecodedLogs> deletions_;  // by offset
};

}  // namespace belfry::loki
