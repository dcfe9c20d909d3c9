#include "cluster/links/read_exchange.h"

#include "support/http_fixture.h"

#include <doctest/doctest.h>

#include <future>

namespace belfry::read_exchange_test {
namespace {

using cluster::ReadExchange;

/// Node 1 reads from node 2, which serves pages 0, 1, ... up to the number in the request.
struct TwoExchanges {
    ManualClock clock{0};
    std::function<Status()> no_deadline = [] { return Status(); };
    std::atomic<int> written{0};
    std::atomic<int> dropped_message{-1};  // of node 2, by its number
    std::atomic<int> sent_messages{0};
    std::atomic<bool> is_frozen{false};
    std::promise<Status> served;

    ReadExchange reader{{clock, 1, [this](cluster::NodeId, const std::string& message) {
                             if (!is_frozen) server.receive(1, message);
                         }}};
    ReadExchange server{{clock, 2,
                         [this](cluster::NodeId, const std::string& message) {
                             if (sent_messages++ != dropped_message) reader.receive(2, message);
                         },
                         [this](const ReadExchange::Served& read) {
                             Status sent;
                             while (sent.ok() && written < std::stoi(std::string(read.request)))
                                 if (sent = read.write(std::to_string(written)); sent.ok()) ++written;
                             served.set_value(sent);
                             return sent;
                         }}};

    /// The pages, and the error if there is one. The clock runs meanwhile.
    std::string read_all(std::string_view request) {
        auto result = std::async(std::launch::async, [&] {
            ReadExchange::Read read(reader, 2, request);
            for (std::string out;;) {
                const auto page = read.next(no_deadline);
                if (!page.ok()) return out + "!" + page.error().message;
                if (!*page) return out;
                out += **page;
            }
        });
        while (result.wait_for(std::chrono::milliseconds(30)) != std::future_status::ready)
            if (is_frozen || dropped_message >= 0) clock.advance_ms(250);
        return result.get();
    }
};

TEST_CASE("a remote read delivers its pages in order") {
    CHECK(TwoExchanges().read_all("7") == "0123456");
    CHECK(TwoExchanges().read_all("0").empty());
}

TEST_CASE("a remote read waits for a slow reader, and ends when the reader has gone") {
    TwoExchanges f;
    {
        ReadExchange::Read read(f.reader, 2, "1000000");
        CHECK(read.next(f.no_deadline).value() == "0");
        REQUIRE(tests::eventually([&] { return f.written == 1 + ReadExchange::WINDOW_PAGES; }));
    }
    CHECK_FALSE(f.served.get_future().get().ok());
    CHECK(f.written == 1 + ReadExchange::WINDOW_PAGES);
}

TEST_CASE("the reads of a node that is gone are canceled, and no others") {
    TwoExchanges f;
    ReadExchange::Read read(f.reader, 2, "1000000");
    f.server.cancel_reads_of(3);
    for (int page = 0; page < 5; ++page)
        CHECK(read.next(f.no_deadline).ok());
    f.server.cancel_reads_of(1);
    CHECK_FALSE(f.served.get_future().get().ok());
}

TEST_CASE("a lost message never shortens a remote read") {
    for (int lost = 0; lost < 6; ++lost) {
        TwoExchanges f;
        f.dropped_message = lost;
        const std::string result = f.read_all("3");
        CAPTURE(result);
        CHECK((result == "012" || result.find('!') != std::string::npos));
    }
}

TEST_CASE("a remote read fails when its server is frozen or stopping") {
    TwoExchanges f;
    f.is_frozen = true;
    CHECK(f.read_all("3") == "!its node does not respond");
    f.is_frozen = false;
    f.server.stop();
    CHECK(f.read_all("3") == "!its node is shutting down");
}

}  // namespace
}  // namespace belfry::read_exchange_test
