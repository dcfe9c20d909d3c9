#include "api/pixie/script_library.h"

#include "api/pixie/script_secrets.h"
#include "base/embedded.h"
#include "base/json.h"
#include "http/permission.h"
#include "resource/adapter.h"

namespace belfry::pixie {
namespace {

constexpr std::string_view SAVED_SCRIPT = "pxl_script";  // the kind of catalog document
constexpr size_t NAME_BYTES_MAX = 100;

std::string_view without_prefix(std::string_view name) {
    while (name.starts_with("px/"))
        name.remove_prefix(3);
    return name;
}

bool is_script_name(std::string_view name) {
    const auto is_alphanumeric = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0; };
    return !name.empty() && name.size() <= NAME_BYTES_MAX && is_alphanumeric(name.front()) &&
           std::all_of(name.begin(), name.end(),
                       [&](char c) { return is_alphanumeric(c) || c == '_' || c == '-' || c == '.' || c == '/'; });
}

std::string document_id(std::string_view tenant, std::string_view name) {
    return fmt::format("{}/{}", tenant, name);
}

/// A built-in script is a pair of embedded files, NAME.pxl and NAME.json.
std::optional<NamedScript> built_in_script(std::string_view name) {
    const auto text = embedded_file(fmt::format("{}.pxl", name));
    const auto vis = embedded_file(fmt::format("{}.json", name));
    if (!text || !vis) return std::nullopt;
    const Result<JsonView> json = JsonView::parse(*vis);
    if (!json.ok()) return std::nullopt;
    return NamedScript{.name = std::string(name),
                       .title = json->string_or("title", name),
                       .description = json->string_or("description", ""),
                       .text = std::string(*text),
                       .vis = std::string(*vis)};
}

Result<NamedScript> saved_script(const catalog::Document& document) {
    const JsonView json = TRY(JsonView::parse(document.json));
    return NamedScript{.name = document.name,
                       .title = json.string_or("title", document.name),
                       .description = json.string_or("description", ""),
                       .saved = true,
                       .text = json.string_or("script", ""),
                       .vis = json.string_or("vis", "{}"),
                       .may_export = json.bool_or("may_export", false),
                       .may_trace = json.bool_or("may_trace", false),
                       .version = document.updated_ms};
}

Result<catalog::Document> script_document(std::string_view tenant, const NamedScript& script) {
    const std::string_view name = without_prefix(script.name);
    if (!is_script_name(name))
        return make_error(
            Code::invalid,
            "a script name has 1 to {} characters from A-Z a-z 0-9 _ - . / and starts with a letter or digit",
            NAME_BYTES_MAX);
    if (built_in_script(name))
        return make_error(Code::conflict, "'{}' is a built-in script; choose another name", name);
    const size_t bytes = script.title.size() + script.description.size() + script.text.size() + script.vis.size();
    if (bytes > SAVED_SCRIPT_BYTES_MAX)
        return make_error(Code::too_large, "the script has {} bytes, and the limit is {}", bytes,
                          SAVED_SCRIPT_BYTES_MAX);
    JsonWriter json;
    json.begin_object().field("title", script.title.empty() ? name : std::string_view(script.title));
    json.field("description", script.description).field("script", script.text).field("vis", script.vis);
    json.field("may_export", script.may_export).field("may_trace", script.may_trace).end_object();
    return catalog::Document{.kind = std::string(SAVED_SCRIPT),
                             .id = document_id(tenant, name),
                             .tenant = std::string(tenant),
                             .name = std::string(name),
                             .json = json.take()};
}

Status build_script(resource::Draft& draft) {
    TRY(restore_script(draft));
    const NamedScript script{.name = draft.document.name,
                             .title = draft.spec.string_or("title", ""),
                             .description = draft.spec.string_or("description", ""),
                             .text = draft.spec.string_or("script", ""),
                             .vis = draft.spec.get("vis").is_null() ? "{}" : draft.spec.get("vis").dump(),
                             .may_export = http::has_permission(draft.author, http::Permission::exporting),
                             .may_trace = http::has_permission(draft.author, http::Permission::tracing)};
    draft.document = TRY(script_document(draft.author.tenant, script));
    return {};
}

}  // namespace

resource::Kind script_kind() {
    using resource::Type;
    resource::Kind kind{.name = SAVED_SCRIPT,
                        .help = "A saved PxL script.",
                        .read = "pxl.read",
                        .write = "pxl.write",
                        .naming = resource::Naming::path,
                        .build = build_script,
                        .mask = mask_script};
    kind.fields = {
        {"title", Type::string, "Defaults to the name."},
        {"description", Type::string, "Shown in the list of scripts."},
        {.name = "script", .help = "The PxL script.", .required = true, .secret = true},
        {"vis", Type::object, "Variables and widgets, in Pixie's vis.json format.", "{}"},
    };
    kind.show = [](const catalog::Document& document) {
        const JsonView json = resource::json_view(document.json);
        return resource::with_fields(json, {{"vis", json.string_or("vis", "{}")}});
    };
    return kind;
}

std::vector<NamedScript> list_scripts(const catalog::Snapshot& catalog, std::string_view tenant) {
    constexpr std::string_view SUFFIX = ".pxl";
    std::vector<NamedScript> out;
    const auto documents = catalog.documents(SAVED_SCRIPT);
    for (const auto& [id, document] : *documents) {
        if (document->tenant != tenant) continue;
        Result<NamedScript> script = saved_script(*document);
        if (!script.ok()) continue;
        out.push_back(
            {.name = script->name, .title = script->title, .description = script->description, .saved = true});
    }
    for (const EmbeddedFile& file : embedded_files()) {
        if (!file.name.ends_with(SUFFIX)) continue;
        const std::string_view name = file.name.substr(0, file.name.size() - SUFFIX.size());
        if (catalog.document_named(SAVED_SCRIPT, name, tenant) != nullptr) continue;
        if (auto script = built_in_script(name)) out.push_back(*std::move(script));
    }
    std::sort(out.begin(), out.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
    return out;
}

Result<NamedScript> find_script(const catalog::Snapshot& catalog, std::string_view tenant, std::string_view name) {
    name = without_prefix(name);
    // A saved script keeps its name when an upgrade adds a built-in script with the same one.
    if (const auto* document = catalog.document_named(SAVED_SCRIPT, name, tenant)) return saved_script(*document);
    if (auto script = built_in_script(name)) return *std::move(script);
    return make_error(Code::not_found, "unknown script '{}'", name.substr(0, NAME_BYTES_MAX));
}

Status save_script(catalog::Changes& changes,
                   const http::Identity& author,
                   std::string_view name,
                   const JsonView& body) {
    resource::SaveRequest request{author,
                                  resource::with_fields(body, {{"name", resource::json_string(without_prefix(name))}})};
    if (!body.get("version").is_null()) request.revision = body.int_or("version", 0);
    TRY(resource::save(changes, script_kind(), request));
    return {};
}

Status remove_script(catalog::Changes& changes, std::string_view tenant, std::string_view name, std::string_view by) {
    name = without_prefix(name);
    const http::Identity author{.user = std::string(by), .tenant = std::string(tenant)};
    Status removed = resource::remove(changes, script_kind(), author, document_id(tenant, name));
    if (removed.ok() || removed.error().code != Code::not_found) return removed;
    if (built_in_script(name))
        return make_error(Code::conflict, "'{}' is a built-in script and cannot be deleted", name);
    return make_error(Code::not_found, "unknown script '{}'", name.substr(0, NAME_BYTES_MAX));
}

}  // namespace belfry::pixie
