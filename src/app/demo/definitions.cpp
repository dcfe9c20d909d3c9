#include "app/demo/definitions.h"

#include "alarm/anomaly/monitor.h"
#include "app/demo/curve.h"
#include "app/demo/dashboards.h"
#include "base/file.h"
#include "catalog/alarm_definition.h"
#include "catalog/notification.h"
#include "catalog/scrape_job.h"
#include "model/entity.h"
#include "model/labels.h"
#include "resource/documents.h"
#include "resource/ownership.h"

namespace belfry::app {
namespace {

constexpr std::string_view DEMO_ID_START = "de300000-0000-4000-8000-";
constexpr std::string_view DEMO_AUTHOR = "demo";  // a reserved user name
constexpr int64_t MINUTE = 60'000;
constexpr int64_t SILENCE_MS = 24 * 60 * MINUTE;
model::Dimensions demo_labels() {
    return {{"demo", "true"}, {"environment", std::string(model::DEMO_ENVIRONMENT)}};
}

std::string id_of(int number) {
    return fmt::format("{}{:012d}", DEMO_ID_START, number);
}

catalog::AlarmDefinition query_alarm(int number, std::string name, std::string description, std::string expression) {
    catalog::AlarmDefinition out;
    out.id = id_of(number);
    out.name = std::move(name);
    out.description = std::move(description);
    out.language = catalog::AlarmLanguage::promql;
    out.expression = std::move(expression);
    out.alarm_actions = {std::string(DemoDefinitions::METHOD_ID)};
    out.ok_actions = out.alarm_actions;
    out.interval_ms = 15'000;
    out.labels = demo_labels();
    return out;
}

std::vector<catalog::Document> alarm_definitions() {
    std::vector<catalog::Document> out;
    auto down = query_alarm(10, "Demo: host is down", "One demo host is down from the start.",
                            "up{environment=\"belfry-demo\", job=\"node\"} < 1");
    down.severity = model::Severity::high;
    down.annotations = {{"summary", "{{ $labels.instance }} is down"}};
    out.push_back(to_document(down));
    auto errors = query_alarm(
        11, "Demo: high error rate", "A service's error rate is above 5%.",
        "100 * sum by (service) (rate(http_server_request_duration_seconds_count{environment=\"belfry-demo\", "
        "http_response_status_code=~\"5..\"}[5m])) / sum by (service) "
        "(rate(http_server_request_duration_seconds_count{environment=\"belfry-demo\"}[5m])) > 5");
    errors.severity = model::Severity::critical;
    errors.annotations = {{"summary", "{{ $value | humanize }} % of the requests to {{ $labels.service }} fail"}};
    out.push_back(to_document(errors));
    auto budget = query_alarm(
        14, "Demo: error budget is burning", "A service's error rate over the last hour is above 1%.",
        "100 * sum by (service) (rate(http_server_request_duration_seconds_count{environment=\"belfry-demo\", "
        "http_response_status_code=~\"5..\"}[1h])) / sum by (service) "
        "(rate(http_server_request_duration_seconds_count{environment=\"belfry-demo\"}[1h])) > 1");
    budget.annotations = {{"summary", "{{ $value | humanize }} % of the requests to {{ $labels.service }} failed"}};
    out.push_back(to_document(budget));
    auto slow =
        query_alarm(12, "Demo: high latency", "A service's p95 latency is above one second.",
                    "histogram_quantile(0.95, sum by (le, service) "
                    "(rate(http_server_request_duration_seconds_bucket{environment=\"belfry-demo\"}[5m]))) > 1");
    slow.for_ms = 2 * MINUTE;
    out.push_back(to_document(slow));
    catalog::AlarmDefinition queue;
    queue.id = id_of(13);
    queue.name = "Demo: orders wait";
    queue.description = "Written in the Monasca expression language.";
    queue.expression = "max(shop_order_queue_depth{environment=belfry-demo}) > 30 times 2";
    queue.severity = model::Severity::medium;
    queue.match_by = {"service"};
    queue.alarm_actions = {std::string(DemoDefinitions::METHOD_ID)};
    queue.labels = demo_labels();
    out.push_back(to_document(queue));
    return out;
}

Result<catalog::Document> silence(int64_t now_ms) {
    catalog::Silence out;
    out.id = id_of(20);
    for (const auto& [name, value] : demo_labels())
        out.matchers.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, name, value)));
    out.matchers.push_back(TRY(model::Matcher::make(model::Matcher::Op::equal, "service", "demo-recommendation")));
    out.starts_ms = now_ms;
    out.ends_ms = now_ms + SILENCE_MS;
    out.created_by = "demo";
    out.comment = "recommendation is being moved";
    return to_document(out);
}

