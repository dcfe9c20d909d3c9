#include "ingest/scrape/scrape_manager.h"

#include "base/file_signature.h"
#include "base/log.h"
#include "ingest/scrape/discovery.h"
#include "ingest/scrape/monitor_watch.h"
#include "ingest/scrape/stats.h"

namespace belfry::ingest::scrape {

constexpr int64_t POOL_ERROR_GRACE_MS = 45'000;  // longer than one DNS refresh at the default interval

struct ScrapeManager::PoolPlan {
    std::map<std::string, std::shared_ptr<Target>> targets;  // by key
    std::vector<DroppedTarget> dropped;
    uint64_t dropped_count = 0;
    std::string error;
    bool has_fallbacks = false;
};

struct ScrapeManager::Pool {
    std::shared_ptr<const JobConfig> job;
    std::vector<Discovery> discoveries;
    std::map<std::string, std::shared_ptr<Target>> targets;  // by key
    std::vector<DroppedTarget> dropped;
    uint64_t dropped_count = 0;
    std::string error;
    bool has_fallbacks = false;
    bool over_limit = false;       // of scrape.targets_max, which depends on the other pools
    int64_t next_look_ms = 0;      // monotonic
    int64_t failing_since_ms = 0;  // monotonic; valid while there is an error
};

ScrapeManager::ScrapeManager(Parts parts)
    : parts_(std::move(parts)), informers_(std::make_unique<kubernetes::Informers>(parts_.clock)) {
    scraper_ = std::make_unique<Scraper>(Scraper::Parts{.clock = parts_.clock,
                                                        .config = parts_.config,
                                                        .sink = parts_.sink,
                                                        .stats = parts_.stats,
                                                        .cancel_fd = canceled_.fd(),
                                                        .patience_ms = PATIENCE_MS,
                                                        .delegate = parts_.delegate});
}

ScrapeManager::~ScrapeManager() {
    stop();
}

int64_t ScrapeManager::next_turn_ms(int64_t now_ms, int64_t interval_ms, uint64_t spread) {
    const auto offset = static_cast<int64_t>(spread % static_cast<uint64_t>(interval_ms));
    const int64_t turn = now_ms - now_ms % interval_ms + offset;
    return turn >= now_ms ? turn : turn + interval_ms;
}

uint64_t ScrapeManager::spread_of(const Target& target) const {
    return hash64(target.plan.key() + "\n" + parts_.node);
}

void ScrapeManager::add_turn(const std::shared_ptr<Target>& target, int64_t from_ms) {
    turns_.push({next_turn_ms(from_ms, target->plan.interval_ms, spread_of(*target)), target});
}

Status ScrapeManager::reload() {
    const std::lock_guard one(reload_mutex_);
    ScrapeFile file;
    const std::string own_signature = signature_of_files({parts_.config.config_file});
    const std::string known_includes = signature_of_files(includes_);
    Status read = parts_.config.config_file.empty() ? Status() : load_scrape_config(parts_.config.config_file, file);
    const std::string signature =
        own_signature + (file.includes == includes_ ? known_includes : signature_of_files(file.includes));
    if (read.ok() && !parts_.config.targets.empty()) {
        Result<std::shared_ptr<const JobConfig>> job = plain_job(parts_.config);
        if (job.ok())
            file.jobs.push_back(std::move(job).value());
        else
            read = std::move(job).error().context("scrape.targets");
    }
    reloads.at({read.ok() ? "taken" : "refused"}).add();
    {
        const std::lock_guard lock(mutex_);
        file_signature_ = signature;
        includes_ = file.includes;
        last_error_ = read.ok() ? "" : read.error().message;
    }
    if (!read.ok()) return read;
    for (const std::string& warning : file.warnings)
        if (!warning.ends_with(NEEDS_FORWARD_FILE))
            log_warn("scrape", "setting ignored", {{"file", parts_.config.config_file}, {"what", warning}});
    {
        const std::lock_guard lock(mutex_);
        file_ = std::move(file);
    }
    set_pools(Markers::yes);
    return {};
}

void ScrapeManager::set_more_jobs(std::vector<std::shared_ptr<const JobConfig>> jobs, Markers markers) {
    const std::lock_guard one(reload_mutex_);
    more_jobs_ = std::move(jobs);
    set_pools(markers);
}

// Under reload_mutex_: nobody else changes pools_ and file_, so they may be read without the other.
void ScrapeManager::set_pools(Markers markers) {
    std::vector<std::shared_ptr<const JobConfig>> jobs = file_.jobs;
    jobs.insert(jobs.end(), more_jobs_.begin(), more_jobs_.end());
    if (monitors_) jobs.insert(jobs.end(), monitors_->jobs().begin(), monitors_->jobs().end());
    bool started = false;
    {
        const std::lock_guard lock(mutex_);
        started = started_;
    }
    std::vector<std::unique_ptr<Pool>> fresh;  // a null where the pool of before goes on
    std::vector<size_t> same;
    std::vector<std::optional<PoolPlan>> plans;
    for (const auto& job : jobs) {
        const auto known = std::find_if(pools_.begin(), pools_.end(), [&](const auto& pool) {
            return pool->job->name == job->name && pool->job->fingerprint == job->fingerprint;
        });
        same.push_back(static_cast<size_t>(known - pools_.begin()));
        fresh.push_back(nullptr);
        if (known != pools_.end()) {
            plans.push_back((*known)->over_limit ? std::optional(plan_pool(**known)) : std::nullopt);
            continue;
        }
        auto pool = std::make_unique<Pool>();
        pool->job = job;
        pool->discoveries = discoveries_of(*job, *informers_);
        // Servers are slow: they are asked by the next look, so that neither the start nor a reload waits for them.
        // A changed job takes over its predecessor's watches here, and so has its targets at once.
        for (Discovery& discovery : pool->discoveries)
            if (!discovery.asks_server() && (started || !discovery.watches_server())) (void)refresh(discovery, *pool);
        plans.emplace_back(plan_pool(*pool));
        fresh.back() = std::move(pool);
    }
    std::vector<std::unique_ptr<Pool>> old;  // destroyed without the lock, because that stops their watches
    const std::lock_guard lock(mutex_);
    old.swap(pools_);
    for (size_t i = 0; i < fresh.size(); i++)
        pools_.push_back(fresh[i] ? std::move(fresh[i]) : std::move(old[same[i]]));
    for (size_t i = 0; i < pools_.size(); i++)
        if (plans[i]) sync(*pools_[i], std::move(*plans[i]));
    for (const auto& pool : old) {
        if (!pool) continue;
        for (const auto& [key, target] : pool->targets) {
            if (markers == Markers::yes)
                retire(target);
            else
                target->retired = true;
        }
    }
    targets_now.set(static_cast<double>(target_count()));
    turn_wake_.notify_all();
    if (looks_) looks_->run_within(0);
}

bool ScrapeManager::refresh(Discovery& discovery, const Pool& pool) {
    return discovery.refresh(parts_.clock, pool.job->name, canceled_.fd());
}

// The targets that the discoveries of a pool come to now; known ones go on. Under reload_mutex_ only: relabeling
// thousands of targets must not delay scrapes.
ScrapeManager::PoolPlan ScrapeManager::plan_pool(const Pool& pool) const {
    const JobConfig& job = *pool.job;
    PoolPlan out{.error = job.error};
    const size_t kept_max = job.limits.kept_dropped_targets == 0
                                ? DROPPED_KEPT_MAX
                                : std::min<size_t>(DROPPED_KEPT_MAX, job.limits.kept_dropped_targets);
    const auto plan_group = [&](const TargetGroup& group) {
        for (const std::string& address : group.targets) {
            Result<TargetPlan> plan = plan_target(job, group, address);
            if (plan.ok() && plan->is_fallback) {
                out.has_fallbacks = true;
                plan->dropped = fallbacks_held_until_ms_.has_value() || coverage_.covers(plan->url());
            }
            if (!plan.ok()) {
                out.error = fmt::format("{}: {}", group.source, plan.error().message);
            } else if (plan->dropped) {
                out.dropped_count++;
                if (out.dropped.size() < kept_max) out.dropped.push_back({std::move(plan->discovered)});
            } else if (std::string key = plan->key(); !out.targets.contains(key)) {
                const auto known = pool.targets.find(key);
                if (known == pool.targets.end()) {
                    out.targets.emplace(std::move(key), std::make_shared<Target>(pool.job, std::move(plan).value()));
                } else {
                    known->second->set_discovered(std::move(plan->discovered));
                    out.targets.insert(*known);
                }
            }
        }
    };
    for (const Discovery& discovery : pool.discoveries) {
        discovery.visit_groups(plan_group);
        if (!discovery.error().empty()) out.error = discovery.error();
    }
    return out;
}

// Under mutex_.
uint64_t ScrapeManager::target_count() const {
    uint64_t count = 0;
    for (const auto& pool : pools_)
        count += pool->targets.size();
    return count;
}

// Under mutex_.
void ScrapeManager::sync(Pool& pool, PoolPlan plan) {
    const JobConfig& job = *pool.job;
    std::map<std::string, std::shared_ptr<Target>>& next = plan.targets;
    const uint64_t others = target_count() - pool.targets.size();
    pool.over_limit = false;
    if (job.limits.targets > 0 && next.size() > job.limits.targets) {
        plan.error = fmt::format("target_limit exceeded: {} targets, limit {}; no target of this job is scraped",
                                 next.size(), job.limits.targets);
        next.clear();
    } else if (others + next.size() > parts_.config.targets_max) {
        plan.error =
            fmt::format("scrape.targets_max exceeded: {} targets across all jobs, limit {}; this job is not scraped",
                        others + next.size(), parts_.config.targets_max);
        pool.over_limit = true;
        next.clear();
    }
    for (const auto& [key, target] : pool.targets)
        if (!next.contains(key)) retire(target);
    for (const auto& [key, target] : next)
        if (!pool.targets.contains(key)) add_turn(target, parts_.clock.now_ms());
    if (!plan.error.empty() && plan.error != pool.error)
        log_warn("scrape", "targets", {{"job", job.name}, {"error", plan.error}});
    pool.targets = std::move(next);
    pool.dropped = std::move(plan.dropped);
    pool.has_fallbacks = plan.has_fallbacks;
    pool.dropped_count = plan.dropped_count;
    if (pool.error.empty()) pool.failing_since_ms = parts_.clock.monotonic_ms();
    pool.error = std::move(plan.error);
    targets_now.set(static_cast<double>(target_count()));
}

// Its series end two intervals from now, with the time of its first turn that was left out: it may come back before.
void ScrapeManager::retire(const std::shared_ptr<Target>& target) {
    target->retired = true;
    const int64_t turn = next_turn_ms(parts_.clock.now_ms(), target->plan.interval_ms, spread_of(*target));
    leaving_.push_back({turn + target->plan.interval_ms * 2, target});
}

bool ScrapeManager::is_taken_over(const Target& gone) const {
    for (const auto& pool : pools_)
        for (const auto& [key, target] : pool->targets)
            if (target->plan.labels == gone.plan.labels) return true;
    return false;
}

void ScrapeManager::start() {
    const std::lock_guard lock(mutex_);
    if (started_ || stopping_) return;
    started_ = true;
    turn_thread_ = std::thread([this] { run_turns(); });
    looks_.emplace("scrape-discover", LOOK_MS, [this] { look(); }).run_within(0);
}

void ScrapeManager::stop() {
    {
        const std::lock_guard lock(mutex_);
        if (std::exchange(stopping_, true)) return;
        work_.clear();
    }
    canceled_.raise();
    turn_wake_.notify_all();
    work_wake_.notify_all();
    if (turn_thread_.joinable()) turn_thread_.join();
    if (looks_) looks_->stop();
    std::unique_lock lock(mutex_);
    work_wake_.wait(lock, [this] { return workers_.empty(); });
    join_finished(lock);
}

// Moves the handles out, so that nobody is waited for under the lock.
void ScrapeManager::join_finished(std::unique_lock<std::mutex>& lock) {
    std::list<std::thread> done = std::move(finished_);
    finished_.clear();
    lock.unlock();
    for (std::thread& thread : done)
        thread.join();
    lock.lock();
}

void ScrapeManager::run_turns() {
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        const int64_t now_ms = parts_.clock.now_ms();
        while (!turns_.empty() && turns_.top().due_ms <= now_ms) {
            const Turn turn = turns_.top();
            turns_.pop();
            if (turn.target->retired) continue;
            add_turn(turn.target, now_ms + 1);
            const bool aligned = now_ms - turn.due_ms <= ALIGN_MS;
            if (turn.target->busy.exchange(true))
                scrapes_late.add();
            else
                enqueue({turn.target, aligned ? turn.due_ms : now_ms, false});
        }
        for (size_t i = 0; i < leaving_.size();) {
            if (leaving_[i].due_ms > now_ms || leaving_[i].target->busy.exchange(true)) {
                i++;
                continue;
            }
            const Turn gone = std::move(leaving_[i]);
            leaving_[i] = std::move(leaving_.back());
            leaving_.pop_back();
            if (!is_taken_over(*gone.target))
                enqueue({gone.target, gone.due_ms - 2 * gone.target->plan.interval_ms, true});
        }
        join_finished(lock);
        if (stopping_) break;
        int64_t wait_ms = LOOK_MS;
        if (!turns_.empty()) wait_ms = std::clamp<int64_t>(turns_.top().due_ms - parts_.clock.now_ms(), 0, LOOK_MS);
        // A clock that was set back would leave the targets alone until it is where it was.
        if (!turns_.empty() && turns_.top().due_ms - now_ms > 2 * turns_.top().target->plan.interval_ms) {
            std::vector<std::shared_ptr<Target>> targets;
            for (; !turns_.empty(); turns_.pop())
                targets.push_back(turns_.top().target);
            for (const auto& target : targets)
                if (!target->retired) add_turn(target, now_ms);
        }
        if (turns_.empty() && leaving_.empty() && workers_.empty())
            turn_wake_.wait(lock);
        else if (wait_ms > 0)
            turn_wake_.wait_for(lock, std::chrono::milliseconds(wait_ms));
    }
}

