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

void write_fields(JsonWriter& json, const Kind& kind, const JsonView& fields) {
    for (const Field& field : kind.fields)
        if (const JsonView value = fields.get(field.name); !is_default(field, value))
            json.key(field.name).raw(value.dump());
}

std::string fingerprint(const Kind& kind, const catalog::Document& document) {
    JsonWriter json;
    write_fields(json.begin_object().field("name", name_of(kind, document)), kind, fields_of(kind, document));
    return catalog::to_hex(catalog::digest(json.text()));
}

Difference difference(const References& references,
                      const Kind& kind,
                      const catalog::Document* before,
                      const catalog::Document* after,
                      bool is_writer) {
    const catalog::Document& newest = after != nullptr ? *after : *before;
    Difference out{std::string(kind.name), newest.tenant, name_of(kind, newest),
                   before == nullptr  ? "created"
                   : after == nullptr ? "deleted"
                                      : "updated"};
    const auto read = [&](const catalog::Document* document) {
        if (document == nullptr) return ComparedValue();
        const JsonView fields = fields_of(kind, *document);
        return ComparedValue{fields, references.with_names(kind, mask_secrets(kind, fields, is_writer))};
    };
    const ComparedValue old_fields = read(before);
    const ComparedValue new_fields = read(after);
    if (before != nullptr && name_of(kind, *before) != out.name)
        out.fields.push_back({"name", json_string(name_of(kind, *before)), json_string(out.name)});
    for (const Field& field : kind.fields) {
        const ComparedValue a = old_fields.get(field.name);
        const ComparedValue b = new_fields.get(field.name);
        if (!is_default(field, a.actual) || !is_default(field, b.actual))
            compare_values(std::string(field.name), a, b, out.fields);
    }
    return out;
}

}  // namespace belfry::resource