catalog::Document monitor() {
    alarm::Monitor out;
    out.id = id_of(30);
    out.name = "Demo: orders placed";
    out.description = "Learns the usual order rate.";
    out.query =
        "sum by (demo, environment) (rate(shop_orders_total{environment=\"belfry-demo\", outcome=\"placed\"}[5m]))";
    out.training_ms = 60 * MINUTE;
    out.detector.type = "ewma";
    return to_document(out);
}

catalog::Document scrape_job(int number, std::string_view name, const std::string& scheme, const std::string& address) {
    catalog::ScrapeJob out;
    out.id = id_of(number);
    out.name = fmt::format("demo/{}", name);
    out.targets = {address};
    out.scheme = scheme;
    out.any_certificate = scheme == "https";  // it is this server, by its address
    out.path = std::string(DemoDefinitions::EXPORTER_PATH) + std::string(name);
    out.labels = demo_labels();
    return to_document(out);
}

constexpr std::string_view RULES = R"(# Written by `belfry demo`, removed by `belfry demo --remove`.
groups:
- name: demo
  interval: 15s
  rules:
  - record: service:http_requests:rate5m
    expr: sum by (demo, environment, service) (rate(http_server_request_duration_seconds_count{environment="belfry-demo"}[5m]))
  - record: service:http_errors:ratio5m
    expr: >-
      sum by (demo, environment, service) (rate(http_server_request_duration_seconds_count{environment="belfry-demo", http_response_status_code=~"5.."}[5m]))
      / service:http_requests:rate5m{environment="belfry-demo"}
  - alert: DemoDiskFills
    expr: node_filesystem_avail_bytes{environment="belfry-demo"} / node_filesystem_size_bytes < 0.2
    labels: {severity: warning}
    annotations:
      summary: "{{ $labels.mountpoint }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
  - alert: DemoDatabaseBusy
    expr: sum by (demo, environment, instance) (rate(node_cpu_seconds_total{environment="belfry-demo", instance=~"demo-db-.*", mode!="idle"}[5m])) > 0.1
    for: 12h
    labels: {severity: info}
    annotations:
      summary: "{{ $labels.instance }} has been busy for 12 hours"
)";

bool belongs_to_demo(const catalog::Snapshot& snapshot, const catalog::Document& document) {
    const bool is_edited = document.updated_ms != document.created_ms && document.updated_by != DEMO_AUTHOR;
    return document.id.starts_with(DEMO_ID_START) && document.tenant == model::DEFAULT_TENANT && !is_edited &&
           !resource::OwnerRecord::find(snapshot, document);
}

/// Users choose the IDs of dashboards, so only the content identifies the demo's.
Result<bool> is_demo_dashboard(const catalog::Catalog& catalog,
                               const catalog::DashboardHead& head,
                               std::string_view body) {
    if (head.tenant != model::DEFAULT_TENANT || head.version != 1) return false;
    const auto stored = TRY(catalog.dashboard(head.id, head.version));
    return stored && stored->body == TRY(catalog::read_dashboard(body, catalog.config())).body &&
           !resource::OwnerRecord::find(*catalog.snapshot(), resource::dashboard_document(*stored));
}

/// Definitions refer to a receiver by its ID, and routes by its name.
bool is_receiver_used(const catalog::Snapshot& snapshot, const catalog::Document& receiver) {
    for (const std::string_view kind : {catalog::ALARM_DEFINITION, catalog::ANOMALY_MONITOR, catalog::ROUTING})
        for (const auto documents = snapshot.documents(kind); const auto& entry : *documents)
            if (entry.second->tenant == receiver.tenant &&
                entry.second->json.find(kind == catalog::ROUTING ? receiver.name : receiver.id) != std::string::npos)
                return true;
    return false;
}

}  // namespace

