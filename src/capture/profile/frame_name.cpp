#include "capture/profile/frame_name.h"

#include "base/utf8.h"

#include <cxxabi.h>

#include <algorithm>
#include <cstdlib>

namespace belfry::capture {
namespace {

// The demangled text can grow exponentially with the number of back references, and the demangler has no limit.
// With this many, it stays within some MiB.
constexpr size_t BACK_REFERENCES_MAX = 24;
constexpr size_t PACK_EXPANSION_WEIGHT = 8;

/// An upper bound of the substitutions (S_, S0_) and template parameters (T_, T0_), plus the weight of pack expansions.
size_t count_back_references(std::string_view symbol) {
    size_t count = 0;
    for (size_t i = 0; i < symbol.size(); ++i) {
        if (symbol.substr(i, 2) == "Dp") count += PACK_EXPANSION_WEIGHT;
        if (symbol[i] != 'S' && symbol[i] != 'T') continue;
        const size_t end = symbol.find_first_not_of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ", i);
        if (end == std::string_view::npos || symbol[end] != '_') continue;
        ++count;
        i = end;
    }
    return count;
}

/// Rust's legacy scheme is a C++ name with escapes, whose last component is a hash. Other names are returned unchanged.
std::string without_rust_escapes(std::string_view name) {
    constexpr size_t HASH_DIGITS = 16;
    constexpr std::pair<std::string_view, std::string_view> ESCAPES[] = {
        {"::_$LT$", "::<"}, {"::_$u7b$", "::{"}, {"..", "::"},   {"$LT$", "<"},  {"$GT$", ">"},  {"$LP$", "("},
        {"$RP$", ")"},      {"$RF$", "&"},       {"$BP$", "*"},  {"$C$", ","},   {"$u20$", " "}, {"$u21$", "!"},
        {"$u22$", "\""},    {"$u27$", "'"},      {"$u2b$", "+"}, {"$u3b$", ";"}, {"$u3d$", "="}, {"$u5b$", "["},
        {"$u5d$", "]"},     {"$u7b$", "{"},      {"$u7d$", "}"}};
    std::string_view rest = name.substr(0, name.find_last_not_of("0123456789abcdef") + 1);
    if (name.size() - rest.size() != HASH_DIGITS || !rest.ends_with("::h")) return std::string(name);
    rest.remove_suffix(3);
    if (rest.starts_with("_$")) rest.remove_prefix(1);
    std::string out;
    while (!rest.empty()) {
        const auto* escape =
            std::ranges::find_if(ESCAPES, [&](const auto& one) { return rest.starts_with(one.first); });
        const bool is_escape = escape != std::end(ESCAPES);
        out += is_escape ? escape->second : rest.substr(0, 1);
        rest.remove_prefix(is_escape ? escape->first.size() : 1);
    }
    return out;
}

std::string demangle_symbol(std::string_view symbol) {
    std::string name(symbol.substr(0, symbol.find(".llvm.")));  // a suffix of link-time optimization
    if (!symbol.starts_with("_Z") || symbol.size() > SYMBOL_BYTES_MAX ||
        count_back_references(symbol) > BACK_REFERENCES_MAX)
        return name;
    if (char* demangled = abi::__cxa_demangle(name.c_str(), nullptr, nullptr, nullptr)) {
        name = without_rust_escapes(demangled);
        std::free(demangled);
    }
    return name;
}

}  // namespace

std::string frame_name(std::string_view symbol) {
    // V8 names compiled regular expressions by their source, which can be user input.
    if (symbol.starts_with("RegExp:") || symbol.starts_with("RegExp.")) return "RegExp";
    constexpr std::string_view ellipsis = "...";
    const std::string demangled = demangle_symbol(symbol);
    const bool too_long = demangled.size() > FRAME_NAME_BYTES_MAX;
    const size_t bytes_max = too_long ? FRAME_NAME_BYTES_MAX - ellipsis.size() : FRAME_NAME_BYTES_MAX;
    std::string name;
    for (std::string_view rest = demangled; !rest.empty();) {
        const size_t length = utf8_length(rest);
        std::string_view character = rest.substr(0, std::max<size_t>(length, 1));
        rest.remove_prefix(character.size());
        if (length == 0 || static_cast<unsigned char>(character[0]) < ' ' || character[0] == '\x7f') character = "?";
        if (character == ";") character = ":";
        if (name.size() + character.size() > bytes_max) break;
        name += character;
    }
    if (too_long) name += ellipsis;
    return name;
}

}  // namespace belfry::capture
