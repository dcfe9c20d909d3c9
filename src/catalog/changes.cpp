#include "catalog/changes.h"

#include <algorithm>

namespace belfry::catalog {
namespace {

constexpr size_t KEY_ID_LETTERS = 10;
constexpr size_t NAME_BYTES_MAX = 200;
constexpr size_t BATCH_BYTES_MAX = size_t{32} << 20;  // half of the default size of a WAL block

char scope_letter(Scope scope) {
    return to_string(scope)[0];
}  // i, r, a

std::string id_key(std::string_view kind, std::string_view id) {
    return name_key(kind, id, "") + '\0';  // no name's
}

const Document* stored_document(const Snapshot& snapshot, std::string_view kind, std::string_view id) {
    const auto documents = snapshot.documents(kind);
    const auto found = documents->find(id);
    return found == documents->end() ? nullptr : found->second.get();
}

bool is_outdated(const Definition& definition, const Snapshot& base, const Snapshot& current) {
    if (const auto* gone = std::get_if<RemoveDocument>(&definition))
        return stored_document(base, gone->kind, gone->id) != stored_document(current, gone->kind, gone->id);
    const auto* saved = std::get_if<Document>(&definition);
    if (saved == nullptr) return is_superseded(current, definition);
    return stored_document(base, saved->kind, saved->id) != stored_document(current, saved->kind, saved->id) ||
           base.document_named(saved->kind, saved->name, saved->tenant) !=
               current.document_named(saved->kind, saved->name, saved->tenant);
}

/// A record is applied whole, so its first dashboard decides.
Result<bool> was_skipped(const Catalog& catalog, const std::vector<Change>& changes) {
    for (const Change& change : changes) {
        if (const auto* saved = std::get_if<Dashboard>(&change.definition)) {
            const auto kept = TRY(catalog.dashboard(saved->head.id, saved->head.version));
            return !kept || kept->head.edit != saved->head.edit;
        }
        if (const auto* gone = std::get_if<RemoveDashboard>(&change.definition); gone != nullptr && gone->version != 0)
            return catalog.snapshot()->dashboards.contains(gone->id);
    }
    return false;
}

}  // namespace

/// Holds ids and names while their change is on its way, so that what was checked stays true.
class Changes::Turn {
  public:
    Turn(Changes& changes, std::vector<std::string> keys) : changes_(changes), keys_(std::move(keys)) {
        std::unique_lock lock(changes_.mutex_);
        changes_.turn_ended_.wait(lock, [this] {
            return std::none_of(keys_.begin(), keys_.end(),
                                [this](const std::string& key) { return changes_.busy_.contains(key); });
        });
        changes_.busy_.insert(keys_.begin(), keys_.end());
    }
    ~Turn() {
        {
            const std::lock_guard lock(changes_.mutex_);
            for (const std::string& key : keys_)
                changes_.busy_.erase(key);
        }
        changes_.turn_ended_.notify_all();
    }
    Turn(const Turn&) = delete;
    Turn& operator=(const Turn&) = delete;

