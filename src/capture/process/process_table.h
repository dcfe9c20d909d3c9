#pragma once

#include "capture/process/process_resolver.h"
#include "table/metadata.h"

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace belfry::capture {

/// Running and exited processes and their workloads, within a memory limit. It does no I/O. One thread at a time.
class ProcessTable {
  public:
    explicit ProcessTable(uint64_t bytes_max) : bytes_max_(bytes_max) {}

    /// Adds a running process, or replaces what is known about it.
    void put(const table::Uint128& upid, ProcessIdentity identity, int64_t now_ns);
    /// Adds a process that was active in a time range. Does nothing if it is known to have run later.
    void put_exited(const table::Uint128& upid, ProcessIdentity identity, int64_t first_ns, int64_t last_ns);
    /// Does nothing if the process is unknown or has exited.
    void mark_exited(const table::Uint128& upid, int64_t exit_ns);
    /// Removes the processes that exited before a time.
    void expire(int64_t before_ns);
    /// Sets the addresses of the network namespace of a workload, and whether it is the only workload there.
    void set_addresses(const std::string& pod_id, const std::vector<std::string>& addresses, bool exclusive);

    /// Null if it is unknown.
    [[nodiscard]] std::shared_ptr<const table::Process> find(const table::Uint128& upid);
    [[nodiscard]] bool is_running(const table::Uint128& upid) const;
    [[nodiscard]] std::vector<table::Uint128> running() const;
    /// Fills the processes, workloads and addresses.
    void publish(table::Metadata& out);
    /// Increases with every change.
    [[nodiscard]] uint64_t version() const { return version_; }
    [[nodiscard]] uint64_t memory_bytes() const { return bytes_; }

    /// Exited processes that were known for less time are evicted separately, so that a fork storm displaces only itself.
    static constexpr int64_t SHORT_LIVED_NS = 10'000'000'000;

  private:
    struct Group {
        std::shared_ptr<const table::Workload> workload;
        std::vector<std::string> exclusive_addresses;
        size_t members = 0;
        size_t running = 0;
        int64_t last_exit_ns = 0;
        uint64_t bytes = 0;
    };
    struct Entry {
        std::shared_ptr<const table::Process> process;  // its workload may be older than the group's
        Group* group = nullptr;
        int64_t added_ns = 0;
        int64_t exit_ns = 0;
        bool running = true;
    };
    using ExitQueue = std::set<std::pair<int64_t, table::Uint128>>;

    [[nodiscard]] Group& join(table::Workload workload);
    [[nodiscard]] ExitQueue& queue_of(const Entry& entry);
    void set_addresses(Group& group, const std::vector<std::string>& addresses, bool exclusive);
    void remove(table::Uint128 upid);
    void enforce_limit(const table::Uint128& newest);
    static void refresh(Group& group);
    static void refresh(Entry& entry);

    const uint64_t bytes_max_;
    std::unordered_map<table::Uint128, Entry, table::Uint128Hash> entries_;
    std::map<std::pair<std::string, std::string>, Group> groups_;  // by pod ID and container ID
    ExitQueue short_lived_;
    ExitQueue long_lived_;
    uint64_t bytes_ = 0;
    uint64_t version_ = 0;
};

}  // namespace belfry::capture
