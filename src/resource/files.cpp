#include "resource/files.h"

#include "base/ascii.h"
#include "base/file.h"
#include "base/file_signature.h"
#include "base/text.h"
#include "resource/schema.h"

#include <sys/stat.h>

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>

namespace belfry::resource {
namespace {

constexpr YamlLimits FILE_LIMITS = {.text_bytes_max = FILE_BYTES_MAX, .documents_max = 100'000};

bool names_directory(const std::string& path) {
    struct stat file {};
    return ::stat(path.c_str(), &file) == 0 && S_ISDIR(file.st_mode);
}

bool allows_type(const JsonView& schema, std::string_view type) {
    const JsonView types = schema.get("type");
    for (size_t i = 0; i < types.size(); ++i)
        if (types.at(i).as_string() == type) return true;
    return types.as_string() == type || (schema.has("allOf") && allows_type(schema.get("allOf").at(0), type));
}

/// YAML's other spellings of booleans and numbers, such as `no` and `0x10`, count only where a string is not allowed.
std::string scalar_json(const YamlNode& node, const JsonView& schema) {
    const std::string& text = node.text();
    const std::optional<int64_t> integer = node.as_int();
    const std::optional<double> number = node.as_double();
    const std::optional<bool> boolean = node.as_bool();
    if (allows_type(schema, "string")) {
        const bool is_integer = integer && allows_type(schema, "integer") && std::to_string(*integer) == text;
        return is_integer ? text : JsonWriter().string(text).take();
    }
    const bool is_typed = schema.has("type");
    if (boolean && (is_typed || lower(text) == "true" || lower(text) == "false")) return *boolean ? "true" : "false";
    if (number && JsonView::parse(text).ok()) return text;
    if (integer && is_typed) return std::to_string(*integer);
    if (number && is_typed && std::isfinite(*number)) return JsonWriter().number(*number).take();
    return JsonWriter().string(text).take();
}

/// Whether a one-line value is `$NAME` or ends with `${NAME}`, which other tools would expand.
bool is_shell_variable(std::string_view text) {
    const size_t dollar = text.rfind('$');
    if (dollar == std::string_view::npos || text.find('\n') != std::string_view::npos) return false;
    std::string_view name = text.substr(dollar + 1);
    const bool has_braces = name.starts_with('{') && name.ends_with('}');
    if (has_braces) name = name.substr(1, name.size() - 2);
    return (has_braces || dollar == 0) && !name.empty() &&
           name.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == std::string_view::npos;
}

/// A closing bracket ends JSON and YAML's flow style. In UTF-16, a zero byte may follow.
bool ends_within_line(std::string_view text) {
    const size_t last = text.find_last_not_of('\0');
    return last != std::string_view::npos && std::string_view("\r\n]}").find(text[last]) == std::string_view::npos;
}

struct DocumentConverter {
    ResourceFiles& files;
    const std::string& path;
    JsonWriter json = {};

    Result<std::string> substitute(const YamlNode::Item& reference) {
        const std::string& name = reference.second.text();
        if (reference.first.text() == "env") {
            const char* value = std::getenv(name.c_str());  // NOLINT(concurrency-mt-unsafe): nothing sets variables
            if (value == nullptr || *value == '\0')
                return make_error(Code::invalid, "the environment variable {} is empty or not set", name);
            return std::string(value);
        }
        files.referenced.push_back(name.starts_with('/') ? name : parent_dir(path) + "/" + name);
        files.referenced_signature += signature_of_files({files.referenced.back()});
        std::string text = TRY(read_text(files.referenced.back(), FILE_LIMITS.text_bytes_max));
        text.erase(text.find_last_not_of("\r\n") + 1);
        return text;
    }

    void report(const YamlNode& node, std::string_view message) {
        files.errors.push_back(fmt::format("{}:{}: {}", path, node.line(), message));
    }

    Result<YamlNode> substitute_document(const YamlNode::Item& reference) {
        const std::string text = TRY(substitute(reference));
        return parse_yaml_document(text, FILE_LIMITS).context("{}", reference.second.text());
    }

    void write(const YamlNode& node, const JsonView& schema, bool is_in_secret = false) {
        const bool is_secret = is_in_secret || schema.has("x-secret");
        const bool is_reference = node.size() == 1 && (node.find("env") != nullptr || node.find("file") != nullptr);
        if (is_reference && allows_type(schema, "string")) {
            const Result<std::string> text = substitute(node.items()[0]);
            if (!text.ok()) report(node, text.error().message);
            json.string(text.ok() ? *text : "");
        } else if (is_reference && node.items()[0].second.is_scalar() && allows_type(schema, "object") &&
                   !schema.has("additionalProperties")) {
            const Result<YamlNode> document = substitute_document(node.items()[0]);
            if (!document.ok()) report(node, document.error().message);
            write(document.ok() ? *document : YamlNode(), JsonView());  // without a schema, nothing is substituted
        } else if (node.is_map()) {
            const JsonView properties = schema.get("properties");
            json.begin_object();
            for (const auto& [key, value] : node.items()) {
                json.key(key.text());
                write(value,
                      properties.has(key.text()) ? properties.get(key.text()) : schema.get("additionalProperties"),
                      is_secret);
            }
            json.end_object();
        } else if (node.is_sequence()) {
            json.begin_array();
            for (size_t i = 0; i < node.size(); ++i)
                write(node.at(i), schema.get("items"));
            json.end_array();
        } else if (node.is_null()) {
            json.null();
        } else {
            if (is_secret && is_shell_variable(node.text()))
                report(node, "$NAME and ${NAME} are not expanded; write {env: NAME} in place of the whole value");
            json.raw(scalar_json(node, schema));
        }
    }
};

JsonView schema_of_kind(const JsonView& definitions, std::string_view kind) {
    if (definitions.has(kind)) return definitions.get(kind);
    for (const std::string& name : definitions.keys()) {
        JsonView schema = definitions.get(name);
        if (is_same_kind_name(kind, name) || is_same_kind_name(kind, schema.string_or("x-alias", name))) return schema;
    }
    return {};
}

}  // namespace

std::string FileResource::location(std::string_view field) const {
    const YamlNode* at = &node;
    int line = node.line();
    while (!field.empty()) {
        const std::string_view step = field.substr(0, field.find_first_of(".[]"));
        field.remove_prefix(std::min(step.size() + 1, field.size()));
        if (step.empty()) continue;
        size_t index = SIZE_MAX;
        if (at->is_sequence()) std::from_chars(step.data(), step.data() + step.size(), index);
        for (size_t i = 0; i < at->items().size(); ++i)
            if (at->items()[i].first.text() == step) index = i;
        if (index >= at->size()) break;
        line = at->is_map() ? at->items()[index].first.line() : at->at(index).line();
        at = at->is_map() ? &at->items()[index].second : &at->at(index);
    }
    return fmt::format("{}:{}", path, line);
}

void ResourceFiles::parse(std::string_view text, const std::string& path, const std::string& file) {
    const Result<std::vector<YamlNode>> documents = parse_yaml(text, FILE_LIMITS);
    if (!documents.ok()) {
        constexpr std::string_view LINE = "line ";
        const std::string& message = documents.error().message;
        errors.push_back(path + (message.starts_with(LINE) ? ":" + message.substr(LINE.size()) : ": " + message));
        return;
    }
    const auto add = [&](const YamlNode& node) {
        const YamlNode* kind = node.find("kind");
        if (kind == nullptr) {
            errors.push_back(fmt::format("{}:{}: a resource needs the fields kind and name", path, node.line()));
            return;
        }
        DocumentConverter converter{*this, path};
        converter.write(node, schema_of_kind(schema.get("definitions"), kind->text()));
        resources.push_back({path, file, node, converter.json.take()});
    };
    const bool is_empty = std::ranges::all_of(*documents, &YamlNode::is_null);
    if (is_empty || ends_within_line(text)) incomplete.push_back(file);
    if (!is_empty) has_documents = true;
    for (const YamlNode& document : *documents) {
        if (document.is_map() || document.is_scalar()) add(document);
        for (size_t i = 0; document.is_sequence() && i < document.size(); ++i)
            add(document.at(i));
    }
}

std::string ResourceFiles::describe(size_t index, std::string_view field, std::string_view message) const {
    if (index >= resources.size()) return std::string(message);
    const std::string subject = message.starts_with(field) ? "" : fmt::format("{}: ", field);
    return fmt::format("{}: {}{}", resources[index].location(field), subject, message);
}

void ResourceFiles::read_path(const std::string& path) {
    const auto read_one = [&](const std::string& file, size_t prefix) {
        const Result<std::string> text = read_text(file, FILE_LIMITS.text_bytes_max);
        text.ok() ? parse(*text, file, file.substr(prefix)) : errors.push_back(text.error().message);
    };
    if (!names_directory(path)) return read_one(path, path.rfind('/') + 1);
    const Result<std::vector<std::string>> files = list_resource_files(path);
    if (!files.ok()) return errors.push_back(files.error().message);
    for (const std::string& file : *files)
        read_one(file, path.size() + (path.ends_with('/') ? 0 : 1));
}

Result<std::vector<std::string>> list_resource_files(const std::string& directory) {
    std::vector<std::string> out;
    for (const std::string& name : TRY(real_file_system().list(directory))) {
        const std::string path = fmt::format("{}{}{}", directory, directory.ends_with('/') ? "" : "/", name);
        const std::string lowered = lower(name);
        if (name.starts_with('.') || lowered.ends_with("schema.json")) continue;
        if (names_directory(path))
            std::ranges::move(TRY(list_resource_files(path)), std::back_inserter(out));
        else if (lowered.ends_with(".yaml") || lowered.ends_with(".yml") || lowered.ends_with(".json"))
            out.push_back(path);
    }
    std::ranges::sort(out);
    return out;
}

}  // namespace belfry::resource
