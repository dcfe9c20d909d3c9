#include "ingest/syslog/decode.h"

#include "base/ascii.h"
#include "ingest/logs/level.h"

#include <array>

namespace belfry::ingest::syslog {
namespace {

constexpr std::string_view BYTE_ORDER_MARK = "\xEF\xBB\xBF";

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
bool is_upper(char c) {
    return c >= 'A' && c <= 'Z';
}

void skip_blanks(std::string_view& text) {
    text.remove_prefix(std::min(text.find_first_not_of(' '), text.size()));
}

/// Takes what stands before the next blank, and the blank.
std::string_view take_word(std::string_view& text) {
    const size_t end = std::min(text.find(' '), text.size());
    const std::string_view out = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    return out;
}

/// "-" stands for nothing.
std::string_view value_of(std::string_view word) {
    return word == "-" ? std::string_view() : word;
}

/// `<165>`. More than three digits are a text.
std::optional<uint32_t> take_priority(std::string_view& text) {
    constexpr size_t DIGITS_MAX = 3;
    if (!text.starts_with('<')) return std::nullopt;
    uint32_t value = 0;
    size_t at = 1;
    for (; at < text.size() && is_digit(text[at]) && at <= DIGITS_MAX; ++at)
        value = value * 10 + static_cast<uint32_t>(text[at] - '0');
    if (at == 1 || at >= text.size() || text[at] != '>') return std::nullopt;
    text.remove_prefix(at + 1);
    return value;
}

/// Reads a quoted value of RFC 5424 from behind its first quote; false when it does not end.
bool take_quoted(std::string_view& text, std::string& out) {
    for (size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '"') {
            text.remove_prefix(at + 1);
            return true;
        }
        const bool escaped = text[at] == '\\' && at + 1 < text.size() &&
                             (text[at + 1] == '"' || text[at + 1] == '\\' || text[at + 1] == ']');
        out += text[escaped ? ++at : at];
    }
    return false;
}

/// `[id name="value" ...]...`; what is torn stays text. Elements that tell of the protocol itself are left out.
void take_fields(std::string_view& text, Message& out) {
    while (text.starts_with('[')) {
        std::string_view rest = text.substr(1);
        const std::string_view id = rest.substr(0, rest.find_first_of(" ]"));
        rest.remove_prefix(id.size());
        std::vector<std::pair<std::string_view, std::string>> found;
        while (true) {
            skip_blanks(rest);
            if (rest.starts_with(']')) break;
            const size_t equals = rest.find("=\"");
            if (equals == std::string_view::npos ||
                rest.substr(0, equals).find_first_of(" ]") != std::string_view::npos)
                return;
            auto& [name, value] = found.emplace_back(rest.substr(0, equals), "");
            rest.remove_prefix(equals + 2);
            if (!take_quoted(rest, value)) return;
        }
        text = rest.substr(1);
        if (id == "timeQuality" || id == "origin" || id == "meta") continue;
        for (auto& field : found)
            out.fields.push_back(std::move(field));
    }
}

/// Whether the text after `<165>1 ` is a header, rather than the rest of a message that begins with the number 1.
bool has_new_header(std::string_view text) {
    constexpr size_t TIME_BYTES_MIN = 9;
    constexpr int HEADER_FIELDS = 4;  // host, app, process, message ID
    const std::string_view time = take_word(text);
    if (time.size() >= TIME_BYTES_MIN) return is_digit(time[0]);
    if (time != "-") return false;
    for (int field = 0; field < HEADER_FIELDS; ++field)
        if (take_word(text) == "-") return true;
    return text.starts_with('[') || take_word(text) == "-";
}

/// Behind `<165>1 `.
void read_new_form(std::string_view text, LineClock& clock, int64_t now_ns, Message& out) {
    const std::string_view time = take_word(text);
    out.time_text = value_of(time);
    const std::optional<SaidTime> said = clock.read(time, now_ns);
    if (said) out.time_ns = said->ns;
    out.has_zone = said && said->has_zone;
    out.host = value_of(take_word(text));
    // Meraki's devices write seconds since 1970, and nothing but the text behind their name
    if (is_digit(time.empty() ? ' ' : time[0]) && time.find('-') == std::string_view::npos) {
        out.text = text;
        return;
    }
    out.app = value_of(take_word(text));
    out.process = value_of(take_word(text));
    out.id = value_of(take_word(text));
    if (text.starts_with("- ") || text == "-")
        text.remove_prefix(1);
    else
        take_fields(text, out);
    if (text.starts_with(' ')) text.remove_prefix(1);
    if (text.starts_with(' ')) text.remove_prefix(1);  // rsyslog writes a second one
    if (text.starts_with(BYTE_ORDER_MARK)) text.remove_prefix(BYTE_ORDER_MARK.size());
    out.text = text;
}

/// `%SYS-5-CONFIG_I: text`, `%ASA-6-302013: text`, `%LINK-I-Up: text`, `%OS-SYS-5-UP : text`: app and id; the text keeps them.
bool read_mnemonic(std::string_view text, Message& out) {
    if (!text.starts_with('%')) return false;
    const size_t end = text.find(": ");
    std::string_view name = text.substr(1, end == std::string_view::npos ? 0 : end - 1);
    if (name.ends_with(' ')) name.remove_suffix(1);
    const size_t last = name.rfind('-');
    if (last == std::string_view::npos || last < 2 || name.find(' ') != std::string_view::npos) return false;
    const size_t severity = name.rfind('-', last - 1);
    if (severity == std::string_view::npos || last - severity != 2) return false;
    const char level = name[severity + 1];
    if (!is_digit(level) && !is_upper(level)) return false;
    out.app = name.substr(0, severity);
    out.id = name.substr(last + 1);
    if (!out.priority && is_digit(level)) out.priority = static_cast<uint32_t>(level - '0') & 7;
    out.text = text;
    return true;
}

/// `45: %SYS-5-CONFIG_I: text`, `45: sw1: 3w2d: %SYS-5-...`: Cisco's sequence numbers, name and uptime, without a timestamp.
bool read_numbered_mnemonic(std::string_view text, Message& out) {
    constexpr int PARTS_MAX = 4;
    if (text.empty() || !is_digit(text[0])) return false;
    std::string_view host;
    for (int part = 0; part < PARTS_MAX; ++part) {
        const std::string_view word = take_word(text);
        if (!word.ends_with(':')) return false;
        if (!is_digit(word[0])) host = word.substr(0, word.size() - 1);
        if (!read_mnemonic(text, out)) continue;
        out.host = host;
        return true;
    }
    return false;
}

/// `45: *Oct 11 22:14:15: %SYS-5-...` from a relay, `45: RP/0/CPU0:Oct 11 22:14:15 UTC: ifmgr[200]: %LINK-3-...` from IOS XR.
/// The text keeps the prefix, which is not understood.
bool read_late_mnemonic(std::string_view text, Message& out) {
    constexpr size_t PREFIX_BYTES_MAX = 128;
    const size_t at = text.substr(0, PREFIX_BYTES_MAX).find(": %");
    if (at == std::string_view::npos || !read_mnemonic(text.substr(at + 2), out)) return false;
    out.text = text;
    return true;
}

/// `%%01IFNET/4/LINK_STATE(l)[12]:text`, as Huawei and H3C write it: app and id; the text keeps them.
bool read_slashed_mnemonic(std::string_view text, Message& out) {
    constexpr size_t APP_AT = 4;
    if (!text.starts_with("%%") || text.size() <= APP_AT || !is_digit(text[2]) || !is_digit(text[3])) return false;
    const std::string_view name = text.substr(APP_AT, text.find_first_of("([: ", APP_AT) - APP_AT);
    const size_t slash = name.find('/');
    if (slash == std::string_view::npos || name.rfind('/') != slash + 2) return false;
    out.app = name.substr(0, slash);
    out.id = name.substr(slash + 3);
    out.text = text;
    return true;
}

/// `app[42]: text`, `app: text`. A sequence number or `key=value` is no program.
bool read_tag(std::string_view text, Message& out) {
    constexpr size_t MAC_DIGITS = 12;  // UniFi's `784558aabbcc,U6-Lite-6.5.28: app: text`; Docker's tag is as long
    const size_t digits = text.find_first_not_of("0123456789abcdef");
    if (const size_t colon = text.find(": "); digits == MAC_DIGITS && text[digits] == ',' && colon < text.find(' '))
        text.remove_prefix(std::min(text.find_first_not_of(" :", colon), text.size()));
    const size_t end = text.find_first_of(" :[=");
    if (end == 0 || end == std::string_view::npos || text[end] == ' ' || text[end] == '=') return false;
    if (end < MAC_DIGITS && std::all_of(text.begin(), text.begin() + end, is_digit)) return false;
    std::string_view rest = text.substr(end);
    std::string_view process;
    if (rest.starts_with('[')) {
        const size_t close = rest.find(']');
        if (close == std::string_view::npos || rest.substr(0, close).find(' ') != std::string_view::npos) return false;
        process = rest.substr(1, close - 1);
        rest.remove_prefix(close + 1);
    }
    if (rest.starts_with(':'))
        rest.remove_prefix(1);
    else if (process.empty())
        return false;
    if (!rest.empty() && rest[0] != ' ' && process.empty()) return false;  // 10:15, fe80::1, http://
    out.app = text.substr(0, end);
    out.process = process;
    if (rest.starts_with(' ')) rest.remove_prefix(1);
    out.text = rest;
    return true;
}

/// Cisco's numbers and names before the time: `29: host: *Oct 11 ...`. "*" and "." say that the clock is not set.
std::string_view skip_to_time(std::string_view text, LineClock& clock, int64_t now_ns, Message& out) {
    constexpr int PARTS_MAX = 3;
    std::string_view rest = text;
    if (out.priority) skip_blanks(rest);  // HP and Aruba switches write one after the priority
    std::string_view host;
    for (int part = 0; part <= PARTS_MAX; ++part) {
        const bool unset = rest.starts_with('*') || rest.starts_with('.');
        const std::string_view at = rest.substr(unset ? 1 : 0);
        if (const std::optional<SaidTime> said = clock.read(at, now_ns)) {
            constexpr size_t MNEMONIC_WITHIN = 10;  // ` CEST: %SYS-5-...`
            if (part > 0 && at.substr(said->size, MNEMONIC_WITHIN).find('%') == std::string_view::npos) break;
            if (!unset) out.time_ns = said->ns;
            out.has_zone = said->has_zone;
            out.time_text = at.substr(0, said->size);
            out.host = host;
            return at.substr(said->size);
        }
        const size_t colon = rest.find(": ");
        const std::string_view name = rest.substr(0, colon);
        if (colon == std::string_view::npos || name.find(' ') != std::string_view::npos) break;
        // wireless controllers put a task after their name: `wlc: *spamApTask0: `
        if (!std::all_of(name.begin(), name.end(), is_digit) && !name.starts_with('*')) host = name;
        rest.remove_prefix(colon + 2);
        skip_blanks(rest);
    }
    return text;
}

/// `date=2026-10-11 time=22:14:15 devname="fw" ...`
void read_pairs(std::string_view text, LineClock& clock, int64_t now_ns, Message& out) {
    constexpr size_t DATE = 5;
    constexpr size_t TIME = 22;
    if (text.size() < 30 || text.substr(15, 6) != " time=") return;
    const std::string written = fmt::format("{} {}", text.substr(DATE, 10), text.substr(TIME - 1, 8));
    if (const std::optional<SaidTime> said = clock.read(written, now_ns)) out.time_ns = said->ns;
    const size_t name = text.find(" devname=");
    if (name == std::string_view::npos) return;
    std::string_view host = text.substr(name + 9);
    const char end = host.starts_with('"') ? '"' : ' ';
    if (end == '"') host.remove_prefix(1);
    out.host = host.substr(0, host.find(end));
}

/// Whether a word that no program follows can be a host name or an address, rather than the start of the text.
bool may_be_host(std::string_view word) {
    const bool is_number = word.find_first_not_of("0123456789.") == std::string_view::npos &&
                           std::count(word.begin(), word.end(), '.') < 3;
    return !is_number && word.find_first_of("=|,;\"'([{<%") == std::string_view::npos && level_of_word(word).empty();
}

/// Skips an ambiguous time zone and a year between the timestamp and the host: `CST 2026 `.
void skip_zone_and_year(std::string_view& text) {
    constexpr std::string_view ZONES[] = {"AST ", "BST ", "CST ", "HKT ", "ICT ", "IST ", "SGT ", "WET ", "WIB "};
    if (std::find(std::begin(ZONES), std::end(ZONES), text.substr(0, 4)) != std::end(ZONES)) text.remove_prefix(4);
    if (text.size() > 5 && text.starts_with("20") && is_digit(text[2]) && is_digit(text[3]) && text[4] == ' ')
        text.remove_prefix(5);
}

bool read_program(std::string_view text, Message& out) {
    return read_mnemonic(text, out) || read_slashed_mnemonic(text, out) || read_tag(text, out) ||
           (!text.empty() && is_digit(text[0]) && text.find(": ") < text.find(' ') && read_late_mnemonic(text, out));
}

/// A program that follows the repeated host name (UniFi gateways, relays), or the event ID of an HP or Aruba switch:
/// `00076 ports: text`.
bool read_late_program(std::string_view host, std::string_view text, Message& out) {
    constexpr size_t EVENT_ID_DIGITS = 5;
    const std::string_view word = take_word(text);
    const bool is_event_id = word.size() == EVENT_ID_DIGITS && word[0] == '0' && std::ranges::all_of(word, is_digit);
    const auto short_name = [](std::string_view name) { return name.substr(0, name.find('.')); };
    const bool is_host = equals_ignoring_case(word, host) || equals_ignoring_case(word, short_name(host)) ||
                         equals_ignoring_case(short_name(word), host);
    skip_blanks(text);
    if (!(is_event_id || is_host) || !may_be_host(host) || !read_program(text, out)) return false;
    if (is_event_id) out.id = word;
    return true;
}

void read_old_form(std::string_view text, LineClock& clock, int64_t now_ns, Message& out) {
    out.text = text;
    if (text.starts_with("date=")) return read_pairs(text, clock, now_ns, out);
    std::string_view rest = skip_to_time(text, clock, now_ns, out);
    const bool has_time = !out.time_text.empty();
    if (has_time) {
        // ` CET: ` and ` : ` of Cisco's devices
        std::string_view zone = rest;
        skip_blanks(zone);
        const size_t letters = static_cast<size_t>(std::find_if_not(zone.begin(), zone.end(), is_upper) - zone.begin());
        if (zone.substr(letters).starts_with(letters == 0 ? ":" : ": %")) rest = zone.substr(letters + 1);
    }
    skip_blanks(rest);
    if (!has_time && read_numbered_mnemonic(rest, out)) return;
    if (read_program(rest, out)) return;
    out.text = rest;
    if (!has_time) return;
    std::string_view behind = rest;
    skip_zone_and_year(behind);
    if (behind.size() < rest.size() && read_program(behind, out)) return;
    const std::string_view host = take_word(behind);
    if (behind.empty() || host.ends_with(':')) return;
    if (behind.starts_with(": ")) behind.remove_prefix(2);
    skip_blanks(behind);
    const bool has_program = read_program(behind, out) || read_late_program(host, behind, out);
    if (!has_program && !may_be_host(host)) return;
    out.host = host;
    if (!has_program) out.text = behind;
}

}  // namespace

