// What routes, silences and receivers see of an alarm.
#include "notify/alarm_labels.h"

#include "model/external_labels.h"
#include "notify/notice.h"

#include <doctest/doctest.h>

using namespace belfry;
using Op = model::Matcher::Op;

namespace {

model::Alarm alarm_of(model::AlarmSource source, model::Dimensions labels) {
    model::Alarm out;
    out.id = "a1";
    out.tenant = "shop";
    out.source = source;
    out.name = "DiskFills";
    out.severity = model::Severity::medium;
    out.labels = std::move(labels);
    out.state = model::AlarmState::alarm;
    return out;
}

bool matches(const model::Alarm& alarm, const char* name, const char* value, bool older = false) {
    return notify::AlarmNames(alarm).match({*model::Matcher::make(Op::equal, name, value)}, older);
}

}  // namespace

TEST_CASE("an alert's own labels stay as they are") {
    const model::Dimensions own = {
        {"alertname", "DiskFills"}, {"severity", "warning"}, {"state", "Ohio"}, {"tenant", "acme"}};
    const model::Alarm alarm = alarm_of(model::AlarmSource::outside, own);
    CHECK(notify::labels_of(alarm) == own);
    CHECK(matches(alarm, "severity", "warning"));
    CHECK_FALSE(matches(alarm, "severity", "medium"));
    CHECK(matches(alarm, "state", "Ohio"));
    CHECK(matches(alarm, "tenant", "acme"));
    CHECK(matches(alarm, "alarm_severity", "medium"));
    CHECK(matches(alarm, "alarm_state", "ALARM"));
    CHECK(matches(alarm, "alarm_tenant", "shop"));
    CHECK(matches(alarm, "alarm_id", "a1"));
}

TEST_CASE("alarms of Belfry's own definitions have Monasca's severity as a label, and the names of before") {
    const model::Alarm alarm = alarm_of(model::AlarmSource::threshold, {{"host", "web-1"}});
    CHECK(notify::labels_of(alarm) ==
          model::Dimensions{{"alertname", "DiskFills"}, {"host", "web-1"}, {"severity", "medium"}});
    for (const auto& matcher : {std::pair("severity", "medium"),
                                {"alarmname", "DiskFills"},
                                {"alarm_id", "a1"},
                                {"state", "ALARM"},
                                {"tenant", "shop"}})
        CHECK_MESSAGE(matches(alarm, matcher.first, matcher.second), matcher.first);
}

TEST_CASE("matchers that were saved when a severity was replaced go on matching") {
    const model::Alarm alarm = alarm_of(model::AlarmSource::outside, {{"severity", "warning"}, {"tenant", "acme"}});
    CHECK(matches(alarm, "severity", "medium", true));
    CHECK(matches(alarm, "severity", "warning", true));
    CHECK(matches(alarm, "tenant", "shop", true));
    CHECK_FALSE(matches(alarm, "severity", "high", true));
}

TEST_CASE("a mute names the alarm, whatever its labels call alarm_id") {
    const model::Alarm alarm = alarm_of(model::AlarmSource::outside, {{"alarm_id", "theirs"}});
    CHECK(matches(alarm, "alarm_id", "a1"));
    CHECK(matches(alarm, "alarm_id", "theirs"));
}

TEST_CASE("the fingerprint is Prometheus', and does not change while the alarm rings") {
    model::Alarm alarm = alarm_of(model::AlarmSource::outside, {{"alertname", "a"}});
    const std::string before = notify::fingerprint_of(alarm);
    CHECK(before == "d258efc389808447");
    alarm.state = model::AlarmState::ok;
    CHECK(notify::fingerprint_of(alarm) == before);
}

TEST_CASE("external labels route a built-in alarm without changing its payload") {
    model::Alarm alarm = alarm_of(model::AlarmSource::query, {{"team", "db"}});
    const model::Dimensions external = {{"env", "prod"}, {"team", "all"}};
    const model::Dimensions before = notify::labels_of(alarm);
    model::attach_external_labels(external, alarm);
    CHECK(!matches(alarm, "env", "prod"));
    alarm.tenant = "default";
    model::attach_external_labels(external, alarm);
    CHECK(matches(alarm, "env", "prod"));
    CHECK(matches(alarm, "team", "db"));
    CHECK(std::string(notify::value_of(notify::forwarded_labels(alarm), "env")) == "prod");
    CHECK(notify::labels_of(alarm) == before);
    CHECK(notify::shown_annotations(alarm).empty());
}
