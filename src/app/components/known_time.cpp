#include "app/components/known_time.h"

#include "base/log.h"

namespace belfry::app {
namespace {

constexpr int SAVE_MINUTES = 10;
constexpr uint64_t BYTES_MAX = 200;

}  // namespace

std::string read_known_time(FileSystem& files, const DataDir& data) {
    if (!files.exists(data.clock())) return "";
    Result<std::string> text = read_file(files, data.clock(), BYTES_MAX);
    if (text.ok()) return *std::move(text);
    log_warn("app", "cannot read the saved clock state; trusting the system clock", {{"error", text.error().message}});
    return "";
}

void KnownTimeComponent::every_minute() {
    if (++minutes_ % SAVE_MINUTES == 0) save();
}

void KnownTimeComponent::save() {
    if (Status done = write_file_atomically(shared_.files, shared_.data.clock(), clock_.save()); !done.ok())
        log_warn("app", "cannot save the clock state", {{"error", done.error().message}});
}

}  // namespace belfry::app
