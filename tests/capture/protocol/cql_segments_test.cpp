#include "capture/protocol/cql.h"
#include "codec/compress.h"
#include "codec/lz4.h"
#include "support/parser_replay.h"

namespace belfry::capture {
namespace {

using tests::big_endian;
using tests::little_endian;
using tests::ParserReplay;

std::string cql_envelope(uint64_t version, uint64_t opcode, const std::string& body, uint64_t flags = 0) {
    return big_endian(version, 1) + big_endian(flags, 1) + big_endian(1, 2) + big_endian(opcode, 1) +
           big_endian(body.size(), 4) + body;
}

std::string cql_lz4(std::string_view plain) {
    std::string out;
    codec::compress_lz4_block(plain, out);
    return out;
}

std::string cql_segments(const std::string& envelope, bool compresses) {
    constexpr size_t PAYLOAD_BYTES = 131'060;
    std::string out;
    for (size_t at = 0; at < envelope.size(); at += PAYLOAD_BYTES) {
        const std::string plain = envelope.substr(at, PAYLOAD_BYTES);
        const std::string payload = compresses ? cql_lz4(plain) : plain;
        const std::string sizes =
            compresses ? little_endian(payload.size() | plain.size() << 17, 5) : little_endian(plain.size(), 3);
        uint64_t crc = 0x875060;
        for (size_t bit = 0; bit < 8 * sizes.size(); ++bit) {
            if (bit % 8 == 0) crc ^= uint64_t{static_cast<uint8_t>(sizes[bit / 8])} << 16;
            crc = (crc >> 23) * 0x1974f0b ^ crc << 1;
        }
        out.append(sizes).append(little_endian(crc, 3)).append(payload).append("CRC!");
    }
    return out;
}

const std::string CQL_SELECT = big_endian(8, 4) + "SELECT a" + big_endian(0, 6);
const std::string CQL_SELECT_ROW = "7 | SELECT a | 8 | Response type = VOID (SELECT)";
const std::string CQL_LARGE_RESULT = cql_envelope(0x85, 8, big_endian(1, 4) + std::string(500'000, 'x'));

TEST_CASE("cql: compressed segments are detected and decoded, however they are split") {
    const std::string request = cql_segments(cql_envelope(5, 7, CQL_SELECT), true);
    const std::string response = cql_segments(CQL_LARGE_RESULT, true);
    CHECK(match_cql(request, Transport::stream) == Match::from_client);
    CHECK(match_cql(response, Transport::stream) == Match::no);
    ParserReplay replay(make_cql_parser);
    for (const size_t step : {1U, 7U, 100'000U}) {
        replay.client(request);
        for (size_t at = 0; at < response.size(); at += step)
            replay.server(response.substr(at, step));
    }
    CHECK(replay.discarded == 0);
    replay.client(request);
    CHECK(replay.server(response.substr(0, 1'000), response.size() - 1'000) == Parser::State::lost);
    CHECK(replay.rows == tests::ReplayRows(4, CQL_SELECT_ROW));
    CHECK(replay.discarded == 1);
}

TEST_CASE("cql: a gap over the segment headers of a large result loses no row") {
    const std::string response = cql_segments(CQL_LARGE_RESULT, false);
    ParserReplay replay(make_cql_parser);
    for (size_t begin = 131'060; begin < 131'080; ++begin) {
        replay.client(cql_segments(cql_envelope(5, 7, CQL_SELECT), false));
        replay.server(response.substr(0, begin), 131'071);
        replay.server(response.substr(begin + 131'071));
    }
    CHECK(replay.rows == tests::ReplayRows(20, CQL_SELECT_ROW));
    CHECK(replay.discarded == 0);
}

TEST_CASE("cql: batches and compressed bodies identify a connection, and a failed login counts") {
    CHECK(match_cql(cql_envelope(4, 13, big_endian(1, 3) + '\0' + CQL_SELECT), Transport::stream) ==
          Match::from_client);
    ParserReplay replay(make_cql_parser);
    for (const std::string& body :
         {big_endian(CQL_SELECT.size(), 4) + cql_lz4(CQL_SELECT), codec::compress(codec::Coding::snappy, CQL_SELECT)}) {
        CHECK(match_cql(cql_envelope(4, 7, body, 1), Transport::stream) == Match::from_client);
        replay.client(cql_envelope(4, 7, body, 1));
        replay.server(cql_envelope(0x84, 8, big_endian(1, 4)));
    }
    replay.client(cql_envelope(4, 15, "kiwi"));
    replay.server(cql_envelope(0x84, 0, big_endian(256, 4) + big_endian(2, 2) + "no"));
    CHECK(replay.rows == tests::ReplayRows{CQL_SELECT_ROW, CQL_SELECT_ROW, "15 |  | 0 | [256] no (CONNECT failed)"});
}

}  // namespace
}  // namespace belfry::capture
