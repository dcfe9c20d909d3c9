#include "forward/forwarder.h"

#include "codec/compress.h"
#include "codec/metric_record.h"
#include "codec/protobuf.h"
#include "forward/position_file.h"
#include "forward/stats.h"
#include "journal/segment_log.h"
#include "support/faulty_file.h"

#include "support/temp_dir.h"

#include <doctest/doctest.h>

#include <fstream>

using namespace belfry;
using namespace belfry::forward;
using belfry::tests::FaultyFileSystem;

namespace {

/// What a receiver of remote write sees: "labels time=value" of each sample.
struct Receiver {
    std::mutex mutex;  // guards all
    std::condition_variable changed;
    std::vector<std::string> samples;
    std::vector<int> answers;  // taken one a request; 204 when there are none
    std::string retry_after;
    size_t requests = 0;
    std::vector<std::pair<std::string, std::string>> headers;

    Post post() {
        return [this](const auto& sent_headers, const std::string& body) -> Result<PostAnswer> {
            const std::lock_guard lock(mutex);
            ++requests;
            headers = sent_headers;
            int status = 204;
            if (!answers.empty()) {
                status = answers.front();
                answers.erase(answers.begin());
            }
            changed.notify_all();
            if (status == 0) return make_error(Code::unavailable, "nobody answers there");
            if (status / 100 == 2) take(body);
            return PostAnswer{.status = status, .retry_after = retry_after, .body = "said"};
        };
    }
    void take(const std::string& body) {
        const auto plain = codec::decompress(codec::Coding::snappy, body);
        REQUIRE(plain.ok());
        codec::ProtoReader request(*plain);
        while (request.next()) {
            if (request.field() != 1) {
                samples.push_back("metadata");
                continue;
            }
            std::string labels;
            codec::ProtoReader series(request.bytes());
            while (series.next()) {
                codec::ProtoReader part(series.bytes());
                std::string name;
                double value = 0;
                while (part.next()) {
                    if (series.field() == 1 && part.field() == 1) name = part.bytes();
                    if (series.field() == 1 && part.field() == 2)
                        labels += name + "=" + std::string(part.bytes()) + " ";
                    if (series.field() == 2 && part.field() == 1) value = part.float64();
                    if (series.field() == 2 && part.field() == 2)
                        samples.push_back(fmt::format("{}{}={}", labels, part.int64(), value));
                    if (series.field() == 4 && part.field() == 15) samples.push_back(labels + "histogram");
                    if (series.field() == 3 && part.field() == 3) samples.push_back(labels + "exemplar");
                }
            }
        }
    }
    bool wait(const std::function<bool()>& done) {
        std::unique_lock lock(mutex);
        return changed.wait_for(lock, std::chrono::seconds(10), done);
    }
    std::vector<std::string> all(size_t count) {
        CHECK(wait([&] { return samples.size() >= count; }));
        const std::lock_guard lock(mutex);
        return samples;
    }
};

struct Bench {
    FaultyFileSystem files{1};
    queue::QueueConfig queue_config;
    std::unique_ptr<queue::Queue> queue;
    Receiver receiver;
    std::map<model::HeadId, std::string> known;  // what the store knows
    std::vector<uint64_t> waited;
    std::string url_and_name = "url: http://h:1/w\n  name: out";
    std::string extra;  // lines of the destination
    std::string dir = "/data/forward";
    bool positions_in_log = false;

