#include "notify/notify_fixture.h"

using namespace belfry;

namespace {

std::string findings_of(tests::NotifyFixture& f) {
    f.pass(100);
    std::string out;
    for (const notify::Finding& one : f.engine->check_health())
        out += (one.is_error ? "error: " : "warning: ") + one.sentence;
    return out;
}

void set_health_alarm(tests::NotifyFixture& f, model::AlarmState state) {
    model::AlarmEvent event = f.transition("h", state, {{"check", "receivers"}, {"subject", "chat"}});
    event.alarm.source = model::AlarmSource::query;
    event.alarm.name = "Belfry cannot notify a receiver";
    f.alarms["h"] = std::make_shared<const model::Alarm>(event.alarm);
    f.apply(event);
}

}  // namespace

TEST_CASE("a receiver that keeps failing is reported across restarts until it works, is edited or is deleted") {
    tests::NotifyFixture f;
    f.method("chat");
    f.definition({"chat"});
    f.network.down = true;
    f.ring();
    CHECK(findings_of(f).empty());
    f.pass(30'000);
    f.pass(30'000);
    f.open();
    CHECK(findings_of(f) == "error: Notifications to the receiver \"chat\" are failing: nobody answers there");
    SUBCASE("success") {
        f.network.down = false;
        f.pass(60'000);
    }
    SUBCASE("edit") {
        f.method("chat");
    }
    SUBCASE("deletion") {
        REQUIRE(f.changes->remove_document(catalog::NOTIFICATION_METHOD, "chat", "default", "t").ok());
        CHECK(findings_of(f).starts_with("error: A receiver of the alarm definition \"cpu high\""));
    }
    CHECK(findings_of(f).find("failing") == std::string::npos);
}

TEST_CASE("a null receiver is deliberate, and a deleted one is not") {
    tests::NotifyFixture f;
    f.routing("route: {receiver: ops}\nreceivers: [{name: ops}]");
    f.ring();
    CHECK(findings_of(f).empty());
    f.method("ops");
    CHECK(findings_of(f).empty());
    REQUIRE(f.changes->remove_document(catalog::NOTIFICATION_METHOD, "ops", "default", "t").ok());
    f.open();
    CHECK(findings_of(f).starts_with("error: Alarms routed to the receiver \"ops\""));
}

TEST_CASE("alarms that reach nobody are an error only if the tenant's receivers are all unused") {
    tests::NotifyFixture f;
    f.ring();
    CHECK(findings_of(f).starts_with("warning: Nobody"));
    f.method("ops");
    CHECK(findings_of(f).starts_with("warning: Nobody"));
    f.pass(60'000);
    CHECK(findings_of(f).starts_with("error: Nobody"));
    f.silence("s", "host", "web-1", 60'000);
    CHECK(findings_of(f).empty());
}

TEST_CASE("a control alert needs no receiver") {
    tests::NotifyFixture f;
    f.ring("watchdog", {{"severity", "none"}});
    auto alert = *f.alarms.at("watchdog");
    alert.source = model::AlarmSource::rule;
    f.alarms["watchdog"] = std::make_shared<const model::Alarm>(std::move(alert));
    CHECK(findings_of(f).empty());
}

TEST_CASE("an alarm about a failing receiver and its resolution go once through the others") {
    tests::NotifyFixture f;
    f.method("chat");
    f.method("mail", "EMAIL", 0, {{"server", "mail:25"}}, "ops@example.org");
    f.routing("route: {receiver: chat, group_wait: 10s}");
    set_health_alarm(f, model::AlarmState::alarm);
    f.pass(0);
    CHECK(f.network.mails.empty());
    f.network.answers = {{404, {}, ""}};
    f.pass(10'000);
    REQUIRE(f.network.mails.size() == 1);
    f.open();
    f.routing("route: {receiver: chat, routes: [{receiver: mail}]}");
    f.engine->reroute("default");
    f.pass(600'000);
    set_health_alarm(f, model::AlarmState::ok);
    f.pass(0);
    f.pass(600'000);
    REQUIRE(f.network.mails.size() == 2);
    CHECK(f.network.mails[1].subject.starts_with("[RESOLVED]"));
}
