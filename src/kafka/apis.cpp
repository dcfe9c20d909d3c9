#include "kafka/service.h"

namespace belfry::kafka {
namespace {

constexpr int16_t NEVER = INT16_MAX;

// key, newest version, first flexible version, handler, oldest version
constexpr Api APIS[] = {
    {1, 12, 12, answer_fetch, 4},  // older versions cannot carry record batches
    {2, 7, 6, answer_list_offsets},
    {3, 12, 9, answer_metadata},
    {8, 8, 8, answer_offset_commit},
    {9, 8, 6, answer_offset_fetch},
    {10, 4, 3, answer_find_coordinator},
    {11, 6, 6, answer_join_group},
    {12, 4, 4, answer_heartbeat},
    {13, 4, 4, answer_leave_group},
    {14, 4, 4, answer_sync_group},
    {15, 5, 5, answer_describe_groups},
    {16, 5, 3, answer_list_groups},
    {SASL_HANDSHAKE, 1, NEVER, answer_sasl_handshake},
    {API_VERSIONS, 4, 3, answer_api_versions},
    {19, 7, 5, answer_create_topics},
    {20, 6, 4, answer_delete_topics},
    {21, 2, 2, answer_delete_records},
    {22, 5, 2, answer_init_producer_id},
    {23, 4, 4, answer_offset_for_leader_epoch},
    {24, 3, 3, answer_add_partitions},
    {25, 4, 3, answer_add_offsets},
    {26, END_RENEWS, 3, answer_end_transaction},
    {28, OFFSETS_ADD, 3, answer_transaction_offsets},
    {29, 3, 2, answer_describe_acls},
    {32, 4, 4, answer_describe_configs},
    {33, 2, 2, answer_alter_configs},
    {35, 4, 2, answer_describe_log_dirs},
    {SASL_AUTHENTICATE, 2, 2, answer_sasl_authenticate},
    {37, 2, 2, answer_create_partitions},
    {42, 2, 2, answer_delete_groups},
    {43, 2, 2, answer_elect_leaders},
    {44, 1, 1, answer_incremental_alter_configs},
    {46, 0, 0, answer_list_reassignments},
    {47, 0, NEVER, answer_offset_delete},
    {48, 1, 1, answer_describe_client_quotas},
    {60, 0, 0, answer_describe_cluster},
    {61, 0, 0, answer_describe_producers},
    {65, 0, 0, answer_describe_transactions},
    {66, 1, 0, answer_list_transactions},
};

}  // namespace

std::span<const Api> apis() {
    return APIS;
}

const Api* find_api(int16_t key) {
    const auto* const at =
        std::find_if(std::begin(APIS), std::end(APIS), [&](const Api& api) { return api.key == key; });
    return at == std::end(APIS) ? nullptr : at;
}

int64_t Call::throttle(const Service& service, Quotas::Way way, uint64_t bytes) {
    if (service.quotas == nullptr) return 0;
    const std::string_view who = client.rights.user.empty() ? client_id : client.rights.user;
    throttle_ms = service.quotas->take(way, fmt::format("{}/{}", client.rights.tenant, who), bytes);
    return throttle_ms;
}

std::optional<std::vector<PartitionFaults>> read_topic_partitions(RequestReader& in) {
    std::vector<PartitionFaults> out;
    const bool is_list = in.each([&] {
        PartitionFaults& topic = out.emplace_back();
        topic.topic = in.text();
        in.each([&] { topic.partitions.emplace_back(in.i32(), Fault::none); });
        in.end_struct();
    });
    return is_list ? std::optional(std::move(out)) : std::nullopt;
}

void put_faults(ResponseWriter& out, const std::vector<PartitionFaults>& topics, Fault of_all) {
    out.begin_list(topics.size());
    for (const PartitionFaults& topic : topics) {
        out.text(topic.topic).begin_list(topic.partitions.size());
        for (const auto& [number, own] : topic.partitions) {
            // A fenced member has to learn that first.
            const bool yields =
                own == Fault::none || (own == Fault::offset_metadata_too_large && of_all != Fault::none);
            out.i32(number) << (yields ? of_all : own);
            out.end_struct();
        }
        out.end_struct();
    }
}

Fault fault_of(const Error& error) {
    switch (error.code) {
        case Code::conflict: return Fault::topic_exists;
        case Code::invalid: return Fault::invalid_config;
        case Code::exhausted: return Fault::invalid_partitions;
        case Code::not_found: return Fault::unknown_topic_or_partition;
        case Code::unavailable: return Fault::not_controller;
        default: return Fault::storage_error;
    }
}

/// Tells newer clients which transactions they can use, once all brokers know them.
void put_features(const Service& service, Call& call) {
    constexpr uint32_t SUPPORTED = 0;
    constexpr uint32_t EPOCH = 1;
    constexpr uint32_t FEATURES = 2;
    const Brokers brokers = brokers_of(service, call);
    if (!brokers.renew) return call.out.end_struct();
    std::string epoch;
    ResponseWriter(epoch, true).i64(brokers.epoch);
    std::string features;
    ResponseWriter list(features, true);
    list.begin_list(1).text("transaction.version").i16(TRANSACTION_VERSION).i16(TRANSACTION_VERSION);
    list.end_struct();
    std::string supported;
    ResponseWriter ranges(supported, true);
    // Clients that send version 3 reject a minimum of 0.
    ranges.begin_list(1).text("transaction.version").i16(call.version >= 4 ? 0 : 1).i16(TRANSACTION_VERSION);
    ranges.end_struct();
    call.out.end_struct({{SUPPORTED, supported}, {EPOCH, epoch}, {FEATURES, features}});
}

// Produce stands in the list from version 0 on although the first ones are refused: librdkafka compresses nothing otherwise.
void answer_api_versions(Service& service, Call& call) {
    call.out << Fault::none;
    call.out.begin_list(std::size(APIS) + 1);
    const auto put = [&](const Api& api) {
        call.out.i16(api.key).i16(api.version_min).i16(api.version_max);
        call.out.end_struct();
    };
    put(PRODUCE_API);
    for (const Api& api : APIS)
        put(api);
    if (call.version >= 1) call.out.i32(0);
    if (call.version >= 3) put_features(service, call);
}

}  // namespace belfry::kafka
