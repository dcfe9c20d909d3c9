#pragma once

#include "base/time.h"

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

namespace belfry::ingest {

/// A time that a line tells.
struct SaidTime {
    int64_t ns = 0;
    size_t size = 0;  // of its text
    bool has_zone = false;
};

/// A timestamp that was found in a line.
struct FoundTime {
    int64_t ns = 0;
    bool is_certain = true;  // false: it follows a word, so it may be a date that the message mentions
};

/// An uncertain timestamp on live input counts only if it lags by no more than this. Time zones differ by more.
inline constexpr int64_t LIVE_LAG_NS_MAX = 15 * 60'000'000'000;

/// Reads times as programs and devices write them before their lines:
///
///   2026-12-23T22:13:01.123456Z   2026-12-23 22:13:01,123 +0100   2026/12/23 22:13:01   Dec 23 22:13:01.123
///   Dec 23 2026 22:13:01   2026 Dec 23 22:13:01   Wed Dec 23 22:13:01 2026   23/Dec/2026:22:13:01 +0000   1798063981.123
///   12/23/2026 10:13:01 PM   23.12.2026 22:13   26/12/23 22:13:01   20261223T221301Z   261223 22:13:01   I1223 22:13:01.123
///
/// One without a year is of the last year that brings it to the present, or at most a day ahead of it; so are the day, the month
/// and a year of two digits, where their order is open. One thread.
class LineClock {
  public:
    /// `zone` is that of times that name none.
    explicit LineClock(Zone zone) : zone_(std::move(zone)) {}

    /// A time at the begin of the text.
    [[nodiscard]] std::optional<SaidTime> read(std::string_view text, int64_t now_ns);
    /// A time among the first words, also in brackets or quotes. At the begin one without a date or a number is enough.
    /// A date that follows two or more words of prose is part of the message, and is not returned.
    [[nodiscard]] std::optional<FoundTime> find(std::string_view text, int64_t now_ns);

  private:
    struct Hour {
        int64_t key = -1;  // which one
        int64_t begin_ms = 0;
    };
    [[nodiscard]] std::optional<int64_t> read_at_begin(std::string_view text, int64_t now_ns);
    [[nodiscard]] bool choose_date(const std::array<int64_t, 3>& parts,
                                   bool is_day_first,
                                   int64_t newest_ms,
                                   DateTime& at);
    [[nodiscard]] int64_t ms_of(const DateTime& at, const std::optional<int64_t>& offset_s);

    const Zone zone_;
    Hour local_;  // lines that follow each other are mostly of one hour
    Hour utc_;
};

}  // namespace belfry::ingest
