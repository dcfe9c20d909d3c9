#include "app/greeting.h"

#include <doctest/doctest.h>

using belfry::app::Greeting;
using belfry::app::to_lines;

namespace {

Greeting first_start() {
    return {.version = "1.2.3",
            .address = "127.0.0.1:2353",
            .data = "/var/lib/belfry",
            .url = "http://127.0.0.1:2353/",
            .link = "http://127.0.0.1:2353/#t=abc",
            .link_validity = "single use, valid for 15m"};
}

}  // namespace

TEST_CASE("a start says where the server listens, how to log in and where its data lies") {
    const auto lines = to_lines(first_start());
    REQUIRE(lines.size() == 2);
    CHECK(lines[0] == "Belfry 1.2.3 listens on 127.0.0.1:2353 (data directory: /var/lib/belfry)");
    CHECK(lines[1] == "  open http://127.0.0.1:2353/#t=abc  (single use, valid for 15m)");
}

TEST_CASE("each port that could not be opened has a line with its reason and key") {
    Greeting greeting = first_start();
    greeting.not_open = {"pid 7 has 4317 (server.default_aliases)", "pid 8 has 8125 (statsd.listen)", "c"};
    const auto lines = to_lines(greeting);
    REQUIRE(lines.size() == 5);
    CHECK(lines[2] == "  could not open a port: pid 7 has 4317 (server.default_aliases)");
    CHECK(lines[4] == "  could not open a port: c");
}

TEST_CASE("a start never says more than five lines") {
    Greeting greeting = first_start();
    greeting.not_open = {"a", "b", "c", "d"};
    const auto lines = to_lines(greeting);
    REQUIRE(lines.size() == 5);
    CHECK(lines[3] == "  could not open a port: b");
    CHECK(lines[4] == "  2 more ports could not be opened: see http://127.0.0.1:2353/status");
}

TEST_CASE("without authentication the link needs no explanation") {
    Greeting greeting = first_start();
    greeting.link = greeting.url;
    greeting.link_validity = "";
    CHECK(to_lines(greeting)[1] == "  open http://127.0.0.1:2353/");
}
