// What a producer of transactions asks for.
#include "kafka/service.h"

namespace belfry::kafka {
namespace {

/// Request versions from `fenced_from` on have an error code of their own for a fenced producer.
Fault for_version(Fault fault, const Call& call, int16_t fenced_from) {
    if (fault != Fault::invalid_producer_epoch && fault != Fault::producer_fenced) return fault;
    return call.version >= fenced_from ? Fault::producer_fenced : Fault::invalid_producer_epoch;
}

Transactions::Producer read_producer(Call& call) {
    Transactions::Producer out;
    out.key = {call.client.rights.tenant, std::string(call.in.text())};
    return out;
}

void read_ids(Call& call, Transactions::Producer& out) {
    out.id = call.in.i64();
    out.epoch = call.in.i16();
}

}  // namespace

void answer_init_producer_id(Service& service, Call& call) {
    const auto name = call.in.text_or_null();
    const int32_t timeout_ms = call.in.i32();
    Transactions::Producer producer;
    if (call.version >= 3) read_ids(call, producer);
    call.in.end_struct();
    if (!call.in.ok()) return;
    Transactions::Begun begun;
    if (!call.client.rights.writes) {
        begun.fault = Fault::cluster_authorization_failed;
    } else if ((name && name->empty()) || (producer.id < 0) != (producer.epoch < 0)) {
        begun.fault = Fault::invalid_request;
    } else if (name && (timeout_ms <= 0 || timeout_ms > TRANSACTION_TIMEOUT_MS_MAX)) {
        begun.fault = Fault::invalid_transaction_timeout;
    } else if (name) {
        producer.key = {call.client.rights.tenant, std::string(*name)};
        begun = service.transactions.begin(producer, timeout_ms);
    } else if (const Result<int64_t> made = service.broker.new_producer_id(); made.ok()) {
        begun.id = *made;
        begun.epoch = 0;
    } else {
        begun.fault = Fault::coordinator_not_available;
    }
    call.out.i32(0) << for_version(begun.fault, call, 4);
    call.out.i64(begun.id).i16(begun.epoch);
    call.out.end_struct();
}

void answer_add_partitions(Service& service, Call& call) {
    Transactions::Producer producer = read_producer(call);
    read_ids(call, producer);
    std::vector<PartitionFaults> places;
    std::vector<PartitionKey> wanted;
    bool missing = false;
    call.in.each([&] {
        PartitionFaults& place = places.emplace_back();
        place.topic = call.in.text();
        const TopicPtr topic = service.broker.find(call.client.rights.tenant, place.topic);
        call.in.each([&] {
            const int32_t number = call.in.i32();
            const bool there = topic && topic->partition(number) != nullptr;
            missing |= !there;
            place.partitions.emplace_back(number, there ? Fault::none : Fault::unknown_topic_or_partition);
            if (there) wanted.push_back({topic->info.id, static_cast<uint32_t>(number)});
        });
        call.in.end_struct();
    });
    call.in.end_struct();
    if (!call.in.ok()) return;
    Fault fault = Fault::operation_not_attempted;  // all or none
    if (!call.client.rights.writes)
        fault = Fault::topic_authorization_failed;
    else if (!missing)
        fault = service.transactions.add_partitions(producer, wanted);
    put_faults(call.out.i32(0), places, for_version(fault, call, 2));
    call.out.end_struct();
}

void answer_add_offsets(Service& service, Call& call) {
    Transactions::Producer producer = read_producer(call);
    read_ids(call, producer);
    (void)call.in.text();  // the group
    call.in.end_struct();
    if (!call.in.ok()) return;
    // its positions come with the next request
    const Fault fault = call.client.rights.writes ? service.transactions.add_partitions(producer, {})
                                                  : Fault::group_authorization_failed;
    call.out.i32(0) << for_version(fault, call, 2);
    call.out.end_struct();
}

void answer_end_transaction(Service& service, Call& call) {
    Transactions::Producer producer = read_producer(call);
    read_ids(call, producer);
    const bool committed = call.in.boolean();
    call.in.end_struct();
    if (!call.in.ok()) return;
    const bool renews = call.version >= END_RENEWS;
    Transactions::Begun ended{.fault = Fault::cluster_authorization_failed};
    if (call.client.rights.writes && renews)
        ended = service.transactions.end_and_renew(producer, committed);
    else if (call.client.rights.writes)
        ended.fault = service.transactions.end(producer, committed);
    call.out.i32(0) << for_version(ended.fault, call, 2);
    if (renews) call.out.i64(ended.id).i16(ended.epoch);
    call.out.end_struct();
}

void answer_transaction_offsets(Service& service, Call& call) {
    RequestReader& in = call.in;
    Transactions::Producer producer = read_producer(call);
    Groups::Member member;
    member.group = {call.client.rights.tenant, std::string(in.text())};
    read_ids(call, producer);
    if (call.version >= 3) {
        member.generation = in.i32();
        member.id = in.text();
        if (const auto instance = in.text_or_null()) member.instance = std::string(*instance);
    }
    const SentPositions sent = read_positions(service, call, member.group, 2);
    if (!in.ok()) return;
    // older clients do not say which member they are
    Fault fault = call.client.rights.writes ? Fault::none : Fault::group_authorization_failed;
    if (fault == Fault::none && (!member.id.empty() || member.generation >= 0))
        fault = service.groups.may_commit(member, Groups::Commit::transactional);
    const bool all_rejected = sent.offsets.empty() && !sent.answers.empty();  // that opens no transaction
    if (fault == Fault::none && call.version >= OFFSETS_ADD && !all_rejected)
        fault = service.transactions.add_partitions(producer, {});
    if (fault == Fault::none) fault = service.transactions.add_offsets(producer, member.group, sent.offsets);
    if (fault == Fault::invalid_transaction_state && call.version >= 4) fault = Fault::transaction_abortable;
    put_faults(call.out.i32(0), sent.answers, fault);
    call.out.end_struct();
}

}  // namespace belfry::kafka
