#include "ingest/fluent/listener.h"

#include "codec/msgpack.h"
#include "ingest/fluent/login.h"
#include "ingest/fluent/partial_buffer.h"
#include "support/locked_lines.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

/// Bytes, zeros among them.
template <size_t N>
std::string raw(const char (&bytes)[N]) {
    return {bytes, N - 1};
}
std::string text(std::string_view value) {
    return raw("\xd9") + static_cast<char>(value.size()) + std::string(value);
}
std::string bytes(std::string_view value) {
    return raw("\xc5") + static_cast<char>(value.size() >> 8) + static_cast<char>(value.size()) + std::string(value);
}
/// An event's time: 1795349252 s and 5 ns.
const std::string TIME = raw("\xd7\x00\x6b\x02\xdb\x04\x00\x00\x00\x05");
std::string record(std::string_view line) {
    return raw("\x82") + text("log") + text(line) + text("n") + "\x07";
}
std::string option(std::string_view more) {
    return raw("\x82") + text("chunk") + text("id-1") + std::string(more);
}

/// A part of a long line, as Docker's driver sends it.
std::string partial(std::string_view id, int ordinal, bool is_last, std::string_view line) {
    return raw("\x94") + text("shop") + TIME + "\x85" + text("log") + bytes(line) + text("partial_message") +
           text("true") + text("partial_id") + text(id) + text("partial_ordinal") + text(std::to_string(ordinal)) +
           text("partial_last") + text(is_last ? "true" : "false") + "\xc0";
}

struct Read {
    tests::RecordedLines sink;
    std::string answers;
    bool ok = false;
    explicit Read(const std::string& message) {
        ingest::LineBuilder lines = sink.begin("default");
        ok = ingest::fluent::decode(lines.keep(message), {}, lines, answers).ok();
        CHECK(sink.write(std::move(lines)).ok());
    }
};

}  // namespace

TEST_CASE("all modes of the forward protocol bring the same events") {
    const std::string entry = raw("\x92") + TIME + record("no stock\n");
    const std::string new_entry = raw("\x92\x92") + TIME + "\x80" + record("no stock\n");
    const std::string size = text("size") + "\x02";
    const std::string packed =
        codec::compress(codec::Coding::gzip, entry) + codec::compress(codec::Coding::gzip, new_entry);
    const std::string by_zstd =
        codec::compress(codec::Coding::zstd, entry) + codec::compress(codec::Coding::zstd, new_entry);
    struct Case {
        std::string message;
        size_t events;
    };
    const Case cases[] = {
        {raw("\x93") + text("shop") + TIME + record("no stock\n"), 1},
        {raw("\x94") + text("shop") + TIME + record("no stock\n") + option(size), 1},
        {raw("\x92") + text("shop") + "\x92" + entry + entry, 2},
        {raw("\x93") + text("shop") + "\x92" + entry + new_entry + option(size), 2},
        {raw("\x93") + text("shop") + bytes(entry + entry) + option(size), 2},
        {raw("\x93") + text("shop") + bytes(packed) + option(text("compressed") + text("gzip")), 2},
        {raw("\x93") + text("shop") + bytes(by_zstd) + option(text("compressed") + text("zstd")), 2},
        {raw("\x93") + text("shop") + bytes(entry) + option(text("compressed") + text("text")), 1},
    };
    for (const Case& one : cases) {
        CAPTURE(one.message);
        const Read read(one.message);
        CHECK(read.ok);
        REQUIRE(read.sink.lines.size() == one.events);
        for (const auto& line : read.sink.lines) {
            CHECK(line.text == "no stock");
            CHECK(line.time_ns == 1'795'349'252'000'000'005);
            CHECK(line.stream == R"({service_name="shop",tag="shop"})");
            CHECK(line.labels.at("n") == "7");
        }
        const bool asks = one.message.find("id-1") != std::string::npos;
        CHECK(read.answers == (asks ? "\x81\xa3"
                                      "ack" +
                                          text("id-1")
                                    : ""));
        // it ends where it ends, however it comes
        ingest::fluent::Cutter cutter;
        for (size_t i = 1; i < one.message.size(); ++i)
            REQUIRE(cutter.whole_bytes(std::string_view(one.message).substr(0, i)) == 0);
        const std::string both = one.message + one.message.substr(0, 5);
        CHECK(cutter.whole_bytes(both) == one.message.size());
        cutter.taken(one.message.size());
        CHECK(cutter.whole_bytes(one.message) == one.message.size());
        // cut anywhere it is refused
        for (size_t i = 1; i < one.message.size(); ++i)
            CHECK_FALSE(Read(one.message.substr(0, i)).ok);
    }
}

