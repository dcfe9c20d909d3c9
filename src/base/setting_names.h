#pragma once

#include <string_view>

namespace belfry {

/// Whether the name of an unknown setting suggests that it decides where data goes, or what is removed from it, like
/// `proxy_tls_config` or `relabelConfigs`. A reader that tolerates other programs' settings must reject such a one.
[[nodiscard]] bool controls_data_flow(std::string_view name);

}  // namespace belfry
