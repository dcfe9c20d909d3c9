#include "resource/field.h"

#include "base/ascii.h"
#include "base/duration.h"
#include "base/number.h"
#include "base/rfc3339.h"
#include "base/text.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

namespace belfry::resource {
namespace {

constexpr size_t FIELD_TYPOS_MAX = 3;

/// YAML reads an unquoted 500 or true as another type. A fraction is rejected, because 1.10 has already become 1.1.
Result<std::string> string_value(const JsonView& value) {
    if (value.is_bool() || value.as_int()) return value.dump();
    if (auto text = value.as_string()) return *std::move(text);
    return Error(Code::invalid, value.is_number() ? "must be a string; quote it" : "must be a string");
}

Status check_range(const Field& field, double amount, std::string_view unit = "") {
    const std::string_view verb = unit.empty() ? "be" : "have";
    if (field.min && amount < *field.min)
        return make_error(Code::invalid, "must {} at least {}{}", verb, *field.min, unit);
    if (field.max && amount > *field.max)
        return make_error(Code::invalid, "must {} at most {}{}", verb, *field.max, unit);
    return {};
}

Result<std::string> checked_choice(const Field& field, const std::string& text) {
    if (field.choices.empty()) return text;
    for (const std::string_view choice : field.choices)
        if (equals_ignoring_case(choice, text)) return std::string(choice);
    return make_error(Code::invalid, "must be one of {}", fmt::join(field.choices, ", "));
}

Result<int64_t> integer_value(Type type, const JsonView& value) {
    if (const auto number = value.as_int()) return *number;
    const std::string text = value.as_string().value_or("");
    if (const auto quoted = parse_int(text)) return *quoted;
    if (type == Type::integer) return Error(Code::invalid, "must be an integer");
    if (type == Type::duration) {
        if (auto duration_ms = read_duration_ms(text); duration_ms.ok()) return duration_ms;
        return Error(Code::invalid, "must be a number of milliseconds or a duration such as 5m");
    }
    if (const auto time_ms = parse_rfc3339_ms(text)) return *time_ms;
    return Error(Code::invalid, "must be Unix milliseconds or a time such as 2030-01-31T08:00:00Z");
}

std::string unknown_field_message(const std::vector<Field>& fields, const std::string& name) {
    const std::string typed = lower(name.substr(0, 80));
    const auto distance = [&](const Field& field) { return edit_distance(field.name, typed); };
    const auto nearest = std::ranges::min_element(fields, {}, distance);
    if (nearest == fields.end() || distance(*nearest) > FIELD_TYPOS_MAX) return "unknown field";
    return fmt::format("unknown field; did you mean \"{}\"?", nearest->name);
}

/// Writes the canonical JSON of values, and collects all errors.
class FieldChecker {
  public:
    explicit FieldChecker(std::vector<FieldError>& errors) : errors_(errors) {}

    std::string object(const std::vector<Field>& fields,
                       const JsonView& given,
                       const std::string& prefix,
                       const std::vector<std::string_view>& ignored = {}) {
        for (const std::string& name : given.keys())
            if (std::ranges::find(fields, name, &Field::name) == fields.end() && std::ranges::count(ignored, name) == 0)
                errors_.push_back({prefix + name, unknown_field_message(fields, name)});
        JsonWriter json;
        json.begin_object();
        for (const Field& field : fields) {
            const std::string path = prefix + std::string(field.name);
            const JsonView item = given.get(field.name);
            if (!item.is_null())
                json.key(field.name).raw(reported(value(field, item, path), path));
            else if (!field.fallback.empty())
                json.key(field.name).raw(field.fallback);
            else if (field.required)
                errors_.push_back({path, "is required"});
        }
        return json.end_object().take();
    }

  private:
    std::string reported(Result<std::string> json, const std::string& path) {
        if (json.ok()) return *std::move(json);
        errors_.push_back({path, json.error().message});
        return "null";
    }

    Result<std::string> element(const Field& field, const JsonView& item, const std::string& path) {
        if (field.type != Type::list && field.type != Type::object) {
            const std::string text = TRY(string_value(item));
            return json_string(TRY(checked_choice(field, text)));
        }
        if (field.type == Type::list && field.fields.empty()) return item.dump();
        if (!item.is_object()) return Error(Code::invalid, "must be a map");
        return field.fields.empty() ? item.dump() : object(field.fields, item, path + ".");
    }

