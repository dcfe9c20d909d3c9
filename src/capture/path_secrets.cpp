#include "capture/path_secrets.h"

#include "base/ascii.h"
#include "capture/protocol/byte_search.h"
#include "redact/text.h"

#include <algorithm>
#include <array>
#include <cstdint>

namespace belfry::capture {
namespace {

/// Words of a path after which values are secret. They also match in the plural.
constexpr std::string_view SECRET_PATH_WORDS[] = {
    "reset",   "recover",    "recovery", "password",     "token",   "key",          "apikey",   "secret",
    "session", "otp",        "verify",   "verification", "confirm", "confirmation", "activate", "activation",
    "invite",  "invitation", "magic",    "unsubscribe",  "hook",    "webhook",      "webhookb2"};
constexpr size_t NAMED_SECRET_BYTES_MIN = 6;    // a one-time code
constexpr size_t RANDOM_SECRET_BYTES_MIN = 22;  // 128 bits in base64
constexpr size_t PARENTS_BYTES_MAX = 256;       // examined before a segment, which keeps the cost linear
constexpr std::string_view SLACK_WEBHOOK_PREFIX = "/services/T";
constexpr std::string_view TELEGRAM_SEGMENT_PREFIX = "bot";
constexpr size_t TELEGRAM_ID_DIGITS_MIN = 5;

enum class PathByte : uint8_t { end, small, capital, digit, joiner, other };

constexpr auto PATH_BYTES = [] {
    std::array<PathByte, 256> kinds{};
    for (size_t c = 0; c < kinds.size(); ++c) {
        if ((c >= 'a' && c <= 'z') || c >= 0x80) kinds[c] = PathByte::small;
        if (c >= 'A' && c <= 'Z') kinds[c] = PathByte::capital;
        if (c >= '0' && c <= '9') kinds[c] = PathByte::digit;
    }
    for (const char c : std::string_view("-_."))
        kinds[static_cast<uint8_t>(c)] = PathByte::joiner;
    for (const char c : std::string_view("~%+=:@!$*[]"))
        kinds[static_cast<uint8_t>(c)] = PathByte::other;
    return kinds;
}();

PathByte path_byte(char c) {
    return PATH_BYTES[static_cast<uint8_t>(c)];
}

/// `refresh`, `sign-in`, `accessToken`, `jwks.json`, `oauth2`
bool is_route_name(std::string_view segment) {
    if (path_byte(segment.back()) == PathByte::digit) segment.remove_suffix(1);
    size_t word_size = 0;
    bool is_capitalized = false;
    for (const char c : segment) {
        const PathByte kind = path_byte(c);
        if (kind == PathByte::small) {
            if (++word_size == RANDOM_SECRET_BYTES_MIN) return false;
            continue;
        }
        if (kind == PathByte::digit || kind == PathByte::other || (is_capitalized && word_size < 3)) return false;
        is_capitalized = kind == PathByte::capital;
        word_size = is_capitalized ? 1 : 0;
    }
    return !is_capitalized || word_size > 1;
}

/// `GetOAuth2TokenByUserId`. Two random tokens in a million begin like this.
bool is_rpc_method(std::string_view segment) {
    constexpr std::string_view VERBS[] = {"Get",    "List",  "Describe", "Create", "Update",
                                          "Delete", "Batch", "Search",   "Find"};
    return std::ranges::any_of(VERBS, [&](std::string_view verb) {
        return segment.size() > verb.size() && segment.starts_with(verb) &&
               path_byte(segment[verb.size()]) == PathByte::capital;
    });
}

/// Mixed case in about equal parts, unlike camel case and unlike IDs such as UUIDs, hashes and ULIDs.
bool is_random_token(std::string_view segment) {
    if (segment.size() < RANDOM_SECRET_BYTES_MIN || segment.find('%') != segment.npos) return false;
    const auto is_frequent = [&](PathByte kind) {
        return static_cast<size_t>(std::ranges::count(segment, kind, path_byte)) * 5 >= segment.size();
    };
    return is_frequent(PathByte::small) && is_frequent(PathByte::capital) && !is_rpc_method(segment);
}

/// `/package.Service/`, which a method name follows.
bool is_grpc_service(std::string_view parents) {
    const size_t dot = parents.rfind('.');
    return dot != parents.npos && path_byte(parents[dot + 1]) == PathByte::capital &&
           std::ranges::count(parents, '/') == 2;
}

bool is_secret_path_word(std::string_view word) {
    if (word.ends_with('s')) word.remove_suffix(1);
    return std::ranges::any_of(SECRET_PATH_WORDS, [&](std::string_view known) {
        return known.size() == word.size() && equals_ignoring_case(known, word);
    });
}

/// `parents` ends with a slash. Words are separated by punctuation or by camel case.
bool has_secret_path_word(std::string_view parents) {
    size_t begin = 0;
    for (size_t at = 1; at < parents.size(); ++at) {
        const PathByte kind = path_byte(parents[at]);
        const bool is_capital = kind == PathByte::capital;
        if (kind == PathByte::small || kind == PathByte::digit) continue;
        if (is_capital && path_byte(parents[at - 1]) != PathByte::small) continue;
        if (is_secret_path_word(parents.substr(begin + 1, at - begin - 1))) return true;
        begin = is_capital ? at - 1 : at;
    }
    return false;
}

/// Where the secret of a segment begins, or `npos`. `parents` is the path before it.
size_t secret_offset(std::string_view parents, std::string_view segment) {
    if (segment.size() < NAMED_SECRET_BYTES_MIN || is_route_name(segment)) return segment.npos;
    if (segment.find('[') != segment.npos) return segment.npos;  // redacted by another rule
    if (segment.starts_with(TELEGRAM_SEGMENT_PREFIX)) {
        const size_t colon = segment.find_first_not_of("0123456789", TELEGRAM_SEGMENT_PREFIX.size());
        const bool has_id = colon >= TELEGRAM_SEGMENT_PREFIX.size() + TELEGRAM_ID_DIGITS_MIN;
        if (has_id && colon < segment.size() - 1 && segment[colon] == ':') return colon + 1;
    }
    const bool is_slack = parents.starts_with(SLACK_WEBHOOK_PREFIX) && std::ranges::count(parents, '/') == 4;
    const bool is_secret = is_slack || is_random_token(segment) || has_secret_path_word(parents);
    return is_secret && !is_grpc_service(parents) ? 0 : segment.npos;
}

/// Whether the slash at `at` begins a path or a URL's authority, unlike those of `text/html` and of base64.
bool begins_path(std::string_view text, size_t at) {
    return at == 0 || path_byte(text[at - 1]) == PathByte::end || text[at - 1] == ':' || text[at - 1] == '=' ||
           text.substr(at + 1).starts_with(TELEGRAM_SEGMENT_PREFIX);
}

/// The next slash that may begin a path, or `npos`. It skips most of those that follow a small letter.
size_t next_slash(std::string_view text, size_t at) {
    constexpr auto telegram = static_cast<signed char>(TELEGRAM_SEGMENT_PREFIX[0]);
    if (at == 0 && !text.starts_with('/')) at = 1;
    for (; at > 0 && at + sizeof(ByteVector) < text.size(); at += sizeof(ByteVector)) {
        const ByteVector before = load_vector(&text[at - 1]);
        const ByteVector may_begin = (before < 'a') | (before > 'z') | (load_vector(&text[at + 1]) == telegram);
        if (const uint32_t bits = match_bits((load_vector(&text[at]) == '/') & may_begin))
            return at + static_cast<size_t>(std::countr_zero(bits));
    }
    return text.find('/', at);
}

size_t segment_end(std::string_view text, size_t at) {
    while (at < text.size() && path_byte(text[at]) != PathByte::end)
        ++at;
    return at;
}

}  // namespace

bool is_bare_token(std::string_view text) {
    constexpr size_t bytes_max = 128;
    const auto is_token_byte = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
    return text.size() <= bytes_max && is_random_token(text) && std::ranges::all_of(text, is_token_byte) &&
           !is_route_name(text);
}

[[gnu::flatten]] std::optional<std::string> redact_path_secrets(std::string_view text) {
    redact::Replacements out(text);
    for (size_t at = next_slash(text, 0); at < text.size(); at = next_slash(text, at)) {
        if (!begins_path(text, at)) {
            ++at;
            continue;
        }
        if (at > 0 && text.substr(at - 1).starts_with("://")) at = segment_end(text, at + 2);
        for (const size_t path = at; at < text.size() && text[at] == '/';) {
            const size_t begin = at + 1;
            at = segment_end(text, begin);
            std::string_view segment = text.substr(begin, at - begin);
            if (segment.ends_with("...")) segment.remove_suffix(3);  // the truncation marker
            const size_t parents = std::max(path, begin - std::min(begin, PARENTS_BYTES_MAX));
            const size_t offset = secret_offset(text.substr(parents, begin - parents), segment);
            if (offset != segment.npos) out.add(begin + offset, begin + segment.size());
        }
    }
    return out.apply();
}

}  // namespace belfry::capture
