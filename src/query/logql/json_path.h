#pragma once

#include "base/result.h"
#include "query/json_cursor.h"

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace belfry::logql {

/// The way to a value: `user.id`, `tags[0]`, `["a b"].c`. Immutable; any thread.
class JsonPath {
  public:
    [[nodiscard]] static Result<JsonPath> make(std::string_view text);

    /// The value as a label has it: null is empty, objects and arrays are JSON. Nothing when the way leads nowhere, or the
    /// text is no JSON, which `broken` then says.
    [[nodiscard]] std::optional<std::string> find(std::string_view json, bool& broken) const;

  private:
    using Part = std::variant<std::string, size_t>;
    [[nodiscard]] static bool step(query::JsonCursor& cursor, const Part& part);
    std::vector<Part> parts_;
};

}  // namespace belfry::logql
