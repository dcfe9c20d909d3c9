#include "app/components/known_time.h"

#include "base/checksummed_file.h"
#include "base/log.h"

namespace belfry::app {
namespace {

constexpr int SAVE_MINUTES = 10;
constexpr uint64_t BYTES_MAX = 200;

}  // namespace

std::string read_known_time(FileSystem& files, const DataDir& data) {
    if (!files.exists(data.clock())) return "";
    Result<std::string> text = read_checksummed_file(files, data.clock(), BYTES_MAX, TextFormat::text);
    if (text.ok()) return *std::move(text);
    log_warn("app", "cannot read the saved clock state; trusting the system clock", {{"error", text.error().message}});
    return "";
}

void KnownTimeComponent::every_minute() {
    if (++minutes_ % SAVE_MINUTES == 0) save();
}

// A forward jump is not reported, because downtime and a suspended machine look the same.
void KnownTimeComponent::add_status(api::StatusFacts& out) const {
    if (const int64_t ms = clock_.set_back_ms(); ms > 0)
        out.problems.push_back(
            {.sentence = fmt::format(
                 "The system clock was set back by {} s: data with later timestamps is rejected. Check NTP.",
                 ms / 1000),
             .check = model::HealthCheck::clock,
             .alerts = true});
}

void KnownTimeComponent::save() {
    if (Status done = write_checksummed_file(shared_.files, shared_.data.clock(), clock_.save(), TextFormat::text);
        !done.ok())
        log_warn("app", "cannot save the clock state", {{"error", done.error().message}});
}

}  // namespace belfry::app
