#include "api/belfry/scrape_jobs.h"

#include "api/belfry/belfry_fixture.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::tests;

namespace {

const std::string ALL = "/api/v1/belfry/scrape-jobs";

struct World {
    BelfryFixture f;
    int changes = 0;
    std::string refusal;
    World() {
        api::add_scrape_job_routes(
            f.router, {.catalog = *f.catalog,
                       .changes = f.changes,
                       .check = [this](const catalog::ScrapeJob&) -> Status {
                           if (refusal.empty()) return {};
                           return make_error(Code::conflict, "{}", refusal);
                       },
                       .changed = [this] { ++changes; },
                       .found = []() -> std::vector<api::FoundExporter> {
                           return {{.address = "127.0.0.1:9100", .path = "/metrics", .title = "Host", .job = "node"}};
                       }});
    }
    http::Response send(const std::string& method, const std::string& path, std::string body = "") {
        return f.call(method, path, BelfryFixture::admin_request(std::move(body)));
    }
};

}  // namespace

TEST_CASE("a scrape job is added, shown without its secrets, changed with them kept, and removed") {
    World w;
    const auto made =
        w.send("POST", ALL, R"({"name":"node","targets":["a:9100","b:9100"],"username":"u","password":"hidden"})");
    REQUIRE(made.status == 201);
    CHECK(made.body.find("hidden") == std::string::npos);
    const std::string id = BelfryFixture::json(made).string_or("id", "");
    CHECK(w.changes == 1);
    const JsonView shown = BelfryFixture::json(w.send("GET", ALL)).get("jobs").at(0);
    CHECK(shown.string_or("password", "") == "***");
    CHECK(shown.int_or("interval_ms", 0) == 15'000);

    const auto moved = w.send("PUT", ALL + "/" + id,
                              R"({"name":"node","targets":["a:9100","c:9100"],"username":"u","password":"***"})");
    CHECK(moved.status == 400);
    const auto changed =
        w.send("PUT", ALL + "/" + id, R"({"name":"node","targets":["b:9100"],"username":"u","password":"***"})");
    REQUIRE(changed.status == 200);
    const auto snapshot = w.f.catalog->snapshot();
    const auto* document = snapshot->document(catalog::SCRAPE_JOB, id, "default");
    REQUIRE(document != nullptr);
    const auto job = catalog::read_scrape_job(*document);
    REQUIRE(job.ok());
    CHECK(job->password == "hidden");
    CHECK(job->targets.size() == 1);

    CHECK(w.send("DELETE", ALL + "/" + id).status == 204);
    CHECK(BelfryFixture::json(w.send("GET", ALL)).get("jobs").size() == 0);
    CHECK(w.changes == 3);
    CHECK(w.send("DELETE", ALL + "/" + id).status == 404);
}

TEST_CASE("a scrape job that is wrong is refused with its reason, and nothing changes") {
    World w;
    for (const char* body :
         {"7", "{}", R"({"name":"x"})", R"({"name":"x","targets":[""]})",
          R"({"name":"x","targets":["a:1"],"interval_ms":"soon"})", R"({"name":"x","targets":["a:1"],"target":"b:1"})"})
        CHECK_MESSAGE(w.send("POST", ALL, body).status == 400, body);
    w.refusal = "the configuration has a job x already";
    CHECK(w.send("POST", ALL, R"({"name":"x","targets":["a:1"]})").status == 409);
    CHECK(w.changes == 0);
}

TEST_CASE("what listens on this machine is told only to who may scrape it") {
    World w;
    CHECK(BelfryFixture::json(w.send("GET", ALL + "/found")).get("found").at(0).string_or("job", "") == "node");
    CHECK(w.f.router.find("GET", ALL + "/found").route->access == http::Access::change);
    CHECK(w.f.router.find("POST", ALL).route->access == http::Access::change);
}
