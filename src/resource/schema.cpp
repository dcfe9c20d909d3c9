#include "resource/schema.h"

#include "base/ascii.h"

namespace belfry::resource {
namespace {

constexpr double RESOURCE_NAME_BYTES_MAX = 1024;
// The command line and the applied directory resolve such references before the registry sees them.
constexpr std::string_view ELEMENT_SCHEMA =
    R"({"type":["string","integer","boolean","object"],"properties":{"env":{"type":"string"},"file":{"type":"string"}},"additionalProperties":false})";
constexpr std::string_view STRING_SCHEMA =
    R"({"type":["string","object"],"properties":{"env":{"type":"string"},"file":{"type":"string"}},"additionalProperties":false})";

struct TypeKeywords {
    std::string_view type;  // JSON
    std::string_view min = "minimum";
    std::string_view max = "maximum";
};

TypeKeywords keywords_of(Type type) {
    switch (type) {
        case Type::string: return {R"("string")", "minLength", "maxLength"};
        case Type::integer: return {R"("integer")"};
        case Type::number: return {R"("number")"};
        case Type::boolean: return {R"("boolean")"};
        case Type::duration:
        case Type::timestamp: return {R"(["integer","string"])"};
        case Type::strings:
        case Type::list: return {R"("array")", "minItems", "maxItems"};
        case Type::labels:
        case Type::object: break;
    }
    return {R"("object")", "minProperties", "maxProperties"};
}

void write_properties(JsonWriter& json, const std::vector<Field>& fields);

void write_field_schema(JsonWriter& json, const Field& field) {
    const TypeKeywords keywords = keywords_of(field.type);
    const std::string_view element = field.secret ? STRING_SCHEMA : ELEMENT_SCHEMA;
    json.begin_object().field("description", field.help);
    if (field.choices.empty() && field.type == Type::string)
        json.key("allOf").begin_array().raw(STRING_SCHEMA).end_array();
    else
        json.key("type").raw(keywords.type);
    if (!field.fallback.empty()) json.key("default").raw(field.fallback);
    if (field.min) json.field(keywords.min, *field.min);
    if (field.max) json.field(keywords.max, *field.max);
    if (field.secret) json.field("x-secret", true);
    if (field.url) json.field("x-secret-url", *field.url == UrlSecrets::query ? "query" : "path");
    if (!field.reference.empty()) json.field("x-reference", field.reference);
    if (!field.choices.empty() && field.type == Type::string) {
        json.key("enum").begin_array();
        for (const std::string_view choice : field.choices)
            json.string(choice);
        json.end_array();
    }
    if (field.type == Type::strings) json.key("items").raw(element);
    if (field.type == Type::labels) json.key("additionalProperties").raw(element);
    if (!field.fields.empty() && field.type == Type::object) write_properties(json, field.fields);
    if (!field.fields.empty() && field.type == Type::list) {
        write_properties(json.key("items").begin_object().field("type", "object"), field.fields);
        json.end_object();
    }
    json.end_object();
}

void write_properties(JsonWriter& json, const std::vector<Field>& fields) {
    json.field("additionalProperties", false).key("required").begin_array();
    for (const Field& field : fields)
        if (field.required) json.string(field.name);
    json.end_array().key("properties").begin_object();
    for (const Field& field : fields)
        write_field_schema(json.key(field.name), field);
    json.end_object();
}

std::string kind_spelling(std::string_view name) {
    std::string out = lower(name);
    std::erase_if(out, [](char c) { return c == '_' || c == '-'; });
    if (out.ends_with('s')) out.pop_back();
    return out;
}

}  // namespace

bool is_same_kind_name(std::string_view a, std::string_view b) {
    return kind_spelling(a) == kind_spelling(b);
}

std::vector<Field> common_fields(const Kind& kind) {
    std::vector<Field> out = {
        {.name = "name",
         .help = "Unique within the kind and tenant.",
         .required = true,
         .min = 1,
         .max = RESOURCE_NAME_BYTES_MAX},
        {.name = "tenant", .help = "Defaults to the caller's tenant."},
        {.name = "revision",
         .type = Type::integer,
         .help = "Rejects the change unless the stored resource has this revision; 0 if it must not exist."},
    };
    if (kind.naming == Naming::singleton)
        out.front() = {
            .name = "name", .help = "Each tenant has one.", .fallback = R"("default")", .choices = {SINGLETON_NAME}};
    if (kind.naming == Naming::named)
        out.push_back({.name = "renamed_from", .help = "The previous name. The resource keeps its ID."});
    return out;
}

std::string json_schema(const Kinds& kinds) {
    Field selector{.name = "kind", .help = "The kind of resource.", .required = true};
    JsonWriter json;
    json.begin_object().field("$schema", "http://json-schema.org/draft-07/schema#").field("title", "Belfry resource");
    json.key("type").raw(R"(["object","array"])").key("items").raw(R"({"$ref":"#"})");
    json.key("required").raw(R"(["kind"])").key("allOf").begin_array();
    for (const auto& kind : kinds) {
        selector.choices.push_back(kind->name);
        json.begin_object().key("if").raw(fmt::format(
            R"({{"type":"object","required":["kind"],"properties":{{"kind":{{"const":"{}"}}}}}})", kind->name));
        json.key("then")
            .begin_object()
            .field("$ref", fmt::format("#/definitions/{}", kind->name))
            .end_object()
            .end_object();
    }
    write_field_schema(json.end_array().key("properties").begin_object().key("kind"), selector);
    json.end_object().key("definitions").begin_object();
    for (const auto& kind : kinds) {
        selector.choices = {kind->name};
        std::vector<Field> fields = common_fields(*kind);
        fields.insert(fields.begin(), selector);
        fields.insert(fields.end(), kind->fields.begin(), kind->fields.end());
        write_properties(json.key(kind->name).begin_object().field("description", kind->help).field("type", "object"),
                         fields);
        if (kind->document_kind() != kind->name) json.field("x-alias", kind->document_kind());
        json.end_object();
    }
    return json.end_object().end_object().take();
}

}  // namespace belfry::resource
