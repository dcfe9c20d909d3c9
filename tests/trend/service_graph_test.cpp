#include "trend/service_graph.h"

#include "base/bytes.h"
#include "trend/span_maker.h"
#include "trend/stats.h"

#include <doctest/doctest.h>
#include <fmt/ranges.h>

#include <random>

namespace belfry::trend {
namespace {

using belfry::tests::SpanMaker;
using model::SpanKind;
using model::SpanStatus;
using Wanted = SpanMaker::Wanted;

struct Fixture {
    RowBudget rows{.max = 100};
    WindowBudget spans{.max = 1'000};
    ServiceGraph graph{rows, spans};
    SpanMaker maker;

    void put(const Wanted& wanted, int64_t time_ms = 0, bool counting = true) {
        maker.add(wanted);
        graph.add(maker.take(), time_ms, counting);
    }
    /// "client>server type virtual calls/failed", sorted.
    std::string edges() const {
        std::set<std::string> out;
        for (const auto& [key, row] : graph.table().rows()) {
            ByteReader in(key);
            std::vector<std::string> labels;
            for (std::string_view value; !in.done() && in.sized(&value);)
                labels.emplace_back(value);
            out.insert(fmt::format("{}>{}{}{} {}/{}", labels[0], labels[1], labels[2].empty() ? "" : " " + labels[2],
                                   labels[3].empty() ? "" : " " + labels[3], row.cells[EDGE_CALLS],
                                   row.cells[EDGE_FAILED]));
        }
        return fmt::format("{}", fmt::join(out, "; "));
    }
};

const Wanted CLIENT{.service = "web", .kind = SpanKind::client, .duration_ns = 9'000'000, .id = 2, .parent = 1};
const Wanted SERVER{.service = "cart", .kind = SpanKind::server, .duration_ns = 5'000'000, .id = 3, .parent = 2};

}  // namespace

TEST_CASE("a call is counted when its second end comes, whichever that is") {
    for (const bool client_first : {true, false}) {
        Fixture f;
        f.put(client_first ? CLIENT : SERVER);
        CHECK(f.edges().empty());
        f.put(client_first ? SERVER : CLIENT, 50'000);
        CHECK(f.edges() == "web>cart 1/0");
        const Row& row = f.graph.table().rows().begin()->second;
        CHECK(row.cells[EDGE_SERVER] == 5'000'000);
        CHECK(row.cells[EDGE_CLIENT] == 9'000'000);
        f.graph.settle(INT64_MAX, 60'000, true);
        CHECK(f.edges() == "web>cart 1/0");
        CHECK_FALSE(f.graph.waits());
        CHECK(f.spans.used == 0);
    }
}

TEST_CASE("a call failed when either end says so") {
    Fixture f;
    Wanted failed = SERVER;
    failed.status = SpanStatus::error;
    f.put(CLIENT);
    f.put(failed);
    CHECK(f.edges() == "web>cart 1/1");
}

TEST_CASE("client and server may share one id, as Zipkin's do") {
    for (const bool client_first : {true, false}) {
        Fixture f;
        Wanted client = CLIENT;
        client.parent = 0;
        Wanted server = SERVER;
        server.id = client.id;
        server.parent = 0;
        server.shared = true;
        f.put(client_first ? client : server);
        f.put(client_first ? server : client);
        // what the server does has the shared id as its parent
        f.put({.service = "cart", .kind = SpanKind::internal, .id = 7, .parent = client.id});
        f.put({.service = "cart", .kind = SpanKind::client, .id = 8, .parent = client.id});
        CHECK(f.edges() == "web>cart 1/0");
    }
}

TEST_CASE("a gateway that sends only client spans is in the graph, in any order") {
    std::array<Wanted, 3> spans = {Wanted{.service = "app", .kind = SpanKind::client, .id = 1},
                                   Wanted{.service = "gateway", .kind = SpanKind::client, .id = 2, .parent = 1},
                                   Wanted{.service = "cart", .id = 3, .parent = 2}};
    const auto by_id = [](const Wanted& a, const Wanted& b) { return a.id < b.id; };
    do {
        Fixture f;
        for (const Wanted& span : spans)
            f.put(span);
        f.graph.settle(INT64_MAX, 0, true);
        CHECK(f.edges() == "app>gateway 1/0; gateway>cart 1/0");
    } while (std::next_permutation(spans.begin(), spans.end(), by_id));
}

TEST_CASE("a call with a shared ID counts once when the server's children arrive before it") {
    Fixture f;
    f.put(CLIENT);
    f.put({.service = "cart", .kind = SpanKind::internal, .id = 7, .parent = CLIENT.id});
    f.put({.service = "cart", .kind = SpanKind::client, .id = 8, .parent = CLIENT.id});
    f.put({.service = "cart", .id = CLIENT.id, .parent = 1, .shared = true});
    CHECK(f.edges() == "web>cart 1/0");
}

TEST_CASE("a consumer finds its producers by its links, and each message counts once") {
    Fixture f;
    f.put({.service = "orders", .kind = SpanKind::producer, .id = 2});
    f.put({.service = "mail",
           .kind = SpanKind::consumer,
           .trace = 9,
           .id = 5,
           .attributes = {{"messaging.system", "kafka"}},
           .links = {2, 3}});
    f.put({.service = "orders", .kind = SpanKind::producer, .id = 3});
    f.put({.service = "bill", .kind = SpanKind::consumer, .id = 6, .parent = 2, .links = {2}});
    f.graph.settle(INT64_MAX, 0, true);
    CHECK(f.edges() == "orders>bill messaging_system 1/0; orders>mail messaging_system 2/0");
    CHECK(f.spans.used == 0);
}

TEST_CASE("a link beside a parent is a call only if it points to a span that sent a message") {
    const auto edges = [](SpanKind linked, uint64_t parent, bool consumer_first) {
        const Wanted consumer{.service = "mail", .kind = SpanKind::consumer, .id = 5, .parent = parent, .links = {2}};
        Fixture f;
        if (consumer_first) f.put(consumer);
        f.put({.service = "orders", .kind = SpanKind::producer, .id = 3});
        f.put({.service = "web", .kind = linked, .id = 2, .parent = 9});
        if (!consumer_first) f.put(consumer);
        f.graph.settle(INT64_MAX, 0, true);
        return f.edges();
    };
    const std::string by_parent = "orders>mail messaging_system 1/0";
    const std::string by_link = "web>mail messaging_system 1/0";
    for (const bool consumer_first : {true, false}) {
        for (const SpanKind kind : {SpanKind::server, SpanKind::internal, SpanKind::consumer}) {
            CHECK(edges(kind, 3, consumer_first) == by_parent);
            CHECK(edges(kind, 0, consumer_first) == by_link);
        }
        CHECK(edges(SpanKind::producer, 3, consumer_first) == fmt::format("{}; {}", by_parent, by_link));
    }
}

TEST_CASE("a consumer that comes much later is connected to its producer through the queue") {
    const std::vector<std::pair<std::string, std::string>> queue = {{"server.address", "broker-1"},
                                                                    {"messaging.destination.name", "jobs"}};
    Fixture f;
    f.put({.service = "orders", .kind = SpanKind::producer, .id = 2, .attributes = queue});
    f.graph.settle(10'000, 70'000, true);
    f.put({.service = "mail", .kind = SpanKind::consumer, .id = 3, .parent = 2, .attributes = queue}, 80'000);
    f.put({.service = "mail", .kind = SpanKind::consumer, .trace = 8, .attributes = queue, .links = {2}}, 80'000);
    f.put({.service = "mail", .kind = SpanKind::consumer, .trace = 9, .attributes = queue}, 80'000);
    f.graph.settle(INT64_MAX, 150'000, true);
    CHECK(f.edges() == "jobs>mail messaging_system client 3/0; orders>jobs messaging_system server 1/0");
}

TEST_CASE("databases on localhost are named after their system") {
    Fixture f;
    for (const char* system : {"redis", "postgresql"})
        f.put({.kind = SpanKind::client, .attributes = {{"server.address", "localhost"}, {"db.system", system}}});
    CHECK(f.edges() == "shop>postgresql database 1/0; shop>redis database 1/0");
}

TEST_CASE("a database with the name of its calling service is named after its system") {
    for (const char* key : {"db.name", "db.namespace", "server.address", "peer.service"})
        for (const std::string parent : {"shop", "web"}) {
            CAPTURE(key);
            Fixture f;
            f.put({.service = parent, .kind = SpanKind::internal, .id = 2, .parent = 1});
            f.put({.kind = SpanKind::client, .id = 3, .parent = 2, .attributes = {{key, "shop"}, {"db.system", "h2"}}});
            f.graph.settle(INT64_MAX, 60'000, true);
            CHECK(f.edges() == (parent == "shop" ? "shop>h2 database 1/0" : "web>shop 1/0"));
        }
}

TEST_CASE("a database span with the service name of the database is one call with its own status") {
    const Wanted view{.service = "web", .kind = SpanKind::internal, .status = SpanStatus::error, .id = 2, .parent = 1};
    const Wanted query{
        .service = "sqlite", .kind = SpanKind::client, .id = 3, .parent = 2, .attributes = {{"db.system", "sqlite"}}};
    for (const bool view_first : {true, false}) {
        Fixture f;
        f.put(view_first ? view : query);
        f.put(view_first ? query : view);
        f.graph.settle(INT64_MAX, 60'000, true);
        CHECK(f.edges() == "web>sqlite 1/0");
    }
    Fixture alone;  // a service may have the name of its database
    alone.put(query);
    alone.graph.settle(INT64_MAX, 60'000, true);
    CHECK(alone.edges() == "sqlite>sqlite database 1/0");
}

TEST_CASE("one message may have many consumers") {
    Fixture f;
    f.put({.service = "orders", .kind = SpanKind::producer, .id = 2});
    f.put({.service = "mail", .kind = SpanKind::consumer, .id = 3, .parent = 2});
    f.put({.service = "bill", .kind = SpanKind::consumer, .id = 4, .parent = 2});
    f.graph.settle(INT64_MAX, 0, true);
    CHECK(f.edges() == "orders>bill messaging_system 1/0; orders>mail messaging_system 1/0");
}

TEST_CASE("spans without kinds are calls where the service changes") {
    Fixture f;
    f.put({.service = "b", .kind = SpanKind::unspecified, .id = 2, .parent = 1});
    f.put({.service = "b", .kind = SpanKind::unspecified, .id = 3, .parent = 2});
    f.put({.service = "a", .kind = SpanKind::unspecified, .id = 1});
    CHECK(f.edges() == "a>b 1/0");
}

TEST_CASE("users and databases send no spans, and are there at once") {
    Fixture f;
    f.put({.service = "web", .kind = SpanKind::server, .id = 1});
    f.put({.service = "web",
           .kind = SpanKind::client,
           .id = 2,
           .parent = 1,
           .attributes = {{"db.system", "postgresql"}, {"server.address", "db-1"}}});
    f.put({.service = "web",
           .kind = SpanKind::client,
           .id = 3,
           .parent = 1,
           .attributes = {{"db.system.name", "redis"}}});
    CHECK(f.edges() == "user>web virtual_node client 1/0; web>db-1 database 1/0; web>redis database 1/0");
    f.graph.settle(INT64_MAX, 0, true);
    CHECK(f.edges() == "user>web virtual_node client 1/0; web>db-1 database 1/0; web>redis database 1/0");
}

TEST_CASE("a call that nobody answers goes to whom it names, in old names and new ones") {
    for (const char* name :
         {"service.peer.name", "peer.service", "server.address", "net.peer.name", "network.peer.address"}) {
        Fixture f;
        f.put({.service = "web", .kind = SpanKind::internal, .id = CLIENT.parent});
        Wanted call = CLIENT;
        call.attributes = {{"http.method", "GET"}, {name, "pay.example"}};
        f.put(call, 1'000);
        f.graph.settle(1'000, 1'000, true);
        CHECK(f.edges().empty());
        f.graph.settle(1'001, 61'000, true);
        CHECK(f.edges() == "web>pay.example virtual_node server 1/0");
    }
}

TEST_CASE("what stays unpaired is counted and makes no edge") {
    Fixture f;
    const uint64_t clients = trend_unpaired_clients.value();
    const uint64_t servers = trend_unpaired_servers.value();
    f.put(CLIENT);
    f.put({.service = "cart", .kind = SpanKind::server, .id = 30, .parent = 20});
    f.graph.settle(INT64_MAX, 0, true);
    CHECK(f.edges().empty());
    CHECK(trend_unpaired_clients.value() == clients + 1);
    CHECK(trend_unpaired_servers.value() == servers + 1);
}

TEST_CASE("with too many spans waiting the oldest give way") {
    Fixture f;
    f.spans.max = 10;
    const uint64_t early = trend_settled_early.value();
    f.put(CLIENT);
    for (uint64_t i = 0; i < 10; ++i)
        f.put({.id = 100 + i, .parent = 99});
    f.put(SERVER);
    CHECK(f.edges().empty());
    CHECK(trend_settled_early.value() == early + 2);
    CHECK(f.spans.used == 10);
}

TEST_CASE("the names of waiting spans' services are limited by their size") {
    Fixture f;
    f.spans.max = 1'000;
    for (uint64_t i = 0; i < 500; ++i) {
        const std::string service = fmt::format("{:01000}", i);
        f.put({.service = service, .id = 100 + i, .parent = 99});
    }
    CHECK(f.spans.used < 400);
    CHECK(f.spans.used > 300);
}

TEST_CASE("spans that were counted before only wait for others") {
    Fixture f;
    f.put({.service = "web", .kind = SpanKind::server, .id = 1}, 0, false);
    f.put(CLIENT, 0, false);
    CHECK(f.edges().empty());
    f.put(SERVER);
    CHECK(f.edges() == "web>cart 1/0");
}

TEST_CASE("every pair is found in any order, and the window forgets what left it") {
    for (uint64_t seed = 0; seed < 20; ++seed) {
        std::mt19937_64 random(seed);
        Fixture f;
        f.rows.max = 10'000;
        f.spans.max = 100'000;
        std::vector<Wanted> all;
        std::map<std::string, int> wanted;
        for (uint64_t i = 0; i < 300; ++i) {
            const std::string from = "a" + std::to_string(random() % 5);
            const std::string to = "b" + std::to_string(random() % 5);
            const uint64_t trace = random() % 50;
            all.push_back({.service = from, .kind = SpanKind::client, .trace = trace, .id = 2 * i + 2, .parent = 1});
            all.push_back(
                {.service = to, .kind = SpanKind::server, .trace = trace, .id = 2 * i + 3, .parent = 2 * i + 2});
            ++wanted[from + ">" + to];
        }
        std::shuffle(all.begin(), all.end(), random);
        int64_t time_ms = 0;
        for (const Wanted& span : all)
            f.put(span, ++time_ms);
        std::set<std::string> lines;
        for (const auto& [edge, count] : wanted)
            lines.insert(fmt::format("{} {}/0", edge, count));
        CHECK(f.edges() == fmt::format("{}", fmt::join(lines, "; ")));
        f.graph.settle(time_ms - 10, time_ms, true);
        CHECK(f.spans.used == 11);
    }
}

TEST_CASE("nested spans of one service are one call, in any order") {
    using Attributes = std::vector<std::pair<std::string, std::string>>;
    const Attributes host = {{"server.address", "h1"}};
    const Attributes database = {{"server.address", "h1"}, {"db.system", "elasticsearch"}};
    const Attributes queue = {{"messaging.destination.name", "jobs"}};
    const auto span = [](SpanKind kind, uint64_t id, uint64_t parent, Attributes attributes = {},
                         std::vector<uint64_t> links = {}) {
        return Wanted{
            .kind = kind, .id = id, .parent = parent, .attributes = std::move(attributes), .links = std::move(links)};
    };
    const auto sent = [&](uint64_t id) {
        return Wanted{.service = "orders", .kind = SpanKind::producer, .id = id, .attributes = queue};
    };
    const SpanKind client = SpanKind::client;
    const SpanKind consumer = SpanKind::consumer;
    const std::pair<std::vector<Wanted>, std::string> cases[] = {
        {{span(client, 1, 0, host), span(client, 2, 1, host), SERVER}, "shop>cart 1/0"},
        {{span(client, 1, 0, host), span(client, 2, 1, host), span(client, 3, 2, host)},
         "shop>h1 virtual_node server 1/0"},
        {{span(client, 1, 0, host), span(client, 2, 1), span(client, 3, 1)}, "shop>h1 virtual_node server 2/0"},
        {{span(client, 1, 0, database), span(client, 2, 1, host), span(client, 3, 2, host)}, "shop>h1 database 1/0"},
        {{span(client, 1, 0, host), span(client, 2, 1, database)}, "shop>h1 database 1/0"},
        {{span(client, 1, 0, database), span(client, 2, 1, database), span(client, 3, 1, database)},
         "shop>h1 database 2/0"},
        {{span(SpanKind::producer, 1, 0, queue), span(client, 2, 1, host)}, "shop>jobs messaging_system server 1/0"},
        {{span(SpanKind::server, 1, 0), span(SpanKind::server, 2, 1)}, "user>shop virtual_node client 1/0"},
        {{span(consumer, 1, 0, queue), span(consumer, 2, 1, queue)}, "jobs>shop messaging_system client 1/0"},
        {{span(consumer, 1, 0, queue), span(consumer, 2, 1, queue, {8}), sent(8)}, "orders>shop messaging_system 1/0"},
        {{span(consumer, 1, 8, queue), span(consumer, 2, 1, queue, {8}), sent(8)}, "orders>shop messaging_system 1/0"},
        {{span(consumer, 1, 0, queue, {8, 9}), span(consumer, 2, 1, queue, {8}), span(consumer, 3, 1, queue, {9}),
          sent(8), sent(9)},
         "orders>shop messaging_system 2/0"},
    };
    const auto by_id = [](const Wanted& a, const Wanted& b) { return a.id < b.id; };
    for (size_t number = 0; number < std::size(cases); ++number) {
        CAPTURE(number);
        std::vector<Wanted> spans = cases[number].first;
        do {
            for (const bool one_batch : {false, true}) {
                Fixture f;
                for (const Wanted& one : spans)
                    one_batch ? f.maker.add(one) : f.put(one);
                f.graph.add(f.maker.take(), 0, true);
                f.graph.settle(INT64_MAX, 0, true);
                CHECK(f.edges() == cases[number].second);
                CHECK(f.spans.used == 0);
            }
        } while (std::next_permutation(spans.begin(), spans.end(), by_id));
    }
}

TEST_CASE("client spans that are each other's parent do not loop") {
    Fixture f;
    f.put({.kind = SpanKind::client, .id = 2, .parent = 3});
    f.put({.kind = SpanKind::client, .id = 3, .parent = 2});
    f.put({.kind = SpanKind::client, .id = 2, .attributes = {{"db.system", "redis"}}});
    f.graph.settle(INT64_MAX, 0, true);
    CHECK(f.edges() == "shop>redis database 1/0");
}

TEST_CASE("a root span that is its own parent is not called by the server span that shares its ID") {
    for (const bool client_first : {true, false}) {
        Fixture f;
        const Wanted client{.service = "web", .kind = SpanKind::client, .id = 2, .parent = 2};
        const Wanted server{.service = "cart", .kind = SpanKind::server, .id = 2, .parent = 2};
        f.put(client_first ? client : server);
        f.put(client_first ? server : client);
        f.graph.settle(INT64_MAX, 0, true);
        CHECK(f.edges() == "web>cart 1/0");
    }
}

TEST_CASE("a call that reports only its URL goes to the URL's host") {
    for (const char* key : {"url.full", "http.url"})
        for (const auto& [url, edges] : {std::pair{"https://pay.example/v1?a=@b", "web>pay.example"},
                                         {"http://ann:kiwi@pay:8080", "web>pay"},
                                         {"http://[fd00::1]:80/", "web>fd00::1"},
                                         {"/login?next=http://pay", ""}}) {
            Fixture f;
            Wanted call = CLIENT;
            call.attributes = {{key, url}};
            f.put(call);
            f.graph.settle(INT64_MAX, 60'000, true);
            CHECK(f.edges().substr(0, f.edges().find(' ')) == edges);
        }
}

TEST_CASE("calls beyond a service's edge limit still count for that service") {
    Fixture f;
    f.rows.service_max = 1;
    for (uint64_t i = 1; i <= 3; ++i) {
        const std::string name = std::to_string(i);
        f.put({.service = "web", .kind = SpanKind::client, .trace = i, .attributes = {{"db.name", name}}});
        f.put({.service = "cart", .trace = i, .id = 2, .attributes = {{"peer.service", name}}});
    }
    CHECK(f.edges() ==
          "(other)>cart virtual_node client 2/0; 1>cart virtual_node client 1/0; "
          "web>(other) virtual_node server 2/0; web>1 database 1/0");
}

TEST_CASE("server spans with internal spans between them are one call, in any order") {
    const Wanted spans[] = {{.status = SpanStatus::error},
                            {.kind = SpanKind::internal, .id = 2, .parent = 1},
                            {.kind = SpanKind::internal, .id = 3, .parent = 2},
                            {.id = 4, .parent = 3},
                            {.status = SpanStatus::error, .id = 5, .parent = 3}};
    std::array<size_t, std::size(spans)> order = {0, 1, 2, 3, 4};
    do {
        Fixture f;
        for (const size_t i : order)
            f.put(spans[i]);
        REQUIRE(f.graph.corrections().rows().size() == 1);
        const Row& row = f.graph.corrections().rows().begin()->second;
        CHECK(row.cells[WRAPPER_CALLS] == 1);
        CHECK(row.cells[WRAPPER_ERRORS] == 1);
    } while (std::next_permutation(order.begin(), order.end()));
}

TEST_CASE("a service that calls itself through a client span has two calls") {
    Fixture f;
    f.put({});
    f.put({.kind = SpanKind::client, .id = 2, .parent = 1});
    f.put({.kind = SpanKind::internal, .id = 3, .parent = 2});
    f.put({.id = 4, .parent = 3});
    CHECK(f.graph.corrections().rows().empty());
}

}  // namespace belfry::trend
