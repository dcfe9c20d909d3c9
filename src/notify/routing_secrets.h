#pragma once

#include "base/result.h"

#include <string>

namespace belfry::notify {

/// The routing configuration with <secret> in place of every value that the receivers' parser reads as a secret or does
/// not know, and of URLs, which may contain one.
[[nodiscard]] std::string shown_yaml(const std::string& yaml);

/// Replaces each <secret> in `edited` with its value in `stored`. `invalid` if there is no such value, or if the edit could
/// send it to another server.
[[nodiscard]] Result<std::string> restore_secrets(const std::string& edited, const std::string& stored);

}  // namespace belfry::notify
