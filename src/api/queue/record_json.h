#pragma once

#include "base/json.h"
#include "http/message.h"
#include "kafka/broker.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace belfry::api {

struct NewRecord {
    std::optional<std::string> key;
    std::optional<std::string> value;
    std::vector<std::pair<std::string, std::optional<std::string>>> headers;
    int64_t time_ms = 0;
    std::optional<uint32_t> partition;
};

enum class FieldType { any, string, integer, object };
struct JsonField {
    std::string_view name;
    FieldType type = FieldType::any;
};
/// An unknown or duplicate field, or one of another type, is a warning. Null means absent.
[[nodiscard]] Result<JsonView> parse_body(std::string_view body,
                                          std::initializer_list<JsonField> fields,
                                          Warnings& warnings);
[[nodiscard]] Result<JsonView> parse_body(std::string_view body, std::initializer_list<JsonField> fields);

/// As programs and the page read it; bytes that are no text in base64.
enum class Base64 { if_binary, always };
void write_record(JsonWriter& json,
                  uint32_t partition,
                  const kafka::BatchRecord& record,
                  Base64 base64 = Base64::if_binary);

/// "0-1234": the partition and the first offset.
[[nodiscard]] inline std::string transaction_id(uint32_t partition, uint64_t first) {
    return fmt::format("{}-{}", partition, first);
}

/// A list of records, an object with such a list, or a record a line.
[[nodiscard]] Result<std::vector<NewRecord>> read_records_json(std::string_view body, int64_t now_ms);
[[nodiscard]] Result<std::vector<NewRecord>> read_records_json(std::string_view body,
                                                               int64_t now_ms,
                                                               Warnings& warnings);

/// Records of one partition, which count together.
struct RecordBatch {
    uint32_t partition = 0;
    size_t records = 0;
    std::string bytes;
};
[[nodiscard]] Result<std::vector<RecordBatch>> make_batches(const std::vector<NewRecord>& records,
                                                            const kafka::Topic& topic,
                                                            kafka::Broker& broker,
                                                            kafka::BatchProducer producer = {},
                                                            const std::set<kafka::PartitionKey>& written_before = {});
/// Answers with their places when they are durable.
[[nodiscard]] Result<http::Response> write_batches(const std::vector<RecordBatch>& batches,
                                                   const kafka::Topic& topic,
                                                   kafka::Broker& broker);

}  // namespace belfry::api
