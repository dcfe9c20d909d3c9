#include "base/hex.h"
#include "capture/metadata_columns.h"
#include "capture/protocol/sql_literals.h"
#include "support/parser_replay.h"
#include "support/tracker_rig.h"

#include <doctest/doctest.h>

#include <random>
#include <set>

using namespace belfry;
using namespace belfry::capture;
using table::TableId;
using tests::big_endian;
using tests::from_client;
using tests::from_server;
using tests::little_endian;
using tests::TrackerRig;

namespace {

using Dialogue = std::vector<tests::Transfer>;
constexpr std::string_view MARKER = "zqj";
const std::string NUL(1, '\0');

/// Conversations with a unique marker in every value position. A marker looks like an ordinary word.
class MarkedTraffic {
  public:
    explicit MarkedTraffic(unsigned seed) : random_(seed) {}

    std::multimap<TableId, Dialogue> all() {
        return {
            {TableId::http_events, http1()},  {TableId::http2_messages, http2()}, {TableId::pgsql_events, pgsql()},
            {TableId::mysql_events, mysql()}, {TableId::redis_events, redis()},   {TableId::mongodb_events, mongodb()},
            {TableId::nats_events, nats()},   {TableId::amqp_events, amqp()},     {TableId::cql_events, cql()},
            {TableId::kafka_events, kafka()}, {TableId::dns_events, dns()},       {TableId::mux_events, mux()},
            {TableId::tls_events, tls()},     {TableId::http_events, fastcgi()}};
    }

  private:
    /// Replaces each `~` with a marker of eight bytes.
    std::string mark(std::string_view text = "~") {
        std::string out;
        for (const char c : text) {
            out += c == '~' ? MARKER : std::string_view(&c, 1);
            for (int index = 0; c == '~' && index < 5; ++index)
                out += static_cast<char>('a' + random_() % 26);
        }
        return out;
    }
    static std::string sized(const std::string& bytes, size_t width) { return big_endian(bytes.size(), width) + bytes; }

    Dialogue http1() {
        return {
            from_client(mark("POST /~/~;~=~/~.json?q=~&~&~=#~ HTTP/1.1\r\nHost: ~:~@shop\r\nX-~: ~\r\nCookie: ~=~\r\n"
                             "Referer: /~\r\nUser-Agent: ~\r\ntraceparent: ~\r\nContent-Type: text/plain; a=~\r\n"
                             "Content-Length: 8\r\n\r\n~")),
            from_server(mark(
                "HTTP/1.1 404 ~\r\nLocation: /~\r\nTransfer-Encoding: chunked\r\n\r\n8\r\n~\r\n0\r\nX: ~\r\n\r\n")),
            from_client(mark("POST http://~:~@shop/~/v1/traces HTTP/1.1\r\nX: ~\r\nContent-Length: 8\r\n\r\n~")),
            from_server(mark("HTTP/1.1 200 ~\r\nContent-Length: 8\r\n\r\n~"))};
    }

    Dialogue http2() {
        const auto frame = [](uint64_t type, uint64_t flags, const std::string& payload) {
            return big_endian(payload.size(), 3) + big_endian(type, 1) + big_endian(flags, 1) + big_endian(1, 4) +
                   payload;
        };
        const auto field = [&](const std::string& name, std::string_view value) {
            return NUL + sized(name, 1) + sized(mark(value), 1);
        };
        const std::string grpc = field("content-type", "application/grpc");
        const auto message = [&] { return frame(0, 0, NUL + sized("\x0a" + sized(mark(), 1), 4)); };
        return {
            from_client("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" +
                        frame(1, 4, "\x83\x86" + field(":path", "/~/~?a=~") + grpc + field("x-user", "~")) + message()),
            from_server(frame(1, 4, "\x88" + grpc) + message() +
                        frame(1, 5, field("grpc-status", "5") + field("grpc-message", "~")))};
    }

