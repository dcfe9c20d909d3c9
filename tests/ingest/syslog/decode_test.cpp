#include "ingest/syslog/decode.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

constexpr int64_t NOW_NS = 1'795'348'800'000'000'000;  // 2026-11-22T12:00:00Z

/// priority|seconds before now|host|app|process|id|text
std::string read(std::string_view bytes) {
    ingest::LineClock clock{Zone{}};
    const ingest::syslog::Message m = ingest::syslog::decode(bytes, clock, NOW_NS);
    return fmt::format("{}|{}|{}|{}|{}|{}|{}", m.priority ? std::to_string(*m.priority) : "",
                       m.time_ns ? std::to_string((NOW_NS - *m.time_ns) / 1'000'000'000) : "", m.host, m.app, m.process,
                       m.id, m.text);
}

}  // namespace

TEST_CASE("RFC 5424: all fields, and structured data") {
    CHECK(read("<165>1 2026-11-22T11:59:00.003Z web01 shop 8710 ID47 - hello") == "165|59|web01|shop|8710|ID47|hello");
    CHECK(read("<34>1 - - - - - -") == "34||||||");
    CHECK(read("<34>1 2026-11-22T11:59:00Z h a - - \xEF\xBB\xBFpay") == "34|60|h|a|||pay");
    CHECK(read("<34>1 2026-11-22T11:59:00Z h a - - -  rsyslog") == "34|60|h|a|||rsyslog");
    ingest::LineClock clock{Zone{}};
    const auto m = ingest::syslog::decode(
        R"(<13>1 2026-11-22T11:59:00Z h a - - [timeQuality tzKnown="1"][x@1 user="a \"b\" \] \\" n="1"] [text])", clock,
        NOW_NS);
    REQUIRE(m.fields.size() == 2);
    CHECK(m.fields[0].first == "user");
    CHECK(m.fields[0].second == R"(a "b" ] \)");
    CHECK(m.text == "[text]");
    CHECK(read(R"(<13>1 2026-11-22T11:59:00Z h a - - [x@1 torn="1)") == R"(13|60|h|a|||[x@1 torn="1)");
}

TEST_CASE("RFC 3164, also without host, process or priority, and with rsyslog's times") {
    CHECK(read("<34>Nov 22 11:59:00 web01 su[42]: 'su root' failed\n") == "34|60|web01|su|42||'su root' failed");
    CHECK(read("<34>Nov 22 11:59:00 su: failed") == "34|60||su|||failed");
    CHECK(read("Nov 22 11:59:00 web01 kernel: [1.0] up") == "|60|web01|kernel|||[1.0] up");
    CHECK(read("<13>2026-11-22T12:59:00+01:00 web01 app[1]: x") == "13|60|web01|app|1||x");
    CHECK(read("<13>app[7]: x") == "13|||app|7||x");
    CHECK(read("<13>GET http://a/b: 10:15") == "13||||||GET http://a/b: 10:15");
    CHECK(read("no syslog at all") == "||||||no syslog at all");
}

TEST_CASE("what devices send") {
    // Cisco: IOS with a number, a name and a clock that is not set; NX-OS; ASA
    CHECK(read("<189>29: *Mar  1 18:48:50.483 UTC: %SYS-5-CONFIG_I: Configured") ==
          "189|||SYS||CONFIG_I|%SYS-5-CONFIG_I: Configured");
    CHECK(read("<187>123: sw1: Nov 22 11:59:00.000 CET: %LINK-3-UPDOWN: down") ==
          "187|3660|sw1|LINK||UPDOWN|%LINK-3-UPDOWN: down");
    CHECK(read("<189>: 2026 Nov 22 11:59:00 UTC: %ETHPORT-5-IF_UP: up") ==
          "189|60||ETHPORT||IF_UP|%ETHPORT-5-IF_UP: up");
    CHECK(read("<166>Nov 22 2026 11:59:00 fw : %ASA-6-302013: Built") == "166|60|fw|ASA||302013|%ASA-6-302013: Built");
    CHECK(read("<189>45: sw1: 3w2d: %SYS-5-CONFIG_I: x") == "189||sw1|SYS||CONFIG_I|%SYS-5-CONFIG_I: x");
    CHECK(read("<188>Nov 22 2026 11:59:00 hw %%01IFNET/4/UP(l)[12]:x") ==
          "188|60|hw|IFNET||UP|%%01IFNET/4/UP(l)[12]:x");
    // Meraki, Fortinet
    CHECK(read("<134>1 1795348740.5 mx events type=vpn") == "134|59|mx||||events type=vpn");
    CHECK(read("<189>date=2026-11-22 time=11:59:00 devname=\"fg\" level=\"notice\" msg=\"x\"")
              .starts_with("189|60|fg||||date="));
}

TEST_CASE("words, zones, years and sequence numbers become neither host nor program") {
    const std::pair<std::string, std::string> cases[] = {
        {"CST fw sshd[1]: x", "fw|sshd|1||x"},
        {"UTC 2026 fw sshd[1]: x", "fw|sshd|1||x"},
        {"IST sshd[1]: x", "|sshd|1||x"},
        {"ERROR disk is full", "||||ERROR disk is full"},
        {"id=firewall sn=1 m=2", "||||id=firewall sn=1 m=2"},
        {"CEF:0|Acme|Big Wall|1", "||||CEF:0|Acme|Big Wall|1"},
        {"[12.5] eth0 is up", "||||[12.5] eth0 is up"},
        {"4711 link is up", "||||4711 link is up"},
        {"4711: link: up", "||||4711: link: up"},
        {"10.0.0.1 link is up", "10.0.0.1||||link is up"},
        {"fw 4711: link is up", "fw||||4711: link is up"},
        {"fw rule=5: dropped", "fw||||rule=5: dropped"},
        {"fw 123456789012[7]: x", "fw|123456789012|7||x"},
        {"Gate Gate dnsmasq-dhcp[31]: x", "Gate|dnsmasq-dhcp|31||x"},
        {"gate.example.org Gate kernel: x", "gate.example.org|kernel|||x"},
        {"gate gate is open", "gate||||gate is open"},
        {"gate other words: x", "gate||||other words: x"},
        {"10.0.0.2 00076 ports: x", "10.0.0.2|ports||00076|x"},
        {"fw 12000 packets: dropped", "fw||||12000 packets: dropped"},
        {"sw %LINK-I-Up: gi1", "sw|LINK||Up|%LINK-I-Up: gi1"},
        {"sw 45: *Mar  1 18:48:50: %SYS-5-CONFIG_I: x", "sw|SYS||CONFIG_I|45: *Mar  1 18:48:50: %SYS-5-CONFIG_I: x"},
        {"ap 784558aabbcc,U6-Lite-6.5.28+14491: hostapd[9]: x", "ap|hostapd|9||x"},
    };
    for (const auto& [rest, expected] : cases)
        CHECK(read("<13>Nov 22 11:59:00 " + rest) == "13|60|" + expected);
    CHECK(read("<187>wlc: *spamApTask0: Nov 22 11:59:00.000: %CAPWAP-3-ECHO_ERR: x") ==
          "187|60|wlc|CAPWAP||ECHO_ERR|%CAPWAP-3-ECHO_ERR: x");
    CHECK(read("<187>12: RP/0/CPU0:Nov 22 11:59:00 UTC: ifmgr[2]: %PKT-LINK-3-UPDOWN : x")
              .starts_with("187|||PKT-LINK||UPDOWN|"));
}

TEST_CASE("spaces may follow the priority") {
    CHECK(read("<14> Nov 22 11:59:00 sw app: x") == "14|60|sw|app|||x");
    CHECK(read("<14> 1 2026-11-22T11:59:00Z sw app - - - x") == "14|60|sw|app|||x");
}

TEST_CASE("odd priorities are taken as far as they mean something") {
    CHECK(read("<999>a: x") == "999|||a|||x");
    CHECK(ingest::syslog::facility_name(999).empty());
    CHECK(ingest::syslog::severity_name(999) == "debug");
    CHECK(read("<1234>x") == "||||||<1234>x");
    CHECK(read("<>x") == "||||||<>x");
    CHECK(ingest::syslog::facility_name(34) == "auth");
    CHECK(ingest::syslog::severity_name(34) == "crit");
}

TEST_CASE("a message that begins with the number 1 is not an RFC 5424 header") {
    for (const std::string text :
         {"1 - job failed on host web-3 today", "1 2 3 testing", "1 404 error in the last minute"})
        CHECK(read("<14>" + text) == "14||||||" + text);
    CHECK(read("<14>1 - h a 1 ID - text") == "14||h|a|1|ID|text");
    CHECK(read("<14>1 - h a - - text") == "14||h|a|||text");
}
