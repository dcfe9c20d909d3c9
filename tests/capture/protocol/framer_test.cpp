#include "capture/protocol/framer.h"

#include "base/bytes.h"
#include "capture/protocol/pending_requests.h"

#include <doctest/doctest.h>

#include <random>
#include <string>
#include <vector>

namespace belfry::capture {
namespace {

/// A 4-byte length that excludes itself; 10 bytes are kept.
struct LengthPrefix : FrameFormat {
    [[nodiscard]] FrameHeader measure(Sender /*sender*/, std::string_view bytes) const override {
        if (bytes.size() < 4) return FrameHeader::need_more();
        if (bytes[0] == 'x') return FrameHeader::invalid();
        return FrameHeader::of(4 + uint64_t{get_be32(bytes.data())}, 10);
    }
};

std::string length_prefixed(std::string_view body) {
    std::string out;
    put_be32(out, static_cast<uint32_t>(body.size()));
    return out.append(body);
}

struct FramedStream {
    Framer framer{Sender::client};
    std::vector<std::string> bodies;
    Frame last;

    Framer::Step feed(Chunk chunk) {
        Framer::Step step = Framer::Step::frame;
        while ((step = framer.next(LengthPrefix(), chunk, last)) == Framer::Step::frame)
            bodies.emplace_back(last.bytes.substr(4));
        return step;
    }
};

struct DiscardCounter : ExchangeSink {
    int discarded = 0;
    void emit(const Exchange& /*exchange*/) override {}
    void count_discarded() override { ++discarded; }
};

TEST_CASE("framer: the frames do not depend on how the stream is split") {
    std::mt19937 random(1);
    for (int round = 0; round < 200; ++round) {
        std::string stream;
        std::vector<std::string> expected;
        for (char c = 'a'; c < 'k'; ++c) {
            const std::string body(random() % 12, c);
            stream += length_prefixed(body);
            expected.push_back(body.substr(0, 6));
        }
        FramedStream framed;
        for (std::string_view rest = stream; !rest.empty();) {
            const std::string_view part = rest.substr(0, random() % 20);
            REQUIRE(framed.feed({part}) == Framer::Step::need_more);
            rest.remove_prefix(part.size());
        }
        CHECK(framed.bodies == expected);
    }
}

TEST_CASE("framer: a gap inside a message ends its prefix and keeps its times") {
    const std::string message = length_prefixed("abcdefgh");
    FramedStream framed;
    CHECK(framed.feed({message.substr(0, 6), 2, 100}) == Framer::Step::need_more);
    CHECK(framed.feed({message.substr(8), 0, 200}) == Framer::Step::need_more);
    CHECK(framed.bodies == std::vector<std::string>{"ab"});
    CHECK(framed.last.size == 12);
    CHECK(framed.last.first_ns == 100);
    CHECK(framed.last.last_ns == 200);
}

TEST_CASE("framer: a gap over a header and an invalid header are reported") {
    const std::string message = length_prefixed("abcdefgh");
    FramedStream framed;
    CHECK(framed.feed({message.substr(0, 6), 7}) == Framer::Step::gap);
    CHECK(framed.bodies.size() == 1);
    CHECK(framed.feed({message.substr(0, 2), 1}) == Framer::Step::gap);
    CHECK(framed.feed({"xxxx"}) == Framer::Step::invalid);
}

TEST_CASE("framer: a length on the wire allocates nothing") {
    FramedStream framed;
    CHECK(framed.feed({"\x7f\xff\xff\xff" + std::string(100'000, 'a')}) == Framer::Step::need_more);
    CHECK(framed.framer.memory_bytes() < 100);
}

TEST_CASE("pending requests: a full queue rejects, and a full map evicts the oldest") {
    DiscardCounter sink;
    PendingRequests pending;
    const std::string text(1000, 'a');
    uint64_t count = 0;
    while (pending.push({.id = count, .text = text}))
        ++count;
    CHECK(pending.memory_bytes() <= PENDING_BYTES_MAX);
    pending.insert({.id = count, .text = text}, sink);
    CHECK(sink.discarded == 1);
    CHECK_FALSE(pending.take(0));
    CHECK(pending.take(count));
    CHECK(pending.pop().id == 1);
    pending.discard_all(sink);
    CHECK(sink.discarded == static_cast<int>(count) - 1);
    CHECK(pending.memory_bytes() == capture::PendingRequests().memory_bytes());
}

}  // namespace
}  // namespace belfry::capture
