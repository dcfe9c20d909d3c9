#include "redact/names.h"

#include "redact/text.h"

namespace belfry::redact {
namespace {

struct BuiltInName {
    std::string_view words;  // a space stands for an optional separator
    uint32_t flags;
};

/// Where several rows match, the last one wins.
constexpr BuiltInName BUILT_IN_NAMES[] = {
    {"pass", IN_CAPTURE | AMBIGUOUS},
    {"pass", ANYWHERE | LAST_WORD | AMBIGUOUS},
    {"db pass", ANYWHERE | CREDENTIAL},
    {"database pass", ANYWHERE | CREDENTIAL},
    {"smtp pass", ANYWHERE | CREDENTIAL},
    {"pass word", ANYWHERE | STEM | CREDENTIAL},
    {"passwd", ANYWHERE | STEM | CREDENTIAL},
    {"pass phrase", ANYWHERE | STEM | CREDENTIAL},
    {"pass code", ANYWHERE | STEM | NUMERIC},
    {"pwd", IN_CAPTURE},
    {"pwd", ANYWHERE | LAST_WORD | CREDENTIAL},
    {"secret", ANYWHERE | STEM | COMMON_WORD},
    {"token", ANYWHERE | HAS_VALUE | AMBIGUOUS},
    {"authorization", ANYWHERE | IN_HEADER | COMMON_WORD | HAS_SCHEME | CREDENTIAL},
    {"cookie", ANYWHERE | IN_HEADER | COMMON_WORD | COOKIES | CREDENTIAL},
    {"cookies", ANYWHERE | COMMON_WORD},
    {"api key", ANYWHERE | IN_HEADER | HAS_VALUE | CREDENTIAL | LONG_VALUE},
    {"access key", ANYWHERE},
    {"account key", ANYWHERE | CREDENTIAL | LONG_VALUE},
    {"auth key", ANYWHERE},
    {"encryption key", ANYWHERE},
    {"master key", ANYWHERE},
    {"private key", ANYWHERE | CREDENTIAL | LONG_VALUE},
    {"secret key", ANYWHERE | CREDENTIAL | LONG_VALUE},
    {"secret key base", ANYWHERE | CREDENTIAL | LONG_VALUE},
    {"signing key", ANYWHERE},
    {"subscription key", ANYWHERE},
    {"_csrf", ANYWHERE},
    {"jwt", ANYWHERE | COMMON_WORD | GENERATED},
    {"cvv", ANYWHERE | NUMERIC},
    {"cvc", ANYWHERE | NUMERIC},
    {"admin pw", ANYWHERE},
    {"auth pw", ANYWHERE},
    {"bind pw", ANYWHERE},
    {"root pw", ANYWHERE},
    {"user pw", ANYWHERE},
    {"master auth", ANYWHERE},
    {"options auth", ANYWHERE},  // of Node.js requests
    {"client assertion", ANYWHERE},
    {"code verifier", ANYWHERE},
    {"saml response", ANYWHERE},
    {"sig", IN_SIGNED_URL | WHOLE_NAME | CREDENTIAL | LONG_VALUE},
    {"signature", IN_SIGNED_URL | WHOLE_NAME | CREDENTIAL | LONG_VALUE},
    {"x-amz-signature", IN_SIGNED_URL | ANYWHERE | CREDENTIAL | LONG_VALUE},
    {"x-goog-signature", IN_SIGNED_URL | ANYWHERE | CREDENTIAL | LONG_VALUE},

    // In logs and spans, these are more often IDs, versions or settings.
    {"sess id", IN_CAPTURE | IN_FORM | IDENTIFIER},
    {"session id", IN_CAPTURE | IN_FORM | IN_HEADER | IDENTIFIER},
    {"jsessionid", IN_SIGNED_URL},
    {"sid", IN_COLUMN | IN_FORM | WHOLE_NAME},
    {"credential", IN_CAPTURE | COMMON_WORD | NUMERIC},
    {"secret_id", IN_CAPTURE},  // of Vault, unlike the `SecretId` of AWS
    {"app key", IN_CAPTURE},
    {"session key", IN_CAPTURE},
    {"authr key", IN_CAPTURE},
    {"authr b32 key", IN_CAPTURE},
    {"otp", IN_CAPTURE | NUMERIC},
    {"otp attempt", IN_CAPTURE},
    {"otp code", IN_CAPTURE | NUMERIC},
    {"otp key", IN_CAPTURE},
    {"backup code", IN_CAPTURE | NUMERIC},
    {"mfa code", IN_CAPTURE | NUMERIC},
    {"recovery code", IN_CAPTURE | NUMERIC},
    {"two factor code", IN_CAPTURE | NUMERIC},
    {"verification code", IN_CAPTURE | NUMERIC},
    {"authentication string", IN_CAPTURE},
    {"salted hash", IN_CAPTURE},
    {"pass1 text", IN_CAPTURE},
    {"_pw", IN_CAPTURE},
    {"pw", IN_JSON | IN_FORM | WHOLE_NAME},
    {"pin", IN_JSON | IN_FORM | WHOLE_NAME},
    {"auth", IN_JSON | IN_FORM | WHOLE_NAME},
    {"csrf", IN_JSON | WHOLE_NAME},
    {"_xsrf", IN_FORM},
    {"ticket", IN_FORM | WHOLE_NAME},
    {"oauth_signature", IN_FORM},
    {"session", IN_FORM | IN_JSON_IF_RANDOM | WHOLE_NAME},
    {"key", IN_QUERY | IN_JSON_IF_RANDOM | WHOLE_NAME},
    {"code", IN_QUERY | WHOLE_NAME},
    {"-key", IN_HEADER},
    {"-auth", IN_HEADER},
    {"assertion", IN_HEADER},
    {"authentication", IN_HEADER},
    {"credentials-bin", IN_HEADER},
    {"honeycomb-team", IN_HEADER},
    {"macaroon", IN_HEADER},
    {"signature", IN_HEADER},
    {"signature-256", IN_HEADER},
    {"websocket-protocol", IN_HEADER},
};
/// The unambiguous names among those that the rows `token`, `secret` and `access key` match.
constexpr std::string_view CREDENTIAL_NAMES[] = {
    "access token",  "api token",     "auth token",     "bearer token",   "bot token",        "github token",
    "private token", "refresh token", "security token", "session token",  "vault token",      "api secret",
    "app secret",    "client secret", "jwt secret",     "webhook secret", "secret access key"};
constexpr std::string_view VALUE_QUALIFIERS[] = {"value", "string", "binary"};
constexpr std::string_view STEM_QUALIFIERS[] = {"confirm", "confirmation", "new",  "old", "repeat",
                                                "hash",    "digest",       "text", "data"};
constexpr std::string_view HARMLESS_NAMES[] = {
    "bypass",          "compass",        "surpass",          "trespass",          "overpass",     "underpass",
    "lowpass",         "highpass",       "bandpass",         "multipass",         "renderpass",   "allow-credentials",
    "input tokens",    "output tokens",  "prompt tokens",    "completion tokens", "total tokens", "max tokens",
    "cached tokens",   "max new tokens", "reasoning tokens", "budget tokens",     "num tokens",   "cache-key",
    "idempotency-key", "websocket-key",  "surrogate-key",    "partition-key",     "routing-key"};

constexpr uint32_t ALL_PLACES = 2 * IN_COLUMN - 1;
constexpr size_t COLUMN_BYTES_MAX = 64;  // only the end of a longer name is examined
constexpr size_t EXTRA_NAMES_MAX = 1000;

/// From the last two bytes of a name, without a separator between them.
size_t ending_of(std::string_view name) {
    const size_t last = name.size() - 1;
    const char previous = name[last > 1 && !is_alphanumeric(name[last - 1]) ? last - 2 : last - 1];
    return static_cast<size_t>((previous & 0x1f) << 5 | (name[last] & 0x1f));
}

/// Where `words` begin at the end of `name`, or `npos`.
size_t match_ending(std::string_view name, std::string_view words) {
    size_t at = name.size();
    for (size_t index = words.size(); index-- > 0;) {
        if (at == 0) return name.npos;
        const char c = name[at - 1];
        if (words[index] != ' ' && words[index] != (is_capital(c) ? c | 0x20 : c)) return name.npos;
        if (words[index] != ' ' || !is_alphanumeric(c)) --at;
    }
    return at;
}

std::string_view trim_to_last(std::string_view name, bool (*is_kept)(char)) {
    while (!name.empty() && !is_kept(name.back()))
        name.remove_suffix(1);
    return name;
}

/// `X-Tenant-Sig` and `xTenantSig` become `x tenant sig`.
std::string words_of_name(std::string_view name) {
    std::string out;
    char previous = ' ';
    for (const char c : name) {
        const bool begins_word = !is_alphanumeric(previous) || (is_capital(c) && !is_capital(previous));
        if (is_alphanumeric(c) && begins_word && !out.empty()) out += ' ';
        if (is_alphanumeric(c)) out += c;
        previous = c;
    }
    return lower(out);
}

/// The last of them, if several are equally long.
std::string_view longest_word(std::string_view words) {
    std::string_view longest;
    while (!words.empty()) {
        const std::string_view word(words.begin(), std::ranges::find_if_not(words, is_alphanumeric));
        if (word.size() >= longest.size()) longest = word;
        words.remove_prefix(std::min(words.size(), word.size() + 1));
    }
    return longest;
}

}  // namespace

Result<Names> Names::make(Coverage coverage, std::span<const std::string> extra) {
    if (extra.size() > EXTRA_NAMES_MAX) return make_error(Code::invalid, "more than {} names", EXTRA_NAMES_MAX);
    Names out;
    if (coverage != Coverage::none) {
        for (const std::string_view word : VALUE_QUALIFIERS)
            out.add(std::string(word), ALL_PLACES | QUALIFIER | STEM | HAS_VALUE);
        for (const std::string_view word : STEM_QUALIFIERS)
            out.add(std::string(word), ALL_PLACES | QUALIFIER | STEM);
        for (const BuiltInName& name : BUILT_IN_NAMES)
            if (coverage == Coverage::tokens)
                out.add(std::string(name.words), name.flags & ~CREDENTIAL);
            else if ((name.flags & CREDENTIAL) != 0)
                out.add(std::string(name.words), name.flags);
        for (const std::string_view words : CREDENTIAL_NAMES)
            if (coverage == Coverage::credentials) out.add(std::string(words), ANYWHERE | CREDENTIAL | LONG_VALUE);
        for (const std::string_view words : HARMLESS_NAMES)
            out.add(std::string(words), ALL_PLACES | NOT_SECRET);
    }
    for (const std::string& name : extra) {
        const std::string words = words_of_name(name);
        if (longest_word(words).size() < 2 || !std::ranges::all_of(name, is_name_byte))
            return make_error(Code::invalid,
                              "expected words of ASCII letters and digits, separated by _, - or ., got \"{}\"", name);
        if (const NameMatch known = out.find_attribute(name); !known || known.has(CREDENTIAL))
            out.add(words, ANYWHERE | LAST_WORD);
    }
    return out;
}

void Names::add(std::string words, uint32_t flags) {
    uint16_t& last = by_ending_[ending_of(words)];
    rows_.push_back({std::move(words), flags, last});
    last = static_cast<uint16_t>(rows_.size());
}

std::vector<Keyword> Names::keywords(uint32_t places, uint32_t tags) const {
    std::vector<const Row*> rows;
    for (const Row& row : rows_)
        if ((row.flags & places) != 0 && (row.flags & (QUALIFIER | NOT_SECRET)) == 0) rows.push_back(&row);
    // A short keyword often covers other rows.
    std::ranges::stable_sort(rows, {}, [](const Row* row) { return longest_word(row->words).size(); });
    std::vector<Keyword> out;
    for (const Row* row : rows) {
        const auto covers = [&](const Keyword& one) {
            return !one.is_word && row->words.find(one.text) != std::string::npos;
        };
        if (std::ranges::none_of(out, covers))
            out.push_back({std::string(longest_word(row->words)), tags, (row->flags & WHOLE_NAME) != 0});
    }
    return out;
}

NameMatch Names::find_ending(std::string_view name, uint32_t places, uint32_t required) const {
    for (size_t index = name.size() < 2 ? 0 : by_ending_[ending_of(name)]; index != 0; index = rows_[index - 1].next) {
        const NameMatch row{rows_[index - 1].flags};
        if (!row.has(places) || (required != 0 && (!row.has(required) || row.has(QUALIFIER)))) continue;
        const size_t begin = match_ending(name, rows_[index - 1].words);
        if (begin == name.npos) continue;
        const char before = begin == 0 ? ' ' : name[begin - 1];
        if (row.has(WHOLE_NAME) && is_name_byte(before) && before != '.') continue;
        if (row.has(LAST_WORD) && is_letter(before) && (is_capital(before) || !is_capital(name[begin]))) continue;
        if (!row.has(QUALIFIER)) return {.flags = row.flags, .is_bare = begin == 0 && required == 0};
        const std::string_view stem = trim_to_last(name.substr(0, begin), is_alphanumeric);
        if (const NameMatch match = find_ending(stem, places, row.flags & (STEM | HAS_VALUE))) return match;
    }
    return {};
}

NameMatch Names::find(std::string_view name, uint32_t places) const {
    name = trim_to_last(name, is_alphanumeric);
    NameMatch match = find_ending(name, places);
    places &= ANYWHERE | IN_CAPTURE | IN_COLUMN;
    if (!match && !name.empty() && is_digit(name.back())) {
        name = trim_to_last(name, is_letter);
        match = find_ending(name, places);
    }
    if (!match && !name.empty() && (name.back() | 0x20) == 's') {
        match = find_ending(name.substr(0, name.size() - 1), places);
        match.is_plural = true;
    }
    return match.has(NOT_SECRET) ? NameMatch{} : match;
}

NameMatch Names::find_in_path(std::string_view path, uint32_t places) const {
    if (const NameMatch match = find(path, places)) return match;
    for (size_t at = 1; at < path.size(); ++at) {
        if (!is_any_of(path[at], ".[%") || !is_letter(path[at - 1])) continue;
        if (const NameMatch parent = find(path.substr(0, at), places & (ANYWHERE | IN_CAPTURE)))
            return {.flags = IN_CAPTURE | IDENTIFIER, .is_plural = parent.is_plural && path.ends_with('s')};
    }
    return {};
}

NameMatch Names::find_attribute(std::string_view name) const {
    if (const NameMatch match = find(name, ANYWHERE); match && !match.is_plural)
        return name.ends_with("PWD") ? NameMatch{} : match;  // the shell's working directory
    const size_t dot = name.rfind('.');
    const std::string_view parent = name.substr(0, dot);
    return dot != name.npos && ends_with_any(parent, {"cookies"}) ? find(parent, ANYWHERE) : NameMatch{};
}

bool Names::is_secret_header(std::string_view name) const {
    NameMatch match = find_ending(name, ANYWHERE | IN_HEADER);
    if (!match && name.ends_with("-bin"))  // binary gRPC metadata
        match = find_ending(name.substr(0, name.size() - 4), ANYWHERE | IN_HEADER);
    return match && !match.has(NOT_SECRET);
}

bool Names::is_secret_column(std::string_view name) const {
    name = name.substr(name.size() - std::min(name.size(), COLUMN_BYTES_MAX));
    for (size_t size = 2; size < name.size(); ++size)
        if (find_ending(name.substr(0, size), ANYWHERE, STEM)) return true;
    return static_cast<bool>(find(name, ANYWHERE | IN_CAPTURE | IN_COLUMN));
}

bool Names::occurs_in(std::string_view bytes) const {
    for (size_t size = 2; size <= bytes.size(); ++size) {
        if (!is_alphanumeric(bytes[size - 1])) continue;
        const size_t begin = size - std::min(size, COLUMN_BYTES_MAX);
        const std::string_view name = bytes.substr(begin, size - begin);
        const NameMatch match = find_ending(name, ANYWHERE | IN_CAPTURE | IN_COLUMN);
        // These abbreviations occur in random bytes too often.
        if (match && !match.has(NOT_SECRET) && !ends_with_any(name, {"cvv", "cvc", "otp"})) return true;
    }
    return false;
}

}  // namespace belfry::redact
