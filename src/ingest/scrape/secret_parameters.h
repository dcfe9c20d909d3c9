#pragma once

#include "base/yaml.h"
#include "model/labels.h"

#include <string>
#include <string_view>

namespace belfry::ingest::scrape {

// The query values of a target's URL are secrets, wherever they are configured. These functions mask them for display.

[[nodiscard]] std::string masked_target_url(std::string url);
[[nodiscard]] std::string masked_label_value(std::string_view name, std::string_view value);
/// For the labels before relabeling, which include `__param_NAME`.
[[nodiscard]] model::Labels masked_labels(const model::Labels& discovered);
/// The `replacement` of a relabeling rule.
[[nodiscard]] std::string masked_replacement(std::string_view target_label, std::string_view replacement);
/// A Prometheus configuration, also without its credentials.
[[nodiscard]] std::string masked_configuration(const YamlNode& root);

}  // namespace belfry::ingest::scrape