    Dialogue fastcgi() {
        const auto record = [](uint64_t type, const std::string& content) {
            return "\1" + big_endian(type, 1) + big_endian(1, 2) + big_endian(content.size() << 16, 4) + content;
        };
        std::string params;
        for (const std::string_view pair : {"REQUEST_METHOD POST", "REQUEST_URI /~/~.php?q=~&~", "QUERY_STRING q=~",
                                            "HTTP_COOKIE ~=~", "HTTP_X_~ ~", "REMOTE_USER ~", "~ ~"}) {
            const std::string name = mark(pair.substr(0, pair.find(' ')));
            const std::string value = mark(pair.substr(pair.find(' ') + 1));
            params += big_endian(name.size(), 1) + big_endian(value.size(), 1) + name + value;
        }
        return {
            from_client(record(1, big_endian(1ULL << 48, 8)) + record(4, params) + record(4, "") + record(5, mark())),
            from_server(record(7, mark()) + record(6, mark("Status: 500 ~\r\nSet-Cookie: ~=~\r\n\r\n~")) +
                        record(3, big_endian(0, 8)))};
    }

    std::string statement() { return mark("SELECT /* ~ */ a FROM t WHERE b = '~''~' AND c IN (0~, X'~') -- ~\n"); }

    Dialogue pgsql() {
        const auto message = [](char type, const std::string& body) {
            return type + big_endian(body.size() + 4, 4) + body;
        };
        const std::string ready = message('Z', "I");
        const std::string error = "VERROR" + NUL + "C23505" + NUL + mark("M~\n~") + NUL + mark("D~") + NUL + NUL;
        const std::string columns = big_endian(1, 2) + mark() + std::string(19, '\0');
        Dialogue out = {from_client(message(0, big_endian(3 << 16, 4) + "user" + NUL + mark() + NUL + NUL).substr(1)),
                        from_server(message('E', error))};
        out.push_back(from_server(ready));
        for (const std::string& sql :
             {statement(), mark("SELECT $x$~$x$, E'\\'~' /* /* */ ~ */"), mark("SELECT 'O'~ ~' ~"),
              mark("SET a = ~, \"~\""), mark("ALTER USER a PASSWORD ~"), mark("SELECT '~' ~, '~"),
              mark("SELECT '~" + std::string(5000, 'a') + "~'")}) {
            out.push_back(from_client(message('Q', sql + NUL)));
            out.push_back(from_server(message('T', columns) + message('D', big_endian(1, 2) + sized(mark("~\n~"), 4)) +
                                      message('C', "SELECT 1" + NUL) + ready));
        }
        out.push_back(
            from_client(message('P', NUL + mark("SELECT $1, '] params=[~'") + std::string(3, '\0')) +
                        message('B', std::string(4, '\0') + big_endian(1, 2) + sized(mark(), 4) + big_endian(0, 2)) +
                        message('E', std::string(5, '\0')) + message('S', "")));
        out.push_back(from_server(message('1', "") + message('2', "") + message('E', error) + ready));
        return out;
    }

    Dialogue mysql() {
        const auto packet = [](uint64_t sequence, const std::string& body) {
            return little_endian(body.size(), 3) + big_endian(sequence, 1) + body;
        };
        const auto error = [&] { return from_server(packet(1, "\xff" + little_endian(1062, 2) + mark("#23000~: ~"))); };
        const std::string one = little_endian(1, 4);
        return {from_client(packet(0, "\3" + statement() + mark(" AND d = \"~\" AND e = '\\'~' # ~"))),
                error(),
                from_client(packet(0, "\x16SELECT ?")),
                from_server(packet(1, NUL + one + little_endian(0, 2) + little_endian(1, 2) + std::string(3, '\0')) +
                            packet(2, "\3def")),
                from_client(packet(0, "\x17" + one + NUL + one + NUL + "\1\xfd" + NUL + sized(mark(), 1))),
                error(),
                from_client(packet(0, "\x11" + mark() + NUL + mark())),
                error()};
    }

    Dialogue redis() {
        return {from_client(mark("*3\r\n$3\r\nSET\r\n$8\r\n~\r\n$8\r\n~\r\n")),
                from_server(mark("+~\r\n")),
                from_client(mark("GET ~\r\n")),
                from_server(mark("$8\r\n~\r\n")),
                from_client(mark("HGETALL ~\r\n")),
                from_server(mark("*2\r\n$8\r\n~\r\n$8\r\n~\r\n")),
                from_client(mark("~ ~\r\n")),
                from_server(mark("-ERR ~\r\n")),
                from_client(mark("CONFIG ~ ~\r\n")),
                from_server(mark("-~ ~\r\n")),
                from_server(mark("*3\r\n$7\r\nmessage\r\n$8\r\n~\r\n$8\r\n~\r\n"))};
    }

