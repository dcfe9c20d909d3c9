#include "api/queue/queue_api.h"
#include "api/queue/record_json.h"
#include "api/request_fields.h"
#include "base/json.h"
#include "base/number.h"
#include "http/access.h"
#include "http/permission.h"
#include "kafka/group_admin.h"
#include "kafka/record_reader.h"

#include <deque>

namespace belfry::api {
namespace {

constexpr size_t LIMIT_DEFAULT = 100;
constexpr size_t LIMIT_MAX = 10'000;
constexpr size_t ANSWER_BYTES_MAX = 16UL << 20;
constexpr size_t SEARCH_BYTES_MAX = 64UL << 20;  // examined by one request, which then says where to continue
constexpr size_t RECORD_OVERHEAD_BYTES = 64;     // so that empty records count too
constexpr uint64_t LOOK_BACK_OFFSETS_MAX = 100'000;

bool contains_text(const kafka::BatchRecord& record, std::string_view text) {
    const auto has = [&](std::optional<std::string_view> bytes) {
        return bytes && bytes->find(text) != std::string_view::npos;
    };
    return has(record.key) || has(record.value) || std::ranges::any_of(record.headers, [&](const auto& header) {
               return has(header.name) || has(header.value);
           });
}

size_t examined_bytes(const kafka::BatchRecord& record) {
    return RECORD_OVERHEAD_BYTES + record.key.value_or("").size() + record.value.value_or("").size();
}

/// What the search for the newest records has read, so that the response need not read it again.
struct LookBack {
    struct Rendered {
        uint64_t offset = 0;
        std::string json;
    };
    size_t& read_bytes;  // of all partitions
    uint32_t partition = 0;
    size_t room_bytes = 0;        // for `first`
    std::vector<Rendered> first;  // the first records of the search's first step

