#pragma once

#include "query/log_source.h"
#include "query/logql/line_counts.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::logql {

/// The labels `names` (sorted) of a line, from its stream, its level and the group that a predicate gave it.
[[nodiscard]] std::string series_labels(std::span<const std::string> names,
                                        model::LabelsView stream,
                                        std::string_view level,
                                        std::string_view group);

/// Counts lines that a source gives in numbers, without looking at them: by labels of their stream, by their level, and by what
/// a predicate tells them apart.
class ColumnCounter {
  public:
    struct Wanted {
        std::vector<std::string> labels;  // of the series, sorted
        std::vector<std::string> levels;  // all of which a line has that is counted
        bool with_bytes = false;
        bool with_groups = false;  // a predicate gives some
    };
    /// All outlive this.
    ColumnCounter(const query::Windows& windows, Wanted wanted, LineCounts& counts);

    [[nodiscard]] bool with_levels() const { return by_level_ || !wanted_.levels.empty(); }
    [[nodiscard]] Status add(const model::LogExtent& extent, const query::LogSource::ReadColumns& read);

  private:
    /// Lines of one level and group.
    struct Slot {
        uint64_t lines = 0;
        uint64_t bytes = 0;
        std::optional<std::string> labels;
    };
    [[nodiscard]] Status add_rows(model::LabelsView stream, size_t begin, size_t end, int64_t time_ms);
    [[nodiscard]] size_t level_number(std::string_view level);
    [[nodiscard]] bool is_wanted(std::string_view level) const;
    [[nodiscard]] uint64_t bytes_of(size_t begin, size_t end) const;
    [[nodiscard]] int64_t next_edge_ms(int64_t time_ms) const;

    const query::Windows& windows_;
    const Wanted wanted_;
    const bool by_level_;
    LineCounts& counts_;
    std::optional<std::string> stream_;  // labels of the last one
    std::string stream_labels_;          // that its series have
    model::LogColumns columns_;
    std::vector<std::string_view> levels_;  // in columns_
    std::vector<Slot> slots_;               // by level and group
    std::vector<size_t> touched_;           // slots with lines
};

}  // namespace belfry::logql
