#include "api/queue/record_json.h"

#include "base/base64.h"
#include "base/json.h"
#include "base/utf8.h"
#include "kafka/partitioner.h"
#include "kafka/topic_settings.h"

namespace belfry::api {
namespace {

/// As text, or in base64 under another name when it is none.
void write_bytes(JsonWriter& json, std::string_view name, std::optional<std::string_view> bytes) {
    if (!bytes)
        json.key(name).null();
    else if (utf8_prefix(*bytes) == bytes->size())
        json.field(name, *bytes);
    else
        json.field(std::string(name) + "_base64", encode_base64(*bytes));
}

Result<std::optional<std::string>> bytes_of(const JsonView& json, const std::string& name) {
    if (const auto coded = json.get(name + "_base64").as_string()) {
        auto out = decode_base64(*coded);
        if (!out) return make_error(Code::invalid, "{}_base64 is not valid base64", name);
        return out;
    }
    const JsonView value = json.get(name);
    if (value.is_null()) return std::optional<std::string>();
    return std::optional(value.as_string().value_or(value.dump()));  // a program's own JSON is its text
}

Result<NewRecord> read_record(const JsonView& json, int64_t now_ms) {
    if (!json.is_object()) return make_error(Code::invalid, "a record must be an object with key, value and headers");
    NewRecord out;
    out.key = TRY(bytes_of(json, "key"));
    out.value = TRY(bytes_of(json, "value"));
    out.time_ms = json.int_or("time_ms", now_ms);
    if (const auto partition = json.get("partition").as_int()) {
        if (*partition < 0) return make_error(Code::invalid, "partition must not be negative");
        out.partition = static_cast<uint32_t>(std::min<int64_t>(*partition, UINT32_MAX));
    }
    const JsonView headers = json.get("headers");
    for (const std::string& name : headers.keys())
        out.headers.emplace_back(name, headers.get(name).as_string().value_or(headers.get(name).dump()));
    return out;
}

}  // namespace

void write_record(JsonWriter& json, uint32_t partition, const kafka::BatchRecord& record) {
    json.begin_object()
        .field("partition", partition)
        .field("offset", record.offset)
        .field("time_ms", record.timestamp_ms);
    write_bytes(json, "key", record.key);
    write_bytes(json, "value", record.value);
    json.key("headers").begin_array();
    for (const kafka::RecordHeader& header : record.headers) {
        json.begin_object().field("name", header.name);
        write_bytes(json, "value", header.value);
        json.end_object();
    }
    json.end_array().end_object();
}

Result<std::vector<NewRecord>> read_records_json(std::string_view body, int64_t now_ms) {
    std::vector<NewRecord> out;
    const auto whole = JsonView::parse(body);
    if (whole.ok()) {
        const JsonView list = whole->has("records") ? whole->get("records") : *whole;
        if (!list.is_array()) {
            out.push_back(TRY(read_record(list, now_ms)));
            return out;
        }
        for (size_t i = 0; i < list.size(); ++i)
            out.push_back(TRY(read_record(list.at(i), now_ms).context("record {}", i)));
        return out;
    }
    for (size_t line = 1; !body.empty(); ++line) {
        const size_t end = std::min(body.find('\n'), body.size());
        const std::string_view text = body.substr(0, end);
        body.remove_prefix(std::min(end + 1, body.size()));
        if (text.find_first_not_of(" \t\r") == std::string_view::npos) continue;
        out.push_back(
            TRY(read_record(TRY(JsonView::parse(text).context("line {}", line)), now_ms).context("line {}", line)));
    }
    return out;
}

Result<std::vector<RecordBatch>> make_batches(const std::vector<NewRecord>& records,
                                              const kafka::Topic& topic,
                                              const kafka::Broker& broker,
                                              const kafka::BatchProducer& producer) {
    if (topic.is_own) return make_error(Code::conflict, "{} is an internal topic and is read-only", topic.info.name);
    const auto count = static_cast<uint32_t>(topic.partitions.size());
    static std::atomic<uint32_t> turn{0};
    const uint32_t without_key = turn++ % count;
    std::map<uint32_t, std::vector<kafka::BatchRecord>> by_partition;
    for (const NewRecord& record : records) {
        const uint32_t partition =
            record.partition.value_or(record.key ? kafka::partition_of(*record.key, count) : without_key);
        if (partition >= count)
            return make_error(Code::invalid, "{} has {} partitions; partition {} does not exist", topic.info.name,
                              count, partition);
        if (!record.key && topic.info.is_compacted())
            return make_error(Code::invalid, "{} is compacted: its records require a key", topic.info.name);
        kafka::BatchRecord& to = by_partition[partition].emplace_back();
        to.timestamp_ms = record.time_ms;
        if (record.key) to.key = *record.key;
        if (record.value) to.value = *record.value;
        for (const auto& [name, value] : record.headers)
            to.headers.push_back({name, value});
    }
    std::vector<RecordBatch> out;
    const uint64_t limit = kafka::record_bytes_max(topic.info, broker.config());
    for (const auto& [partition, batch] : by_partition) {
        out.push_back({partition, batch.size(), kafka::make_batch(batch, producer)});
        if (out.back().bytes.size() > limit)
            return make_error(Code::too_large,
                              "{} bytes for one partition, the limit is {}: send fewer records per request",
                              out.back().bytes.size(), limit);
    }
    return out;
}

Result<http::Response> write_batches(const std::vector<RecordBatch>& batches,
                                     const kafka::Topic& topic,
                                     kafka::Broker& broker) {
    std::vector<kafka::Sent> sent;
    for (const RecordBatch& batch : batches)
        sent.push_back(topic.partitions[batch.partition]->append(batch.bytes, kafka::read_batch_header(batch.bytes),
                                                                 broker.clock().now_ms()));
    JsonWriter json;
    json.begin_object().key("written").begin_array();
    for (size_t i = 0; i < sent.size(); ++i) {
        sent[i].wait();
        if (sent[i].fault != kafka::Fault::none)
            return make_error(Code::try_again, "partition {}: {}", batches[i].partition, sent[i].reason);
        json.begin_object()
            .field("partition", batches[i].partition)
            .field("offset", sent[i].offset)
            .field("records", batches[i].records)
            .end_object();
    }
    json.end_array().end_object();
    return http::json_response(json.take());
}

}  // namespace belfry::api