    void keep(const kafka::BatchRecord& record) {
        if (room_bytes == 0) return;
        JsonWriter json;
        write_record(json, partition, record);
        room_bytes -= std::min(room_bytes, json.text().size());
        first.push_back({static_cast<uint64_t>(record.offset), json.take()});
    }
};

/// The offset of the last `count` records. Markers, aborted transactions and compaction leave offsets without a record,
/// so it searches backwards in growing steps. Once `read_bytes` is at its limit, it takes each offset for a record.
Result<uint64_t> begin_of_newest(const kafka::Partition& partition, uint64_t count, bool committed, LookBack& back) {
    size_t& read_bytes = back.read_bytes;
    uint64_t to = committed ? partition.stable_end() : partition.end();
    const uint64_t lowest = std::max(partition.begin(), to - std::min(to, LOOK_BACK_OFFSETS_MAX));
    for (uint64_t step = count; count > 0 && to > lowest && read_bytes < SEARCH_BYTES_MAX; step *= 2) {
        const uint64_t from = to - std::min(to - lowest, step);
        std::deque<uint64_t> last;
        TRY(kafka::read_records(partition, {.from = from, .to = to, .only_committed = committed},
                                [&](const kafka::BatchRecord& record) {
                                    back.keep(record);
                                    last.push_back(static_cast<uint64_t>(record.offset));
                                    if (last.size() > count) last.pop_front();
                                    read_bytes += examined_bytes(record);
                                    return read_bytes < SEARCH_BYTES_MAX;
                                }));
        back.room_bytes = 0;
        if (read_bytes >= SEARCH_BYTES_MAX) break;
        count -= last.size();
        to = count == 0 ? last.front() : from;
    }
    return std::max(partition.begin(), to - std::min(to, count));
}

/// Where to begin: `offset`, `time_ms`, or `from` = oldest or newest, which is `limit` records before the end.
Result<uint64_t> begin_of(
    const http::Request& request, const kafka::Partition& partition, uint64_t limit, bool committed, LookBack& back) {
    if (request.param("offset")) return number_param(request, "offset", 0);
    if (request.param("time_ms")) {
        const auto time_ms =
            static_cast<int64_t>(std::min<uint64_t>(TRY(number_param(request, "time_ms", 0)), INT64_MAX));
        return TRY(kafka::find_time(partition, time_ms, committed)).offset;
    }
    const bool is_search = !request.param("search").value_or("").empty();
    const std::string from = request.param("from").value_or(is_search ? "oldest" : "newest");
    if (from == "oldest") return partition.begin();
    if (from != "newest") return make_error(Code::invalid, "from must be oldest or newest, not {}", from);
    return begin_of_newest(partition, limit, committed, back);
}

Result<http::Response> read(const QueueApiParts& parts, const http::Request& request) {
    const kafka::TopicPtr topic = TRY(topic_of(parts, request));
    const uint64_t limit = TRY(number_param(request, "limit", LIMIT_DEFAULT));
    if (limit > LIMIT_MAX) return make_error(Code::invalid, "limit must be at most {}", LIMIT_MAX);
    const bool committed = request.param("committed").value_or("true") != "false";
    const uint64_t only = TRY(number_param(request, "partition", UINT64_MAX));
    if (only != UINT64_MAX && only >= topic->partitions.size())
        return make_error(Code::not_found, "{} has no partition {}", topic->info.name, only);
    JsonWriter json;
    json.begin_object().key("records").begin_array();
    const std::string search = request.param("search").value_or("");
    size_t searched_bytes = 0;
    size_t looked_back_bytes = 0;
    const auto is_full = [&] { return json.text().size() >= ANSWER_BYTES_MAX || searched_bytes >= SEARCH_BYTES_MAX; };
    std::vector<uint64_t> next;
    for (uint32_t i = 0; i < topic->partitions.size(); ++i) {
        const kafka::Partition& partition = *topic->partitions[i];
        uint64_t left = only == UINT64_MAX || only == i ? limit : 0;
        size_t exhausted = SEARCH_BYTES_MAX;  // partitions that were not asked for are not read
        LookBack back{.read_bytes = left > 0 ? looked_back_bytes : exhausted,
                      .partition = i,
                      .room_bytes = search.empty() && !is_full() ? ANSWER_BYTES_MAX - json.text().size() : 0,
                      .first = {}};
        uint64_t at = TRY(begin_of(request, partition, limit, committed, back));
        if (!back.first.empty() && back.first.front().offset != at) back.first.clear();  // the search went further back
        for (const LookBack::Rendered& record : back.first) {
            json.raw(record.json);
            at = record.offset + 1;
            --left;
        }
        if (left > 0 && !is_full())
            at = TRY(kafka::read_records(partition, {.from = at, .only_committed = committed},
                                         [&](const kafka::BatchRecord& record) {
                                             if (!search.empty()) searched_bytes += examined_bytes(record);
                                             if (search.empty() || contains_text(record, search)) {
                                                 write_record(json, i, record);
                                                 --left;
                                             }
                                             return left > 0 && !is_full();
                                         }));
        next.push_back(std::min(at, partition.end()));  // a client that polls must not skip later records
    }
    const bool is_truncated = is_full();
    json.end_array().key("next").begin_array();
    for (const uint64_t offset : next)
        json.unsigned_integer(offset);
    json.end_array();
    if (is_truncated || !search.empty()) json.field("truncated", is_truncated);
    json.end_object();
    return http::json_response(json.take());
}

/// A topic that is not there is made, as for Kafka's clients.
Result<http::Response> write(const QueueApiParts& parts, const http::Request& request) {
    Warnings warnings;
    const std::vector<NewRecord> records =
        TRY(read_records_json(request.body, parts.broker.clock().now_ms(), warnings));
    const kafka::TopicPtr topic =
        TRY(parts.broker.config().makes_topics
                ? parts.partition_quota.find_or_make(request.identity.tenant, request.path_params.at("topic"))
                : topic_of(parts, request));
    const std::vector<RecordBatch> batches = TRY(make_batches(records, *topic, parts.broker));
    return with_field_warnings(TRY(write_batches(batches, *topic, parts.broker)), warnings);
}

Result<http::Response> subscribe(const QueueApiParts& parts, const http::Request& request) {
    const std::string from = request.param("from").value_or("newest");
    if (from != "oldest" && from != "newest")
        return make_error(Code::invalid, "from must be oldest or newest, not {}", from);
    const std::string mode = request.param("mode").value_or("records");
    if (mode != "records" && mode != "transactions")
        return make_error(Code::invalid, "mode must be records or transactions, not {}", mode);
    const kafka::TopicPtr topic = TRY(topic_of(parts, request));
    const std::string group = request.param("group").value_or("");
    if (!group.empty() && http::has_credential(request.identity))
        if (auto denied = http::authorize(request, "queue.consume")) return *std::move(denied);
    if (auto forbidden = forbid_protected(parts, request, group, {topic->info.name})) return *std::move(forbidden);
    std::set<uint32_t> partitions;
    const std::string list = request.param("partitions").value_or("");
    std::string_view left = list;
    while (!left.empty()) {
        const size_t comma = std::min(left.find(','), left.size());
        const auto number = parse_uint(left.substr(0, comma));
        if (!number || *number > UINT32_MAX)
            return make_error(Code::invalid, "partitions must be a list of numbers, such as 0,2");
        partitions.insert(static_cast<uint32_t>(*number));
        left.remove_prefix(std::min(comma + 1, left.size()));
    }
    // The subscriber may disconnect before offset expiry sees it. A failed write is no reason to reject the subscriber.
    (void)kafka::renew_activity(parts.broker, {request.identity.tenant, group});
    return parts.subscribers.add(
        request,
        {.topic = topic,
         .group = {request.identity.tenant, group},
         .mode = mode == "records" ? SubscriberFeed::Mode::records : SubscriberFeed::Mode::transactions,
         .partitions = std::move(partitions)},
        [&](const kafka::Partition& partition) {
            size_t read_bytes = 0;
            LookBack back{.read_bytes = read_bytes, .first = {}};
            return begin_of(request, partition, 0, true, back);
        });
}

}  // namespace

Result<uint64_t> number_param(const http::Request& request, std::string_view name, uint64_t fallback) {
    const auto text = request.param(name);
    if (!text) return fallback;
    const auto number = parse_uint(*text);
    if (!number) return make_error(Code::invalid, "{} must be a number, not {}", name, *text);
    return *number;
}

void add_record_rows(http::RouteTable<QueueApiParts>& rows) {
    const std::string path = "/api/v1/belfry/queue/topics/:topic/records";
    rows.push_back({"GET", path, http::Access::read, read});
    rows.push_back({"GET", "/api/v1/belfry/queue/topics/:topic/subscribe", http::Access::read, subscribe});
    rows.push_back({"POST", path, http::Access::ingest, write, {.plain_body = true}});
}

}  // namespace belfry::api
