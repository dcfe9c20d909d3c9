#pragma once

#include "api/pixie/pixie_api.h"
#include "query/pxl/plan.h"

#include <set>
#include <string>

namespace belfry::pixie {

/// What a payload column contains for a client without the permission `pxl-payloads`.
inline constexpr std::string_view RESTRICTED = "<restricted>";

/// The tables, metadata and permissions of this client. This is where access to captured data is enforced: a script can
/// reach nothing that its environment does not contain.
[[nodiscard]] pxl::Environment environment_for(const PxlParts& parts, const http::Identity& identity);

/// What the scripts of another node see of this one: only its captured tables.
[[nodiscard]] pxl::Environment captured_environment(const PxlParts& parts, bool sees_payloads);

/// For the audit log: the plan's tracepoint tables and tables with payload columns, and "command lines" if it reads those.
[[nodiscard]] std::set<std::string> captured_sources(const PxlParts& parts, const pxl::Plan& plan);

}  // namespace belfry::pixie
