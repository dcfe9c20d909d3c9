#include "shard/forward_progress.h"

#include <doctest/doctest.h>

namespace belfry::shard {
namespace {

forward::DestinationStatus remote_write_at(std::string consumer, int64_t progress_ms) {
    return {.consumer = std::move(consumer), .progress_ms = progress_ms, .is_remote_write = true};
}

TEST_CASE("forwarding progress is limited by the watermark, and survives a crash during the replay") {
    std::vector destinations = {remote_write_at("slow", 20'000), remote_write_at("idle", forward::PROGRESS_IDLE),
                                remote_write_at("new", forward::PROGRESS_UNKNOWN)};
    destinations.push_back({.consumer = "logs"});
    const ForwardProgress first(ForwardProgress().encode(destinations, 50'000, 500));
    const ForwardProgress second(first.encode(destinations, 10'000, 0));
    for (const ForwardProgress& progress : {first, second}) {
        CHECK(progress.sent_before_ms("slow") == 16'500);
        CHECK(progress.sent_before_ms("idle") == 46'500);
        CHECK(progress.sent_before_ms("new") == 0);
        CHECK(progress.sent_before_ms("logs") == 0);
        CHECK(progress.ends_between(16'499, 16'500));
        CHECK_FALSE(progress.ends_between(16'500, 46'499));
    }
}

TEST_CASE("forwarding progress fits into an offset's metadata, and ignores foreign metadata") {
    constexpr int64_t TIME_MS = 1'800'000'000'000;
    std::vector<forward::DestinationStatus> destinations;
    while (destinations.size() < 500)
        destinations.push_back(remote_write_at(std::to_string(destinations.size()), TIME_MS));
    const std::string metadata = ForwardProgress().encode(destinations, TIME_MS, 0);
    CHECK(metadata.size() <= ForwardProgress::METADATA_BYTES_MAX);
    CHECK(ForwardProgress(metadata).sent_before_ms("159") > 0);
    CHECK_FALSE(ForwardProgress("reset,5,a:1,1:,,1:2").ends_between(INT64_MIN, INT64_MAX));
}

}  // namespace
}  // namespace belfry::shard
