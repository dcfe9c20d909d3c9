#include "insight/log_sample.h"

#include "base/hash.h"
#include "base/plural.h"
#include "insight/log_statement.h"

namespace belfry::insight {
namespace {

constexpr std::string_view LOG_SERVICE_LABEL = "service_name";
constexpr uint64_t LOG_LINE_OVERHEAD_BYTES = 64;  // the cost of a line beside its text
constexpr size_t LOG_BLOCKS_PER_WINDOW_MAX = 8;
constexpr double COUNTED_LOG_LINES_MAX = 10e6;  // per window, to find the errors among them

/// A stream's lines in one period, which is about one stored block.
struct LogBlock {
    model::LabelsView stream;
    PeriodNs period;
    double lines = 0;  // that are wanted
};
using LogBlocks = std::array<std::vector<LogBlock>, 2>;  // by window

double lines_in_blocks(const std::vector<LogBlock>& blocks) {
    double out = 0;
    for (const LogBlock& block : blocks)
        out += block.lines;
    return out;
}

/// Systematic sampling over time, with a probability proportional to the number of lines.
std::vector<LogBlock> choose_log_blocks(std::vector<LogBlock> blocks, size_t count) {
    if (blocks.size() <= count) return blocks;
    std::ranges::stable_sort(blocks, {}, [](const LogBlock& block) { return block.period.from_ns; });
    const double step = lines_in_blocks(blocks) / static_cast<double>(count);
    std::vector<LogBlock> out;
    double position = step / 2;
    for (const LogBlock& block : blocks) {
        position += block.lines;
        if (position >= step) out.push_back(block);
        position = std::fmod(position, step);
    }
    return out;
}

std::string_view log_line_label(const model::LogLine& line, std::string_view name) {
    const auto found = std::ranges::find(line.metadata, name, &model::Label::name);
    return found != line.metadata.end() ? found->value : line.stream.get(name);
}

/// All arguments outlive it.
class LogSampler {
  public:
    LogSampler(const CollectorInput& input,
               query::Context& context,
               LogReadLimits limits,
               std::vector<Omission>& omissions)
        : input_(input),
          context_(context),
          limits_(limits),
          omissions_(omissions),
          periods_{baseline_period(input.windows), incident_period(input.windows)} {}

    [[nodiscard]] Result<std::map<model::EntityRef, EntityLogs>> run() {
        TRY(list_streams(LOG_INCIDENT));
        if (streams_.empty()) {
            omit("There are no logs in the time range");
            return std::map<model::EntityRef, EntityLogs>();
        }
        TRY(list_streams(LOG_BASELINE));
        TRY(find_new_senders());
        const std::vector<Sender*> large = TRY(read_small_senders());
        if (!large.empty()) TRY(sample(large));
        std::map<model::EntityRef, EntityLogs> out;
        for (auto& [ref, sender] : senders_)
            out.emplace(ref, std::move(sender.logs));
        return out;
    }

  private:
    struct Sender {
        EntityLogs logs;
        std::set<std::string_view> names;  // the values of LOG_SERVICE_LABEL
        bool is_sampled = false;
        LogBlocks error_blocks;
        LogBlocks blocks;
    };

    void omit(std::string reason) { omissions_.push_back({"logs", std::move(reason)}); }

    [[nodiscard]] Status find_new_senders() {
        constexpr int64_t DAY_NS = 86'400'000'000'000;
        const auto lacks_baseline = [](const auto& one) {
            return one.second.logs.windows[LOG_BASELINE].stored_lines == 0;
        };
        if (std::ranges::none_of(senders_, lacks_baseline)) return {};
        const int64_t to_ns = periods_[LOG_BASELINE].from_ns;
        const auto earlier = TRY(input_.sources.logs.streams(context_, {std::max(to_ns, DAY_NS) - DAY_NS, to_ns}));
        std::set<std::string_view> known;
        for (const model::Labels& stream : earlier)
            known.insert(stream.get(LOG_SERVICE_LABEL));
        size_t count = 0;
        for (auto& one : senders_) {
            one.second.logs.is_new = lacks_baseline(one) && !known.contains(*one.second.names.begin());
            if (one.second.logs.is_new) ++count;
        }
        if (count > 0) omit(fmt::format("There are no earlier logs to compare with for {}", plural(count, "service")));
        return {};
    }

    [[nodiscard]] Status list_streams(size_t window) {
        const auto volumes =
            TRY(input_.sources.logs.volumes(context_, {periods_[window].from_ns, periods_[window].to_ns}));
        for (const query::LogVolume& volume : volumes) {
            auto& [labels, sender] = *streams_.try_emplace(volume.stream.bytes()).first;
            const model::LabelsView stream(labels);
            bytes_by_name_[stream.get(LOG_SERVICE_LABEL)] += volume.bytes + volume.lines * LOG_LINE_OVERHEAD_BYTES;
            const auto lines = static_cast<double>(std::max<uint64_t>(volume.lines, 1));
            stored_lines_[window] += lines;
            if (sender == nullptr) {
                const std::vector<model::EntityRef> refs = input_.entities.graph.resolve(model::identify(stream));
                if (refs.empty()) continue;
                sender = &senders_[refs.front()];
                sender->names.insert(stream.get(LOG_SERVICE_LABEL));
            }
            sender->logs.windows[window].stored_lines += lines;
        }
        return {};
    }

