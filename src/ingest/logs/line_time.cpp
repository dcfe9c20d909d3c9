#include "ingest/logs/line_time.h"

#include "base/ascii.h"
#include "base/time_zone.h"
#include "ingest/logs/level.h"

#include <array>
#include <map>

namespace belfry::ingest {
namespace {

constexpr int64_t MS_NS = 1'000'000;
constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr int64_t DAY_NS = 86'400 * SECOND_NS;
constexpr int64_t SHORT_YEAR_MS = 2 * 365 * DAY_NS / MS_NS;  // a date with a year of two digits is no older
constexpr int64_t LEAP_YEAR = 2024;
constexpr int64_t YEAR_MIN = 1970;
constexpr int64_t YEAR_MAX = 2200;  // nanoseconds end in 2262

bool is_digit(char c) {
    return c >= '0' && c <= '9';
}
bool is_letter(char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
}

/// What is read of a date and a time of day.
struct Written {
    DateTime at;
    int64_t fraction_ns = 0;
    std::optional<int64_t> offset_s;
    bool has_year = true;
    /// 03/04/2026, 26/12/24: numbers that may be meant in several ways.
    std::optional<std::array<int64_t, 3>> parts;
    bool is_day_first = false;
    bool has_short_year = false;  // 26: a guess, which must not make a number a date of long ago
};

/// Three letters, whose case does not matter, as a number: each word of a line may be the name of a month.
constexpr uint32_t letters_at(const char* text) {
    return (text[0] | 0x20U) << 16 | (text[1] | 0x20U) << 8 | (text[2] | 0x20U);
}
constexpr std::array<uint32_t, 12> MONTHS = {
    letters_at("jan"), letters_at("feb"), letters_at("mar"), letters_at("apr"), letters_at("may"), letters_at("jun"),
    letters_at("jul"), letters_at("aug"), letters_at("sep"), letters_at("oct"), letters_at("nov"), letters_at("dec")};

/// What stands between words, where a time may begin.
bool separates(char c) {
    return c == ' ' || c == '[' || c == '(' || c == '=' || c == '"';
}

/// Zone abbreviations with one common meaning, and their offsets in hours. CST, IST and BST have several.
constexpr std::pair<std::string_view, int64_t> ZONE_NAMES[] = {
    {"EST", -5}, {"EDT", -4}, {"CDT", -5},  {"MST", -7},  {"MDT", -6},  {"PST", -8},
    {"PDT", -7}, {"CET", 1},  {"CEST", 2},  {"EET", 2},   {"EEST", 3},  {"MSK", 3},
    {"JST", 9},  {"KST", 9},  {"AEST", 10}, {"AEDT", 11}, {"NZST", 12}, {"NZDT", 13}};

/// The IANA time zone that follows a space at the start of `text`, as in PHP's `22:13:01 Asia/Kolkata]`. Empty if there is none.
std::string_view leading_place_name(std::string_view text) {
    constexpr std::string_view AREAS[] = {" Africa/",   " America/",   " Antarctica/", " Asia/",
                                          " Atlantic/", " Australia/", " Etc/",        " Europe/",
                                          " Indian/",   " Pacific/",   " US/"};
    constexpr size_t NAME_BYTES_MAX = 40;
    if (text.size() < 2 || text[1] < 'A' || text[1] > 'U') return {};
    if (std::ranges::none_of(AREAS, [&](std::string_view area) { return text.starts_with(area); })) return {};
    text = text.substr(1, NAME_BYTES_MAX);
    return text.substr(0, text.find_first_of(" :],)\""));
}

/// Null if the host does not have that time zone.
std::shared_ptr<const TimeZone> find_place(std::string_view name) {
    constexpr size_t CACHED_MAX = 64;
    thread_local std::map<std::string, std::shared_ptr<const TimeZone>, std::less<>> cached;
    if (const auto at = cached.find(name); at != cached.end()) return at->second;
    if (cached.size() >= CACHED_MAX) cached.clear();
    const auto found = TimeZone::find(std::string(name));
    return cached[std::string(name)] = found.ok() ? *found : nullptr;
}

/// Whether a timestamp after this word is the line's own: `time=`, `ts=`, auditd's `audit(`.
bool is_timestamp_key(std::string_view word) {
    constexpr std::string_view KEYS[] = {"time", "ts", "t", "timestamp", "audit"};
    return std::any_of(std::begin(KEYS), std::end(KEYS),
                       [&](std::string_view key) { return equals_ignoring_case(key, word); });
}

/// How many words are neither a level nor a host, address or number. `last` becomes the last word of any kind.
size_t count_prose_words(std::string_view text, std::string_view& last) {
    size_t count = 0;
    while (!text.empty()) {
        const auto size = static_cast<size_t>(std::find_if(text.begin(), text.end(), separates) - text.begin());
        std::string_view word = text.substr(0, size);
        text.remove_prefix(std::min(size + 1, text.size()));
        if (word.ends_with(':') || word.ends_with(',')) word.remove_suffix(1);
        if (word.empty()) continue;
        last = word;
        const bool is_word =
            std::all_of(word.begin(), word.end(), [](char c) { return is_letter(c) || c == '_' || (c & 0x80) != 0; });
        if (is_word && level_of_word(word).empty()) ++count;
    }
    return count;
}

/// Classifies the timestamp at `at` by what precedes it; nothing when the message only mentions it.
std::optional<FoundTime> classify_time(std::string_view text, size_t at, int64_t ns) {
    const bool is_access_log = at > 0 && text[at - 1] == '[' && text[at + 2] == '/' && is_letter(text[at + 3]);
    if (is_access_log) return FoundTime{ns};
    std::string_view last;
    const size_t words = count_prose_words(text.substr(0, at), last);
    if (words == 0 || (text[at - 1] != ' ' && is_timestamp_key(last))) return FoundTime{ns};
    if (words == 1) return FoundTime{.ns = ns, .is_certain = false};
    return std::nullopt;
}

/// Reads from the begin of a text. What does not fit is false, and the text may be read in part then.
class Reader {
  public:
    explicit Reader(std::string_view text) : text_(text) {}