    Result<std::string> list(const Field& field, const JsonView& given, const std::string& path) {
        const bool is_single = field.type == Type::strings && !given.is_array();
        if (!is_single && !given.is_array()) return Error(Code::invalid, "must be a list");
        const size_t count = is_single ? 1 : given.size();
        TRY(check_range(field, static_cast<double>(count), " entries"));
        JsonWriter json;
        json.begin_array();
        for (size_t i = 0; i < count; ++i) {
            const std::string at = fmt::format("{}[{}]", path, i);
            json.raw(reported(element(field, is_single ? given : given.at(i), at), at));
        }
        return json.end_array().take();
    }

    Result<std::string> labels(const Field& field, const JsonView& given, const std::string& path) {
        if (!given.is_object()) return Error(Code::invalid, "must be a map of strings");
        TRY(check_range(field, static_cast<double>(given.size()), " entries"));
        JsonWriter json;
        json.begin_object();
        for (const std::string& name : given.keys())
            json.key(name).raw(reported(element(field, given.get(name), path), path + "." + name));
        return json.end_object().take();
    }

    Result<std::string> value(const Field& field, const JsonView& given, const std::string& path) {
        switch (field.type) {
            case Type::string: {
                const size_t bytes = TRY(string_value(given)).size();
                TRY(check_range(field, static_cast<double>(bytes), " bytes"));
                return element(field, given, path);
            }
            case Type::integer:
            case Type::duration:
            case Type::timestamp: {
                const int64_t number = TRY(integer_value(field.type, given));
                TRY(check_range(field, static_cast<double>(number)));
                return std::to_string(number);
            }
            case Type::number: {
                const auto number =
                    given.is_number() ? given.as_double() : parse_double(given.as_string().value_or(""));
                if (!number || !std::isfinite(*number)) return Error(Code::invalid, "must be a number");
                TRY(check_range(field, *number));
                return JsonWriter().number(*number).take();
            }
            case Type::boolean: {
                const std::string word = lower(given.as_string().value_or(given.dump()));
                if (word == "true" || word == "yes" || word == "on") return std::string("true");
                if (word == "false" || word == "no" || word == "off") return std::string("false");
                return Error(Code::invalid, "must be true or false");
            }
            case Type::strings:
            case Type::list: return list(field, given, path);
            case Type::labels: return labels(field, given, path);
            case Type::object: break;
        }
        return element(field, given, path);
    }

    std::vector<FieldError>& errors_;  // outlives this
};

}  // namespace

JsonView check_fields(const std::vector<Field>& fields,
                      const JsonView& object,
                      std::vector<FieldError>& errors,
                      const std::vector<std::string_view>& ignored) {
    return json_view(FieldChecker(errors).object(fields, object, "", ignored));
}

std::optional<std::string> unknown_field(const JsonView& object,
                                         const std::vector<Field>& fields,
                                         std::initializer_list<std::string_view> read_only) {
    for (const std::string& name : object.keys())
        if (name != "name" && std::ranges::count(fields, name, &Field::name) + std::ranges::count(read_only, name) == 0)
            return name;
    return std::nullopt;
}

bool is_default(const Field& field, const JsonView& value) {
    if (value.is_null()) return true;
    if (!field.fallback.empty()) return value.dump() == field.fallback;
    if (field.required) return false;
    return value.is_array() || value.is_object() ? value.size() == 0 : value.as_string() == "";
}

JsonView with_fields(const JsonView& object, const FieldEdits& edits) {
    return edits.empty() ? object : json_view(json_with_fields(object, edits));
}

std::string json_with_fields(const JsonView& object, const FieldEdits& edits) {
    JsonWriter json;
    json.begin_object();
    for (const std::string& name : object.keys())
        if (std::ranges::find(edits, name, &FieldEdits::value_type::first) == edits.end())
            json.key(name).raw(object.get(name).dump());
    for (const auto& [name, value] : edits)
        if (!value.empty()) json.key(name).raw(value);
    return json.end_object().take();
}

std::string json_string(std::string_view text) {
    std::string out;
    append_json_string(out, text);
    return out;
}

JsonView json_view(std::string_view json) {
    Result<JsonView> parsed = JsonView::parse(json);
    return parsed.ok() ? *std::move(parsed) : JsonView();
}

}  // namespace belfry::resource