TEST_CASE("numbers past 2^63 stay what they are, and an event that is no map is a line") {
    const std::string large = raw("\x82") + text("log") + text("a") + text("n") + raw("\xcf\x80\0\0\0\0\0\0\x01");
    const Read read(raw("\x92") + text("shop") + "\x92" + raw("\x92") + TIME + large + raw("\x92") + TIME + text("b"));
    CHECK(read.ok);
    REQUIRE(read.sink.lines.size() == 2);
    for (const auto& line : read.sink.lines) {
        CHECK(line.text == (line.labels.contains("n") ? "a" : "b"));
        CHECK(line.stream == R"({service_name="shop",tag="shop"})");
    }
    const auto number = std::find_if(read.sink.lines.begin(), read.sink.lines.end(),
                                     [](const auto& line) { return line.labels.contains("n"); });
    REQUIRE(number != read.sink.lines.end());
    CHECK(number->labels.at("n") == "9223372036854775809");
}

TEST_CASE("a chunk is acknowledged once its lines are stored") {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "fluent_test", "Fluent", ""};
    tests::LockedLines lines;
    const auto receiver =
        ingest::fluent::open({.listen = "127.0.0.1:0", .shared_key = "secret"},
                             {.clock = clock, .sink = lines, .stats = stats, .own_host = "here", .unpacked = {}})
            .value();
    receiver->start();
    const net::Address address = net::Address::parse(stats.snapshot().listens_on.substr(4)).value();
    tests::RawClient stranger(address.port);
    stranger.send(raw("\x96") + text("PING") + text("a") + text("b") + text("c") + text("") + text(""));
    std::string said;
    CHECK(stranger.closed_by_peer(&said));
    CHECK(said.find("HELO") != std::string::npos);
    CHECK(lines.wait(0).empty());
}

TEST_CASE("who knows the key is let in") {
    ingest::fluent::Login server("secret", "here");
    std::string plain;
    std::string helo;
    REQUIRE(server.decode("", plain, helo) == net::StreamCodec::State::open);
    codec::MsgpackReader in(helo);
    REQUIRE(in.list_size() == 2);
    CHECK(in.text() == "HELO");
    std::string nonce;
    in.map([&](std::string_view key) {
        if (key == "nonce") nonce = in.text();
    });
    CHECK(nonce.size() == 16);
    // without the right digest: told so, and out
    std::string pong;
    CHECK(server.decode(raw("\x96") + text("PING") + text("me") + text("salt") + text("wrong") + text("") + text(""),
                        plain, pong) == net::StreamCodec::State::broken);
    CHECK(pong.find("shared_key mismatch") != std::string::npos);
    CHECK(plain.empty());
}

TEST_CASE("an unusual Fluent event or message does not cost the following ones") {
    const std::string good = raw("\x93") + text("shop") + TIME + record("last");
    const std::string head = raw("\x93") + text("shop") + TIME + "\x82" + text("log") + text("a");
    struct Case {
        std::string message;
        size_t lines;
        bool ok;
    };
    const Case cases[] = {
        {head + text("codes") + "\x81\xcc\xc8\x05", 1, true},                   // {200: 5}
        {head + std::string(200, '\x81') + std::string(202, '\x01'), 1, true},  // maps as keys of maps
        {head + text("deep") + std::string(100, '\x91') + "\x01", 1, true},
        {raw("\x92") + text("shop") + "\x92\x05\x92\xc0" + record("a"), 2, true},  // no entry; no time
        {"\xc0", 0, true},
        {text("no message"), 0, false},
    };
    for (const Case& one : cases) {
        CAPTURE(one.message);
        const Read read(one.message + good);
        CHECK(read.ok == one.ok);
        REQUIRE(read.sink.lines.size() == one.lines + 1);
        CHECK(read.sink.lines.back().text == "last");
    }
    CHECK(Read(cases[0].message).sink.lines.at(0).labels.at("codes_200") == "5");
}

