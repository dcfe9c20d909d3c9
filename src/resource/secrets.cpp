#include "resource/secrets.h"

#include <algorithm>
#include <functional>
#include <set>

namespace belfry::resource {
namespace {

constexpr std::string_view NO_STORED_SECRET = "is the placeholder ***, but no secret is stored: enter the value";

/// Replaces each nonempty secret. The key is empty unless the field is a map.
using SecretEdit = std::function<std::string(const Field& field, const std::string& key, const std::string& value)>;

JsonView edit_secrets(const Kind& kind, const JsonView& fields, const SecretEdit& edit) {
    FieldEdits edits;
    for (const Field& field : kind.fields) {
        if (!field.secret && field.secret_prefix.empty()) continue;
        const JsonView value = fields.get(field.name);
        if (const std::string text = value.as_string().value_or(""); !text.empty())
            edits.emplace_back(field.name, json_string(edit(field, "", text)));
        FieldEdits entries;
        for (const std::string& key : value.keys())
            if (const std::string text = value.string_or(key, "");
                !text.empty() && key.starts_with(field.secret_prefix))
                entries.emplace_back(key, json_string(edit(field, key, text)));
        if (!entries.empty()) edits.emplace_back(field.name, json_with_fields(value, entries));
    }
    return with_fields(fields, edits);
}

JsonView value_or_default(const Kind& kind, const JsonView& fields, std::string_view path) {
    if (const size_t dot = path.find('.'); dot != path.npos)
        return fields.get(path.substr(0, dot)).get(path.substr(dot + 1));
    const auto field = std::ranges::find(kind.fields, path, &Field::name);
    return fields.has(path) || field == kind.fields.end() ? fields.get(path) : json_view(field->fallback);
}

bool names_another_server(const JsonView& stored, const JsonView& given) {
    if (!stored.is_array() || !given.is_array()) return stored.dump() != given.dump();
    std::set<std::string> known;
    for (size_t i = 0; i < stored.size(); ++i)
        known.insert(stored.at(i).dump());
    for (size_t i = 0; i < given.size(); ++i)
        if (!known.contains(given.at(i).dump())) return true;
    return false;
}

/// A stored secret must not reach another server.
void check_same_server(const Kind& kind,
                       const Field& field,
                       const std::string& path,
                       const Draft& draft,
                       std::vector<FieldError>& errors) {
    const JsonView stored = fields_of(kind, *draft.before);
    for (const std::string_view place : field.sent_to)
        if (names_another_server(value_or_default(kind, stored, place), value_or_default(kind, draft.spec, place))) {
            errors.push_back({path, fmt::format("must be entered again because {} has changed", place)});
            return;
        }
}

void restore_urls(const Kind& kind, Draft& draft, std::vector<FieldError>& errors) {
    for (const Field& field : kind.fields) {
        if (!field.url) continue;
        const std::string name(field.name);
        const std::string given = draft.spec.string_or(name, "");
        if (!is_masked_url(given, *field.url)) continue;
        const std::optional<std::string> restored =
            draft.before != nullptr
                ? restored_url(given, fields_of(kind, *draft.before).string_or(name, ""), *field.url)
                : std::nullopt;
        if (!restored) {
            errors.push_back(
                {name, "contains the placeholder ***, but no such secret is stored for this server: enter the value"});
            continue;
        }
        check_same_server(kind, field, name, draft, errors);
        draft.spec = with_fields(draft.spec, {{name, json_string(*restored)}});
    }
}

}  // namespace

JsonView fields_of(const Kind& kind, const catalog::Document& document) {
    return kind.show != nullptr ? kind.show(document) : json_view(document.json);
}

JsonView mask_secrets(const Kind& kind, const JsonView& fields, bool is_writer) {
    const auto mask = [](const Field&, const std::string&, const std::string&) { return std::string(SECRET_MASK); };
    const JsonView masked = kind.mask != nullptr ? kind.mask(fields, is_writer) : edit_secrets(kind, fields, mask);
    FieldEdits urls;
    for (const Field& field : kind.fields)
        if (field.url && masked.has(field.name))
            urls.emplace_back(field.name, json_string(masked_url(masked.string_or(field.name, ""), *field.url)));
    return urls.empty() ? masked : with_fields(masked, urls);
}

void restore_secrets(const Kind& kind, Draft& draft, std::vector<FieldError>& errors) {
    restore_urls(kind, draft, errors);
    if (kind.mask != nullptr) return;
    draft.spec =
        edit_secrets(kind, draft.spec, [&](const Field& field, const std::string& key, const std::string& value) {
            if (value != SECRET_MASK) return value;
            const JsonView stored = draft.before != nullptr ? fields_of(kind, *draft.before) : JsonView();
            std::string kept =
                key.empty() ? stored.string_or(field.name, "") : stored.get(field.name).string_or(key, "");
            const std::string path = std::string(field.name) + (key.empty() ? "" : ".") + key;
            if (kept.empty() && draft.is_declared) errors.push_back({path, std::string(NO_STORED_SECRET)});
            if (!kept.empty()) check_same_server(kind, field, path, draft, errors);
            return kept;
        });
}

Error missing_secret(std::string_view field) {
    return make_error(Code::invalid, "{}: {}", field, NO_STORED_SECRET);
}

}  // namespace belfry::resource
