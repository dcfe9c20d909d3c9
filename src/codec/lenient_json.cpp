#include "codec/lenient_json.h"

#include "base/number.h"
#include "base/request_budget.h"
#include "base/utf8.h"

#include <charconv>
#include <cmath>

namespace belfry::codec {
namespace {

constexpr std::string_view ESCAPED_REPLACEMENT = "\\ufffd";
constexpr size_t UNIT_ESCAPE_BYTES = 6;  // \ud83c

/// The UTF-16 code unit of the escape that the text starts with.
std::optional<uint32_t> escaped_unit(std::string_view text) {
    if (text.size() < UNIT_ESCAPE_BYTES || !text.starts_with("\\u")) return std::nullopt;
    uint32_t unit = 0;
    const char* const end = text.data() + UNIT_ESCAPE_BYTES;
    return std::from_chars(text.data() + 2, end, unit, 16).ptr == end ? std::optional(unit) : std::nullopt;
}

// Each of the following functions appends the repaired form of what `text` starts with and returns the bytes it used.

size_t repair_escape(std::string_view text, std::string& out) {
    if (const std::optional<uint32_t> unit = escaped_unit(text)) {
        const bool is_pair = *unit >> 10 == 0xd800 >> 10 &&
                             escaped_unit(text.substr(UNIT_ESCAPE_BYTES)).value_or(0) >> 10 == 0xdc00 >> 10;
        const bool is_unpaired = !is_pair && *unit >= 0xd800 && *unit < 0xe000;
        const size_t size = is_pair ? 2 * UNIT_ESCAPE_BYTES : UNIT_ESCAPE_BYTES;
        out += is_unpaired ? ESCAPED_REPLACEMENT : text.substr(0, size);
        return size;
    }
    const bool is_known = text.size() > 1 && std::string_view("\"\\/bfnrt").find(text[1]) != std::string_view::npos;
    out += is_known ? text.substr(0, 2) : "\\\\";
    return is_known ? 2 : 1;
}

size_t repair_character(std::string_view text, std::string& out) {
    if (text[0] == '\\') return repair_escape(text, out);
    if (const auto byte = static_cast<uint8_t>(text[0]); byte < ' ') {
        out += fmt::format("\\u{:04x}", byte);
        return 1;
    }
    const size_t size = utf8_length(text);
    out += size == 0 ? ESCAPED_REPLACEMENT : text.substr(0, size);
    return std::max<size_t>(size, 1);
}

size_t repair_token(std::string_view text, std::string& out) {
    const std::string_view token = text.substr(0, std::max<size_t>(text.find_first_of("\"{}[],: \t\r\n"), 1));
    const bool is_numeric = token.find_first_not_of("0123456789+-.eE") == std::string_view::npos;
    const bool needs_quotes = is_numeric ? !std::isfinite(parse_double(token).value_or(NAN))
                                         : token == "NaN" || token == "Infinity" || token == "-Infinity";
    const std::string_view quote = needs_quotes ? "\"" : "";
    out.append(quote).append(token).append(quote);
    return token.size();
}

std::string repair_json(std::string_view text) {
    std::string out;
    out.reserve(text.size());
    for (bool in_string = false; !text.empty() && has_request_memory();) {
        if (text[0] == '"') in_string = !in_string;
        text.remove_prefix(in_string ? repair_character(text, out) : repair_token(text, out));
    }
    return out;
}

}  // namespace

Result<JsonView> parse_lenient_json(std::string_view text) {
    Result<JsonView> strict = JsonView::parse(text);
    if (strict.ok()) return strict;
    const std::string repaired = repair_json(text);
    TRY(check_request_memory());
    if (repaired == text) return strict;
    Result<JsonView> lenient = JsonView::parse(repaired);
    return lenient.ok() ? std::move(lenient) : std::move(strict);  // the error refers to what was sent
}

}  // namespace belfry::codec
