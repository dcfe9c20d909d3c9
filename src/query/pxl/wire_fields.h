#pragma once

#include "base/bytes.h"
#include "table/types.h"

#include <cstdint>
#include <string_view>

namespace belfry::pxl {

/// Reads the fields of a message from another node. Each failure is `corrupt`. The input outlives this.
class WireFields {
  public:
    explicit WireFields(std::string_view bytes) : reader_(bytes) {}

    [[nodiscard]] static Error malformed() { return make_error(Code::corrupt, "malformed message from another node"); }
    [[nodiscard]] bool done() const { return reader_.done(); }

    [[nodiscard]] Result<uint64_t> number() {
        uint64_t value = 0;
        if (!reader_.varint(&value)) return malformed();
        return value;
    }
    [[nodiscard]] Result<int64_t> signed_number() { return unzigzag(TRY(number())); }
    /// A number below `end`.
    [[nodiscard]] Result<size_t> index(size_t end) {
        const uint64_t value = TRY(number());
        if (value >= end) return malformed();
        return static_cast<size_t>(value);
    }
    [[nodiscard]] Result<bool> flag() { return TRY(index(2)) == 1; }
    /// The number of items that follow, each of at least one byte.
    [[nodiscard]] Result<size_t> count() { return index(reader_.left()); }
    [[nodiscard]] Result<std::string_view> text() {
        std::string_view value;
        if (!reader_.sized(&value)) return malformed();
        return value;
    }
    template <typename T>
    [[nodiscard]] Result<T> fixed() {
        T value{};
        if (!reader_.le(&value)) return malformed();
        return value;
    }
    [[nodiscard]] Result<table::Type> type() {
        const size_t value = TRY(index(static_cast<size_t>(table::Type::time64ns) + 1));
        if (value == 0) return malformed();
        return static_cast<table::Type>(value);
    }

  private:
    ByteReader reader_;
};

}  // namespace belfry::pxl