    Dialogue mongodb() {
        const auto document = [](const std::string& elements) {
            return little_endian(elements.size() + 5, 4) + elements + NUL;
        };
        const auto text = [&](const std::string& name, const std::string& value) {
            return "\2" + name + NUL + little_endian(value.size() + 1, 4) + value + NUL;
        };
        const auto nested = [&](const std::string& name, const std::string& elements) {
            return "\3" + name + NUL + document(elements);
        };
        const auto message = [&](uint64_t response_to, const std::string& elements) {
            return little_endian(document(elements).size() + 21, 4) + little_endian(7, 4) +
                   little_endian(response_to, 4) + little_endian(2013, 4) + std::string(5, '\0') + document(elements);
        };
        return {from_client(message(0, text("findAndModify", "users") +
                                           nested("update", text("find", mark()) + text(mark(), mark())) +
                                           text("comment", mark()))),
                from_server(message(
                    7, text("errmsg", mark()) + nested("writeErrors", nested("keyValue", text("codeName", mark()))))),
                from_client(message(0, text("createUser", mark()))), from_server(message(7, text("codeName", mark())))};
    }

    Dialogue nats() {
        return {from_client(mark("CONNECT {\"verbose\":false,\"user\":\"~\",\"~\":\"~\"}\r\nPUB ~.~ ~ 8\r\n~\r\n"
                                 "HPUB ~ 25 33\r\nNATS/1.0\r\nA: ~\r\n\r\n~\r\nSUB ~ 1\r\n")),
                from_server(mark("MSG ~ 1 ~ 8\r\n~\r\n-ERR '~'\r\n"))};
    }

    Dialogue amqp() {
        const auto frame = [](uint64_t type, const std::string& payload) {
            return big_endian(type, 1) + big_endian(1, 2) + sized(payload, 4) + "\xce";
        };
        const std::string headers = sized(sized("queue", 1) + "S" + sized(mark(), 4), 4);
        return {from_client(frame(1, big_endian(60, 2) + big_endian(40, 2) + big_endian(0, 2) + sized("orders", 1) +
                                         sized(mark("~.~"), 1) + NUL) +
                            frame(2, big_endian(60, 2) + big_endian(0, 2) + big_endian(8, 8) + big_endian(0x2400, 2) +
                                         headers + sized(mark(), 1)) +
                            frame(3, mark())),
                from_server(frame(1, big_endian(20, 2) + big_endian(40, 2) + big_endian(404, 2) + sized(mark(), 1) +
                                         big_endian(0, 4)))};
    }

    Dialogue cql() {
        const auto envelope = [](uint64_t version, uint64_t opcode, const std::string& body) {
            return big_endian(version, 1) + big_endian(1, 3) + big_endian(opcode, 1) + sized(body, 4);
        };
        const auto values = [&] { return big_endian(1, 2) + sized(mark(), 4); };
        const std::string rows = big_endian(2, 4) + big_endian(1, 4) + big_endian(1, 4) + sized("k", 2) +
                                 sized("t", 2) + sized(mark(), 2) + big_endian(13, 2) + big_endian(1, 4) +
                                 sized(mark(), 4);
        return {from_client(envelope(4, 7, sized(statement(), 4) + big_endian(1, 2) + "\1" + values())),
                from_server(envelope(0x84, 8, rows)),
                from_client(envelope(4, 13, NUL + big_endian(1, 2) + NUL + sized(statement(), 4) + values())),
                from_server(envelope(0x84, 0, big_endian(0x2200, 4) + sized(mark(), 2)))};
    }

    Dialogue kafka() {
        const std::string partition = big_endian(1, 4) + sized("orders", 2) + big_endian(1, 4) + big_endian(0, 4);
        return {from_client(sized(big_endian(8, 4) + big_endian(5, 4) + sized("app", 2) + sized(mark(), 2) +
                                      big_endian(1, 2) + big_endian(0, 4) + partition + sized(mark(), 4),
                                  4)),
                from_server(sized(big_endian(5, 4) + partition + big_endian(87, 2) + std::string(28, '\0') +
                                      sized(mark(), 2) + big_endian(0, 4),
                                  4))};
    }

    Dialogue dns() {
        const std::string question = sized("shop", 1) + NUL + big_endian(0x00100001, 4);  // TXT
        return {from_client(sized(big_endian(0x12340100, 4) + big_endian(1ULL << 48, 8) + question, 2)),
                from_server(sized(big_endian(0x12348180, 4) + big_endian(0x00010001ULL << 32, 8) + question + question +
                                      big_endian(60, 4) + sized(sized(mark(), 1), 2),
                                  2))};
    }

