#pragma once

#include "catalog/notification.h"
#include "resource/kind.h"

#include <array>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::notify {

/// In the order of `Matcher::Op`.
inline constexpr std::array<std::string_view, 4> MATCHER_OPERATORS = {"=", "!=", "=~", "!~"};

[[nodiscard]] Result<model::Matchers> read_silence_matchers(const JsonView& json);

/// `creator` replaces the author as `created_by`, which Alertmanager's clients choose themselves.
[[nodiscard]] resource::Kind silence_kind(const std::optional<std::string>& creator = {});

}  // namespace belfry::notify
