#pragma once

#include "events/event.h"
#include "events/observation.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace belfry::events {

/// The versions and processes of one service, from which its deployments, rollbacks and restarts follow. Observing the
/// same activity again detects nothing new.
class ServiceHistory {
  public:
    /// Activity should come roughly in the order of its start. Returns whether the history has to be saved.
    bool observe(const Activity& activity, std::vector<Event>& out);
    void expire_processes(int64_t now_ms);
    [[nodiscard]] int64_t last_seen_ms() const { return last_seen_ms_; }

    /// Only the versions.
    [[nodiscard]] std::string to_json() const;
    [[nodiscard]] static ServiceHistory from_json(const JsonView& json);

  private:
    struct Version {
        int64_t first_ms = 0;
        int64_t last_ms = 0;
        bool is_retired = false;  // another version has served all requests since
        int64_t returned_ms = 0;  // it was retired and reports again, but has not taken over
        uint64_t missed = 0;      // spans of other versions since `last_ms`
        int64_t takeovers = 0;    // on the day of `last_ms`
        uint64_t spans = 0;       // since this server started
        bool is_aborted = false;  // its rollout was reverted while the previous version still ran

        /// Whether its traffic was steady enough that this silence is not chance, or the end of a short job.
        [[nodiscard]] bool is_overdue(int64_t silence_ms) const;
    };
    struct Process {
        Activity activity;
        bool is_judged = false;
    };
    void add_version(const Activity& activity, std::vector<Event>& out);
    [[nodiscard]] bool update_version(const Activity& activity, std::vector<Event>& out);
    void update_process(const Activity& activity, std::vector<Event>& out);

    std::map<std::string, Version> versions_;
    std::string current_;  // the version that was deployed last
    std::map<uint64_t, Process> processes_;
    int64_t last_seen_ms_ = 0;
};

/// "Version 1.5.0 was deployed", or the same for a rollback.
[[nodiscard]] std::string deployment_title(EventKind kind, std::string_view version);

}  // namespace belfry::events
