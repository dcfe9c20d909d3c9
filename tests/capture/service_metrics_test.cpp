#include "capture/service_metrics.h"

#include "capture/stats.h"
#include "support/recording_sink.h"

#include <doctest/doctest.h>

#include <sys/socket.h>

using namespace belfry;
using namespace belfry::capture;

namespace {

constexpr int64_t NOW_MS = 1'700'000'000'000;
constexpr table::Uint128 SHOP = table::make_upid(1, 10, 1);
constexpr table::Uint128 PROXY = table::make_upid(1, 11, 1);
constexpr Endpoint SHOP_PORT{AF_INET, 8080, {127, 0, 0, 1}};
constexpr Endpoint EPHEMERAL{AF_INET, 40'000, {127, 0, 0, 1}};
constexpr Endpoint OUTSIDE{AF_INET, 5432, {192, 0, 2, 1}};

struct Rig {
    tests::RecordingSink sink;
    ServiceMetrics metrics;
    table::Metadata metadata;
    bool remote_traced = true;  // of captured peers

    explicit Rig(bool is_forwarded = false) : metrics("node-a", 3, sink.sink(), NOW_MS - 2'000, is_forwarded) {
        for (const auto& [upid, name] : {std::pair{SHOP, "system/shop"}, std::pair{PROXY, "system/proxy"}})
            metadata.processes[upid] = std::make_shared<table::Process>(
                table::Process{.workload = std::make_shared<table::Workload>(table::Workload{.service_name = name})});
    }
    void serve(std::string_view path, bool failed = false, const Endpoint& client = EPHEMERAL) {
        metrics.observe({SHOP, Role::server, Protocol::http, client, false, 0,
                         client == EPHEMERAL ? PROXY : table::Uint128{}, remote_traced},
                        {.end_ns = 1000, .operation = "GET", .path = path, .failed = failed});
    }
    void call(table::Uint128 upid, const Endpoint& server, Protocol protocol, std::string_view path = "") {
        metrics.observe({upid, Role::client, protocol, server, false, 0, server == SHOP_PORT ? SHOP : table::Uint128{},
                         remote_traced},
                        {.end_ns = 2000, .operation = "GET", .path = path});
    }
    void write(const std::vector<std::string>& instrumented = {}, int64_t now_ms = NOW_MS) {
        metrics.count({.process = [this](auto upid) { return metadata.processes.at(upid); },
                       .host = [](auto) { return std::nullopt; }},
                      now_ms);
        metrics.write(instrumented, now_ms);
    }
    /// The sum of the newest samples of a metric whose series contain all the texts.
    [[nodiscard]] double total(std::string_view metric, std::initializer_list<std::string_view> texts = {}) const {
        double sum = 0;
        for (const auto& row : sink.rows)
            if (row.time_ms == NOW_MS && row.series.starts_with(metric) &&
                std::all_of(texts.begin(), texts.end(),
                            [&](auto text) { return row.series.find(text) != std::string::npos; }))
                sum += row.value;
        return sum;
    }
};

constexpr std::string_view CALLS = "traces_spanmetrics_calls_total";
constexpr std::string_view EDGES = "traces_service_graph_request_total";

}  // namespace

TEST_CASE("a request that is captured on both sides counts once for its service and once on the map") {
    Rig rig;
    rig.call(PROXY, SHOP_PORT, Protocol::http);
    rig.serve("/items/1");
    rig.serve("/items/2", true, OUTSIDE);
    rig.call(SHOP, OUTSIDE, Protocol::pgsql);
    rig.write();
    CHECK(rig.total(CALLS, {R"(service="shop")", R"(span_name="GET /items/*")", R"(capture_node="node-a")"}) == 2);
    CHECK(rig.total(CALLS, {"STATUS_CODE_ERROR"}) == 1);
    CHECK(rig.total(EDGES, {R"(client="proxy")", R"(server="shop")"}) == 1);
    CHECK(rig.total(EDGES, {R"(client="user")", R"(server="shop")"}) == 1);
    CHECK(rig.total(EDGES, {R"(server="192.0.2.1:5432")", R"(connection_type="database")"}) == 1);
    CHECK(rig.total(EDGES) == 3);
    CHECK(rig.total("traces_service_graph_request_server_seconds_sum", {R"(client="proxy")"}) == 1e-6);
    CHECK(rig.total("traces_service_graph_request_client_seconds_sum", {R"(client="proxy")"}) == 2e-6);
}

TEST_CASE("routes past the limit of a service are counted together") {
    Rig rig;
    for (const char* path : {"/a", "/b", "/c", "/d", "/e", "/a"})
        rig.serve(path);
    rig.write();
    CHECK(rig.total(CALLS) == 6);
    CHECK(rig.total(CALLS, {R"(metric_overflow="true")"}) == 2);
}

TEST_CASE("a request answered with 404 or 405 uses a known route but creates none") {
    Rig rig;
    const auto reject = [&](const std::string& path) {
        rig.metrics.observe({SHOP, Role::server, Protocol::http, OUTSIDE},
                            {.operation = "GET", .path = path, .may_lack_route = true});
    };
    rig.serve("/items/1");
    for (int index = 0; index < 300; ++index)
        reject(fmt::format("/x{}", index));
    reject("/items/2");
    rig.serve("/login");
    rig.write();
    CHECK(rig.total(CALLS, {R"(span_name="GET /items/*")"}) == 2);
    CHECK(rig.total(CALLS, {R"(span_name="GET /login")"}) == 1);
    CHECK(rig.total(CALLS, {R"(span_name="GET")"}) == 300);
}

TEST_CASE("routes that a busy service no longer serves make room for new ones") {
    Rig rig;
    for (const char* path : {"/a", "/b", "/c"})
        rig.serve(path);
    rig.write({}, NOW_MS - 700'000);
    rig.serve("/a");
    rig.write({}, NOW_MS - 10'000);
    rig.serve("/new");
    rig.write();
    CHECK(rig.total(CALLS, {R"(span_name="GET /new")"}) == 1);
}

TEST_CASE("a service that sends spans is not counted from captured requests") {
    Rig rig;
    rig.serve("/a", false, OUTSIDE);
    rig.call(SHOP, OUTSIDE, Protocol::pgsql);
    rig.call(PROXY, SHOP_PORT, Protocol::http);
    SUBCASE("known by its name") {
        rig.write({"shop"});
    }
    SUBCASE("known by its export request") {
        rig.metrics.observe({SHOP, Role::client, Protocol::http, OUTSIDE, true}, {.operation = "POST"});
        rig.write({"its name in spans"});
    }
    CHECK(rig.sink.rows.empty());
}

TEST_CASE("a service that exports to another backend is counted, unless that backend may get its metrics too") {
    for (const bool is_forwarded : {false, true}) {
        Rig rig(is_forwarded);
        rig.metrics.observe({SHOP, Role::client, Protocol::http, OUTSIDE, true}, {.operation = "POST"});
        rig.serve("/a", false, OUTSIDE);
        rig.write();
        CHECK(rig.total(CALLS) == (is_forwarded ? 0 : 1));
    }
}

TEST_CASE("a request whose status is unknown is neither a success nor a failure") {
    Rig rig;
    const auto before = capture_unknown_status_requests.value();
    rig.metrics.observe({SHOP, Role::server, Protocol::http2, EPHEMERAL}, {.operation = "GET", .status_unknown = true});
    rig.write();
    CHECK(rig.total(CALLS, {"STATUS_CODE_UNKNOWN"}) == 1);
    CHECK(rig.total(CALLS) == 1);
    CHECK(capture_unknown_status_requests.value() == before + 1);
}

TEST_CASE("HTTP responses are counted by route and status class") {
    Rig rig;
    for (const int status : {200, 401, 429, 0})
        rig.metrics.observe(
            {SHOP, Role::server, Protocol::http, OUTSIDE},
            {.operation = "GET", .path = "/users/ann", .route = "/users/{name}", .http_status = status});
    rig.write();
    CHECK(rig.total("belfry_service_http_responses_total") == 3);
    CHECK(rig.total("belfry_service_http_responses_total", {"GET /users/{name}", R"(status_class="4xx")"}) == 2);
}

TEST_CASE("unparsed traffic is counted once per pair, and adds no calls") {
    Rig rig;
    const UnseenTraffic traffic{.unparsed_bytes = 100, .is_encrypted = true, .gaps = 1};
    rig.metrics.observe_unseen({PROXY, Role::client, Protocol::tls, SHOP_PORT, false, 0, SHOP}, traffic);
    rig.metrics.observe_unseen({SHOP, Role::server, Protocol::tls, EPHEMERAL, false, 0, PROXY}, traffic);
    rig.metrics.observe_unseen({SHOP, Role::client, Protocol::unknown, OUTSIDE}, {.unparsed_bytes = 7});
    rig.write();
    CHECK(rig.total("belfry_service_unparsed_bytes_total", {"proxy", "shop", "encrypted"}) == 100);
    CHECK(rig.total("belfry_service_unparsed_bytes_total", {"192.0.2.1:5432", "unsupported_protocol"}) == 7);
    CHECK(rig.total("belfry_service_capture_gaps_total", {"shop"}) == 1);
    CHECK(rig.total(EDGES) + rig.total(CALLS) == 0);
}

TEST_CASE("a call to a service that sends spans is left to its spans") {
    Rig rig;
    rig.serve("/a");
    rig.write({"shop"}, NOW_MS - 1);
    rig.serve("/a");
    rig.call(PROXY, SHOP_PORT, Protocol::http);
    rig.write({"shop"});
    CHECK(rig.total(EDGES) == 0);
}

TEST_CASE("a local client that is not captured is the user") {
    Rig rig;
    const Endpoint client = {AF_INET, 9, {127, 0, 0, 1}};
    rig.serve("/a", false, client);
    rig.serve("/a", true, client);
    rig.write();
    CHECK(rig.total(EDGES, {"user"}) == 2);
    CHECK(rig.total("traces_service_graph_request_failed_total", {"user"}) == 1);
}

TEST_CASE("a server that is down or hangs has failed calls") {
    Rig rig;
    rig.call(PROXY, SHOP_PORT, Protocol::http);
    rig.call(PROXY, OUTSIDE, Protocol::pgsql);
    for (const Endpoint& server : {SHOP_PORT, OUTSIDE, EPHEMERAL})
        for (const int error : {ECONNREFUSED, ECANCELED})
            rig.metrics.observe_failed_connect({.upid = PROXY, .role = Role::client, .remote = server}, error);
    rig.metrics.observe({PROXY, Role::client, Protocol::http, SHOP_PORT}, {.operation = "GET", .failed = true});
    rig.write();
    CHECK(rig.total("traces_service_graph_request_failed_total", {"shop"}) == 3);
    CHECK(rig.total("traces_service_graph_request_failed_total", {"192.0.2.1:5432"}) == 1);
    CHECK(rig.total(EDGES) == 6);
}

TEST_CASE("a call counts on the side that has its row") {
    Rig rig;
    rig.remote_traced = false;
    SUBCASE("the server") {
        rig.serve("/a");
    }
    SUBCASE("the client") {
        rig.call(PROXY, SHOP_PORT, Protocol::http);
    }
    rig.write();
    CHECK(rig.total(EDGES, {R"(client="proxy")", R"(server="shop")"}) == 1);
    CHECK(rig.total("traces_service_graph_request_server_seconds_count") == 1);
}

TEST_CASE("any number of clients leaves room for a new server") {
    Rig rig;
    for (uint32_t pid = 100; pid < 700; ++pid) {
        const table::Uint128 upid = table::make_upid(1, pid, 1);
        const auto workload =
            std::make_shared<table::Workload>(table::Workload{.service_name = fmt::format("host/job{}", pid)});
        rig.metadata.processes[upid] = std::make_shared<table::Process>(table::Process{.workload = workload});
        rig.call(upid, OUTSIDE, Protocol::http);
    }
    rig.serve("/", false, OUTSIDE);
    rig.write();
    CHECK(rig.total(CALLS) == 1);
    CHECK(rig.total(EDGES) == 601);
}

TEST_CASE("a burst asks for counting before the queue overflows") {
    Rig rig;
    int64_t earlier_ms = NOW_MS - 60'000;
    for (int request = 0; request < 70'000; ++request)
        if (rig.metrics.observe({SHOP, Role::server, Protocol::redis, OUTSIDE}, {.operation = "GET"}))
            rig.write({}, earlier_ms += 5'000);
    rig.write();
    CHECK(rig.total(CALLS) == 70'000);
}

TEST_CASE("the leading zeros of a counter do not reach back to the samples of an earlier process") {
    Rig rig;
    rig.serve("/");
    rig.write();
    CHECK(std::ranges::min(rig.sink.rows, {}, [](const auto& row) { return row.time_ms; }).time_ms == NOW_MS - 2'000);
}

TEST_CASE("one frame that rejects many requests counts all of them, also behind a long queue") {
    Rig rig;
    for (int i = 0; i < 20'000; ++i)
        rig.serve("/a");
    const ExchangeSide side{SHOP, Role::server, Protocol::amqp, OUTSIDE};
    rig.metrics.observe(side, {.operation = "nack", .failed = true, .request_count = 50'000});
    rig.metrics.observe(side, {.operation = "corrupt", .failed = true, .request_count = UINT64_MAX});
    rig.write();
    CHECK(rig.total(CALLS, {"nack"}) == 50'000);
    CHECK(rig.total(CALLS, {"STATUS_CODE_ERROR"}) == 1'000'002);
}

TEST_CASE("a failed TLS handshake is one failed call") {
    Rig rig;
    rig.call(PROXY, SHOP_PORT, Protocol::http);
    for (const bool failed : {false, true}) {
        rig.metrics.observe({PROXY, Role::client, Protocol::tls, SHOP_PORT}, {.failed = failed});
        rig.metrics.observe({SHOP, Role::server, Protocol::tls, EPHEMERAL}, {.failed = failed});
    }
    rig.write();
    CHECK(rig.total("traces_service_graph_request_failed_total", {"shop"}) == 1);
    CHECK(rig.total(EDGES) == 2);
}

TEST_CASE("the first captured requests of a service count only if no spans follow") {
    for (const bool sends_spans : {false, true}) {
        CAPTURE(sends_spans);
        Rig rig;
        rig.serve("/a");
        rig.serve("/a", true);
        rig.metrics.observe({SHOP, Role::server, Protocol::http, OUTSIDE},
                            {.end_ns = 1000, .operation = "GET", .status_unknown = true});
        rig.write({}, NOW_MS - 20'000);
        rig.write({}, NOW_MS - 15'000);
        for (const auto& row : rig.sink.rows)
            if (row.series.starts_with("belfry_service_")) CHECK(row.value == 0);
        rig.write(std::vector<std::string>(sends_spans ? 1 : 0, "shop"), NOW_MS - 10'000);
        rig.call(PROXY, SHOP_PORT, Protocol::http);
        rig.write();
        for (const char* outcome : {"success", "error", "unknown"})
            CHECK(rig.total("belfry_service_requests_total", {outcome}) == (sends_spans ? 0 : 1));
        CHECK(rig.total("belfry_service_untraced_calls_total", {R"(client="proxy")"}) == (sends_spans ? 1 : 0));
    }
}
