#pragma once

#include "base/result.h"
#include "store/trace/span_table.h"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::store {

/// What stands in lists to choose from: operations of services and keys of attributes, with the number of spans. In a file:
///
///   zstd frame size (varint) | frames of a Protocol Buffers message:
///     1 operation, repeated: 1 service  2 name  3 spans        2 key, repeated: 1 owner  2 key  3 spans
class SeenCounts {
  public:
    /// Of a tenant in a file; further names are not counted.
    static constexpr size_t NAMES_MAX = 20'000;

    void add(const SpanTable& table, std::span<const uint32_t> spans);
    void add(const SeenCounts& other);
    /// Removes the names that have no spans left.
    void subtract(const SeenCounts& other);
    [[nodiscard]] const std::map<std::pair<std::string, std::string>, uint64_t>& operations() const {
        return operations_;
    }
    [[nodiscard]] const std::map<std::pair<Owner, std::string>, uint64_t>& keys() const { return keys_; }
    /// An estimate.
    [[nodiscard]] uint64_t memory_bytes() const { return memory_bytes_; }

    [[nodiscard]] std::string encode() const;
    [[nodiscard]] static Result<SeenCounts> decode(std::string_view bytes);

  private:
    void add_operation(std::string_view service, std::string_view name, uint64_t spans);
    void add_key(Owner owner, std::string_view key, uint64_t spans);

    std::map<std::pair<std::string, std::string>, uint64_t> operations_;
    std::map<std::pair<Owner, std::string>, uint64_t> keys_;
    uint64_t memory_bytes_ = 0;
};

}  // namespace belfry::store
