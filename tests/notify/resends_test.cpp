// Alertmanagers keep alerts in memory, and for a while.
#include "notify/notify_fixture.h"

#include "base/json.h"
#include "base/rfc3339.h"

using namespace belfry;
using tests::NotifyFixture;

namespace {

constexpr int64_t MINUTE = 60'000;

JsonView alerts(const tests::FakeNetwork::Seen& seen) {
    const auto body = JsonView::parse(seen.body);
    REQUIRE(body.ok());
    return *body;
}

int64_t ends_ms(const tests::FakeNetwork::Seen& seen, size_t index = 0) {
    return parse_rfc3339_ms(alerts(seen).at(index).string_or("endsAt", "")).value_or(0);
}

}  // namespace

TEST_CASE("an Alertmanager is told each minute of what rings, and for five minutes that it is over") {
    NotifyFixture f;
    f.method("am", "ALERTMANAGER", 0, {}, "http://am:9093");
    SUBCASE("told by actions") {
        f.definition({"am"}, {"am"});
    }
    SUBCASE("told by a route") {
        f.routing("route:\n  receiver: am\n  group_wait: 0s\n  group_interval: 1m\n  repeat_interval: 4h\n");
    }
    f.ring();
    f.pass(0);
    REQUIRE(f.network.seen.size() == 1);
    for (int i = 0; i < 10; ++i)
        f.pass(MINUTE);
    REQUIRE(f.network.seen.size() == 11);
    for (const auto& seen : f.network.seen) {
        CHECK(alerts(seen).size() == 1);
        CHECK(alerts(seen).at(0).get("labels").dump() == alerts(f.network.seen[0]).at(0).get("labels").dump());
    }
    CHECK(ends_ms(f.network.seen.back()) == f.clock.now_ms() + 4 * MINUTE);
    CHECK(f.rows().size() == 1);  // the log has what is news
    f.calm();
    f.pass(0);
    const int64_t over_ms = f.clock.now_ms();
    f.network.seen.clear();
    for (int i = 0; i < 20; ++i)
        f.pass(MINUTE);
    CHECK(f.network.seen.size() >= 5);
    CHECK(f.network.seen.size() <= 7);
    for (const auto& seen : f.network.seen)
        CHECK(ends_ms(seen) == over_ms);
}

TEST_CASE("an Alertmanager hears of all that rings when Belfry starts") {
    NotifyFixture f;
    f.method("am", "ALERTMANAGER", 0, {}, "http://am:9093");
    SUBCASE("told by actions") {
        f.definition({"am"});
    }
    SUBCASE("told by a route") {
        f.routing("route:\n  receiver: am\n  group_wait: 0s\n  group_interval: 1h\n  repeat_interval: 4h\n");
    }
    f.ring("a1");
    f.pass(0);
    REQUIRE(f.engine->flush(true).ok());
    f.network.seen.clear();
    f.open();
    f.engine->step();
    REQUIRE(f.network.seen.size() == 1);
    CHECK(alerts(f.network.seen[0]).size() == 1);
}

TEST_CASE("an alarm that is deleted is over for an Alertmanager, too") {
    NotifyFixture f;
    f.method("am", "ALERTMANAGER", 0, {}, "http://am:9093");
    f.definition({"am"});
    f.ring("a1");
    f.engine->step();
    f.alarms.clear();
    f.pass(MINUTE);
    REQUIRE(f.network.seen.size() == 2);
    CHECK(ends_ms(f.network.seen[1]) == f.clock.now_ms());
}

TEST_CASE("all members of a cluster of Alertmanagers are told, and one that is away keeps nobody waiting") {
    NotifyFixture f;
    f.method("am", "ALERTMANAGER", 0, {}, "http://u:p@one:9093, http://two:9093, http://three:9093/am");
    f.definition({"am"});
    std::string away;
    f.network.answer = [&](const auto& seen) {
        return http::FetchResponse{.status = seen.url == away ? 500 : 200, .headers = {}, .body = {}};
    };
    f.ring("a1");
    f.engine->step();
    REQUIRE(f.network.seen.size() == 3);
    CHECK(f.network.seen[0].url == "http://one:9093");
    CHECK(f.network.seen[2].target == "/am/api/v2/alerts");
    const auto is_authorization = [](const auto& header) { return header.first == "Authorization"; };
    const auto with_password = [&](const auto& seen) {
        return std::any_of(seen.headers.begin(), seen.headers.end(), is_authorization);
    };
    CHECK(with_password(f.network.seen[0]));
    CHECK_FALSE(with_password(f.network.seen[1]));
    away = "http://two:9093";
    f.ring("a2");
    f.engine->step();
    CHECK(f.network.seen.size() == 6);
    const auto rows = f.rows("sent");
    REQUIRE(rows.size() == 2);
    CHECK(rows[0].detail == "not delivered to: two:9093: HTTP 500: ");
}

TEST_CASE("an Alertmanager that refuses names of labels gets others") {
    NotifyFixture f;
    f.method("am", "ALERTMANAGER", 0, {}, "http://am:9093");
    f.definition({"am"});
    f.network.answer = [&](const auto& seen) {
        const bool is_odd = seen.body.find("\"service.name\"") != std::string::npos;
        return http::FetchResponse{.status = is_odd ? 400 : 200,
                                   .headers = {},
                                   .body = is_odd ? R"("invalid label set: invalid name \"service.name\"")" : ""};
    };
    f.ring("a1", {{"service.name", "a"}, {"service_name", "b"}, {"\u0441\u0435\u0440\u0432\u0435\u0440", "c"}});
    f.engine->step();
    REQUIRE(f.network.seen.size() == 2);
    const JsonView labels = alerts(f.network.seen[1]).at(0).get("labels");
    CHECK(labels.string_or("service_name", "") == "a");
    CHECK(labels.string_or("service_name_", "") == "b");
    CHECK(labels.string_or("______", "") == "c");
    CHECK(f.rows("sent").size() == 1);
    f.pass(MINUTE);
    CHECK(f.network.seen.size() == 3);  // it is known now
}
