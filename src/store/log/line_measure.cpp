#include "base/scope_exit.h"
#include "store/log/line_scan.h"

// Lines in numbers. Parts that have to be read for it are read in rounds, those of a round on several threads at once.

namespace belfry::store {
namespace {

constexpr uint64_t ROW_BYTES = 52;    // of a line in model::LogColumns
constexpr uint64_t LABEL_BYTES = 64;  // of a group label besides its text: the string, and its allocation or map node

/// Collects the labels of the groups that the lines of one part belong to, and charges them while they grow.
class GroupNumbers {
  public:
    /// `known`: the groups that verdicts refer to, which include those of earlier blocks. All arguments outlive this.
    GroupNumbers(std::span<const std::string> known,
                 HeldMemory& label_memory,
                 const ReadContext& context,
                 const LogStore::Meter& meter)
        : known_(known),
          known_numbers_(known.size(), NONE),
          label_memory_(label_memory),
          index_memory_(context),
          meter_(meter) {}

    [[nodiscard]] uint32_t of(const std::string& group) {
        if (last_ < labels_.size() && labels_[last_] == group) return last_;
        for (size_t i = numbers_.size(); i < labels_.size(); ++i)
            numbers_.emplace(labels_[i], static_cast<uint32_t>(i));
        const auto [found, is_new] = numbers_.try_emplace(group, static_cast<uint32_t>(labels_.size()));
        if (is_new) add(group);
        return last_ = found->second;
    }
    [[nodiscard]] uint32_t of_known(uint32_t group) {
        if (known_.empty()) return group;
        uint32_t& number = known_numbers_[group];
        if (number == NONE) number = numbers_.empty() ? add(known_[group]) : of(known_[group]);
        return number;
    }
    /// Call before each line that the predicate has to parse. Also lets the meter cancel the scan.
    [[nodiscard]] Status charge_periodically() {
        if (++lines_ % LINES_PER_CHECK != 0 && bytes_ < checked_bytes_ + BYTES_PER_CHECK) return {};
        checked_bytes_ = bytes_;
        TRY(label_memory_.grow_to(bytes_));
        TRY(index_memory_.grow_to(bytes_));
        return meter_ ? meter_(0, 0) : Status();
    }
    [[nodiscard]] Result<std::vector<std::string>> take_labels() {
        TRY(label_memory_.grow_to(bytes_));
        return std::move(labels_);
    }

  private:
    static constexpr uint32_t NONE = ~0U;
    static constexpr size_t LINES_PER_CHECK = 128;
    static constexpr uint64_t BYTES_PER_CHECK = 256 << 10;

    uint32_t add(const std::string& group) {
        bytes_ += LABEL_BYTES + group.size();
        labels_.push_back(group);
        return static_cast<uint32_t>(labels_.size() - 1);
    }

