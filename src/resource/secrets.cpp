#include "resource/secrets.h"

#include <functional>

namespace belfry::resource {
namespace {

constexpr std::string_view NO_STORED_SECRET = "is the placeholder ***, but no secret is stored: enter the value";

/// Replaces each nonempty secret. The key is empty unless the field is a map.
using SecretEdit = std::function<std::string(const Field& field, const std::string& key, const std::string& value)>;

JsonView edit_secrets(const Kind& kind, const JsonView& fields, const SecretEdit& edit) {
    FieldEdits edits;
    for (const Field& field : kind.fields) {
        if (!field.secret) continue;
        const JsonView value = fields.get(field.name);
        if (const std::string text = value.as_string().value_or(""); !text.empty())
            edits.emplace_back(field.name, json_string(edit(field, "", text)));
        FieldEdits entries;
        for (const std::string& key : value.keys())
            if (const std::string text = value.string_or(key, ""); !text.empty())
                entries.emplace_back(key, json_string(edit(field, key, text)));
        if (!entries.empty()) edits.emplace_back(field.name, json_with_fields(value, entries));
    }
    return with_fields(fields, edits);
}

}  // namespace

JsonView fields_of(const Kind& kind, const catalog::Document& document) {
    return kind.show != nullptr ? kind.show(document) : json_view(document.json);
}

JsonView mask_secrets(const Kind& kind, const JsonView& fields, bool is_writer) {
    if (kind.mask != nullptr) return kind.mask(fields, is_writer);
    return edit_secrets(kind, fields,
                        [](const Field&, const std::string&, const std::string&) { return std::string(SECRET_MASK); });
}

void restore_secrets(const Kind& kind, Draft& draft, std::vector<FieldError>& errors) {
    if (kind.mask != nullptr) return;
    draft.spec =
        edit_secrets(kind, draft.spec, [&](const Field& field, const std::string& key, const std::string& value) {
            if (value != SECRET_MASK) return value;
            const JsonView stored = draft.before != nullptr ? fields_of(kind, *draft.before) : JsonView();
            std::string kept =
                key.empty() ? stored.string_or(field.name, "") : stored.get(field.name).string_or(key, "");
            const std::string path = std::string(field.name) + (key.empty() ? "" : ".") + key;
            if (kept.empty() && draft.is_declared) errors.push_back({path, std::string(NO_STORED_SECRET)});
            if (!kept.empty() && !field.sent_to.empty() &&
                stored.get(field.sent_to).dump() != draft.spec.get(field.sent_to).dump())
                errors.push_back({path, fmt::format("must be entered again because {} has changed", field.sent_to)});
            return kept;
        });
}

Error missing_secret(std::string_view field) {
    return make_error(Code::invalid, "{}: {}", field, NO_STORED_SECRET);
}

}  // namespace belfry::resource
