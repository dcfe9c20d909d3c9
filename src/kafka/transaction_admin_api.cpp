// The requests of kafka-transactions.sh: transactions and the producers of a partition (KIP-664).
#include "kafka/service.h"

namespace belfry::kafka {
namespace {

constexpr std::string_view TRANSACTION_STATES[] = {
    "Empty",          "Ongoing",       "PrepareCommit",     "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "PrepareEpochFence", "Dead"};

std::string_view state_of(const TransactionInfo& info) {
    using Stage = TransactionInfo::Stage;
    if (info.stage == Stage::open) return "Ongoing";
    if (info.stage != Stage::idle) return info.stage == Stage::committing ? "PrepareCommit" : "PrepareAbort";
    if (info.ended_by == Stage::idle) return "Empty";
    return info.ended_by == Stage::committing ? "CompleteCommit" : "CompleteAbort";
}

void put_transaction_topics(const std::vector<TopicPtr>& topics, const TransactionInfo& info, ResponseWriter& out) {
    std::vector<std::pair<std::string_view, std::vector<uint32_t>>> found;
    for (const TopicPtr& topic : topics) {
        std::vector<uint32_t> numbers;
        for (auto at = info.partitions.lower_bound({topic->info.id, 0});
             at != info.partitions.end() && at->topic == topic->info.id; ++at)
            numbers.push_back(at->number);
        if (!numbers.empty()) found.emplace_back(topic->info.name, std::move(numbers));
    }
    out.begin_list(found.size());
    for (const auto& [name, numbers] : found) {
        out.text(name).begin_list(numbers.size());
        for (const uint32_t number : numbers)
            out.i32(static_cast<int32_t>(number));
        out.end_struct();
    }
}

void put_producers(PartitionState state, ResponseWriter& out) {
    for (const auto& [id, first] : state.open)  // transactions over HTTP have no sequence numbers
        state.producers.try_emplace(id, ProducerState{.epoch = -1, .time_ms = -1, .batches = {}});
    out.begin_list(state.producers.size());
    for (const auto& [id, producer] : state.producers) {
        const auto open = state.open.find(id);
        out.i64(id).i32(producer.epoch).i32(producer.batches.empty() ? -1 : producer.batches.back().last);
        out.i64(producer.time_ms).i32(-1).i64(open == state.open.end() ? -1 : static_cast<int64_t>(open->second));
        out.end_struct();
    }
}

}  // namespace

void answer_describe_producers(Service& service, Call& call) {
    const auto wanted = read_topic_partitions(call.in).value_or(std::vector<PartitionFaults>());
    call.in.end_struct();
    if (!call.in.ok()) return;
    ResponseWriter& out = call.out;
    out.i32(0).begin_list(wanted.size());
    std::set<const Partition*> described;  // a partition's producers can take megabytes, so each is described once
    for (const PartitionFaults& one : wanted) {
        const TopicPtr topic = service.broker.find(call.client.rights.tenant, one.topic);
        out.text(one.topic).begin_list(one.partitions.size());
        for (const auto& [number, unused] : one.partitions) {
            Partition* const partition = topic && service.broker.leads() ? topic->partition(number) : nullptr;
            Fault fault = partition == nullptr ? fault_of_absent(service) : Fault::none;
            if (partition != nullptr && !described.insert(partition).second) fault = Fault::invalid_request;
            if (!call.client.rights.reads) fault = Fault::topic_authorization_failed;
            (out.i32(number) << fault).text_or_null(std::nullopt);
            put_producers(partition != nullptr && fault == Fault::none ? partition->state() : PartitionState(), out);
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

void answer_describe_transactions(Service& service, Call& call) {
    std::set<std::string_view> ids;
    call.in.each([&] { ids.insert(call.in.text()); });
    call.in.end_struct();
    if (!call.in.ok()) return;
    const std::vector<TopicPtr> topics = service.broker.topics(call.client.rights.tenant);
    ResponseWriter& out = call.out;
    out.i32(0).begin_list(ids.size());
    for (const std::string_view id : ids) {
        const auto found = service.broker.transaction({call.client.rights.tenant, std::string(id)});
        Fault fault = found ? Fault::none : Fault::transactional_id_not_found;
        if (!service.broker.leads()) fault = Fault::not_coordinator;
        if (!call.client.rights.reads) fault = Fault::transactional_id_authorization_failed;
        const bool ok = fault == Fault::none;
        const TransactionInfo info = ok && found ? *found : TransactionInfo{.producer_id = 0};
        const std::string_view state = ok ? state_of(info) : "";
        (out << fault).text(id).text(state).i32(static_cast<int32_t>(info.timeout_ms));
        out.i64(state == "Empty" ? -1 : info.started_ms).i64(info.producer_id).i16(info.epoch);
        put_transaction_topics(topics, info, out);
        out.end_struct();
    }
    out.end_struct();
}

void answer_list_transactions(Service& service, Call& call) {
    std::set<std::string_view> states;
    std::set<int64_t> producers;
    call.in.each([&] { states.insert(call.in.text()); });
    call.in.each([&] { producers.insert(call.in.i64()); });
    const int64_t longer_than_ms = call.version >= 1 ? call.in.i64() : -1;
    call.in.end_struct();
    if (!call.in.ok()) return;
    std::map<TransactionKey, TransactionInfo> found;
    if (call.client.rights.reads && service.broker.leads()) found = service.broker.transactions();
    const int64_t now_ms = service.broker.clock().now_ms();
    std::erase_if(found, [&](const auto& one) {
        const TransactionInfo& info = one.second;
        return one.first.tenant != call.client.rights.tenant || (!states.empty() && !states.contains(state_of(info))) ||
               (!producers.empty() && !producers.contains(info.producer_id)) ||
               (longer_than_ms >= 0 && now_ms - info.started_ms <= longer_than_ms);
    });
    for (const std::string_view known : TRANSACTION_STATES)
        states.erase(known);
    ResponseWriter& out = call.out;
    (out.i32(0) << Fault::none).begin_list(states.size());
    for (const std::string_view unknown : states)
        out.text(unknown);
    out.begin_list(found.size());
    for (const auto& [key, info] : found) {
        out.text(key.id).i64(info.producer_id).text(state_of(info));
        out.end_struct();
    }
    out.end_struct();
}

}  // namespace belfry::kafka
