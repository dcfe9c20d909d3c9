#include "incident/incident_fixture.h"
#include "incident/markdown.h"

namespace belfry::tests {

TEST_CASE_FIXTURE(IncidentFixture, "an alarm between two incidents merges them, and the older ID stays") {
    calls("web", "cart");
    calls("cart", "db");
    for (const char* service : {"web", "db", "mail"})
        fire(service);
    work();
    const std::string older = incident_id("web"), newer = incident_id("db");
    CHECK(older != newer);
    fire("cart");
    work();
    CHECK(incident_id("db") == older);
    CHECK(incident_id("mail") != older);
    CHECK(tracker->find("default", newer)->title() == "cpu high: web, and 2 related alarms");
    CHECK_FALSE(tracker->find("other", older));
}

TEST_CASE_FIXTURE(IncidentFixture, "a shared cause joins alarms whose services do not call each other") {
    calls("web", "db");
    calls("cart", "db");
    slow_down_db();
    fire("web");
    fire("cart");
    work();
    CHECK(incident_id("web") == incident_id("cart"));
}

TEST_CASE_FIXTURE(IncidentFixture, "an alarm that has fired for long does not absorb a new one") {
    calls("web", "db");
    fire("db");
    work(insights.incident_window_ms + 1);
    fire("web");
    work();
    CHECK(incident_id("web") != incident_id("db"));
}

TEST_CASE_FIXTURE(IncidentFixture, "a host joins the alarms of its services, but only of one environment") {
    ring("web", {{"environment", "production"}, {"host", "a"}, {"service", "web"}});
    ring("cart", {{"environment", "production"}, {"host", "a"}, {"service", "cart"}});
    work(1);
    CHECK(incident_id("web") != incident_id("cart"));
    ring("host", {{"host", "a"}});
    work(1);
    ring("staging", {{"environment", "staging"}, {"host", "a"}, {"service", "web"}});
    work();
    CHECK(incident_id("web") == incident_id("cart"));
    CHECK(incident_id("web") != incident_id("staging"));
}

TEST_CASE_FIXTURE(IncidentFixture, "a flapping alarm reopens its incident for an hour") {
    for (int i = 0; i < 10; ++i) {
        fire("web");
        work(300'000);
        resolve("web");
        work(300'000);
    }
    CHECK(tracker->incidents("default").size() == 2);
    const auto closing = tracker->closing();
    REQUIRE(closing.due.size() == 1);
    CHECK(closing.next_ms == clock.now_ms() + 300'000);
    tracker->close(closing.due.front());
    restart();
    CHECK(tracker->incidents("default").size() == 1);
}

TEST_CASE_FIXTURE(IncidentFixture, "a restart keeps incidents and causes, and catches up with the alarm store") {
    calls("web", "db");
    slow_down_db();
    fire("web");
    fire("db");
    work();
    const std::string id = incident_id("web");
    (void)transition("web", model::AlarmState::ok);
    const model::AlarmEvent replayed = transition("new", model::AlarmState::alarm);
    restart();
    apply(replayed);
    CHECK(incident_id("db") == id);
    CHECK(tracker->context_of(*alarms["db"]).cause == SLOW_DB);
    CHECK_FALSE(tracker->firings_of("default", "web").at(0)->is_firing());
    CHECK(tracker->firings_of("default", "new").size() == 1);
}

TEST_CASE_FIXTURE(IncidentFixture, "incident rows are written again after a failure, and only then") {
    fire("web");
    const auto failed = tracker->take();
    REQUIRE(failed.size() == 1);
    CHECK(tracker->take().empty());
    tracker->put_back(failed);
    CHECK(tracker->take() == failed);
}

TEST_CASE_FIXTURE(IncidentFixture, "an incident's Markdown labels unconnected candidates and counts weak ones") {
    fire("blog");
    work();
    const insight::Report report{.causes = {{.confidence = 0.39, .summary = "elsewhere", .is_unconnected = true},
                                            {.confidence = 0.01, .summary = "noise"}}};
    const std::string text = incident::to_markdown({tracker->incidents("default").at(0), {}, report}, "");
    for (const char* part :
         {"No likely cause found", "connection to the incident:\n\n- [elsewhere]", "1 weak candidate"})
        CHECK(text.find(part) != std::string::npos);
    CHECK(text.find("noise") == std::string::npos);
}

TEST_CASE_FIXTURE(IncidentFixture, "names stay text in an incident's Markdown") {
    ring("a", {{"service", "a|b\n# [x](y) <img>"}});
    work();
    const incident::Incident one = tracker->incidents("default").at(0);
    const std::string text = incident::to_markdown({one, incident::timeline_of(one, {})}, "http://belfry");
    CHECK(text.find(R"(| [cpu high](http://belfry/alarms/a) | a\|b \# \[x\](y) \<img\> |)") != std::string::npos);
    CHECK(text.find("<img>") == std::string::npos);
}

}  // namespace belfry::tests
