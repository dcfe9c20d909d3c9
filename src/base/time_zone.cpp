#include "base/time_zone.h"

#include "base/file.h"

namespace belfry {
namespace {

constexpr size_t ZONE_BYTES_MAX = 256 << 10;
constexpr size_t HEADER_BYTES = 44;
constexpr int64_t DAY_S = 86'400;

int64_t big_endian(std::string_view bytes) {
    uint64_t out = 0;
    for (const char c : bytes)
        out = out << 8 | static_cast<unsigned char>(c);
    return bytes.size() == 4 ? static_cast<int32_t>(out) : static_cast<int64_t>(out);
}

struct Counts {
    uint64_t utc, standard, leap, times, types, chars;
    [[nodiscard]] uint64_t bytes(uint64_t time_bytes) const {
        return times * time_bytes + times + types * 6 + chars + leap * (time_bytes + 4) + standard + utc;
    }
};
Counts counts_of(std::string_view header) {
    const auto at = [&](size_t i) {
        return static_cast<uint64_t>(big_endian(header.substr(20 + i * 4, 4)) & 0xffffffff);
    };
    return {at(0), at(1), at(2), at(3), at(4), at(5)};
}

int64_t days_of(int year, unsigned month, unsigned day) {
    return std::chrono::sys_days(std::chrono::year(year) / std::chrono::month(month) / std::chrono::day(day))
        .time_since_epoch()
        .count();
}

int year_of(int64_t unix_s) {
    const std::chrono::sys_seconds at{std::chrono::seconds(unix_s)};
    return static_cast<int>(std::chrono::year_month_day(std::chrono::floor<std::chrono::days>(at)).year());
}

/// Reads the parts of POSIX' variable TZ. Every member says whether there was what it reads.
class RuleReader {
  public:
    explicit RuleReader(std::string_view text) : rest_(text) {}

    [[nodiscard]] bool done() const { return rest_.empty(); }
    [[nodiscard]] bool next_is(char c) const { return rest_.starts_with(c); }
    bool take(char c) {
        if (!next_is(c)) return false;
        rest_.remove_prefix(1);
        return true;
    }

    bool name(std::string* out) {
        size_t size = 0;
        if (take('<')) {
            size = rest_.find('>');
            if (size == std::string_view::npos) return false;
            out->assign(rest_.substr(0, size));
            rest_.remove_prefix(size + 1);
            return true;
        }
        while (size < rest_.size() && std::isalpha(static_cast<unsigned char>(rest_[size])))
            ++size;
        out->assign(rest_.substr(0, size));
        rest_.remove_prefix(size);
        return size >= 3;
    }

    bool number(int* out) {
        size_t size = 0;
        for (*out = 0; size < rest_.size() && size < 4 && rest_[size] >= '0' && rest_[size] <= '9'; ++size)
            *out = *out * 10 + (rest_[size] - '0');
        rest_.remove_prefix(size);
        return size > 0;
    }

    /// [+-]hh[:mm[:ss]]
    bool time_of_day(int32_t* out) {
        const bool negative = next_is('-');
        if (!take('-')) (void)take('+');
        int value = 0;
        if (!number(&value)) return false;
        *out = value * 3600;
        for (const int unit : {60, 1}) {
            if (!take(':')) break;
            if (!number(&value)) return false;
            *out += value * unit;
        }
        if (negative) *out = -*out;
        return true;
    }

    bool rule(TimeZone::Rule* out) {
        using Kind = TimeZone::Rule::Kind;
        if (!take(',')) return false;
        if (take('M')) {
            if (!number(&out->month) || !take('.') || !number(&out->week) || !take('.') || !number(&out->day) ||
                out->month < 1 || out->month > 12 || out->week < 1 || out->week > 5 || out->day > 6)
                return false;
        } else {
            out->kind = take('J') ? Kind::julian : Kind::day;
            if (!number(&out->day) || out->day > 365 || (out->kind == Kind::julian && out->day == 0)) return false;
        }
        return !take('/') || time_of_day(&out->second);
    }

