#include "audit/log.h"

#include "audit/stats.h"
#include "catalog/secret.h"

#include <algorithm>

namespace belfry::audit {
namespace {

constexpr int64_t WINDOW_MS = 60'000;
constexpr size_t PENDING_MAX = 10'000;  // reached only while writes fail
constexpr size_t BATCH_MAX = 200;

}  // namespace

Log::Log(const AuditConfig& config, Clock& clock, Write write, KeyName key_name)
    : config_(config),
      clock_(clock),
      write_(std::move(write)),
      key_name_(std::move(key_name)),
      process_id_(catalog::random_text(6)) {}

void Log::stamp(Entry& entry) {
    entry.time_ms = clock_.now_ms();
    entry.id = fmt::format("{}{:08x}{}", id_prefix(entry.time_ms), sequence_.fetch_add(1), process_id_);
}

void Log::add_key_name(Actor& actor) const {
    constexpr std::string_view PREFIX = "key:";
    if (key_name_ && actor.user.starts_with(PREFIX)) actor.key_name = key_name_(actor.user.substr(PREFIX.size()));
}

void Log::note(Entry entry) {
    add_key_name(entry.actor);
    std::string content = encode_entries({&entry, 1});
    // Failed logins have their own budget, so that other anonymous requests cannot hide them.
    const std::string source =
        fmt::format("{} {} {}", static_cast<int>(entry.category), entry.action == "login", entry.actor.user);
    const uint32_t rate_max = entry.category == Category::change ? UINT32_MAX : config_.rate_max;
    const std::lock_guard lock(mutex_);
    if (detailed_.empty()) window_start_ms_ = clock_.monotonic_ms();
    if (const auto seen = repeated_.find(content); seen != repeated_.end()) {
        if (seen->second.count++ == 0) stamp(seen->second);
        return;
    }
    if (uint32_t& detailed = detailed_[source]; detailed < rate_max && pending_.size() < PENDING_MAX) {
        ++detailed;
        stamp(entry);
        pending_.push_back(entry);
        entry.count = 0;
        repeated_.emplace(std::move(content), std::move(entry));
        return;
    }
    audit_summarized_total.add();
    const auto [found, is_new] = summaries_.try_emplace(source);
    Entry& summary = found->second;
    if (is_new) {
        summary = {
            .category = entry.category,
            .actor = {.user = entry.actor.user, .address = entry.actor.address, .key_name = entry.actor.key_name},
            .action = "summary",
            .detail = pending_.size() < PENDING_MAX ? "details omitted: audit.rate_max was exceeded"
                                                    : "details omitted: the audit log could not be written",
            .count = 0};
        stamp(summary);
    }
    ++summary.count;
    if (summary.actor.address != entry.actor.address) summary.actor.address = "multiple";
    for (std::string& tenant : entry.tenants) {
        const bool is_listed = std::ranges::find(summary.tenants, tenant) != summary.tenants.end();
        if (!is_listed && summary.tenants.size() < config_.rate_max) summary.tenants.push_back(std::move(tenant));
    }
}

void Log::close_window() {
    const std::lock_guard lock(mutex_);
    close_window_locked();
}

void Log::close_window_locked() {
    if (pending_.size() >= PENDING_MAX) return;  // counting continues in constant memory
    for (auto* counted : {&repeated_, &summaries_}) {
        for (auto& [key, entry] : *counted)
            if (entry.count > 0) pending_.push_back(std::move(entry));
        counted->clear();
    }
    detailed_.clear();
}

bool Log::needs_flush() {
    const std::lock_guard lock(mutex_);
    return !pending_.empty() || (!detailed_.empty() && clock_.monotonic_ms() - window_start_ms_ >= WINDOW_MS);
}

Status Log::flush() {
    const std::lock_guard one_writer(flush_mutex_);
    std::unique_lock lock(mutex_);
    if (clock_.monotonic_ms() - window_start_ms_ >= WINDOW_MS) close_window_locked();
    for (size_t left = pending_.size(); left > 0;) {
        const size_t count = std::min(left, BATCH_MAX);
        std::string batch = encode_entries(std::span(pending_).first(count));
        lock.unlock();
        if (Status written = write_(std::move(batch)); !written.ok()) {
            audit_write_failures_total.add();
            return written;
        }
        lock.lock();
        pending_.erase(pending_.begin(), pending_.begin() + static_cast<ptrdiff_t>(count));
        left -= count;
    }
    return {};
}

}  // namespace belfry::audit
