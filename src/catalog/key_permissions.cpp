#include "catalog/key_permissions.h"

#include "base/json.h"

namespace belfry::catalog {
namespace {

constexpr std::string_view KEY_PERMISSIONS = "key_permissions";  // {"permissions":["pxl-payloads"]}

}  // namespace

std::vector<std::string> key_permissions(const Snapshot& snapshot, const ApiKey& key) {
    std::vector<std::string> out;
    const Document* const document = snapshot.document(KEY_PERMISSIONS, key.id, key.tenant);
    if (document == nullptr) return out;
    const Result<JsonView> json = JsonView::parse(document->json);
    if (!json.ok()) return out;
    const JsonView names = json->get("permissions");
    for (size_t i = 0; i < names.size(); ++i)
        out.push_back(names.at(i).as_string().value_or(""));
    return out;
}

Result<NewKey> create_key_with(Changes& changes,
                               const KeyRequest& request,
                               const std::vector<std::string>& permissions) {
    NewKey key = TRY(changes.create_key(request));
    if (permissions.empty()) return key;
    JsonWriter json;
    json.begin_object().key("permissions").begin_array();
    for (const std::string& name : permissions)
        json.string(name);
    json.end_array().end_object();
    const Result<Document> saved = changes.save_document(
        {.kind = std::string(KEY_PERMISSIONS), .id = key.id, .tenant = request.tenant, .json = json.take()},
        request.by);
    if (saved.ok()) return key;
    (void)changes.revoke_key(key.id, request.by);  // if this fails too, nobody has seen the key's secret
    return saved.error();
}

Status revoke_key_and_permissions(const Snapshot& snapshot,
                                  Changes& changes,
                                  std::string_view id,
                                  std::string_view by) {
    TRY(changes.revoke_key(id, by));
    const auto documents = snapshot.documents(KEY_PERMISSIONS);
    const auto found = documents->find(id);
    if (found == documents->end()) return {};
    return changes.remove_document(KEY_PERMISSIONS, id, found->second->tenant, by);
}

}  // namespace belfry::catalog
