#include "codec/compress.h"
#include "codec/prometheus_message.h"
#include "codec/protobuf.h"
#include "forward/sender.h"
#include "forward/write_request_v2.h"

#include <doctest/doctest.h>

namespace belfry::forward {
namespace {

/// Like Prometheus, it stores nothing of a request that has a sample before the newest one.
struct OrderedReceiver {
    std::vector<int64_t> times = {100};
    int64_t requests = 0;
    ManualClock clock{0};
    std::string error = "out of order sample\n";
    bool supports_v2 = false;
    std::string extras;  // sent after the samples
    std::string last_accepted;
    DestinationConfig config{.name = "ordered"};
    Sender sender{config, clock, [this](const auto&, Clock&, int) -> Post {
                      return
                          [this](const auto&, const std::string& body) -> Result<PostAnswer> { return receive(body); };
                  }};

    static std::vector<int64_t> times_in(std::string_view message, uint32_t series_field) {
        std::vector<int64_t> out;
        for (codec::ProtoReader request(message); request.next();)
            for (codec::ProtoReader series(request.bytes()); request.field() == series_field && series.next();)
                for (codec::ProtoReader sample(series.bytes()); series.field() == 2 && sample.next();)
                    if (sample.field() == 2) out.push_back(sample.int64());
        return out;
    }

    PostAnswer receive(const std::string& body) {
        ++requests;
        clock.advance_ms(15);
        const std::string message = codec::decompress(codec::Coding::snappy, body).value();
        if (const std::vector<int64_t> sent = times_in(message, 5); supports_v2 && !sent.empty()) {
            const size_t before = times.size();
            std::ranges::copy_if(sent, std::back_inserter(times), [this](int64_t time) { return time > times.back(); });
            return {.status = 400, .body = error, .written_samples = times.size() - before};
        }
        std::vector<int64_t> appended = times;
        std::ranges::copy(times_in(message, 1), std::back_inserter(appended));
        if (!std::ranges::is_sorted(appended)) return {.status = 400, .body = error};
        times = appended;
        last_accepted = message;
        return {.status = 204};
    }

    Sender::Outcome send(const std::vector<int64_t>& sent, Resend resend = Resend::no) {
        std::string series;
        for (const int64_t time_ms : sent)
            codec::append_prometheus_sample(series, 2, time_ms, 1);
        std::string message;
        codec::ProtoWriter(message).bytes(1, series);
        sender.set_resend(resend);
        return sender.send(message + extras, sent.size());
    }
};

TEST_CASE("out-of-order samples do not cost the others of their remote write request") {
    OrderedReceiver receiver;
    CHECK(receiver.send({98, 99, 101, 102, 40, 103, 104}) == Sender::Outcome::dropped);
    CHECK(receiver.times == std::vector<int64_t>{100, 101, 102, 103, 104});
    CHECK(receiver.send({1}) == Sender::Outcome::dropped);
    CHECK(receiver.sender.trouble() == "rejects samples: HTTP 400 out of order sample");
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

TEST_CASE("a possible resend is split for longer, and a certain one is not split or reported as a loss") {
    std::vector<int64_t> sent(2'000, 1);
    sent.push_back(101);
    OrderedReceiver receiver;
    CHECK(receiver.send(sent, Resend::possibly) == Sender::Outcome::dropped);
    CHECK(receiver.times == std::vector<int64_t>{100, 101});
    receiver.requests = 0;
    CHECK(receiver.send(sent, Resend::certainly) == Sender::Outcome::taken);
    CHECK(receiver.requests <= 2);
}

TEST_CASE("a resend that exhausts the time for splitting costs no sample from after the restart") {
    OrderedReceiver flooded;
    CHECK(flooded.send(std::vector<int64_t>(20'000, 1), Resend::possibly) == Sender::Outcome::dropped);
    CHECK(flooded.clock.now_ms() < Sender::RESEND_SPLIT_MS + 2 * Sender::SPLIT_BURST_MS);
    std::vector<int64_t> sent(100, 1);
    sent.push_back(101);
    CHECK(flooded.send(sent) == Sender::Outcome::dropped);
    CHECK(flooded.times == std::vector<int64_t>{100, 101});
}

TEST_CASE("a large resend loses no new sample if the receiver supports remote write 2.0") {
    OrderedReceiver receiver{.supports_v2 = true};
    std::vector<int64_t> sent(20'000, 1);
    sent.insert(sent.end(), {101, 2, 102});
    CHECK(receiver.send(sent) == Sender::Outcome::dropped);
    CHECK(receiver.times == std::vector<int64_t>{100, 101, 102});
    CHECK(receiver.requests == 2);
}

TEST_CASE("a rejected sample does not cost the exemplars and the metadata of its request") {
    std::string exemplar;
    codec::ProtoWriter(exemplar).bytes(3, "exemplar");
    for (const bool supports_v2 : {false, true}) {
        for (const std::vector<int64_t>& times : std::vector<std::vector<int64_t>>{{1}, {1, 2}}) {
            OrderedReceiver receiver{.supports_v2 = supports_v2};
            codec::ProtoWriter(receiver.extras).bytes(1, exemplar);
            codec::ProtoWriter(receiver.extras).bytes(3, "metadata");
            CHECK(receiver.send(times) == Sender::Outcome::dropped);
            CHECK(receiver.last_accepted == receiver.extras);
        }
    }
}

TEST_CASE("remote write 2.0 has labels as symbols, and only series with samples") {
    const auto field = [](uint32_t number, const std::string& bytes) {
        return std::string{static_cast<char>(number << 3 | 2), static_cast<char>(bytes.size())} + bytes;
    };
    const auto label = [&](const char* name, const char* value) { return field(1, field(1, name) + field(2, value)); };
    const std::string time = "\x18\x07";
    const std::string message = field(1, label("a", "b") + field(2, "sample")) +
                                field(1, label("a", "c") + field(4, "histogram")) +
                                field(1, label("a", "b") + field(3, label("c", "a") + time)) + field(3, "metadata");
    CHECK(to_remote_write_v2(message) == field(4, "") + field(4, "a") + field(4, "b") + field(4, "c") +
                                             field(5, field(1, "\1\2") + field(2, "sample")) +
                                             field(5, field(1, "\1\3") + field(3, "histogram")));
}

}  // namespace
}  // namespace belfry::forward
