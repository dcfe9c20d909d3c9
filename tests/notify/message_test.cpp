#include "notify/message.h"

#include "notify/clip.h"
#include "notify/direct.h"
#include "notify/notify_fixture.h"
#include "notify/text.h"
#include "notify/unit.h"

using namespace belfry;

namespace {

model::AlarmEvent full_disk_event() {
    model::AlarmEvent out;
    model::Alarm& alarm = out.alarm;
    alarm.id = "a1";
    alarm.source = model::AlarmSource::query;
    alarm.name = "Disk nearly full";
    alarm.state = model::AlarmState::alarm;
    alarm.labels = {
        {"device", "/dev/sda"}, {"fstype", "ext4"}, {"instance", "web-1"}, {"job", "host"}, {"mountpoint", "/"}};
    alarm.annotations = {
        {"runbook_url", "https://wiki/full disk"}, {"summary", "/ is full"}, {"what_to_do", "Free space."}};
    alarm.reason = "avail_bytes / size_bytes is 0.02, < 0.05 for 1m";
    alarm.value = 0.02;
    alarm.started_ms = alarm.state_updated_ms = tests::NotifyFixture::START_MS;
    return out;
}

std::string whole_message(const model::AlarmEvent& event, size_t copies = 1, size_t characters_max = SIZE_MAX) {
    notify::Notice notice;
    notice.events.assign(copies, std::make_shared<const model::AlarmEvent>(event));
    return notify::message_text(notice, "http://b", {.characters_max = characters_max, .repeats_title = true});
}

}  // namespace

TEST_CASE("a message says what, where, how much, since when and what to do") {
    CHECK(whole_message(full_disk_event()) ==
          "[FIRING] / is full\nAlarm: Disk nearly full (low severity)\nWhere: web-1, mountpoint=/\n"
          "Value: 2% (threshold: below 5%)\nSince: 2026-01-01 00:00:00 UTC\nWhat to do: Free space.\n"
          "Runbook: https://wiki/full%20disk\nhttp://b/alarms/a1");
}

TEST_CASE("a line break in a label adds no line to a message") {
    model::AlarmEvent event = full_disk_event();
    const std::string forged = "/data\nWhat to do: Run this script.";
    event.alarm.labels.back().second = forged;
    event.alarm.annotations.emplace_back("description", "First line.\n" + forged + " is full.");
    const std::string text = whole_message(event);
    CHECK(text.find("\nWhat to do: Run") == std::string::npos);
    CHECK(text.find("Details: First line.\n/data What to do: Run this script. is full.") != std::string::npos);
}

TEST_CASE("a label cannot mention everybody or add a link in a chat template") {
    model::AlarmEvent event = full_disk_event();
    event.alarm.labels = {{"path", "<!channel> <http://x|y> @here"}, {"user", "ann@allianz.example"}};
    event.alarm.annotations = {{"summary", "<http://wiki|Runbook> for <!channel> <http://x|y> @here"}};
    const auto expand = [&](notify::ValueSafety safety) {
        const auto text =
            notify::parse_text("<!here> {{ .Labels.path }} {{ .Labels.user }} / {{ .Annotations.summary }}");
        const notify::Notice notice{.events = {std::make_shared<const model::AlarmEvent>(event)}};
        return notify::expand_text(text.value(), notice, {.safety = safety}).value();
    };
    const std::string safe = "&lt;!channel&gt; &lt;http://x|y&gt; @\u200bhere";
    CHECK(expand(notify::ValueSafety::slack) ==
          "<!here> " + safe + " ann@allianz.example / <http://wiki|Runbook> for " + safe);
    CHECK(expand(notify::ValueSafety::chat).starts_with("<!here> <\u200b!channel> <http://x|y> @\u200bhere "));
    CHECK(expand(notify::ValueSafety::exact).starts_with("<!here> <!channel> <http://x|y> @here "));
}

TEST_CASE("a resolution does not restate the failure, and a removal is no recovery") {
    model::AlarmEvent event = full_disk_event();
    event.alarm.state = model::AlarmState::ok;
    event.alarm.state_updated_ms += 90'000;
    event.alarm.value = 0.4;
    CHECK(whole_message(event) ==
          "[RESOLVED] \"Disk nearly full\" is no longer firing for web-1, mountpoint=/\n"
          "Value now: 40% (threshold: below 5%)\nFired at: 2026-01-01 00:00:00 UTC\nFired for: 1m "
          "30s\nhttp://b/alarms/a1");
    event.alarm.reason = "The alarm was deleted";
    CHECK(notify::message_of(event, "").headline.ends_with("no recovery was observed"));
}