    const std::span<const std::string> known_;
    std::vector<uint32_t> known_numbers_;
    HeldMemory& label_memory_;
    HeldMemory index_memory_;  // `numbers_` holds a copy of each label
    const LogStore::Meter& meter_;
    std::vector<std::string> labels_;
    std::unordered_map<std::string, uint32_t> numbers_;
    uint64_t bytes_ = 0;
    uint64_t checked_bytes_ = 0;
    size_t lines_ = 0;
    uint32_t last_ = 0;
};

}  // namespace

Status LineScan::read_columns(const Part& part, size_t lane, PartColumns& result) const {
    const Status read = read_block(part, lane, result);
    if (read) return {};
    result.columns = {};
    return skip(part, read.error());
}

Status LineScan::read_block(const Part& part, size_t lane, PartColumns& result) const {
    const std::string_view bytes = TRY(bytes_of(part));
    if (bytes.empty()) return read_columns(part, part.pieces, result);
    if (scan_.predicate != nullptr || !part.erased.empty())
        TRY(read_filtered(part, bytes, lane, result));
    else
        TRY(read_line_columns(bytes, scan_, result.columns).context("{}", name_of(part)));
    return meter_ ? meter_(part.lines, bytes.size()) : Status();
}

// Only what cannot be said by parts is put together.
Status LineScan::read_filtered(const Part& part, std::string_view bytes, size_t lane, PartColumns& result) const {
    const std::vector<Verdict> verdicts = TRY(evaluate(part, bytes, lane));
    const bool has_groups = scan_.predicate != nullptr && by_parts_[lane];
    model::LogColumns& out = result.columns;
    out = {};
    if (std::all_of(verdicts.begin(), verdicts.end(), is_unwanted)) return {};
    const std::span<const std::string> groups = has_groups ? by_parts_[lane]->groups() : std::span<std::string>();
    const Verdict first = verdicts.front();
    if (first.kind == Verdict::wanted && !scan_.with_samples && part.erased.empty() &&
        std::count(verdicts.begin(), verdicts.end(), first) == std::ssize(verdicts)) {
        TRY(read_line_columns(bytes, scan_, out).context("{}", name_of(part)));
        out.groups.assign(out.times_ns.size(), 0);
        out.group_labels = {groups[first.group]};
        return {};
    }
    model::LogScan all;
    all.with_levels = scan_.with_levels;
    all.with_text_bytes = scan_.with_text_bytes;
    TRY(read_line_columns(bytes, all, out).context("{}", name_of(part)));
    const bool needs_texts =
        !scan_.contained.empty() || !part.erased.empty() ||
        std::any_of(verdicts.begin(), verdicts.end(), [](const Verdict& one) { return one.kind == Verdict::unknown; });
    model::LogLines lines;
    if (needs_texts) TRY(read_line_block(bytes, lines, selection_of(verdicts)).context("{}", name_of(part)));
    const int64_t from_ns = std::max(scan_.from_ns, kept_from_(part.stream));
    GroupNumbers numbers(groups, result.label_memory, context_, meter_);
    std::vector<uint32_t> kept_groups;
    std::vector<uint8_t> kept(verdicts.size());
    std::vector<model::LogSample> samples;
    model::LinePredicate::Reading reading;
    kept_groups.reserve(verdicts.size());
    if (scan_.with_samples) samples.reserve(verdicts.size());
    for (size_t i = 0; i < verdicts.size(); ++i) {
        if (is_unwanted(verdicts[i])) continue;
        const Verdict& verdict = verdicts[i];
        reading.sample = {verdict.value, verdict.series};
        if (needs_texts && !is_wanted(part, lines, lines.lines[i], from_ns)) continue;
        if (verdict.kind == Verdict::unknown) {
            const model::LogLines::Line& line = lines.lines[i];
            TRY(numbers.charge_periodically());
            if (!TRY(scan_.predicate->wants({part.stream, line.time_ns, line.text, lines.metadata_of(line)}, reading)))
                continue;
        }
        kept[i] = 1;
        kept_groups.push_back(verdict.kind == Verdict::unknown ? numbers.of(reading.group)
                                                               : numbers.of_known(verdict.group));
        if (scan_.with_samples) samples.push_back(reading.sample);
    }
    keep_rows(kept, out);
    out.groups = std::move(kept_groups);
    out.samples = std::move(samples);
    out.group_labels = TRY(numbers.take_labels());
    return {};
}

Status LineScan::read_columns(const Part& part, std::span<const LogEpoch::Piece> pieces, PartColumns& result) const {
    struct Row {
        int64_t time_ns;
        int64_t text_bytes;
        std::string_view level;
        uint32_t group;
        model::LogSample sample;
    };
    const int64_t from_ns = std::max(scan_.from_ns, kept_from_(part.stream));
    std::vector<Row> rows;
    GroupNumbers numbers({}, result.label_memory, context_, meter_);
    model::LinePredicate::Reading reading;
    for (const LogEpoch::Piece& piece : pieces)
        for (const model::LogLines::Line& line : piece.lines()) {
            if (!is_wanted(part, *piece.request, line, from_ns)) continue;
            if (scan_.predicate != nullptr) TRY(numbers.charge_periodically());
            const bool is_accepted =
                scan_.predicate == nullptr ||
                TRY(scan_.predicate->wants({part.stream, line.time_ns, line.text, piece.request->metadata_of(line)},
                                           reading));
            if (!is_accepted) continue;
            const uint32_t number = scan_.predicate == nullptr ? 0 : numbers.of(reading.group);
            Row& row = rows.emplace_back(
                Row{line.time_ns, static_cast<int64_t>(line.text.size()), {}, number, reading.sample});
            if (!scan_.with_levels) continue;
            for (const model::Label& label : piece.request->metadata_of(line))
                if (label.name == model::LEVEL_LABEL) row.level = label.value;
        }
    const auto is_earlier = [](const Row& a, const Row& b) { return a.time_ns < b.time_ns; };
    if (!std::is_sorted(rows.begin(), rows.end(), is_earlier)) std::stable_sort(rows.begin(), rows.end(), is_earlier);
    model::LogColumns& out = result.columns;
    out = {};
    for (const Row& row : rows) {
        out.times_ns.push_back(row.time_ns);
        out.text_bytes.push_back(row.text_bytes);
        out.levels.push_back(row.level);
        if (scan_.predicate != nullptr) out.groups.push_back(row.group);
        if (scan_.with_samples) out.samples.push_back(row.sample);
    }
    out.group_labels = TRY(numbers.take_labels());
    return {};
}

Status LineScan::measure_periods(const Part& part,
                                 std::span<const LinePeriod> periods,
                                 const LogStore::VisitExtent& visit) const {
    PartColumns read(context_);  // at most once
    const model::LogColumns& all = read.columns;
    for (const LinePeriod& period : periods) {
        const model::LogExtent extent{part.stream, period.begin_ns, period.end_ns, period.lines, 0};
        TRY(visit(extent, [&](model::LogColumns& out) -> Status {
            if (all.times_ns.empty()) TRY(read_columns(part, 0, read));
            out = {};
            const auto begin = std::lower_bound(all.times_ns.begin(), all.times_ns.end(), period.begin_ns);
            out.times_ns.assign(begin, std::upper_bound(begin, all.times_ns.end(), period.end_ns));
            return {};
        }));
    }
    return {};
}

bool LineScan::is_known(const Part& part) const {
    if (scan_.with_levels && !scan_.with_text_bytes) return false;  // an extent does not count lines by level
    return part.summary != nullptr && part.begin_ns >= std::max(scan_.from_ns, kept_from_(part.stream)) &&
           part.end_ns < scan_.to_ns && part.erased.empty() && scan_.contained.empty() && scan_.predicate == nullptr;
}

Status LineScan::read_round(std::span<const Part> parts, std::deque<PartColumns>& out) {
    std::vector<size_t> unknown;
    for (size_t i = 0; i < parts.size(); ++i)
        if (!is_known(parts[i])) unknown.push_back(i);
    return context_.try_each(unknown.size(), [&](size_t i, size_t lane) {
        downloads_->at(static_cast<size_t>(&parts[unknown[i]] - parts_.data()));
        return read_columns(parts[unknown[i]], lane, out[unknown[i]]);
    });
}

uint64_t LineScan::predicate_bytes() const {
    uint64_t bytes = 0;
    for (const auto& predicate : by_parts_)
        for (const std::string& group : predicate ? predicate->groups() : std::span<const std::string>())
            bytes += 2 * (LABEL_BYTES + group.size());  // in a list and in an index
    return bytes;
}

Status LineScan::measure(const LogStore::VisitExtent& visit) {
    TRY(find_parts());
    // A block that is known from its summary is read only if the caller needs finer times, and then so are most of the others.
    const auto touch_if_needed = [this](size_t i) {
        return !is_known(parts_[i]) || is_known(parts_[downloads_->position()]) ? touch(parts_[i]) : Status();
    };
    kv::Prefetcher downloads(parts_.size(), touch_if_needed, kv::Prefetcher::WINDOW_MAX);
    downloads_ = &downloads;
    const ScopeExit forget([this] { downloads_ = nullptr; });
    std::deque<PartColumns> read;  // reused by all rounds
    for (size_t begin = 0, end = 0; begin < parts_.size(); begin = end) {
        uint64_t row_bytes = 0;
        uint64_t label_bytes = 0;  // only sizes the round; labels are charged as they are built
        for (; end < parts_.size() && end - begin < context_.lanes() * LANE_BLOCKS_MAX &&
               row_bytes + label_bytes <= context_.buffer_bytes_max();
             ++end) {
            const Part& part = parts_[end];
            if (read.size() == end - begin) read.emplace_back(context_);
            if (is_known(part)) continue;
            uint64_t lines = part.lines;
            for (const LogEpoch::Piece& piece : part.pieces)
                lines += piece.lines().size();
            row_bytes += lines * ROW_BYTES;
            // the labels of a group can repeat its whole line
            if (scan_.predicate != nullptr) label_bytes += lines * LABEL_BYTES + part.text_bytes;
        }
        const uint64_t bytes = parts_.size() * sizeof(Part) + row_bytes;
        TRY(memory_.grow_to(bytes));
        const auto round = std::span<const Part>(parts_).subspan(begin, end - begin);
        TRY(read_round(round, read));
        TRY(memory_.grow_to(bytes + predicate_bytes()));
        for (size_t i = 0; i < round.size(); ++i) {
            downloads.at(begin + i);
            TRY(is_known(round[i]) ? measure_known(round[i], visit) : measure_read(round[i], read[i].columns, visit));
        }
    }
    return {};
}

Status LineScan::measure_known(const Part& part, const LogStore::VisitExtent& visit) const {
    const bool only_times = !scan_.with_text_bytes && !scan_.with_levels;
    const std::vector<LinePeriod> periods = only_times ? periods_of(*part.summary) : std::vector<LinePeriod>();
    if (!periods.empty()) return measure_periods(part, periods, visit);
    return visit({part.stream, part.begin_ns, part.end_ns, part.lines, part.text_bytes}, [&](model::LogColumns& out) {
        PartColumns read(context_);
        std::swap(read.columns, out);  // reuses its buffers
        Status status = read_columns(part, 0, read);
        std::swap(read.columns, out);
        return status;
    });
}

// What lies only partly in the range is cut, so that who is told of an extent may count on it.
Status LineScan::measure_read(const Part& part, model::LogColumns& columns, const LogStore::VisitExtent& visit) const {
    const int64_t from_ns = std::max(scan_.from_ns, kept_from_(part.stream));
    const auto begin = std::lower_bound(columns.times_ns.begin(), columns.times_ns.end(), from_ns);
    const auto end = std::lower_bound(begin, columns.times_ns.end(), scan_.to_ns);
    if (begin == end) return {};
    const auto first = begin - columns.times_ns.begin();
    const auto last = end - columns.times_ns.begin();
    const auto keep = [&](auto& column) {
        if (std::ssize(column) > last - first) column = {column.begin() + first, column.begin() + last};
    };
    keep(columns.text_bytes);
    keep(columns.levels);
    keep(columns.groups);
    keep(columns.samples);
    keep(columns.times_ns);
    model::LogExtent extent{part.stream, columns.times_ns.front(), columns.times_ns.back(), columns.times_ns.size(), 0};
    for (const int64_t bytes : columns.text_bytes)
        extent.text_bytes += static_cast<uint64_t>(bytes);
    return visit(extent, [&](model::LogColumns& out) {
        out = columns;
        return Status();
    });
}

}  // namespace belfry::store