Message decode(std::string_view bytes, LineClock& clock, int64_t now_ns) {
    while (!bytes.empty() && (bytes.back() == '\n' || bytes.back() == '\r' || bytes.back() == '\0'))
        bytes.remove_suffix(1);
    if (bytes.starts_with(BYTE_ORDER_MARK)) bytes.remove_prefix(BYTE_ORDER_MARK.size());
    Message out;
    out.priority = take_priority(bytes);
    std::string_view header = bytes;
    skip_blanks(header);
    if (out.priority && header.starts_with("1 ") && has_new_header(header.substr(2)))
        read_new_form(header.substr(2), clock, now_ns, out);
    else
        read_old_form(bytes, clock, now_ns, out);
    return out;
}

std::string_view facility_name(uint32_t priority) {
    constexpr std::array<std::string_view, 24> NAMES = {
        "kern",   "user",   "mail",     "daemon", "auth",   "syslog",   "lpr",     "news",
        "uucp",   "cron",   "authpriv", "ftp",    "ntp",    "security", "console", "solaris-cron",
        "local0", "local1", "local2",   "local3", "local4", "local5",   "local6",  "local7"};
    return priority / 8 < NAMES.size() ? NAMES[priority / 8] : std::string_view();
}

std::string_view severity_name(uint32_t priority) {
    constexpr std::array<std::string_view, 8> NAMES = {"emerg",   "alert",  "crit", "err",
                                                       "warning", "notice", "info", "debug"};
    return NAMES[priority & 7];
}

}  // namespace belfry::ingest::syslog
