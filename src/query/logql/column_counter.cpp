#include "query/logql/column_counter.h"

#include "base/bytes.h"

namespace belfry::logql {

ColumnCounter::ColumnCounter(const query::Windows& windows, Wanted wanted, LineCounts& counts)
    : windows_(windows),
      wanted_(std::move(wanted)),
      by_level_(std::find(wanted_.labels.begin(), wanted_.labels.end(), model::LEVEL_LABEL) != wanted_.labels.end()),
      counts_(counts) {}

Status ColumnCounter::add(const model::LogExtent& extent, const query::LogSource::ReadColumns& read) {
    if (stream_ != extent.stream.bytes()) {
        stream_ = extent.stream.bytes();
        stream_labels_ = series_labels(wanted_.labels, extent.stream, {}, {});
    }
    const int64_t first_ms = time_ms_of(extent.begin_ns);
    const int64_t last_ms = time_ms_of(extent.end_ns);
    const query::Steps first = query::steps_of(windows_, first_ms);
    const query::Steps last = query::steps_of(windows_, last_ms);
    const bool are_alike = !with_levels() && !wanted_.with_groups;
    if (are_alike && first.first == last.first && first.end == last.end && first.first < first.end)
        return counts_.add(stream_labels_, first_ms, extent.lines, extent.text_bytes);
    TRY(read(columns_));
    levels_.clear();
    slots_.clear();
    const std::vector<int64_t>& times = columns_.times_ns;
    for (size_t begin = 0; begin < times.size();) {
        const int64_t time_ms = time_ms_of(times[begin]);
        // up to the next time at which a window begins or ends, all lines are in the same windows
        const int64_t edge_ns = next_edge_ms(time_ms) * MS_NS;
        const auto end = static_cast<size_t>(
            std::upper_bound(times.begin() + static_cast<std::ptrdiff_t>(begin + 1), times.end(), edge_ns) -
            times.begin());
        TRY(are_alike ? counts_.add(stream_labels_, time_ms, end - begin, bytes_of(begin, end))
                      : add_rows(extent.stream, begin, end, time_ms));
        begin = end;
    }
    return {};
}

/// Rows of `columns_` that are in the same windows.
Status ColumnCounter::add_rows(model::LabelsView stream, size_t begin, size_t end, int64_t time_ms) {
    const size_t groups = std::max<size_t>(columns_.group_labels.size(), 1);
    for (size_t i = begin; i < end; ++i) {
        const size_t level = with_levels() ? level_number(columns_.levels[i]) : 0;
        const size_t number = level * groups + (columns_.groups.empty() ? 0 : columns_.groups[i]);
        if (number >= slots_.size()) slots_.resize((level + 1) * groups);
        Slot& slot = slots_[number];
        if (slot.lines++ == 0) touched_.push_back(number);
        slot.bytes += bytes_of(i, i + 1);
    }
    for (const size_t number : touched_) {
        Slot& slot = slots_[number];
        const std::string_view level = with_levels() ? levels_[number / groups] : std::string_view();
        if (is_wanted(level)) {
            if (!slot.labels) {
                const bool has_group = !columns_.group_labels.empty();
                slot.labels = series_labels(wanted_.labels, stream, level,
                                            has_group ? columns_.group_labels[number % groups] : "");
            }
            TRY(counts_.add(*slot.labels, time_ms, slot.lines, slot.bytes));
        }
        slot.lines = slot.bytes = 0;
    }
    touched_.clear();
    return {};
}

size_t ColumnCounter::level_number(std::string_view level) {
    const auto number = static_cast<size_t>(std::find(levels_.begin(), levels_.end(), level) - levels_.begin());
    if (number == levels_.size()) levels_.push_back(level);
    return number;
}

bool ColumnCounter::is_wanted(std::string_view level) const {
    return std::all_of(wanted_.levels.begin(), wanted_.levels.end(),
                       [&](const std::string& wanted) { return wanted == level; });
}

uint64_t ColumnCounter::bytes_of(size_t begin, size_t end) const {
    uint64_t out = 0;
    for (size_t i = begin; i < end && wanted_.with_bytes; ++i)
        out += static_cast<uint64_t>(columns_.text_bytes[i]);
    return out;
}

/// The first time from `time_ms` on that is the end of a window or the one before its beginning.
int64_t ColumnCounter::next_edge_ms(int64_t time_ms) const {
    if (time_ms > windows_.end_ms(windows_.grid.count - 1)) return INT64_MAX / MS_NS;
    const query::Steps steps = query::steps_of(windows_, time_ms);
    const int64_t end_ms = windows_.end_ms(steps.first);
    return steps.end < windows_.grid.count ? std::min(end_ms, windows_.start_ms(steps.end)) : end_ms;
}

// What is known of the line itself comes first.
std::string series_labels(std::span<const std::string> names,
                          model::LabelsView stream,
                          std::string_view level,
                          std::string_view group) {
    std::string out;
    for (const std::string& name : names) {
        std::string_view value = stream.get(name);
        if (value.empty() && name == model::LEVEL_LABEL) value = level;
        bool has_label = !value.empty();
        for (const model::Label& label : model::LabelsView(group)) {
            if (label.name != name) continue;
            value = label.value;
            has_label = true;
        }
        if (!has_label) continue;
        put_sized(out, name);
        put_sized(out, value);
    }
    return out;
}

}  // namespace belfry::logql