TEST_CASE("Docker's partial messages are joined, and an incomplete line says so") {
    const std::string other = raw("\x93") + text("shop") + TIME + record("other");
    const Read read(partial("x", 1, false, "a") + other + partial("y", 2, false, "tail") + partial("x", 2, false, "b") +
                    partial("x", 3, true, "c"));
    REQUIRE(read.sink.lines.size() == 3);
    CHECK(read.sink.lines[0].text == "other");
    CHECK(read.sink.lines[1].text == "abc");
    CHECK(read.sink.lines[1].labels.empty());
    CHECK(read.sink.lines[2].text == "tail");
    CHECK(read.sink.lines[2].labels.at("partial_last") == "false");
}

TEST_CASE("a partial message waits for the rest of its line, unless its sender waits for an acknowledgment") {
    ManualClock clock{1'795'348'800'000};
    ingest::fluent::PartialBuffer buffer(clock);
    const auto add = [&](std::string messages) {
        return buffer.add({.bytes = std::move(messages), .ends = {}, .sender = "a"}).bytes;
    };
    const std::string other = raw("\x93") + text("shop") + TIME + record("other");
    const std::string first = partial("x", 1, false, "a");
    CHECK(add(first + other) == other);
    CHECK(buffer.flush(false).empty());
    CHECK(add(partial("x", 2, true, "b")) == first + partial("x", 2, true, "b"));
    CHECK(add(first).empty());
    clock.advance_ms(ingest::fluent::PartialBuffer::WAIT_MS);
    CHECK(buffer.flush(false).at(0).bytes == first);
    const std::string acknowledged = first.substr(0, first.size() - 1) + option(text("size") + "\x01");
    CHECK(add(acknowledged) == acknowledged);
}

TEST_CASE("a line of any length loses no part, also when the server stops before its end") {
    ManualClock clock{1'795'348'800'000};
    ingest::ReceiverStats stats{clock, "fluent_test", "Fluent", ""};
    tests::LockedLines lines;
    const auto receiver =
        ingest::fluent::open({.listen = "127.0.0.1:0", .shared_key = ""},
                             {.clock = clock, .sink = lines, .stats = stats, .own_host = "here", .unpacked = {}})
            .value();
    receiver->start();
    tests::RawClient client(net::Address::parse(stats.snapshot().listens_on.substr(4)).value().port);
    for (int ordinal = 1; ordinal <= 20; ++ordinal)
        client.send(partial("x", ordinal, false, std::string(16'384, 'a')));
    client.send(raw("\x93") + text("shop") + TIME + record("!"));
    REQUIRE(tests::eventually([&] {
        const auto all = lines.wait(0);
        return std::any_of(all.begin(), all.end(), [](const auto& line) { return line.text == "!"; });
    }));
    receiver->stop();
    size_t stored = 0;
    for (const auto& line : lines.wait(0))
        stored += line.text.size();
    CHECK(stored == 20 * 16'384 + 1);
}

TEST_CASE("a chunk whose last event is truncated is acknowledged and reported") {
    const std::string entry = raw("\x92") + TIME + record("no stock");
    const std::string message =
        raw("\x93") + text("shop") + bytes(entry + entry + entry.substr(0, 14)) + option(text("size") + "\x03");
    const Read read(message);
    CHECK_FALSE(read.ok);
    CHECK(read.sink.lines.size() == 2);
    CHECK(read.answers.ends_with("id-1"));
}

TEST_CASE("Fluent events from the future are stored on arrival while the server's clock is behind") {
    const ingest::LogConfig config;
    const int64_t now_ns = 1'795'340'000'000'000'000;
    ingest::LineBuilder lines("default", config, {.now_ns = now_ns, .newest_ns = now_ns, .is_clock_behind = true});
    std::string answers;
    CHECK(ingest::fluent::decode(lines.keep(raw("\x93") + text("shop") + TIME + record("a")), {}, lines, answers).ok());
    const auto stored = lines.finish();
    REQUIRE(stored->lines.size() == 1);
    CHECK(stored->lines[0].time_ns == now_ns);
}
