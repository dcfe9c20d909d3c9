#include "alarm/rules/schedule.h"

#include "base/hash.h"

namespace belfry::alarm {
namespace {

constexpr int64_t LOOK_MS = 1'000;   // a waiting thread looks at the clock at least so often: it may be set
constexpr int64_t JUMP_MS = 10'000;  // turns come too early or too late by less, once

}  // namespace

int64_t next_slot_ms(std::string_view key, int64_t interval_ms, int64_t now_ms) {
    const auto offset = static_cast<int64_t>(hash64(key) % static_cast<uint64_t>(interval_ms));
    const int64_t since = now_ms - offset;
    const int64_t slot = since >= 0 ? since / interval_ms : -((-since + interval_ms - 1) / interval_ms);
    return (slot + 1) * interval_ms + offset;
}

void Schedule::put(const std::shared_ptr<Turn>& turn) {
    const std::lock_guard lock(mutex_);
    if (!turns_.try_emplace(turn.get(), Entry{.turn = turn}).second) return;
    due_.emplace(turn->next_due_ms(clock_.now_ms()), turn.get());
    plan_next();
}

void Schedule::remove(Turn& turn) {
    turn.stop();
    const std::lock_guard lock(mutex_);
    turns_.erase(&turn);
    for (auto at = due_.begin(); at != due_.end();)
        at = at->second == &turn ? due_.erase(at) : std::next(at);
}

void Schedule::expedite(const Turn& turn) {
    const std::lock_guard lock(mutex_);
    if (std::erase_if(due_, [&](const auto& entry) { return entry.second == &turn; }) == 0) return;
    due_.emplace(clock_.now_ms(), &turn);
    plan_next();
}

// Somebody has set the wall clock: all turns get their next slot by the new time, whichever way it went.
void Schedule::follow_clock(int64_t now_ms) {
    const int64_t offset_ms = now_ms - clock_.monotonic_ms();
    const int64_t jump_ms = offset_ms - std::exchange(clock_offset_ms_, offset_ms);
    if (std::abs(jump_ms) < JUMP_MS) return;
    for (auto& [turn, entry] : turns_)
        entry.set_by_ms += jump_ms;
    std::multimap<int64_t, const Turn*> due;
    for (const auto& [at_ms, turn] : due_)
        due.emplace(turns_.at(turn).turn->next_due_ms(now_ms), turn);
    due_ = std::move(due);
}

std::optional<Schedule::Due> Schedule::take_due() {
    const int64_t now_ms = clock_.now_ms();
    follow_clock(now_ms);
    const bool quick_only = takes_quick_only();
    for (auto at = due_.begin(); at != due_.end() && at->first <= now_ms; ++at) {
        Entry& entry = turns_.at(at->second);
        if (entry.slow && quick_only) continue;
        Due out{
            .at_ms = at->first, .turn = entry.turn, .slow = entry.slow, .set_by_ms = std::exchange(entry.set_by_ms, 0)};
        due_.erase(at);
        slow_running_ += out.slow ? 1 : 0;
        return out;
    }
    return std::nullopt;
}

void Schedule::run_one(const Due& due) {
    const int64_t start_ms = clock_.monotonic_ms();
    {
        const std::lock_guard turn(due.turn->turn);
        if (due.set_by_ms != 0) due.turn->clock_was_set(due.set_by_ms);
        due.turn->evaluate(due.at_ms);
    }
    const std::lock_guard lock(mutex_);
    slow_running_ -= due.slow ? 1 : 0;
    const auto still = turns_.find(due.turn.get());
    if (still == turns_.end()) return;
    still->second.slow = clock_.monotonic_ms() - start_ms > SLOW_MS;
    const int64_t interval_ms = due.turn->interval_ms();
    const int64_t now_ms = clock_.now_ms();
    int64_t next_ms = due.at_ms + interval_ms;
    follow_clock(now_ms);
    if (still->second.set_by_ms != 0) {
        next_ms = due.turn->next_due_ms(now_ms);  // the clock was set while it ran
    } else if (now_ms >= next_ms + interval_ms) {
        const int64_t missed = (now_ms - next_ms) / interval_ms;
        due.turn->count_missed(static_cast<uint64_t>(missed));
        next_ms += missed * interval_ms;
    }
    due_.emplace(next_ms, due.turn.get());
}

size_t Schedule::run_due() {
    for (size_t count = 0;; ++count) {
        std::optional<Due> due;
        {
            const std::lock_guard lock(mutex_);
            due = take_due();
        }
        if (!due) return count;
        run_one(*due);
    }
}

void Schedule::plan_next() {
    if (idle_workers_.empty()) return;
    const int64_t now_ms = clock_.now_ms();
    // what is due and slow waits for another slow one, whose worker takes it
    const auto next = std::ranges::find_if(due_, [&](const auto& entry) {
        return entry.first > now_ms || !takes_quick_only() || !turns_.at(entry.second).slow;
    });
    if (next != due_.end())
        workers_[idle_workers_.front()].run_within(std::clamp(next->first, now_ms, now_ms + 2 * LOOK_MS) - now_ms);
}

void Schedule::work(size_t worker) {
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        const std::optional<Due> due = take_due();
        if (due) std::erase(idle_workers_, worker);
        plan_next();
        if (!due) return;
        lock.unlock();
        run_one(*due);
        lock.lock();
        idle_workers_.push_back(worker);
    }
}

void Schedule::start() {
    const std::lock_guard lock(mutex_);
    if (!workers_.empty() || stopping_) return;
    for (size_t i = 0; i < std::max<uint32_t>(1, thread_count_); ++i) {
        workers_.emplace_back("rules", LOOK_MS, [this, i] { work(i); });
        idle_workers_.push_back(i);
    }
    plan_next();
}

void Schedule::stop() {
    {
        const std::lock_guard lock(mutex_);
        stopping_ = true;
        for (const auto& [key, entry] : turns_)
            entry.turn->stop();
    }
    for (Periodic& worker : workers_)
        worker.stop();
}

}  // namespace belfry::alarm
