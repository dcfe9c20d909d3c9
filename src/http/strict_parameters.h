#pragma once

#include "base/result.h"
#include "http/message.h"

#include <initializer_list>

namespace belfry::http {

/// For routes where a missing parameter selects more data, such as deletions. Rejects a parameter that is unknown or empty,
/// or that is repeated although its name does not end with `[]`.
[[nodiscard]] Status check_parameters(const Request& request, std::initializer_list<std::string_view> known);

}  // namespace belfry::http