Status DemoDefinitions::make(const std::string& address, std::string_view by) {
    std::vector<catalog::Document> documents;
    catalog::NotificationMethod method;
    method.id = std::string(METHOD_ID);
    method.name = "Demo inbox";
    method.type = "WEBHOOK";
    method.address = fmt::format("{}://{}{}", parts_.scheme, address, INBOX_PATH);
    documents.push_back(to_document(method));
    for (catalog::Document& definition : alarm_definitions())
        documents.push_back(std::move(definition));
    documents.push_back(TRY(silence(parts_.clock.now_ms())));
    documents.push_back(monitor());
    documents.push_back(scrape_job(40, "orders", parts_.scheme, address));
    documents.push_back(scrape_job(41, "returns", parts_.scheme, address));
    const auto before = parts_.catalog.snapshot();
    for (catalog::Document& document : documents) {
        // where this server answers may be another address than at the last start
        const bool follows = document.kind == catalog::NOTIFICATION_METHOD || document.kind == catalog::SCRAPE_JOB;
        const catalog::Document* there = before->document(document.kind, document.id, document.tenant);
        if (there && (!follows || there->json == document.json || !belongs_to_demo(*before, *there))) continue;
        const std::string name = document.name;
        TRY(parts_.changes.save_document(std::move(document), there ? DEMO_AUTHOR : by).context("create {}", name));
    }
    for (const auto& [id, body] : demo_dashboards()) {
        if (before->dashboards.contains(id)) continue;
        TRY(parts_.changes.save_dashboard({.id = id,
                                           .tenant = std::string(model::DEFAULT_TENANT),
                                           .version = 0,
                                           .body = body,
                                           .by = std::string(by)}));
    }
    return write_file_atomically(real_file_system(), parts_.rule_file, RULES);
}

Status DemoDefinitions::remove(std::string_view by) {
    const auto before = parts_.catalog.snapshot();
    // who is named by another goes last
    for (const std::string_view kind : {catalog::ALARM_DEFINITION, catalog::SILENCE, catalog::ANOMALY_MONITOR,
                                        catalog::SCRAPE_JOB, catalog::NOTIFICATION_METHOD}) {
        const auto documents = before->documents(kind);
        for (const auto& [id, document] : *documents) {
            if (!belongs_to_demo(*before, *document)) continue;
            if (kind == catalog::NOTIFICATION_METHOD && is_receiver_used(*parts_.catalog.snapshot(), *document))
                continue;
            TRY(parts_.changes.remove_document(kind, id, document->tenant, by));
        }
    }
    for (const auto& [id, body] : demo_dashboards()) {
        const auto found = before->dashboards.find(id);
        if (found == before->dashboards.end() || !TRY(is_demo_dashboard(parts_.catalog, found->second, body))) continue;
        TRY(parts_.changes.remove_dashboard(id, found->second.tenant, found->second.version, by));
    }
    if (!real_file_system().exists(parts_.rule_file)) return {};
    return real_file_system().remove(parts_.rule_file);
}

std::optional<std::string> demo_exposition(std::string_view name, int64_t now_ms) {
    if (name != "orders") return std::nullopt;
    const double seconds = static_cast<double>(now_ms) / 1000;
    static const Wave PACKED(3, 0.5, 77);
    static const Wave WAITING(14, 0.7, 78);
    const double day_s = seconds - std::floor(seconds / 86'400) * 86'400;
    return fmt::format(
        "# HELP shop_parcels_packed_total Parcels packed today.\n"
        "# TYPE shop_parcels_packed_total counter\n"
        "shop_parcels_packed_total {:.0f}\n"
        "# HELP shop_parcels_waiting Parcels that wait for a label.\n"
        "# TYPE shop_parcels_waiting gauge\n"
        "shop_parcels_waiting {:.0f}\n",
        PACKED.integral(day_s), std::max(0.0, WAITING.at(day_s)));
}

}  // namespace belfry::app
