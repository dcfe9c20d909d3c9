#pragma once

#include "model/log_lines.h"
#include "store/log/line_block.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

namespace belfry::store {

/// The wanted lines of a block, or of a stream in the head, in the order in which a scan gives them. One thread.
struct OpenLines {
    /// The first line of a block that a window does not hold.
    struct Rest {
        uint32_t index = 0;  // in the block
        int64_t time_ns = 0;
    };

    model::LogLines block;  // empty if the lines are in requests that the head holds
    std::vector<LineBlockWriter::Line> lines;
    size_t next = 0;

    [[nodiscard]] bool has_next() const { return next < lines.size(); }
    [[nodiscard]] int64_t next_ns() const { return lines[next].line->time_ns; }
    /// Does not change once the lines are filled in.
    [[nodiscard]] uint64_t memory_bytes() const;

    /// A copy of the next lines of a block: at least one, and more while they fit. Sets `rest` if some are left out.
    [[nodiscard]] std::unique_ptr<OpenLines> window(uint64_t bytes_max, std::optional<Rest>& rest) const;
    /// In a block that was decoded again, skips the lines that earlier windows held.
    void skip_to(const Rest& rest, bool newest_first);

  private:
    [[nodiscard]] uint32_t index_of(size_t line) const;

    std::vector<uint32_t> indexes_;  // of a window: where each line is in the whole block
};

}  // namespace belfry::store
