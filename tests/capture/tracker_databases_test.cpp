#include "support/parser_replay.h"
#include "support/tracker_rig.h"

#include <doctest/doctest.h>

using namespace belfry;
using table::TableId;

TEST_CASE("tracker: database and messaging traffic is inferred and redacted, on both sides and from single bytes") {
    const std::pair<std::string, TableId> recordings[] = {
        {"pgsql_psql", TableId::pgsql_events},        {"mysql_mariadb", TableId::mysql_events},
        {"redis_resp3", TableId::redis_events},       {"kafka_kcat_produce", TableId::kafka_events},
        {"mongodb_pymongo", TableId::mongodb_events}, {"nats_python", TableId::nats_events},
        {"amqp_pika", TableId::amqp_events},          {"cql_v4", TableId::cql_events},
        {"mux_finagle", TableId::mux_events}};
    for (const auto& recording : recordings) {
        const std::string& name = recording.first;
        CAPTURE(name);
        std::vector<tests::Transfer> transfers;
        for (const tests::RecordedChunk& chunk : tests::read_recorded_chunks(name))
            transfers.push_back({chunk.sender, std::string(chunk.bytes)});

        tests::TrackerRig rig;
        rig.play_all(transfers);
        const std::vector<tests::CapturedRow> rows = rig.take(recording.second);
        CHECK_FALSE(rows.empty());
        CHECK(rows.size() == rig.tracker.stats().exchanges);
        for (const tests::CapturedRow& row : rows)
            for (const auto& cell : row)
                CHECK(cell.second.find("hunter2") == std::string::npos);

        rig.next_socket();
        rig.side = capture::Sender::server;
        rig.play_all(std::vector(transfers.begin(), transfers.begin() + 2), 1);
        rig.play_all(std::vector(transfers.begin() + 2, transfers.end()));
        CHECK(rig.take(recording.second).size() == rows.size());
        CHECK(rig.tracker.stats().parser_resets == 0);
    }
}

TEST_CASE("tracker: a database or messaging request fails if its connection closes before the response") {
    for (const std::string name : {"pgsql_psql", "mysql_mariadb", "redis_resp3", "kafka_kcat_produce",
                                   "mongodb_pymongo", "amqp_pika", "cql_v4", "mux_finagle"}) {
        CAPTURE(name);
        const auto chunks = tests::read_recorded_chunks(name);
        // The number of failures that a close after `count` chunks adds.
        const auto failures = [&](size_t count, bool has_drops) {
            tests::TrackerRig rig;
            for (const tests::RecordedChunk& chunk : std::span(chunks).first(count))
                rig.play({chunk.sender, chunk.bytes});
            if (has_drops) rig.last_drop_ns = rig.now_ns + 1;
            rig.requests.clear();
            rig.close();
            return std::ranges::count_if(rig.requests, [](const std::string& one) { return one.ends_with("true"); });
        };
        int64_t total = 0;
        for (size_t count = 1; count < chunks.size(); ++count) {
            total += failures(count, false);
            CHECK(failures(count, true) == 0);
        }
        CHECK(total > 0);
        CHECK(failures(chunks.size(), false) == 0);
    }
}

TEST_CASE("tracker: an unanswered request has a row until the close, unless it is a blocking one") {
    tests::TrackerRig rig;
    rig.play(tests::from_client(std::string("Q\0\0\0\x0dSELECT 1\0", 14)));
    rig.close();
    CHECK(rig.take_text({"req", "resp", "latency"}, TableId::pgsql_events) ==
          "SELECT 1 Connection closed before response 1000");
    rig.next_socket();
    rig.play(tests::from_client("GET a\r\nBLPOP jobs 0\r\n"));
    rig.close();
    CHECK(rig.take_text({"req_cmd", "resp"}, TableId::redis_events) == "GET Connection closed before response");
}

