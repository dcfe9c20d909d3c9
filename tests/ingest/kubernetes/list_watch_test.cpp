#include "ingest/kubernetes/list_watch.h"

#include <doctest/doctest.h>

#include <deque>

using namespace belfry;
using namespace belfry::ingest::kubernetes;

namespace {

std::string item(std::string_view name, int version) {
    return fmt::format(R"({{"metadata":{{"namespace":"n","name":"{}","resourceVersion":"{}"}}}})", name, version);
}

http::FetchResponse page(const std::string& items, std::string_view next = "") {
    return {
        .status = 200,
        .body = fmt::format(R"({{"metadata":{{"resourceVersion":"5","continue":"{}"}},"items":[{}]}})", next, items)};
}

std::string event(std::string_view type, const std::string& object) {
    return fmt::format("{{\"type\":\"{}\",\"object\":{}}}\n", type, object);
}

http::FetchResponse events(std::string lines = "") {
    return {.status = 200, .body = std::move(lines)};
}

struct ScriptedWatch {
    ListWatch cache{Query{.kind = Kind::pod}};
    std::vector<std::string> targets;  // of the last step

    /// A watch gets its body in chunks that do not end with lines.
    Status step(std::deque<http::FetchResponse> responses) {
        targets.clear();
        const auto transport = [&](const http::FetchRequest& request) -> Result<http::FetchResponse> {
            targets.push_back(request.target);
            if (responses.empty()) return make_error(Code::unavailable, "connection refused");
            http::FetchResponse response = std::move(responses.front());
            responses.pop_front();
            for (size_t at = 0; request.receive && response.status == 200 && at < response.body.size(); at += 7)
                if (!request.receive(std::string_view(response.body).substr(at, 7))) break;
            return response;
        };
        return cache.step(transport, 60);
    }

    [[nodiscard]] std::string names() const {
        Objects objects;
        cache.copy_to(objects);
        std::string out;
        for (const auto& [key, object] : objects)
            out += object->name;
        return out;
    }
};

}  // namespace

TEST_CASE("a query encodes its namespace and selectors") {
    CHECK(Query{Kind::pod, "shop", "a=b", "spec.nodeName=n"}.target() ==
          "/api/v1/namespaces/shop/pods?labelSelector=a%3Db&fieldSelector=spec.nodeName%3Dn&");
    CHECK(Query{.kind = Kind::node, .name_space = "shop"}.target() == "/api/v1/nodes?");
}

TEST_CASE("a list follows its pages, and a watch resumes from the last event or bookmark") {
    ScriptedWatch watch;
    CHECK(watch
              .step({page(item("a", 1), "next"), page(item("b", 2)),
                     events(event("ADDED", item("c", 6)) + event("DELETED", item("a", 7)) +
                            event("BOOKMARK", item("", 9)))})
              .ok());
    CHECK(watch.targets.at(1).ends_with("&continue=next"));
    CHECK(watch.targets.at(2).find("resourceVersion=5&") != std::string::npos);
    CHECK(watch.names() == "bc");
    const uint64_t version = watch.cache.state().version;
    CHECK(watch.step({events(event("MODIFIED", item("b", 10)))}).ok());
    CHECK(watch.targets.at(0).find("resourceVersion=9&") != std::string::npos);
    CHECK(watch.cache.state().version == version);  // no field that Belfry uses has changed
}

TEST_CASE("an expired watch lists again and drops what was deleted meanwhile") {
    for (const http::FetchResponse& gone :
         {events(event("ERROR", R"({"code":410})")), http::FetchResponse{.status = 410}}) {
        ScriptedWatch watch;
        CHECK(watch.step({page(item("a", 1)), gone}).ok());
        CHECK(watch.step({page(item("b", 2)), events()}).ok());
        CHECK(watch.names() == "b");
    }
}

TEST_CASE("the objects survive every failure") {
    ScriptedWatch watch;
    CHECK_FALSE(watch.step({page(item("a", 1)), events("not JSON\n")}).ok());
    CHECK_FALSE(watch.step({}).ok());
    CHECK_FALSE(watch.step({{.status = 200, .body = "{}"}}).ok());
    CHECK_FALSE(watch.step({page(item("b", 2), "next"), {.status = 410}}).ok());
    CHECK_FALSE(watch.step({page(item("b", 2), "same"), page("", "same")}).ok());
    CHECK_FALSE(watch.step({{.status = 429, .headers = {{"retry-after", "7"}}}}).ok());
    CHECK(watch.cache.retry_after_ms() == 7'000);
    CHECK_FALSE(watch.step({{.status = 403, .body = R"({"message":"forbidden"})"}}).ok());
    CHECK(watch.cache.state().error == "list pods: HTTP 403: forbidden");
    CHECK(watch.names() == "a");
    CHECK(watch.step({page(""), events()}).ok());
    CHECK(watch.cache.state().error.empty());
    CHECK(watch.names().empty());
}