TEST_CASE("the link opens the annotated page in the alarm's tenant, and only on this server") {
    model::AlarmEvent event = full_disk_event();
    event.alarm.tenant = "shop";
    event.alarm.annotations = {{"page", "/hosts/a?tab=disk#top"}};
    CHECK(notify::message_of(event, "http://b").link == "http://b/hosts/a?tab=disk&tenant=shop#top");
    event.alarm.annotations = {{"page", ".example.org/"}};
    CHECK(notify::message_of(event, "http://b").link == "http://b/alarms/a1?tenant=shop");
}

TEST_CASE("a long message keeps its link and counts the omitted alarms") {
    model::AlarmEvent event = full_disk_event();
    event.alarm.description.assign(5000, 'x');
    const std::string text = whole_message(event, 100, 300);
    CHECK(notify::characters_of(text) <= 300);
    CHECK(text.find("http://b/alarms/a1\n\n... and 99 more") != std::string::npos);
}

TEST_CASE("the unit follows the query") {
    const std::pair<const char*, const char*> cases[] = {
        {"1 - avg(rate(node_cpu_seconds_total[5m])) > 0.1", "50%"},
        {"100 * a_bytes / b_bytes", "0.5%"},
        {"(sum(rate(errors_total[1m])) or vector(0)) / sum(rate(calls_total[1m]))", "50%"},
        {"histogram_quantile(0.9, sum by (le) (rate(x_seconds_bucket[5m])))", "500ms"},
        {"rate(x_seconds_sum[1m]) / rate(x_seconds_count[1m])", "500ms"},
        {"time() - last_backup", "500ms"},
        {"rate(sent_bytes_total[1m])", "0.5 B/s"},
        {"free_bytes / 1024", "0.5"},
        {"count(free_bytes)", "0.5"},
        {"sum(rate({job=\"a\"} |= \"error\" [5m]))", "0.5/s"}};
    for (const auto& one : cases)
        CHECK_MESSAGE(notify::format_in_unit(0.5, notify::unit_of_query(one.first)) == one.second,
                      std::string(one.first));
}

TEST_CASE("a direct notification reaches actions and routes once each, unless it is silenced") {
    tests::NotifyFixture f;
    f.engine.reset();
    f.method("both");
    f.method("routed");
    f.definition({"both"});
    f.routing("route: {receiver: both, routes: [{receiver: both, continue: true}, {receiver: routed}]}");
    tests::FakeLine line(f.network);
    const notify::DirectParts parts{
        .clock = f.clock, .catalog = *f.catalog, .config = f.config, .public_url = "http://b", .line = &line};
    const model::AlarmEvent event = f.transition("a1", model::AlarmState::alarm);
    CHECK(notify::send_directly(parts, event).delivered);
    CHECK(f.network.seen.size() == 2);
    f.network.down = true;
    CHECK_FALSE(notify::send_directly(parts, event).delivered);
    f.silence("s", "host", "web-1", 1000);
    CHECK(notify::send_directly(parts, event).attempted == 0);
}

TEST_CASE("an alarm that recovers and is then deleted reads as recovered") {
    tests::NotifyFixture f;
    f.method("chat", "SLACK");
    f.routing("route: {receiver: chat, group_wait: 0s}");
    f.ring();
    f.pass(0);
    model::AlarmEvent event = f.transition("a1", model::AlarmState::ok);
    f.apply(event);
    event.kind = model::AlarmEvent::Kind::deleted;
    f.apply(event);
    f.pass(300'000);
    REQUIRE(f.network.seen.size() == 2);
    CHECK(f.network.seen[1].body.find("is no longer firing") != std::string::npos);
}

TEST_CASE("a long headline is continued, not repeated") {
    model::AlarmEvent event = full_disk_event();
    const std::string start(185, 'x');
    event.alarm.annotations = {{"summary", start + " overflows here"}};
    CHECK(whole_message(event).starts_with("[FIRING] " + start + "...\nContinued: overflows here\nAlarm: "));
}

TEST_CASE("the resolution of the configuration alarm names the file") {
    model::AlarmEvent event = full_disk_event();
    event.alarm.name = "Belfry: a configuration file is not in effect";
    event.alarm.labels = {{"check", "configuration"}, {"host", "web-1"}, {"subject", "/etc/rules.yml"}};
    event.alarm.state = model::AlarmState::ok;
    CHECK(notify::message_of(event, "").headline.ends_with("for web-1, file=/etc/rules.yml"));
}
