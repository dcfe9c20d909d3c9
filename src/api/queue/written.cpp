// Transactions as they stand in a topic. Each has an id, which says where it begins, so that it is found without a search; a batch
// that was written without a transaction counts as one that was committed at once.
#include "api/queue/queue_api.h"
#include "api/queue/record_json.h"
#include "base/number.h"
#include "kafka/record_reader.h"

namespace belfry::api {
namespace {

constexpr uint64_t LIMIT_DEFAULT = 100;
constexpr uint64_t LIMIT_MAX = 10'000;
constexpr uint64_t READ_BYTES = 1ULL << 20;
constexpr uint64_t READ_BYTES_MAX = 256ULL << 20;  // for one answer, which then says where to go on
constexpr size_t ANSWER_BYTES_MAX = 16UL << 20;
constexpr size_t BATCH_BYTES_MAX = 256UL << 20;  // out of its compression

struct Written {
    uint64_t first = 0;
    uint64_t end = 0;  // behind the last thing of it
    uint64_t records = 0;
    int64_t time_ms = 0;
    std::string_view state = "open";
};

/// Gives transactions that begin in [from, to) in the order in which they begin; gives where to go on from.
Result<uint64_t> each_written(const kafka::Partition& partition,
                              uint64_t from,
                              uint64_t to,
                              const std::function<bool(const Written&)>& visit) {
    std::map<uint64_t, Written>
        found;  // by where they begin: those that cannot be given before an earlier one has ended
    std::map<int64_t, uint64_t> open;  // producer -> its place in `found`
    uint64_t at = std::max(from, partition.begin());
    uint64_t read = 0;
    while (at < partition.end() && read < READ_BYTES_MAX && (at < to || !open.empty())) {
        const std::vector<queue::RecordPtr> batches = TRY(partition.read(at, READ_BYTES));
        if (batches.empty()) break;
        for (const queue::RecordPtr& batch : batches) {
            const kafka::BatchHeader header = kafka::read_batch_header(batch->payload);
            at = batch->next_offset();
            read += batch->payload.size();
            const auto mine = open.find(header.producer_id);
            if (mine != open.end()) {
                Written& one = found[mine->second];
                one.end = at;
                if (!header.is_control()) {
                    one.records += header.record_count;
                    continue;
                }
                one.state = kafka::is_commit(batch->payload) ? "committed" : "cancelled";
                open.erase(mine);
            } else if (!header.is_control() && batch->offset < to) {
                const bool is_open = header.is_transactional();
                found[batch->offset] = {batch->offset, at, header.record_count, batch->time_ms,
                                        is_open ? "open" : "committed"};
                if (is_open) open[header.producer_id] = batch->offset;
            }
            while (!found.empty() && found.begin()->second.state != "open") {
                const Written first = found.begin()->second;
                found.erase(found.begin());
                if (!visit(first)) return found.empty() ? at : found.begin()->first;
            }
        }
    }
    for (const auto& [first, one] : found)
        if (!visit(one)) return first + 1;
    return at;
}

void write_transaction(JsonWriter& json, uint32_t partition, const Written& one) {
    json.field("id", fmt::format("{}-{}", partition, one.first))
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
        // backwards, in steps that grow, until one was committed
        std::optional<Written> last;
        for (uint64_t back = 16; !last; back *= 8) {
            const uint64_t begin = partition.begin();
            const uint64_t end = partition.end();
            from = std::max(begin, end - std::min(end, back));
            next = TRY(each_written(partition, from, UINT64_MAX, [&](const Written& one) {
                if (one.state == "committed" && (!last || one.first > last->first)) last = one;
                return true;
            }));
            if (from == begin) break;
        }
        if (last) {
            json.begin_object();
            write_transaction(json, static_cast<uint32_t>(number), *last);
            json.end_object();
        }
    } else {
        uint64_t left = limit;
        next = TRY(each_written(partition, from, to, [&](const Written& one) {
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
    std::optional<Written> found;
    TRY(each_written(partition, *first, *first + 1, [&](const Written& one) {
        if (one.first == *first) found = one;
        return !found;
    }));
    if (!found) return missing;

    JsonWriter json;
    json.begin_object();
    write_transaction(json, static_cast<uint32_t>(*number), *found);
    json.key("items").begin_array();
    std::optional<int64_t> producer;
    bool full = false;
    for (uint64_t at = *first; at < found->end && !full;) {
        const std::vector<queue::RecordPtr> batches = TRY(partition.read(at, READ_BYTES));
        if (batches.empty()) break;
        for (const queue::RecordPtr& batch : batches) {
            at = batch->next_offset();
            if (batch->offset >= found->end || full) break;
            const kafka::BatchHeader header = kafka::read_batch_header(batch->payload);
            if (!producer) producer = header.producer_id;
            if (header.is_control() || header.producer_id != *producer) continue;
            TRY(kafka::each_record(batch->payload, static_cast<int64_t>(batch->offset), BATCH_BYTES_MAX,
                                   [&](const kafka::BatchRecord& record) {
                                       write_record(json, static_cast<uint32_t>(*number), record);
                                       full = json.text().size() > ANSWER_BYTES_MAX;
                                       return !full;
                                   }));
        }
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
