#include "capture/protocol/row_text.h"

#include "base/ascii.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "capture/path_secrets.h"

#include <algorithm>
#include <array>

namespace belfry::capture {
namespace {

// Names are compared in lower case and without separators.
constexpr std::string_view SECRET_NAME_PARTS[] = {"password", "passwd", "passphrase", "passcode", "secret"};
constexpr std::string_view SECRET_NAME_ENDINGS[] = {"pwd",
                                                    "token",
                                                    "apikey",
                                                    "privatekey",
                                                    "accesskey",
                                                    "encryptionkey",
                                                    "requirepass",
                                                    "masterauth",
                                                    "credential",
                                                    "cookie",
                                                    "jwt",
                                                    "authorization",
                                                    "authenticationstring",
                                                    "saltedhash",
                                                    "sessionkey",
                                                    "sessionid",
                                                    "masterkey",
                                                    "appkey",
                                                    "samlresponse",
                                                    "clientassertion",
                                                    "codeverifier",
                                                    "sessid",
                                                    "authpw",
                                                    "otpattempt",
                                                    "otpcode",
                                                    "bindpw",
                                                    "rootpw",
                                                    "adminpw",
                                                    "userpw",
                                                    "authkey",
                                                    "signingkey",
                                                    "authrkey",
                                                    "authrbkey",
                                                    "otpkey",
                                                    "backupcode",
                                                    "recoverycode",
                                                    "mfacode",
                                                    "twofactorcode",
                                                    "verificationcode"};
/// Too short to be searched for in binary values.
constexpr std::string_view SECRET_NAME_ABBREVIATIONS[] = {"cvv", "cvc", "otp"};
/// Any other name that ends in "pass" is a password, such as "bindpass".
constexpr std::string_view PLAIN_PASS_ENDINGS[] = {"bypass",   "compass",   "surpass",   "trespass",
                                                   "overpass", "underpass", "lowpass",   "highpass",
                                                   "bandpass", "multipass", "renderpass"};
/// The usage of a language model.
constexpr std::string_view TOKEN_COUNT_ENDINGS[] = {"inputtokens", "outputtokens", "prompttokens", "completiontokens",
                                                    "totaltokens", "maxtokens",    "cachedtokens", "reasoningtokens",
                                                    "numtokens",   "maxnewtokens", "budgettokens"};
/// Only the end of a longer name is examined.
constexpr size_t SECRET_NAME_BYTES_MAX = 64;

bool is_binary_value(std::string_view bytes) {
    const auto is_control = [](char c) { return static_cast<uint8_t>(c) < ' ' && c != '\t' && c != '\n' && c != '\r'; };
    if (std::ranges::any_of(bytes, is_control)) return true;
    return !is_utf8(bytes);
}

/// Removes the last character if truncation has split it.
std::string_view without_split_character(std::string_view text) {
    const size_t valid = utf8_prefix(text);
    return text.size() - valid < 4 ? text.substr(0, valid) : text;
}

}  // namespace

size_t row_text_limit(const ParserOptions& options) {
    return std::min(options.body_bytes_max, ROW_TEXT_BYTES_MAX);
}

std::string limit_text(std::string_view text, size_t limit, bool truncated) {
    if (text.size() <= limit && !truncated) return std::string(text);
    return std::string(without_split_character(text.substr(0, limit))).append(TRUNCATED_SUFFIX);
}

std::string limit_value(std::string_view bytes, size_t limit, bool truncated) {
    const bool whole = bytes.size() <= limit && !truncated;
    if (!is_binary_value(whole ? bytes : without_split_character(bytes.substr(0, limit))))
        return limit_text(bytes, limit, truncated);
    return limit_text("\\x" + hex_encode(bytes.substr(0, limit / 2)), limit, truncated || bytes.size() > limit / 2);
}

void shorten_for_backlog(std::string& text, const PendingRequests& pending) {
    const size_t limit = pending.text_limit(text.size());
    if (text.size() > limit + TRUNCATED_SUFFIX.size()) text = limit_text(text, limit);
}

bool is_printable(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

bool is_secret_name(std::string_view name) {
    std::array<char, SECRET_NAME_BYTES_MAX> letters{};
    size_t count = 0;
    bool possible = false;  // every secret name has one of a few letters, which most SQL keywords lack
    for (const char c : name.substr(name.size() - std::min(name.size(), letters.size()))) {
        const char letter = static_cast<char>(c | 0x20);
        if (letter < 'a' || letter > 'z') continue;
        letters[count++] = letter;
        possible = possible || letter == 'p' || letter == 'k' || letter == 'r' || letter == 'h' || letter == 'd' ||
                   letter == 'v' || letter == 'j';
    }
    if (!possible) return false;
    std::string_view plain(letters.data(), count);
    const auto is_part = [&](std::string_view part) { return plain.find(part) != std::string_view::npos; };
    const auto is_ending = [&](std::string_view ending) { return plain.ends_with(ending); };
    if (plain.ends_with('s') && !plain.ends_with("ss") && std::ranges::none_of(TOKEN_COUNT_ENDINGS, is_ending))
        plain.remove_suffix(1);
    return std::ranges::any_of(SECRET_NAME_ABBREVIATIONS, is_ending) ||
           (is_ending("pass") && std::ranges::none_of(PLAIN_PASS_ENDINGS, is_ending)) ||
           (plain == "sid" && name.find('_') == name.npos) || name.ends_with("_pass") || name.ends_with("-pass") ||
           name.ends_with("_pw") || name.ends_with("_PW") || std::ranges::any_of(SECRET_NAME_PARTS, is_part) ||
           std::ranges::any_of(SECRET_NAME_ENDINGS, is_ending);
}

bool is_secret_path(std::string_view path) {
    for (size_t begin = 0, dot = 0; dot != path.npos; begin = dot + 1) {
        dot = path.find('.', begin);
        if (is_secret_name(path.substr(begin, dot - begin))) return true;
        if (begin > 0 && is_secret_name(path.substr(0, dot))) return true;  // api.key
    }
    return false;
}

// In CBOR, the length of a string is a letter, so a name need not end a word.
bool contains_secret_name(std::string_view bytes) {
    constexpr size_t NAME_BYTES_MAX = 32;
    constexpr std::string_view LAST_LETTERS = "deghlnrstwy";
    constexpr auto is_covered = [=](std::string_view name) { return LAST_LETTERS.find(name.back()) != name.npos; };
    static_assert(std::ranges::all_of(SECRET_NAME_PARTS, is_covered) &&
                  std::ranges::all_of(SECRET_NAME_ENDINGS, is_covered));
    size_t length = 0;
    for (size_t end = 1; end <= bytes.size(); ++end) {
        const char c = bytes[end - 1];
        const auto letter = static_cast<char>(c | 0x20);
        length = (letter >= 'a' && letter <= 'z') || c == '_' || c == '-' ? std::min(length + 1, NAME_BYTES_MAX) : 0;
        if (length >= 3 && LAST_LETTERS.find(letter) != LAST_LETTERS.npos &&
            is_secret_name(bytes.substr(end - length, length)))
            return true;
    }
    return false;
}

void redact_session_key(std::string& key) {
    constexpr size_t ID_BYTES_MIN = 20;
    const auto in_id = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
    if (key.size() <= ID_BYTES_MIN) return;
    constexpr std::string_view MARK = "sess";
    const auto found =
        std::search(key.begin(), key.end(), MARK.begin(), MARK.end(), [](char a, char b) { return (a | 0x20) == b; });
    auto begin = static_cast<size_t>(found - key.begin());
    if (begin == key.size()) {
        if (is_bare_token(key)) key = REDACTED_VALUE;
        return;
    }
    const bool is_text = key.find_first_of(" \"") != key.npos;
    while (begin < key.size() && std::isalpha(static_cast<unsigned char>(key[begin])) != 0)
        ++begin;
    while (++begin < key.size()) {
        const std::string_view rest = std::string_view(key).substr(begin);
        const auto id_bytes = static_cast<size_t>(std::ranges::find_if_not(rest, in_id) - rest.begin());
        const bool is_id = id_bytes >= ID_BYTES_MIN && (!is_text || id_bytes == rest.size());
        if (is_id) key.replace(begin, id_bytes, REDACTED_VALUE);
        begin += is_id ? REDACTED_VALUE.size() : id_bytes;
    }
}

Match match_prefix(std::string_view bytes, std::string_view prefix, Match sender) {
    if (bytes.starts_with(prefix)) return sender;
    return prefix.starts_with(bytes) ? Match::need_more : Match::no;
}

int64_t queue_time_ns(const PendingRequest& request, int64_t end_ns) {
    return std::min(request.queue_ns, std::max<int64_t>(0, end_ns - request.start_ns));
}

void emit_row(ExchangeSink& sink,
              table::TableId table,
              const PendingRequest& request,
              RowOutcome outcome,
              std::initializer_list<table::Cell> cells) {
    sink.emit({.table = table,
               .start_ns = request.start_ns,
               .end_ns = outcome.end_ns,
               .cells = {cells.begin(), cells.size()},
               .operation = request.operation,
               .failed = outcome.failed,
               .status_unknown = outcome.status_unknown,
               .request_count = outcome.request_count});
}

}  // namespace belfry::capture