// Under mutex_.
void ScrapeManager::enqueue(Job job) {
    work_.push_back(std::move(job));
    if (work_.size() > idle_workers_ && workers_.size() < parts_.config.threads_max) {
        const auto self = workers_.emplace(workers_.end());
        *self = std::thread([this, self] { run_worker(self); });
        threads_now.set(static_cast<double>(workers_.size()));
    } else if (work_.size() > idle_workers_) {
        scrapes_waited.add();
    }
    work_wake_.notify_one();
}

void ScrapeManager::run_worker(std::list<std::thread>::iterator self) {
    std::unique_lock lock(mutex_);
    while (!stopping_) {
        if (work_.empty()) {
            idle_workers_++;
            const bool woken = work_wake_.wait_for(lock, std::chrono::milliseconds(THREAD_IDLE_MS),
                                                   [this] { return stopping_ || !work_.empty(); });
            idle_workers_--;
            if (!woken) break;
            continue;
        }
        const Job job = std::move(work_.front());
        work_.pop_front();
        lock.unlock();
        bool is_done = true;
        if (job.end_series)
            is_done = scraper_->end_series(*job.target, job.time_ms);
        else if (!parts_.may_scrape || parts_.may_scrape())
            scraper_->scrape(*job.target, job.time_ms);
        job.target->busy = false;
        lock.lock();
        if (!is_done)
            leaving_.push_back(
                {parts_.clock.now_ms() + std::min(PATIENCE_MS, job.target->plan.interval_ms), job.target});
    }
    finished_.splice(finished_.end(), workers_, self);
    threads_now.set(static_cast<double>(workers_.size()));
    work_wake_.notify_all();
}

