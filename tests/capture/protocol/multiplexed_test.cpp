// Cases of Kafka, MongoDB, AMQP, NATS, CQL and Mux that the recordings do not have.
#include "capture/protocol/amqp.h"
#include "capture/protocol/amqp_confirms.h"
#include "capture/protocol/cql.h"
#include "capture/protocol/kafka.h"
#include "capture/protocol/kafka_messages.h"
#include "capture/protocol/mongodb.h"
#include "capture/protocol/mux.h"
#include "capture/protocol/nats.h"
#include "capture/protocol/row_text.h"
#include "codec/compress.h"
#include "support/parser_replay.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

using tests::big_endian;
using tests::little_endian;
using tests::ParserReplay;
using tests::ReplayRows;

std::string size_prefixed(const std::string& body, uint64_t missing_bytes = 0) {
    return big_endian(body.size() + missing_bytes, 4) + body;
}
std::string kafka_header(uint64_t key, uint64_t version, uint64_t id) {
    return big_endian(key, 2) + big_endian(version, 2) + big_endian(id, 4) + big_endian(3, 2) + "app";
}
std::string bson_of(const std::string& elements) {
    return little_endian(elements.size() + 5, 4) + elements + '\0';
}
std::string mongo_message(uint64_t id, uint64_t response_to, const std::string& body, uint64_t missing_bytes = 0) {
    return little_endian(21 + body.size() + missing_bytes, 4) + little_endian(id, 4) + little_endian(response_to, 4) +
           little_endian(2013, 4) + little_endian(0, 5) + body;
}

TEST_CASE("kafka: records that were not captured still have their size") {
    ParserReplay replay(make_kafka_parser);
    const std::string topic = big_endian(1, 4) + big_endian(1, 2) + "t" + big_endian(1, 4) + big_endian(2, 4);
    replay.client(
        size_prefixed(kafka_header(0, 0, 5) + big_endian(1, 2) + big_endian(9, 4) + topic + big_endian(1'000'000, 4),
                      1'000'000),
        1'000'000);
    replay.server(size_prefixed(big_endian(4, 4)));  // the response to a request that preceded the capture
    replay.server(size_prefixed(big_endian(5, 4) + topic + big_endian(6, 2) + big_endian(0, 8)));
    CHECK(replay.discarded == 1);
    CHECK(replay.rows ==
          ReplayRows{R"(0 | app | {"acks":1,"timeout_ms":9,"topics":[{"name":"t","partitions":[{"index":2,)"
                     R"("message_set":{"size":1000000}}]}],"truncated":true} | {"topics":[{"name":"t",)"
                     R"("partitions":[{"index":2,"error_code":6,"base_offset":0}]}]} (Produce failed))"});
}

TEST_CASE("kafka: SASL tokens reach no cell") {
    const std::string token = std::string(1, '\0') + "ann" + '\0' + "secret";
    ParserReplay replay(make_kafka_parser);
    replay.client(size_prefixed(kafka_header(36, 0, 1) + size_prefixed(token)));
    replay.server(size_prefixed(big_endian(1, 4) + big_endian(0, 4) + size_prefixed(token)));
    // After version 0 of SaslHandshake, the token has no header.
    CHECK(replay.client(size_prefixed(token)) == Parser::State::lost);
    CHECK(replay.rows == ReplayRows{R"(36 | app | {} | {"error_code":0} (SaslAuthenticate))"});
}

