#pragma once

#include "model/labels.h"

#include <string>
#include <string_view>

namespace belfry::ingest::scrape {

/// Whether a URL parameter of this name, such as `authKey`, holds a credential.
[[nodiscard]] bool is_secret_parameter(std::string_view name);
/// The same for a `__param_NAME` label.
[[nodiscard]] bool is_secret_parameter_label(std::string_view name);

/// For display: the values of such parameters become <secret>.
[[nodiscard]] std::string hide_secret_parameters(std::string_view url);
[[nodiscard]] model::Labels hide_secret_parameters(const model::Labels& discovered);

}  // namespace belfry::ingest::scrape