    void add(Sender& sender, size_t window, const model::LogLine& line) {
        constexpr int64_t SECOND_NS = 1'000'000'000;
        const auto kind =
            sender.logs.patterns.add(log_line_label(line, model::LEVEL_LABEL), log_statement_of(line.text, buffer_), 0);
        if (!kind) return;
        sender.logs.first_ns = std::min(sender.logs.first_ns, line.time_ns);
        const std::string_view trace_id = log_line_label(line, "trace_id");
        const uint64_t request = trace_id.empty()
                                     ? hash64(line.stream.bytes(), static_cast<uint64_t>(line.time_ns / SECOND_NS))
                                     : hash64(trace_id);
        sender.logs.windows[window].lines.push_back({line.time_ns, request, *kind, !trace_id.empty()});
    }

    /// Returns the others.
    [[nodiscard]] Result<std::vector<Sender*>> read_small_senders() {
        std::multimap<uint64_t, std::string_view> by_size;
        for (const auto& [name, bytes] : bytes_by_name_)
            by_size.emplace(bytes, name);
        model::Matchers small;
        std::set<std::string_view> large_names;
        uint64_t total_bytes = 0;
        for (const auto& [bytes, name] : by_size) {
            total_bytes += bytes;
            if (total_bytes <= limits_.whole_bytes) continue;
            large_names.insert(name);
            small.push_back(TRY(model::Matcher::make(model::Matcher::Op::not_equal, std::string(LOG_SERVICE_LABEL),
                                                     std::string(name))));
        }
        std::vector<Sender*> large;
        for (auto& [ref, sender] : senders_) {
            sender.is_sampled =
                std::ranges::any_of(sender.names, [&](std::string_view name) { return large_names.contains(name); });
            if (sender.is_sampled) large.push_back(&sender);
        }
        for (const size_t window : {LOG_BASELINE, LOG_INCIDENT})
            TRY(read_whole(window, small));
        return large;
    }

    [[nodiscard]] Status read_whole(size_t window, const model::Matchers& matchers) {
        auto stream = streams_.end();
        const model::LogScan scan{periods_[window].from_ns, periods_[window].to_ns, matchers};
        return input_.sources.logs.scan(context_, scan, model::LogOrder::any, [&](const model::LogLine& line) {
            if (stream == streams_.end() || stream->first != line.stream.bytes())
                stream = streams_.find(line.stream.bytes());
            if (stream != streams_.end() && stream->second != nullptr && !stream->second->is_sampled)
                add(*stream->second, window, line);
            return true;
        });
    }

    /// The share at the end of a window in which blocks are listed.
    [[nodiscard]] double listed_share(size_t window) const {
        return COUNTED_LOG_LINES_MAX / std::max(COUNTED_LOG_LINES_MAX, stored_lines_[window]);
    }

    /// Reads timestamps and levels, but no text.
    [[nodiscard]] Status list_blocks(size_t window) {
        const PeriodNs period = periods_[window];
        const auto skipped_ns =
            static_cast<int64_t>((1 - listed_share(window)) * static_cast<double>(period.length_ns()));
        const model::LogScan scan{
            .from_ns = period.from_ns + skipped_ns, .to_ns = period.to_ns, .with_text_bytes = false};
        model::LogColumns columns;
        return input_.sources.logs.measure(
            context_, scan, [&](const model::LogExtent& extent, const auto& read) -> Status {
                const auto stream = streams_.find(extent.stream.bytes());
                if (stream == streams_.end() || stream->second == nullptr || !stream->second->is_sampled) return {};
                TRY(read(columns));
                int64_t& first_ns = stream->second->logs.first_ns;
                first_ns = std::min(first_ns, skipped_ns > 0 ? period.from_ns : extent.begin_ns);
                const auto lines = static_cast<double>(extent.lines);
                const double errors =
                    is_error_log_level(extent.stream.get(model::LEVEL_LABEL))
                        ? lines
                        : static_cast<double>(std::ranges::count_if(
                              columns.levels, [](std::string_view level) { return is_error_log_level(level); }));
                const model::LabelsView labels(stream->first);
                const PeriodNs times{extent.begin_ns, extent.end_ns + 1};
                if (errors > 0) stream->second->error_blocks[window].push_back({labels, times, errors});
                if (errors < lines) stream->second->blocks[window].push_back({labels, times, lines - errors});
                return {};
            });
    }

