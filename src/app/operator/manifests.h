#pragma once

#include "base/json.h"

#include <string>

namespace belfry::reconcile {

inline constexpr std::string_view API_VERSION = "belfry.internal/v1alpha1";
inline constexpr std::string_view RESOURCE_KIND = "BelfryCluster";
inline constexpr int SERVER_PORT = 2353;

// Objects for server-side apply, built from a BelfryCluster, which owns them. The first container of a template is Belfry.

[[nodiscard]] std::string stateful_set_of(const JsonView& resource, size_t replicas);
[[nodiscard]] std::string daemon_set_of(const JsonView& resource);

/// The address of a server in its cluster.
[[nodiscard]] std::string member_address(const JsonView& resource, size_t ordinal);

}  // namespace belfry::reconcile