  private:
    std::string_view rest_;
};

}  // namespace

int64_t TimeZone::Rule::begins_s(int year) const {
    int64_t days = 0;
    if (kind == Kind::month) {
        const auto first = days_of(year, static_cast<unsigned>(month), 1);
        const int64_t weekday = ((first + 4) % 7 + 7) % 7;  // 1970-01-01 was a Thursday
        days = first + (day - weekday + 7) % 7 + (week - 1) * 7;
        const int64_t next = month == 12 ? days_of(year + 1, 1, 1) : days_of(year, static_cast<unsigned>(month) + 1, 1);
        if (days >= next) days -= 7;  // week 5 is the last one
    } else {
        const bool leap = days_of(year + 1, 1, 1) - days_of(year, 1, 1) == 366;
        days = days_of(year, 1, 1) + day;
        if (kind == Kind::julian && !(leap && day >= 60)) --days;
    }
    return days * DAY_S + second;
}

std::optional<TimeZone::Later> TimeZone::parse_rule(std::string_view text) {
    RuleReader reader(text);
    Later out;
    // POSIX counts to the west.
    if (!reader.name(&out.standard.name) || !reader.time_of_day(&out.standard.seconds)) return std::nullopt;
    out.standard.seconds = -out.standard.seconds;
    if (reader.done()) return out;
    Offset& summer = out.summer.emplace(Offset());
    if (!reader.name(&summer.name)) return std::nullopt;
    summer.seconds = out.standard.seconds + 3600;
    if (!reader.next_is(',')) {
        if (!reader.time_of_day(&summer.seconds)) return std::nullopt;
        summer.seconds = -summer.seconds;
    }
    if (!reader.rule(&out.to_summer) || !reader.rule(&out.to_standard) || !reader.done()) return std::nullopt;
    return out;
}

Result<TimeZone> TimeZone::parse(std::string_view file) {
    const Error bad = make_error(Code::corrupt, "invalid time zone file");
    if (file.size() < HEADER_BYTES || !file.starts_with("TZif")) return bad;
    uint64_t time_bytes = 4;
    if (file[4] >= '2') {  // behind the old part there is one with wide times
        const uint64_t old = HEADER_BYTES + counts_of(file).bytes(4);
        if (old + HEADER_BYTES > file.size()) return bad;
        file.remove_prefix(old);
        if (!file.starts_with("TZif")) return bad;
        time_bytes = 8;
    }
    const Counts counts = counts_of(file);
    if (counts.types == 0 || HEADER_BYTES + counts.bytes(time_bytes) > file.size()) return bad;
    const std::string_view body = file.substr(HEADER_BYTES);
    const std::string_view types = body.substr(counts.times * (time_bytes + 1), counts.types * 6);
    const std::string_view names = body.substr(counts.times * (time_bytes + 1) + counts.types * 6, counts.chars);
    TimeZone out;
    for (uint64_t i = 0; i < counts.types; ++i) {
        const std::string_view type = types.substr(i * 6, 6);
        const std::string_view name = names.substr(std::min<size_t>(static_cast<uint8_t>(type[5]), names.size()));
        out.offsets_.push_back({.seconds = static_cast<int32_t>(big_endian(type.substr(0, 4))),
                                .name = std::string(name.substr(0, name.find('\0')))});
    }
    for (uint64_t i = 0; i < counts.times; ++i) {
        const auto type = static_cast<unsigned char>(body[counts.times * time_bytes + i]);
        if (type >= counts.types) return bad;
        out.changes_.emplace_back(big_endian(body.substr(i * time_bytes, time_bytes)), type);
    }
    if (!std::is_sorted(out.changes_.begin(), out.changes_.end())) return bad;
    // The footer is the rule for all years behind the table; short tables (zic -b slim) end before today.
    std::string_view footer = body.substr(counts.bytes(time_bytes));
    if (time_bytes == 8 && footer.starts_with('\n')) {
        footer.remove_prefix(1);
        footer = footer.substr(0, footer.find('\n'));
        if (!footer.empty()) {
            out.later_ = parse_rule(footer);
            if (!out.later_) return make_error(Code::corrupt, "invalid time zone rule: {}", footer);
        }
    }
    return out;
}

Result<std::shared_ptr<const TimeZone>> TimeZone::find(const std::string& name) {
    if (name.empty() || name == "UTC") return std::shared_ptr<const TimeZone>();
    std::string path = "/etc/localtime";
    if (name != "Local") {
        const bool plain = std::all_of(name.begin(), name.end(), [](char c) {
            return std::isalnum(static_cast<unsigned char>(c)) || c == '/' || c == '_' || c == '-' || c == '+';
        });
        if (!plain || name.front() == '/') return make_error(Code::invalid, "not a time zone: {}", name);
        path = "/usr/share/zoneinfo/" + name;
    }
    const auto file = read_file(real_file_system(), path, ZONE_BYTES_MAX);
    if (!file.ok()) {
        if (name == "Local") return std::shared_ptr<const TimeZone>();  // a machine without one is on UTC
        return make_error(Code::invalid, "unknown time zone {}", name);
    }
    return std::make_shared<const TimeZone>(TRY(parse(*file).context("time zone {}", name)));
}

const TimeZone::Offset& TimeZone::at(int64_t unix_s) const {
    const auto next = std::upper_bound(changes_.begin(), changes_.end(), unix_s,
                                       [](int64_t s, const auto& change) { return s < change.first; });
    if (next != changes_.end() || !later_) return offsets_[next == changes_.begin() ? 0 : std::prev(next)->second];
    if (!later_->summer) return later_->standard;
    const int year = year_of(unix_s + later_->standard.seconds);
    // Each change is told in the local time that ends with it.
    const int64_t summer_s = later_->to_summer.begins_s(year) - later_->standard.seconds;
    const int64_t winter_s = later_->to_standard.begins_s(year) - later_->summer->seconds;
    const bool summer = summer_s < winter_s ? unix_s >= summer_s && unix_s < winter_s
                                            : unix_s >= summer_s || unix_s < winter_s;  // the southern half
    return summer ? *later_->summer : later_->standard;
}

}  // namespace belfry
