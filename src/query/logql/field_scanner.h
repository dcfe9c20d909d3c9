#pragma once

#include "model/line_predicate.h"

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

namespace belfry::logql {

/// Finds one field in lines that come in parts: what it makes of a part depends on its state before alone, so that it is asked
/// once for all lines that are alike. Immutable; any thread.
class FieldScanner {
  public:
    FieldScanner() = default;
    virtual ~FieldScanner() = default;
    FieldScanner(const FieldScanner&) = delete;
    FieldScanner& operator=(const FieldScanner&) = delete;

    struct State {
        enum Mode : uint8_t { reading, done, failed };  // failed: the whole line has to be looked at
        Mode mode = reading;
        uint8_t place = 0;  // of the scanner
        bool found = false;
        bool of_field = false;           // the value that begins next
        uint32_t depth = 0;              // of arrays
        std::vector<std::string> names;  // of the open objects
        auto operator<=>(const State&) const = default;
    };
    /// Where the field's value begins or ends in a part; -1: not in this one.
    struct Value {
        int32_t begin = -1;
        int32_t end = -1;
    };
    virtual void read(const model::FixedText& part, State& state, Value& value) const = 0;
};

/// Fields as `| json` and `| logfmt` name them.
[[nodiscard]] std::unique_ptr<const FieldScanner> json_scanner(std::string field);
[[nodiscard]] std::unique_ptr<const FieldScanner> logfmt_scanner(std::string field, bool keep_empty);

}  // namespace belfry::logql
