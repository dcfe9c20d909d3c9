#include "ingest/scrape/config.h"

#include "ingest/scrape/scraper.h"
#include "ingest/scrape/target_plan.h"

#include <doctest/doctest.h>

using namespace belfry;
using namespace belfry::ingest::scrape;

namespace {

ScrapeFile read(const std::string& text) {
    Result<ScrapeFile> file = read_scrape_config(text, "/etc/x");
    REQUIRE_MESSAGE(file.ok(), (file.ok() ? "" : file.error().message));
    return std::move(file).value();
}
std::string failure(const std::string& text) {
    const Result<ScrapeFile> file = read_scrape_config(text, "/etc/x");
    REQUIRE_FALSE(file.ok());
    return file.error().message;
}

}  // namespace

TEST_CASE("a job takes what global says where it says nothing itself") {
    const ScrapeFile file = read(R"(
global:
  scrape_interval: 20s
  scrape_timeout: 15s
  sample_limit: 9
  body_size_limit: 10MB
  external_labels: {site: "a$$b"}
scrape_configs:
- job_name: one
  static_configs:
  - targets: ["a:1", "b:2"]
    labels: {env: prod}
- job_name: two
  scrape_interval: 5s
  sample_limit: 0
  metrics_path: /m
  scheme: https
  params: {module: [x, y]}
  basic_auth: {username: u, password_file: secret}
  tls_config: {ca_file: ca.pem, insecure_skip_verify: yes}
  scrape_native_histograms: true
  file_sd_configs: [{files: ["t/*.json"], refresh_interval: 1m}]
)");
    REQUIRE(file.jobs.size() == 2);
    const JobConfig& one = *file.jobs[0];
    CHECK(one.interval_ms == 20'000);
    CHECK(one.timeout_ms == 15'000);
    CHECK(one.limits.samples == 9);
    CHECK(one.limits.body_bytes == 10 << 20);
    CHECK(one.groups[0].targets == std::vector<std::string>{"a:1", "b:2"});
    CHECK(accept_header(one).starts_with("application/openmetrics-text;version=1.0.0"));
    const JobConfig& two = *file.jobs[1];
    CHECK(two.timeout_ms == 5'000);
    CHECK(two.limits.samples == 0);
    CHECK(two.access.password_file == "/etc/x/secret");
    CHECK(two.access.tls.skip_verify);
    CHECK(two.access.tls.ca_file == "/etc/x/ca.pem");
    CHECK(two.files[0].files[0] == "/etc/x/t/*.json");
    CHECK(accept_header(two).starts_with("application/vnd.google.protobuf;"));
    CHECK(file.external_labels[0].second == "a$b");
    CHECK(file.warnings.empty());
}

TEST_CASE("mistakes are named with their line") {
    const std::string head = "scrape_configs:\n- job_name: a\n";
    CHECK(failure("scrape_config: []\n") ==
          "line 1: configuration: unknown key \"scrape_config\"; did you mean scrape_configs?");
    CHECK(failure(head + "  metric_path: /x\n") ==
          "line 3: scrape config: unknown key \"metric_path\"; did you mean metrics_path?");
    CHECK(failure(head + "  scrape_interval: 15\n") ==
          "line 3: scrape_interval of a scrape config: \"15\" is not a duration like 15s or 1h30m");
    CHECK(failure(head + "  scrape_interval: 5s\n  scrape_timeout: 10s\n") ==
          "line 2: scrape_timeout of job a is longer than its scrape_interval");
    CHECK(failure(head + "- job_name: a\n") == "line 3: duplicate job_name \"a\"");
    CHECK(failure("scrape_configs:\n- metrics_path: /x\n") == "line 2: a scrape config needs a job_name");
    CHECK(failure(head + "  static_configs:\n  - targets: [\"http://x:1/y\"]\n")
              .starts_with("line 4: target \"http://x:1/y\""));
    CHECK(failure(head + "  relabel_configs:\n  - action: keep\n    regex: '(('\n")
              .starts_with("line 4: regex \"((\": "));
    CHECK(failure(head + "  relabel_configs:\n  - action: replace\n") == "line 4: action replace needs target_label");
    CHECK(failure(head + "  sample_limit: many\n") ==
          "line 3: sample_limit of a scrape config must be a non-negative number");
    CHECK(failure(head + "  basic_auth: {username: x}\n  authorization: {credentials: y}\n") ==
          "line 2: only one of basic_auth, authorization and bearer_token may be set");
    CHECK(failure(head + "  tls_config: {cert_file: x}\n") ==
          "line 3: tls_config needs both a certificate and its key, or neither");
    CHECK(failure(head + "  file_sd_configs: [{files: [x.txt]}]\n") ==
          "line 3: file \"x.txt\" must end in .json, .yml or .yaml");
    CHECK(failure(head + "  scheme: ftp\n") == "line 2: scheme \"ftp\" is neither http nor https");
    CHECK(failure("a: [1\n").starts_with("line 2: "));
}

TEST_CASE("what is known and not used is said, and secrets are not shown") {
    const ScrapeFile file = read(R"(rule_files: [x.yml]
remote_write: [{url: "http://x/hidden?key=hidden", headers: {X-Api-Key: hidden}}]
scrape_configs:
- job_name: a
  params: {pw: [hidden]}
  consul_sd_configs: [{server: "consul:8500"}]
  basic_auth: {username: u, password: hidden}
  proxy_url: socks5://u:hidden@p:1
  proxy_connect_header: {X-Token: [hidden]}
)");
    REQUIRE(file.warnings.size() == 3);  // the rules read rule_files themselves
    CHECK(std::any_of(file.warnings.begin(), file.warnings.end(),
                      [](const std::string& w) { return w.find("consul_sd_configs") != std::string::npos; }));
    CHECK(file.shown.find("hidden") == std::string::npos);
    CHECK(file.shown.find("<secret>") != std::string::npos);
}

TEST_CASE("a job whose connection settings cannot be applied has no targets, and the others run") {
    for (const char* setting : {"proxy_url: 'socks5://p:1080'", "oauth2: {client_id: a}", "tls_config: {ca_ref: a}",
                                "basic_auth: {password_ref: a}"}) {
        CAPTURE(setting);
        const ScrapeFile file = read(fmt::format(R"(scrape_configs:
- {{job_name: a, static_configs: [{{targets: ['h:1']}}], {0}}}
- {{job_name: b, http_sd_configs: [{{url: 'http://h/', {0}}}]}}
- {{job_name: c, static_configs: [{{targets: ['h:1']}}]}}
)",
                                                 setting));
        CHECK((file.jobs.at(0)->groups.empty() && !file.jobs[0]->error.empty()));
        CHECK((file.jobs.at(1)->urls.empty() && !file.jobs[1]->error.empty()));
        CHECK((file.jobs.at(2)->groups.size() == 1 && file.jobs[2]->error.empty()));
    }
}

TEST_CASE("unsupported relabeling is an error") {
    CHECK(failure("global: {metric_relabel_configs: []}").ends_with("is not supported"));
    CHECK(failure("scrape_configs: [{job_name: a, metricRelabelings: []}]").ends_with("is not supported"));
    CHECK(failure("{rule_files: [a.yml], alerting: {alert_relabel_configs: [{action: labeldrop, regex: user}]}}")
              .starts_with("line 1: alert_relabel_configs is not supported"));
}

TEST_CASE("what a newer Prometheus added is told, and all jobs run") {
    const ScrapeFile file = read(R"(global: {scrape_interval: 5s, shiny: true}
fleet: {}
scrape_configs:
- job_name: a
  outscale_sd_configs: [{region: x}]
  oci_sd_configs: [{region: x}]
  scrape_protocols: [OpenMetricsText3.0.0, PrometheusText0.0.4]
  brand_new: 1
- job_name: b
)");
    CHECK(file.jobs.size() == 2);
    CHECK(file.jobs[0]->protocols == std::vector<Protocol>{Protocol::text_0_0_4});
    REQUIRE(file.warnings.size() == 6);
    CHECK(file.warnings[0] == "line 1: unknown key shiny of a global section; it is ignored");
    CHECK(file.warnings[2].find("outscale_sd_configs is not supported") != std::string::npos);
    CHECK(file.warnings[5] == "line 2: unknown key fleet of a configuration; it is ignored");
}

TEST_CASE("a target's labels decide where and how it is asked") {
    const ScrapeFile file = read(R"(scrape_configs:
- job_name: blackbox
  metrics_path: /probe
  params: {module: [http_2xx]}
  static_configs: [{targets: ["https://example.org"], labels: {__meta_x: y}}]
  relabel_configs:
  - {source_labels: [__address__], target_label: __param_target}
  - {source_labels: [__param_target], target_label: instance}
  - {target_label: __address__, replacement: "127.0.0.1:9115"}
  - {source_labels: [__meta_x], target_label: kept}
)" + std::string());
    const JobConfig& job = *file.jobs[0];
    const TargetPlan plan = plan_target(job, job.groups[0], job.groups[0].targets[0]).value();
    CHECK(plan.url() == "http://127.0.0.1:9115/probe?module=http_2xx&target=https%3A%2F%2Fexample.org");
    CHECK(plan.labels.to_string() == R"({instance="https://example.org",job="blackbox",kept="y"})");
    CHECK(plan.discovered.get("__meta_x") == "y");
    CHECK(plan.interval_ms == 60'000);
}

TEST_CASE("targets that relabelling drops or breaks") {
    const ScrapeFile file = read(R"(scrape_configs:
- job_name: a
  static_configs: [{targets: ["keep:1", "drop:1", "bad"]}]
  relabel_configs:
  - {source_labels: [__address__], regex: "drop:.*", action: drop}
  - {source_labels: [__address__], regex: "bad", target_label: __scrape_interval__, replacement: "often"}
)");
    const JobConfig& job = *file.jobs[0];
    CHECK_FALSE(plan_target(job, job.groups[0], "keep:1")->dropped);
    CHECK(plan_target(job, job.groups[0], "drop:1")->dropped);
    CHECK(plan_target(job, job.groups[0], "bad").error().message ==
          "label __scrape_interval__=\"often\" is not a positive duration");
    CHECK(plan_target(job, job.groups[0], "h")->url() == "http://h/metrics");
    CHECK(plan_target(job, job.groups[0], "[::1]:9")->url() == "http://[::1]:9/metrics");
}

TEST_CASE("lists of targets are read as JSON and as YAML") {
    const auto json = read_target_groups(R"([{"targets":["a:1"],"labels":{"x":"1"}},{"targets":["b:1"]}])", "f.json");
    REQUIRE(json.ok());
    CHECK(json->at(0).labels[0].second == "1");
    CHECK(json->at(1).source == "f.json:1");
    CHECK(read_target_groups("- targets: [a:1]\n", "f.yml")->size() == 1);
    const auto house = read_target_groups(R"([{"targets":["a:1"],"labels":{"x":"\ud83c\udfe0 home"}}])", "f.json");
    CHECK(house->at(0).labels[0].second == "\U0001F3E0 home");
    CHECK(read_target_groups("", "f.yml")->empty());
    const auto escaped =
        read_target_groups(R"([{"targets": null, "labels": {"site": "\ud83c\udfe0 home", "n": 5}}])", "f.json");
    REQUIRE(escaped.ok());
    CHECK(escaped->at(0).targets.empty());
    CHECK(escaped->at(0).labels == TextPairs{{"n", "5"}, {"site", "\U0001f3e0 home"}});
    for (const char* bad : {R"({"targets":[]})", R"(["a:1"])", R"([{"target":["a:1"]}])", R"([{"targets":"a:1"}])",
                            R"([{"labels":{"":"x"}}])", "[{"})
        CHECK_MESSAGE(!read_target_groups(bad, "f.json").ok(), bad);
    CHECK(read_target_groups("- target: [a:1]\n", "f.yml").error().message ==
          "line 1: target group: unknown key \"target\"; did you mean targets?");
}

TEST_CASE("targets without a file are one job") {
    const auto job = plain_job({.config_file = "", .targets = {"127.0.0.1:9100", "https://h/x/metrics"}});
    REQUIRE(job.ok());
    const JobConfig& j = **job;
    CHECK(plan_target(j, j.groups[0], j.groups[0].targets[0])->url() == "http://127.0.0.1:9100/metrics");
    CHECK(plan_target(j, j.groups[1], j.groups[1].targets[0])->url() == "https://h/x/metrics");
    CHECK_FALSE(plain_job({.config_file = "", .targets = {"http://u:p@h"}}).ok());
    CHECK(protocol_of_answer("application/octet-stream", j).value() == Protocol::text_0_0_4);
}

TEST_CASE("a discovery that came later than this program is a warning") {
    const ScrapeFile file = read(R"(
scrape_configs:
- job_name: cloud
  static_configs: [{targets: ["a:1"]}]
  outscale_sd_configs: [{region: eu-west-2}]
)");
    REQUIRE(file.warnings.size() == 1);
    CHECK(file.warnings[0].find("outscale_sd_configs") != std::string::npos);
    CHECK(file.jobs.at(0)->groups.size() == 1);
}

TEST_CASE("a key without a value in a relabelling step is the empty text") {
    const ScrapeFile file = read(R"(
scrape_configs:
- job_name: shop
  static_configs: [{targets: ["a:1"], labels: {team: core, old: x}}]
  relabel_configs:
  - source_labels: [team]
    regex:
    action: drop
  - target_label: old
    replacement:
)");
    const JobConfig& job = *file.jobs.at(0);
    const auto plan = plan_target(job, job.groups[0], "a:1");
    REQUIRE(plan.ok());
    CHECK_FALSE(plan->dropped);
    CHECK(plan->labels.to_string() == R"({instance="a:1",job="shop",team="core"})");
}

TEST_CASE("a job's name escaping overrides its validation scheme, which overrides the global settings") {
    const auto job = [](std::string_view global, std::string_view own) {
        return *read(fmt::format("global: {{{}}}\nscrape_configs: [{{job_name: a, {}}}]", global, own)).jobs.at(0);
    };
    const std::string_view legacy = "metric_name_validation_scheme: legacy";
    CHECK(job("", "").name_escaping == "allow-utf-8");
    CHECK(job(legacy, "").name_escaping == "underscores");
    CHECK(job(legacy, "metric_name_validation_scheme: UTF8").name_escaping == "allow-utf-8");
    CHECK(job("metric_name_escaping_scheme: dots", legacy).name_escaping == "underscores");
    CHECK(accept_header(job(legacy, "metric_name_escaping_scheme: values"))
              .starts_with("application/openmetrics-text;version=1.0.0;escaping=values;"));
    CHECK(job(legacy, "").fingerprint != job("", "").fingerprint);
    CHECK(read("global: {metric_name_escaping_scheme: dashes}").warnings.size() == 1);
}

TEST_CASE("an invalid DNS source is reported and leaves the job's other sources") {
    for (const char* entry : {"{names: []}", "{names: [a], type: A}", "{names: [a], type: TXT, port: 1}", "a"}) {
        const ScrapeFile file =
            read(fmt::format("scrape_configs: [{{job_name: a, dns_sd_configs: [{}, {{names: [b]}}]}}]", entry));
        CHECK(file.warnings.size() == 1);
        CHECK_FALSE(file.jobs.at(0)->error.empty());
        CHECK(file.jobs.at(0)->dns.size() == 1);
    }
}
