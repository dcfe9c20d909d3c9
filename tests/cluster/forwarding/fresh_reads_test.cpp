#include "cluster/forwarding/fresh_reads.h"

#include <doctest/doctest.h>

#include <atomic>
#include <thread>

namespace belfry::cluster {
namespace {

TEST_CASE("a read waits for what was committed when it came") {
    uint64_t committed = 7;
    std::vector<std::vector<uint64_t>> waited;
    FreshReads reads({.ask = [&]() -> Result<std::vector<uint64_t>> { return std::vector<uint64_t>{committed}; },
                      .wait_for =
                          [&](const std::vector<uint64_t>& ends) {
                              waited.push_back(ends);
                              return true;
                          }});
    reads.before_read();
    committed = 9;
    reads.before_read();
    CHECK(waited == std::vector<std::vector<uint64_t>>{{7}, {9}});
}

TEST_CASE("reads that come while a question is under way share the next one, and get no older answer") {
    std::atomic<uint64_t> committed = 1;
    std::atomic<int> asked = 0;
    std::atomic<bool> goes_on = false;
    std::atomic<uint64_t> lowest = UINT64_MAX;
    FreshReads reads({.ask = [&]() -> Result<std::vector<uint64_t>> {
                          const uint64_t end = committed;
                          if (++asked == 1)
                              while (!goes_on)
                                  std::this_thread::yield();
                          return std::vector<uint64_t>{end};
                      },
                      .wait_for =
                          [&](const std::vector<uint64_t>& ends) {
                              if (ends[0] > 1) lowest = std::min<uint64_t>(lowest, ends[0]);
                              return true;
                          }});
    std::thread first([&] { reads.before_read(); });
    while (asked == 0)
        std::this_thread::yield();
    committed = 2;
    std::vector<std::thread> others;
    std::atomic<int> started = 0;
    for (int i = 0; i < 4; ++i)
        others.emplace_back([&] {
            ++started;
            reads.before_read();
        });
    while (started < 4)
        std::this_thread::yield();
    goes_on = true;
    first.join();
    for (std::thread& thread : others)
        thread.join();
    CHECK(lowest == 2);
    CHECK(asked <= 5);
}

TEST_CASE("without a leader a read is answered with what is here") {
    std::vector<uint64_t> waited = {1};
    FreshReads reads({.ask = []() -> Result<std::vector<uint64_t>> { return make_error(Code::unavailable, "none"); },
                      .wait_for =
                          [&](const std::vector<uint64_t>& ends) {
                              waited = ends;
                              return true;
                          }});
    CHECK_FALSE(reads.before_read());
    CHECK(waited.empty());
}

TEST_CASE("ends of topics come back from their bytes, and no others") {
    const std::vector<uint64_t> ends = {0, 1, 300, UINT64_MAX};
    CHECK(decode_ends(encode_ends(ends)).value() == ends);
    CHECK_FALSE(decode_ends("").ok());
    CHECK_FALSE(decode_ends(encode_ends(ends) + "x").ok());
    CHECK_FALSE(decode_ends("\x7f").ok());
}

}  // namespace
}  // namespace belfry::cluster
