#include "ingest/logs/line_counts.h"

#include "base/log.h"
#include "ingest/logs/stats.h"

namespace belfry::ingest {
namespace {

constexpr std::string_view ERRORS = "log.error";
constexpr std::string_view WARNINGS = "log.warn";
constexpr int64_t MS_NS = 1'000'000;
constexpr std::string_view UNKNOWN = "unknown_service";

LogLimiter write_log;

/// The metric that counts lines of this level; "" for none.
std::string_view metric_of(std::string_view level) {
    if (level == "error" || level == "fatal") return ERRORS;
    return level == "warn" ? WARNINGS : std::string_view();
}

std::string labels_of(std::string_view metric, model::LabelsView source) {
    model::LabelsBuilder out(source);
    const auto rename = [&](std::string_view dimension, std::initializer_list<std::string_view> names) {
        for (const std::string_view name : names) {
            if (out.get(dimension).empty()) out.set(dimension, source.get(name));
            out.erase(name);
        }
    };
    rename("component", {"service_name"});
    if (out.get("component") == UNKNOWN) out.erase("component");
    rename("hostname", {"host_name", "host"});
    out.set(model::METRIC_NAME, metric);
    return out.build().bytes();
}

}  // namespace

int64_t LineCounts::UsedTimes::next_free(int64_t time_ms) const {
    const auto after = ranges.upper_bound(time_ms);
    return after == ranges.begin() ? time_ms : std::max(time_ms, std::prev(after)->second);
}

void LineCounts::UsedTimes::add(int64_t time_ms) {
    int64_t to_ms = time_ms + 1;
    if (const auto next = ranges.extract(to_ms)) to_ms = next.mapped();
    const auto after = ranges.upper_bound(time_ms);
    if (after != ranges.begin() && std::prev(after)->second == time_ms)
        std::prev(after)->second = to_ms;
    else
        ranges.emplace(time_ms, to_ms);
    if (ranges.size() > RANGES_MAX) ranges.erase(ranges.begin());
}

void LineCounts::add(const model::LogLines& lines) {
    for (const model::LogLines::Stream& stream : lines.streams) {
        Times errors;
        Times warnings;
        for (const model::LogLines::Line& line : lines.lines_of(stream)) {
            for (const model::Label& label : lines.metadata_of(line)) {
                if (label.name != model::LEVEL_LABEL) continue;
                const std::string_view metric = metric_of(label.value);
                if (!metric.empty()) (metric == ERRORS ? errors : warnings).push_back(line.time_ns / MS_NS);
                break;
            }
        }
        for (const auto& [metric, times] : {std::pair(ERRORS, &errors), std::pair(WARNINGS, &warnings)})
            if (!times->empty()) count({lines.tenant, labels_of(metric, model::LabelsView(stream.labels))}, *times);
    }
}

void LineCounts::count(const Key& key, const Times& times) {
    const std::lock_guard lock(mutex_);
    const size_t taken = std::min(times.size(), WAITING_MAX - waiting_);
    line_counts_lost.add(times.size() - taken);
    if (taken == 0) return;
    Times& to = lines_[key];
    to.insert(to.end(), times.begin(), times.begin() + static_cast<ptrdiff_t>(taken));
    waiting_ += taken;
}

void LineCounts::write() {
    const std::lock_guard one_at_a_time(write_mutex_);
    if (++writes_ % REMEMBERED_WRITES == 0)
        std::erase_if(used_, [this](const auto& one) { return writes_ - one.second.last_write > REMEMBERED_WRITES; });
    Lines lines;
    {
        const std::lock_guard lock(mutex_);
        lines.swap(lines_);
        waiting_ = 0;
    }
    for (auto begin = lines.begin(); begin != lines.end();) {
        const auto end =
            std::find_if(begin, lines.end(), [&](const auto& one) { return one.first.first != begin->first.first; });
        if (!write(begin, end)) std::for_each(begin, end, [this](const auto& one) { count(one.first, one.second); });
        begin = end;
    }
}

bool LineCounts::write(Lines::iterator begin, Lines::iterator end) {
    WireBatch batch;
    batch.decoder = &canonical_label_decoder();
    batch.tenant = begin->first.first;
    for (auto one = begin; one != end; ++one) {
        Times& times = one->second;
        const UsedTimes& used = used_[one->first];
        std::sort(times.begin(), times.end());
        batch.add_series(one->first.second);
        int64_t last_ms = times.front() - 1;
        for (const int64_t time_ms : times) {
            if (last_ms >= time_ms + SPREAD_MS) {
                batch.samples.back().value += 1;
                continue;
            }
            last_ms = used.next_free(std::max(time_ms, last_ms + 1));
            batch.add_sample(last_ms, 1);
        }
    }
    if (!is_described_)
        for (const std::string_view name : {ERRORS, WARNINGS})
            batch.metadata.push_back({.name = std::string(name),
                                      .type = model::MetricType::gauge,
                                      .unit = "",
                                      .help = "Log lines of this level; each line is a sample of value 1"});
    const Result<WriteOutcome> written = sink_(batch);
    is_described_ = is_described_ || written.ok();
    size_t sample = 0;
    auto series = batch.series.begin();
    for (auto one = begin; written.ok() && one != end; ++one, ++series) {
        UsedTimes& used = used_.at(one->first);
        used.last_write = writes_;
        for (; sample < series->samples_end; ++sample)
            used.add(batch.samples[sample].time_ms);
    }
    if (written.ok() || may_pass(written.error().code)) return written.ok();
    uint64_t more = 0;
    if (write_log.allow(&more))
        log_warn("ingest", "could not write the log.warn and log.error metrics",
                 {{"error", written.error().message}, {"more", more}});
    return true;
}

}  // namespace belfry::ingest