// What changed on disk or is due to be asked again.
void ScrapeManager::look() {
    bool changed = false;
    {
        const std::lock_guard one(reload_mutex_);  // the signature and the includes change only under it
        changed = signature_of_files({parts_.config.config_file}) + signature_of_files(includes_) != file_signature_;
    }
    if (changed) {
        if (Status status = reload(); !status.ok())
            log_warn("scrape", "invalid configuration; keeping the previous one", {{"error", status.error().message}});
        else
            log_info("scrape", "configuration loaded", {{"file", parts_.config.config_file}});
    }
    const std::lock_guard one(reload_mutex_);
    if (parts_.config.kubernetes_monitors) {
        if (!monitors_) {
            monitors_ = std::make_unique<MonitorWatch>(parts_.clock, parts_.config, *informers_);
            fallbacks_held_until_ms_ = parts_.clock.monotonic_ms() + FALLBACK_HOLD_MS;
        }
        if (monitors_->refresh()) set_pools(Markers::yes);
    }
    // Pools change under reload_mutex_ alone, so they may be walked without the other; files and servers are slow.
    for (const auto& pool : pools_) {
        if (parts_.clock.monotonic_ms() < pool->next_look_ms) continue;
        bool fresh = false;
        for (Discovery& discovery : pool->discoveries) {
            if (!discovery.is_due(parts_.clock)) continue;
            fresh = refresh(discovery, *pool) || fresh;
        }
        if (fresh) replan(*pool);
    }
    if (monitors_) update_fallbacks();
}

