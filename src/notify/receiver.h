#pragma once

#include "notify/method.h"
#include "notify/receiver_settings.h"

#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

/// An entry of `receivers` in an Alertmanager's file. One with a name alone is the notification method of that name, or
/// nobody.
struct Receiver {
    std::string name;
    std::vector<MethodPtr> methods;  // one for each of its settings; their ids begin with RECEIVER_ID
    std::string skipped = {};        // why an integration was skipped; empty if none was
};

/// Of ids of methods that a file describes, and the catalog does not have: `receiver:<name>:<number>`.
inline constexpr std::string_view RECEIVER_ID = "receiver:";

/// `invalid` with the line. Settings that change nothing in Belfry are named in `warnings`.
[[nodiscard]] Result<Receiver> read_receiver(const YamlNode& node,
                                             const ReceiverContext& context,
                                             const NotifyConfig& config,
                                             std::vector<std::string>& warnings);
/// The keys in a routing configuration whose values are secret or unknown. Valid as long as `document`.
[[nodiscard]] std::vector<const YamlNode*> secret_keys(const YamlNode& document);
/// The keys of section `global`. Unknown ones are errors without `warnings`.
[[nodiscard]] Status check_global(const YamlNode& global, std::vector<std::string>* warnings = nullptr);

}  // namespace belfry::notify