    Dialogue mux() {
        return {
            from_client(sized(
                "\2" + big_endian(2, 3) + big_endian(1, 2) + sized("com.shop.User", 2) + sized(mark(), 2) + mark(), 4)),
            from_server(sized("\xfe" + big_endian(2, 3) + NUL + mark(), 4))};
    }

    Dialogue tls() {
        const std::string hello = "\3\3" + mark("~~~~") + sized(mark(), 1) + sized("\x13\1", 2) + sized(NUL, 1) +
                                  sized(big_endian(35, 2) + sized(mark(), 2), 2);  // a session ticket
        return {from_client("\x16\3\1" + sized("\1" + sized(hello, 3), 2)),
                from_server("\x15\3\3" + sized("\2\x28", 2))};
    }

    std::mt19937 random_;
};

/// All rows and labels as text, in lower case.
std::string stored_text(
    const CaptureConfig& config, TableId table, const Dialogue& dialogue, size_t piece_bytes, Sender side) {
    TrackerRig rig(config);
    rig.side = side;
    rig.play_all(dialogue, piece_bytes);
    rig.close();
    std::string out;
    for (const table::Schema& schema : table::schemas()) {
        const auto rows = rig.take(schema.id);
        if (schema.id == table) REQUIRE_MESSAGE(!rows.empty(), schema.name);
        for (const tests::CapturedRow& row : rows)
            for (const auto& [name, cell] : row)
                out += cell + " | ";
    }
    for (const std::string& labels : rig.requests)
        out += labels + " | ";
    std::ranges::transform(out, out.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return out;
}

bool has_marker(const std::string& text) {
    return text.find(MARKER) != text.npos || text.find(hex_encode(MARKER)) != text.npos;
}

void http_call(TrackerRig& rig, std::string_view path, int status = 200) {
    rig.play_all(
        {from_client(fmt::format("POST {} HTTP/1.1\r\nHost: shop\r\nCookie: a=b\r\nContent-Length: 2\r\n\r\nhi", path)),
         from_server(fmt::format("HTTP/1.1 {} OK\r\nContent-Length: 0\r\n\r\n", status))});
}

}  // namespace

TEST_CASE("metadata mode stores no marker from any value position of any protocol") {
    // A rule that never matches makes the parsers copy everything, which leaves the allowlist as the only defense.
    const CaptureConfig configs[] = {{.detail = Detail::metadata},
                                     {.detail = Detail::metadata, .value_rules = {{.status = "999"}}},
                                     {.detail = Detail::metadata, .value_rules = {{.status = "999"}}, .redact = false}};
    for (unsigned seed = 0; seed < 2; ++seed) {
        const auto dialogues = MarkedTraffic(seed).all();
        for (const table::Schema& schema : table::schemas())
            if (schema.id < TableId::conn_stats) REQUIRE(dialogues.contains(schema.id));
        for (const auto& [table, dialogue] : dialogues) {
            const Sender side = seed == 0 ? Sender::client : Sender::server;
            const size_t piece_bytes = seed == 0 ? SIZE_MAX : 37;
            const std::string with_values =
                stored_text({.detail = Detail::values, .redact = false}, table, dialogue, piece_bytes, side);
            const bool has_values =
                table != TableId::dns_events && table != TableId::mux_events && table != TableId::tls_events;
            CHECK_MESSAGE(has_marker(with_values) == has_values, with_values);
            for (const CaptureConfig& config : configs) {
                const std::string text = stored_text(config, table, dialogue, piece_bytes, side);
                CHECK_MESSAGE(!has_marker(text), text);
            }
        }
    }
}

TEST_CASE("metadata mode keeps statement shapes, codes and names, whether or not the parser has copied values") {
    const std::pair<TableId, std::string_view> EXPECTED[] = {
        {TableId::http_events, R"({"content-type":"text/plain"})"},
        {TableId::http_events, "/*/*/*?q=*"},
        {TableId::http2_messages, "not_found"},
        {TableId::pgsql_events, "select a from t where b = '?' and c in ('?', '?')"},
        {TableId::pgsql_events, "error 23505 |"},
        {TableId::pgsql_events, "| select 1 |"},
        {TableId::mysql_events, "query=[select ?] params=[]"},
        {TableId::mysql_events, "error 1062 |"},
        {TableId::redis_events, "| -err |"},
        {TableId::mongodb_events, R"({"findandmodify":"users"})"},
        {TableId::nats_events, R"({"subject":"*.*"})"},
        {TableId::amqp_events, R"({"exchange":"orders","routing_key":"*.*"})"},
        {TableId::cql_events, R"([{"query":"select a from t where b = '?')"},
        {TableId::kafka_events, R"("name":"orders","partitions":[{"index":0,"error_code":87)"}};
    const auto dialogues = MarkedTraffic(1).all();
    for (const auto& rules : {std::vector<ValueRule>(), std::vector<ValueRule>{{.status = "999"}}})
        for (const auto& [table, part] : EXPECTED) {
            const std::string text = stored_text({.detail = Detail::metadata, .value_rules = rules}, table,
                                                 dialogues.lower_bound(table)->second, SIZE_MAX, Sender::client);
            CHECK_MESSAGE(text.find(part) != text.npos, text);
        }
    CHECK(without_literals("DELETE FROM t WHERE id = abcdef12-3456-7890-abcd-ef1234567890 AND a = ''", false,
                           model::SqlDialect::cql)
              .text == "DELETE FROM t WHERE id = '?' AND a = '?'");
    CHECK((metadata_reducer(TableId::http_events, "a_new_column") == nullptr));
}

TEST_CASE("a value in the quotes of a name is a literal, and a column named password is not") {
    const auto shape = [](std::string_view sql) { return without_literals(sql, false, model::SqlDialect::pgsql).text; };
    CHECK(shape(R"(SELECT "a" FROM t WHERE b="Ann" OR c <> "x" OR d IN ("a@b.org") OR "t"."e" = "u"."e")") ==
          R"(SELECT "a" FROM t WHERE b='?' OR c <> '?' OR d IN ('?') OR "t"."e" = "u"."e")");
    CHECK(shape("CREATE TABLE t (password text, n int)") == "CREATE TABLE t (password text, n int)");
    CHECK(shape("CREATE TABLE t (n int); ALTER ROLE a PASSWORD kiwi").ends_with("PASSWORD"));
}

TEST_CASE("a missed TLS read does not pair later responses with earlier requests") {
    TrackerRig rig;
    rig.socket.decrypted = true;
    rig.play(from_client("GET /missed HTTP/1.1\r\n\r\n"));
    rig.play_all({from_client("GET /fail HTTP/1.1\r\n\r\n"),
                  from_server("HTTP/1.1 500 No\r\nContent-Length: 0\r\n\r\n"), from_client("GET /ok HTTP/1.1\r\n\r\n"),
                  from_server("HTTP/1.1 204 OK\r\n\r\n")});
    CHECK(rig.take_text({"req_path", "resp_status"}) == "/fail 500; /ok 204");

    rig.next_socket();
    rig.play(from_client("GET /a HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n"));
    rig.play(from_server("HTTP/1.1 204 OK\r\n\r\nHTTP/1.1 304 OK\r\n\r\n"));
    CHECK(rig.take_text({"req_path", "resp_status"}) == "/a 204; /b 304");
}

TEST_CASE("value rules select by service, route and status, and keep the path out of req_path") {
    TrackerRig rig({.detail = Detail::metadata,
                    .value_rules = {{.service = "other"},
                                    {.service = "shop", .environment = "staging"},
                                    {.service = "shop", .route = "/pay/*"},
                                    {.status = "5xx"}},
                    .routes = {"/users/{name}"},
                    .ignored_paths = {"/healthz"}});
    http_call(rig, "/users/ann");
    http_call(rig, "/healthz?full=1", 503);
    http_call(rig, "/users/ann?page=2", 503);
    http_call(rig, "/pay/ann");
    const auto rows = rig.take();
    REQUIRE(rows.size() == 3);
    const auto summary = [&](size_t index) {
        return fmt::format("{} [{}] {}", rows[index].at("req_path"), rows[index].at("req_body"),
                           rows[index].at("metadata_only"));
    };
    CHECK(summary(0) == "/users/{name} [] 1");
    CHECK(summary(1) == "/users/{name}?page=* [hi] 0");
    CHECK(summary(2) == "/*/* [hi] 0");
    CHECK(rows[2].at("req_headers") == R"({":path":"/pay/ann","Host":"shop","Cookie":"[token]","Content-Length":"2"})");
}

TEST_CASE("a recording applies to open connections, but not to a request that began before it") {
    TrackerRig rig({.detail = Detail::metadata});
    rig.play(from_client("GET /token HTTP/1.1\r\n\r\n"));
    rig.recorded_service = "shop";
    rig.now_ns += 1'000'000'000;
    rig.play(from_server("HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi"));
    http_call(rig, "/a");
    rig.recorded_service.clear();
    rig.now_ns += 1'000'000'000;
    http_call(rig, "/a");
    CHECK(rig.take_text({"metadata_only", "req_body", "resp_body"}) == "1  ; 0 hi ; 1  ");
}

TEST_CASE("a recording redacts the parameters of a statement that was prepared before it") {
    const auto message = [](char type, const std::string& body) {
        return type + big_endian(body.size() + 4, 4) + body;
    };
    TrackerRig rig({.detail = Detail::metadata});
    rig.play_all(
        {from_client(message('P', NUL + "UPDATE t SET n = 5, password = $1 WHERE name = $2" + std::string(3, '\0'))),
         from_server(message('1', ""))});
    rig.recorded_service = "shop";
    rig.now_ns += 1'000'000'000;
    for (int round = 0; round < 2; ++round)  // the first execution begins with its preparation
        rig.play_all({from_client(message('B', std::string(4, '\0') + big_endian(2, 2) + big_endian(1, 4) + "x" +
                                                   big_endian(3, 4) + "ann" + big_endian(0, 2)) +
                                  message('E', std::string(5, '\0'))),
                      from_server(message('C', "UPDATE 1" + NUL))});
    CHECK(rig.take(TableId::pgsql_events).back().at("req").ends_with("params=[[token], ann]"));
}

TEST_CASE("a gRPC call whose status is in an unknown HPACK entry has an unknown outcome in both modes") {
    const auto frame = [](uint64_t type, uint64_t flags, const std::string& payload) {
        return big_endian(payload.size(), 3) + big_endian(type, 1) + big_endian(flags, 1) + big_endian(7, 4) + payload;
    };
    for (const Detail detail : {Detail::values, Detail::metadata}) {
        TrackerRig rig({.detail = detail});
        rig.play_all({from_client(frame(1, 4, "\x83\x86\xc1\xc0\xbf\xbe") + frame(0, 1, big_endian(2, 5) + "\x08\x01")),
                      from_server(frame(1, 5, "\x88\xbf\xbe"))});
        CHECK(rig.take_text({"resp_status", "resp_message"}) == "200 [unknown]");
    }
}

TEST_CASE("a response that the server cuts short has failed, unlike one that the client abandons") {
    for (const char* head : {"Content-Length: 1000\r\n\r\nabc", "Transfer-Encoding: chunked\r\n\r\n3\r\nabc\r\n"})
        for (const bool client_closes_first : {false, true}) {
            TrackerRig rig;
            rig.side = Sender::server;
            rig.play_all(
                {from_client("GET / HTTP/1.1\r\n\r\n"), from_server(std::string("HTTP/1.1 200 OK\r\n") + head)});
            rig.socket.error = client_closes_first ? EPIPE : 0;
            rig.close();
            CHECK(rig.take_text({"resp_message"}) ==
                  (client_closes_first ? "OK" : "Connection closed during response"));
            CHECK(rig.failures == (client_closes_first ? 0 : 1));
        }
}

TEST_CASE("an encrypted connection that predates capture is reported as unparsed traffic of a client") {
    TrackerRig rig;
    const std::string record = "\x17\3\3" + big_endian(95, 2) + std::string(95, 'x');
    rig.play_all({from_client(record), from_server(record), from_client(record), from_server(record)});
    rig.tracker.flush(rig.now_ns);
    REQUIRE(rig.unseen.size() == 1);
    CHECK(rig.unseen[0].is_encrypted);
    CHECK(rig.unseen[0].unparsed_bytes == 400);
    CHECK(rig.take_text({"trace_role", "remote_port"}, TableId::conn_stats) == "1 80");
}

TEST_CASE("a connection without requests is not a blind spot of a process whose TLS is traced") {
    TrackerRig rig;
    const std::string record = "\x17\3\3" + big_endian(95, 2) + std::string(95, 'x');
    rig.play_all({from_client(record), from_server(record), from_client(record), from_server(record)});
    rig.next_socket();
    rig.socket.decrypted = true;
    http_call(rig, "/a");
    rig.tracker.flush(rig.now_ns);
    CHECK(rig.unseen.empty());
}