    Bench() { open_queue(); }
    void open_queue() {
        queue.reset();
        journal::JournalConfig journal;
        journal.directory = "/log";
        journal.segment_bytes = 64 << 10;
        queue_config.disk_reserve_bytes = 0;
        queue_config.trim_bytes = 8 << 10;
        queue = queue::Queue::open(journal::SegmentLog::open(files, system_clock(), journal).value(), system_clock(),
                                   queue_config)
                    .value();
    }
    std::unique_ptr<Forwarder> open(model::Labels external = {}) {
        REQUIRE(files.make_dirs("/etc").ok());
        REQUIRE(write_file_atomically(
                    files, "/etc/p.yml",
                    "remote_write:\n- " + url_and_name +
                        "\n  queue_config: {batch_send_deadline: 1ms, min_backoff: 1ms, max_backoff: 2ms}\n" + extra)
                    .ok());
        auto out = Forwarder::open({.queue = *queue,
                                    .files = files,
                                    .clock = system_clock(),
                                    .dir = dir,
                                    .config = {.file = "/etc/p.yml"},
                                    .external_labels = std::move(external),
                                    .names = {.labels_of =
                                                  [this](auto ids, const auto& visit) {
                                                      for (size_t i = 0; i < ids.size(); ++i) {
                                                          const auto found = known.find(ids[i]);
                                                          visit(i, found == known.end() ? "" : found->second);
                                                      }
                                                  },
                                              .wait_applied = [this](uint64_t offset) { waited.push_back(offset); }},
                                    .positions_in_log = positions_in_log,
                                    .post = [this](const DestinationConfig&, Clock&, int) { return receiver.post(); }});
        REQUIRE_MESSAGE(out.ok(), (out.ok() ? "" : out.error().message));
        return std::move(out).value();
    }
    /// One sample of one series, its labels in the record when `named`.
    uint64_t put(model::HeadId id,
                 double value,
                 bool named,
                 const model::Labels& labels = {{"__name__", "m"}, {"job", "a"}}) {
        auto batch = std::make_shared<model::MetricBatch>();
        if (named) batch->add_series(id, labels.bytes());
        batch->times_ms = {static_cast<int64_t>(value) * 1000};
        batch->ids = {id};
        batch->time_index = {0};
        batch->values = {value};
        return put(batch);
    }
    uint64_t put(const std::shared_ptr<model::MetricBatch>& batch) {
        std::string payload;
        codec::encode_metric_record(*batch, payload);
        queue::Append record;
        record.topic = static_cast<uint32_t>(queue::Topic::metrics);
        record.payload = std::move(payload);
        return queue->append(std::move(record))->wait().value();
    }
};

}  // namespace

TEST_CASE("what comes in goes out, with the labels of the log or of the store") {
    Bench b;
    b.put(1, 1, true);  // before the destination was there
    const auto out = b.open({{"site", "north"}});
    out->start();
    b.put(7, 2, true);
    CHECK(b.receiver.all(1) == std::vector<std::string>{"__name__=m job=a site=north 2000=2"});
    b.known[8] = model::Labels({{"__name__", "old"}}).bytes();
    b.put(8, 3, false);
    CHECK(b.receiver.all(2).back() == "__name__=old site=north 3000=3");
    b.put(99, 4, false);  // nobody knows it: given up after the store was waited for
    b.put(7, 5, false);
    CHECK(b.receiver.all(3).back() == "__name__=m job=a site=north 5000=5");
    CHECK(b.waited == std::vector<uint64_t>{4});
    CHECK(b.receiver.headers ==
          std::vector<std::pair<std::string, std::string>>{{"Content-Type", "application/x-protobuf"},
                                                           {"Content-Encoding", "snappy"},
                                                           {"X-Prometheus-Remote-Write-Version", "0.1.0"},
                                                           {"User-Agent", "belfry"}});
}

TEST_CASE("a destination that is down, busy or asks for patience gets all of it in the end, in order") {
    Bench b;
    b.receiver.answers = {0, 500, 429, 503, 302, 401, 403, 404, 405, 407, 408, 410, 415, 421};
    const auto out = b.open();
    out->start();
    b.put(1, 1, true);
    CHECK(b.receiver.wait([&] { return b.receiver.requests >= 2; }));
    for (int i = 2; i <= 5; ++i)
        b.put(1, i, false);
    const auto got = b.receiver.all(5);
    REQUIRE(got.size() == 5);
    for (int i = 1; i <= 5; ++i)
        CHECK(got[static_cast<size_t>(i - 1)] == fmt::format("__name__=m job=a {}000={}", i, i));
    CHECK(out->status()[0].trouble.empty());
}

