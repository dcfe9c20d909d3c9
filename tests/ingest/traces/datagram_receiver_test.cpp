#include "ingest/traces/datagram_receiver.h"

#include "ingest/traces/clock_behind.h"
#include "support/datagrams.h"
#include "support/http_fixture.h"

#include <doctest/doctest.h>

#include <atomic>

using namespace belfry;

TEST_CASE("a datagram batch that is all in the future is deferred and does not block later spans") {
    for (const bool is_clock_fixed : {true, false}) {
        CAPTURE(is_clock_fixed);
        ManualClock clock{1'795'348'800'000};
        ingest::ReceiverStats stats{clock, "datagram_test", "Datagrams", ""};
        std::atomic<bool> is_behind = true;
        std::atomic<int> attempts = 0;
        const auto decode = [](std::string_view name, ingest::SpanBuilder& to) {
            ingest::TaggedSpan span;
            span.resource = to.resource("shop", {});
            span.span.name = to.keep(std::string(name));
            to.add(span);
            return Status();
        };
        const auto sink = [&](std::string_view, const std::string& message) -> Result<ingest::SpanOutcome> {
            const bool is_ahead = is_behind && message.find("future") != std::string::npos;
            ++attempts;
            if (is_ahead) return Error{Code::try_again, std::string(ingest::SPAN_CLOCK_BEHIND)};
            return ingest::SpanOutcome{.accepted = 1};
        };
        const auto receiver =
            ingest::DatagramReceiver::open(
                clock,
                {.section = "xray", .addresses = {"127.0.0.1:0"}, .waiting_bytes_max = 1 << 20, .decode = decode}, sink,
                stats)
                .value();
        const tests::DatagramSender sender(*receiver->address());
        receiver->start();
        CHECK(sender.send("future"));
        REQUIRE(tests::eventually([&] { return attempts > 0; }));
        CHECK(sender.send("present"));
        REQUIRE(tests::eventually([&] { return stats.snapshot().records_total == 1; }));
        CHECK(stats.snapshot().refused_total == 0);

        is_behind = !is_clock_fixed;
        clock.advance_ms(ingest::DatagramReceiver::DEFER_MS_MAX);
        CHECK(sender.send("present"));
        CHECK(tests::eventually([&] { return stats.snapshot().records_total + stats.snapshot().refused_total == 3; }));
        receiver->stop();
        CHECK(stats.snapshot().refused_total == (is_clock_fixed ? 0U : 1U));
    }
}
