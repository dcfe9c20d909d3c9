#pragma once

#include "model/entity.h"

#include <span>
#include <string>
#include <string_view>
#include <utility>

namespace belfry::entity {

/// Adds the equality matchers of a query in any language, for the fields that `identity` lacks. It borrows from `query`.
void add_query_matchers(std::string_view query, model::EntityIdentity& identity);

/// What a series in the result of `query` is about. It borrows from both arguments.
[[nodiscard]] model::EntityIdentity identify_result(std::span<const std::pair<std::string, std::string>> labels,
                                                    std::string_view query);

}  // namespace belfry::entity
