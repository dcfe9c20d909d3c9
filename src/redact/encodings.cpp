#include "redact/encodings.h"

#include "base/result.h"
#include "redact/text.h"

#include <algorithm>
#include <charconv>
#include <vector>

namespace belfry::redact {
namespace {

constexpr std::string_view SEPARATORS = " \t\r\n&\"'<>";
constexpr std::string_view JSON_ESCAPE = "\\u00";

struct Decoded {
    std::string text;
    std::vector<size_t> sources;  // where each byte starts in the encoded word, and then its end
};

std::optional<uint8_t> hex_byte(std::string_view text) {
    uint8_t out = 0;
    if (text.size() < 2 || std::from_chars(text.data(), text.data() + 2, out, 16).ptr != text.data() + 2)
        return std::nullopt;
    return out;
}

/// In `password%3A+%22x%22`, a literal `+` would be taken for the value.
bool plus_precedes_value(std::string_view decoded, std::string_view rest) {
    constexpr size_t EXAMINED_BYTES_MAX = 64;
    if (decoded.empty() || std::string_view(":=> ").find(decoded.back()) == decoded.npos) return false;
    const size_t next = rest.substr(0, EXAMINED_BYTES_MAX).find_first_not_of('+');
    if (next == rest.npos) return false;
    const char first = rest[next] == '%' ? static_cast<char>(hex_byte(rest.substr(next + 1)).value_or(0)) : rest[next];
    return std::string_view("\"'`[{\\").find(first) != rest.npos;
}

/// Malformed escapes stay as they are.
Decoded decode_word(std::string_view word, bool plus_is_space, bool with_sources = true) {
    Decoded out;
    out.text.reserve(word.size());
    for (size_t at = 0; at < word.size();) {
        const std::string_view rest = word.substr(at);
        const std::string_view plain(
            rest.begin(), std::ranges::find_if(rest, [](char c) { return c == '%' || c == '+' || c == '\\'; }));
        for (size_t i = 0; with_sources && i < std::max<size_t>(plain.size(), 1); ++i)
            out.sources.push_back(at + i);
        out.text += plain;
        at += plain.size();
        if (!plain.empty()) continue;
        const size_t prefix = rest[0] == '%' ? 1 : rest.starts_with(JSON_ESCAPE) ? JSON_ESCAPE.size() : 0;
        if (const auto byte = prefix > 0 ? hex_byte(rest.substr(prefix)) : std::nullopt) {
            out.text += static_cast<char>(*byte);
            at += prefix + 2;
        } else {
            out.text += rest[0] == '+' && (plus_is_space || plus_precedes_value(out.text, rest)) ? ' ' : rest[0];
            ++at;
        }
    }
    out.sources.push_back(word.size());
    return out;
}

/// The encoded word with the part replaced in which `clean` differs from its decoded text.
std::string splice(std::string_view word, const Decoded& decoded, std::string_view clean) {
    const std::string_view before = decoded.text;
    const auto head = static_cast<size_t>(
        std::mismatch(before.begin(), before.end(), clean.begin(), clean.end()).first - before.begin());
    size_t tail = 0;
    while (head + tail < std::min(before.size(), clean.size()) &&
           before[before.size() - 1 - tail] == clean[clean.size() - 1 - tail])
        ++tail;
    std::string out(word.substr(0, decoded.sources[head]));
    for (const char c : clean.substr(head, clean.size() - head - tail)) {
        const auto byte = static_cast<uint8_t>(c);
        const bool plain = byte > ' ' && byte < 0x7f && c != '%' && c != '\\' && SEPARATORS.find(c) == SEPARATORS.npos;
        out += plain ? std::string(1, c) : fmt::format("%{:02X}", byte);
    }
    return out.append(word.substr(decoded.sources[before.size() - tail]));
}

std::optional<std::string> redact_layers(std::string_view text, const Redact& redact, int layers);

std::optional<std::string> redact_word(std::string_view word, const Redact& redact, int layers) {
    std::optional<std::string> out;
    for (const bool plus_is_space : {false, true}) {  // a `+` may also belong to an email address
        const std::string_view now = out ? std::string_view(*out) : word;
        if (plus_is_space && now.find('+') == now.npos) break;
        const Decoded decoded = decode_word(now, plus_is_space);
        if (decoded.text == now) continue;
        std::optional<std::string> clean = redact(decoded.text);
        if (auto inner = redact_layers(clean ? *clean : decoded.text, redact, layers - 1)) clean = std::move(inner);
        if (clean) out = splice(now, decoded, *clean);
    }
    return out;
}

std::optional<std::string> redact_layers(std::string_view text, const Redact& redact, int layers) {
    const auto is_encoded = [](std::string_view part) {
        return part.find('%') != part.npos || part.find('+') != part.npos || part.find(JSON_ESCAPE) != part.npos;
    };
    if (layers == 0 || !is_encoded(text)) return std::nullopt;
    Replacements out(text);
    for (size_t begin = 0; begin < text.size();) {
        const size_t end = std::min(text.find_first_of(SEPARATORS, begin), text.size());
        const std::string_view word = text.substr(begin, end - begin);
        if (const auto clean = is_encoded(word) ? redact_word(word, redact, layers) : std::nullopt)
            out.add(begin, end, *clean);
        begin = end + 1;
    }
    return out.apply();
}

}  // namespace

std::string decode_escapes(std::string_view text) {
    return decode_word(text, false, false).text;
}

std::optional<std::string> redact_encoded(std::string_view text, const Redact& redact) {
    return redact_layers(text, redact, ENCODING_LAYERS_MAX);
}

}  // namespace belfry::redact
