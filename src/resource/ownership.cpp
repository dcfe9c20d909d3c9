#include "resource/ownership.h"

#include "resource/field.h"

namespace belfry::resource {
namespace {

OwnerRecord read_owner_record(const JsonView& json) {
    return {json.string_or("set", ""), json.string_or("set_tenant", ""), json.string_or("file", ""),
            json.string_or("fingerprint", ""), json.bool_or("was_file_complete", false)};
}

}  // namespace

std::string OwnerRecord::id_for(const catalog::Document& resource) {
    return fmt::format("{}/{}/{}", resource.kind, resource.tenant, resource.id);
}

OwnerRecord OwnerRecord::from_document(const catalog::Document& record) {
    return read_owner_record(json_view(record.json));
}

std::optional<OwnerRecord> OwnerRecord::find(const catalog::Snapshot& snapshot, const catalog::Document& resource) {
    const catalog::Document* record = snapshot.document(KIND, id_for(resource), resource.tenant);
    if (record == nullptr) return std::nullopt;
    const JsonView json = json_view(record->json);
    if (json.int_or("created_ms", 0) != resource.created_ms) return std::nullopt;
    return read_owner_record(json);
}

catalog::Document OwnerRecord::to_document(const catalog::Document& resource) const {
    JsonWriter json;
    json.begin_object().field("set", set).field("set_tenant", set_tenant).field("file", file);
    json.field("fingerprint", fingerprint).field("created_ms", resource.created_ms);
    json.field("was_file_complete", was_file_complete);
    return {std::string(KIND), id_for(resource), resource.tenant, "", json.end_object().take()};
}

}  // namespace belfry::resource