// Under reload_mutex_.
void ScrapeManager::replan(Pool& pool) {
    const int64_t start_ms = parts_.clock.monotonic_ms();
    PoolPlan plan = plan_pool(pool);
    const int64_t end_ms = parts_.clock.monotonic_ms();
    pool.next_look_ms = end_ms + std::min((end_ms - start_ms) * REPLAN_PAUSE_FACTOR, REPLAN_PAUSE_MS_MAX);
    const std::lock_guard lock(mutex_);
    sync(pool, std::move(plan));
    turn_wake_.notify_all();
}

// Under reload_mutex_.
void ScrapeManager::update_fallbacks() {
    if (fallbacks_held_until_ms_ && parts_.clock.monotonic_ms() < *fallbacks_held_until_ms_) return;
    const bool were_held = std::exchange(fallbacks_held_until_ms_, std::nullopt).has_value();
    std::vector<const Target*> monitored;
    for (size_t i = pools_.size() - monitors_->jobs().size(); i < pools_.size(); i++)  // `set_pools` puts them last
        for (const auto& [key, target] : pools_[i]->targets)
            if (!target->plan.is_fallback) monitored.push_back(target.get());
    if (!coverage_.update(monitored) && !were_held) return;
    for (const auto& pool : pools_)
        if (pool->has_fallbacks) replan(*pool);
}

