#include "forward/uplink/uplink.h"

#include "codec/prometheus_message.h"
#include "codec/protobuf.h"
#include "codec/standalone_samples.h"
#include "forward/line_requests.h"
#include "forward/uplink/receiver.h"
#include "forward/write_request.h"
#include "http/server_header.h"
#include "journal/segment_log.h"
#include "support/faulty_file.h"

#include <doctest/doctest.h>

#include <optional>
#include <random>

using namespace belfry;
using namespace belfry::forward;

namespace {

constexpr int64_t SITE_HOUR_MS = 3'600'000;
constexpr int64_t SITE_START_MS = 1'800'000'000'000;

std::vector<std::string_view> nested(std::string_view message, uint32_t field) {
    std::vector<std::string_view> out;
    for (codec::ProtoReader in(message); in.next();)
        if (in.field() == field) out.push_back(in.bytes());
    return out;
}

int64_t integer_field(std::string_view message, uint32_t field) {
    for (codec::ProtoReader in(message); in.next();)
        if (in.field() == field) return in.int64();
    return 0;
}

/// An agent, its server, and a link of 32 kbit/s with 600 ms of latency, in simulated time.
struct EdgeSite {
    explicit EdgeSite(uint64_t seed, int64_t clock_error_ms = 0) : random(seed), disk(seed) {
        clock.jump_ms(clock_error_ms);
        start_server();
        start_agent();
    }

