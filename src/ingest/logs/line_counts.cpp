#include "ingest/logs/line_counts.h"

#include "base/bytes.h"
#include "base/log.h"
#include "ingest/logs/stats.h"
#include "model/log_metrics.h"

#include <set>

namespace belfry::ingest {
namespace {

constexpr std::string_view ERRORS = model::LOG_ERROR_METRIC;
constexpr std::string_view WARNINGS = model::LOG_WARNING_METRIC;
constexpr int64_t MS_NS = 1'000'000;
constexpr std::string_view UNKNOWN = "unknown_service";
constexpr std::string_view GROUP = "log_counts";
constexpr auto TOPIC = static_cast<uint32_t>(queue::Topic::logs);
constexpr int64_t REPLAY_BATCH_MS = 1'000;  // the interval of writes outside a replay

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
}

void LineCounts::UsedTimes::place(Pending& lines, model::Sample* previous) {
    std::ranges::sort(lines.times);
    // Otherwise, more than one record per millisecond would move the samples ever further into the future.
    if (previous != nullptr && previous->time_ms >= lines.times.back() &&
        next_free(lines.times.front()) >= lines.times.back() + 2 * SPREAD_MS) {
        previous->value += static_cast<double>(lines.times.size());
        return;
    }
    int64_t last_ms = lines.times.front() - 1;
    for (const int64_t time_ms : lines.times) {
        if (last_ms >= time_ms + SPREAD_MS) {
            lines.samples.back().value += 1;
            continue;
        }
        last_ms = next_free(std::max(time_ms, last_ms + 1));
        lines.samples.push_back({last_ms, 1});
        add(last_ms);
    }
    while (ranges.size() > RANGES_MAX && ranges.rbegin()->first - ranges.begin()->second > RECENT_MS)
        ranges.erase(ranges.begin());
}

LineCounts::LineCounts(MetricSink sink, queue::Queue& wal, uint64_t flushed_offset)
    : sink_(std::move(sink)), wal_(wal), counted_(flushed_offset) {
    // A WAL that ends before the store must continue at the store's offset.
    if (const std::optional<uint64_t> saved = saved_offset(); saved && wal_.end_offset(TOPIC) >= flushed_offset)
        counted_ = std::max(*saved, wal_.begin_offset(TOPIC));
}

std::optional<uint64_t> LineCounts::saved_offset() const {
    const std::vector<queue::GroupPosition> saved = wal_.positions_of(GROUP);
    return saved.empty() ? std::nullopt : std::optional(saved.front().offset);
}

Status LineCounts::save_offset(uint64_t offset) {
    const queue::Ticket ticket = TRY(
        wal_.save_position({.group = std::string(GROUP), .topic = TOPIC, .offset = offset}, queue::Durability::lazy));
    (void)TRY(ticket.wait());
    return {};
}

void LineCounts::add(const model::LogLines& lines, const queue::Record& record) {
    if (record.offset < counted_ && std::abs(record.time_ms - replayed_ms_) >= REPLAY_BATCH_MS) {
        const std::lock_guard one_at_a_time(write_mutex_);
        write_below(record.offset, false);
        replayed_ms_ = record.time_ms;
    }
    std::vector<Pending> found;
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
            if (!times->empty())
                found.push_back({record.offset,
                                 {lines.tenant, labels_of(metric, model::LabelsView(stream.labels))},
                                 std::move(*times)});
    }
    const std::lock_guard lock(mutex_);
    if (record.offset < next_offset_) return;  // the consumer retries its batch
    next_offset_ = record.next_offset();
    for (Pending& one : found) {
        const size_t taken = std::min(one.times.size(), WAITING_MAX - waiting_);
        line_counts_lost.add(one.times.size() - taken);
        one.times.resize(taken);
        waiting_ += taken;
        if (taken > 0) pending_.push_back(std::move(one));
    }
}

void LineCounts::write(bool is_leader) {
    const std::lock_guard one_at_a_time(write_mutex_);
    if (++writes_ % REMEMBERED_WRITES == 0)
        std::erase_if(used_, [this](const auto& one) { return writes_ - one.second.last_write > REMEMBERED_WRITES; });
    const uint64_t before = counted_;
    std::unique_lock lock(mutex_);
    const uint64_t end_offset = next_offset_;
    lock.unlock();
    counted_ = std::max(before, saved_offset().value_or(0));
    // a leader of an earlier release, or one without these metrics, saves no offset
    if (!is_leader && stalled_writes_ >= REMEMBERED_WRITES) counted_ = std::max(counted_.load(), end_offset);
    write_below(counted_, false);
    if (is_leader) {
        write_below(end_offset, true);
        lock.lock();
        const uint64_t written = pending_.empty() ? end_offset : std::min(pending_.front().offset, end_offset);
        lock.unlock();
        if (written > counted_ && save_offset(written).ok()) counted_ = written;  // else the next write saves it
    }
    stalled_writes_ = counted_ > before || counted_ >= end_offset ? 0 : stalled_writes_ + 1;
}

