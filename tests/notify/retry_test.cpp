// How often receivers are asked, and when no more.
#include "notify/notify_fixture.h"

#include "base/json.h"

using namespace belfry;
using tests::NotifyFixture;

namespace {

constexpr int64_t MINUTE = 60'000;
constexpr int64_t HOUR = 60 * MINUTE;

http::FetchResponse answer(int status, std::string body = "", std::string retry_after = "") {
    http::FetchResponse out{.status = status, .headers = {}, .body = std::move(body)};
    if (!retry_after.empty()) out.headers.emplace_back("retry-after", std::move(retry_after));
    return out;
}

size_t alerts_of(const tests::FakeNetwork::Seen& seen) {
    const auto body = JsonView::parse(seen.body);
    return body.ok() ? body->get("alerts").size() : 0;
}

}  // namespace

TEST_CASE("an outage of hours loses nothing, and is not asked more often than it makes sense") {
    NotifyFixture f;
    f.method("hook");
    f.definition({"hook"});
    f.network.down = true;
    f.ring();
    f.engine->step();
    for (int64_t ms = 0; ms < 3 * HOUR; ms += 10'000)
        f.pass(10'000);
    CHECK(f.network.seen.size() > 3 * 60 / 7);
    CHECK(f.network.seen.size() < 3 * 60 / 5 + 10);
    f.network.down = false;
    f.pass(7 * MINUTE);
    CHECK(f.rows("sent").size() == 1);
}

TEST_CASE("what could not be delivered until notify.ttl has passed has failed") {
    NotifyFixture f;
    f.method("hook");
    f.definition({"hook"});
    f.network.down = true;
    f.ring();
    f.engine->step();
    for (int64_t ms = 0; ms < 4 * HOUR + 10 * MINUTE; ms += MINUTE)
        f.pass(MINUTE);
    const auto rows = f.rows("failed");
    REQUIRE(rows.size() == 1);
    CHECK(rows[0].detail == "nobody answers there; older than notify.ttl");
    const size_t asked = f.network.seen.size();
    f.pass(HOUR);
    CHECK(f.network.seen.size() == asked);
}

TEST_CASE("a final answer is final, and what comes next does not wait") {
    NotifyFixture f;
    f.method("hook");
    f.definition({"hook"}, {"hook"});
    f.network.answers = {answer(400, "no such field"), answer(200)};
    f.ring();
    f.calm();
    f.engine->step();
    CHECK(f.network.seen.size() == 2);
    const auto rows = f.rows("failed");
    REQUIRE(rows.size() == 1);
    CHECK(rows[0].detail == "HTTP 400: no such field");
    CHECK(f.rows("sent").size() == 1);
}

TEST_CASE("answers that may pass are asked for again") {
    for (const int status : {408, 425, 429, 500, 503}) {
        CAPTURE(status);
        NotifyFixture f;
        f.method("hook");
        f.definition({"hook"});
        f.network.answers = {answer(status), answer(200)};
        f.ring();
        f.engine->step();
        CHECK(f.rows("pending").size() == 1);
        f.pass(15'000);
        CHECK(f.rows("sent").size() == 1);
    }
}

TEST_CASE("a host that asks for a pause gets it from all its alarms, and from no other host") {
    NotifyFixture f;
    f.method("hook");
    f.method("other", "WEBHOOK", 0, {}, "http://other/");
    f.definition({"hook"});
    SUBCASE("in seconds") {
        f.network.answers = {answer(429, "slow down", "120"), answer(200)};
    }
    SUBCASE("as a date") {
        f.network.answers = {answer(503, "", "Thu, 01 Jan 2026 00:02:00 GMT"), answer(200)};
    }
    f.ring("a1");
    f.engine->step();
    CHECK(f.rows("pending")[0].detail.find("retry after 2m") != std::string::npos);
    f.ring("a2");
    f.pass(MINUTE);
    f.pass(59'000);
    CHECK(f.network.seen.size() == 1);
    const auto rows = f.rows("pending");
    REQUIRE(rows.size() == 2);
    CHECK(rows[0].detail.find("backing off at the host's request") != std::string::npos);
    CHECK(rows[0].next_ms == NotifyFixture::START_MS + 2 * MINUTE);
    f.definition({"other"});
    f.ring("a3");
    f.engine->step();
    CHECK(f.network.seen.size() == 2);
    f.pass(1'000);
    CHECK(f.rows("sent").size() == 3);
}

TEST_CASE("six hundred alarms at once reach a service that takes 120 a minute") {
    NotifyFixture f;
    f.method("pd", "PAGERDUTY", 0, {}, "key");
    f.definition({"pd"});
    int64_t minute = 0;
    int taken = 0;
    f.network.answer = [&](const auto&) {
        if (const int64_t now = f.clock.now_ms() / MINUTE; std::exchange(minute, now) != now) taken = 0;
        return answer(++taken > 120 ? 429 : 202);
    };
    for (int i = 0; i < 600; ++i)
        f.ring("a" + std::to_string(i));
    f.engine->step();
    for (int i = 0; i < 120; ++i)
        f.pass(5'000);
    CHECK(f.engine->health("pd").pending == 0);
    REQUIRE(f.engine->flush(true).ok());
    const auto sent = f.engine->deliveries({.tenant = "default", .status = "sent", .limit = 1'000});
    REQUIRE(sent.ok());
    CHECK(sent->size() == 600);
    CHECK(f.network.seen.size() < 800);
}

TEST_CASE("Telegram's retry_after is obeyed") {
    NotifyFixture f;
    f.method("tg", "TELEGRAM", 0, {{"token", "1:a"}}, "7");
    f.definition({"tg"});
    f.network.answers = {
        answer(429, R"({"ok":false,"error_code":429,"description":"Too Many Requests: retry after 60",)"
                    R"("parameters":{"retry_after":60}})"),
        answer(200, R"({"ok":true})")};
    f.ring();
    f.engine->step();
    f.pass(59'000);
    CHECK(f.network.seen.size() == 1);
    f.pass(1'000);
    CHECK(f.network.seen.size() == 2);
    CHECK(f.rows("sent").size() == 1);
}

TEST_CASE("what waits goes on when the clock is set") {
    NotifyFixture f;
    f.method("hook");
    f.method("again", "WEBHOOK", 60);
    f.definition({"hook", "again"});
    f.network.down = true;
    f.ring("a1");
    f.engine->step();
    SUBCASE("back by a day") {
        f.clock.jump_ms(-24 * HOUR);
    }
    SUBCASE("ahead by two years") {
        f.clock.jump_ms(2 * 365 * 24 * HOUR);
    }
    f.pass(15'000);
    CHECK(f.rows("pending").size() == 2);
    f.network.down = false;
    f.pass(30'000);
    CHECK(f.rows("sent").size() == 2);
    const size_t told = f.network.seen.size();
    f.pass(MINUTE);
    CHECK(f.network.seen.size() == told + 1);  // the periodic one
    f.ring("a2");
    f.engine->step();
    CHECK(f.network.seen.size() == told + 3);
}

TEST_CASE("what waits goes on when the clock is set back while nothing runs") {
    NotifyFixture f;
    f.method("hook");
    f.definition({"hook"});
    f.network.down = true;
    f.ring();
    f.engine->step();
    REQUIRE(f.engine->flush(true).ok());
    f.clock.jump_ms(-24 * HOUR);
    f.network.down = false;
    f.open();
    f.pass(5 * MINUTE);
    CHECK(f.rows("sent").size() == 1);
}

TEST_CASE("groups keep their times when the clock is set") {
    NotifyFixture f;
    f.method("team");
    f.routing("route:\n  receiver: team\n  group_wait: 10s\n  group_interval: 1m\n  repeat_interval: 5m\n");
    f.ring("a1");
    f.engine->step();
    SUBCASE("back") {
        f.clock.jump_ms(-24 * HOUR);
    }
    SUBCASE("ahead") {
        f.clock.jump_ms(365 * 24 * HOUR);
    }
    f.pass(9'000);
    CHECK(f.network.seen.empty());
    f.pass(1'000);
    CHECK(f.network.seen.size() == 1);
    for (int i = 0; i < 5; ++i)
        f.pass(MINUTE);
    CHECK(f.network.seen.size() == 2);
}

TEST_CASE("a group that could not be told is told again at its next group_interval") {
    NotifyFixture f;
    f.method("team");
    f.routing("route:\n  receiver: team\n  group_wait: 0s\n  group_interval: 1m\n  repeat_interval: 4h\n");
    f.network.answers = {answer(400), answer(200)};
    f.ring("a1");
    f.pass(0);
    REQUIRE(f.rows("failed").size() == 1);
    f.pass(30'000);
    CHECK(f.network.seen.size() == 1);
    f.pass(30'000);
    REQUIRE(f.network.seen.size() == 2);
    CHECK(alerts_of(f.network.seen[1]) == 1);
    f.pass(MINUTE);
    CHECK(f.network.seen.size() == 2);
    SUBCASE("also that it is over") {
        f.network.answers = {answer(400), answer(200)};
        f.calm("a1");
        f.pass(MINUTE);
        CHECK(f.network.seen.size() == 3);
        SUBCASE("at once") {}
        SUBCASE("and over a restart") {
            REQUIRE(f.engine->flush(true).ok());
            f.open();
        }
        f.pass(MINUTE);
        REQUIRE(f.network.seen.size() == 4);
        CHECK(JsonView::parse(f.network.seen[3].body)->string_or("status", "") == "resolved");
        f.pass(10 * MINUTE);
        CHECK(f.network.seen.size() == 4);
        CHECK(f.engine->groups("default").empty());
    }
}

TEST_CASE("a group does not pile up messages while its receiver is away, and tells what is new right after") {
    NotifyFixture f;
    f.method("team");
    f.routing("route:\n  receiver: team\n  group_wait: 0s\n  group_interval: 1m\n  repeat_interval: 4h\n");
    f.network.down = true;
    f.ring("a1");
    f.pass(0);
    for (int i = 0; i < 30; ++i) {
        f.ring("b" + std::to_string(i));
        f.pass(MINUTE);
    }
    CHECK(f.rows("pending").size() == 1);
    f.network.down = false;
    f.network.seen.clear();
    f.pass(6 * MINUTE);
    f.engine->step();
    REQUIRE(f.network.seen.size() == 2);
    CHECK(alerts_of(f.network.seen[0]) == 1);
    CHECK(alerts_of(f.network.seen[1]) == 31);
}

TEST_CASE("each method may have a timeout of its own") {
    NotifyFixture f;
    f.method("usual");
    f.method("slow", "WEBHOOK", 0, {{"timeout", "2m"}}, "http://slow/");
    f.definition({"usual", "slow"});
    f.ring();
    f.engine->step();
    REQUIRE(f.network.seen.size() == 2);
    std::map<std::string, int64_t> timeouts;
    for (const auto& seen : f.network.seen)
        timeouts[seen.url] = seen.timeout_ms;
    CHECK(timeouts == std::map<std::string, int64_t>{{"http://hook", 30'000}, {"http://slow", 120'000}});
}