    void start_server() {
        const auto store = [this](bool is_lines) {
            return [this, is_lines](const http::Request& request) {
                const std::string message = codec::decompress(codec::Coding::snappy, request.body).value();
                line_requests += is_lines;
                for (const std::string_view series : nested(message, 1))
                    for (const std::string_view item : nested(series, 2)) {
                        const int64_t time_ms =
                            is_lines ? integer_field(nested(item, 1).at(0), 1) * 1'000 : integer_field(item, 2);
                        if (postpones_future && time_ms > true_clock.now_ms() + 600'000)
                            return http::error_response(
                                503, "unavailable",
                                fmt::format("({}.future_max): retry later", is_lines ? "logs" : "metric"));
                        if (is_lines)
                            lines.emplace(nested(item, 2).at(0), time_ms / 1'000);
                        else
                            samples.emplace(nested(series, 1).at(0), time_ms);
                    }
                return http::empty_response();
            };
        };
        server = std::make_unique<UplinkReceiver>(
            UplinkReceiver::Parts{true_clock,
                                  server_disk,
                                  "/forward/receipts",
                                  {},
                                  {{Protocol::loki, store(true)}, {Protocol::remote_write, store(false)}}});
    }

    void start_agent() {
        journal::JournalConfig journal;
        journal.directory = "/log";
        journal.segment_bytes = 64 << 10;
        wal = queue::Queue::open(journal::SegmentLog::open(disk, clock, journal).value(), clock, {.gather_ms = 0})
                  .value();
        spool = open_wal_spool(*wal, spool_bytes).value();
        const std::vector<DestinationConfig> all = destinations_at("http://server", {});
        const auto make_builder = [this](const DestinationConfig& to) -> std::unique_ptr<Outgoing> {
            if (to.protocol == Protocol::loki) return std::make_unique<LineRequestBuilder>(to);
            return std::make_unique<WriteRequestBuilder>(to, model::Labels(), names, 0);
        };
        std::vector<DestinationConfig> used = {all[0], all[2]};
        if (tenant != "default")
            std::ranges::copy_if(all, std::back_inserter(used),
                                 [](const auto& to) { return to.other_tenants && to.protocol == Protocol::loki; });
        uplink = Uplink::open({*spool,
                               clock,
                               used,
                               make_builder,
                               {{all[2].name, first_lines}},
                               std::bind_front(&EdgeSite::exchange, this),
                               [this] { return true_clock.now_ms(); }})
                     .value();
        wal->start_retention();
    }

    void cut_power(int64_t clock_step_ms = 0) {
        wal->housekeep_now();
        disk.die_after_operations(0);
        uplink.reset();
        spool.reset();
        wal.reset();
        disk.power_cut();
        clock.jump_ms(clock_step_ms);
        start_agent();
    }

    Result<http::FetchResponse> exchange(const http::FetchRequest& request) {
        if (!is_online) return make_error(Code::unavailable, "no route");
        sent_bytes += request.body.size();
        pass(std::min(600 + static_cast<int64_t>(request.body.size()) / 4, body_total_ms));
        if (static_cast<int64_t>(request.body.size()) / 4 > body_total_ms) return http::FetchResponse{408, {}, ""};
        if (has_captive_portal) return http::FetchResponse{302, {}, "<html>Log in</html>"};
        if (proxy_response) return *proxy_response;
        std::vector<std::pair<std::string, std::string>> own_headers = {{"x-content-type-options", "nosniff"}};
        if (sends_server_header) own_headers.emplace_back(http::SERVER_HEADER, "1");
        if (std::ranges::count(request.headers, "X-Scope-OrgID", &std::pair<std::string, std::string>::first) > 0)
            return http::FetchResponse{403, own_headers, ""};
        if (request.body.size() > proxy_bytes_max) return http::FetchResponse{413, {}, ""};
        const http::Response response = server->receive({.body = std::string(request.body)});
        if (loses_one_in != 0 && random() % loses_one_in == 0) return make_error(Code::timeout, "lost response");
        own_headers.insert(own_headers.end(), response.headers.begin(), response.headers.end());
        return http::FetchResponse{response.status, own_headers, response.body};
    }

    void pass(int64_t ms) {
        clock.advance_ms(ms);
        true_clock.advance_ms(ms);
    }

    void run_for(int64_t ms) {
        for (const int64_t end_ms = true_clock.now_ms() + ms; true_clock.now_ms() < end_ms;)
            pass(std::min<int64_t>(uplink->step(), 1'000));
    }

    /// Returns the last line.
    std::string write(uint32_t line_count, uint32_t series_count = 1, int phrases_per_line = 1) {
        model::MetricBatch batch;
        batch.times_ms = {clock.now_ms()};
        for (uint32_t id = 0; id < series_count; ++id) {
            batch.add_series(id,
                             model::Labels::from({{"__name__", fmt::format("node_{:x}", id * 2654435761U)}}).bytes());
            batch.ids.push_back(id);
            batch.time_index.push_back(0);
            batch.values.push_back(static_cast<double>(id % 5 == 0 ? random() % 1'000'000 : id));
        }
        REQUIRE(wal->append(queue::Topic::metrics, codec::encode_standalone_samples(batch))->wait().ok());
        written_samples += series_count;
        if (line_count == 0) return "";
        model::LogLines logs;
        logs.tenant = tenant;
        logs.streams.push_back(
            {logs.texts.emplace_back(model::Labels::from({{"app", "pump"}}).bytes()), 0, line_count});
        for (uint32_t i = 0; i < line_count; ++i) {
            std::string& text = logs.texts.emplace_back();
            for (int k = 0; k < phrases_per_line; ++k)
                text += fmt::format("{} {} {}", random(), random(), random());
            logs.lines.push_back({clock.now_ns(), text});
            written_lines.emplace(logs.texts.back(), true_clock.now_ms() / 1'000);
        }
        REQUIRE(wal->append(queue::Topic::logs, codec::encode_log_lines(logs))->wait().ok());
        return logs.texts.back();
    }

    void check_delivered() const {
        CHECK(lines.size() == written_lines.size());
        CHECK((lines == written_lines));
        CHECK(samples.size() == written_samples);
        for (const DestinationStatus& status : uplink->status())
            CHECK(status.records_given_up + status.overflow_items == 0);
    }

    std::mt19937_64 random;
    tests::FaultyFileSystem disk;
    tests::FaultyFileSystem server_disk{0};
    ManualClock clock{SITE_START_MS};
    ManualClock true_clock{SITE_START_MS};
    SeriesNames names;
    std::string tenant = "default";  // of the lines; the server forbids any other
    UnsentRange first_lines;         // as an earlier release left them
    int64_t body_total_ms = 300'000;
    size_t line_requests = 0;
    std::optional<http::FetchResponse> proxy_response;  // in the server's place
    bool sends_server_header = true;
    bool has_captive_portal = false;
    bool postpones_future = false;
    bool is_online = false;
    uint64_t loses_one_in = 0;
    uint64_t spool_bytes = 1 << 30;
    size_t proxy_bytes_max = SIZE_MAX;
    size_t sent_bytes = 0;
    size_t written_samples = 0;
    std::multimap<std::string, int64_t> lines, written_lines;  // with their second
    std::set<std::pair<std::string, int64_t>> samples;
    std::unique_ptr<UplinkReceiver> server;
    std::unique_ptr<queue::Queue> wal;
    std::unique_ptr<Spool> spool;
    std::unique_ptr<Uplink> uplink;
};

}  // namespace

TEST_CASE("uplink: a week offline, power cuts and lost responses lose and duplicate nothing") {
    for (uint64_t seed = 1; seed <= 3; ++seed) {
        CAPTURE(seed);
        EdgeSite site(seed);
        for (int hour = 0; hour < 7 * 24; ++hour) {
            site.write(60);
            site.run_for(2'000);
            site.pass(SITE_HOUR_MS);
            if (site.random() % 24 == 0) site.cut_power();
        }
        site.is_online = true;
        site.loses_one_in = 4;
        for (int round = 0; round < 40; ++round) {
            site.write(10);
            site.run_for(static_cast<int64_t>(1 + site.random() % 12'000));
            if (site.random() % 3 == 0) site.cut_power();
            if (site.random() % 5 == 0) site.start_server();
            if (site.random() % 10 == 0) site.pass(48 * SITE_HOUR_MS);
        }
        site.run_for(SITE_HOUR_MS / 2);
        site.check_delivered();
    }
}

TEST_CASE("uplink: current data arrives within 30 s while a backlog drains at 32 kbit/s") {
    EdgeSite site(1);
    for (int hour = 0; hour < 5; ++hour) {
        site.write(5'000, 5'000);
        site.run_for(20'000);
        site.pass(SITE_HOUR_MS);
    }
    site.is_online = true;
    site.run_for(1);
    for (int round = 0; round < 4; ++round) {
        const int64_t written_ms = site.clock.now_ms();
        const std::string line = site.write(1);
        const auto is_current = [&](const auto& sample) { return sample.second == written_ms; };
        while (!site.lines.contains(line) || std::ranges::none_of(site.samples, is_current)) {
            site.run_for(1);
            REQUIRE(site.clock.now_ms() - written_ms <= 30'000);
        }
    }
    CHECK(site.lines.size() < site.written_lines.size() / 2);
    site.run_for(600'000);
    site.check_delivered();
}

TEST_CASE("uplink: recurring series take under two bytes per sample") {
    EdgeSite site(1);
    site.is_online = true;
    for (int round = 0; round <= 20; ++round) {
        site.write(0, 300);
        site.run_for(10'000);
        if (round == 0) site.sent_bytes = 0;
    }
    site.check_delivered();
    CHECK(site.sent_bytes < size_t{2} * 20 * 300);
}

TEST_CASE("uplink: a request that a proxy rejects for its size is split") {
    EdgeSite site(1);
    site.is_online = true;
    site.proxy_bytes_max = 1'000;
    site.write(200, 500);
    site.run_for(300'000);
    site.check_delivered();
}

TEST_CASE("uplink: only the server's response settles a request") {
    const std::pair<std::string, std::string> nosniff{"x-content-type-options", "nosniff"};
    const std::vector<http::FetchResponse> faults = {{200, {}, "{}"},
                                                     {204, {}, ""},
                                                     {204, {nosniff}, ""},
                                                     {400, {}, ""},
                                                     {400, {nosniff, {"content-type", "text/plain"}}, "bad request"},
                                                     {413, {}, ""},
                                                     {422, {nosniff, {"content-type", "application/json"}}, "{}"}};
    for (const bool sends_server_header : {true, false}) {
        for (const http::FetchResponse& fault : faults) {
            CAPTURE(sends_server_header);
            CAPTURE(fault.status);
            EdgeSite site(1);
            site.is_online = true;
            site.sends_server_header = sends_server_header;
            site.write(1);
            site.run_for(10'000);
            site.proxy_response = fault;
            site.write(50, 5);
            site.run_for(60'000);
            const DestinationStatus status = site.uplink->status().back();
            // Without the header, a proxy that copies the server's success exactly goes unnoticed.
            if (!sends_server_header && fault.status == 204 && !fault.headers.empty()) continue;
            CHECK(status.delivery_error().starts_with(fmt::format("HTTP {} (not from Belfry)", fault.status)));
            CHECK(status.rejection_status == fault.status);
            site.proxy_response.reset();
            site.write(1);
            site.run_for(60'000);
            site.check_delivered();
            CHECK(site.uplink->status().back().trouble.empty());
        }
    }
}

TEST_CASE("uplink: an item that is too large for a proxy waits, and later data overtakes it") {
    EdgeSite site(1);
    site.is_online = true;
    site.proxy_bytes_max = 1'000;
    const std::string large = site.write(1, 1, 100);
    site.run_for(30'000);
    const std::string small = site.write(1);
    site.run_for(30'000);
    CHECK(site.lines.contains(small));
    CHECK_FALSE(site.lines.contains(large));
    CHECK(site.uplink->status().back().rejection_status == 413);
    site.cut_power();
    site.proxy_bytes_max = SIZE_MAX;
    site.run_for(60'000);
    site.check_delivered();
    CHECK(site.uplink->status().back().trouble.empty());
}

TEST_CASE("uplink: a full spool drops its oldest records and reports them") {
    EdgeSite site(1);
    site.spool_bytes = 200 << 10;
    site.cut_power();
    std::string last;
    for (int i = 0; i < 100; ++i) {
        last = site.write(100);
        site.run_for(1'000);
        site.wal->housekeep_now();
    }
    site.is_online = true;
    site.run_for(600'000);
    const DestinationStatus status = site.uplink->status().back();
    CHECK(status.has_recent_loss);
    CHECK(site.lines.contains(last));
    CHECK(status.records_given_up == 0);
    CHECK(site.lines.size() + status.overflow_items == site.written_lines.size());
    CHECK(describe_overflow(site.uplink->status(), "the limit") ==
          fmt::format("Dropped {} lines and {} samples, because the backlog exceeded the limit.",
                      site.written_lines.size() - site.lines.size(), site.written_samples - site.samples.size()));
    site.wal->housekeep_now();
    CHECK(site.wal->log_use().used_bytes <= site.spool_bytes);
}

TEST_CASE("uplink: an overflow is reported when the link returns, even after restarts and hours") {
    EdgeSite site(1);
    site.spool_bytes = 200 << 10;
    site.cut_power();
    for (int i = 0; i < 100; ++i) {
        site.write(100);
        site.run_for(1'000);
        site.wal->housekeep_now();
    }
    site.run_for(600'000);
    const uint64_t lost = site.uplink->status().back().overflow_items;
    REQUIRE(lost > 0);
    site.cut_power();
    site.pass(5 * SITE_HOUR_MS);
    site.run_for(1'000);
    site.is_online = true;
    site.run_for(600'000);
    CHECK(site.uplink->status().back().has_recent_loss);
    CHECK(site.uplink->status().back().overflow_items == lost);
    CHECK(site.lines.size() + lost == site.written_lines.size());
    site.run_for(SITE_HOUR_MS);
    site.cut_power();
    CHECK_FALSE(site.uplink->status().back().has_recent_loss);
}

TEST_CASE("uplink: data from before the clock was set arrives at its true time") {
    for (const int64_t error_ms : {60'000 - SITE_START_MS, -72 * SITE_HOUR_MS}) {
        EdgeSite site(1, error_ms);
        site.write(3);
        site.run_for(100'000);
        site.is_online = true;  // before NTP
        site.write(3);
        site.run_for(20'000);
        CHECK(site.uplink->status().back().trouble.find("clock") != std::string::npos);
        site.is_online = false;
        site.clock.jump_ms(-error_ms);
        site.write(3);
        site.run_for(1'000);
        site.cut_power();
        site.is_online = true;
        site.run_for(30'000);
        site.check_delivered();
        CHECK(site.samples.begin()->second == SITE_START_MS);
    }
}

TEST_CASE("uplink: a run that never learned the time is placed before the next one") {
    EdgeSite site(1, 60'000 - SITE_START_MS);
    site.write(1);
    site.pass(SITE_HOUR_MS);
    site.write(1);
    site.pass(1'000);
    site.cut_power(60'000 - site.clock.now_ms());
    site.write(1);
    site.clock.jump_ms(site.true_clock.now_ms() - site.clock.now_ms());
    site.is_online = true;
    site.run_for(30'000);
    site.check_delivered();
}

TEST_CASE("uplink: a step after the server has confirmed the clock changes no timestamp") {
    EdgeSite site(1);
    site.is_online = true;
    site.write(1);
    site.run_for(10'000);
    site.write(1);
    site.clock.jump_ms(5 * SITE_HOUR_MS);
    site.run_for(10'000);
    site.check_delivered();
}

TEST_CASE("uplink: sample columns keep every bit, and reject truncation and excess") {
    std::string series;
    codec::append_prometheus_labels(series, 1, model::Labels::from({{"__name__", "a"}}));
    for (const int64_t time_ms : {INT64_MAX, INT64_MIN, int64_t{0}})
        for (const double value :
             {0.0, -0.0, 0.1, -7.0, 0x1p53 - 1, 1 - 0x1p53, 1e300, std::bit_cast<double>(0x7ff0000000000002)})
            codec::append_prometheus_sample(series, 2, time_ms, value);
    std::string request;
    codec::ProtoWriter(request).bytes(1, series);
    const std::string columns = to_columns(request);
    for (size_t size = 0; size < columns.size(); ++size)
        CHECK(!from_columns(columns.substr(0, size), 1 << 20).ok());
    CHECK(from_columns(columns, 100).error().code == Code::too_large);
    codec::ProtoWriter(request).bytes(3, "metadata");
    CHECK(from_columns(to_columns(request), 1 << 20).value() == request);
}

TEST_CASE("uplink: data that the server postpones does not block that from after the clock's correction") {
    EdgeSite site(1, 2 * SITE_HOUR_MS);
    site.postpones_future = site.is_online = true;
    for (int round = 0; round < 50; ++round) {
        site.write(1);
        site.run_for(60'000);
    }
    CHECK(site.samples.empty());
    for (auto& [text, second] : site.written_lines)
        second += 2 * SITE_HOUR_MS / 1'000;  // a backward step corrects no timestamps
    site.clock.jump_ms(-2 * SITE_HOUR_MS);
    site.write(1);
    site.run_for(60'000);
    CHECK(site.samples.size() == 1);
    CHECK(site.lines.size() == 1);
    site.postpones_future = false;
    site.run_for(120'000);
    site.check_delivered();
}

TEST_CASE("uplink: a captive portal does not confirm the clock") {
    EdgeSite site(1, -72 * SITE_HOUR_MS);
    site.has_captive_portal = site.is_online = true;
    site.write(0);
    site.run_for(20'000);
    site.clock.jump_ms(72 * SITE_HOUR_MS);
    site.has_captive_portal = false;
    site.run_for(60'000);
    site.check_delivered();
    CHECK(site.samples.begin()->second == SITE_START_MS);
}

TEST_CASE("uplink: a batch that an earlier release has begun keeps its requests, unless they cannot arrive") {
    for (const bool can_arrive : {true, false}) {
        EdgeSite site(1);
        site.write(6'000, 1, 8);
        site.first_lines = {.batch_end = site.spool->end_offset(queue::Topic::logs), .in_doubt = true};
        site.cut_power();
        site.is_online = true;
        if (!can_arrive) site.body_total_ms = 61'000;
        site.run_for(SITE_HOUR_MS);
        site.check_delivered();
        CHECK((site.line_requests == 3) == can_arrive);
    }
}

TEST_CASE("uplink: a forbidden tenant's data waits for a day, and then releases the spool") {
    EdgeSite site(1);
    site.tenant = "other";
    site.cut_power();
    site.is_online = true;
    site.write(3);
    site.run_for(300'000);
    CHECK(site.uplink->status().back().backlog->records > 0);
    CHECK(site.uplink->status().back().delivery_error().starts_with("HTTP 403"));
    site.pass(24 * SITE_HOUR_MS);
    site.run_for(120'000);
    const DestinationStatus status = site.uplink->status().back();
    CHECK(status.backlog->records == 0);
    CHECK(status.has_recent_loss);
    CHECK(status.rejection.ends_with("admin key"));
    CHECK(status.delivery_error().empty());
}
