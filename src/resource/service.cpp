#include "resource/service.h"

#include "model/labels.h"
#include "resource/difference.h"
#include "resource/ownership.h"
#include "resource/schema.h"
#include "resource/secrets.h"

#include <algorithm>
#include <set>

namespace belfry::resource {
namespace {

void add_after_dependencies(const Kinds& all, std::string_view name, std::set<std::string_view>& seen, Kinds& out) {
    const auto kind = std::ranges::find(all, name, &Kind::name);
    if (kind == all.end() || !seen.insert(name).second) return;
    const Kind& found = **kind;
    for (const Field& field : found.fields)
        add_after_dependencies(all, field.reference, seen, out);
    for (const std::string_view other : found.depends_on)
        add_after_dependencies(all, other, seen, out);
    out.push_back(*kind);
}

bool is_allowed(const Kind& kind, http::Policy action, const http::Identity& caller, const http::AccessPolicy& policy) {
    if (caller.tenant_bound && tenant_of(kind, caller.tenant) != caller.tenant) return false;
    return http::authorise(action, caller, policy) == http::Verdict::allowed;
}

Exported export_document(const References& references,
                         const Kind& kind,
                         const catalog::Document& document,
                         bool is_writer) {
    Exported out{.kind = std::string(kind.name),
                 .name = name_of(kind, document),
                 .id = document.id,
                 .revision = document.updated_ms,
                 .updated_by = document.updated_by};
    const ParsedResource parsed = parse_resource(kind, &document);
    JsonWriter json;
    json.begin_object().field("kind", kind.name).field("name", out.name);
    if (document.tenant != tenant_of(kind, model::DEFAULT_TENANT)) json.field("tenant", document.tenant);
    write_fields(json, kind, references.with_names(kind, mask_secrets(kind, parsed.fields, is_writer)));
    out.json = json.end_object().take();
    if (const auto owner = OwnerRecord::find(references.lookup.snapshot, document))
        out.owner = Ownership{owner->set, owner->file, owner->fingerprint != fingerprint(kind, parsed)};
    return out;
}

/// The pages of some kinds know only the ID.
Result<catalog::Document> find_by_name_or_id(const Lookup& lookup,
                                             const Kind& kind,
                                             std::string_view tenant,
                                             std::string_view name) {
    auto found = TRY(lookup.by_name(kind, tenant, name));
    if (!found) found = TRY(lookup.by_id(kind, tenant, name));
    if (!found) return make_error(Code::not_found, "there is no {} named '{}'", kind.name, name);
    return *std::move(found);
}

/// The document that a change saves, or the kind, ID and tenant of the one that it removes. Otherwise the kind is empty.
catalog::Document changed_document(const catalog::Snapshot& before, const catalog::Definition& change) {
    if (const auto* saved = std::get_if<catalog::Document>(&change)) return *saved;
    if (const auto* saved = std::get_if<catalog::Dashboard>(&change)) return dashboard_document(*saved);
    if (const auto* gone = std::get_if<catalog::RemoveDashboard>(&change))
        if (const auto found = before.dashboards.find(gone->id); found != before.dashboards.end())
            return dashboard_document({found->second, ""});
    if (const auto* gone = std::get_if<catalog::RemoveDocument>(&change)) {
        const auto documents = before.documents(gone->kind);
        if (const auto found = documents->find(gone->id); found != documents->end())
            return {.kind = gone->kind, .id = gone->id, .tenant = found->second->tenant};
    }
    return {};
}

}  // namespace

Service::Service(catalog::Changes& changes, http::AccessPolicy policy) : changes_(changes), policy_(std::move(policy)) {
    changes_.set_reference_check([this](const catalog::Document& former, const catalog::Snapshot& after) -> Status {
        const Kinds all = kinds();
        const auto found = std::ranges::find(all, former.kind, &Kind::document_kind);
        if (found == all.end()) return {};
        const References references{all, {changes_.catalog(), after}, former.tenant};
        const Referrers referrers = TRY(references.referrers(**found));
        return check_unused(referrers, name_of(**found, former));
    });
}

void Service::add(Kind kind) {
    const std::lock_guard lock(mutex_);
    Kinds all = std::exchange(kinds_, {});
    std::erase_if(all, [&](const auto& other) { return other->name == kind.name; });
    all.push_back(std::make_shared<const Kind>(std::move(kind)));
    std::ranges::sort(all, {}, &Kind::name);
    std::set<std::string_view> seen;
    for (const auto& one : all)
        add_after_dependencies(all, one->name, seen, kinds_);
}

Kinds Service::kinds() const {
    const std::lock_guard lock(mutex_);
    return kinds_;
}

Result<std::shared_ptr<const Kind>> Service::kind(std::string_view name) const {
    const Kinds all = kinds();
    if (const auto exact = std::ranges::find(all, name, &Kind::name); exact != all.end()) return *exact;
    std::string known;
    for (const auto& one : all) {
        if (is_same_kind_name(name, one->name) || is_same_kind_name(name, one->document_kind())) return one;
        known.append(known.empty() ? "" : ", ").append(one->name);
    }
    if (name.empty()) return make_error(Code::invalid, "a kind is required: one of {}", known);
    return make_error(Code::not_found, "unknown kind '{:.100}'; expected one of {}", name, known);
}

bool Service::may_read(const Kind& kind, const http::Identity& caller) const {
    return is_allowed(kind, kind.read, caller, policy_);
}

bool Service::may_write(const Kind& kind, const http::Identity& caller) const {
    return is_allowed(kind, kind.write, caller, policy_);
}

Result<std::vector<Exported>> Service::list(const Kind& kind, const http::Identity& caller) const {
    const auto snapshot = changes_.catalog().snapshot();
    const Kinds all = kinds();
    const References references{all, {changes_.catalog(), *snapshot}, tenant_of(kind, caller.tenant)};
    const std::vector<catalog::Document> documents = TRY(references.lookup.all(kind, references.tenant));
    std::vector<Exported> out;
    for (const catalog::Document& document : documents)
        if (kind.is_listed == nullptr || kind.is_listed(document, changes_.clock().now_ms()) ||
            OwnerRecord::find(*snapshot, document))
            out.push_back(export_document(references, kind, document, may_write(kind, caller)));
    std::ranges::sort(out, {}, &Exported::name);
    return out;
}

Result<Exported> Service::get(const Kind& kind, std::string_view name, const http::Identity& caller) const {
    const auto snapshot = changes_.catalog().snapshot();
    const Kinds all = kinds();
    const References references{all, {changes_.catalog(), *snapshot}, tenant_of(kind, caller.tenant)};
    const catalog::Document document = TRY(find_by_name_or_id(references.lookup, kind, references.tenant, name));
    return export_document(references, kind, document, may_write(kind, caller));
}

Status Service::release(const Kind& kind, std::string_view name, const http::Identity& caller) const {
    const auto snapshot = changes_.catalog().snapshot();
    const std::string tenant = tenant_of(kind, caller.tenant);
    const catalog::Document document = TRY(find_by_name_or_id({changes_.catalog(), *snapshot}, kind, tenant, name));
    if (!OwnerRecord::find(*snapshot, document)) return {};
    return changes_.remove_document(OwnerRecord::KIND, OwnerRecord::id_for(document), tenant, caller.user);
}

std::optional<Difference> Service::describe(const catalog::Snapshot& before, const catalog::Definition& change) const {
    const catalog::Document document = changed_document(before, change);
    const Kinds all = kinds();
    const auto kind = std::ranges::find(all, document.kind, &Kind::document_kind);
    if (kind == all.end() || (*kind)->is_state) return std::nullopt;
    const Lookup::Found stored = Lookup{changes_.catalog(), before}.by_id(**kind, document.tenant, document.id);
    const bool is_removed = document.json.empty();
    const catalog::Document* previous = stored.ok() && *stored ? &**stored : is_removed ? &document : nullptr;
    // The same batch may create the resources that this one refers to.
    const References references{all, {changes_.catalog(), before}, document.tenant, true};
    return difference(references, **kind, parse_resource(**kind, previous),
                      parse_resource(**kind, is_removed ? nullptr : &document), false);
}

}  // namespace belfry::resource
