#include "app/cli/print.h"

#include <fmt/core.h>

#include <cstdint>

namespace belfry::app {
namespace {

struct Letter {
    uint32_t code = 0;
    size_t bytes = 1;
};

/// Decodes characters of up to three bytes: longer ones never control a terminal.
Letter letter_at(std::string_view text) {
    const auto byte = [&](size_t i) { return i < text.size() ? static_cast<uint8_t>(text[i]) : uint8_t{0}; };
    const auto more = [&](size_t i) { return (byte(i) & 0xc0) == 0x80; };
    if ((byte(0) & 0xe0) == 0xc0 && more(1)) return {(byte(0) & 0x1fU) << 6 | (byte(1) & 0x3fU), 2};
    if ((byte(0) & 0xf0) == 0xe0 && more(1) && more(2))
        return {(byte(0) & 0x0fU) << 12 | (byte(1) & 0x3fU) << 6 | (byte(2) & 0x3fU), 3};
    return {byte(0), 1};
}

bool is_obeyed(const Letter& letter) {
    const uint32_t c = letter.code;
    if (letter.bytes == 1) return c < 0x20 || c == 0x7f;
    return (c >= 0x80 && c < 0xa0)           // control characters, too: U+009B begins a command like ESC [
           || (c >= 0x202a && c <= 0x202e)   // embedded and overridden directions
           || (c >= 0x2066 && c <= 0x2069);  // isolated ones
}

}  // namespace

std::string printable(std::string_view text, bool lines) {
    std::string out;
    out.reserve(text.size());
    while (!text.empty()) {
        const Letter letter = letter_at(text);
        const bool kept = lines && (letter.code == '\n' || letter.code == '\t');
        if (is_obeyed(letter) && !kept)
            out += fmt::format("\\u{:04x}", letter.code);
        else
            out += text.substr(0, letter.bytes);
        text.remove_prefix(letter.bytes);
    }
    return out;
}

std::string printable_log_line(std::string_view text) {
    text = text.substr(0, text.find_last_not_of("\r\n") + 1);
    std::string plain;
    for (size_t at = 0; at < text.size(); ++at) {
        const std::string_view rest = text.substr(at);
        const size_t end =
            rest.starts_with("\x1b[") ? rest.find_first_not_of("0123456789;", 2) : std::string_view::npos;
        if (end != std::string_view::npos && rest[end] == 'm')
            at += end;
        else if (rest[0] == '\n')
            plain += "\n    ";
        else if (!rest.starts_with("\r\n"))
            plain += rest[0];
    }
    return printable(plain, true);
}

}  // namespace belfry::app
