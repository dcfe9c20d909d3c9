#include "capture/protocol/fastcgi.h"

#include "support/parser_replay.h"

#include <doctest/doctest.h>

namespace belfry::capture {
namespace {

using tests::big_endian;
using tests::ParserReplay;
using tests::ReplayRows;

enum FastCgiCode : uint8_t { fcgi_begin = 1, fcgi_end = 3, fcgi_params, fcgi_stdin, fcgi_stdout, fcgi_stderr };

std::string fcgi_record(FastCgiCode type, std::string_view content, uint64_t id = 1) {
    const size_t padding = (8 - content.size() % 8) % 8;
    return "\1" + big_endian(type, 1) + big_endian(id, 2) + big_endian(content.size(), 2) +
           big_endian(padding << 8, 2) + std::string(content) + std::string(padding, '\0');
}

std::string fcgi_pair(const std::string& name, const std::string& value) {
    const auto length = [](size_t size) { return size < 128 ? big_endian(size, 1) : big_endian(size | 1U << 31, 4); };
    return length(name.size()) + length(value.size()) + name + value;
}

std::string fcgi_begin_record(uint64_t id = 1) {
    return fcgi_record(fcgi_begin, big_endian(1ULL << 48, 8), id);
}

std::string fcgi_get(const std::string& uri, uint64_t id = 1) {
    return fcgi_begin_record(id) +
           fcgi_record(fcgi_params, fcgi_pair("REQUEST_METHOD", "GET") + fcgi_pair("REQUEST_URI", uri), id) +
           fcgi_record(fcgi_params, "", id) + fcgi_record(fcgi_stdin, "", id);
}

std::string fcgi_response(std::string_view output, uint64_t id = 1, uint64_t protocol_status = 0) {
    return fcgi_record(fcgi_stdout, output, id) + fcgi_record(fcgi_end, big_endian(protocol_status << 24, 8), id);
}

TEST_CASE("fastcgi: only the beginning of a request matches") {
    const std::string request = fcgi_get("/");
    CHECK(match_fastcgi(request, Transport::stream) == Match::from_client);
    CHECK(match_fastcgi(request.substr(0, 15), Transport::stream) == Match::need_more);
    CHECK(match_fastcgi(request, Transport::datagram) == Match::no);
    CHECK(match_fastcgi(fcgi_response("\r\n"), Transport::stream) == Match::no);
    CHECK(ParserReplay(make_fastcgi_parser).client("GET / HTTP/1.1\r\n") == Parser::State::lost);
}

TEST_CASE("fastcgi: a row has the request line and headers but no other parameter, wherever its streams are split") {
    const std::string params = fcgi_pair("DATABASE_URL", std::string(9000, 'z')) + fcgi_pair("REQUEST_METHOD", "POST") +
                               fcgi_pair("SCRIPT_NAME", "/index.php") + fcgi_pair("REQUEST_URI", "/cart?page=2") +
                               fcgi_pair("CONTENT_TYPE", "text/plain") + fcgi_pair("CONTENT_LENGTH", "") +
                               fcgi_pair("HTTP_CONTENT_TYPE", "text/plain") + fcgi_pair("HTTP_USER_AGENT", "curl");
    for (const size_t step : {1U, 7U, 5000U, 12000U}) {
        ParserReplay replay(make_fastcgi_parser);
        const auto records = [&](FastCgiCode type, std::string_view stream) {
            std::string out;
            for (size_t at = 0; at < stream.size(); at += step)
                out += fcgi_record(type, stream.substr(at, step));
            return out + fcgi_record(type, "");
        };
        replay.client(fcgi_begin_record() + records(fcgi_params, params) + records(fcgi_stdin, "item"));
        replay.server(records(fcgi_stderr, "PHP Warning") +
                      records(fcgi_stdout, "Status: 503 Busy\r\nRetry-After: 1\r\n\r\nlater\n") + fcgi_response(""));
        CHECK(replay.rows == ReplayRows{R"(1 | 1 | 0 | {"content-type":"text/plain","user-agent":"curl"} | POST | )"
                                        R"(/cart?page=2 | item | 4 | {"Retry-After":"1"} | 503 | Busy | later)"
                                        "\n | 6 (POST failed)"});
    }
}

TEST_CASE("fastcgi: multiplexed requests, default statuses and rejections") {
    ParserReplay replay(make_fastcgi_parser);
    replay.client(fcgi_get("/a", 1) + fcgi_get("/b", 2) + fcgi_get("/c", 3) + fcgi_get("/d", 4));
    replay.server(fcgi_response("Location: /\n\n", 2) + fcgi_response("\r\nok", 1) + fcgi_response("", 3, 2) +
                  fcgi_response("", 4) + fcgi_response("\r\n", 5));
    CHECK(
        replay.rows ==
        ReplayRows{R"(1 | 1 | 0 | {} | GET | /b |  | 0 | {"Location":"/"} | 302 |  |  | 0 (GET))",
                   "1 | 1 | 0 | {} | GET | /a |  | 0 | {} | 200 |  | ok | 2 (GET)",
                   "1 | 1 | 0 | {} | GET | /c |  | 0 | {} | 0 | FCGI_OVERLOADED |  | 0 (GET failed)",
                   "1 | 1 | 0 | {} | GET | /d |  | 0 | {} | 0 | Request ended without a response |  | 0 (GET failed)"});
    CHECK(replay.discarded == 1);
}

TEST_CASE("fastcgi: without REQUEST_URI, the path is the script's") {
    ParserReplay replay(make_fastcgi_parser);
    replay.client(fcgi_begin_record() +
                  fcgi_record(fcgi_params, fcgi_pair("QUERY_STRING", "full") + fcgi_pair("SCRIPT_NAME", "/status")));
    replay.server(fcgi_response("\r\n"));
    CHECK(replay.rows.at(0).find("| [unknown] | /status?full |") != std::string::npos);
}

TEST_CASE("fastcgi: a large response is counted, and a gap in its head hides the status") {
    ParserReplay replay(make_fastcgi_parser, {.body_bytes_max = 2});
    const std::string large = fcgi_record(fcgi_stdout, "\r\n" + std::string(65'526, 'x'));
    replay.client(fcgi_get("/a"));
    replay.server(large + fcgi_response("y"));
    replay.client(fcgi_get("/b"));
    replay.server(large.substr(0, 8), large.size() - 8);
    replay.server(fcgi_response(""));
    CHECK(replay.rows.at(0).ends_with("| 200 |  | xx | 65527 (GET)"));
    CHECK(replay.rows.at(1).find("| -1 | [unknown] |") != std::string::npos);
}

TEST_CASE("fastcgi: a close fails a request, unless the web server closes after the response has begun") {
    const auto row_at_close = [](Sender side, std::string_view output) {
        ParserReplay replay(make_fastcgi_parser);
        replay.client(fcgi_get("/a"));
        replay.server(fcgi_record(fcgi_stdout, output));
        replay.close_socket(side);
        return replay.rows.at(0);
    };
    CHECK(row_at_close(Sender::client, "").ends_with("| 0 | Connection closed before response |  | 0 (GET failed)"));
    CHECK(row_at_close(Sender::server, "\r\npart").ends_with("(GET failed)"));
    CHECK(row_at_close(Sender::client, "\r\nall").ends_with("| 200 |  | all | 3 (GET)"));
}

TEST_CASE("fastcgi: requests without responses are bounded and counted") {
    ParserReplay replay(make_fastcgi_parser);
    for (uint64_t id = 1; id <= 400; ++id)
        replay.client(fcgi_get(std::string(2000, '/'), id));
    CHECK(replay.discarded > 0);
    replay.close();
    CHECK(replay.discarded == 400);
}

}  // namespace
}  // namespace belfry::capture
