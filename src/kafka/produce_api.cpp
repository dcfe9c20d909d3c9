#include "kafka/service.h"
#include "kafka/topic_settings.h"

namespace belfry::kafka {
namespace {

constexpr int16_t FIRST_VERSION = 3;  // with batches of version 2
constexpr int16_t ABORTABLE_VERSION = 11;
constexpr size_t BATCH_BYTES_MAX = 256UL << 20;  // decompressed

/// The partitions of a request that are written to in a transaction become part of it together, before the first batch.
Fault add_written(const Service& service, const Call& call, const TransactionKey& transaction) {
    RequestReader in = call.in;
    Transactions::Producer producer{.key = transaction};
    std::vector<PartitionKey> partitions;
    in.each([&] {
        const TopicPtr topic = service.broker.find(call.client.rights.tenant, in.text());
        in.each([&] {
            const int32_t number = in.i32();
            const std::string_view records = in.bytes();
            in.end_struct();
            if (!topic || topic->partition(number) == nullptr || records.size() < BATCH_HEADER_BYTES) return;
            const BatchHeader header = read_batch_header(records);
            if (!header.is_transactional()) return;
            producer.id = header.producer_id;
            producer.epoch = header.producer_epoch;
            partitions.push_back({topic->info.id, static_cast<uint32_t>(number)});
        });
        in.end_struct();
    });
    return partitions.empty() || !in.ok() ? Fault::none : service.transactions.add_partitions(producer, partitions);
}

/// Who writes in a transaction, and how he is told that a partition does not belong to it.
struct Origin {
    TransactionKey transaction;
    Fault not_open = Fault::invalid_transaction_state;
    bool adds = false;          // transaction version 2
    Fault added = Fault::none;  // what became of `add_written`
};

/// Checks that it is open, and keeps it open while the answer lasts.
Transactions::Writing begin_write(const Service& service,
                                  const Origin& from,
                                  const BatchHeader& header,
                                  PartitionKey place) {
    if (!header.is_transactional()) {
        const bool is_inside = header.producer_id >= 0 && service.transactions.is_open(header.producer_id, place);
        return Transactions::Writing(is_inside ? Fault::invalid_transaction_state : Fault::none);
    }
    if (from.transaction.id.empty()) return Transactions::Writing(Fault::transactional_id_authorization_failed);
    if (from.added == Fault::concurrent_transactions || from.added == Fault::coordinator_not_available)
        return Transactions::Writing(Fault::not_enough_replicas);  // clients send again
    Transactions::Writing out =
        service.transactions.begin_write({from.transaction, header.producer_id, header.producer_epoch}, {place});
    return out.fault() == Fault::invalid_transaction_state ? Transactions::Writing(from.not_open) : std::move(out);
}

/// A partition takes one batch of a request, as Kafka does.
Sent append(const Service& service, const Topic& topic, uint32_t number, std::string_view records, const Origin& from) {
    const auto refuse = [](Fault fault, std::string reason) { return Sent{fault, std::move(reason), {}, 0}; };
    if (records.empty()) return refuse(Fault::invalid_record, "no records");
    const CheckedBatch batch = check_batch(records);
    if (batch.fault != Fault::none) return refuse(batch.fault, std::string(batch.reason));
    if (batch.header.size != records.size())
        return refuse(Fault::invalid_record, "a request must have exactly one batch per partition");
    if (get_be64(records.data()) != 0) return refuse(Fault::invalid_record, "the base offset of a batch must be 0");
    if (batch.header.producer_id >= 0 && batch.header.base_sequence < 0)
        return refuse(Fault::invalid_record, "a batch with a producer ID must have a sequence number");
    const uint64_t limit = record_bytes_max(topic.info, service.broker.config());
    if (records.size() > limit)
        return refuse(Fault::message_too_large,
                      fmt::format("the batch has {} bytes, the limit is {}", records.size(), limit));
    std::string corrected;
    if (batch.header.has_append_time()) {  // consumers would take the producer's timestamp for the broker's
        if (timestamp_rules(topic.info).uses_append_time)
            return refuse(Fault::invalid_timestamp, "only the broker may set the timestamp type LogAppendTime");
        corrected = records;
        set_has_append_time(corrected, false);
        records = corrected;
    }
    const Result<CheckedRecords> content = check_records(records, BATCH_BYTES_MAX);
    if (!content.ok())
        return refuse(content.error().code == Code::too_large ? Fault::message_too_large : Fault::invalid_record,
                      content.error().message);
    if (topic.info.is_compacted() && !content->all_have_keys)
        return refuse(Fault::invalid_record, "records in a compacted topic require a key");
    const Transactions::Writing writing = begin_write(service, from, batch.header, {topic.info.id, number});
    if (writing.fault() != Fault::none)
        return refuse(writing.fault(), batch.header.is_transactional()
                                           ? "the transaction is not open, or does not include this partition"
                                           : "a producer with an open transaction must write transactional batches");
    // Seeking by time relies on the header.
    if (!corrected.empty() || content->newest_timestamp_ms != batch.header.newest_timestamp_ms) {
        if (corrected.empty()) corrected = records;
        set_newest_timestamp(corrected, content->newest_timestamp_ms);
        records = corrected;
    }
    const bool starts_at_zero = from.adds && batch.header.is_transactional();
    return topic.partitions[number]->append(records, read_batch_header(records), service.broker.clock().now_ms(),
                                            starts_at_zero ? FirstSequence::zero : FirstSequence::any);
}

}  // namespace

Produced begin_produce(Service& service, Call& call) {
    Produced out;
    Origin from{.transaction = {call.client.rights.tenant, ""}};
    if (call.version >= FIRST_VERSION) from.transaction.id = call.in.text();
    if (call.version >= ABORTABLE_VERSION) from.not_open = Fault::transaction_abortable;
    out.acks = call.in.i16();
    out.throttle_ms = call.throttle(service, Quotas::Way::write, call.in.rest().size());
    (void)call.in.i32();  // a sync takes as long as it takes
    const bool has_valid_acks = out.acks >= -1 && out.acks <= 1;
    from.adds = call.version >= PRODUCE_ADDS && !from.transaction.id.empty() && call.client.rights.writes;
    if (from.adds && has_valid_acks && service.broker.leads())
        from.added = add_written(service, call, from.transaction);
    call.in.each([&] {
        Produced::Place& place = out.topics.emplace_back();
        place.topic = call.in.text();
        place.found = service.broker.find(call.client.rights.tenant, place.topic);
        const TopicPtr& topic = place.found;
        call.in.each([&] {
            const int32_t number = call.in.i32();
            const std::string_view records = call.in.bytes();
            call.in.end_struct();
            Sent sent;
            Partition* const partition = topic ? topic->partition(number) : nullptr;
            if (!service.broker.leads())
                sent = {Fault::not_leader, "another node is the leader", {}, 0};
            else if (!call.client.rights.writes)
                sent = {Fault::topic_authorization_failed, "this client is not authorized to write", {}, 0};
            else if (call.version < FIRST_VERSION)
                sent = {Fault::unsupported_version, "Produce requires API version 3 or later", {}, 0};
            else if (partition == nullptr)
                sent = {Fault::unknown_topic_or_partition, "unknown partition", {}, 0};
            else if (!has_valid_acks)
                sent = {Fault::invalid_required_acks, "acks must be -1, 0 or 1", {}, 0};
            else if (call.in.ok())
                sent = append(service, *topic, static_cast<uint32_t>(number), records, from);
            place.partitions.emplace_back(number, std::move(sent));
        });
        call.in.end_struct();
    });
    call.in.end_struct();
    return out;
}

bool answer_produce(Produced& produced, int16_t version, ResponseWriter& out) {
    bool all = true;
    out.begin_list(produced.topics.size());
    for (Produced::Place& place : produced.topics) {
        out.text(place.topic).begin_list(place.partitions.size());
        for (auto& [number, sent] : place.partitions) {
            sent.wait();
            const bool ok = sent.fault == Fault::none;
            const Partition* const partition = ok && place.found ? place.found->partition(number) : nullptr;
            all = all && ok;
            out.i32(number) << sent.fault;
            out.i64(ok ? static_cast<int64_t>(sent.offset) : -1);
            if (version >= 2) out.i64(ok ? sent.append_ms : -1);
            if (version >= 5) out.i64(partition != nullptr ? static_cast<int64_t>(partition->begin()) : -1);
            if (version >= 8) {
                out.begin_list(0);
                out.text_or_null(ok ? std::nullopt : std::optional<std::string_view>(sent.reason));
            }
            out.end_struct();
        }
        out.end_struct();
    }
    if (version >= 1) out.i32(static_cast<int32_t>(produced.throttle_ms));
    out.end_struct();
    return all;
}

}  // namespace belfry::kafka
