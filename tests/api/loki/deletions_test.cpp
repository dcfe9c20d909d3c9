#include "api/loki/deletions.h"

#include "base/json.h"
#include "codec/log_deletion_record.h"
#include "support/loop_change_log.h"
#include "support/temp_dir.h"

#include <doctest/doctest.h>

namespace belfry::api {
namespace {

struct Fixture {
    tests::TempDir dir;
    ManualClock clock{1'795'348'800'000};
    std::unique_ptr<catalog::Catalog> catalog =
        std::move(catalog::Catalog::open(dir.file("c.sqlite"), {}, clock)).value();
    tests::LoopChangeLog log{*catalog};
    catalog::Changes changes{log, *catalog, clock};
    std::vector<codec::LogDeletion> erased;
    http::Router router;

    Fixture() {
        add_log_deletion_routes(
            router, {clock, *catalog, changes,
                     [](std::string_view, const model::LogScan& scan) -> Result<std::vector<model::Labels>> {
                         const model::Labels stored{{"app", "a"}, {"env", "prod"}};
                         const auto accepts = [&](const model::Matcher& one) {
                             return one.matches(stored.get(one.name()));
                         };
                         return std::vector<model::Labels>(std::ranges::all_of(scan.streams, accepts) ? 1 : 0, stored);
                     },
                     [this](std::string_view, const codec::LogDeletion& deletion) -> Status {
                         erased.push_back(deletion);
                         return {};
                     }});
    }
    http::Response call(const std::string& method, const std::vector<std::pair<std::string, std::string>>& params) {
        http::Request request;
        request.method = method;
        for (const auto& [name, value] : params)
            request.query.add(name, value);
        return router.find(method, "/loki/api/v1/delete").route->handler(request);
    }
};

}  // namespace

TEST_CASE("lines are deleted by the labels of their source and by time, and deletions are listed") {
    Fixture f;
    CHECK(f.call("POST", {{"query", R"({app="a"})"}, {"start", "1795340000"}, {"end", "1795341000"}}).status == 204);
    REQUIRE(f.erased.size() == 1);
    CHECK(f.erased[0].from_ns == 1'795'340'000'000'000'000);
    CHECK(f.erased[0].to_ns == 1'795'341'000'000'000'001);  // lines at `end` are deleted too
    CHECK(f.erased[0].streams.at(0).to_string() == R"(app="a")");
    const JsonView all = JsonView::parse(f.call("GET", {}).body).value();
    REQUIRE(all.size() == 1);
    CHECK(all.at(0).string_or("query", "") == R"({app="a"})");
    CHECK(all.at(0).string_or("status", "") == "processed");
    CHECK(all.at(0).double_or("start_time", 0) == 1'795'340'000);
    CHECK(all.at(0).double_or("end_time", 0) == 1'795'341'000);
    CHECK(f.call("DELETE", {{"request_id", all.at(0).string_or("request_id", "")}}).status == 400);
    CHECK(f.call("DELETE", {{"request_id", "other"}}).status == 404);
}

TEST_CASE("a misspelled label deletes nothing") {
    Fixture f;
    const auto status = [&](const char* query) { return f.call("POST", {{"query", query}, {"start", "1"}}).status; };
    for (const char* query : {R"({evn!="prod"})", R"({env=~".*"})", R"({app="a", evn!="prod"})", R"({app="a", evn=""})",
                              R"({app="a", env!="production"})"})
        CHECK_MESSAGE(status(query) == 400, query);
    CHECK(f.erased.empty());
    for (const char* query : {R"({app="a", env!="prod"})", R"({app=~".+"})", R"({app="gone", env!="prod"})"})
        CHECK_MESSAGE(status(query) == 204, query);
}

TEST_CASE("the line filters of a deletion select the lines that a query would, also after decoding its record") {
    const std::pair<std::string, std::string> cases[] = {{R"(|= "a.c")", "100"},          {R"(|~ "a.c")", "110"},
                                                         {R"(!= "a.c" or "x")", "010"},   {R"(!~ "(?i)^ABC")", "101"},
                                                         {R"(|= "c" != "b")", "100"},     {R"(|~ "^$|x")", "001"},
                                                         {R"(| user="a.c")", "100"},      {R"(| user=~"a.c|b")", "110"},
                                                         {R"(| user!="" |= "b")", "010"}, {R"(| usr="abc")", "000"}};
    for (const auto& one : cases) {
        CAPTURE(one.first);
        Fixture f;
        REQUIRE(f.call("POST", {{"query", R"({app="a"} )" + one.first}, {"start", "1"}}).status == 204);
        const auto decoded = codec::decode_if_log_deletion(codec::encode_log_deletion("default", f.erased.at(0)));
        REQUIRE(decoded);
        std::string selected;
        for (const auto& [text, user] : {std::pair{"\xff\na.c", "a.c"}, {"abc", "abc"}, {"x", "xa.c"}}) {
            const model::Label metadata[] = {{"user", user}};
            selected += codec::matches_all(decoded->deletion->filters, text, metadata) ? '1' : '0';
        }
        CHECK(selected == one.second);
        const std::string listed(JsonView::parse(f.call("GET", {}).body)->at(0).string_or("query", ""));
        CHECK(model::Pattern::make(R"re(^\{app="a"\}( \|= "\[redacted\]"| \| use?r="\[redacted\]")+$)re")
                  ->found_in(listed));
    }
}

TEST_CASE("only a deletion with line filters has the coding that older binaries reject") {
    const std::string rest = std::string("\x01t") + std::string(17, '\0');
    codec::LogDeletion deletion;
    CHECK(codec::encode_log_deletion("t", deletion) == "\x02\x02" + rest);
    deletion.filters.push_back({true, "x", model::Pattern::make("x").value()});
    CHECK(codec::encode_log_deletion("t", deletion) == "\x02\x03" + rest + "\x01\x01\x01x");
}

TEST_CASE("a deletion that would take more than it says is refused") {
    Fixture f;
    for (const char* query : {"{}", "", R"({app="a"} | json)", R"({app="a"} | user!="x")", R"({app="a"} | user="")",
                              R"({app="a"} | env="prod")", R"({app="a"} | n > 1)", R"({app="a"} |= "")",
                              R"({app="a"} |~ "x|")", R"({app="a"} |= "x" or "")", R"({app="a"} |> "<_>x")",
                              R"({app="a"} |= ip("10.0.0.1"))", R"(rate({app="a"}[5m]))"}) {
        CAPTURE(query);
        CHECK(f.call("POST", {{"query", query}, {"start", "1"}}).status == 400);
    }
    CHECK(f.call("POST", {{"query", R"({app="a"})"}}).status == 400);
    CHECK(f.call("POST", {{"query", R"({app="a"})"}, {"start", "5"}, {"end", "4"}}).status == 400);
    for (const auto& extra :
         {std::pair<std::string, std::string>{"end", ""}, {"to", "2"}, {"tenant", "t"}, {"start", "3"}})
        CHECK_MESSAGE(f.call("POST", {{"query", R"({app="a"})"}, {"start", "1"}, extra}).status == 400, extra.first);
    CHECK(f.erased.empty());
}

}  // namespace belfry::api