// Per series: sized tenant | sized labels | count | count x (zigzag distance from the previous range | zigzag length)
std::string LineCounts::encode_used_times() {
    const std::lock_guard one_at_a_time(write_mutex_);
    std::string out;
    for (const auto& [key, used] : used_) {
        put_sized(out, key.first);
        put_sized(out, key.second);
        put_varint(out, used.ranges.size());
        int64_t previous_ms = 0;
        for (const auto& [from_ms, to_ms] : used.ranges) {
            put_zigzag(out, from_ms - std::exchange(previous_ms, to_ms));
            put_zigzag(out, to_ms - from_ms);
        }
    }
    return out;
}

Status LineCounts::restore_used_times(std::string_view bytes) {
    const Error invalid(Code::corrupt, "invalid timestamps of log counts");
    const std::lock_guard one_at_a_time(write_mutex_);
    for (ByteReader reader(bytes); !reader.done();) {
        std::string_view tenant;
        std::string_view labels;
        uint64_t count = 0;
        if (!reader.sized(&tenant) || !reader.sized(&labels) || !reader.varint(&count)) return invalid;
        UsedTimes& used = used_[{std::string(tenant), std::string(labels)}];
        for (int64_t from_ms = 0, to_ms = 0; count > 0; --count) {
            int64_t distance_ms = 0;
            int64_t length_ms = 0;
            if (!reader.zigzag64(&distance_ms) || !reader.zigzag64(&length_ms) ||
                __builtin_add_overflow(to_ms, distance_ms, &from_ms) ||
                __builtin_add_overflow(from_ms, length_ms, &to_ms))
                return invalid;
            used.ranges.emplace(from_ms, to_ms);
        }
    }
    return {};
}

void LineCounts::write_below(uint64_t end_offset, bool sends) {
    std::vector<Pending> taken;
    std::unique_lock lock(mutex_);
    for (; !pending_.empty() && pending_.front().offset < end_offset; pending_.pop_front())
        taken.push_back(std::move(pending_.front()));
    lock.unlock();
    Lines lines;
    std::map<const UsedTimes*, model::Sample*> last_placed;
    for (Pending& one : taken) {
        if (std::exchange(one.is_placed, true)) continue;
        UsedTimes& used = used_[one.key];
        used.last_write = writes_;
        used.place(one, last_placed[&used]);
        if (!one.samples.empty()) last_placed[&used] = &one.samples.back();
    }
    for (const Pending& one : taken)
        if (sends && !one.samples.empty()) std::ranges::copy(one.samples, std::back_inserter(lines[one.key]));
    std::set<std::string> retried;  // tenants
    for (auto begin = lines.begin(); begin != lines.end();) {
        const auto end =
            std::find_if(begin, lines.end(), [&](const auto& one) { return one.first.first != begin->first.first; });
        if (!write(begin, end)) retried.insert(begin->first.first);
        begin = end;
    }
    lock.lock();
    for (auto one = taken.rbegin(); one != taken.rend(); ++one) {
        if (retried.contains(one->key.first))
            pending_.push_front(std::move(*one));
        else
            waiting_ -= one->times.size();
    }
}

bool LineCounts::write(Lines::iterator begin, Lines::iterator end) {
    WireBatch batch;
    batch.decoder = &canonical_label_decoder();
    batch.tenant = begin->first.first;
    for (auto one = begin; one != end; ++one) {
        std::ranges::sort(one->second, {}, &model::Sample::time_ms);
        batch.add_series(one->first.second);
        for (std::optional<int64_t> last_ms; const model::Sample& sample : one->second) {
            if (std::exchange(last_ms, sample.time_ms) == sample.time_ms)  // too old to be remembered
                batch.samples.back().value += sample.value;
            else
                batch.add_sample(sample.time_ms, sample.value);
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
    if (written.ok() || may_pass(written.error().code)) return written.ok();
    uint64_t more = 0;
    if (write_log.allow(&more))
        log_warn("ingest", "could not write the log.warn and log.error metrics",
                 {{"error", written.error().message}, {"more", more}});
    return true;
}

}  // namespace belfry::ingest
