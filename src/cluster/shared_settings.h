#pragma once

#include "config/load.h"

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::cluster {

/// Keys of the configuration that decide what the stores keep: with other values than its neighbours a node would answer
/// otherwise than they do.
[[nodiscard]] const std::vector<std::string_view>& shared_keys();
/// Their values in TOML, by key.
using SharedSettings = std::map<std::string, std::string>;
[[nodiscard]] SharedSettings shared_settings(const config::Config& config);
/// Equal when all of them are.
[[nodiscard]] std::string hash_of_shared_keys(const config::Config& config);
/// Replaces configured values with the ones that the cluster has agreed on, and logs each difference.
[[nodiscard]] Status use_agreed_settings(config::Loaded& loaded, const SharedSettings& agreed);

}  // namespace belfry::cluster
