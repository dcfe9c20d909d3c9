#include "resource/difference.h"

#include "resource/secrets.h"

#include <set>

namespace belfry::resource {
namespace {

/// A value that is compared, and what may be shown of it.
struct ComparedValue {
    JsonView actual;
    JsonView shown;

    [[nodiscard]] ComparedValue get(std::string_view name) const { return {actual.get(name), shown.get(name)}; }
    [[nodiscard]] ComparedValue at(size_t index) const { return {actual.at(index), shown.at(index)}; }
    [[nodiscard]] std::string text() const { return shown.is_null() ? "" : shown.dump(); }
};

void compare_values(const std::string& path,
                    const ComparedValue& a,
                    const ComparedValue& b,
                    std::vector<FieldChange>& out) {
    if (a.actual.dump() == b.actual.dump()) return;
    if (a.shown.is_object() && b.shown.is_object()) {
        std::set<std::string> names;
        for (const ComparedValue* side : {&a, &b})
            for (std::string& name : side->shown.keys())
                names.insert(std::move(name));
        for (const std::string& name : names)
            compare_values(path + "." + name, a.get(name), b.get(name), out);
    } else if (a.shown.at(0).is_object() && b.shown.is_array() && a.shown.size() == b.shown.size()) {
        for (size_t i = 0; i < a.shown.size(); ++i)
            compare_values(fmt::format("{}[{}]", path, i), a.at(i), b.at(i), out);
    } else {
        out.push_back({path, a.text(), b.text()});
    }
}

}  // namespace

ParsedResource parse_resource(const Kind& kind, const catalog::Document* document) {
    return {document, document != nullptr ? fields_of(kind, *document) : JsonView()};
}

void write_fields(JsonWriter& json, const Kind& kind, const JsonView& fields) {
    for (const Field& field : kind.fields)
        if (const JsonView value = fields.get(field.name); !is_default(field, value))
            json.key(field.name).raw(value.dump());
}

std::string fingerprint(const Kind& kind, const ParsedResource& parsed) {
    JsonWriter json;
    write_fields(json.begin_object().field("name", name_of(kind, *parsed.document)), kind, parsed.fields);
    return catalog::to_hex(catalog::digest(json.text()));
}

Difference difference(const References& references,
                      const Kind& kind,
                      const ParsedResource& before,
                      const ParsedResource& after,
                      bool is_writer) {
    const catalog::Document& newest = after.document != nullptr ? *after.document : *before.document;
    Difference out{std::string(kind.name), newest.tenant, name_of(kind, newest),
                   before.document == nullptr  ? "created"
                   : after.document == nullptr ? "deleted"
                                               : "updated"};
    if (before.document != nullptr && name_of(kind, *before.document) != out.name)
        out.fields.push_back({"name", json_string(name_of(kind, *before.document)), json_string(out.name)});
    const JsonView old_masked = before.document != nullptr ? mask_secrets(kind, before.fields, is_writer) : JsonView();
    const JsonView new_masked = after.document != nullptr ? mask_secrets(kind, after.fields, is_writer) : JsonView();
    for (const Field& field : kind.fields) {
        const JsonView a = before.fields.get(field.name);
        const JsonView b = after.fields.get(field.name);
        if (is_default(field, a) && is_default(field, b)) continue;
        if (field.stores_id && a.dump() == b.dump()) continue;  // avoids looking up the names
        const std::string name(field.name);
        const auto shown = [&](const JsonView& masked) {
            JsonView value = masked.get(name);
            if (!field.stores_id || value.is_null()) return value;
            return references.with_names(kind, with_fields({}, {{name, value.dump()}})).get(name);
        };
        compare_values(name, {a, shown(old_masked)}, {b, shown(new_masked)}, out.fields);
    }
    return out;
}

}  // namespace belfry::resource
