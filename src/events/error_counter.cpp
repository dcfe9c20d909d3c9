#include "events/error_counter.h"

#include "events/stats.h"
#include "model/span_text.h"

#include <algorithm>

namespace belfry::events {
namespace {

constexpr size_t HELD_OCCURRENCES_MAX = 50'000;  // in a flood, occurrences do not wait
constexpr size_t UNSTORED_COUNTS_MAX = 20'000;
constexpr int64_t COUNT_SLOT_MS = 10'000;

bool covers_record(const std::map<std::string, SourcePosition>& positions, const Observations& observations) {
    const auto found = positions.find(observations.source);
    return found != positions.end() && found->second.covers(observations.position);
}

}  // namespace

ErrorCounter::ErrorCounter(const EventParts& parts, ErrorGroups& groups, CountCheckpoint stored)
    : parts_(parts), groups_(groups), stored_(std::move(stored)), checkpoint_{stored_.positions, {}, stored_.time_ms} {
    window_.restore(stored_.occurrence_keys);
}

bool ErrorCounter::is_full() const {
    return counts_.size() >= UNSTORED_COUNTS_MAX;
}

void ErrorCounter::add(const Observations& observations) {
    if (observations.reports.empty() || covers_record(received_, observations)) return;
    received_[observations.source] = observations.position;
    const bool is_replayed = covers_record(stored_.positions, observations);
    const int64_t now_ms = parts_.clock.monotonic_ms();
    Held held{observations.source, observations.position, now_ms + HOLD_MS};
    for (const Report& report : observations.reports) {
        auto [occurrence, is_new] = window_.add(report, now_ms);
        occurrence->is_counted |= is_replayed;
        if (is_new) held.occurrences.push_back(std::move(occurrence));
    }
    if (is_replayed) return;
    held_count_ += held.occurrences.size();
    held_.push_back(std::move(held));
}

void ErrorCounter::count(bool is_final, int64_t new_from_ms, std::vector<Event>& out) {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    window_.expire(now_ms);
    for (; !held_.empty() && (is_final || held_.front().due_ms <= now_ms || held_count_ > HELD_OCCURRENCES_MAX);
         held_.pop_front()) {
        const Held& held = held_.front();
        for (const auto& occurrence : held.occurrences) {
            if (occurrence->is_counted) continue;
            const Report report = occurrence->merged();
            const Origin& origin = *report.origin;
            const std::string group = groups_.add(report, new_from_ms, out);
            exceptions_total.add();
            if (group.empty()) {
                exceptions_ungrouped_total.add();
                ungrouped_ms_ = now_ms;
            }
            const int64_t time_ms = report.time_ns / 1'000'000;
            ErrorCount& slot = counts_[{origin.tenant, group.empty() ? origin.service().display_name() : group,
                                        time_ms / COUNT_SLOT_MS}];
            if (slot.count == 0) slot = {group, origin.service()};
            ++slot.count;
            slot.time_ms = std::max(slot.time_ms, time_ms);
            if (!slot.trace_id.empty() || report.trace_id == model::TraceId{}) continue;
            slot.trace_id = model::hex_of(report.trace_id);
            slot.span_id = model::hex_of(report.span_id);
        }
        held_count_ -= held.occurrences.size();
        checkpoint_.positions[held.source] = held.position;
        has_advanced_ = true;
    }
}

Status ErrorCounter::store(bool is_final) {
    if (unwritten_) TRY(parts_.write(*unwritten_));
    unwritten_.reset();
    if (is_final) checkpoint_.occurrence_keys = window_.newest_keys();
    if (!has_advanced_ && checkpoint_.occurrence_keys.empty()) return {};
    checkpoint_.time_ms = std::max(checkpoint_.time_ms + 1, parts_.clock.now_ms());
    unwritten_.emplace().add(checkpoint_);
    for (const auto& [key, slot] : counts_)
        unwritten_->add(std::get<0>(key), slot, checkpoint_);
    counts_.clear();
    has_advanced_ = false;
    TRY(parts_.write(*unwritten_));
    unwritten_.reset();
    return {};
}

}  // namespace belfry::events
