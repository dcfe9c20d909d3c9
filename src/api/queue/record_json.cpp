#include "api/queue/record_json.h"

#include "api/request_fields.h"
#include "base/base64.h"
#include "base/json.h"
#include "base/number.h"
#include "base/request_budget.h"
#include "base/utf8.h"
#include "kafka/partitioner.h"
#include "kafka/topic_settings.h"
#include "query/json_cursor.h"

namespace belfry::api {
namespace {

/// As text, or in base64 under another name when it is none.
void write_bytes(JsonWriter& json, std::string_view name, std::optional<std::string_view> bytes, Base64 base64) {
    if (!bytes)
        json.key(name).null();
    else if (base64 == Base64::if_binary && utf8_prefix(*bytes) == bytes->size())
        json.field(name, *bytes);
    else
        json.field(std::string(name) + "_base64", encode_base64(*bytes));
}

constexpr std::string_view VALUE_HINT = ": a record's content belongs in \"value\"";

using query::JsonCursor;
using Kind = query::JsonCursor::Kind;

/// A value of a document that is known to be valid. It is not converted, so that numbers keep all their digits.
struct RawJson {
    Kind kind = Kind::null;
    std::string_view text;  // of a string: between the quotes, with its escapes

    /// The content of a string, the text of any other value; nothing for null.
    [[nodiscard]] std::optional<std::string> bytes() const {
        if (kind == Kind::null) return std::nullopt;
        return kind == Kind::text ? query::unescape_json(text) : std::string(text);
    }
};
using Members = std::vector<std::pair<std::string, RawJson>>;

RawJson next_value(query::JsonCursor& cursor) {
    const Kind kind = cursor.next_kind().value_or(Kind::null);
    return {kind, cursor.value().value_or("")};
}

Result<RawJson> parse_raw(std::string_view text) {
    (void)TRY(JsonView::parse(text));
    constexpr std::string_view BYTE_ORDER_MARK = "\xEF\xBB\xBF";
    query::JsonCursor cursor(text.substr(text.starts_with(BYTE_ORDER_MARK) ? BYTE_ORDER_MARK.size() : 0));
    return next_value(cursor);
}

/// Of an object, or of an array, whose members have no names.
Members members_of(const RawJson& json) {
    Members out;
    query::JsonCursor cursor(json.text);
    cursor.enter();
    while (has_request_memory() && cursor.next_member(out.empty())) {
        std::string name = json.kind == Kind::object ? query::unescape_json(cursor.key().value_or("")) : "";
        out.emplace_back(std::move(name), next_value(cursor));
    }
    return out;
}

/// Null when it is missing.
RawJson field_of(const Members& fields, std::string_view name) {
    const auto at = std::ranges::find(fields, name, &Members::value_type::first);
    return at == fields.end() ? RawJson() : at->second;
}

Status check_type(const JsonField& field, const RawJson& value) {
    if (value.kind == Kind::null) return {};
    if (field.type == FieldType::string && value.kind != Kind::text)
        return make_error(Code::invalid, "{} must be a string", field.name);
    if (field.type == FieldType::integer && (value.kind != Kind::number || !parse_int(value.text)))
        return make_error(Code::invalid, "{} must be an integer", field.name);
    if (field.type == FieldType::object && value.kind != Kind::object)
        return make_error(Code::invalid, "{} must be an object", field.name);
    return {};
}

/// The fields that take effect. The others are warnings, because released clients send them.
Members usable_fields(Members fields, std::initializer_list<JsonField> known, Warnings& warnings) {
    Members out;
    for (auto& field : fields) {
        const auto* const found = std::ranges::find(known, field.first, &JsonField::name);
        if (found == known.end()) {
            warn_of_unknown_field(field.first, warnings);
            continue;
        }
        if (std::erase_if(out, [&](const auto& earlier) { return earlier.first == field.first; }) > 0)
            (void)warnings.add(fmt::format("duplicate field \"{}\": the last one is used", field.first));
        if (const Status typed = check_type(*found, field.second); typed.ok())
            out.push_back(std::move(field));
        else
            (void)warnings.add(typed.error().message + ", and is ignored");
    }
    return out;
}

Result<std::optional<std::string>> bytes_of(const Members& fields, const std::string& name, Warnings& warnings) {
    const RawJson plain = field_of(fields, name);
    const RawJson coded = field_of(fields, name + "_base64");
    if (coded.kind == Kind::null) return plain.bytes();
    if (plain.kind != Kind::null) (void)warnings.add(fmt::format("{0}_base64 overrides {0}", name));
    auto out = decode_base64(query::unescape_json(coded.text));
    if (!out) return make_error(Code::invalid, "{}_base64 is not valid base64", name);
    return out;
}

/// Of a field that `usable_fields` has checked.
std::optional<int64_t> integer_of(const Members& fields, std::string_view name) {
    const RawJson json = field_of(fields, name);
    return json.kind == Kind::null ? std::nullopt : parse_int(json.text);
}

/// {"trace": "a"}, or as in responses: [{"name": "trace", "value": "a"}].
Status read_headers(const RawJson& json, NewRecord& out, Warnings& warnings) {
    if (json.kind == Kind::null) return {};
    constexpr const char* MALFORMED =
        "headers are ignored unless they are an object, or an array of objects with name and value";
    if (json.kind != Kind::object && json.kind != Kind::array) {
        (void)warnings.add(MALFORMED);
        return {};
    }
    for (const auto& [name, header] : members_of(json)) {
        if (json.kind == Kind::object) {
            out.headers.emplace_back(name, header.bytes());
            continue;
        }
        const Members fields = usable_fields(header.kind == Kind::object ? members_of(header) : Members(),
                                             {{"name"}, {"value"}, {"value_base64", FieldType::string}}, warnings);
        const RawJson own_name = field_of(fields, "name");
        if (own_name.kind != Kind::text) {
            (void)warnings.add(MALFORMED);
            continue;
        }
        std::optional<std::string> value = TRY(bytes_of(fields, "value", warnings));
        out.headers.emplace_back(query::unescape_json(own_name.text), std::move(value));
    }
    return {};
}

Result<NewRecord> read_record(const RawJson& json, int64_t now_ms, Warnings& warnings) {
    if (json.kind != Kind::object)
        return make_error(Code::invalid, "a record must be an object with key, value and headers");
    Members given = members_of(json);
    const size_t given_count = given.size();
    // A fetched record can be produced again as it is. It gets a new offset.
    const Members fields = usable_fields(std::move(given),
                                         {{"key"},
                                          {"key_base64", FieldType::string},
                                          {"value"},
                                          {"value_base64", FieldType::string},
                                          {"headers"},
                                          {"partition", FieldType::integer},
                                          {"time_ms", FieldType::integer},
                                          {"offset"}},
                                         warnings);
    NewRecord out;
    out.key = TRY(bytes_of(fields, "key", warnings));
    out.value = TRY(bytes_of(fields, "value", warnings));
    out.time_ms = integer_of(fields, "time_ms").value_or(now_ms);
    const std::optional<int64_t> partition = integer_of(fields, "partition");
    if (partition) {
        if (*partition < 0) return make_error(Code::invalid, "partition must not be negative");
        out.partition = static_cast<uint32_t>(std::min<int64_t>(*partition, UINT32_MAX));
    }
    TRY(read_headers(field_of(fields, "headers"), out, warnings));
    if (fields.size() < given_count && !out.key && !out.value && out.headers.empty())
        return make_error(Code::invalid, "the record would be empty without its unknown or invalid fields{}",
                          VALUE_HINT);
    return out;
}

/// The content of {"records": ..}, or else the body itself.
RawJson records_in(const RawJson& body, Warnings& warnings) {
    if (body.kind != Kind::object) return body;
    const Members fields = members_of(body);
    const RawJson records = field_of(fields, "records");
    if (records.kind == Kind::null) return body;
    return field_of(usable_fields(fields, {{"records"}, {"next"}, {"truncated"}}, warnings), "records");
}

}  // namespace

Result<JsonView> parse_body(std::string_view body, std::initializer_list<JsonField> fields) {
    Warnings unused;
    return parse_body(body, fields, unused);
}

Result<JsonView> parse_body(std::string_view body, std::initializer_list<JsonField> fields, Warnings& warnings) {
    const RawJson json = TRY(parse_raw(body));
    if (json.kind == Kind::object)
        (void)usable_fields(members_of(json), fields, warnings);
    else
        (void)warnings.add("the body is not a JSON object, and is ignored");
    return JsonView::parse(body);
}

void write_record(JsonWriter& json, uint32_t partition, const kafka::BatchRecord& record, Base64 base64) {
    json.begin_object()
        .field("partition", partition)
        .field("offset", record.offset)
        .field("time_ms", record.timestamp_ms);
    write_bytes(json, "key", record.key, base64);
    write_bytes(json, "value", record.value, base64);
    json.key("headers").begin_array();
    for (const kafka::RecordHeader& header : record.headers) {
        json.begin_object().field("name", header.name);
        write_bytes(json, "value", header.value, base64);
        json.end_object();
    }
    json.end_array().end_object();
}

Result<std::vector<NewRecord>> read_records_json(std::string_view body, int64_t now_ms) {
    Warnings unused;
    return read_records_json(body, now_ms, unused);
}

Result<std::vector<NewRecord>> read_records_json(std::string_view body, int64_t now_ms, Warnings& warnings) {
    std::vector<NewRecord> out;
    const Result<RawJson> whole = parse_raw(body);
    if (whole.ok()) {
        const RawJson list = records_in(*whole, warnings);
        if (list.kind != Kind::array) {
            out.push_back(TRY(read_record(list, now_ms, warnings)));
            TRY(check_request_memory());
            return out;
        }
        for (const auto& [unnamed, record] : members_of(list)) {
            TRY(check_request_memory());
            out.push_back(TRY(read_record(record, now_ms, warnings).context("record {}", out.size())));
        }
        TRY(check_request_memory());
        return out;
    }
    for (size_t line = 1; !body.empty() && has_request_memory(); ++line) {
        const size_t end = std::min(body.find('\n'), body.size());
        const std::string_view text = body.substr(0, end);
        body.remove_prefix(std::min(end + 1, body.size()));
        if (text.find_first_not_of(" \t\r") == std::string_view::npos) continue;
        out.push_back(
            TRY(read_record(TRY(parse_raw(text).context("line {}", line)), now_ms, warnings).context("line {}", line)));
    }
    TRY(check_request_memory());
    return out;
}

Result<std::vector<RecordBatch>> make_batches(const std::vector<NewRecord>& records,
                                              const kafka::Topic& topic,
                                              kafka::Broker& broker,
                                              kafka::BatchProducer producer,
                                              const std::set<kafka::PartitionKey>& written_before) {
    if (topic.is_own) return make_error(Code::conflict, "{} is an internal topic and is read-only", topic.info.name);
    const auto count = static_cast<uint32_t>(topic.partitions.size());
    static std::atomic<uint32_t> turn{0};
    const uint32_t without_key = turn++ % count;
    const kafka::TimestampRules rules = kafka::timestamp_rules(topic.info);
    const int64_t now_ms = broker.clock().now_ms();
    std::map<uint32_t, std::vector<kafka::BatchRecord>> by_partition;
    for (const NewRecord& record : records) {
        TRY(check_request_memory());
        const uint32_t partition =
            record.partition.value_or(record.key ? kafka::partition_of(*record.key, count) : without_key);
        if (partition >= count)
            return make_error(Code::invalid, "{} has {} partitions; partition {} does not exist", topic.info.name,
                              count, partition);
        if (!record.key && topic.info.is_compacted())
            return make_error(Code::invalid, "{} is compacted: its records require a key", topic.info.name);
        if (!rules.allows(record.time_ms, now_ms))  // before any partition is written
            return make_error(Code::invalid, "time_ms {} is outside message.timestamp.before.max.ms or after.max.ms",
                              record.time_ms);
        kafka::BatchRecord& to = by_partition[partition].emplace_back();
        to.timestamp_ms = record.time_ms;
        if (record.key) to.key = *record.key;
        if (record.value) to.value = *record.value;
        for (const auto& [name, value] : record.headers)
            to.headers.push_back({name, value ? std::optional<std::string_view>(*value) : std::nullopt});
    }
    std::vector<RecordBatch> out;
    const uint64_t limit = kafka::record_bytes_max(topic.info, broker.config());
    for (const auto& [partition, batch] : by_partition) {
        producer.base_sequence = written_before.contains({topic.info.id, partition}) ? kafka::CONTINUED_SEQUENCE : -1;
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
            return make_error(sent[i].fault == kafka::Fault::invalid_timestamp ? Code::invalid : Code::try_again,
                              "partition {}: {}", batches[i].partition, sent[i].reason);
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
