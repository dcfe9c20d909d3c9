#include "cluster/links/link_format.h"

#include "cluster/links/outbox.h"

#include <doctest/doctest.h>

namespace belfry::cluster {
namespace {

TEST_CASE("greetings are read as they were written") {
    const Greeting greeting{.cluster = "c1",
                            .node = 3,
                            .name = "red",
                            .address = "10.0.0.3:2353",
                            .version = "1.2",
                            .clock_ms = 1'790'000'000'000,
                            .shared_keys = "00ff",
                            .formats = {1, 4},
                            .transactions = 2};
    CHECK(decode_greeting(encode_greeting(greeting)).value() == greeting);
    CHECK(decode_greeting(R"({"node":1,"formats":[1,1]})").value().transactions == 1);  // of an older node
    for (const char* bad : {"", "[]", "{}", R"({"node":-1,"formats":[1,1]})", R"({"node":1,"formats":[2,1]})",
                            R"({"node":1})", R"({"node":5000000000,"formats":[1,1]})"})
        CHECK(!decode_greeting(bad).ok());
    CHECK(!decode_greeting(encode_greeting({.name = std::string(2000, 'x')})).ok());
}

TEST_CASE("answers keep their errors") {
    CHECK(decode_answer(encode_answer(std::string("fine"))).value() == "fine");
    const auto error = decode_answer(encode_answer(make_error(Code::try_again, "later")));
    CHECK(error.error().code == Code::try_again);
    CHECK(error.error().message == "later");
    CHECK(!decode_answer("").ok());
}

TEST_CASE("a piece that no version sends is corrupt") {
    std::string piece;
    put_piece(piece, {.kind = PieceKind::call, .last = false, .id = 7}, "abc");
    const PieceHeader header = read_piece_header(piece.substr(0, PIECE_HEADER_BYTES)).value();
    CHECK(header.bytes == 3);
    CHECK(header.kind == PieceKind::call);
    CHECK(!header.last);
    CHECK(header.id == 7);
    for (const size_t at : {3, 4, 5, 6}) {
        std::string bad = piece;
        bad[at] = '\x7f';
        CHECK(!read_piece_header(bad.substr(0, PIECE_HEADER_BYTES)).ok());
    }
}

TEST_CASE("a heartbeat waits for one piece of a large answer, not for all of it") {
    Outbox out;
    out.add(PieceKind::answer, 1, std::string(10 * PIECE_BYTES_MAX, 'x'));
    out.add(PieceKind::answer, 2, "short");
    std::string piece;
    CHECK(out.next(piece));
    out.add(PieceKind::message, 0, "heartbeat");
    out.add(PieceKind::ping, 0, "ping");
    std::vector<std::pair<PieceKind, uint32_t>> order;
    for (int i = 0; i < 4; ++i) {
        piece.clear();
        REQUIRE(out.next(piece));
        const auto header = read_piece_header(piece.substr(0, PIECE_HEADER_BYTES)).value();
        order.emplace_back(header.kind, header.id);
    }
    CHECK(order[0].first == PieceKind::ping);
    CHECK((order[1].first == PieceKind::message || order[2].first == PieceKind::message));
    CHECK((order[2] == std::pair{PieceKind::answer, 2U} || order[1] == std::pair{PieceKind::answer, 2U}));
    size_t pieces = 0;
    while (out.next(piece))
        ++pieces;
    CHECK(pieces == 8);
    CHECK(out.bytes() == 0);
}

}  // namespace
}  // namespace belfry::cluster
