#include "catalog/key_permissions.h"

#include "base/json.h"

#include <algorithm>
#include <map>

namespace belfry::catalog {
namespace {

constexpr std::string_view KEY_PERMISSIONS = "key_permissions";  // {"permissions":["pxl-payloads"],"user":"ann"}
constexpr std::string_view KEY_AUTHOR = "key:";

/// Who began the chain of keys that led to this one. It is recorded, because a rotation removes links of the chain.
std::string user_behind(const Snapshot& snapshot, const ApiKey& key) {
    const Document* const document = snapshot.document(KEY_PERMISSIONS, key.id, key.tenant);
    if (document == nullptr) return key.created_by;
    const Result<JsonView> json = JsonView::parse(document->json);
    return json.ok() ? json->string_or("user", key.created_by) : key.created_by;
}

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
    const auto snapshot = changes.catalog().snapshot();
    const auto parent =
        snapshot->keys.find(request.by.starts_with(KEY_AUTHOR) ? request.by.substr(KEY_AUTHOR.size()) : "");
    const bool is_derived = parent != snapshot->keys.end();
    if (permissions.empty() && (!is_derived || request.scope != Scope::admin)) return key;
    JsonWriter json;
    json.begin_object();
    if (is_derived) json.field("user", user_behind(*snapshot, parent->second));
    json.key("permissions").begin_array();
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

std::vector<const ApiKey*> privileged_keys_from(const Snapshot& snapshot, const std::string& creator) {
    std::vector<const ApiKey*> out;
    if (creator.empty()) return out;
    std::multimap<std::string, const ApiKey*> by_creator;
    for (const auto& [id, key] : snapshot.keys) {
        if (key.scope != Scope::admin && key_permissions(snapshot, key).empty()) continue;
        const std::string user = user_behind(snapshot, key);
        by_creator.emplace(user == creator ? user : key.created_by, &key);
    }
    const auto take = [&](const std::string& name) {
        while (auto node = by_creator.extract(name))
            out.push_back(node.mapped());
    };
    take(creator);
    for (size_t i = 0; i < out.size(); ++i)  // NOLINT(modernize-loop-convert): `take` appends
        take(std::string(KEY_AUTHOR) + out[i]->id);
    return out;
}

void add_key_removal(const Snapshot& snapshot, const ApiKey& key, std::vector<Definition>& out) {
    out.emplace_back(RevokeKey{key.id});
    if (snapshot.document(KEY_PERMISSIONS, key.id, key.tenant) != nullptr)
        out.emplace_back(RemoveDocument{std::string(KEY_PERMISSIONS), key.id});
}

Status revoke_key_and_permissions(const Snapshot& snapshot,
                                  Changes& changes,
                                  std::string_view id,
                                  std::string_view by) {
    const auto found = snapshot.keys.find(id);
    if (found == snapshot.keys.end()) return make_error(Code::not_found, "there is no key {}", id);
    const std::vector<const ApiKey*> derived = privileged_keys_from(snapshot, std::string(KEY_AUTHOR).append(id));
    std::vector<const ApiKey*> kept;
    for (const ApiKey* key : derived) {
        if (by != std::string(KEY_AUTHOR) + key->id) continue;
        kept = privileged_keys_from(snapshot, std::string(by));
        kept.push_back(key);
    }
    // Descendants first, so that a retry after a failure still finds the rest.
    std::vector<Definition> removals;
    for (auto key = derived.rbegin(); key != derived.rend(); ++key)
        if (std::ranges::count(kept, *key) == 0) add_key_removal(snapshot, **key, removals);
    add_key_removal(snapshot, found->second, removals);
    for (Definition& removal : removals)
        TRY(changes.make(std::move(removal), by));
    return {};
}

}  // namespace belfry::catalog
