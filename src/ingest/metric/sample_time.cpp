#include "ingest/metric/sample_time.h"

#include "base/time.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace belfry::ingest {
namespace {

struct TimestampUnitName {
    TimestampUnit unit;
    std::string_view name;
};
constexpr TimestampUnitName TIMESTAMP_UNITS[] = {{TimestampUnit::seconds, "seconds"},
                                                 {TimestampUnit::milliseconds, "milliseconds"},
                                                 {TimestampUnit::microseconds, "microseconds"},
                                                 {TimestampUnit::nanoseconds, "nanoseconds"}};
constexpr double PLAUSIBLE_FROM_MS = 1e12;  // 2001
constexpr double PLAUSIBLE_TO_MS = 1e13;    // 2286
constexpr int64_t YEAR_10000_MS = 253'402'300'800'000;

}  // namespace

std::string show_sample_time(int64_t time_ms) {
    if (time_ms < 0 || time_ms >= YEAR_10000_MS) return fmt::format("{} ms since 1970", time_ms);
    const DateTime at = date_time_at(time_ms);
    return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", at.year, at.month, at.day, at.hour, at.minute,
                       at.second, at.ms);
}

std::string describe_wrong_unit(const WireBatch& batch, TimestampUnit expected) {
    const auto* const named = std::ranges::find(TIMESTAMP_UNITS, expected, &TimestampUnitName::unit);
    if (named == std::end(TIMESTAMP_UNITS)) return {};
    for (const model::Sample& sample : batch.samples)
        for (const auto& [unit, name] : TIMESTAMP_UNITS) {
            const double meant_ms = static_cast<double>(sample.time_ms) *
                                    static_cast<double>(static_cast<int64_t>(unit)) /
                                    static_cast<double>(static_cast<int64_t>(expected));
            if (unit != expected && meant_ms >= PLAUSIBLE_FROM_MS && meant_ms < PLAUSIBLE_TO_MS)
                return fmt::format("timestamps appear to be in {}, but {} are expected", name, named->name);
        }
    return {};
}

}  // namespace belfry::ingest
