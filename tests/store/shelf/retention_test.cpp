#include "store/shelf/retention.h"

#include "store/shelf/folding.h"

#include <doctest/doctest.h>

namespace belfry::store {
namespace {

constexpr int64_t ONE_HOUR_MS = 3'600'000;
constexpr uint64_t FULL_BYTES = 100;
using Names = std::set<std::string>;

/// Parts in the order in which they were written. Each holds one hour, counted from the epoch, and is named after it.
std::vector<FileEntry> hourly_parts(const std::vector<int>& hours) {
    std::vector<FileEntry> out;
    for (const int hour : hours)
        out.push_back({.name = std::to_string(hour),
                       .seq = out.size() + 1,
                       .first_day = hour / 24,
                       .last_day = hour / 24,
                       .min_ms = hour * ONE_HOUR_MS,
                       .max_ms = (hour + 1) * ONE_HOUR_MS - 1,
                       .items = 10,
                       .bytes = FULL_BYTES});
    return out;
}

Names deleted_by_size(const std::vector<int>& hours, uint64_t bytes_max, bool is_layered = false) {
    const RetentionLimits limits{.keep_ms = 30 * DAY_MS, .bytes_max = bytes_max, .is_layered = is_layered};
    const ExpiredFiles expired = expired_files(hourly_parts(hours), limits, 3 * DAY_MS);
    CHECK(expired.bytes_by_size == expired.names.size() * FULL_BYTES);
    return expired.names;
}

TEST_CASE("size-based retention deletes only as much of yesterday as needed") {
    CHECK(deleted_by_size({21, 22, 23, 24}, 400).empty());
    CHECK(deleted_by_size({21, 22, 23, 24}, 399) == Names{"21"});
    CHECK(deleted_by_size({21, 22, 23, 24}, 200) == Names{"21", "22"});
    CHECK(deleted_by_size({22, 23, 24, 25}, 1) == Names{"22", "23", "24"});
    CHECK(deleted_by_size({}, 1).empty());
}

TEST_CASE("size-based retention deletes a rewritten part before newer data") {
    CHECK(deleted_by_size({1, 2, 0, 3}, 300) == Names{"0"});
    CHECK(deleted_by_size({1, 2, 0}, 1) == Names{"0", "1"});
}

TEST_CASE("size-based retention deletes a file that overwrites samples only after the one that it overwrites") {
    CHECK(deleted_by_size({23, 22, 24, 48}, 399, true) == Names{"23"});
    CHECK(deleted_by_size({22, 23, 24, 25}, 1, true) == Names{"22", "23", "24"});
}

TEST_CASE("a compaction takes a bounded amount of input, the oldest flushed files first") {
    std::vector<FileEntry> files = hourly_parts({0, 1, 2, 3, 4, 5, 6, 7});
    for (size_t i = 4; i < files.size(); ++i)
        files[i].kind = FileKind::seal;
    CHECK(files_to_fold(files, true, 2 * FULL_BYTES) == Names{"2", "3", "4", "5"});
}

TEST_CASE("under size-based retention, compaction does not merge a rewritten part with much newer data") {
    std::vector<FileEntry> files = hourly_parts({1, 2, 0, 3});
    files[1].bytes = files[2].bytes = FULL_BYTES / 2;
    FileEntry& seal = files[3];
    seal.kind = FileKind::seal;
    CHECK(files_to_fold(files, false, FULL_BYTES) == Names{"2", "3"});
    seal.min_ms = 0;  // late data still joins a small part instead of adding a file at each compaction
    CHECK(files_to_fold(files, false, FULL_BYTES).contains("0"));
}

TEST_CASE("size-based retention deletes future-dated files before current data") {
    for (const bool is_layered : {false, true}) {
        const auto deleted = [&](uint64_t bytes_max, int64_t future_from_ms) {
            const RetentionLimits limits{.keep_ms = 30 * DAY_MS,
                                         .bytes_max = bytes_max,
                                         .is_layered = is_layered,
                                         .future_from_ms = future_from_ms};
            return expired_files(hourly_parts({720, 721, 1, 2}), limits, DAY_MS).names;
        };
        CHECK(deleted(300, DAY_MS) == Names{"720"});
        CHECK(deleted(1, DAY_MS) == Names{"720", "721", "1"});
        CHECK(deleted(200, -DAY_MS) == Names{"1", "2"});  // the clock is behind all files
    }
}

}  // namespace
}  // namespace belfry::store