    /// Errors are thinned evenly. Other lines are consecutive, so that their requests stay complete.
    [[nodiscard]] Status read_block(Sender& sender, size_t window, const LogBlock& block, bool of_errors) {
        model::LogScan scan{block.period.from_ns, block.period.to_ns};
        for (const model::Label& label : block.stream)
            scan.streams.push_back(TRY(
                model::Matcher::make(model::Matcher::Op::equal, std::string(label.name), std::string(label.value))));
        const size_t stride = of_errors ? static_cast<size_t>(block.lines) / limits_.lines_per_block + 1 : 1;
        size_t seen = 0;
        return input_.sources.logs.scan(context_, scan, model::LogOrder::any, [&](const model::LogLine& line) {
            if (is_error_log_level(log_line_label(line, model::LEVEL_LABEL)) != of_errors ||
                line.stream != block.stream)
                return true;
            if (hash64("line", ++seen) % stride == 0) add(sender, window, line);
            return seen < stride * limits_.lines_per_block;
        });
    }

    /// How much the rate of the blocks' lines changed. A drop of errors is a recovery.
    [[nodiscard]] double change_score(const LogBlocks& blocks, bool of_errors) const {
        const auto rate = [&](size_t window) {
            return Proportion{lines_in_blocks(blocks[window]),
                              listed_share(window) * static_cast<double>(periods_[window].length_ns())};
        };
        return rate_score(rate(LOG_BASELINE), rate(LOG_INCIDENT)) +
               (of_errors ? 0 : rate_score(rate(LOG_INCIDENT), rate(LOG_BASELINE)));
    }

    /// Reads up to `count` blocks per window, and returns how many it read.
    [[nodiscard]] Result<size_t> read_blocks(Sender& sender, size_t count, bool of_errors) {
        size_t out = 0;
        for (const size_t window : {LOG_BASELINE, LOG_INCIDENT}) {
            EntityLogs::Window& logs = sender.logs.windows[window];
            const std::vector<LogBlock>& blocks = (of_errors ? sender.error_blocks : sender.blocks)[window];
            const size_t size_before = logs.lines.size();
            for (const LogBlock& block : choose_log_blocks(blocks, count)) {
                TRY(read_block(sender, window, block, of_errors));
                ++out;
            }
            const double share =
                blocks.empty() ? 1 : static_cast<double>(logs.lines.size() - size_before) / lines_in_blocks(blocks);
            (of_errors ? logs.error_coverage : logs.other_coverage) = share * listed_share(window);
        }
        return out;
    }

    /// Senders whose volume changed most get the most blocks. Returns the number of senders that get none.
    [[nodiscard]] Result<size_t> read_stratum(const std::vector<Sender*>& senders, bool of_errors) {
        constexpr size_t BUDGET_DIVISOR = 12;  // two windows take a sixth of the remaining blocks
        std::multimap<double, Sender*, std::greater<>> by_change;
        for (Sender* sender : senders)
            if (const LogBlocks& blocks = of_errors ? sender->error_blocks : sender->blocks;
                !blocks[LOG_INCIDENT].empty())
                by_change.emplace(change_score(blocks, of_errors), sender);
        size_t budget = of_errors ? limits_.error_blocks : limits_.other_blocks;
        size_t skipped = by_change.size();
        for (auto next = by_change.begin(); next != by_change.end() && budget > 0; ++next, --skipped) {
            const size_t count = std::clamp<size_t>(budget / BUDGET_DIVISOR, 1, LOG_BLOCKS_PER_WINDOW_MAX);
            const size_t used = TRY(read_blocks(*next->second, count, of_errors));
            budget -= std::min(budget, used);
        }
        return skipped;
    }

    [[nodiscard]] Status sample(const std::vector<Sender*>& senders) {
        for (const size_t window : {LOG_BASELINE, LOG_INCIDENT})
            TRY(list_blocks(window));
        const size_t without_errors = TRY(read_stratum(senders, true));
        const size_t without_others = TRY(read_stratum(senders, false));
        std::string reason = fmt::format("The logs of {} were sampled", plural(senders.size(), "high-volume service"));
        if (std::min(listed_share(LOG_BASELINE), listed_share(LOG_INCIDENT)) < 1)
            reason += fmt::format(" from the last {:.0f} million lines of each window", COUNTED_LOG_LINES_MAX / 1e6);
        if (without_errors + without_others > 0)
            reason += fmt::format(
                ". Where the volume changed least, lines were only counted: errors in {}, other levels in {}",
                plural(without_errors, "service"), without_others);
        omit(std::move(reason));
        return {};
    }

    const CollectorInput& input_;
    query::Context& context_;
    const LogReadLimits limits_;
    std::vector<Omission>& omissions_;
    const std::array<PeriodNs, 2> periods_;
    std::array<double, 2> stored_lines_{};
    std::map<model::EntityRef, Sender> senders_;
    std::map<std::string, Sender*, std::less<>> streams_;  // by labels; null if they name no entity
    std::map<std::string_view, uint64_t> bytes_by_name_;
    std::string buffer_;
};

}  // namespace

Result<std::map<model::EntityRef, EntityLogs>> read_log_sample(const CollectorInput& input,
                                                               query::Context& context,
                                                               LogReadLimits limits,
                                                               std::vector<Omission>& omissions) {
    return LogSampler(input, context, limits, omissions).run();
}

}  // namespace belfry::insight
