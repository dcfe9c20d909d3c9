// Transactions as they stand in a topic. Each has an id, which says where it begins, so that it is found without a search; a batch
// that was written without a transaction counts as one that was committed at once.
#include "api/queue/queue_api.h"
#include "api/queue/record_json.h"
#include "base/number.h"
#include "kafka/record_reader.h"
#include "kafka/transaction_scan.h"

namespace belfry::api {
namespace {

constexpr uint64_t LIMIT_DEFAULT = 100;
constexpr uint64_t LIMIT_MAX = 10'000;
constexpr int64_t READ_BYTES_MAX = 256LL << 20;  // for one answer, which then says where to go on
constexpr size_t ANSWER_BYTES_MAX = 16UL << 20;
constexpr size_t BATCH_BYTES_MAX = 256UL << 20;  // out of its compression

struct Written {
    uint64_t first = 0;
    uint64_t end = 0;  // behind the last thing of it
    uint64_t records = 0;
    int64_t time_ms = 0;
    std::string_view state = "open";
};

/// Reads the transaction to its end.
Result<Written> summarize(const kafka::Partition& partition, kafka::TransactionReader reader, int64_t& budget_bytes) {
    using State = kafka::TransactionReader::State;
    Written out{.first = reader.first(), .time_ms = reader.time_ms()};
    while (const queue::RecordPtr batch = TRY(reader.next(partition))) {
        out.records += kafka::read_batch_header(batch->payload).record_count;
        budget_bytes -= static_cast<int64_t>(batch->payload.size());
    }
    out.end = reader.end();
    if (reader.state() != State::open) out.state = reader.state() == State::committed ? "committed" : "cancelled";
    return out;
}

/// Gives transactions that begin in [from, to) in the order in which they begin; gives where to go on from.
Result<uint64_t> each_written(const kafka::Partition& partition,
                              uint64_t from,
                              uint64_t to,
                              int64_t budget_bytes,
                              const std::function<bool(const Written&)>& visit) {
    kafka::TransactionScan scan(from);
    bool goes_on = true;
    while (const auto found = TRY(scan.find(partition, to, budget_bytes))) {
        if (!goes_on) break;
        scan.pass();
        goes_on = visit(TRY(summarize(partition, *found, budget_bytes)));
    }
    return scan.offset();
}

/// The committed transaction with the highest ID. Searches backwards in growing steps.
Result<std::optional<Written>> last_committed(const kafka::Partition& partition, uint64_t end) {
    std::optional<Written> last;
    for (uint64_t step = 16; !last && end > partition.begin(); step *= 2) {
        const uint64_t from = end - std::min(end, step);
        TRY(each_written(partition, from, end, INT64_MAX, [&](const Written& one) {
            if (one.state == "committed") last = one;
            return true;
        }));
        end = from;
    }
    return last;
}

void write_transaction(JsonWriter& json, uint32_t partition, const Written& one) {
    json.field("id", transaction_id(partition, one.first))
        .field("partition", partition)
        .field("state", one.state)
        .field("first", one.first)
        .field("end", one.end)
        .field("records", one.records)
        .field("time_ms", one.time_ms);
}

Result<http::Response> list(const QueueApiParts& parts, const http::Request& request) {
    const kafka::TopicPtr topic = TRY(topic_of(parts, request));
    const uint64_t number = TRY(number_param(request, "partition", 0));
    if (number >= topic->partitions.size())
        return make_error(Code::not_found, "{} has no partition {}", topic->info.name, number);
    const kafka::Partition& partition = *topic->partitions[number];
    const uint64_t limit = TRY(number_param(request, "limit", LIMIT_DEFAULT));
    if (limit == 0 || limit > LIMIT_MAX) return make_error(Code::invalid, "limit must be from 1 to {}", LIMIT_MAX);
    uint64_t from = TRY(number_param(request, "from", partition.begin()));
    const uint64_t to = TRY(number_param(request, "to", UINT64_MAX));
    if (request.param("time_ms")) {
        const auto time_ms = static_cast<int64_t>(TRY(number_param(request, "time_ms", 0)));
        from = TRY(kafka::find_time(partition, time_ms, false)).offset;
    }
    const bool only_last = request.param("last").value_or("false") == "true";
    JsonWriter json;
    json.begin_object().key("transactions").begin_array();
    uint64_t next = from;
    if (only_last) {
        next = partition.end();
        if (const std::optional<Written> last = TRY(last_committed(partition, next))) {
            json.begin_object();
            write_transaction(json, static_cast<uint32_t>(number), *last);
            json.end_object();
        }
    } else {
        uint64_t left = limit;
        next = TRY(each_written(partition, from, to, READ_BYTES_MAX, [&](const Written& one) {
            json.begin_object();
            write_transaction(json, static_cast<uint32_t>(number), one);
            json.end_object();
            return --left > 0;
        }));
    }
    json.end_array().field("next", next).end_object();
    return http::json_response(json.take());
}

/// "0-1234": partition and first offset.
Result<http::Response> show(const QueueApiParts& parts, const http::Request& request) {
    const kafka::TopicPtr topic = TRY(topic_of(parts, request));
    const std::string& id = request.path_params.at("id");
    const size_t dash = std::min(id.find('-'), id.size());
    const auto number = parse_uint(std::string_view(id).substr(0, dash));
    const auto first = parse_uint(std::string_view(id).substr(std::min(dash + 1, id.size())));
    const Error missing = make_error(Code::not_found, "{} has no transaction {}", topic->info.name, id);
    if (!number || !first || *number >= topic->partitions.size()) return missing;
    const kafka::Partition& partition = *topic->partitions[*number];
    int64_t budget_bytes = READ_BYTES_MAX;
    auto reader = TRY(kafka::TransactionScan(*first).find(partition, *first + 1, budget_bytes));
    if (!reader) return missing;

    JsonWriter json;
    json.begin_object();
    write_transaction(json, static_cast<uint32_t>(*number), TRY(summarize(partition, *reader, budget_bytes)));
    json.key("items").begin_array();
    bool full = false;
    while (!full) {
        const queue::RecordPtr batch = TRY(reader->next(partition));
        if (!batch) break;
        TRY(kafka::each_record(batch->payload, static_cast<int64_t>(batch->offset), BATCH_BYTES_MAX,
                               [&](const kafka::BatchRecord& record) {
                                   write_record(json, static_cast<uint32_t>(*number), record);
                                   full = json.text().size() > ANSWER_BYTES_MAX;
                                   return !full;
                               }));
    }
    json.end_array().field("complete", !full).end_object();
    return http::json_response(json.take());
}

}  // namespace

void add_written_rows(http::RouteTable<QueueApiParts>& rows) {
    const std::string path = "/api/v1/belfry/queue/topics/:topic/transactions";
    rows.push_back({"GET", path, http::Access::read, list});
    rows.push_back({"GET", path + "/:id", http::Access::read, show});
}

}  // namespace belfry::api
