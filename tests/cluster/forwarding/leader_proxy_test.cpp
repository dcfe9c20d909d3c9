#include "cluster/forwarding/leader_proxy.h"

#include "api/deletion_slots.h"
#include "http/deferred.h"
#include "support/cluster_links.h"

#include <doctest/doctest.h>

#include <future>

namespace belfry::cluster {
namespace {

using http::Access;
using tests::eventually;
using tests::LinkedNode;

/// Two nodes, of which the second leads.
struct TwoNodes {
    LinkedNode follower{{.cluster = "c", .node = 1}};
    LinkedNode leader{{.cluster = "c", .node = 2}};
    std::atomic<bool> has_leader = true;
    std::atomic<bool> leads_here = false;  // the first one has taken over
    std::vector<uint64_t> waited_for;
    std::function<void()> on_arrival = [] {};
    std::function<void(const http::Request&)> on_deletion;
    http::Router here;
    http::Router there;
    LeaderProxy from{
        {.clock = system_clock(),
         .links = follower.links(),
         .leader =
             [this] {
                 return LeaderProxy::Leader{.node = leads_here ? 1U : has_leader ? 2U : 0U, .here = leads_here};
             },
         .ends = [] { return std::vector<uint64_t>(); },
         .wait_for = [this](const std::vector<uint64_t>& ends) { waited_for = ends; }}};
    LeaderProxy to{{.clock = system_clock(),
                    .links = leader.links(),
                    .leader =
                        [this] {
                            on_arrival();
                            return LeaderProxy::Leader{.node = 2, .here = has_leader};
                        },
                    .ends =
                        [] {
                            return std::vector<uint64_t>{5, 6};
                        },
                    .wait_for = [](const std::vector<uint64_t>&) {}}};

