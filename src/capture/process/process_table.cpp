#include "capture/process/process_table.h"

#include "capture/process/stats.h"

#include <algorithm>

namespace belfry::capture {
namespace {

/// An estimate that includes the nodes in the table, in an exit queue and in one snapshot.
uint64_t estimated_bytes(const table::Process& process) {
    return 336 + process.name.size() + process.command_line.size();
}

uint64_t estimated_bytes(const table::Workload& workload) {
    return 928 + workload.service_namespace.size() + workload.environment.size() + workload.pod_name.size() +
           workload.service_name.size() + workload.node_name.size() + workload.container_name.size() +
           workload.unit.size();
}

}  // namespace

void ProcessTable::put(const table::Uint128& upid, ProcessIdentity identity, int64_t now_ns) {
    // Joining first keeps the group alive when its only process is replaced.
    Group& group = join(std::move(identity.workload));
    const auto previous = entries_.find(upid);
    const int64_t added_ns = previous == entries_.end() ? now_ns : previous->second.added_ns;
    if (previous != entries_.end()) {
        if (previous->second.running) previous->second.group->last_exit_ns = now_ns;
        remove(upid);
    }
    auto process = std::make_shared<const table::Process>(table::Process{
        std::move(identity.name), std::move(identity.command_line), group.workload, identity.is_metadata_only});
    bytes_ += estimated_bytes(*process);
    entries_[upid] = {.process = std::move(process), .group = &group, .added_ns = added_ns};
    ++version_;
    enforce_limit(upid);
}

void ProcessTable::put_exited(const table::Uint128& upid, ProcessIdentity identity, int64_t first_ns, int64_t last_ns) {
    const auto known = entries_.find(upid);
    if (known != entries_.end() && (known->second.running || known->second.exit_ns >= last_ns)) return;
    put(upid, std::move(identity), first_ns);
    mark_exited(upid, last_ns);
}

ProcessTable::Group& ProcessTable::join(table::Workload workload) {
    Group& group = groups_[{workload.pod_id, workload.container_id}];
    if (!group.workload) {
        group.bytes = estimated_bytes(workload);
        bytes_ += group.bytes;
        group.workload = std::make_shared<const table::Workload>(std::move(workload));
    } else if (workload.start_ns < group.workload->start_ns || workload.service_name != group.workload->service_name ||
               workload.environment != group.workload->environment ||
               workload.service_namespace != group.workload->service_namespace ||
               workload.container_name != group.workload->container_name) {
        workload.start_ns = std::min(workload.start_ns, group.workload->start_ns);
        workload.ip = group.workload->ip;
        group.workload = std::make_shared<const table::Workload>(std::move(workload));
    }
    ++group.members;
    ++group.running;
    return group;
}

void ProcessTable::mark_exited(const table::Uint128& upid, int64_t exit_ns) {
    const auto found = entries_.find(upid);
    if (found == entries_.end() || !found->second.running) return;
    Entry& entry = found->second;
    entry.running = false;
    entry.exit_ns = exit_ns;
    queue_of(entry).emplace(exit_ns, upid);
    --entry.group->running;
    entry.group->last_exit_ns = std::max(entry.group->last_exit_ns, exit_ns);
    ++version_;
}

ProcessTable::ExitQueue& ProcessTable::queue_of(const Entry& entry) {
    return entry.exit_ns - entry.added_ns < SHORT_LIVED_NS ? short_lived_ : long_lived_;
}

void ProcessTable::remove(table::Uint128 upid) {
    const Entry& entry = entries_.at(upid);
    Group& group = *entry.group;
    if (entry.running)
        --group.running;
    else
        queue_of(entry).erase({entry.exit_ns, upid});
    if (--group.members == 0) {
        bytes_ -= group.bytes;
        groups_.erase(groups_.find({group.workload->pod_id, group.workload->container_id}));
    }
    bytes_ -= estimated_bytes(*entry.process);
    entries_.erase(upid);
    ++version_;
}

void ProcessTable::enforce_limit(const table::Uint128& newest) {
    while (bytes_ > bytes_max_ && entries_.contains(newest)) {
        const ExitQueue& queue = short_lived_.size() >= long_lived_.size() ? short_lived_ : long_lived_;
        remove(queue.empty() ? newest : queue.begin()->second);
        process_stats::evicted.add();
    }
}

void ProcessTable::expire(int64_t before_ns) {
    for (const ExitQueue* queue : {&short_lived_, &long_lived_})
        while (!queue->empty() && queue->begin()->first < before_ns)
            remove(queue->begin()->second);
}

void ProcessTable::set_addresses(const std::string& pod_id, const std::vector<std::string>& addresses, bool exclusive) {
    for (auto entry = groups_.lower_bound({pod_id, ""}); entry != groups_.end() && entry->first.first == pod_id;
         ++entry)
        set_addresses(entry->second, addresses, exclusive);
}

void ProcessTable::set_addresses(Group& group, const std::vector<std::string>& addresses, bool exclusive) {
    if (!addresses.empty() && group.workload->ip != addresses[0]) {
        table::Workload changed = *group.workload;
        changed.ip = addresses[0];
        group.workload = std::make_shared<const table::Workload>(std::move(changed));
        ++version_;
    }
    const std::vector<std::string> owned = exclusive ? addresses : std::vector<std::string>();
    if (owned == group.exclusive_addresses) return;
    group.exclusive_addresses = owned;
    ++version_;
}

void ProcessTable::refresh(Group& group) {
    const int64_t stop_ns = group.running == 0 ? group.last_exit_ns : 0;
    if (group.workload->stop_ns == stop_ns) return;
    table::Workload changed = *group.workload;
    changed.stop_ns = stop_ns;
    group.workload = std::make_shared<const table::Workload>(std::move(changed));
}

void ProcessTable::refresh(Entry& entry) {
    refresh(*entry.group);
    if (entry.process->workload == entry.group->workload) return;
    entry.process = std::make_shared<const table::Process>(table::Process{
        entry.process->name, entry.process->command_line, entry.group->workload, entry.process->is_metadata_only});
}

std::shared_ptr<const table::Process> ProcessTable::find(const table::Uint128& upid) {
    const auto found = entries_.find(upid);
    if (found == entries_.end()) return nullptr;
    refresh(found->second);
    return found->second.process;
}

bool ProcessTable::is_running(const table::Uint128& upid) const {
    const auto found = entries_.find(upid);
    return found != entries_.end() && found->second.running;
}

std::vector<table::Uint128> ProcessTable::running() const {
    std::vector<table::Uint128> out;
    for (const auto& [upid, entry] : entries_)
        if (entry.running) out.push_back(upid);
    return out;
}

void ProcessTable::publish(table::Metadata& out) {
    out.processes.reserve(entries_.size());
    for (auto& [upid, entry] : entries_) {
        refresh(entry);
        out.processes.emplace(upid, entry.process);
    }
    // An address that was reused belongs to the workload that runs, or else to the one that stopped last.
    const auto active_until = [](const table::Workload& workload) {
        return workload.stop_ns == 0 ? INT64_MAX : workload.stop_ns;
    };
    for (const auto& [ids, group] : groups_) {
        out.workloads.push_back(group.workload);
        for (const std::string& address : group.exclusive_addresses) {
            std::shared_ptr<const table::Workload>& owner = out.by_address[address];
            if (!owner || active_until(*owner) < active_until(*group.workload)) owner = group.workload;
        }
    }
}

}  // namespace belfry::capture
