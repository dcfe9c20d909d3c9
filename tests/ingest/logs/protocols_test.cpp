// Rules that hold for every log protocol.
#include "base/bytes.h"
#include "codec/protobuf.h"
#include "ingest/elasticsearch/decode.h"
#include "ingest/files/map.h"
#include "ingest/fluent/decode.h"
#include "ingest/gelf/decode.h"
#include "ingest/journald/map.h"
#include "ingest/loki/decode.h"
#include "ingest/otlp/logs.h"
#include "ingest/syslog/map.h"
#include "support/memory_log.h"
#include "support/recorded_lines.h"

#include <doctest/doctest.h>

using namespace belfry;

namespace {

using Labels = std::map<std::string, std::string>;
constexpr int64_t SECOND_NS = 1'000'000'000;
constexpr int64_t NOW_S = 1'795'348'800;

/// The line "hello" from a host.
struct Event {
    std::string host = "web";
    int64_t time_s = NOW_S - 5;
};

std::string message_field(uint32_t number, std::string_view bytes) {
    std::string out;
    codec::ProtoWriter(out).bytes(number, bytes);
    return out;
}
std::string key_value(std::string_view key, std::string_view any_value) {
    return message_field(1, key) + message_field(2, any_value);
}
std::string otlp_request(const Event& event, std::string_view more_fields = {}) {
    std::string record = "\x09";  // the time, as fixed64
    put_le(record, event.time_s * SECOND_NS);
    record += message_field(5, message_field(1, "hello")).append(more_fields);
    const std::string resource = message_field(1, key_value("host.name", message_field(1, event.host)));
    return message_field(1, message_field(1, resource) + message_field(2, message_field(2, record)));
}

std::string json_record(const Event& event) {
    return fmt::format(R"({{"message":"hello","host":"{}","time":{}}})", event.host, event.time_s);
}
std::string syslog_line(const Event& event) {
    const DateTime at = date_time_at(event.time_s * 1'000);
    return fmt::format("{}-{:02}-{:02}T{:02}:{:02}:{:02}Z {} app[1]: hello", at.year, at.month, at.day, at.hour,
                       at.minute, at.second, event.host);
}
std::string msgpack_text(std::string_view text) {
    return std::string{'\xda', static_cast<char>(text.size() >> 8), static_cast<char>(text.size())}.append(text);
}
void add_tailed(std::string line, ingest::LineBuilder& to) {
    ingest::LineClock clock{Zone{}};
    ingest::files::FileMapper({.path = "a.log", .host = "here", .service = "a"}, clock, to)
        .add(to.keep(std::move(line)));
}

struct Protocol {
    std::string name;
    bool reports_rejections;  // to the sender
    void (*send)(const Event& event, ingest::LineBuilder& to);
};
/// Those in which Belfry picks the stream labels. Loki's and Monasca's clients choose their own.
const Protocol PROTOCOLS[] = {
    {"OTLP", true,
     [](const Event& event, ingest::LineBuilder& to) {
         CHECK(ingest::otlp::decode_logs(to.keep(otlp_request(event)), to).ok());
     }},
    {"Elasticsearch, JSON lines and imports", true,
     [](const Event& event, ingest::LineBuilder& to) {
         const std::string body = "{\"index\":{}}\n" + json_record(event);
         CHECK(ingest::elasticsearch::decode_bulk(body, "", ingest::RecordFields::usual(), to).ok());
     }},
    {"Loki", true,
     [](const Event& event, ingest::LineBuilder& to) {
         const std::string body =
             fmt::format(R"({{"streams":[{{"stream":{{"host":"{}"}},"values":[["{}","hello"]]}}]}})", event.host,
                         event.time_s * SECOND_NS);
         CHECK(ingest::loki::decode_json(to.keep(body), to).ok());
     }},
    {"tailed JSON", false, [](const Event& event, ingest::LineBuilder& to) { add_tailed(json_record(event), to); }},
    {"tailed syslog", false, [](const Event& event, ingest::LineBuilder& to) { add_tailed(syslog_line(event), to); }},
    {"syslog", false,
     [](const Event& event, ingest::LineBuilder& to) {
         ingest::syslog::MessageMapper(Zone{}).add(to.keep("<13>" + syslog_line(event)), "", to.now_ns(), to);
     }},
    {"GELF", false,
     [](const Event& event, ingest::LineBuilder& to) {
         const std::string json =
             fmt::format(R"({{"short_message":"hello","host":"{}","timestamp":{}}})", event.host, event.time_s);
         CHECK(ingest::gelf::decode(json, "", to.now_ns(), to).ok());
     }},
    {"Fluent", false,
     [](const Event& event, ingest::LineBuilder& to) {
         std::string message = "\x93" + msgpack_text("tag") + "\xce";
         put_le(message, __builtin_bswap32(static_cast<uint32_t>(event.time_s)));
         message +=
             "\x82" + msgpack_text("log") + msgpack_text("hello") + msgpack_text("host") + msgpack_text(event.host);
         std::string answers;
         CHECK(ingest::fluent::decode(to.keep(message), {}, to, answers).ok());
     }},
    {"journal", false,
     [](const Event& event, ingest::LineBuilder& to) {
         const std::string time_us = std::to_string(event.time_s * 1'000'000);
         const ingest::journald::Entry entry{
             {{"MESSAGE", to.keep("hello")}, {"_HOSTNAME", to.keep(event.host)}, {"__REALTIME_TIMESTAMP", time_us}}};
         ingest::journald::add(entry, to);
     }},
};

/// The lines that are stored with a retention of one day.
std::vector<tests::RecordedLines::Line> stored(const std::function<void(ingest::LineBuilder&)>& send) {
    tests::RecordedLines sink;
    ingest::LineBuilder lines(
        "default", sink.config,
        {.now_ns = sink.now_ns, .oldest_ns = (NOW_S - 86'400) * SECOND_NS, .newest_ns = (NOW_S + 600) * SECOND_NS});
    send(lines);
    CHECK(sink.write(std::move(lines)).ok());
    return sink.lines;
}

}  // namespace

TEST_CASE("every protocol: a host that is too long for a label becomes a field") {
    const Event event{.host = std::string(3'000, 'h')};
    for (const Protocol& protocol : PROTOCOLS) {
        CAPTURE(protocol.name);
        const auto lines = stored([&](ingest::LineBuilder& to) { protocol.send(event, to); });
        REQUIRE(lines.size() == 1);
        CHECK(lines[0].text == "hello");
        CHECK(lines[0].time_ns == event.time_s * SECOND_NS);
        CHECK(lines[0].stream.size() < 100);
        CHECK(lines[0].labels.at(protocol.name == "OTLP" ? "host_name" : "host") == event.host);
    }
}

TEST_CASE("every protocol that cannot report a rejection: a wrong clock costs no line") {
    for (const Protocol& protocol : PROTOCOLS)
        for (const int64_t time_s : {int64_t{90}, NOW_S + 7'200}) {
            if (protocol.reports_rejections) continue;
            CAPTURE(protocol.name);
            CAPTURE(time_s);
            const auto lines = stored([&](ingest::LineBuilder& to) { protocol.send({.time_s = time_s}, to); });
            REQUIRE(lines.size() == 1);
            CHECK(lines[0].time_ns == NOW_S * SECOND_NS);
        }
}

TEST_CASE("every protocol: a secret with punctuation in a field name is redacted") {
    ManualClock clock(NOW_S * 1'000);
    const auto wal =
        queue::Queue::open(std::make_unique<tests::MemoryLog>(std::make_shared<tests::MemoryLog::Disk>()), clock, {})
            .value();
    const ingest::LogWriter writer(clock, *wal, {}, ingest::LineSecrets::make({.secrets = {"mail", "token"}}).value());
    for (const std::string name : {"hunter2@shop.example", "glpat-hunter2-0123456789abcdef"}) {
        const auto check = [&](std::string_view protocol, const std::function<void(ingest::LineBuilder&)>& send) {
            CAPTURE(protocol);
            CAPTURE(name);
            ingest::LineBuilder lines = writer.begin("default");
            send(lines);
            const std::string payload = writer.prepare(std::move(lines)).value().record.payload;
            CHECK(payload.find("kept") != std::string::npos);
            CHECK(payload.find("hunter2") == std::string::npos);
        };
        const std::string member = fmt::format(R"("{}":"kept")", name);
        const std::string record = fmt::format(R"({{"message":"hello",{0},"users":{{{0}}}}})", member);
        check("OTLP", [&](ingest::LineBuilder& to) {
            const std::string pair = key_value(name, message_field(1, "kept"));
            const std::string map = key_value("users", message_field(6, message_field(1, pair)));
            CHECK(
                ingest::otlp::decode_logs(to.keep(otlp_request({}, message_field(6, pair) + message_field(6, map))), to)
                    .ok());
        });
        check("Loki", [&](ingest::LineBuilder& to) {
            const std::string body =
                fmt::format(R"({{"streams":[{{"stream":{{{0}}},"values":[["0","hello",{{{0}}}]]}}]}})", member);
            CHECK(ingest::loki::decode_json(to.keep(body), to).ok());
        });
        check("Monasca", [&](ingest::LineBuilder& to) {
            to.begin_stream({{name, "kept"}});
            to.add(0, "hello");
        });
        check("Elasticsearch, JSON lines and imports", [&](ingest::LineBuilder& to) {
            CHECK(ingest::elasticsearch::decode_bulk("{\"index\":{}}\n" + record, "", ingest::RecordFields::usual(), to)
                      .ok());
        });
        check("tailed JSON", [&](ingest::LineBuilder& to) { add_tailed(record, to); });
        check("syslog", [&](ingest::LineBuilder& to) {
            const std::string message = fmt::format(R"(<13>1 - web app - - [users {}="kept"] hello)", name);
            ingest::syslog::MessageMapper(Zone{}).add(to.keep(message), "", to.now_ns(), to);
        });
        check("GELF", [&](ingest::LineBuilder& to) {
            const std::string json = fmt::format(R"({{"short_message":"hello","_{}":"kept"}})", name);
            CHECK(ingest::gelf::decode(json, "", to.now_ns(), to).ok());
        });
        check("Fluent", [&](ingest::LineBuilder& to) {
            const std::string message = "\x93" + msgpack_text("tag") + "\xc0\x82" + msgpack_text("log") +
                                        msgpack_text("hello") + msgpack_text(name) + msgpack_text("kept");
            std::string answers;
            CHECK(ingest::fluent::decode(to.keep(message), {}, to, answers).ok());
        });
        check("journal", [&](ingest::LineBuilder& to) {
            const std::string time_us = std::to_string(NOW_S * 1'000'000);
            ingest::journald::add({{{"MESSAGE", "hello"}, {name, "kept"}, {"__REALTIME_TIMESTAMP", time_us}}}, to);
        });
    }
}

TEST_CASE("stream labels whose names become equal both keep their values") {
    const auto lines = stored([](ingest::LineBuilder& to) {
        to.begin_stream({{"a.b", "1"}, {"a_b", "2"}, {"c.d", "3"}, {"c-d", "3"}, {"service_name", "s"}});
        to.add(0, "");
        to.begin_stream({{"service_name", "t"}});
        to.add(0, "");
    });
    CHECK(lines.at(0).stream == R"({a_b="2",c_d="3",service_name="s"})");
    CHECK(lines.at(0).labels == Labels{{"a_b", "1"}});
    CHECK(lines.at(1).labels.empty());
}

TEST_CASE("OTLP logs keep the severity number, have maps flattened, and survive a value that is nested too deeply") {
    const auto map_of = [](std::string_view key, std::string_view value) {
        return message_field(6, message_field(1, key_value(key, value)));
    };
    std::string deep = message_field(1, "x");
    for (int i = 0; i < 40; ++i)
        deep = map_of("a", deep);
    const std::string fields = "\x10\x0e" + message_field(6, key_value("deep", deep)) +
                               message_field(6, key_value("http", map_of("request", map_of("id", "\x18\x07"))));
    const auto lines = stored(
        [&](ingest::LineBuilder& to) { CHECK(ingest::otlp::decode_logs(to.keep(otlp_request({}, fields)), to).ok()); });
    CHECK(lines.at(0).labels == Labels{{"deep", "[invalid value]"},
                                       {"detected_level", "warn"},
                                       {"http_request_id", "7"},
                                       {"severity_number", "14"}});
}
