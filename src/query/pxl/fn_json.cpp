#include "base/json.h"
#include "base/number.h"
#include "query/json_cursor.h"
#include "query/pxl/row_function.h"

namespace belfry::pxl {
namespace {

using query::JsonCursor;
using std::string_view;

struct JsonValue {
    JsonCursor::Kind kind = JsonCursor::Kind::null;
    string_view text;
};

/// The value at the cursor; null if it is malformed or cut off.
JsonValue read_value(JsonCursor& cursor) {
    const auto kind = cursor.next_kind();
    const auto text = cursor.value();
    return kind && text ? JsonValue{*kind, *text} : JsonValue{};
}

// Nothing after the member is read, so it is also found in a truncated body.
JsonValue member_of(string_view json, string_view name) {
    JsonCursor cursor(json);
    if (cursor.next_kind() != JsonCursor::Kind::object) return {};
    cursor.enter();
    for (bool first = true; cursor.next_member(first); first = false) {
        const auto key = cursor.key();
        const JsonValue value = read_value(cursor);
        if (!key) break;
        if (key->find('\\') == string_view::npos ? *key == name : query::unescape_json(*key) == name) return value;
    }
    return {};
}

/// Calls `visit` with the elements of an array until it returns true. Returns whether it did.
template <typename Visit>
bool any_element(string_view json, const Visit& visit) {
    JsonCursor cursor(json);
    if (cursor.next_kind() != JsonCursor::Kind::array) return false;
    cursor.enter();
    for (bool first = true; cursor.next_member(first); first = false)
        if (visit(read_value(cursor))) return true;
    return false;
}

std::string text_of(const JsonValue& value) {
    if (value.kind == JsonCursor::Kind::null) return {};
    return value.kind == JsonCursor::Kind::text ? query::unescape_json(value.text) : std::string(value.text);
}

std::string pluck(string_view json, string_view name) {
    return text_of(member_of(json, name));
}

int64_t pluck_int64(string_view json, string_view name) {
    const JsonValue value = member_of(json, name);
    return value.kind == JsonCursor::Kind::number ? parse_int(value.text).value_or(0) : 0;
}

double pluck_float64(string_view json, string_view name) {
    const JsonValue value = member_of(json, name);
    return value.kind == JsonCursor::Kind::number ? parse_double(value.text).value_or(0) : 0;
}

std::string pluck_array(string_view json, int64_t index) {
    JsonValue last;
    int64_t position = 0;
    const bool found = any_element(json, [&](const JsonValue& value) {
        last = value;
        return position++ == index;
    });
    return found ? text_of(last) : std::string();
}

bool has_value(string_view array_or_value, string_view wanted) {
    return array_or_value == wanted ||
           any_element(array_or_value, [&](const JsonValue& value) { return text_of(value) == wanted; });
}

std::string split(string_view text, string_view delimiter) {
    JsonWriter json;
    json.begin_array();
    for (size_t end = 0; !delimiter.empty() && (end = text.find(delimiter)) != string_view::npos;) {
        json.string(text.substr(0, end));
        text.remove_prefix(end + delimiter.size());
    }
    return json.string(text).end_array().take();
}

}  // namespace

std::vector<Function> json_functions() {
    constexpr string_view HAS_VALUE =
        "Whether the first string equals the second, or is a JSON array that contains it.";
    return {
        row_function<pluck>("pluck", "Field of a JSON object as a string; empty if it is missing."),
        row_function<pluck_int64>("pluck_int64", "Integer field of a JSON object; 0 if it is missing."),
        row_function<pluck_float64>("pluck_float64", "Numeric field of a JSON object; 0 if it is missing."),
        row_function<pluck_array>("pluck_array", "Element of a JSON array as a string; empty if it is missing."),
        row_function<split>("split", "Splits a string at a delimiter into a JSON array."),
        row_function<has_value>("has_value", HAS_VALUE),
        row_function<has_value>("has_service_name", HAS_VALUE),
        row_function<has_value>("has_service_id", HAS_VALUE),
    };
}

}  // namespace belfry::pxl
