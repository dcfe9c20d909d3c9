#include "fleet/json_fields.h"

#include "base/ascii.h"
#include "base/utf8.h"

#include <algorithm>

namespace belfry::fleet {

Result<JsonView> parse_object(std::string_view body, std::initializer_list<std::string_view> known) {
    Result<JsonView> json = JsonView::parse(body);
    if (!json.ok() || !json->is_object()) return make_error(Code::invalid, "the body must be a JSON object");
    for (const std::string& name : json->keys())
        if (std::find(known.begin(), known.end(), name) == known.end())
            return make_error(Code::invalid, "unknown field '{}'", shortened(name, NAME_BYTES_MAX));
    return json;
}

Result<JsonView> parse_resource(std::string_view body, const std::vector<resource::Field>& fields) {
    JsonView json = resource::json_view(body);
    if (!json.is_object()) return make_error(Code::invalid, "the body must be a JSON object");
    if (const auto name = resource::unknown_field(json, fields, {"id", "status"}))
        return make_error(Code::invalid, "unknown field '{}'", shortened(*name, NAME_BYTES_MAX));
    return json;
}

Result<std::string> line_field(const JsonView& object, std::string_view name, size_t bytes_max) {
    const JsonView value = object.get(name);
    if (!value.is_null() && !value.is_string()) return make_error(Code::invalid, "\"{}\" must be a string", name);
    std::string text(trim_blanks(value.as_string().value_or("")));
    if (text.size() > bytes_max) return make_error(Code::invalid, "\"{}\" is longer than {} bytes", name, bytes_max);
    if (std::any_of(text.begin(), text.end(), [](char c) { return static_cast<unsigned char>(c) < ' ' || c == 0x7f; }))
        return make_error(Code::invalid, "\"{}\" must not contain control characters", name);
    return text;
}

Result<std::string> name_field(const JsonView& object) {
    std::string name = TRY(line_field(object, "name", NAME_BYTES_MAX));
    if (name.empty()) return make_error(Code::invalid, "\"name\" is required");
    return name;
}

Result<bool> flag_field(const JsonView& object, std::string_view name, bool fallback) {
    const JsonView value = object.get(name);
    if (!value.is_null() && !value.is_bool()) return make_error(Code::invalid, "\"{}\" must be true or false", name);
    return value.as_bool().value_or(fallback);
}

Result<int64_t> number_field(const JsonView& object, std::string_view name, const NumberRule& rule) {
    const JsonView value = object.get(name);
    if (value.is_null()) return rule.fallback;
    const std::optional<int64_t> number = value.as_int();
    if (!number || *number < rule.min || *number > rule.max)
        return make_error(Code::invalid, "\"{}\" must be an integer from {} to {}", name, rule.min, rule.max);
    return *number;
}

std::string shortened(std::string_view text, size_t bytes_max) {
    if (text.size() > bytes_max) text = text.substr(0, utf8_prefix(text.substr(0, bytes_max)));
    return std::string(text);
}

}  // namespace belfry::fleet
