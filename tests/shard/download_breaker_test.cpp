#include "shard/download_breaker.h"

#include <doctest/doctest.h>

namespace belfry::shard {

TEST_CASE("one shard's download timeouts do not keep the circuit open for the others") {
    ManualClock clock(1'000'000);
    DownloadBreaker breaker(clock);
    const auto time_out = [&] {
        clock.advance_ms(DownloadBreaker::TIMEOUT_MS);
        return Status(Error(Code::timeout, "no response"));
    };
    const auto succeed = [] { return Status(); };
    CHECK(breaker.run(0, time_out).has_value());
    CHECK((!breaker.admits(0) && !breaker.admits(1)));
    clock.advance_ms(2'000);
    CHECK(breaker
              .run(0,
                   [&] {
                       clock.advance_ms(1'000);
                       CHECK(!breaker.admits(0));
                       CHECK(breaker.run(1, succeed).has_value());
                       return time_out();
                   })
              .has_value());
    CHECK((!breaker.admits(0) && breaker.admits(1)));
    CHECK((breaker.has_timed_out(0) && !breaker.has_timed_out(1)));
    clock.advance_ms(2'000);
    CHECK(breaker.run(0, succeed).has_value());
    CHECK((breaker.admits(0) && !breaker.has_timed_out(0)));
}

}  // namespace belfry::shard