    [[nodiscard]] size_t at() const { return at_; }
    [[nodiscard]] char next() const { return at_ < text_.size() ? text_[at_] : '\0'; }
    bool take(char c) {
        if (next() != c) return false;
        ++at_;
        return true;
    }
    bool number(size_t digits_min, size_t digits_max, int64_t& out) {
        const size_t begin = at_;
        out = 0;
        while (at_ - begin < digits_max && is_digit(next()))
            out = out * 10 + (text_[at_++] - '0');
        return at_ - begin >= digits_min && !is_digit(next());
    }
    /// `Dec`, `DEC`
    bool month(int64_t& out) {
        if (at_ + 3 > text_.size()) return false;
        const auto* const found = std::find(MONTHS.begin(), MONTHS.end(), letters_at(text_.data() + at_));
        if (found == MONTHS.end()) return false;
        at_ += 3;
        out = found - MONTHS.begin() + 1;
        return true;
    }
    /// `22:13:01`, with a fraction.
    bool clock(Written& out) { return minutes(out) && take(':') && seconds(out); }
    /// The same, also as `22:13` or `10:13:01 PM`.
    bool any_clock(Written& out) {
        if (!minutes(out)) return false;
        if (next() == ':' && at_ + 1 < text_.size() && is_digit(text_[at_ + 1]) && !(take(':') && seconds(out)))
            return false;
        meridiem(out);
        return true;
    }
    /// ` AM` or ` PM`, if it follows.
    void meridiem(Written& out) {
        const std::string_view rest = text_.substr(at_);
        const size_t blank = rest.starts_with("\u202f") ? 3 : rest.starts_with(' ') ? 1 : 0;  // Java 20 has the first
        const std::string_view half = rest.substr(std::min(blank, rest.size()), 2);
        const bool is_half = (half == "AM" || half == "PM" || half == "am" || half == "pm") &&
                             (rest.size() == blank + 2 || !is_letter(rest[blank + 2]));
        if (!is_half || out.at.hour < 1 || out.at.hour > 12) return;
        at_ += blank + 2;
        out.at.hour = out.at.hour % 12 + (half[0] == 'P' || half[0] == 'p' ? 12 : 0);
    }
    /// `Z`, `+01:00`, ` +0100`, `+01`, ` UTC`, ` GMT+0200`, ` EST`: what is no zone stays.
    void zone(Written& out) {
        const size_t begin = at_;
        const bool is_detached = take(' ');
        const std::string_view rest = text_.substr(at_);
        for (const std::string_view name : {"UTC", "GMT", "Z"})
            if (rest.starts_with(name) && (rest.size() == name.size() || !is_letter(rest[name.size()]))) {
                at_ += name.size();
                out.offset_s = name == "Z" ? 0 : offset_after_name().value_or(0);
                return;
            }
        if (rest.size() >= 3 && (rest[2] == 'T' || rest[2] == 'S' || rest[2] == 'D' || rest[2] == 'K'))
            for (const auto& [name, offset_h] : ZONE_NAMES)
                if (rest.starts_with(name) && rest.substr(0, rest.find_first_of(" :],")) == name) {
                    at_ += name.size();
                    out.offset_s = offset_h * 3'600;
                    return;
                }
        const bool west = next() == '-';
        int64_t hours = 0;
        int64_t minutes = 0;
        if ((take('+') || take('-')) && at_ + 2 <= text_.size() && is_digit(text_[at_]) && is_digit(text_[at_ + 1])) {
            hours = (text_[at_] - '0') * 10 + text_[at_ + 1] - '0';
            at_ += 2;
            const bool has_minutes = take(':') || is_digit(next());
            const bool is_offset = has_minutes ? number(2, 2, minutes) : !is_detached || !at_unit();
            if (is_offset && hours <= 18 && minutes < 60) {
                out.offset_s = (hours * 3'600 + minutes * 60) * (west ? -1 : 1);
                return;
            }
        }
        at_ = begin;
    }

  private:
    /// The `+0200`, `+02:00` or `+2` that follows `GMT` or `UTC`, in seconds.
    std::optional<int64_t> offset_after_name() {
        Reader in = *this;
        const int64_t sign = in.next() == '-' ? -1 : 1;
        int64_t hours = 0;
        int64_t rest = 0;
        if ((!in.take('+') && !in.take('-')) || !in.number(1, 4, hours)) return std::nullopt;
        if (in.at_ - at_ > 3) {
            rest = hours % 100;
            hours /= 100;
        } else if (Reader after = in; after.take(':') && after.number(2, 2, rest)) {
            in = after;
        } else {
            rest = 0;
        }
        if (hours > 18 || rest >= 60 || is_letter(in.next())) return std::nullopt;
        *this = in;
        return sign * (hours * 3'600 + rest * 60);
    }
    /// Whether the number before is a quantity: `+12 users`, `-10%`, `+12.5`. PostgreSQL writes the zone `+03 [pid]`.
    [[nodiscard]] bool at_unit() const {
        if (next() != ' ') return is_letter(next()) || next() == '%' || next() == '.';
        return at_ + 1 < text_.size() && text_[at_ + 1] >= 'a' && text_[at_ + 1] <= 'z';
    }
    bool minutes(Written& out) { return number(1, 2, out.at.hour) && take(':') && number(2, 2, out.at.minute); }
    bool seconds(Written& out) {
        if (!number(2, 2, out.at.second)) return false;
        int64_t ms = 0;
        if (Reader in = *this; in.take(':') && in.number(3, 3, ms) && in.next() != ':') {  // `22:13:01:123`
            out.fraction_ns = ms * MS_NS;
            *this = in;
        } else if ((next() == '.' || next() == ',') && at_ + 1 < text_.size() && is_digit(text_[at_ + 1])) {
            ++at_;
            for (int64_t unit = SECOND_NS / 10; is_digit(next()); unit /= 10)
                out.fraction_ns += (text_[at_++] - '0') * unit;
        }
        return true;
    }

    std::string_view text_;
    size_t at_ = 0;
};

/// `2026-12-23 22:13:01`, `2026/12/23 22:13:01`, `2026 Dec 23 22:13:01`
bool read_year_first(Reader& in, Written& out) {
    if (!in.number(4, 4, out.at.year)) return false;
    const char separator = in.next();
    if (separator == ' ') {
        if (!in.take(' ') || !in.month(out.at.month) || !in.take(' ')) return false;
        in.take(' ');
        return in.number(1, 2, out.at.day) && in.take(' ') && in.clock(out);
    }
    if ((separator != '-' && separator != '/' && separator != '.') || !in.take(separator) ||
        !in.number(2, 2, out.at.month) || !in.take(separator) || !in.number(2, 2, out.at.day))
        return false;
    if (!in.take('T') && !in.take(' ') && !in.take('t') && !in.take('_')) return false;
    in.take(' ');                                     // apt writes two
    if (in.take('-') && !in.take(' ')) return false;  // Gin writes `2026/12/23 - 22:13:01`
    return in.any_clock(out);
}

/// `23/Dec/2026:22:13:01`, `23 Dec 2026 22:13:01`, `23.12.2026 22:13:01`, `12/23/2026 10:13:01 PM`, `26/12/23 22:13:01`
bool read_day_first(Reader& in, Written& out) {
    std::array<int64_t, 3> parts{};
    if (!in.number(1, 2, parts[0])) return false;
    const char separator = in.next();
    if ((separator != '/' && separator != ' ' && separator != '-' && separator != '.') || !in.take(separator))
        return false;
    if (in.month(out.at.month)) {
        out.at.day = parts[0];
        return in.take(separator) && in.number(4, 4, out.at.year) && (in.take(':') || in.take(' ')) &&
               in.any_clock(out);
    }
    if (separator == ' ' || !in.number(1, 2, parts[1]) || !in.take(separator) || !in.number(2, 4, parts[2]))
        return false;
    in.take(',');
    out.parts = parts;
    out.is_day_first = separator == '.';
    out.has_short_year = parts[2] < 100;
    return in.take(' ') && in.any_clock(out);
}

/// `20261223 22:13:01`, `20261223T221301Z`, `261223  9:13:01` as MySQL 5 has it
bool read_digits_only(Reader& in, size_t digits, Written& out) {
    int64_t date = 0;
    if (!in.number(digits, digits, date)) return false;
    out.has_short_year = digits == 6;
    out.at.year = date / 10'000 + (out.has_short_year ? 2'000 : 0);
    out.at.month = date / 100 % 100;
    out.at.day = date % 100;
    const bool may_be_digits = in.next() == 'T';
    if (!in.take(' ') && !in.take('T') && !in.take('-')) return false;
    in.take(' ');
    const Reader behind = in;
    if (in.clock(out)) return true;
    in = behind;
    int64_t time = 0;
    if (!may_be_digits || !in.number(6, 6, time)) return false;
    out.at.hour = time / 10'000;
    out.at.minute = time / 100 % 100;
    out.at.second = time % 100;
    return true;
}

/// `I1223 22:13:01.123456`, as klog writes it, or glog's `I20261223 22:13:01.123456`.
bool read_klog(Reader& in, Written& out) {
    constexpr std::string_view LEVELS = "IWEF";
    int64_t date = 0;
    if (LEVELS.find(in.next()) == std::string_view::npos || !in.take(in.next()) || !in.number(4, 8, date)) return false;
    if (!in.take(' ')) return false;
    out.at.year = date / 10'000;
    out.at.month = date / 100 % 100;
    out.at.day = date % 100;
    out.has_year = out.at.year != 0;
    return in.clock(out);
}

/// `Dec  3 22:13:01`, `Dec 23 2026 22:13:01`, `Dec 23 22:13:01 2026`
bool read_month_first(Reader& in, Written& out) {
    if (!in.month(out.at.month) || !in.take(' ')) return false;
    in.take(' ');
    if (!in.number(1, 2, out.at.day)) return false;
    in.take(',');
    if (!in.take(' ')) return false;
    const Reader before = in;
    if (in.number(4, 4, out.at.year)) {
        in.take(',');
        if (in.take(' ')) return in.any_clock(out);
    }
    in = before;
    if (!in.clock(out)) return false;
    in.meridiem(out);
    const Reader behind = in;
    out.has_year = in.take(' ') && in.number(4, 4, out.at.year) && out.at.year >= YEAR_MIN && out.at.year <= YEAR_MAX &&
                   !is_letter(in.next()) && in.next() != ':' && in.next() != '.';
    if (!out.has_year) in = behind;
    return true;
}

bool is_weekday(std::string_view text) {
    constexpr std::array<std::string_view, 7> NAMES = {"Mon ", "Tue ", "Wed ", "Thu ", "Fri ", "Sat ", "Sun "};
    return text[3] == ' ' && std::find(NAMES.begin(), NAMES.end(), text.substr(0, 4)) != NAMES.end();
}

/// `1798063981.123`: seconds since 1970, with a fraction.
std::optional<SaidTime> read_epoch(std::string_view text) {
    Reader in(text);
    int64_t seconds = 0;
    if (!in.number(10, 10, seconds) || seconds < 1'000'000'000 || !in.take('.') || !is_digit(in.next()))
        return std::nullopt;
    int64_t fraction_ns = 0;
    for (int64_t unit = SECOND_NS / 10; is_digit(in.next()); unit /= 10) {
        fraction_ns += (in.next() - '0') * unit;
        in.take(in.next());
    }
    return SaidTime{seconds * SECOND_NS + fraction_ns, in.at(), true};
}

bool is_date(const DateTime& at) {
    return at.month >= 1 && at.month <= 12 && at.day >= 1 && at.day <= days_in_month(at.year, at.month);
}

}  // namespace

int64_t LineClock::ms_of(const DateTime& at, const std::optional<int64_t>& offset_s) {
    Hour& hour = offset_s ? utc_ : local_;
    const int64_t key = ((at.year * 16 + at.month) * 32 + at.day) * 32 + at.hour;
    if (hour.key != key)
        hour = {key,
                to_ms({.year = at.year, .month = at.month, .day = at.day, .hour = at.hour}, offset_s ? Zone{} : zone_)};
    return hour.begin_ms + (at.minute * 60 + at.second - offset_s.value_or(0)) * 1'000;
}

/// Of the ways in which the numbers of a date may be meant the one that is nearest to the present, at most a day ahead of it:
/// what is written now is read rightly. False when there is none.
bool LineClock::choose_date(const std::array<int64_t, 3>& parts, bool is_day_first, int64_t newest_ms, DateTime& at) {
    const auto date = [&at](int64_t year, int64_t month, int64_t day) {
        DateTime out = at;
        out.year = year < 100 ? year + 2'000 : year;
        out.month = month;
        out.day = day;
        return out;
    };
    std::vector<DateTime> meant = {date(parts[2], parts[1], parts[0])};
    if (!is_day_first) meant.push_back(date(parts[2], parts[0], parts[1]));
    if (!is_day_first && parts[2] < 100) meant.push_back(date(parts[0], parts[1], parts[2]));
    std::optional<int64_t> best_ms;
    for (const DateTime& one : meant) {
        if (!is_date(one)) continue;
        const int64_t ms = ms_of(one, 0);
        if (ms > newest_ms || ms <= best_ms) continue;
        best_ms = ms;
        at = one;
    }
    return best_ms.has_value();
}

std::optional<SaidTime> LineClock::read(std::string_view text, int64_t now_ns) {
    constexpr size_t SHORTEST = 12;
    if (text.size() < SHORTEST || (!is_digit(text[0]) && !is_letter(text[0]))) return std::nullopt;
    if (is_digit(text[0]) && text[10] == '.') return read_epoch(text);
    const size_t weekday = is_weekday(text) ? 4 : 0;
    Written written;
    DateTime& at = written.at;
    Reader in(text.substr(weekday));
    size_t digits = 0;
    while (weekday + digits < text.size() && is_digit(text[weekday + digits]))
        ++digits;
    const bool read = digits == 4                  ? read_year_first(in, written)
                      : digits == 8 || digits == 6 ? read_digits_only(in, digits, written)
                      : digits > 0                 ? read_day_first(in, written)
                      : is_digit(text[1])          ? read_klog(in, written)
                                                   : read_month_first(in, written);
    if (!read || at.hour > 23 || at.minute > 59 || at.second > 60) return std::nullopt;
    in.zone(written);
    const int64_t newest_ms = (now_ns + DAY_NS) / MS_NS;
    if (written.parts && !choose_date(*written.parts, written.is_day_first, newest_ms, at)) return std::nullopt;
    if (!written.has_year) at.year = LEAP_YEAR;
    if (!is_date(at)) return std::nullopt;
    if (!written.has_year) {
        at.year = date_time_at(now_ns / MS_NS).year + 1;
        while (!is_date(at) || ms_of(at, written.offset_s) > newest_ms)
            --at.year;
    }
    if (at.year < YEAR_MIN || at.year > YEAR_MAX) return std::nullopt;
    size_t size = weekday + in.at();
    if (const std::string_view name = leading_place_name(text.substr(size)); !name.empty() && !written.offset_s)
        if (const Zone named{.place = find_place(name)}; named.place) {
            written.offset_s = (to_ms(at) - to_ms(at, named)) / 1'000;
            size += 1 + name.size();
        }
    const int64_t ms = ms_of(at, written.offset_s);
    if (written.has_short_year && (ms > newest_ms || ms < newest_ms - SHORT_YEAR_MS)) return std::nullopt;
    return SaidTime{ms * MS_NS + written.fraction_ns, size, written.offset_s.has_value()};
}

/// `09:15:07.123`: of the last day that brings it to the present, or at most an hour ahead of it. `[1798063981]` as Nagios has it, and
/// milliseconds: when they are of the last two years.
std::optional<int64_t> LineClock::read_at_begin(std::string_view text, int64_t now_ns) {
    constexpr int64_t HOUR_NS = 3'600 * SECOND_NS;
    constexpr size_t SECONDS = 10;  // digits
    constexpr size_t MILLISECONDS = 13;
    Reader in(text);
    if (text.size() >= 8 && text[2] == ':' && text[5] == ':') {
        if (text.size() > 11 && text[8] == ':' && text[11] == ':') return std::nullopt;  // a MAC address
        Written written;
        written.at = date_time_at(now_ns / MS_NS, zone_);
        if (!in.clock(written) || written.at.hour > 23 || written.at.minute > 59 || written.at.second > 59)
            return std::nullopt;
        const int64_t out = ms_of(written.at, std::nullopt) * MS_NS + written.fraction_ns;
        return out > now_ns + HOUR_NS ? out - DAY_NS : out;
    }
    int64_t number = 0;
    if (!in.number(SECONDS, MILLISECONDS, number) || (in.at() != SECONDS && in.at() != MILLISECONDS))
        return std::nullopt;
    const int64_t out_ms = in.at() == SECONDS ? number * 1'000 : number;
    const int64_t now_ms = now_ns / MS_NS;
    if (out_ms < now_ms - SHORT_YEAR_MS || out_ms > now_ms + HOUR_NS / MS_NS) return std::nullopt;
    return out_ms * MS_NS;
}

std::optional<FoundTime> LineClock::find(std::string_view text, int64_t now_ns) {
    constexpr size_t LOOKED_AT = 64;
    constexpr int WORDS = 6;
    const auto skip_color = [text](size_t at) {
        while (text.substr(std::min(at, text.size())).starts_with("\x1b["))
            at = std::min(text.find('m', at), text.size() - 1) + 1;
        return at;
    };
    size_t at = skip_color(0);
    for (int word = 0; word < WORDS && at < std::min(text.size(), LOOKED_AT); ++word) {
        if (const std::optional<SaidTime> said = read(text.substr(at), now_ns))
            return classify_time(text, at, said->ns);
        if (at <= 1)  // maybe behind a bracket; further on such numbers may be of something else
            if (const std::optional<int64_t> told = read_at_begin(text.substr(at), now_ns)) return FoundTime{*told};
        while (at < text.size() && !separates(text[at]))
            ++at;
        while (at < text.size() && separates(text[at]))
            ++at;
        if (at < text.size() && text[at] == '\x1b') at = skip_color(at);
    }
    return std::nullopt;
}

}  // namespace belfry::ingest
