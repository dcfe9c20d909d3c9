// CPU time of the tracker per HTTP request on one side: inference, parsing, redaction and the row, without the table.
#include "base/result.h"
#include "capture/tracker.h"

#include <chrono>
#include <cstdio>

#include <sys/socket.h>

namespace {

using namespace belfry;

struct CountedRows final : table::RowSink {
    void append(table::TableId table, std::span<const table::Cell> /*row*/) override {
        if (table == table::TableId::http_events) ++requests;
    }
    int requests = 0;
};

struct Load {
    const char* name;
    std::string headers;
    std::string body;
    bool keep_alive = true;
    bool redact = true;
};

void measure(const Load& load) {
    constexpr int REQUESTS = 2000;
    constexpr int ROUNDS = 40;
    const std::string request =
        "GET /api/v1/items/1234?page=2 HTTP/1.1\r\nHost: shop.example\r\nUser-Agent: curl/7.88.1\r\n"
        "Accept: */*\r\n" +
        load.headers + "\r\n";
    const std::string response = fmt::format(
        "HTTP/1.1 200 OK\r\nServer: nginx\r\nDate: Sat, 26 Dec 2026 20:00:00 GMT\r\nContent-Type: application/json\r\n"
        "Content-Length: {}\r\n\r\n{}",
        load.body.size(), load.body);
    CountedRows rows;
    capture::Tracker tracker({.detail = capture::Detail::values, .redact = load.redact}, rows,
                             {.on_exchange = [](auto&&...) {}});
    capture::SocketEvent event{.local = {.family = AF_INET}, .remote = {.family = AF_INET, .port = 80}};
    double best_ns = 1e18;
    for (int round = 0; round < ROUNDS; ++round) {
        const auto start = std::chrono::steady_clock::now();
        for (int i = 0; i < REQUESTS; ++i) {
            const uint64_t count = static_cast<uint64_t>(rows.requests);
            event.socket_id = load.keep_alive ? count % 100 : count;
            event.kind = capture::SocketEvent::Kind::data;
            for (const std::string* message : {&request, &response}) {
                event.sent = message == &request;
                event.bytes = *message;
                event.offset = load.keep_alive ? count / 100 * message->size() : 0;
                tracker.on_event(event);
            }
            event.kind = capture::SocketEvent::Kind::close;
            if (!load.keep_alive) tracker.on_event(event);
        }
        const std::chrono::duration<double, std::nano> took = std::chrono::steady_clock::now() - start;
        best_ns = std::min(best_ns, took.count() / REQUESTS);
    }
    INVARIANT(rows.requests == REQUESTS * ROUNDS, "every request becomes a row");
    std::printf("%-44s %8.0f ns/request %6.0f MB/s\n", load.name, best_ns,
                static_cast<double>(request.size() + response.size()) * 1000 / best_ns);
}

}  // namespace

int main() {
    const std::string item = R"({"id":1234,"name":"Garden chair","price":49.9,"created":"2026-12-26T20:00:00Z"})";
    std::string items = "[" + item;
    while (items.size() < 2000)
        items += "," + item;
    items += "]";
    const std::string credentials =
        "Authorization: Bearer abcdefghijklmnopqrstuvwxyz\r\nCookie: session=0123456789\r\n";
    measure({"80-byte JSON body", "", item});
    measure({"80-byte JSON body, redaction off", "", item, true, false});
    measure({"80-byte JSON body, a connection per request", "", item, false});
    measure({"80-byte JSON body, secret headers", credentials, item});
    measure({"2 KB JSON body", "", items});
    measure({"secret in a JSON body", "", R"({"user":"ann@example.org","access_token":"abcdefghijklmnop"})"});
    measure({"secret in a form", "", "user=ann&password=hunter2"});
    return 0;
}