TEST_CASE("tracker: a PROXY protocol header does not hide the request that follows it") {
    const std::string version_2 = std::string("\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c", 16) + std::string(12, '\1');
    for (const std::string& header : {std::string("PROXY TCP4 10.0.0.1 10.0.0.2 1 2\r\n"), version_2}) {
        tests::TrackerRig rig;
        rig.play_all({tests::from_client(header + "GET /a HTTP/1.1\r\n\r\n"),
                      tests::from_server("HTTP/1.1 204 No Content\r\n\r\n")});
        CHECK(rig.take_text({"req_path", "resp_status"}) == "/a 204");
        rig.next_socket();
        rig.play_all({tests::from_client(header + "*2\r\n$3\r\nGET\r\n$1\r\na\r\n"), tests::from_server(":1\r\n")});
        CHECK(rig.take_text({"req_cmd", "resp"}, TableId::redis_events) == "GET 1");
    }
}

TEST_CASE("tracker: the elements and replies of a Redis key with a secret name are redacted") {
    tests::TrackerRig rig;
    rig.play_all({tests::from_client("SADD secrets zzz zzz\r\nSMEMBERS secrets\r\nSET token zzz GET\r\nTTL token\r\n"),
                  tests::from_server(":2\r\n*1\r\n$3\r\nzzz\r\n$3\r\nzzz\r\n:60\r\n")});
    const std::string text = rig.take_text({"req_args", "resp"}, TableId::redis_events);
    CHECK(text.find("zzz") == std::string::npos);
    CHECK(text.ends_with(" 60"));
}

TEST_CASE("tracker: the distinct values of a MongoDB field with a secret name are redacted") {
    const auto text = [](const std::string& name, const std::string& value) {
        return '\2' + name + '\0' + tests::little_endian(value.size() + 1, 4) + value + '\0';
    };
    const auto document = [](const std::string& elements) {
        return tests::little_endian(elements.size() + 5, 4) + elements + '\0';
    };
    const auto message = [&](uint64_t response_to, const std::string& elements) {
        const std::string rest = tests::little_endian(1, 4) + tests::little_endian(response_to, 4) +
                                 tests::little_endian(2013, 4) + std::string(5, '\0') + document(elements);
        return tests::little_endian(rest.size() + 4, 4) + rest;
    };
    tests::TrackerRig rig;
    for (const std::string field : {"name", "user.password"})
        rig.play_all({tests::from_client(message(0, text("distinct", "users") + text("key", field))),
                      tests::from_server(message(1, std::string("\4values\0", 8) + document(text("0", "a"))))});
    CHECK(rig.take_text({"resp_body"}, TableId::mongodb_events) == R"({"values":["a"]}; {"values":"[token]"})");
}

TEST_CASE("tracker: the separately written end of an earlier response does not misalign the next one") {
    using tests::big_endian;
    tests::TrackerRig rig;
    rig.side = capture::Sender::server;
    const auto respond = [&](uint64_t id) {
        rig.play(tests::from_server(big_endian(43, 4) + big_endian(id, 4) + std::string(36, '\0')));
        rig.play(tests::from_server(std::string(3, '\0')));
    };
    respond(1000);
    for (uint64_t id = 1001; id <= 1005; ++id) {
        rig.play(tests::from_client(big_endian(20, 4)));
        rig.play(tests::from_client(big_endian(68, 2) + big_endian(0, 2) + big_endian(id, 4) + big_endian(2, 2) + "c0" +
                                    big_endian(0, 8)));
        respond(id);
    }
    CHECK(rig.take(TableId::kafka_events).size() == 5);
    CHECK(rig.requests == std::vector<std::string>(5, "ConsumerGroupHeartbeat   false"));
}

TEST_CASE(
    "tracker: on a connection that predates capture, Redis replies after a secret one are hidden until it idles") {
    for (const bool is_new : {false, true}) {
        tests::TrackerRig rig;
        if (is_new) rig.signal(capture::SocketEvent::Kind::open);
        const auto get = [&](const std::string& key) {
            rig.play_all({tests::from_client("GET " + key + "\r\n"), tests::from_server("$1\r\nx\r\n")});
            return rig.take_text({"resp"}, TableId::redis_events);
        };
        CHECK(get("color") == "x");
        CHECK(get("db:password") == "[token]");
        CHECK(get("color") == (is_new ? "x" : "[token]"));
        rig.now_ns += 1'000'000'000;
        CHECK(get("color") == "x");
    }
}
