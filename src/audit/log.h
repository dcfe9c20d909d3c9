#pragma once

#include "audit/audit_config.h"
#include "audit/entry.h"
#include "base/clock.h"
#include "base/result.h"

#include <atomic>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace belfry::audit {

/// Writes the audit entries that are not part of a change to the catalog. Any thread.
///
/// The first occurrence of an entry in a minute is written by the next `flush`, and its repetitions as one entry when the
/// minute ends. Beyond `audit.rate_max`, a user's entries are only counted.
class Log {
  public:
    /// Makes encoded entries durable. Writing an entry twice stores it once.
    using Write = std::function<Status(std::string entries)>;
    /// The name of the API key with this ID, or "".
    using KeyName = std::function<std::string(const std::string& id)>;
    Log(const AuditConfig& config, Clock& clock, Write write, KeyName key_name = nullptr);

    /// Does not block.
    void note(Entry entry);
    /// Makes the next `flush` include the current minute's counts.
    void close_window();
    [[nodiscard]] bool needs_flush();
    /// Writes nothing if nothing is pending.
    [[nodiscard]] Status flush();
    /// Sets the time and the ID.
    void stamp(Entry& entry);
    void add_key_name(Actor& actor) const;

  private:
    void close_window_locked();

    const AuditConfig config_;
    Clock& clock_;  // outlives this
    const Write write_;
    const KeyName key_name_;
    const std::string process_id_;  // keeps the IDs of different nodes apart
    std::atomic<uint32_t> sequence_{0};
    std::mutex flush_mutex_;  // only its holder removes pending entries
    std::mutex mutex_;        // guards what follows
    std::vector<Entry> pending_;
    int64_t window_start_ms_ = 0;
    std::map<std::string, Entry> repeated_;     // by content
    std::map<std::string, uint32_t> detailed_;  // by category and user
    std::map<std::string, Entry> summaries_;    // likewise
};

}  // namespace belfry::audit
