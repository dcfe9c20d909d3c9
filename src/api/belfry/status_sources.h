#pragma once

#include "model/health_check.h"

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

// What the status resources show, as plain facts. The API stands above queues and stores and does not include them; app
// binds these few interfaces to them. Counters are totals since the start: rates and histories are made by
// PipelineHistory.
namespace belfry::api {

struct RefusalFacts {
    std::string receiver;  // id
    std::string reason;    // "invalid_label"
    uint64_t total = 0;
    int64_t last_ms = 0;
    std::string message;  // of the newest
    std::string sample;   // what was refused, shortened
};

struct ReceiverFacts {
    std::string id;     // "prometheus_write"
    std::string title;  // "Prometheus write"
    std::string listens_on;
    uint64_t records_total = 0;
    uint64_t bytes_total = 0;
    double per_s = 0;
    uint64_t senders = 0;  // seen in the last minutes
    uint64_t refused_total = 0;
    uint64_t refused_last_hour = 0;
    std::vector<double> history;  // records in each of the last 60 minutes, the running one last
    std::optional<int64_t> last_ms;
    std::optional<RefusalFacts> last_refusal;
};

struct LogFacts {
    int64_t oldest_waiting_ms = 0;  // age of the oldest record not on disk
    uint64_t bytes = 0;             // on disk
    uint64_t appended_bytes_total = 0;
    uint64_t syncs_total = 0;
    double sync_p50_ms = 0;
    double sync_p99_ms = 0;
};

enum class ConsumerState { in_step, behind, stopped };

struct ConsumerFacts {
    std::string id;  // "metric_store"
    std::string title;
    std::string topic;
    uint64_t position = 0;
    uint64_t end = 0;
    int64_t lag_ms = 0;  // age of the oldest record it has not applied
    ConsumerState state = ConsumerState::in_step;
    std::string error;  // why it stopped
};

struct StoreFacts {
    std::string id;
    std::string title;
    uint64_t bytes = 0;
    std::optional<double> bytes_per_day;
    std::string kept;  // "90d"
    uint64_t files = 0;
    uint64_t series = 0;
    uint64_t samples = 0;  // in files
    std::string detail;
    uint64_t damaged = 0;  // files or ranges set aside
};

enum class DiskGuard { ok, low, full };

struct DiskFacts {
    uint64_t total_bytes = 0;
    uint64_t free_bytes = 0;
    uint64_t belfry_bytes = 0;
    DiskGuard guard = DiskGuard::ok;
    std::optional<uint64_t> budget_left_bytes = {};  // growth stops there
};

struct MemoryPart {
    std::string title;
    uint64_t bytes = 0;
};

struct MemoryFacts {
    uint64_t rss_bytes = 0;
    std::optional<uint64_t> limit_bytes;
    std::vector<MemoryPart> parts;
};

struct WorkFacts {
    std::string title;
    double done_ratio = 0;
    std::optional<int64_t> left_ms;
};

struct LimitFacts {
    std::string key;  // of the configuration
    double value = 0;
    double used = 0;
    std::string unit;
};

/// The cluster as this node sees it.
struct ClusterHealth {
    bool has_leader = false;               // this node leads, or is connected to the leader
    std::vector<std::string> unreachable;  // other members: "node 3 (name)"
    std::vector<std::string> problems;     // of any member, as sentences
};

/// One finding of a health check. An error fails `belfry status` and raises the check's alarm.
struct ProblemFacts {
    bool is_error = false;  // else a warning
    std::string sentence;
    model::HealthCheck check = model::HealthCheck::storage;
    std::string subject = {};  // tells the findings of one check apart, such as a file or a receiver
    std::string tenant = {};   // empty: the whole installation
    bool alerts = false;       // a warning raises the alarm too
};

struct StatusFacts {
    std::vector<ReceiverFacts> receivers;
    std::vector<RefusalFacts> refusals;
    LogFacts log;
    std::vector<ConsumerFacts> consumers;
    uint64_t read_from_memory_total = 0;  // records that consumers took from the ring ...
    uint64_t read_from_disk_total = 0;    // ... and from the log
    std::vector<StoreFacts> stores;
    DiskFacts disk;
    MemoryFacts memory;
    std::vector<WorkFacts> work;
    std::vector<LimitFacts> limits;
    std::vector<ProblemFacts> problems;
    std::optional<ClusterHealth> cluster;                         // none on a single node
    std::map<std::string, uint64_t, std::less<>> alarms_ringing;  // by tenant
    std::map<std::string, int64_t, std::less<>> newest_alarm_ms;  // by tenant: when the last of those went to ALARM
    int64_t now_ms = 0;
};

/// Any thread; called about once a second and for each status request.
class StatusSource {
  public:
    virtual ~StatusSource() = default;
    [[nodiscard]] virtual StatusFacts facts() const = 0;
};

/// A configured value that is not the default. Only what the configuration permits to show.
struct ConfigRow {
    std::string key;
    std::string value;
    std::string default_value;
    std::string source;
};

/// What does not change while the server runs.
struct ServerFacts {
    std::string version;
    std::string node;  // host name
    std::string role = "single";
    std::string address;  // "127.0.0.1:2353", with the port that was taken
    struct Alias {
        std::string address;
        std::string error;  // why it is not open; "" when it is
    };
    std::vector<Alias> aliases = {};
    int64_t start_ms = 0;
    std::vector<ConfigRow> config;
    std::string public_url = {};  // the base of links, without a trailing slash; set with `address`
};

}  // namespace belfry::api
