#pragma once

#include "base/result.h"
#include "capture/pxtrace/kernel_types.h"
#include "table/types.h"

#include <string>
#include <vector>

namespace belfry::capture {
class Redactor;
}

namespace belfry::pxtrace {

/// The record that printf writes: 8 bytes of monotonic time, then 8 bytes per integer and COLUMN_STRING_BYTES per `%s`.
/// An IP address is its family in 8 bytes, followed by its bytes.
struct EventLayout {
    struct Column {
        std::string name;
        ValueType::Kind kind = ValueType::Kind::integer;  // or `string` or `ip_address`
        int offset = 0;
        bool operator==(const Column&) const = default;
    };

    std::vector<Column> columns;
    int bytes = 8;

    /// From a format such as "pid:%d comm:%s".
    [[nodiscard]] static Result<EventLayout> parse(std::string_view format);
    /// Begins with `time_`, unless the format has that column.
    [[nodiscard]] table::Relation relation() const;
    /// One cell per field of the relation. Text is redacted unless `redactor` is null, and is valid until `texts` changes.
    [[nodiscard]] std::vector<table::Cell> decode(std::string_view record,
                                                  int64_t clock_offset_ns,
                                                  const capture::Redactor* redactor,
                                                  std::vector<std::string>& texts) const;
};

}  // namespace belfry::pxtrace
