#include "incident/incident_fixture.h"
#include "notify/likely_cause.h"

namespace belfry::tests {

TEST_CASE_FIXTURE(IncidentFixture, "every receiver type gets the cause that was found while the alarm was pending") {
    std::vector<std::string> types = {"WEBHOOK", "SLACK", "TEAMS", "DISCORD", "NTFY", "ALERTMANAGER"};
    for (const std::string& type : types)
        method(type, type);
    method(types.emplace_back("PAGERDUTY"), "PAGERDUTY", 0, {}, std::string(32, 'a'));
    method(types.emplace_back("TELEGRAM"), "TELEGRAM", 0, {{"token", "1:a"}}, "42");
    method(types.emplace_back("JIRA"), "JIRA", 0, {{"token", "t"}}, "http://jira/?project=OPS");
    method(types.emplace_back("EMAIL"), "EMAIL", 0, {{"from", "a@example.org"}, {"server", "127.0.0.1:25"}},
           "b@example.org");
    network.answers = {{.status = 200, .body = R"({"ok":true,"issues":[],"key":"OPS-1"})"}};
    definition(types);
    calls("web", "db");
    slow_down_db();
    model::AlarmEvent event = transition("web", model::AlarmState::alarm, {{"service", "web"}});
    SUBCASE("in Monasca's formats") {
        event.alarm.source = model::AlarmSource::threshold;
    }
    SUBCASE("in Belfry's message") {
        event.alarm.source = model::AlarmSource::query;
    }
    tracker->set_pending({{alarms["web"], START_MS - 120'000}});
    work();
    apply(event);
    pass(0);
    const auto has_cause = [](const auto& sent) { return sent.body.find(SLOW_DB) != std::string::npos; };
    CHECK(std::ranges::count_if(network.seen, has_cause) == 9);
    REQUIRE(network.mails.size() == 1);
    CHECK(network.mails.front().text.find(SLOW_DB) != std::string::npos);
}

TEST_CASE_FIXTURE(IncidentFixture, "a covered alarm is named in its cause's message and incident") {
    std::string expected = "Also affected: web";
    SUBCASE("as text") {
        route_by_incident("SLACK");
    }
    SUBCASE("as JSON") {
        route_by_incident("WEBHOOK");
        expected = R"("also_affected":"web")";
    }
    calls("web", "db");
    slow_down_db();
    resolve("web");
    fire("db");
    tracker->set_pending({{alarms["web"], START_MS, "db"}});
    tracker->set_pending({{alarms["web"], START_MS, "db"}});
    work();
    pass(6'000);
    CHECK(last_message_has(expected));
    const auto stored = incident::decode_firing(incident::encode_firing(*tracker->firings_of("default", "db").at(0)));
    REQUIRE(stored->covered.size() == 1);
    CHECK(stored->covered[0].title.ends_with(" on web"));
}

TEST_CASE_FIXTURE(IncidentFixture, "a notification does not wait, and its repeat has the cause") {
    method("hook", "WEBHOOK", 60);
    definition({"hook"});
    slow_down_db();
    fire("db");
    pass(0);
    REQUIRE(network.seen.size() == 1);
    CHECK_FALSE(last_message_has("likely_cause"));
    work();
    pass(60'000);
    CHECK(last_message_has(fmt::format(R"("likely_cause":"{}")", SLOW_DB)));
}

TEST_CASE_FIXTURE(IncidentFixture, "the trouble of an unrelated entity is no alarm's cause") {
    slow_down_db();
    fire("mail");
    ring("no entity", {{"queue", "a"}});
    work();
    for (const auto& firing : tracker->analyzable()) {
        CHECK(firing->analyses.size() == 1);
        CHECK(firing->cause() == nullptr);
    }
}

TEST_CASE_FIXTURE(IncidentFixture, "a message omits a cause that its summary states") {
    slow_down_db();
    fire("db");
    work();
    const auto cause_beside = [this](const char* summary) {
        model::AlarmEvent event{.alarm = *alarms["db"]};
        event.alarm.annotations = {{"summary", summary}};
        return std::string(
            notify::unstated_cause(notify::with_cause(std::make_shared<model::AlarmEvent>(event), incidents)->alarm));
    };
    CHECK(cause_beside("A query takes 1.8 s").empty());
    CHECK(cause_beside("5% of requests fail") == SLOW_DB);
}

TEST_CASE_FIXTURE(IncidentFixture, "a resolved alarm does not name itself as its cause") {
    slow_down_db();
    fire("db");
    work();
    model::Alarm alarm =
        notify::with_cause(std::make_shared<model::AlarmEvent>(model::AlarmEvent{.alarm = *alarms["db"]}), incidents)
            ->alarm;
    alarm.state = model::AlarmState::ok;
    CHECK(notify::unstated_cause(alarm) == SLOW_DB);
    alarm.name = SLOW_DB;
    CHECK(notify::unstated_cause(alarm).empty());
}

TEST_CASE_FIXTURE(IncidentFixture, "a route sends one message per incident, and one update for a late cause") {
    route_by_incident("SLACK");
    fire("web");
    fire("db");
    calls("web", "db");  // the graph was stale when they fired
    work();
    pass(5'000);
    REQUIRE(network.seen.size() == 1);
    CHECK(last_message_has("(+1 related alarm)"));
    CHECK(last_message_has("http://belfry/incidents/" + incident_id("web")));
    slow_down_db();
    work(60'000);
    pass(0);
    CHECK(last_message_has(std::string("Likely cause: ") + SLOW_DB));
    restart();
    pass(60'000);
    CHECK(network.seen.size() == 2);
}

TEST_CASE_FIXTURE(IncidentFixture, "an announced group is resolved under its key after its incident was merged") {
    route_by_incident("WEBHOOK");
    fire("web");
    fire("db");
    pass(5'000);
    calls("web", "db");
    work();
    pass(20'000);
    resolve("web");
    resolve("db");
    pass(20'000);
    std::map<std::string, std::string> statuses;
    for (const auto& sent : network.seen) {
        const JsonView json = *JsonView::parse(sent.body);
        statuses[json.string_or("groupKey", "")] += json.string_or("status", "") + " ";
        CHECK_FALSE(json.get("commonLabels").has("incident"));
    }
    CHECK(statuses.size() == 2);
    for (const auto& entry : statuses)
        CHECK(entry.second == "firing resolved ");
}

TEST_CASE_FIXTURE(IncidentFixture, "an alarm's own incident label takes precedence in group_by") {
    route_by_incident("WEBHOOK");
    ring("web", {{"incident", "INC-7"}, {"service", "web"}});
    ring("mail", {{"incident", "INC-7"}, {"service", "mail"}});
    work();
    pass(5'000);
    CHECK(network.seen.size() == 1);
    CHECK(last_message_has(R"("groupLabels":{"incident":"INC-7"})"));
    CHECK_FALSE(last_message_has("/incidents/"));
}

}  // namespace belfry::tests
