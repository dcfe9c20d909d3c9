#include "capture/tracker.h"
#include "support/golden_file.h"
#include "support/parser_replay.h"

#include <doctest/doctest.h>

#include <sys/socket.h>

#include <random>

namespace belfry::capture {
namespace {

using tests::ParserReplay;
using tests::RecordedChunk;

/// Each name begins with its protocol.
constexpr const char* DATABASE_RECORDINGS[] = {"pgsql_psql",
                                               "pgsql_psycopg",
                                               "pgsql_login_failure",
                                               "mysql_mariadb",
                                               "mysql_connector",
                                               "mysql_metadata_cache",
                                               "mysql_login_failure",
                                               "mysql_oracle",
                                               "redis_cli",
                                               "redis_resp2",
                                               "redis_resp3",
                                               "kafka_kcat_produce",
                                               "kafka_kcat_no_acks",
                                               "kafka_kcat_fetch",
                                               "kafka_python_produce",
                                               "kafka_python_group",
                                               "kafka_python_fetch",
                                               "mongodb_pymongo",
                                               "nats_python",
                                               "nats_verbose",
                                               "amqp_pika",
                                               "cql_v4",
                                               "cql_v5",
                                               "mux_finagle"};

/// The password of all recordings, as text and in hexadecimal.
bool shows_recorded_password(const tests::ReplayRows& rows) {
    return std::ranges::any_of(rows, [](const std::string& row) {
        return row.find("hunt") != std::string::npos || row.find("68756e74") != std::string::npos;
    });
}

const ProtocolSpec& spec_of_recording(std::string_view name) {
    return *std::ranges::find(protocols(), name.substr(0, name.find('_')), &ProtocolSpec::name);
}

/// Feeds each chunk in parts of `part_bytes()` bytes, all with the chunk's index as their time.
template <typename PartBytes>
void replay_in_parts(ParserReplay& replay, const std::vector<RecordedChunk>& chunks, PartBytes part_bytes) {
    int64_t time_ns = 0;
    for (const RecordedChunk& chunk : chunks) {
        ++time_ns;
        for (std::string_view rest = chunk.bytes; !rest.empty();) {
            const std::string_view part = rest.substr(0, part_bytes());
            if (replay.feed(chunk.sender, {part, 0, time_ns}) != Parser::State::parsing) FAIL("the parser stopped");
            rest.remove_prefix(part.size());
        }
    }
    replay.close();
}

void replay_whole(ParserReplay& replay, const std::vector<RecordedChunk>& chunks) {
    replay_in_parts(replay, chunks, [] { return SIZE_MAX; });
}

/// Feeds chunks until the parser stops.
void replay_damaged(ParserReplay& replay, std::span<const RecordedChunk> chunks) {
    for (const RecordedChunk& chunk : chunks)
        if (replay.feed(chunk.sender, {chunk.bytes}) != Parser::State::parsing) return;
}

bool is_definite(Match match) {
    return match == Match::from_client || match == Match::from_server;
}

TEST_CASE("database recordings: the rows are those of the golden files, without the password") {
    for (const std::string name : DATABASE_RECORDINGS) {
        CAPTURE(name);
        ParserReplay replay(spec_of_recording(name).make);
        replay.checks_json = true;
        replay_whole(replay, tests::read_recorded_chunks(name));
        std::string text;
        for (size_t i = 0; i < replay.rows.size(); ++i) {
            const auto [start_ns, end_ns] = replay.times_ns[i];
            text += "chunks " + std::to_string(start_ns) + "-" + std::to_string(end_ns) + ": " + replay.rows[i] + "\n";
        }
        text += "discarded: " + std::to_string(replay.discarded) + "\n";
        CHECK(text == tests::golden_file("capture/" + name + ".txt", text));
        CHECK_FALSE(replay.rows.empty());
        CHECK_FALSE(shows_recorded_password(replay.rows));
    }
}

TEST_CASE("database recordings: the tracker infers protocol and role on both sides, and keeps the cells") {
    struct IgnoredRows : table::RowSink {
        void append(table::TableId /*table*/, std::span<const table::Cell> /*row*/) override {}
    } ignored;
    ParserReplay* tracked = nullptr;
    Role role = Role::unknown;
    const auto on_exchange = [&](const ExchangeSide& side, const Exchange& exchange) {
        CHECK(side.role == role);
        tracked->emit(exchange);
    };
    Tracker tracker({.detail = capture::Detail::values}, ignored, {.on_exchange = on_exchange});
    SocketEvent event{.remote = {.family = AF_INET}};
    for (const std::string name : DATABASE_RECORDINGS) {
        CAPTURE(name);
        const auto chunks = tests::read_recorded_chunks(name);
        ParserReplay direct(spec_of_recording(name).make);
        replay_whole(direct, chunks);
        for (const Sender side : {Sender::client, Sender::server}) {
            ParserReplay rows(spec_of_recording(name).make);
            tracked = &rows;
            role = side == Sender::client ? Role::client : Role::server;
            ++event.socket_id;
            std::array<uint64_t, 2> offsets{};
            for (const RecordedChunk& chunk : chunks) {
                event.sent = chunk.sender == side;
                event.bytes = chunk.bytes;
                event.offset = offsets[event.sent ? 1 : 0];
                offsets[event.sent ? 1 : 0] += chunk.bytes.size();
                tracker.on_event(event);
            }
            tracker.advance(INT64_MAX);
            REQUIRE(rows.rows.size() == direct.rows.size());
            // The general redaction removes the quotes around a value that is redacted already.
            for (size_t i = 0; i < direct.rows.size(); ++i) {
                std::erase(rows.rows[i], '\'');
                std::erase(direct.rows[i], '\'');
                CHECK(rows.rows[i] == direct.rows[i]);
            }
            tracked = nullptr;
        }
    }
}

TEST_CASE("database recordings: the password is shown when redaction is disabled") {
    for (const std::string name : {"pgsql_psql", "pgsql_psycopg", "mysql_connector", "redis_cli", "mongodb_pymongo",
                                   "nats_python", "amqp_pika", "cql_v4"}) {
        CAPTURE(name);
        ParserReplay replay(spec_of_recording(name).make, {.redact = false});
        replay_whole(replay, tests::read_recorded_chunks(name));
        CHECK(shows_recorded_password(replay.rows));
    }
}

TEST_CASE("database recordings: rows and times are the same at every split") {
    std::mt19937 random(1);
    for (const std::string name : DATABASE_RECORDINGS) {
        CAPTURE(name);
        const auto chunks = tests::read_recorded_chunks(name);
        ParserReplay whole(spec_of_recording(name).make);
        replay_whole(whole, chunks);
        for (const size_t part_bytes_max : {1U, 3U, 16U, 100U}) {
            ParserReplay split(spec_of_recording(name).make);
            replay_in_parts(split, chunks, [&] { return 1 + random() % part_bytes_max; });
            CHECK(split.rows == whole.rows);
            CHECK(split.times_ns == whole.times_ns);
        }
    }
}

TEST_CASE("database recordings: a gap, a late start or a small limit reveals no password and breaks no JSON") {
    std::mt19937 random(2);
    for (const std::string name : DATABASE_RECORDINGS) {
        CAPTURE(name);
        const auto chunks = tests::read_recorded_chunks(name);
        const std::span<const RecordedChunk> all = chunks;
        for (size_t at = 0; at < chunks.size(); ++at) {
            CAPTURE(at);
            ParserReplay gap(spec_of_recording(name).make, {.body_bytes_max = random() % 200});
            replay_damaged(gap, all.first(at));
            gap.checks_json = true;
            const std::string_view bytes = chunks[at].bytes;
            const size_t begin = random() % bytes.size();
            const size_t size = 1 + random() % (bytes.size() - begin);
            gap.feed(chunks[at].sender, {bytes.substr(0, begin), size});
            gap.feed(chunks[at].sender, {bytes.substr(begin + size)});
            gap.checks_json = false;
            replay_damaged(gap, all.subspan(at + 1));
            CHECK_FALSE(shows_recorded_password(gap.rows));

            if (!is_definite(spec_of_recording(name).match(bytes, Transport::stream))) continue;
            ParserReplay late(spec_of_recording(name).make);
            replay_damaged(late, all.subspan(at));
            CHECK_FALSE(shows_recorded_password(late.rows));
        }
    }
}

TEST_CASE("database recordings: a connection that began before capture reports its last request") {
    for (const std::string name : {"pgsql_psql", "pgsql_psycopg", "mysql_mariadb", "redis_cli", "kafka_kcat_fetch",
                                   "mongodb_pymongo", "nats_python", "amqp_pika", "cql_v4", "cql_v5", "mux_finagle"}) {
        CAPTURE(name);
        const auto chunks = tests::read_recorded_chunks(name);
        const ProtocolSpec& spec = spec_of_recording(name);
        ParserReplay whole(spec.make);
        replay_whole(whole, chunks);
        size_t at = chunks.size() / 2;
        while (at < chunks.size() && !is_definite(spec.match(chunks[at].bytes, Transport::stream)))
            ++at;
        ParserReplay late(spec.make);
        replay_damaged(late, std::span(chunks).subspan(at));
        REQUIRE_FALSE(late.rows.empty());
        // The last row of a CQL recording refers to a statement that may have been prepared earlier.
        CHECK(late.rows.back().substr(0, 8) == whole.rows.back().substr(0, 8));
        if (spec.protocol != Protocol::cql) CHECK(late.rows.back() == whole.rows.back());
    }
}

TEST_CASE("database recordings: inference recognizes the first bytes, and waits for a part of them") {
    for (const std::string name : DATABASE_RECORDINGS) {
        CAPTURE(name);
        const RecordedChunk first = tests::read_recorded_chunks(name).front();
        const Match expected = first.sender == Sender::client ? Match::from_client : Match::from_server;
        const auto match = spec_of_recording(name).match;
        CHECK(match(first.bytes, Transport::stream) == expected);
        CHECK(match(first.bytes, Transport::datagram) == Match::no);
        for (size_t size = 0; size < first.bytes.size(); ++size) {
            const Match partial = match(std::string_view(first.bytes).substr(0, size), Transport::stream);
            if (partial != Match::need_more && partial != expected) FAIL("rejected at ", size, " bytes");
        }
    }
}

TEST_CASE("database recordings: no chunk matches another protocol or the wrong direction") {
    for (const std::string name : DATABASE_RECORDINGS) {
        for (const RecordedChunk& chunk : tests::read_recorded_chunks(name)) {
            if (chunk.bytes.ends_with("tinit check")) continue;  // a Mux server echoes this message
            const Match own = chunk.sender == Sender::client ? Match::from_client : Match::from_server;
            for (const ProtocolSpec& spec : protocols()) {
                const Match match = spec.match(chunk.bytes, Transport::stream);
                if (is_definite(match) && (&spec != &spec_of_recording(name) || match != own))
                    FAIL_CHECK(name, " matches ", spec.name, ": ", chunk.bytes);
            }
        }
    }
}

TEST_CASE("database protocols: random bytes and other text protocols do not match") {
    std::mt19937 random(3);
    std::vector<std::string> samples = {"GET / HTTP/1.1\r\n\r\n",
                                        "CONNECT example.com:443 HTTP/1.1\r\n",
                                        "SUBSCRIBE sip:a SIP/2.0\r\n",
                                        "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
                                        "get key\r\n",
                                        "SSH-2.0-OpenSSH_9.2\r\n",
                                        "AUTH TLS\r\n",
                                        "+OK POP3 ready\r\n",
                                        "PING\r\n",
                                        std::string(64, '\0')};
    for (int i = 0; i < 3000; ++i) {
        std::string& bytes = samples.emplace_back(64, '\0');
        // Binary protocols are rich in zeros.
        for (char& c : bytes)
            c = i % 2 == 0 && random() % 4 == 0 ? '\0' : static_cast<char>(random());
    }
    for (const ProtocolSpec& spec : protocols()) {
        const auto recorded = [&](const char* name) { return &spec_of_recording(name) == &spec; };
        if (std::ranges::none_of(DATABASE_RECORDINGS, recorded)) continue;
        CAPTURE(spec.name);
        const auto matches = [&](const std::string& bytes) {
            return is_definite(spec.match(bytes, Transport::stream));
        };
        CHECK(std::ranges::count_if(samples, matches) == 0);
    }
}

}  // namespace
}  // namespace belfry::capture
