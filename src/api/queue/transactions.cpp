// Transactions for programs without a Kafka library: opened, filled, kept open, committed or cancelled.
#include "api/queue/queue_api.h"
#include "api/queue/record_json.h"
#include "api/request_fields.h"
#include "base/json.h"
#include "base/number.h"
#include "http/deferred.h"

namespace belfry::api {
namespace {

using kafka::Fault;
using kafka::TransactionInfo;
using kafka::Transactions;

constexpr int64_t TIMEOUT_MS_DEFAULT = 60'000;
constexpr int64_t TIMEOUT_MS_MAX = kafka::TRANSACTION_TIMEOUT_MS_MAX;
constexpr int64_t QUEUE_MS = 30'000;  // how long a request waits for the open one to end
// A waiting request is retried more often the closer it is to its turn.
constexpr int64_t RETRY_STEP_MS = 10;
constexpr int64_t RETRY_MS_MAX = 250;

Status status_of(Fault fault) {
    switch (fault) {
        case Fault::none: return {};
        case Fault::invalid_producer_epoch:
        case Fault::producer_fenced:
            return make_error(Code::conflict, "the producer was fenced by a newer one, or the transaction timed out");
        case Fault::invalid_transaction_state:
            return make_error(Code::conflict,
                              "the transaction is not open: it timed out, or ended with a different outcome");
        case Fault::invalid_producer_id_mapping: return make_error(Code::not_found, "transaction not found");
        default:
            return make_error(Code::try_again, "the transaction is still completing, or the disk is full: try again");
    }
}

/// The transaction of the path; `epoch` says that the caller is the one who opened it.
Result<Transactions::Producer> producer_of(const QueueApiParts& parts, const http::Request& request) {
    Transactions::Producer out;
    out.key = {request.identity.tenant, request.path_params.at("id")};
    const auto info = parts.broker.transaction(out.key);
    if (!info) return make_error(Code::not_found, "transaction {} not found", out.key.id);
    const auto epoch = parse_int(request.query.get("epoch").value_or(""));
    if (!epoch)
        return make_error(Code::invalid, "epoch is required: use the value returned when the transaction was opened");
    out.epoch = static_cast<int16_t>(*epoch);
    const bool has_ended = info->ended_id >= 0 && info->ended_epoch == out.epoch;
    out.id = has_ended ? info->ended_id : info->producer_id;
    return out;
}

/// Ends the transaction that is open under that name first, if `on_open` says so.
Transactions::Begun try_open(const QueueApiParts& parts,
                             const kafka::TransactionKey& key,
                             const std::string& on_open,
                             int64_t timeout_ms) {
    const Transactions::Begun begun = parts.transactions.open(key, timeout_ms);
    if (begun.fault != Fault::concurrent_transactions || (on_open != "commit" && on_open != "cancel")) return begun;
    if (const auto open = parts.broker.transaction(key))
        (void)parts.transactions.end_and_renew({key, open->producer_id, open->epoch}, on_open == "commit");
    return parts.transactions.open(key, timeout_ms);
}

Result<http::Response> open(const QueueApiParts& parts, const http::Request& request) {
    Warnings warnings;
    const JsonView json =
        TRY(parse_body(request.body.empty() ? "{}" : request.body,
                       {{"on_open", FieldType::string}, {"timeout_ms", FieldType::integer}}, warnings));
    const kafka::TransactionKey key{request.identity.tenant, request.path_params.at("id")};
    const std::string on_open = json.string_or("on_open", "queue");
    if (on_open != "queue" && on_open != "commit" && on_open != "cancel" && on_open != "error")
        return make_error(Code::invalid, "on_open must be queue, commit, cancel or error, not {}", on_open);
    const int64_t timeout_ms = json.int_or("timeout_ms", TIMEOUT_MS_DEFAULT);
    if (timeout_ms < 500 || timeout_ms > TIMEOUT_MS_MAX)
        return make_error(Code::invalid, "timeout_ms must be from 500 to {}", TIMEOUT_MS_MAX);
    Transactions::Begun begun{.fault = Fault::concurrent_transactions};
    TransactionWaiters::Place place;
    if (on_open == "queue") place = parts.waiters.enter(key, http::deferral_ticket(request));
    if (place.ahead == 0) begun = try_open(parts, key, on_open, timeout_ms);
    if (begun.fault == Fault::concurrent_transactions) {
        if (on_open == "error") return make_error(Code::conflict, "transaction {} is already open", key.id);
        const int64_t retry_ms = std::min(RETRY_MS_MAX, RETRY_STEP_MS * static_cast<int64_t>(place.ahead + 1));
        return http::defer(http::error_response(make_error(Code::try_again, "transaction {} is still open", key.id)),
                           {.retry_ms = retry_ms, .timeout_ms = QUEUE_MS, .ticket = place.ticket});
    }
    parts.waiters.leave(key, place.ticket);
    if (begun.fault == Fault::coordinator_not_available)
        return make_error(
            Code::try_again,
            "cannot store the transaction: the disk is full, the leader has changed, or committed offsets and "
            "transactional IDs have reached their size limit or this tenant's share of it");
    TRY(status_of(begun.fault));
    JsonWriter out;
    out.begin_object().field("id", key.id).field("epoch", begun.epoch).field("timeout_ms", timeout_ms).end_object();
    return with_field_warnings(http::json_response(out.take()), warnings);
}

Result<http::Response> write(const QueueApiParts& parts, const http::Request& request) {
    const Transactions::Producer producer = TRY(producer_of(parts, request));
    const kafka::TopicPtr topic = TRY(topic_of(parts, request));
    Warnings warnings;
    const std::vector<NewRecord> records =
        TRY(read_records_json(request.body, parts.broker.clock().now_ms(), warnings));
    const TransactionInfo info = parts.broker.transaction(producer.key).value_or(TransactionInfo());
    const std::vector<RecordBatch> batches =
        TRY(make_batches(records, *topic, parts.broker, {producer.id, producer.epoch}, info.partitions));
    std::vector<kafka::PartitionKey> partitions;
    for (const RecordBatch& batch : batches)
        partitions.push_back({topic->info.id, batch.partition});
    TRY(status_of(parts.transactions.add_partitions(producer, partitions)));
    const Transactions::Writing writing = parts.transactions.begin_write(producer, partitions);
    TRY(status_of(writing.fault()));
    return with_field_warnings(TRY(write_batches(batches, *topic, parts.broker)), warnings);
}

/// The last one under that name, whether open or ended.
Result<http::Response> show(const QueueApiParts& parts, const http::Request& request) {
    const kafka::TransactionKey key{request.identity.tenant, request.path_params.at("id")};
    const auto info = parts.broker.transaction(key);
    if (!info) return make_error(Code::not_found, "transaction {} not found", key.id);
    const auto ended = [&]() -> std::string_view {
        if (info->ended_by == TransactionInfo::Stage::committing) return "committed";
        return info->ended_by == TransactionInfo::Stage::aborting ? "cancelled" : "none";
    };
    JsonWriter out;
    out.begin_object()
        .field("id", key.id)
        .field("epoch", info->epoch)
        .field("state", info->stage == TransactionInfo::Stage::idle ? ended() : std::string_view("open"))
        .field("changed_ms", info->changed_ms)
        .field("timeout_ms", info->timeout_ms)
        .end_object();
    return http::json_response(out.take());
}

/// Positions of groups that count when the transaction is committed.
Result<http::Response> add_positions(const QueueApiParts& parts, const http::Request& request) {
    const Transactions::Producer producer = TRY(producer_of(parts, request));
    const JsonView json = TRY(JsonView::parse(request.body));
    const kafka::GroupKey group{request.identity.tenant, json.string_or("group", "")};
    if (group.group.empty())
        return make_error(Code::invalid, "group is required: the consumer group to commit offsets for");
    if (auto forbidden = forbid_protected(parts, request, group.group, topics_in(json.get("positions"))))
        return *std::move(forbidden);
    const kafka::Broker::Offsets offsets = TRY(read_positions(parts, request, json.get("positions")));
    TRY(status_of(parts.transactions.add_offsets(producer, group, offsets)));
    return http::empty_response();
}

Result<http::Response> keep_open(const QueueApiParts& parts, const http::Request& request) {
    TRY(status_of(parts.transactions.keep_open(TRY(producer_of(parts, request)))));
    return http::empty_response();
}

/// Whether the transaction is open in a partition of the topic, or has ended one.
bool has_written(const TransactionInfo& info, uint32_t topic) {
    return std::ranges::any_of(info.partitions, [&](const auto& one) { return one.topic == topic; }) ||
           std::ranges::any_of(info.ended_partitions, [&](const auto& one) { return one.first.topic == topic; });
}

/// All of it, or with `topic` (and `partition`) that part alone.
Result<http::Response> end(const QueueApiParts& parts, const http::Request& request, bool committed) {
    const Transactions::Producer producer = TRY(producer_of(parts, request));
    const auto name = request.param("topic");
    if (!name) {
        if (request.param("partition")) return make_error(Code::invalid, "partition requires topic");
        const Fault fault = parts.transactions.end_and_renew(producer, committed).fault;
        // A retry may arrive after others have opened and ended transactions of the same name.
        const auto info = fault == Fault::none ? std::nullopt : parts.broker.transaction(producer.key);
        const bool is_retry = info && kafka::was_committed(*info, producer.epoch) == committed;
        if (!is_retry) TRY(status_of(fault));
        return http::empty_response();
    }
    const kafka::TopicPtr topic = parts.broker.find(request.identity.tenant, *name);
    if (!topic) return make_error(Code::not_found, "topic {} not found", *name);
    const auto only = request.param("partition");
    std::vector<kafka::PartitionKey> partitions;
    if (!only && has_written(parts.broker.transaction(producer.key).value_or(TransactionInfo()), topic->info.id)) {
        TRY(status_of(parts.transactions.end_topic(producer, topic->info.id, committed)));
        return http::empty_response();
    }
    for (uint32_t i = 0; only && i < topic->partitions.size(); ++i)
        if (*only == std::to_string(i)) partitions.push_back({topic->info.id, i});
    if (partitions.empty())
        return make_error(Code::not_found, "the transaction has no records in that topic or partition");
    TRY(status_of(parts.transactions.end_partitions(producer, partitions, committed)));
    return http::empty_response();
}

}  // namespace

void add_transaction_rows(http::RouteTable<QueueApiParts>& rows) {
    const std::string one = "/api/v1/belfry/queue/transactions/:id";
    const auto ends = [](bool committed) {
        return [committed](const QueueApiParts& parts, const http::Request& request) {
            return end(parts, request, committed);
        };
    };
    rows.push_back({"GET", one, http::Access::read, show});
    rows.push_back({"POST", one, http::Access::ingest, open, {.plain_body = true}});
    rows.push_back({"POST", one + "/topics/:topic", http::Access::ingest, write, {.plain_body = true}});
    rows.push_back({"POST", one + "/positions", http::Access::ingest, add_positions, {.plain_body = true}});
    rows.push_back({"POST", one + "/keep-open", http::Access::ingest, keep_open});
    rows.push_back({"POST", one + "/commit", http::Access::ingest, ends(true)});
    rows.push_back({"POST", one + "/cancel", http::Access::ingest, ends(false)});
}

}  // namespace belfry::api
