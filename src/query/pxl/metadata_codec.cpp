#include "query/pxl/metadata_codec.h"

#include <unordered_map>

namespace belfry::pxl {
namespace {

using table::Workload;
using WorkloadPtr = std::shared_ptr<const Workload>;

constexpr std::string Workload::*WORKLOAD_TEXTS[] = {
    &Workload::pod_id,         &Workload::pod_name,  &Workload::service_id,   &Workload::service_name,
    &Workload::namespace_name, &Workload::node_name, &Workload::container_id, &Workload::container_name,
    &Workload::unit,           &Workload::ip};

/// A list of items, which is written after its length.
struct CountedItems {
    size_t count = 0;
    std::string bytes;

    std::string& add() {
        ++count;
        return bytes;
    }
    void write(std::string& out) const {
        put_varint(out, count);
        out += bytes;
    }
};

/// Numbers the workloads in the order of their first use.
class WorkloadTable {
  public:
    size_t index_of(const Workload& workload) {
        const auto [entry, added] = indexes_.try_emplace(&workload, items_.count);
        if (!added) return entry->second;
        std::string& out = items_.add();
        for (const auto text : WORKLOAD_TEXTS)
            put_sized(out, workload.*text);
        put_zigzag(out, workload.start_ns);
        put_zigzag(out, workload.stop_ns);
        return entry->second;
    }
    [[nodiscard]] const CountedItems& items() const { return items_; }

  private:
    std::unordered_map<const Workload*, size_t> indexes_;
    CountedItems items_;
};

Result<std::vector<WorkloadPtr>> decode_workloads(WireFields& in) {
    std::vector<WorkloadPtr> out;
    for (size_t left = TRY(in.count()); left > 0; --left) {
        auto workload = std::make_shared<Workload>();
        for (const auto text : WORKLOAD_TEXTS)
            (*workload).*text = TRY(in.text());
        workload->start_ns = TRY(in.signed_number());
        workload->stop_ns = TRY(in.signed_number());
        out.push_back(std::move(workload));
    }
    return out;
}

/// Every node that runs a pod of a Service reports its cluster IP.
bool is_same_service(const Workload& a, const Workload& b) {
    return a.pod_id.empty() && b.pod_id.empty() && a.service_id == b.service_id;
}

}  // namespace

void encode_metadata(const Environment& environment,
                     const MetadataNeeds& needs,
                     const UpidSet& upids,
                     std::string& out) {
    const table::Metadata& metadata = *environment.metadata;
    WorkloadTable workloads;
    CountedItems processes;
    CountedItems addresses;
    CountedItems host_names;
    if (needs.workloads)
        for (const WorkloadPtr& workload : metadata.workloads)
            workloads.index_of(*workload);
    for (const auto& [upid, process] : metadata.processes) {
        if (!needs.all_processes && !upids.contains(upid)) continue;
        std::string& item = processes.add();
        put_le(item, upid);
        put_sized(item, process->name);
        put_sized(item, environment.arguments_restricted ? process->name : process->command_line);
        put_varint(item, workloads.index_of(*process->workload));
    }
    if (needs.addresses) {
        for (const auto& [address, workload] : metadata.by_address) {
            put_sized(addresses.add(), address);
            put_varint(addresses.bytes, workloads.index_of(*workload));
        }
    }
    if (needs.host_names) {
        for (const auto& [address, name] : metadata.host_names) {
            put_sized(host_names.add(), address);
            put_sized(host_names.bytes, name);
        }
    }
    workloads.items().write(out);
    for (const CountedItems* items : {&processes, &addresses, &host_names})
        items->write(out);
}

Status MetadataMerger::add(WireFields& in) {
    const std::vector<WorkloadPtr> workloads = TRY(decode_workloads(in));
    merged_.workloads.insert(merged_.workloads.end(), workloads.begin(), workloads.end());
    for (size_t left = TRY(in.count()); left > 0; --left) {
        const auto upid = TRY(in.fixed<table::Uint128>());
        auto process = std::make_shared<table::Process>();
        process->name = TRY(in.text());
        process->command_line = TRY(in.text());
        process->workload = workloads[TRY(in.index(workloads.size()))];
        merged_.processes.try_emplace(upid, std::move(process));
    }
    for (size_t left = TRY(in.count()); left > 0; --left) {
        const std::string address(TRY(in.text()));
        const WorkloadPtr& workload = workloads[TRY(in.index(workloads.size()))];
        const auto known = merged_.by_address.find(address);
        if (seen_addresses_.insert(address).second)
            merged_.by_address.emplace(address, workload);
        else if (known != merged_.by_address.end() && !is_same_service(*known->second, *workload))
            merged_.by_address.erase(known);
    }
    for (size_t left = TRY(in.count()); left > 0; --left) {
        const std::string address(TRY(in.text()));
        const std::string_view name = TRY(in.text());
        merged_.host_names.try_emplace(address, name);
    }
    return {};
}

}  // namespace belfry::pxl
