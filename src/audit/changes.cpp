#include "audit/changes.h"

#include "audit/requests.h"
#include "base/json.h"
#include "catalog/account.h"
#include "catalog/invitation.h"
#include "catalog/key_permissions.h"
#include "fleet/registry.h"
#include "http/roles.h"
#include "resource/service.h"

#include <algorithm>
#include <set>

namespace belfry::audit {
namespace {

constexpr size_t REQUEST_BYTES_MAX = 2 << 20;  // an apply and its entries must fit into one WAL record
constexpr size_t CONTEXT_BYTES = 200;

std::string json_or_empty(const JsonView& value) {
    return value.is_null() ? "" : value.dump();
}

std::set<std::string> keys_of_both(const JsonView& a, const JsonView& b) {
    std::set<std::string> out;
    for (const JsonView* side : {&a, &b})
        for (std::string& key : side->keys())
            out.insert(std::move(key));
    return out;
}

/// Long values are truncated at the end, which must not hide the difference.
void drop_common_prefix(FieldChange& change) {
    auto common = static_cast<size_t>(std::ranges::mismatch(change.before, change.after).in1 - change.before.begin());
    if (common <= 2 * CONTEXT_BYTES) return;
    for (common -= CONTEXT_BYTES; (static_cast<uint8_t>(change.before[common]) & 0xC0) == 0x80;)
        ++common;
    change.before.replace(0, common, "…");
    change.after.replace(0, common, "…");
}

void add_differences(const std::string& path,
                     const JsonView& before,
                     const JsonView& after,
                     std::vector<FieldChange>& out) {
    if (before.is_object() && after.is_object()) {
        for (const std::string& key : keys_of_both(before, after))
            add_differences(fmt::format("{}.{}", path, key), before.get(key), after.get(key), out);
    } else if (before.at(0).is_object() && after.at(0).is_object()) {
        for (size_t i = 0; i < std::max(before.size(), after.size()); ++i)
            add_differences(fmt::format("{}[{}]", path, i), before.at(i), after.at(i), out);
    } else if (FieldChange change{path, json_or_empty(before), json_or_empty(after)}; change.before != change.after) {
        drop_common_prefix(change);
        out.push_back(std::move(change));
    }
}

std::string action_between(const JsonView& before, const JsonView& after) {
    if (before.is_null()) return "create";
    return after.is_null() ? "delete" : "update";
}

/// Only the listed fields are compared, so a secret field that is added later stays out of the log.
Entry compare_fields(const JsonView& before, const JsonView& after, std::initializer_list<const char*> fields) {
    Entry entry{.action = action_between(before, after)};
    for (const char* field : fields)
        add_differences(field, before.get(field), after.get(field), entry.changes);
    return entry;
}

/// Each membership has its own entry, because a tenant's admin must not see the account's other tenants.
std::vector<Entry> account_entries(const std::string& name, const JsonView& before, const JsonView& after) {
    std::vector<Entry> out;
    Entry account = compare_fields(before, after, {"enabled", "issuer"});
    account.target = "user " + name;
    if (account.action == "update" && json_or_empty(before.get("password")) != json_or_empty(after.get("password")))
        account.changes.push_back({.field = "password", .before = "\"***\"", .after = "\"***\""});
    if (!account.changes.empty()) out.push_back(std::move(account));
    for (const std::string& tenant : keys_of_both(before.get("projects"), after.get("projects"))) {
        const JsonView had = before.get("projects").get(tenant);
        const JsonView has = after.get("projects").get(tenant);
        Entry member{.tenants = {tenant}, .action = action_between(had, has), .target = "member " + name};
        add_differences("roles", had, has, member.changes);
        if (!member.changes.empty()) out.push_back(std::move(member));
    }
    return out;
}

JsonView parse_stored(const catalog::Document* document) {
    if (document == nullptr) return {};
    const Result<JsonView> json = JsonView::parse(document->json);
    return json.ok() ? *json : JsonView();
}

/// Documents that grant access or register an agent, and are not resources. `saved` is null for a removal.
std::vector<Entry> access_entries(const catalog::Snapshot& snapshot,
                                  const catalog::RemoveDocument& key,
                                  const catalog::Document* saved) {
    const auto documents = snapshot.documents(key.kind);
    const auto found = documents->find(key.id);
    const catalog::Document* const stored = found == documents->end() ? nullptr : found->second.get();
    const catalog::Document* const document = saved != nullptr ? saved : stored;
    if (document == nullptr) return {};
    if (key.kind == catalog::ACCOUNT) return account_entries(document->name, parse_stored(stored), parse_stored(saved));
    if (key.kind == fleet::RegisteredAgent::KIND && saved == nullptr)
        return {{.tenants = {document->tenant},
                 .action = "retire",
                 .target = "agent " + parse_stored(stored).string_or("name", key.id)}};
    if (key.kind != catalog::CREDENTIAL && key.kind != catalog::INVITATION && key.kind != "key_permissions") return {};
    Entry entry = compare_fields(parse_stored(stored), parse_stored(saved),
                                 {"name", "note", "role", "roles", "permissions", "expires_ms"});
    entry.target = key.kind + " " + key.id.substr(0, 12);
    entry.tenants = {parse_stored(document).string_or("project", document->tenant)};
    return {entry};
}

Entry key_entry(const catalog::ApiKey& key, std::string action, const catalog::Snapshot& before) {
    const RequestContext* request = current_request();
    const bool is_editor = (request != nullptr && request->creates_editor_key) ||
                           std::ranges::count(catalog::key_permissions(before, key), http::EDITOR_ROLE) > 0;
    Entry entry{
        .action = std::move(action),
        .target = "key " + key.name,
        .detail = fmt::format("key:{}, scope {}", key.id, is_editor ? http::EDITOR_ROLE : to_string(key.scope))};
    if (key.scope != catalog::Scope::admin) entry.tenants = {key.tenant};
    return entry;
}

Entry resource_entry(const resource::Difference& difference) {
    Entry entry{.tenants = {difference.tenant}, .action = "update", .target = difference.kind + " " + difference.name};
    if (difference.operation == "created") entry.action = "create";
    if (difference.operation == "deleted") entry.action = "delete";
    for (const resource::FieldChange& field : difference.fields)
        for (FieldChange& part : narrow_change({field.field, field.before, field.after}))
            entry.changes.push_back(std::move(part));
    return entry;
}

std::vector<Entry> describe_definition(const catalog::Definition& definition,
                                       const catalog::Snapshot& before,
                                       const resource::Service& resources) {
    if (const auto* key = std::get_if<catalog::ApiKey>(&definition)) return {key_entry(*key, "create", before)};
    if (const auto* revoked = std::get_if<catalog::RevokeKey>(&definition)) {
        const auto found = before.keys.find(revoked->id);
        if (found != before.keys.end()) return {key_entry(found->second, "delete", before)};
    }
    if (const auto* setting = std::get_if<catalog::Setting>(&definition); setting && setting->name == "retention") {
        const auto stored = before.settings.find(setting->name);
        return {{.action = "update",
                 .target = setting->name,
                 .changes = narrow_change(
                     {"storage", stored == before.settings.end() ? "{}" : stored->second, setting->json})}};
    }
    // An account has more to record than the fields of its kind, such as a new password.
    if (const auto difference = resources.describe(before, definition); difference && difference->kind != "user")
        return {resource_entry(*difference)};
    if (const auto* saved = std::get_if<catalog::Document>(&definition))
        return access_entries(before, {saved->kind, saved->id}, saved);
    if (const auto* removed = std::get_if<catalog::RemoveDocument>(&definition))
        return access_entries(before, *removed, nullptr);
    return {};
}

}  // namespace

std::vector<FieldChange> narrow_change(const FieldChange& change) {
    if (change.before.empty() || change.after.empty()) return {change};
    const Result<JsonView> before = JsonView::parse(change.before);
    const Result<JsonView> after = JsonView::parse(change.after);
    std::vector<FieldChange> out;
    if (before.ok() && after.ok()) add_differences(change.field, *before, *after, out);
    if (out.empty()) out.push_back(change);  // only a masked secret differs
    return out;
}

std::string entries_of_change(const catalog::Change& change,
                              const catalog::Snapshot& before,
                              const resource::Service& resources,
                              Log& log) {
    RequestContext background{.actor = {.via = "server"}};
    RequestContext& context = current_request() != nullptr ? *current_request() : background;
    if (&context == &background && (change.by == "belfry" || change.by == "demo")) return "";
    ++context.changes;
    std::vector<Entry> entries = describe_definition(change.definition, before, resources);
    if (entries.empty()) return "";
    for (Entry& entry : entries) {
        entry.actor = context.actor;
        if (entry.actor.user.empty()) entry.actor.user = change.by;
        log.add_key_name(entry.actor);
        log.stamp(entry);
        if (context.entry_bytes <= REQUEST_BYTES_MAX) continue;
        entry.changes.clear();
        entry.detail = "difference omitted: the entries of this request exceed 2 MiB";
    }
    std::string out = encode_entries(entries);
    context.entry_bytes += out.size();
    return out;
}

}  // namespace belfry::audit