std::vector<PoolView> ScrapeManager::pools() const {
    const std::lock_guard lock(mutex_);
    std::vector<PoolView> out;
    for (const auto& pool : pools_) {
        PoolView view{.job = pool->job,
                      .targets = {},
                      .dropped = pool->dropped,
                      .dropped_count = pool->dropped_count,
                      .error = pool->error};
        for (const auto& [key, target] : pool->targets)
            view.targets.push_back(target);
        out.push_back(std::move(view));
    }
    return out;
}

std::string ScrapeManager::config_text() const {
    const std::lock_guard lock(mutex_);
    return file_.shown;
}

std::vector<std::string> ScrapeManager::warnings() const {
    const std::lock_guard lock(mutex_);
    return file_.warnings;
}

std::vector<std::string> ScrapeManager::failing_jobs() const {
    const std::lock_guard lock(mutex_);
    std::vector<std::string> out;
    // Without a CRD, there are no monitors to miss.
    for (const auto& pool : pools_)
        if (!pool->error.empty() && !pool->error.ends_with(kubernetes::CRD_MISSING) &&
            parts_.clock.monotonic_ms() - pool->failing_since_ms >= POOL_ERROR_GRACE_MS)
            out.push_back(fmt::format("The scrape job \"{}\" is failing: {}.", pool->job->name, pool->error));
    return out;
}

std::string ScrapeManager::last_error() const {
    const std::lock_guard lock(mutex_);
    return last_error_;
}

}  // namespace belfry::ingest::scrape
