#pragma once

#include "catalog/document.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::catalog {

inline constexpr std::string_view INVITATION = "invitation";

/// A single-use link that grants a role in a tenant. A document of kind INVITATION.
struct Invitation {
    std::string id;  // the digest of its token, in hex
    std::string tenant;
    std::string role;
    std::string note;
    std::string created_by;
    std::string creator_id;  // of the account; "" for a key or a login link
    int64_t expires_ms = 0;
};

[[nodiscard]] Document to_document(const Invitation& invitation);
/// An unreadable one has expired.
[[nodiscard]] Invitation read_invitation(const Document& document);

}  // namespace belfry::catalog
