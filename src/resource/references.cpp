#include "resource/references.h"

#include "resource/secrets.h"

#include <algorithm>
#include <functional>

namespace belfry::resource {
namespace {

/// Returns the replacement of one reference, or an empty string to drop it.
using ReferenceEdit = std::function<std::string(
    const Field& field, const Kind& target, const std::string& path, const std::string& value)>;

FieldEdits edit_references(const Kinds& kinds, const Kind& kind, const JsonView& fields, const ReferenceEdit& edit) {
    FieldEdits edits;
    for (const Field& field : kind.fields) {
        const Kind* target = field.reference.empty() ? nullptr : find_kind(kinds, field.reference);
        if (target == nullptr) continue;
        const JsonView value = fields.get(field.name);
        if (const std::string one = value.as_string().value_or(""); !one.empty())
            edits.emplace_back(field.name, json_string(edit(field, *target, std::string(field.name), one)));
        if (value.size() == 0) continue;
        JsonWriter list;
        list.begin_array();
        for (size_t i = 0; i < value.size(); ++i) {
            const std::string one =
                edit(field, *target, fmt::format("{}[{}]", field.name, i), value.at(i).as_string().value_or(""));
            if (!one.empty()) list.string(one);
        }
        edits.emplace_back(field.name, list.end_array().take());
    }
    return edits;
}

}  // namespace

const Kind* find_kind(const Kinds& kinds, std::string_view name) {
    for (const auto& kind : kinds)
        if (kind->name == name) return kind.get();
    return nullptr;
}

FieldEdits References::resolve(const Kind& kind, const JsonView& spec, std::vector<FieldError>& errors) const {
    return edit_references(
        kinds, kind, spec,
        [&](const Field& field, const Kind& target, const std::string& path, const std::string& name) {
            const Lookup::Found found = lookup.by_name(target, tenant, name);
            if (found.ok() && *found) return field.stores_id ? (*found)->id : name;
            errors.push_back({path, found.ok() ? fmt::format("there is no {} named '{}'", target.name, name)
                                               : found.error().message});
            return name;
        });
}

JsonView References::with_names(const Kind& kind, const JsonView& fields) const {
    const auto to_name = [&](const Field& field, const Kind& target, const std::string&, const std::string& value) {
        if (!field.stores_id) return value;
        const Lookup::Found found = lookup.by_id(target, tenant, value);
        if (found.ok() && *found) return name_of(target, **found);
        return keeps_unknown_ids ? value : std::string();
    };
    return with_fields(fields, edit_references(kinds, kind, fields, to_name));
}

Status check_unused(const Referrers& referrers, const std::string& name) {
    const auto found = referrers.find(name);
    if (found == referrers.end()) return {};
    return make_error(Code::conflict, "'{}' is still used by {}", name, found->second);
}

Result<Referrers> References::referrers(const Kind& target) const {
    Referrers out;
    for (const auto& kind : kinds) {
        if (std::ranges::count(kind->fields, target.name, &Field::reference) == 0) continue;
        const std::vector<catalog::Document> documents = TRY(lookup.all(*kind, tenant));
        for (const catalog::Document& document : documents) {
            const auto note = [&](const Field& field, const Kind&, const std::string&, const std::string& name) {
                if (field.reference == target.name)
                    out.try_emplace(name, fmt::format("{} '{}'", kind->name, name_of(*kind, document)));
                return name;
            };
            edit_references(kinds, *kind, with_names(*kind, fields_of(*kind, document)), note);
        }
    }
    return out;
}

}  // namespace belfry::resource
