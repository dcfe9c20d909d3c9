#include "codec/compress.h"
#include "codec/prometheus_message.h"
#include "codec/protobuf.h"
#include "forward/sender.h"

#include <doctest/doctest.h>

namespace belfry::forward {
namespace {

/// Like Prometheus, it stores nothing of a request that has a sample before the newest one.
struct OrderedReceiver {
    std::vector<int64_t> times = {100};
    int64_t requests = 0;
    ManualClock clock{0};
    std::string error = "out of order sample\n";

    PostAnswer receive(const std::string& body) {
        ++requests;
        clock.advance_ms(15);
        const std::string message = codec::decompress(codec::Coding::snappy, body).value();
        std::vector<int64_t> appended = times;
        for (codec::ProtoReader request(message); request.next();)
            for (codec::ProtoReader series(request.bytes()); series.next();)
                for (codec::ProtoReader sample(series.bytes()); sample.next();)
                    if (sample.field() == 2) appended.push_back(sample.int64());
        if (!std::ranges::is_sorted(appended)) return {.status = 400, .body = error};
        times = appended;
        return {.status = 204};
    }

    Sender::Outcome send(const std::vector<int64_t>& sent) {
        std::string series;
        for (const int64_t time_ms : sent)
            codec::append_prometheus_sample(series, 2, time_ms, 1);
        std::string message;
        codec::ProtoWriter(message).bytes(1, series);
        const DestinationConfig config{.name = "ordered"};
        Sender sender(config, clock, [this](const auto&, Clock&, int) -> Post {
            return [this](const auto&, const std::string& body) -> Result<PostAnswer> { return receive(body); };
        });
        return sender.send(message, sent.size());
    }
};

TEST_CASE("out-of-order samples do not cost the others of their remote write request") {
    OrderedReceiver receiver;
    CHECK(receiver.send({98, 99, 101, 102, 40, 103, 104}) == Sender::Outcome::dropped);
    CHECK(receiver.times == std::vector<int64_t>{100, 101, 102, 103, 104});
}

TEST_CASE("a rejected remote write request is split within a time budget, and not for other errors") {
    OrderedReceiver receiver;
    CHECK(receiver.send(std::vector<int64_t>(20'000, 1)) == Sender::Outcome::dropped);
    CHECK(receiver.clock.now_ms() >= Sender::SPLIT_BURST_MS);
    CHECK(receiver.clock.now_ms() < 2 * Sender::SPLIT_BURST_MS);
    OrderedReceiver other{.error = "invalid label"};
    CHECK(other.send({1, 101}) == Sender::Outcome::dropped);
    CHECK(other.requests == 1);
}

}  // namespace
}  // namespace belfry::forward
