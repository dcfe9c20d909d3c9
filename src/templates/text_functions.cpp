#include "templates/text_functions.h"

#include "base/ascii.h"
#include "base/utf8.h"
#include "model/pattern.h"
#include "templates/format.h"

#include <clocale>
#include <cwctype>

namespace belfry::templates {
namespace {

using Args = std::span<const Value>;

Result<Value> join(Args args) {
    const std::string between = TRY(text_of(args[0].text() ? args[0] : args[1]));
    const Value& list = args[0].text() ? args[1] : args[0];
    const List* items = list.list();
    if (!items) return make_error(Code::invalid, "needs a list, not a {}", list.type_name());
    std::string out;
    for (const Value& item : *items) {
        if (&item != items->data()) out += between;
        out += to_text(item);
    }
    return Value(std::move(out));
}

Result<Value> match(Args args) {
    const model::Pattern pattern = TRY(model::Pattern::make(TRY(text_of(args[0]))));
    return Value(pattern.found_in(TRY(text_of(args[1]))));
}

Result<Value> replace_all(Args args) {
    const model::Pattern pattern = TRY(model::Pattern::make(TRY(text_of(args[0]))));
    const std::string replacement = TRY(text_of(args[1]));
    return Value(TRY(pattern.replace_all(TRY(text_of(args[2])), replacement, Limits{}.output_bytes_max)));
}

/// Maps the non-ASCII characters. They are kept on a system without the C.UTF-8 locale.
std::string map_case(std::string_view text, wint_t (*map)(wint_t, locale_t)) {
    static const auto locale = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    std::string out;
    while (!text.empty()) {
        const std::string_view character = text.substr(0, std::max<size_t>(utf8_length(text), 1));
        text.remove_prefix(character.size());
        if (character.size() > 1 && locale != nullptr)
            append_utf8(out, map(utf8_code_point(character), locale));
        else
            out += character;
    }
    return out;
}

}  // namespace

std::string upper_case(std::string_view text) {
    return map_case(upper(text), ::towupper_l);
}

std::string lower_case(std::string_view text) {
    return map_case(lower(text), ::towlower_l);
}

Result<std::string> text_of(const Value& value) {
    if (value.text()) return *value.text();
    if (value.markup()) return value.markup()->text;
    return make_error(Code::invalid, "needs a string, not a {}", value.type_name());
}

Function text_function(std::string (*f)(std::string_view)) {
    return {1, 1, [f](Args args) -> Result<Value> { return Value(f(TRY(text_of(args[0])))); }};
}

void add_text_functions(Functions& out) {
    out["toUpper"] = text_function(upper_case);
    out["toLower"] = text_function(lower_case);
    out["join"] = {2, 2, join};
    out["match"] = {2, 2, match};
    out["reReplaceAll"] = {3, 3, replace_all};
}

}  // namespace belfry::templates