TEST_CASE("what a destination refuses for good is given up, and the next goes on") {
    Bench b;
    b.receiver.answers = {400};
    const auto out = b.open();
    out->start();
    b.put(1, 1, true);
    CHECK(b.receiver.wait([&] { return b.receiver.requests == 1; }));
    b.put(1, 2, false);
    CHECK(b.receiver.all(1) == std::vector<std::string>{"__name__=m job=a 2000=2"});
}

TEST_CASE("after a restart a destination goes on where it was; a damaged position sends the log again") {
    Bench b;
    auto out = b.open();
    out->start();
    b.put(1, 1, true);
    CHECK(b.receiver.all(1).size() == 1);
    out->stop();
    out.reset();
    CHECK(PositionFile(b.files, "/data/forward/out.position").load().value() == 1);
    b.put(1, 2, false);
    b.open_queue();
    b.known[1] = model::Labels({{"__name__", "m"}, {"job", "a"}}).bytes();
    out = b.open();
    out->start();
    CHECK(b.receiver.all(2).back() == "__name__=m job=a 2000=2");
    out.reset();
    REQUIRE(write_file_atomically(b.files, "/data/forward/out.position", "BFYFWD01rubbishrubbis").ok());
    out = b.open();
    out->start();
    CHECK(b.receiver.all(4).back() == "__name__=m job=a 2000=2");
}