TEST_CASE("mongodb: lengths on the wire allocate nothing") {
    ParserReplay replay(make_mongodb_parser);
    replay.checks_json = true;
    const std::string huge = little_endian(0x7fffffff, 4);
    replay.client(mongo_message(1, 0, huge + "\2find" + '\0' + huge + "ab", 40'000'000), 40'000'000);
    std::string nested = bson_of("");
    for (int i = 0; i < 1000; ++i)
        nested = bson_of(std::string("\3a") + '\0' + nested);
    replay.server(mongo_message(2, 1, nested));
    REQUIRE(replay.rows.size() == 1);
    CHECK(replay.rows[0].starts_with(R"(find | {"find":"ab... [TRUNCATED]","$truncated":true} | ok: 1 | {"a":{"a")"));
    CHECK(replay.client(mongo_message(3, 0, "", 1'000'000'000)) == Parser::State::lost);
}

TEST_CASE("mongodb: a legacy query is paired with its reply") {
    const auto message = [](uint64_t id, uint64_t response_to, uint64_t opcode, const std::string& body) {
        return little_endian(16 + body.size(), 4) + little_endian(id, 4) + little_endian(response_to, 4) +
               little_endian(opcode, 4) + body;
    };
    const auto integer = [](const std::string& name, uint64_t value) {
        return '\x10' + name + '\0' + little_endian(value, 4);
    };
    const std::string command = bson_of(integer("saslStart", 1) + integer("payload", 1234));
    const std::string query = message(7, 0, 2004, little_endian(0, 4) + "admin.$cmd" + std::string(9, '\0') + command);
    CHECK(match_mongodb(query, Transport::stream) == Match::from_client);
    ParserReplay replay(make_mongodb_parser);
    replay.client(query);
    replay.server(message(8, 7, 1, std::string(20, '\0') + bson_of(integer("ok", 0))));
    CHECK(replay.rows ==
          ReplayRows{R"(saslStart | {"saslStart":1,"payload":"[token]"} | ok: 0 | {"ok":0} (OTHER failed))"});
}

std::string cql_envelope(uint64_t version, uint64_t flags, uint64_t stream, uint64_t opcode, const std::string& body) {
    return big_endian(version, 1) + big_endian(flags, 1) + big_endian(stream, 2) + big_endian(opcode, 1) +
           size_prefixed(body);
}

TEST_CASE("cql: the values of a prepared statement are decoded by type") {
    const std::string name = big_endian(1, 2) + "a";
    std::string columns = name + name;
    std::string values;
    for (const auto& [type, value] : {std::pair<uint64_t, std::string>{9, "ABCD"},
                                      {13, "ABCD"},
                                      {19, "\xff\xfb"},
                                      {7, big_endian(0x3ff8ULL << 48, 8)},
                                      {12, std::string(16, '\x11')}}) {
        columns += name + big_endian(type, 2);
        values += size_prefixed(value);
    }
    ParserReplay replay(make_cql_parser);
    replay.client(cql_envelope(4, 0, 1, 9, size_prefixed("SELECT f(?, ?, ?, ?, ?)")));
    replay.server(cql_envelope(
        0x84, 0, 1, 8,
        big_endian(4, 4) + name + big_endian(1, 4) + big_endian(5, 4) + big_endian(1, 4) + big_endian(0, 2) + columns));
    replay.client(cql_envelope(4, 0, 1, 10, name + big_endian(1, 3) + big_endian(5, 2) + values));
    replay.server(cql_envelope(0x84, 0, 1, 8, big_endian(1, 4)));
    CHECK(replay.rows.at(1).find(R"(["1094861636","ABCD","-5","1.5","11111111-1111-1111-1111-111111111111"])") !=
          std::string::npos);
}

TEST_CASE("cql: responses are paired by stream, and compressed bodies keep their opcodes") {
    ParserReplay replay(make_cql_parser);
    replay.client(cql_envelope(3, 0, 1, 7, size_prefixed("USE a") + big_endian(0, 3)) +
                  cql_envelope(3, 1, 2, 7, "????"));
    replay.server(cql_envelope(0x83, 1, 2, 0, "????"));
    replay.server(cql_envelope(0x83, 2, 1, 8, std::string(16, 't') + big_endian(3, 4) + big_endian(1, 2) + "a"));
    CHECK(replay.rows == ReplayRows{"7 | compressed | 0 | compressed (OTHER failed)",
                                    "7 | USE a | 8 | Response type = SET_KEYSPACE\nKeyspace = a (USE)"});
    replay.client(cql_envelope(3, 0, 1, 9, size_prefixed("SELECT a")));
    replay.close_socket();
    CHECK(replay.rows.back() == "9 | SELECT a | 0 | Connection closed before response (SELECT failed)");
}

TEST_CASE("mux: fragments form one exchange") {
    constexpr uint64_t more = 1 << 23;
    const auto message = [](uint64_t type, uint64_t tag, const std::string& body) {
        return size_prefixed(big_endian(type, 1) + big_endian(tag, 3) + body);
    };
    ParserReplay replay(make_mux_parser);
    replay.client(message(2, more | 5, "a"));
    replay.client(message(2, 5, "b") + message(2, 6, "c"));
    replay.server(message(0xfe, more | 5, std::string(1, '\0')) + message(0x80, 6, "error"));
    replay.server(message(0xfe, 5, "rest"));
    CHECK(replay.rows == ReplayRows{"2 (Tdispatch failed)", "2 (Tdispatch)"});
    CHECK(replay.times_ns.back() == std::pair<int64_t, int64_t>(1, 4));
    CHECK(replay.discarded == 0);
}

TEST_CASE("mongodb: expressions and validation errors do not reveal a secret field") {
    const auto text = [](const std::string& name, const std::string& value) {
        return '\2' + name + '\0' + little_endian(value.size() + 1, 4) + value + '\0';
    };
    const auto compared = [&](const std::string& field) {
        return std::string("\4$eq\0", 5) +
               bson_of(text("0", "x") + std::string("\0031\0", 3) + bson_of(text("$toLower", field)));
    };
    ParserReplay replay(make_mongodb_parser);
    replay.client(mongo_message(1, 0, bson_of(text("find", "u") + compared("$name") + compared("$password"))));
    replay.server(mongo_message(2, 1, bson_of(text("consideredValue", "x"))));
    CHECK(replay.rows == ReplayRows{R"(find | {"find":"u","$eq":["x",{"$toLower":"$name"}],)"
                                    R"("$eq":["[token]",{"$toLower":"[token]"}]} | ok: 1 | )"
                                    R"({"consideredValue":"[token]"} (find))"});
    for (const std::string& expression : {text("_id", "$api_key"), text("$where", "this.password.startsWith('zzz')")}) {
        replay.client(mongo_message(3, 0, bson_of(text("aggregate", "u") + expression)));
        replay.server(mongo_message(4, 3, bson_of(text("firstBatch", "zzz"))));
        CHECK(replay.rows.back().find("zzz") == std::string::npos);
    }
}

TEST_CASE("amqp: a rejected login or publication counts as a failure") {
    const std::tuple<uint64_t, uint64_t, std::string> cases[] = {
        {10, 50, "connection.close"}, {20, 40, "channel.close"}, {60, 50, "basic.return"}, {60, 120, "basic.nack"}};
    for (const auto& [class_id, method_id, name] : cases) {
        ParserReplay replay(make_amqp_parser);
        replay.server(
            '\1' + big_endian(1, 2) +
            size_prefixed(big_endian(class_id, 2) + big_endian(method_id, 2) + big_endian(403, 2) + big_endian(0, 7)) +
            '\xce');
        replay.close_socket();
        REQUIRE(replay.rows.size() == 1);
        CHECK(replay.rows[0].ends_with("(" + name + " failed)"));
        CHECK(replay.discarded == 0);
    }
}

TEST_CASE("amqp: a nack of several publications counts those that were not confirmed") {
    AmqpConfirms confirms;
    CHECK(confirms.settle(1, 500, true) == 1);  // the channel predates capture
    CHECK(confirms.settle(1, 504, true) == 4);
    confirms.start(1);
    for (const uint64_t tag : {1U, 3U, 9U})
        CHECK(confirms.settle(1, tag, false) == 1);
    CHECK(confirms.settle(1, 6, true) == 4);
    CHECK(confirms.settle(1, 10, true) == 3);
    for (uint64_t tag = 12; tag < 60'000; ++tag)
        (void)confirms.settle(tag % 2 == 0 ? 1 : tag, tag, tag % 2 == 1);
    CHECK(confirms.memory_bytes() < PARSER_BYTES_MAX / 2);

    ParserReplay replay(make_amqp_parser);
    const auto method = [](uint64_t class_id, uint64_t id, const std::string& arguments) {
        return '\1' + big_endian(1, 2) + size_prefixed(big_endian(class_id, 2) + big_endian(id, 2) + arguments) +
               '\xce';
    };
    replay.client(method(85, 10, "\1"));
    replay.server(method(60, 80, big_endian(2, 8) + '\1') + method(60, 120, big_endian(7, 8) + '\1'));
    CHECK(replay.rows.back().ends_with("(basic.nack failed) x5"));
}

TEST_CASE("nats: a request without responders, or one that JetStream rejects, counts as a failure") {
    ParserReplay replay(make_nats_parser);
    const std::string ack = R"({"error":{"code":503,"err_code":10077},"stream":"a","seq":0})";
    replay.server("HMSG i 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\nHMSG i 1 16 16\r\nNATS/1.0 404\r\n\r\n\r\n");
    replay.server(fmt::format("MSG i 1 {}\r\n{}\r\n", ack.size(), ack));
    CHECK(replay.rows.at(0).ends_with("(NO_RESPONDERS failed)"));
    CHECK_FALSE(replay.rows.at(1).ends_with("failed)"));
    CHECK(replay.rows.at(2).ends_with("(JETSTREAM_ERROR failed)"));
}

TEST_CASE("nats: a gap in one direction costs only its own messages") {
    ParserReplay replay(make_nats_parser);
    replay.client("PUB a 1\r\nx\r\n", 2'000'000);
    replay.server("MSG a 1 5\r\nxx");
    replay.client("of a payload\r\nMSG a 1 0\r\nPUB b 1\r\ny\r\n");
    replay.server("xxx\r\n");
    CHECK(replay.rows.size() == 3);
    CHECK(replay.discarded == 1);
}

TEST_CASE("nats: the value of a key with a secret name is redacted") {
    ParserReplay replay(make_nats_parser);
    replay.client("PUB $KV.app.db_password 3\r\nzzz\r\nPUB password.changed 3\r\nann\r\n");
    const std::string headers = "NATS/1.0\r\nNats-Subject: $KV.app.db_password\r\n\r\n";
    replay.server(fmt::format("HMSG inbox 1 {} {}\r\n{}zzz\r\n", headers.size(), headers.size() + 3, headers));
    const std::string stored = R"({"type":"x","message":{"subject":"$KV.app.db.password","seq":1,"data":"zzzz"}})";
    replay.server(fmt::format("MSG inbox 1 {}\r\n{}\r\n", stored.size(), stored));
    REQUIRE(replay.rows.size() == 4);
    CHECK(replay.rows[1].find("ann") != std::string::npos);
    for (const std::string& row : replay.rows)
        CHECK(row.find("zzz") == std::string::npos);
}

TEST_CASE("nats: a rejected operation counts as one failure, with and without verbose mode") {
    for (const std::string verbose : {"true", "false"}) {
        for (const std::string operation : {"PUB a 0\r\n\r\n", "SUB a 1\r\n"}) {
            ParserReplay replay(make_nats_parser);
            replay.client("CONNECT {\"verbose\":" + verbose + "}\r\n" + operation);
            if (verbose == "true") replay.server("+OK\r\n");
            replay.server("-ERR 'Permissions Violation'\r\n");
            CHECK(std::ranges::count_if(replay.rows, [](const std::string& row) {
                      return row.ends_with("(PUB failed)") || row.ends_with("(-ERR failed)");
                  }) == 1);
        }
    }
}

TEST_CASE("kafka: a failed CreateTopics is a failure, and an undecoded response has an unknown status") {
    const std::string response =
        big_endian(0, 4) + big_endian(1, 4) + big_endian(1, 2) + "t" + big_endian(36, 2) + big_endian(0, 2);
    const KafkaBody created = read_kafka_response({19, 4}, FieldReader(response));
    CHECK((created.failed && created.is_complete));
    CHECK_FALSE(read_kafka_response({30, 1}, FieldReader(response)).is_complete);
}

TEST_CASE("mongodb: compressed messages are decoded, with secret paths and the errors of bulkWrite") {
    const auto one = [](const std::string& name) { return '\x10' + name + '\0' + little_endian(1, 4); };
    uint64_t compressor = 0;
    for (const codec::Coding coding : {codec::Coding::snappy, codec::Coding::deflate, codec::Coding::zstd}) {
        ++compressor;
        const auto message = [&](uint64_t response_to, const std::string& elements) {
            const std::string plain = little_endian(0, 5) + bson_of(elements);
            const std::string packed = codec::compress(coding, plain);
            return little_endian(25 + packed.size(), 4) + little_endian(1, 4) + little_endian(response_to, 4) +
                   little_endian(2012, 4) + little_endian(2013, 4) + little_endian(plain.size(), 4) +
                   little_endian(compressor, 1) + packed;
        };
        ParserReplay replay(make_mongodb_parser);
        replay.client(message(0, one("bulkWrite") + one("credentials.aws") + one("a.b")));
        replay.server(message(1, one("nErrors") + one("ok")));
        CHECK(replay.rows == ReplayRows{R"(bulkWrite | {"bulkWrite":1,"credentials.aws":"[token]","a.b":1} | ok: 1 | )"
                                        R"({"nErrors":1,"ok":1} (bulkWrite failed))"});
    }
}

TEST_CASE("the database parsers know the secret names of JSON, also in the plural") {
    for (const char* name :
         {"cvv", "card_cvc", "otp", "jwt", "cookie", "credential", "tokens", "api_keys", "passcode", "pass"})
        CHECK(is_secret_name(name));
    for (const char* name : {"total_tokens", "keys", "address", "VALUES"})
        CHECK_FALSE(is_secret_name(name));
}

TEST_CASE("kafka: an error beyond the JSON limit is a failure, and a routine retry is none") {
    const auto response = [](uint64_t last_code) {
        const std::string bytes = big_endian(1, 8) + big_endian(1, 2) + "t" + big_endian(1'000, 4) +
                                  std::string(5'998, '\0') + big_endian(last_code, 2);
        return read_kafka_response({24, 0}, FieldReader(bytes));
    };
    CHECK(response(90).failed);
    CHECK(JsonView::parse(response(90).json).value().bool_or("truncated", false));
    CHECK_FALSE(response(51).failed);
}

TEST_CASE("kafka: a broker's disconnect at the first request after ApiVersions is a failure") {
    for (const Sender side : {Sender::client, Sender::server}) {
        ParserReplay replay(make_kafka_parser);
        replay.client(size_prefixed(kafka_header(18, 0, 1)));
        replay.server(size_prefixed(big_endian(1, 4) + big_endian(0, 2)));
        replay.client(size_prefixed(kafka_header(3, 0, 2) + big_endian(0, 4)));
        replay.close_socket(side);
        CHECK(replay.rows.back().ends_with("(Metadata failed)") == (side == Sender::server));
    }
}

TEST_CASE("mongodb: a large compressed request fails at a disconnect only if it expects a reply") {
    for (const codec::Coding coding : {codec::Coding::snappy, codec::Coding::deflate})
        for (const uint64_t flags : {0U, 2U}) {
            const std::string packed = codec::compress(coding, little_endian(flags, 4) + std::string(200'000, 'x'));
            ParserReplay replay(make_mongodb_parser);
            replay.client(little_endian(25 + packed.size(), 4) + little_endian(1, 8) + little_endian(2012, 4) +
                          little_endian(2013, 4) + little_endian(200'004, 4) +
                          (coding == codec::Coding::snappy ? "\1" : "\2") + packed);
            CHECK(replay.rows.empty() == (flags == 0));
            replay.close_socket();
            CHECK(replay.rows.at(0).ends_with("failed)") == (flags == 0));
        }
}

TEST_CASE("mongodb: large compressed requests without a reply have not failed") {
    ParserReplay replay(make_mongodb_parser);
    for (const uint64_t id : {1U, 2U})
        replay.client(little_endian(20'016, 4) + little_endian(id, 8) + little_endian(2012, 4), 20'000);
    replay.close_socket();
    REQUIRE(replay.rows.size() == 2);
    CHECK((replay.rows[0].ends_with("(OTHER)") && replay.rows[1].ends_with("(OTHER)")));
}

TEST_CASE("amqp: a gap leaves the other direction intact, and parsing resumes at the next method") {
    const std::string ack =
        '\1' + big_endian(1, 2) + size_prefixed(big_endian(60, 2) + big_endian(80, 2) + std::string(9, '\0')) + '\xce';
    ParserReplay replay(make_amqp_parser);
    replay.server(ack, 1 << 20);
    replay.client(ack);
    CHECK(replay.rows.size() == 2);
    replay.server("\1 the rest of a body\xce" + ack, 100);
    replay.server(ack.substr(0, 7));
    replay.server(ack.substr(7));
    CHECK(replay.rows.size() == 4);
    CHECK(replay.discarded == 2);
}

TEST_CASE("amqp: only the first body frame of a message has text, also on interleaved channels") {
    const auto frame = [](char type, uint64_t channel, const std::string& payload) {
        return type + big_endian(channel, 2) + size_prefixed(payload) + '\xce';
    };
    const std::string header = big_endian(60, 2) + big_endian(0, 2) + big_endian(7, 8) + big_endian(0, 2);
    ParserReplay replay(make_amqp_parser);
    replay.client(frame(2, 1, header) + frame(2, 2, header) + frame(3, 1, "pwd=") + frame(3, 2, "a whole") +
                  frame(3, 1, "zzz"));
    CHECK(replay.rows.at(2).find("pwd=...") != std::string::npos);
    CHECK(replay.rows.at(3).find(R"("a whole")") != std::string::npos);
    CHECK(replay.rows.at(4).find(R"({"size":3})") != std::string::npos);
}

TEST_CASE("the secret headers of HTTP are redacted in NATS and AMQP") {
    const std::string headers = "NATS/1.0\r\nX-Shop-Key: zzz\r\nX-Routing-Key: ann\r\n\r\n";
    ParserReplay nats(make_nats_parser);
    nats.client(fmt::format("HPUB a {0} {0}\r\n{1}\r\n", headers.size(), headers));
    ParserReplay amqp(make_amqp_parser);
    const std::string fields = "\12X-Shop-KeyS" + size_prefixed("zzz") + "\15X-Routing-KeyS" + size_prefixed("ann");
    amqp.client(
        '\2' + big_endian(1, 2) +
        size_prefixed(big_endian(60, 2) + std::string(10, '\0') + big_endian(0x2000, 2) + size_prefixed(fields)) +
        '\xce');
    for (const std::string& row : {nats.rows.at(0), amqp.rows.at(0)})
        CHECK_MESSAGE((row.find("zzz") == row.npos && row.find("ann") != row.npos), row);
}

TEST_CASE("kafka: a broker's heartbeat has a known status") {
    for (const uint64_t code : {0U, 77U}) {
        const std::string response = big_endian(0, 5) + big_endian(code, 2) + big_endian(0, 4);
        const KafkaBody body = read_kafka_response({63, 1}, FieldReader(response));
        CHECK((body.is_complete && body.failed == (code != 0)));
    }
}

}  // namespace
}  // namespace belfry::capture