  private:
    Changes& changes_;
    const std::vector<std::string> keys_;
};

Result<bool> Changes::write(std::vector<Definition> definitions, std::string_view by) {
    std::vector<Change> changes;
    for (Definition& definition : definitions)
        changes.push_back({.definition = std::move(definition), .at_ms = clock_.now_ms(), .by = std::string(by)});
    for (Change& change : changes)
        if (auditor_) change.audit = auditor_(change);
    std::string record = encode_batch(changes);
    if (changes.size() > 1) {
        TRY(log_.check_batch_support());
        if (record.size() > BATCH_BYTES_MAX)
            return make_error(Code::too_large,
                              "the changes take {} bytes, and one transaction is limited to {}; apply them in parts",
                              record.size(), BATCH_BYTES_MAX);
    }
    const uint64_t offset = TRY(log_.submit(std::move(record)).context("write the change to the WAL"));
    const int64_t wait_ms = catalog_.config().apply_wait_ms;
    if (catalog_.wait_applied(offset, wait_ms)) return !TRY(was_skipped(catalog_, changes));
    return make_error(Code::timeout, "the change is saved and will be applied, but did not finish within {} ms",
                      wait_ms);
}

Status Changes::make(Definition definition, std::string_view by) {
    std::vector<Definition> one;
    one.push_back(std::move(definition));
    TRY(write(std::move(one), by));
    return {};
}

Result<bool> Changes::make_all(std::vector<Definition> definitions, const Snapshot& base, std::string_view by) {
    std::vector<std::string> keys;
    for (const Definition& definition : definitions) {
        if (const auto* removed = std::get_if<RemoveDocument>(&definition)) {
            keys.push_back(id_key(removed->kind, removed->id));
        } else if (const auto* saved = std::get_if<Document>(&definition)) {
            keys.push_back(id_key(saved->kind, saved->id));
            if (!saved->name.empty()) keys.push_back(name_key(saved->kind, saved->tenant, saved->name));
        }
    }
    const Turn turn(*this, std::move(keys));
    const auto current = catalog_.snapshot();
    for (const Definition& definition : definitions)
        if (is_outdated(definition, base, *current)) return false;
    return write(std::move(definitions), by);
}

Result<NewKey> Changes::create_key(const KeyRequest& request) {
    if (request.name.empty() || request.name.size() > NAME_BYTES_MAX) {
        return make_error(Code::invalid, "a key needs a name of 1 to {} bytes", NAME_BYTES_MAX);
    }
    if (!is_tenant_name(request.tenant)) return make_error(Code::invalid, "invalid tenant name: {}", request.tenant);
    const int64_t now_ms = clock_.now_ms();
    if (request.expires_ms && *request.expires_ms <= now_ms)
        return make_error(Code::invalid, "the key's expiration time is in the past");
    const uint32_t keys_max = catalog_.config().keys_max;
    if (catalog_.snapshot()->keys.size() >= keys_max) {
        return make_error(Code::exhausted, "there are already {} keys (catalog.keys_max); revoke one", keys_max);
    }
    NewKey made{.id = random_text(KEY_ID_LETTERS), .text = {}};
    made.text = fmt::format("bf_{}_{}_{}", scope_letter(request.scope), made.id, random_text(SECRET_LETTERS));
    ApiKey key{.id = made.id,
               .name = request.name,
               .tenant = request.tenant,
               .scope = request.scope,
               .digest = digest(made.text),
               .created_ms = now_ms,
               .created_by = request.by,
               .expires_ms = request.expires_ms};
    if (auto done = make(std::move(key), request.by); !done.ok()) return done.error();
    return made;
}

Status Changes::revoke_key(std::string_view id, std::string_view by) {
    if (!catalog_.snapshot()->keys.contains(id)) return make_error(Code::not_found, "there is no key {}", id);
    return make(RevokeKey{std::string(id)}, by);
}

Status Changes::ensure_user(const std::string& name) {
    if (catalog_.snapshot()->users.contains(name)) return {};
    return make(User{.name = name, .created_ms = clock_.now_ms()}, "start");
}

Result<Dashboard> Changes::next_dashboard(const Snapshot& before, const DashboardRequest& request) const {
    const CatalogConfig& config = catalog_.config();
    Dashboard made = TRY(read_dashboard(request.body, config));
    const auto found = before.dashboards.find(request.id);
    const bool exists = found != before.dashboards.end();
    const int64_t now_ms = clock_.now_ms();
    DashboardHead& head = made.head;
    head.id = request.id.empty() ? random_text(DASHBOARD_ID_LETTERS) : request.id;
    const size_t prefix_bytes = head.id.starts_with(request.tenant + "/") ? request.tenant.size() + 1 : 0;
    if (!is_dashboard_id(head.id.substr(prefix_bytes)))
        return make_error(Code::invalid, "an id must have 1 to 64 letters, digits, _ and -");
    if (exists && found->second.tenant != request.tenant) {
        // the id of another tenant's: not told apart from one that was never there, and not given away either
        if (request.version != 0) return make_error(Code::not_found, "there is no dashboard {}", head.id);
        return make_error(Code::invalid, "the id {} cannot be used; omit it", head.id);
    }
    if (!exists && request.version != 0) return make_error(Code::not_found, "there is no dashboard {}", head.id);
    if (!exists && before.dashboards.size() >= config.dashboards_max) {
        return make_error(Code::exhausted, "there are already {} dashboards (catalog.dashboards_max); delete one",
                          config.dashboards_max);
    }
    head.tenant = request.tenant;
    head.version = exists ? found->second.version + 1 : 1;
    head.created_ms = exists ? found->second.created_ms : now_ms;
    head.created_by = exists ? found->second.created_by : request.by;
    head.updated_ms = now_ms;
    head.updated_by = request.by;
    head.edit = random_text(DASHBOARD_ID_LETTERS);
    return made;
}

Result<DashboardChange> Changes::save_dashboard(const DashboardRequest& request) {
    const auto before = catalog_.snapshot();
    Dashboard made = TRY(next_dashboard(*before, request));
    if (const auto found = before->dashboards.find(request.id);
        found != before->dashboards.end() && found->second.version != request.version)
        return DashboardChange{true, found->second};
    const DashboardHead wanted = made.head;
    if (TRY(write({std::move(made)}, request.by))) return DashboardChange{false, wanted};
    const auto after = catalog_.snapshot();
    const auto theirs = after->dashboards.find(wanted.id);
    return DashboardChange{true, theirs == after->dashboards.end() ? DashboardHead{} : theirs->second};
}

Result<DashboardChange> Changes::remove_dashboard(const std::string& id,
                                                  std::string_view tenant,
                                                  int64_t version,
                                                  std::string_view by) {
    const auto before = catalog_.snapshot();
    const auto found = before->dashboards.find(id);
    if (found == before->dashboards.end() || found->second.tenant != tenant)
        return make_error(Code::not_found, "there is no dashboard {}", id);
    if (version != 0 && found->second.version != version) return DashboardChange{true, found->second};
    if (auto done = make(RemoveDashboard{id, version}, by); !done.ok()) return done.error();
    const auto after = catalog_.snapshot();
    const auto theirs = after->dashboards.find(id);
    if (version != 0 && theirs != after->dashboards.end()) return DashboardChange{true, theirs->second};
    return DashboardChange{false, found->second};
}

Status Changes::check_revision(const Document& stored, std::optional<int64_t> expected_updated_ms) {
    if (!expected_updated_ms || *expected_updated_ms == stored.updated_ms) return {};
    return make_error(Code::conflict,
                      "'{}' has changed since you loaded it; discard your changes, or save under another name",
                      stored.name);
}

Status Changes::check_room(const Snapshot& before, const Document& document) const {
    const auto of_kind = before.documents(document.kind);
    if (!of_kind->contains(document.id) && of_kind->size() >= catalog_.config().documents_max)
        return make_error(Code::exhausted, "there are already {} definitions of kind {} (catalog.documents_max)",
                          of_kind->size(), document.kind);
    const Document* const other = before.document_named(document.kind, document.name, document.tenant);
    if (other == nullptr || other->id == document.id) return {};
    std::string kind = document.kind;
    std::ranges::replace(kind, '_', ' ');
    return make_error(Code::conflict, "{} '{}' already exists", kind, document.name);
}

Result<Document> Changes::save_document(Document document,
                                        std::string_view by,
                                        std::optional<int64_t> expected_updated_ms) {
    std::vector<std::string> keys = {id_key(document.kind, document.id)};
    if (!document.name.empty()) keys.push_back(name_key(document.kind, document.tenant, document.name));
    const Turn turn(*this, std::move(keys));
    const auto before = catalog_.snapshot();
    const auto of_kind = before->documents(document.kind);
    const auto found = of_kind->find(document.id);
    if (found != of_kind->end() && found->second->tenant != document.tenant)
        return make_error(Code::not_found, "there is no {} {}", document.kind, document.id);
    if (found != of_kind->end()) TRY(check_revision(*found->second, expected_updated_ms));
    TRY(check_room(*before, document));
    document.updated_ms = clock_.now_ms();
    if (document.updated_ms == expected_updated_ms) ++document.updated_ms;
    if (document.name.empty() && found != of_kind->end()) document.name = found->second->name;
    document.created_ms = found == of_kind->end() ? document.updated_ms : found->second->created_ms;
    document.updated_by = by;
    if (auto done = make(document, by); !done.ok()) return done.error();
    return document;
}

Status Changes::remove_document(std::string_view kind,
                                std::string_view id,
                                std::string_view tenant,
                                std::string_view by) {
    const Turn turn(*this, {id_key(kind, id)});
    if (!catalog_.snapshot()->document(kind, id, tenant))
        return make_error(Code::not_found, "there is no {} {}", kind, id);
    return make(RemoveDocument{std::string(kind), std::string(id)}, by);
}

bool Changes::is_tenant_name(std::string_view name) {
    if (name.empty() || name.size() > 64 || name == "." || name == "..") return false;
    return std::all_of(name.begin(), name.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-' ||
               c == '.';
    });
}

}  // namespace belfry::catalog