TEST_CASE("the next node that leads goes on sending where the last one was, also when nothing had been sent yet") {
    Bench b;
    b.positions_in_log = true;
    const auto lead = [&](const std::string& node) {
        b.dir = "/" + node;
        auto out = b.open();
        out->start();
        return out;
    };
    b.receiver.answers.assign(100'000, 503);
    auto out = lead("one");
    b.put(1, 1, true);
    CHECK(b.receiver.wait([&] { return b.receiver.requests > 1; }));
    out.reset();
    {
        const std::lock_guard lock(b.receiver.mutex);
        b.receiver.answers.clear();
    }
    out = lead("two");
    CHECK(b.receiver.all(1) == std::vector<std::string>{"__name__=m job=a 1000=1"});
    out.reset();
    b.put(1, 2, true);
    b.open_queue();
    out = lead("one");
    b.put(1, 3, true);
    CHECK(b.receiver.all(3) ==
          std::vector<std::string>{"__name__=m job=a 1000=1", "__name__=m job=a 2000=2", "__name__=m job=a 3000=3"});
}

TEST_CASE("a derived name hides a token in the URL's path, and keeps the offset that was saved under the old name") {
    for (const bool is_cluster : {false, true}) {
        CAPTURE(is_cluster);
        Bench b;
        b.positions_in_log = is_cluster;
        const std::string url = "url: http://h:1/receiver/ZaVnC4dhaV2AyKv-8h==/write";
        b.url_and_name = url + "\n  name: h_1_receiver_ZaVnC4dhaV2AyKv-8h___write";  // as 0.1.0 derived it
        auto out = b.open();
        out->start();
        b.put(1, 1, true);
        REQUIRE(b.receiver.all(1).size() == 1);
        out.reset();
        b.put(1, 2, true);

        b.url_and_name = url;
        out = b.open();
        out->start();
        CHECK(b.receiver.all(2) == std::vector<std::string>{"__name__=m job=a 1000=1", "__name__=m job=a 2000=2"});
        const std::string name = out->status().front().consumer;
        CHECK_MESSAGE((name.starts_with("forward h_1_receiver_") && name.ends_with("_write")), name);
        CHECK_MESSAGE(name.find("ZaVn") == std::string::npos, name);
    }
}

TEST_CASE("only a path segment that could be a token changes a derived name") {
    const auto name_of = [](const std::string& path) {
        return parse_destinations("remote_write: [{url: 'http://h:1" + path + "'}]", "/").value().list.at(0).name;
    };
    CHECK(name_of("/insert/0/prometheus/api/v1/write/?key=0123456789abcdef") == "h_1_insert_0_prometheus_api_v1_write");
    CHECK(name_of("/prometheus-in-production/0123456789abcde") == "h_1_prometheus-in-production_0123456789abcde");
    // Offsets are saved under this name, so the hash must never change.
    CHECK(name_of("/0123456789abcdef") == "h_1_004f52c6");
    CHECK(name_of("/0123456789abcdef") != name_of("/0123456789abcdee"));
    CHECK(name_of("/t/onlylowercaseletters/write").find("only") == std::string::npos);
}

TEST_CASE("a destination that hangs holds neither the others nor a stop") {
    Bench b;
    b.receiver.answers.assign(100'000, 503);
    const auto out = b.open();
    out->start();
    b.put(1, 1, true);
    CHECK(b.receiver.wait([&] { return b.receiver.requests > 3; }));
    CHECK(out->status()[0].trouble == "HTTP 503 said");
    CHECK(out->status()[0].consumer == "forward out");
    out->stop();
    CHECK(PositionFile(b.files, "/data/forward/out.position").load().value() == 0);
}

TEST_CASE("relabelling, tenants and kinds decide what leaves") {
    Bench b;
    b.extra =
        "  send_exemplars: true\n  write_relabel_configs:\n  - {source_labels: [job], regex: secret, action: drop}\n"
        "  - {regex: job, action: labeldrop}\n";
    const auto out = b.open();
    out->start();
    auto batch = std::make_shared<model::MetricBatch>();
    batch->add_series(1, model::Labels({{"__name__", "a"}, {"job", "secret"}}).bytes());
    batch->add_series(2, model::Labels({{"__name__", "b"}, {"job", "x"}}).bytes());
    batch->add_series(3, model::Labels({{"", "other"}, {"__name__", "c"}}).bytes());
    batch->times_ms = {1000};
    batch->ids = {1, 2, 2, 3};
    batch->time_index = {0, 0, 0, 0};
    batch->values = {1, 2, 0, 4};
    batch->histogram_rows = {2};
    batch->histograms = {std::make_shared<model::Histogram>()};
    batch->exemplars = {{2, {1000, 1, {{"trace_id", "t"}}}}, {1, {1000, 1, {}}}};
    batch->metadata = {{"default", "b", model::MetricType::gauge, "", "B"},
                       {"other", "c", model::MetricType::gauge, "", ""}};
    b.put(batch);
    CHECK(b.receiver.all(3) == std::vector<std::string>{"__name__=b 1000=2", "__name__=b exemplar", "metadata"});
}

TEST_CASE("the remote_write section of a Prometheus configuration is read as Prometheus reads it") {
    const auto got = parse_destinations(R"(
global: {scrape_interval: 1s, external_labels: {cluster: north, cost: "$$5"}}
scrape_configs: [{job_name: x}]
remote_write:
- url: http://Example.org:9090/api/v1/write/?org=5
  remote_timeout: 5s
  headers: {X-Scope-OrgID: "t"}
  basic_auth: {username: u, password_file: secret}
  send_native_histograms: true
  metadata_config: {send: false}
  tls_config: {ca_file: /ca.pem, cert_file: me.pem, insecure_skip_verify: true, min_version: TLS13}
  queue_config: {max_samples_per_send: 10, capacity: 2500, min_backoff: 1s, max_backoff: 1m}
- {url: "http://b", name: b, authorization: {credentials: abc}, protobuf_message: prometheus.WriteRequest}
- {url: "https://me:a%40b@c", http_headers: {X-A: {values: [one], files: [/two]}}, proxy_url: "http://p"}
)",
                                        "/etc/prometheus");
    REQUIRE_MESSAGE(got.ok(), (got.ok() ? "" : got.error().message));
    REQUIRE(got->list.size() == 3);
    const DestinationConfig& a = got->list[0];
    CHECK(a.name == "Example.org_9090_api_v1_write");
    CHECK(a.url == "http://Example.org:9090");
    CHECK(a.target == "/api/v1/write/?org=5");
    CHECK(a.timeout_ms == 5'000);
    CHECK(a.headers == std::vector<std::pair<std::string, std::string>>{{"X-Scope-OrgID", "t"}});
    CHECK(a.basic_auth->first.text == "u");
    CHECK(a.basic_auth->second.file == "/etc/prometheus/secret");
    CHECK(a.send_native_histograms);
    CHECK(a.tls.ca_file == "/ca.pem");
    CHECK(a.tls.certificate_file == "/etc/prometheus/me.pem");
    CHECK(a.tls.min_version == 13);
    CHECK(a.tls.skip_verify);
    CHECK_FALSE(a.send_metadata);
    CHECK(a.samples_per_send == 10);
    CHECK(a.max_backoff_ms == 60'000);
    CHECK(got->list[1].headers[0].second == "Bearer abc");
    CHECK(got->list[2].url == "https://c");
    CHECK(got->list[2].basic_auth->second.text == "a@b");
    CHECK(got->list[2].file_headers.at(0).file == "/two");
    CHECK(got->external_labels ==
          std::vector<std::pair<std::string, std::string>>{{"cluster", "north"}, {"cost", "$5"}});
    CHECK(got->warnings ==
          std::vector<std::string>{
              "line 12: capacity of queue_config is not supported",
              "line 11: tls_config needs both a certificate and its key; no client certificate is sent"});
    CHECK(got->list[2].proxy.url == "http://p");
}

TEST_CASE("what is not known of a destination is told, and one that cannot work is left out alone") {
    const auto warning = [&](const std::string& yaml) {
        const auto read = parse_destinations("remote_write:\n" + yaml + "\n- {url: 'http://other'}\n", "");
        REQUIRE(read.ok());
        CHECK(read->list.back().url == "http://other");
        CHECK(read->list.size() == (read->warnings.at(0).ends_with("is ignored") ? 1U : 2U));
        return read->warnings.at(0);
    };
    CHECK(warning("- {name: x}") == "line 2: an entry of remote_write needs a url; this destination is ignored");
    CHECK(warning("- {url: 'http://a', enable_http2: true}") ==
          "line 2: enable_http2 of remote_write is not supported");
    for (const char* setting : {"write_relable_configs: []", "proxy_url: 'socks5://p'", "basic_auth: {password_ref: a}",
                                "headers: [a]", "http_headers: {X-A: {values: a}}"})
        CHECK(warning(fmt::format("- {{url: 'http://a', {}}}", setting)).ends_with("is ignored"));
    const auto lines =
        parse_destinations("belfry_logs: [{url: 'http://a', write_relabel_configs: [{action: drop}]}]", "");
    CHECK(lines->list.empty());
    CHECK(lines->rejections ==
          std::vector<std::string>{"line 1: write_relabel_configs of belfry_logs is not supported"});
    CHECK(warning("- {url: 'ftp//a'}").find("not a URL") != std::string::npos);
    CHECK(warning("- {url: 'http://a', name: '../x'}").find("name ../x must be") != std::string::npos);
    CHECK(warning("- {url: 'http://a', sigv4: {region: x}}").find("sigv4 is not supported") != std::string::npos);
    CHECK(warning("- {url: 'http://a', protobuf_message: io.prometheus.write.v2.Request}").find("is not supported") !=
          std::string::npos);
    CHECK(warning("- {url: 'http://a', write_relabel_configs: [{action: fly}]}").ends_with("is ignored"));
    CHECK(warning("- {url: 'http://a', write_relabel_configs: [{regexp: secret, action: drop}]}")
              .ends_with("is ignored"));
    const auto twice = parse_destinations("remote_write:\n- {url: 'http://a'}\n- {url: 'http://a'}", "");
    CHECK(twice->list.size() == 1);
    CHECK(twice->warnings.at(0).find("duplicate name") != std::string::npos);
    CHECK(parse_destinations("scrape_configs: []", "")->list.empty());
}

TEST_CASE("global labels of the file go out, too, and Belfry's own win; a password that cannot be read loses nothing") {
    Bench b;
    const tests::TempDir dir;
    b.extra = "  basic_auth: {username: u, password_file: " + dir.file("secret") +
              "}\nglobal: {external_labels: {site: south, cluster: c}}\n";
    const auto out = b.open({{"site", "north"}});
    out->start();
    b.put(1, 1, true);
    while (out->status()[0].trouble.empty())
        std::this_thread::yield();
    CHECK(out->status()[0].trouble.find("secret") != std::string::npos);
    REQUIRE(write_file_atomically(real_file_system(), dir.file("secret"), "p:\n").ok());  // never seen empty
    CHECK(b.receiver.all(1) == std::vector<std::string>{"__name__=m cluster=c job=a site=north 1000=1"});
    CHECK(b.receiver.headers.at(0).second == "Basic dTpwOg==");
}

TEST_CASE("Retry-After is seconds or a date, and an answer's status decides") {
    CHECK(retry_after_ms("7", 0) == 7'000);
    CHECK(retry_after_ms("Sun, 06 Nov 1994 08:49:37 GMT", 784'111'770'000) == 7'000);
    CHECK(retry_after_ms("Sun, 06 Nov 1994 08:49:37 GMT", 884'111'770'000) == 0);
    CHECK_FALSE(retry_after_ms("soon", 0).has_value());
    CHECK(judge(204) == Verdict::taken);
    CHECK(judge(400) == Verdict::dropped);
    CHECK(judge(429) == Verdict::again);
    CHECK(judge(301) == Verdict::again);
    CHECK(judge(503) == Verdict::again);
}

TEST_CASE("after a 413 a request is sent in halves, and only an item that is too large alone is dropped") {
    const auto field = [](uint32_t number, const std::string& content) {
        std::string out;
        codec::ProtoWriter(out).bytes(number, content);
        return out;
    };
    for (const Protocol protocol : {Protocol::remote_write, Protocol::otlp, Protocol::loki, Protocol::span_lines}) {
        CAPTURE(static_cast<int>(protocol));
        const bool is_text = protocol == Protocol::span_lines;
        std::string message;
        for (const std::string group : {"A", "B"}) {
            std::string items;
            for (int i = 0; i < 5; ++i) {
                const std::string item = fmt::format("<{}{}>", group, i) + std::string(i == 3 ? 500 : 30, '.');
                items += is_text ? item + "\n" : field(2, item);
            }
            if (protocol == Protocol::otlp) items = field(2, field(1, "scope") + items);
            message += is_text ? items : field(1, field(1, "labels of " + group) + items);
        }
        std::string received;
        const Post post = [&](const auto&, const std::string& body) -> Result<PostAnswer> {
            const codec::Coding coding = protocol == Protocol::otlp ? codec::Coding::gzip : codec::Coding::snappy;
            const std::string plain = is_text ? body : codec::decompress(coding, body).value();
            if (plain.size() > 120) return PostAnswer{.status = 413};
            for (size_t at = plain.find('<'); at != std::string::npos; at = plain.find('<', at + 1)) {
                if (plain.substr(at + 3, 1) != ">") continue;
                received += plain.substr(at + 1, 2);
                CHECK((is_text || plain.find("labels of " + plain.substr(at + 1, 1)) != std::string::npos));
                CHECK((protocol != Protocol::otlp || plain.find("scope") != std::string::npos));
            }
            return PostAnswer{.status = 204};
        };
        DestinationConfig config;
        config.protocol = protocol;
        config.name = fmt::format("split_{}", static_cast<int>(protocol));
        Sender sender(config, system_clock(), [&](const DestinationConfig&, Clock&, int) { return post; });
        CHECK(sender.send(message, 10) == Sender::Outcome::dropped);
        CHECK(received == "A0A1A2A4B0B1B2B4");
        CHECK(counters_of(protocol).sent.at({config.name}).value() == 8);
        CHECK(counters_of(protocol).dropped.at({config.name, "too_large"}).value() == 2);
    }
}

TEST_CASE("a TLS error or a proxy's web page is retried whatever its status") {
    const PostAnswer obstacles[] = {
        {.status = 400,
         .body = R"({"error":"this port requires TLS for remote clients: use https:// instead of http://"})"},
        {.status = 400, .body = "Client sent an HTTP request to an HTTPS server.\n"},
        {.status = 400, .body = "<html>\r\n<head><title>400 The SSL certificate error</title></head></html>"},
        {.status = 200, .body = "\n<!DOCTYPE html>\n<html><title>Sign in</title></html>"}};
    for (const Protocol protocol :
         {Protocol::remote_write, Protocol::otlp, Protocol::loki, Protocol::blobs, Protocol::span_lines}) {
        for (const PostAnswer& obstacle : obstacles) {
            CAPTURE(obstacle.body);
            int requests = 0;
            const Post post = [&](const auto&, const std::string&) -> Result<PostAnswer> {
                return ++requests == 1 ? obstacle : PostAnswer{.status = 204};
            };
            DestinationConfig config;
            config.protocol = protocol;
            config.min_backoff_ms = 0;
            Sender sender(config, system_clock(), [&](const DestinationConfig&, Clock&, int) { return post; });
            CHECK(sender.send("data", 1) == Sender::Outcome::taken);
            CHECK(requests == (protocol == Protocol::span_lines && obstacle.status == 200 ? 1 : 2));
        }
    }
    CHECK(judge(400, R"(line too long: "<html>see https://example.org")") == Verdict::dropped);
    CHECK(judge(413, "<html>") == Verdict::split);
}

TEST_CASE("spans that an OTLP partial success rejects are reported as dropped") {
    const Post post = [](const auto&, const std::string&) -> Result<PostAnswer> {
        return PostAnswer{.status = 200, .body = "\x0a\x0b\x08\x03\x12\x07too old"};
    };
    DestinationConfig config;
    config.protocol = Protocol::otlp;
    config.name = "partial";
    Sender sender(config, system_clock(), [&](const DestinationConfig&, Clock&, int) { return post; });
    CHECK(sender.send("data", 10) == Sender::Outcome::dropped);
    CHECK(spans_sent.at({config.name}).value() == 7);
    CHECK(spans_dropped.at({config.name, "refused"}).value() == 3);
    CHECK(sender.trouble() == "rejects spans: too old");
}

TEST_CASE("after an upgrade, blobs and other tenants are forwarded from the offsets that the earlier release saved") {
    Bench b;
    for (const queue::Topic topic : {queue::Topic::metrics, queue::Topic::spans, queue::Topic::logs})
        for (int i = 0; i < 5; ++i) {
            queue::Append record;
            record.topic = static_cast<uint32_t>(topic);
            record.payload = "buffered";
            REQUIRE(b.queue->append(std::move(record))->wait().ok());
        }
    const auto offset_file = [&](const char* name) {
        return PositionFile(b.files, fmt::format("{}/belfry_{}.position", b.dir, name));
    };
    REQUIRE(b.files.make_dirs(b.dir).ok());
    REQUIRE(offset_file("samples").save(1).ok());
    REQUIRE(offset_file("spans").save(2).ok());
    REQUIRE(offset_file("lines").save(3).ok());
    REQUIRE(offset_file("spans_tenants").save(4).ok());
    ForwardConfig config;
    config.to = "http://h:1";
    REQUIRE(Forwarder::open({.queue = *b.queue,
                             .files = b.files,
                             .clock = system_clock(),
                             .dir = b.dir,
                             .config = config,
                             .external_labels = {},
                             .names = {},
                             .post = [&](const DestinationConfig&, Clock&, int) { return b.receiver.post(); }})
                .ok());
    CHECK(offset_file("samples_tenants").load().value() == 1);
    CHECK(offset_file("blobs").load().value() == 2);
    CHECK(offset_file("blobs_tenants").load().value() == 2);
    CHECK(offset_file("lines_tenants").load().value() == 3);
    CHECK(offset_file("spans_tenants").load().value() == 4);
}
