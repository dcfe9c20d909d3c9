// Requests about brokers that consoles and Kafka's tools send: disk usage, replicas, leaders, ACLs and quotas.
#include "kafka/service.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view LOG_DIRECTORY = "topics";  // below the data directory, whose path tenants may not see
constexpr uint64_t SIZE_SAMPLES = 8;

Fault may_describe(const Call& call) {
    return call.client.rights.reads ? Fault::none : Fault::cluster_authorization_failed;
}

/// An estimate from evenly spaced batches. It is exact for a partition with few batches.
int64_t estimate_bytes(const Partition& partition) {
    const uint64_t end = partition.end();
    uint64_t at = partition.begin();
    double bytes = 0;
    for (uint64_t left = SIZE_SAMPLES; at < end && left > 0; --left) {
        const auto batches = partition.read(at, 1);
        if (!batches.ok() || batches->empty()) break;
        const queue::Record& batch = *batches->front();
        const uint64_t next = std::min(end, std::max(batch.next_offset(), at + (end - at) / left));
        const uint64_t offsets = std::max<uint64_t>(1, batch.next_offset() - at);
        bytes +=
            static_cast<double>(batch.payload.size()) * static_cast<double>(next - at) / static_cast<double>(offsets);
        at = next;
    }
    return static_cast<int64_t>(bytes);
}

/// The partitions of a request, each once, or all of the tenant's when its list is null.
std::map<std::string, std::set<int32_t>> selected_partitions(const Service& service, Call& call) {
    std::map<std::string, std::set<int32_t>> out;
    if (const auto wanted = read_topic_partitions(call.in)) {
        for (const PartitionFaults& topic : *wanted)
            for (const auto& [number, unused] : topic.partitions)
                out[std::string(topic.topic)].insert(number);
        return out;
    }
    for (const TopicPtr& topic : service.broker.topics(call.client.rights.tenant))
        for (size_t i = 0; i < topic->partitions.size() && !topic->is_own; ++i)
            out[topic->info.name].insert(static_cast<int32_t>(i));
    return out;
}

void put_log_directory(const Service& service, Call& call, const std::map<std::string, std::set<int32_t>>& wanted) {
    std::vector<std::pair<TopicPtr, std::set<int32_t>>> found;
    for (const auto& [name, numbers] : wanted) {
        const TopicPtr topic = service.broker.find(call.client.rights.tenant, name);
        if (!topic || topic->is_own) continue;
        std::set<int32_t> existing = numbers;
        std::erase_if(existing, [&](int32_t number) { return topic->partition(number) == nullptr; });
        if (!existing.empty()) found.emplace_back(topic, std::move(existing));
    }
    ResponseWriter& out = call.out;
    (out << Fault::none).text(LOG_DIRECTORY).begin_list(found.size());
    for (const auto& [topic, numbers] : found) {
        out.text(topic->info.name).begin_list(numbers.size());
        for (const int32_t number : numbers) {
            out.i32(number).i64(estimate_bytes(*topic->partition(number))).i64(0).boolean(false);
            out.end_struct();
        }
        out.end_struct();
    }
    if (call.version >= 4) {
        const Result<DiskSpace> disk =
            service.disk_space ? service.disk_space() : make_error(Code::not_found, "no disk");
        out.i64(disk.ok() ? static_cast<int64_t>(disk->total_bytes) : -1);
        out.i64(disk.ok() ? static_cast<int64_t>(disk->free_bytes) : -1);
    }
    out.end_struct();
}

}  // namespace

void answer_describe_log_dirs(Service& service, Call& call) {
    const auto wanted = selected_partitions(service, call);
    call.in.end_struct();
    if (!call.in.ok()) return;
    const Fault fault = may_describe(call);
    call.out.i32(0);
    if (call.version >= 3) call.out << fault;
    call.out.begin_list(fault == Fault::none ? 1 : 0);
    if (fault == Fault::none) put_log_directory(service, call, wanted);
    call.out.end_struct();
}

// Every node stores every partition, so none is ever being reassigned.
void answer_list_reassignments(Service& /*service*/, Call& call) {
    (void)call.in.i32();
    (void)read_topic_partitions(call.in);
    call.in.end_struct();
    (call.out.i32(0) << may_describe(call)).text_or_null(std::nullopt).begin_list(0);
    call.out.end_struct();
}

// One node leads all partitions, and it is the preferred leader of each.
void answer_elect_leaders(Service& service, Call& call) {
    if (call.version >= 1) (void)call.in.i8();
    std::vector<PartitionFaults> wanted = read_topic_partitions(call.in).value_or(std::vector<PartitionFaults>());
    (void)call.in.i32();
    call.in.end_struct();
    const Fault fault = may_describe(call);
    ResponseWriter& out = call.out;
    out.i32(0);
    if (call.version >= 1) out << fault;
    out.begin_list(wanted.size());
    for (const PartitionFaults& one : wanted) {
        const TopicPtr topic = service.broker.find(call.client.rights.tenant, one.topic);
        out.text(one.topic).begin_list(one.partitions.size());
        for (const auto& [number, unused] : one.partitions) {
            const bool exists = topic && topic->partition(number) != nullptr;
            const Fault own = exists ? Fault::election_not_needed : Fault::unknown_topic_or_partition;
            (out.i32(number) << (fault == Fault::none ? own : fault)).text_or_null(std::nullopt);
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

// The response of a Kafka broker without an authorizer.
void answer_describe_acls(Service& /*service*/, Call& call) {
    call.out.i32(0) << Fault::security_disabled;
    call.out.text("Belfry has no ACLs; permissions belong to its API keys and users").begin_list(0);
    call.out.end_struct();
}

// `kafka.write_rate` and `kafka.read_rate` appear as the quotas of the default user.
void answer_describe_client_quotas(Service& service, Call& call) {
    constexpr int8_t MATCH_NAME = 0;  // the other match types include the default user
    bool has_components = false;
    bool matches = true;
    call.in.each([&] {
        has_components = true;
        matches &= call.in.text() == "user";
        matches &= call.in.i8() != MATCH_NAME;
        (void)call.in.text_or_null();
        call.in.end_struct();
    });
    const bool is_strict = call.in.boolean();
    call.in.end_struct();
    const Fault fault = may_describe(call);
    const KafkaConfig& config = service.broker.config();
    std::vector<std::pair<std::string_view, uint64_t>> rates = {{"producer_byte_rate", config.write_rate},
                                                                {"consumer_byte_rate", config.read_rate}};
    std::erase_if(rates, [](const auto& one) { return one.second == 0; });
    const bool has_entry = fault == Fault::none && !rates.empty() && matches && (has_components || !is_strict);
    ResponseWriter& out = call.out;
    (out.i32(0) << fault).text_or_null(std::nullopt).begin_list(has_entry ? 1 : 0);
    if (has_entry) {
        out.begin_list(1).text("user").text_or_null(std::nullopt);
        out.end_struct();
        out.begin_list(rates.size());
        for (const auto& [name, rate] : rates) {
            out.text(name).f64(static_cast<double>(rate));
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

}  // namespace belfry::kafka
