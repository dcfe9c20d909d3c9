#pragma once

#include "base/result.h"
#include "query/pxl/function.h"
#include "table/column.h"

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>

namespace belfry::pxl {

/// The states of one aggregate function for all groups. States can be serialized and merged, so that parts of a table can be
/// aggregated separately. One thread.
class Accumulator {
  public:
    virtual ~Accumulator() = default;
    /// Adds empty states up to this number of groups.
    virtual void resize(size_t group_count) = 0;
    /// Row `i` of `values` belongs to group `groups[i]`.
    virtual void update(const table::Column& values, std::span<const uint32_t> groups) = 0;
    virtual void serialize(uint32_t group, std::string& out) const = 0;
    [[nodiscard]] virtual Status merge(uint32_t group, std::string_view state) = 0;
    virtual void finish(uint32_t group, table::Column& out) const = 0;
    [[nodiscard]] virtual size_t memory_bytes() const = 0;
};

/// One overload of an aggregate function (UDA).
struct AggregateFunction {
    std::string_view name;
    table::Type parameter = table::Type::int64;
    table::Type result = table::Type::int64;
    std::unique_ptr<Accumulator> (*make)() = nullptr;
    std::string_view description;
    SemanticRule infer_semantic = nullptr;  // null: none
};

[[nodiscard]] std::span<const AggregateFunction> aggregate_functions();

}  // namespace belfry::pxl
