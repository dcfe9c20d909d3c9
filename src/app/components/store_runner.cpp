#include "app/components/store_runner.h"

#include "base/log.h"
#include "base/plural.h"

namespace belfry::app {
namespace {

constexpr int64_t STOP_WAIT_MS = 10'000;  // for the consumer to apply what is in the WAL
constexpr int64_t FIRST_SCRUB_MS = 10 * 60'000LL;
constexpr int64_t SCRUB_INTERVAL_MS = 24 * 3'600'000LL;
constexpr uint64_t SCRUB_BYTES_PER_S = 4ULL << 20;  // 337 GiB a day
constexpr uint64_t SCRUB_STEP_BYTES = 256ULL << 10;

}  // namespace

void StoreRunner::start(const std::string& thread_name, int64_t maintain_ms) {
    maintenance_.emplace(thread_name, maintain_ms, [this] {
        if (Status done = store_.maintain(); !done.ok())
            log_warn("app", name_ + " maintenance failed; will retry", {{"error", done.error().message}});
    });
    scrubber_.emplace("scrubber", FIRST_SCRUB_MS, [this] { scrub_if_due(); });
}

void StoreRunner::scrub_if_due() {
    if (clock_.monotonic_ms() < next_scrub_ms_) return;
    next_scrub_ms_ = clock_.monotonic_ms() + SCRUB_INTERVAL_MS;
    uint64_t owed_bytes = 0;
    // One short sleep per call, so that shutdown does not wait. A large value is paid for during the following calls.
    const auto throttle = [&](uint64_t bytes) {
        if ((owed_bytes += bytes) < SCRUB_STEP_BYTES) return;
        const uint64_t paid_bytes = std::min(owed_bytes, 4 * SCRUB_STEP_BYTES);
        owed_bytes -= paid_bytes;
        std::this_thread::sleep_for(std::chrono::microseconds(paid_bytes * 1'000'000 / SCRUB_BYTES_PER_S));
    };
    if (Status done = store_.scrub(throttle); !done.ok())
        log_warn("app", "cannot scrub all files of the " + name_, {{"error", done.error().message}});
}

void StoreRunner::stop() {
    store_.stop();
    maintenance_.reset();
    scrubber_.reset();
    consumer_.settle(STOP_WAIT_MS);  // does not wait for a deletion whose rewrite was canceled
    if (Status done = consumer_.flush(); !done.ok())
        log_warn("app", "cannot flush the " + name_ + "; its data remains in the WAL",
                 {{"error", done.error().message}});
    consumer_.stop();
}

std::string describe_troubles(const store::StoreStatus& status) {
    std::string out;
    for (const store::StoreTrouble& t : status.troubles)
        out += fmt::format("{}{} failed {}, retrying: {}", out.empty() ? "" : "; ", t.work, plural(t.attempts, "time"),
                           t.error);
    return out;
}

std::string describe_corruption(const store::StoreStatus& status) {
    if (status.corrupt_files.empty()) return "";
    const size_t others = status.corrupt_files.size() - 1;
    return fmt::format(", {} in {}{}", plural(status.corrupt_blocks, "corrupt block"), status.corrupt_files.front(),
                       others == 0 ? "" : " and " + plural(others, "more file"));
}

}  // namespace belfry::app
