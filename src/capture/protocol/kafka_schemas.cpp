#include "capture/protocol/kafka_schemas.h"

#include "base/number.h"
#include "base/result.h"

#include <algorithm>
#include <map>

namespace belfry::capture {
namespace {

/// Fields are written `name:type`, with `@first` or `@first-last` for the versions that have them. A field without a
/// name is skipped. The type `[` is an array of structs, whose fields follow up to `]`.
/// https://kafka.apache.org/protocol.html
struct KafkaSchemaText {
    int32_t api_key;
    int32_t version_max;
    std::string_view request;
    std::string_view response;
};

constexpr KafkaSchemaText KAFKA_SCHEMAS[] = {
    {0, 13,  // Produce
     "transactional_id:string@3 acks:i16 timeout_ms:i32 topics:[ name:string@0-12 name:uuid@13 "
     "partitions:[ index:i32 message_set:records ] ]",
     "topics:[ name:string@0-12 name:uuid@13 partitions:[ index:i32 error_code:i16 base_offset:i64 "
     "log_append_time_ms:i64@2 log_start_offset:i64@5 :[@8 :i32 :string ] error_message:string@8 ] ] "
     "throttle_time_ms:i32@1"},
    {1, 18,  // Fetch
     "replica_id:i32@0-14 max_wait_ms:i32 :i32 :i32@3 :i8@4 session_id:i32@7 session_epoch:i32@7 "
     "topics:[ name:string@0-12 name:uuid@13 partitions:[ index:i32 :i32@9 fetch_offset:i64 :i32@12 :i64@5 "
     "partition_max_bytes:i32 ] ]",
     "throttle_time_ms:i32@1 error_code:i16@7 session_id:i32@7 topics:[ name:string@0-12 name:uuid@13 "
     "partitions:[ index:i32 error_code:i16 high_watermark:i64 last_stable_offset:i64@4 log_start_offset:i64@5 "
     ":[@4 :i64 :i64 ] :i32@11 message_set:records ] ]"},
    {2, 10,  // ListOffsets
     ":i32 :i8@2 topics:[ name:string partitions:[ index:i32 :i32@4 timestamp:i64 :i32@0-0 ] ]",
     ":i32@2 topics:[ name:string partitions:[ index:i32 error_code:i16 :[@0-0 :i64 ] :i64@1 offset:i64@1 :i32@4 ] ]"},
    {3, 13,  // Metadata
     "topics:[ :uuid@10 name:string ]",
     ":i32@3 brokers:[ node_id:i32 host:string port:i32 :string@1 ] :string@2 controller_id:i32@1 "
     "topics:[ error_code:i16 name:string topic_id:uuid@10 :i8@1 "
     ":[ :i16 :i32 :i32 :i32@7 :i32s :i32s :i32s@5 ] :i32@8 ]"},
    {8, 9,  // OffsetCommit
     "group_id:string generation_id:i32@1 member_id:string@1 :string@7 :i64@2-4 "
     "topics:[ name:string partitions:[ index:i32 offset:i64 :i32@6 :i64@1-1 :string ] ]",
     ":i32@3 topics:[ name:string partitions:[ index:i32 error_code:i16 ] ]"},
    {9, 9,  // OffsetFetch
     "group_id:string@0-7 topics:[@0-7 name:string :i32s ] "
     "groups:[@8 group_id:string :string@9 :i32@9 topics:[ name:string :i32s ] ]",
     ":i32@3 topics:[@0-7 name:string partitions:[ index:i32 offset:i64 :i32@5 :string error_code:i16 ] ] "
     "error_code:i16@2-7 groups:[@8 group_id:string "
     "topics:[ name:string partitions:[ index:i32 offset:i64 :i32 :string error_code:i16 ] ] error_code:i16 ]"},
    {10, 6,  // FindCoordinator
     "key:string@0-3 key_type:i8@1",
     ":i32@1 error_code:i16@0-3 :string@1-3 node_id:i32@0-3 "
     "coordinators:[@4 key:string node_id:i32 :string :i32 error_code:i16 :string ]"},
    {11, 9,  // JoinGroup
     "group_id:string session_timeout_ms:i32 rebalance_timeout_ms:i32@1 member_id:string group_instance_id:string@5 "
     "protocol_type:string protocols:[ protocol:string :bytes ]",
     "throttle_time_ms:i32@2 error_code:i16 generation_id:i32 protocol_type:string@7 protocol_name:string "
     "leader:string :i8@9 member_id:string members:[ member_id:string group_instance_id:string@5 :bytes ]"},
    {12, 4, "group_id:string generation_id:i32 member_id:string", ":i32@1 error_code:i16"},  // Heartbeat
    {13, 5, "group_id:string member_id:string@0-2", ":i32@1 error_code:i16"},                // LeaveGroup
    {14, 5,                                                                                  // SyncGroup
     "group_id:string generation_id:i32 member_id:string group_instance_id:string@3 protocol_type:string@5 "
     "protocol_name:string@5 assignments:[ member_id:string :bytes ]",
     "throttle_time_ms:i32@1 error_code:i16 protocol_type:string@5 protocol_name:string@5"},
    {16, 5, "", ":i32@1 error_code:i16"},                                                         // ListGroups
    {17, 1, "mechanism:string", "error_code:i16"},                                                // SaslHandshake
    {18, 4, "client_software_name:string@3 client_software_version:string@3", "error_code:i16"},  // ApiVersions
    {19, 7, "",                                                                                   // CreateTopics
     ":i32@2 topics:[ name:string :uuid@7 error_code:i16 :string@1 :i32@5 :i16@5 :[@5 :string :string :i8 :i8 :i8 ] ]"},
    {20, 6, "", ":i32@1 topics:[ name:string :uuid@6 error_code:i16 :string@5 ]"},                 // DeleteTopics
    {22, 5, "transactional_id:string", ":i32 error_code:i16 producer_id:i64 producer_epoch:i16"},  // InitProducerId
    {24, 3, "", ":i32 topics:[ name:string partitions:[ index:i32 error_code:i16 ] ]"},            // AddPartitionsToTxn
    {25, 4, "", ":i32 error_code:i16"},                                                            // AddOffsetsToTxn
    {26, 5, "transactional_id:string producer_id:i64 :i16 committed:i8", ":i32 error_code:i16"},   // EndTxn
    {28, 5, "", ":i32 topics:[ name:string partitions:[ index:i32 error_code:i16 ] ]"},            // TxnOffsetCommit
    {36, 2, "", "error_code:i16"},                                      // SaslAuthenticate: the tokens are credentials
    {37, 3, "", ":i32 topics:[ name:string error_code:i16 :string ]"},  // CreatePartitions
    {60, 2, "", ":i32 error_code:i16"},                                 // DescribeCluster
    {62, 4, "", ":i32 error_code:i16"},                                 // BrokerRegistration
    {63, 1, "", ":i32 error_code:i16"},                                 // BrokerHeartbeat
    {67, 0, "", ":i32 error_code:i16"},                                 // AllocateProducerIds
    {68, 1, "", ":i32 error_code:i16"},                                 // ConsumerGroupHeartbeat
    {70, 0, "", ":i32 error_code:i16"},                                 // ControllerRegistration
    {76, 1, "", ":i32 error_code:i16"},                                 // ShareGroupHeartbeat
};

KafkaField::Type kafka_type_named(std::string_view name) {
    // In the order of the enumeration.
    constexpr std::string_view names[] = {"i8", "i16", "i32", "i64", "string", "uuid", "bytes", "records", "i32s", "["};
    const auto* found = std::ranges::find(names, name);
    INVARIANT(found != std::end(names), "the schemas use known types");
    return static_cast<KafkaField::Type>(found - std::begin(names));
}

std::string_view take_kafka_part(std::string_view& text, char separator) {
    const std::string_view part = text.substr(0, text.find(separator));
    text.remove_prefix(std::min(part.size() + 1, text.size()));
    return part;
}

std::vector<KafkaField> parse_kafka_fields(std::string_view& text) {
    std::vector<KafkaField> fields;
    for (std::string_view word; !(word = take_kafka_part(text, ' ')).empty() && word != "]";) {
        KafkaField& field = fields.emplace_back();
        field.name = take_kafka_part(word, ':');
        field.type = kafka_type_named(take_kafka_part(word, '@'));
        field.version_min = static_cast<int32_t>(parse_int(take_kafka_part(word, '-')).value_or(0));
        field.version_max = static_cast<int32_t>(parse_int(word).value_or(INT32_MAX));
        if (field.type == KafkaField::Type::struct_array) field.fields = parse_kafka_fields(text);
    }
    return fields;
}

}  // namespace

const KafkaSchema& kafka_schema(int32_t api_key) {
    static const KafkaSchema none;
    static const auto schemas = [] {
        std::map<int32_t, KafkaSchema> all;
        for (KafkaSchemaText text : KAFKA_SCHEMAS)
            all[text.api_key] = {text.version_max, parse_kafka_fields(text.request), parse_kafka_fields(text.response)};
        return all;
    }();
    const auto found = schemas.find(api_key);
    return found == schemas.end() ? none : found->second;
}

}  // namespace belfry::capture