    TwoNodes() {
        for (auto* router : {&here, &there}) {
            const std::string name = router == &here ? "here" : "there";
            const auto tell = [name](const http::Request& r) {
                return http::json_response(fmt::format("{} {} {}", name, r.identity.user, r.body));
            };
            router->add("POST", "/change/:id", Access::change, tell);
            const auto erase = [this](const http::Request& request) {
                on_deletion(request);
                return http::empty_response();
            };
            router->add("POST", "/tsdb/delete_series", Access::change, erase, {.deletes = "series"});
            router->add("GET", "/read", Access::read, tell);
            router->add("GET", "/rules", Access::read, [name](const http::Request&) {
                http::Response out = http::json_response(name);
                if (name == "there") return out;
                out.status = 503;
                out.set_header(LeaderProxy::NOT_HERE, "1");
                return out;
            });
            router->add("POST", "/lines", Access::ingest, [](const http::Request& r) {
                // counts over all blocks of a body
                std::any& memory = *r.block.memory;
                if (!memory.has_value()) memory = size_t{0};
                memory = std::any_cast<size_t>(memory) + r.body.size();
                return http::json_response(std::to_string(std::any_cast<size_t>(memory)));
            });
            router->add("POST", "/long", Access::ingest, [](const http::Request&) {
                return http::long_response("text/plain",
                                           [n = 0](std::string& out) mutable {
                                               out += std::string(http::BODY_PART_BYTES, 'x');
                                               return Result<bool>(++n < 3);
                                           })
                    .value();
            });
        }
        here.wrap_handlers([this](const http::Route& route) { return from.wrap(route); });
        there.wrap_handlers([this](const http::Route& route) { return to.wrap(route); });
        api::limit_concurrent_deletions(there);
        to.serve_forwarded(there);
        connect();
    }
    void connect() {
        follower.links().set_peers({{2, leader.address()}});
        leader.links().set_peers({{1, follower.address()}});
        REQUIRE(eventually([&] { return follower.is_linked_to(2) && leader.is_linked_to(1); }));
    }
    http::Response ask(std::string_view method, std::string_view path, http::Request request = {}) const {
        http::RouteMatch match = here.find(method, path);
        request.method = method;
        request.path = path;
        request.path_params = std::move(match.path_params);
        return match.route->handler(request);
    }
};

TEST_CASE("a follower passes changes on, answers questions itself, and waits until it sees the change") {
    TwoNodes nodes;
    http::Request request;
    request.identity.user = "ann";
    request.body = "b";
    CHECK(nodes.ask("GET", "/read", request).body == "here ann b");
    CHECK(nodes.waited_for.empty());
    CHECK(nodes.ask("POST", "/change/7", request).body == "there ann b");
    CHECK(nodes.waited_for == std::vector<uint64_t>{5, 6});
    CHECK(nodes.ask("GET", "/rules").body == "there");  // only the leader's engines know
    CHECK(nodes.ask("POST", "/long").body.size() == 3 * http::BODY_PART_BYTES);
    // blocks of one long body meet the same memory over there, and those of another do not
    std::any first;
    std::any second;
    request.block = {.last = false, .memory = &first};
    CHECK(nodes.ask("POST", "/lines", request).body == "1");
    request.block = {.last = false, .memory = &second};
    CHECK(nodes.ask("POST", "/lines", request).body == "1");
    request.block = {.last = true, .lines_before = 1, .memory = &first};
    CHECK(nodes.ask("POST", "/lines", request).body == "2");
}

TEST_CASE("a long body is refused when its leader changes, so that the sender repeats all of it") {
    TwoNodes nodes;
    TwoNodes later;
    std::any memory;
    http::Request first;
    first.body = "a\n";
    first.block = {.last = false, .memory = &memory};
    http::Request second = first;
    second.block = {.last = true, .lines_before = 1, .memory = &memory};
    // another node leads, and has not seen the first block
    CHECK(nodes.ask("POST", "/lines", first).status == 200);
    CHECK(later.ask("POST", "/lines", second).status == 503);
    // this node leads itself from the second block on
    memory.reset();
    CHECK(nodes.ask("POST", "/lines", first).status == 200);
    nodes.leads_here = true;
    CHECK(nodes.ask("POST", "/lines", second).status == 503);
    // it led until then
    memory.reset();
    CHECK(nodes.ask("POST", "/lines", first).status == 200);
    nodes.leads_here = false;
    CHECK(nodes.ask("POST", "/lines", second).status == 503);
}

TEST_CASE("a body of a node that has restarted does not go on with one from before") {
    TwoNodes nodes;
    ForwardedRequest passed{.pattern = "/lines", .upload = 1};
    passed.request.method = "POST";
    passed.request.body = "half an entry";
    passed.request.block.last = false;
    for (int i = 0; i < 2; ++i) {
        const auto answer = nodes.follower.links().call(2, Call::request, encode_request(passed), 5'000);
        CHECK(decode_forwarded_response(answer.value()).value().response.body == "13");
    }
}

TEST_CASE("without a leader the sender is to try again") {
    TwoNodes nodes;
    nodes.has_leader = false;
    const http::Response answer = nodes.ask("POST", "/change/7");
    CHECK(answer.status == 503);
    CHECK(answer.has_header("retry-after"));
    CHECK(nodes.ask("GET", "/read").status == 200);
}

TEST_CASE("a request that was not carried out is deferred during an election or a takeover") {
    TwoNodes nodes;
    const auto is_deferred = [&](std::string_view method, std::string_view path) {
        http::Request request;
        http::Response answer = nodes.ask(method, path);
        return http::take_deferral(answer, request).has_value();
    };
    CHECK(!is_deferred("POST", "/change/7"));
    nodes.has_leader = false;
    CHECK(is_deferred("POST", "/change/7"));
    CHECK(is_deferred("GET", "/rules"));
    CHECK(!is_deferred("POST", "/long"));  // ingestion
    nodes.leads_here = true;
    CHECK(is_deferred("GET", "/rules"));  // the leader's components have not started yet
    CHECK(!is_deferred("POST", "/change/7"));
}

TEST_CASE("a node that leads no more passes nothing in a circle") {
    TwoNodes nodes;
    ForwardedRequest passed{.pattern = "/change/:id"};
    passed.request.method = "POST";
    nodes.has_leader = false;
    const auto answer = nodes.follower.links().call(2, Call::request, encode_request(passed), 5'000);
    CHECK(answer.error().code == Code::try_again);
}

TEST_CASE("what a node does with its own files and logins stays there") {
    const auto goes = [](const char* method, const char* pattern, Access access, http::Placement placement = {}) {
        return runs_at_leader(
            {.method = method, .pattern = pattern, .access = access, .options = {.placement = placement}});
    };
    CHECK(goes("POST", "/api/v1/write", Access::ingest));
    CHECK(goes("DELETE", "/api/v1/belfry/keys/:id", Access::change));
    CHECK(goes("POST", "/identity/v3/auth/tokens", Access::open));
    CHECK(goes("GET", "/api/v1/belfry/cardinality", Access::read,
               http::Placement::leader));  // who writes knows what was refused
    CHECK(!goes("POST", "/api/v1/query", Access::read));
    CHECK(!goes("GET", "/api/v1/belfry/keys", Access::change));
    CHECK(!goes("POST", "/prometheus/api/v1/admin/tsdb/snapshot", Access::change, http::Placement::any_node));
    CHECK(goes("POST", "/prometheus/-/reload", Access::change));  // it alone reads files of rules, targets and routing
    CHECK(goes("POST", "/api/v1/belfry/login", Access::open));
}

/// Blocks the first caller of `pass` until `resume` is set.
struct Pause {
    std::atomic<bool> is_reached = false;
    std::promise<void> resume;

    void pass() {
        if (!is_reached.exchange(true)) resume.get_future().wait();
    }
};

void fail_deletion_at(const Pause& pause, TwoNodes& nodes) {
    auto status = std::async(std::launch::async, [&] { return nodes.ask("POST", "/tsdb/delete_series").status; });
    REQUIRE(eventually([&] { return pause.is_reached.load(); }));
    nodes.leader.links().set_removed({1});
    CHECK(status.get() == 503);
    nodes.leader.links().set_removed({});
    nodes.connect();
}

TEST_CASE("the leader does not start a change that the follower has reported as failed") {
    Pause pause;
    std::atomic<int> deletions = 0;
    {
        TwoNodes nodes;
        nodes.on_arrival = [&] { pause.pass(); };
        nodes.on_deletion = [&](const http::Request&) { ++deletions; };
        fail_deletion_at(pause, nodes);
        CHECK(nodes.ask("POST", "/tsdb/delete_series").status == 204);
        pause.resume.set_value();
    }
    CHECK(deletions == 1);
}

TEST_CASE("the retry of a deletion is deferred until the original has ended, and other tenants do not wait") {
    Pause pause;
    TwoNodes nodes;
    nodes.on_deletion = [&](const http::Request&) { pause.pass(); };
    fail_deletion_at(pause, nodes);
    http::Request retry;
    http::Response deferred = nodes.ask("POST", "/tsdb/delete_series", retry);
    CHECK(http::take_deferral(deferred, retry).has_value());
    http::Request other;
    other.identity.tenant = "other";
    CHECK(nodes.ask("POST", "/tsdb/delete_series", other).status == 204);
    CHECK(nodes.ask("POST", "/tsdb/delete_series", retry).status == 503);
    pause.resume.set_value();
    CHECK(eventually([&] { return nodes.ask("POST", "/tsdb/delete_series", retry).status == 204; }));
}

}  // namespace
}  // namespace belfry::cluster
