#pragma once

#include "model/entity.h"

#include <string_view>

namespace belfry::entity {

/// Adds the equality matchers of a query in any language, for the fields that `identity` lacks. It borrows from `query`.
void add_query_matchers(std::string_view query, model::EntityIdentity& identity);

}  // namespace belfry::entity
