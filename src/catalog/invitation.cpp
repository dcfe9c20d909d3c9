#include "catalog/invitation.h"

#include "base/json.h"

namespace belfry::catalog {

Document to_document(const Invitation& invitation) {
    JsonWriter json;
    json.begin_object().field("role", invitation.role).field("note", invitation.note);
    json.field("creator_id", invitation.creator_id).field("expires_ms", invitation.expires_ms).end_object();
    return {.kind = std::string(INVITATION), .id = invitation.id, .tenant = invitation.tenant, .json = json.take()};
}

Invitation read_invitation(const Document& document) {
    const Result<JsonView> parsed = JsonView::parse(document.json);
    const JsonView json = parsed.ok() ? *parsed : JsonView();
    return {.id = document.id,
            .tenant = document.tenant,
            .role = json.string_or("role", ""),
            .note = json.string_or("note", ""),
            .created_by = document.updated_by,
            .creator_id = json.string_or("creator_id", ""),
            .expires_ms = json.int_or("expires_ms", 0)};
}

}  // namespace belfry::catalog
