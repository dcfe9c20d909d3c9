#include "app/components/capture.h"

#include "api/pixie/capture_status.h"
#include "app/kubernetes_node.h"
#include "app/managed_agent.h"
#include "app/memory.h"
#include "base/log.h"
#include "capture/collector.h"
#include "capture/process/node_identity.h"
#include "capture/pxtrace/registry.h"
#include "capture/stats.h"
#include "query/pxl/captured_source.h"

namespace belfry::app {
namespace {

constexpr int64_t MAINTENANCE_MS = 500;
constexpr int64_t EXPIRY_MS = 60'000;
constexpr int64_t LOSS_REPORT_NS = 300'000'000'000;
constexpr int64_t RECENT_SPANS_NS = 300'000'000'000;
// Evicted batches and closed connections leave free pages in the heap, which count against the memory budget.
constexpr uint64_t HEAP_TRIM_GROWTH_BYTES = 8ULL << 20;

std::string captured_node_name(const Shared& shared) {
    const config::Config& config = shared.config;
    if (!config.host.kubernetes_node.empty()) return config.host.kubernetes_node;
    return config.agent.managed && shared.cluster == nullptr ? agent_name(config) : shared.server.node;
}

void warn_if_failed(const Status& written) {
    if (!written.ok()) log_warn("capture", "could not write captured tables", {{"error", written.error().message}});
}

}  // namespace

CaptureComponent::CaptureComponent(Shared& shared, datapath::Metrics& metrics, datapath::Traces& traces)
    : shared_(shared),
      metrics_(metrics),
      traces_(traces),
      config_(shared.config.capture),
      store_({.bytes_max = config_.table_bytes_max,
              .retention_ms = config_.retention_ms,
              .started_ns = config_.enabled ? std::optional(shared.clock.now_ns()) : std::nullopt}) {}

CaptureComponent::~CaptureComponent() = default;

Status CaptureComponent::open() {
    if (config_.enabled && shared_.config.forward.only)
        traces_.writer().records().set_redirect([this](queue::Append record, const auto& append) {
            const auto* spans = static_cast<const codec::DecodedSpans*>(record.decoded.get());
            if (spans != nullptr && spans->tenant == model::DEFAULT_TENANT)
                recent_services_.add(spans->batch, shared_.clock.now_ns());
            return append(std::move(record));
        });
    if (!config_.enabled) return {};
    TRY(capture::set_secret_names(shared_.config.span_rules.secret_names).context("span.secret_names"));
    capture::Scope scope = TRY(capture::Scope::resolve(config_.scope));
    tracepoints_ = std::make_unique<pxtrace::Registry>(scope, shared_.clock, config_.redact);
    const auto& forwarding = shared_.config.forward;
    collector_ = std::make_unique<capture::Collector>(
        capture::Collector::Parts{.config = config_,
                                  .clock = shared_.clock,
                                  .rows = store_,
                                  .scope = std::move(scope),
                                  .node_name = captured_node_name(shared_),
                                  .metrics = metrics_.sink("capture"),
                                  .instrumented_services = [this] { return instrumented_services(); },
                                  .is_forwarded = !forwarding.to.empty() || !forwarding.file.empty(),
                                  .host_root = shared_.config.host.root,
                                  .pods = node_pod_source(shared_),
                                  .on_drop = [this](int64_t time_ns) { store_.set_last_drop(time_ns); }});
    return {};
}

void CaptureComponent::start() {
    if (collector_ && config_.persist)
        restore();
    else if (expire_files())
        expiry_.emplace("capture-expiry", EXPIRY_MS, [this] { expire_files(); });
    if (!collector_) return;
    collector_->start();
    for (const capture::FacilityStatus& facility : collector_->status())
        if (!facility.active && !facility.remedy.empty())
            log_info("capture", "probe is not active",
                     {{"probe", facility.name}, {"reason", facility.reason}, {"remedy", facility.remedy}});
    if (const capture::FacilityStatus sockets = collector_->status().front(); sockets.active && !sockets.reason.empty())
        log_warn("capture", "the scope may be wrong", {{"reason", sockets.reason}});
    maintenance_.emplace("capture-stats", std::min(MAINTENANCE_MS, config_.stats_interval_ms),
                         [this, freed = FreedMemory(HEAP_TRIM_GROWTH_BYTES)]() mutable {
                             maintain();
                             freed.release();
                         });
}

void CaptureComponent::restore() {
    capture::ProcessRegistry& processes = collector_->processes();
    persistence_.emplace(
        shared_.files, store_,
        store::TablePersistenceOptions{
            .directory = shared_.data.captured_tables(),
            .find_process = [&processes](const table::Uint128& upid) { return processes.find(upid); },
            .restore_process = [&processes](const store::PersistedProcess& stored) { processes.restore(stored); },
            .live_retention = shared_.config.server.live_retention});
    persistence_->load(shared_.clock.now_ns());
}

bool CaptureComponent::expire_files() {
    return store::expire_table_files(shared_.files, shared_.data.captured_tables(),
                                     shared_.clock.now_ms() - config_.retention_ms);
}

void CaptureComponent::maintain() {
    collector_->maintain();
    uncounted_requests_.update(capture::capture_uncounted_requests.value(), shared_.clock.now_ns());
    unknown_statuses_.update(capture::capture_unknown_status_requests.value(), shared_.clock.now_ns());
    tracepoints_->maintain();
    store_.maintain(shared_.clock.now_ns());
    if (persistence_) warn_if_failed(persistence_->maintain(shared_.clock.now_ns()));
    capture::capture_table_bytes.set(static_cast<double>(store_.memory_bytes()));
}

void CaptureComponent::stop() {
    expiry_.reset();
    maintenance_.reset();
    if (collector_) collector_->stop();
    if (!persistence_) return;
    store_.seal_all();
    warn_if_failed(persistence_->flush(shared_.clock.now_ns()));
}

std::vector<std::string> CaptureComponent::instrumented_services() const {
    if (shared_.config.forward.only) return recent_services_.since(shared_.clock.now_ns() - RECENT_SPANS_NS);
    query::Context context(model::DEFAULT_TENANT, shared_.config.query, shared_.clock);
    context.accept_ingestion_gap();
    const int64_t now_ns = shared_.clock.now_ns();
    std::vector<std::string> names;
    // After an error, the services that are already known to be instrumented stay so for some minutes.
    if (const auto services = traces_.source().services(context, now_ns - RECENT_SPANS_NS, now_ns); services.ok())
        for (const auto& service : *services)
            names.push_back(service.name);
    return names;
}

std::vector<std::shared_ptr<const pxl::TableSource>> CaptureComponent::tables() const {
    return pxl::captured_sources(store_);
}

std::shared_ptr<const table::Metadata> CaptureComponent::metadata() const {
    if (collector_) return collector_->processes().snapshot();
    const std::string name = captured_node_name(shared_);
    return std::make_shared<const table::Metadata>(
        table::Metadata{.asid = capture::node_asid({}, name), .host_name = name});
}

std::vector<fleet::ProbeStatus> CaptureComponent::probes() const {
    std::vector<fleet::ProbeStatus> out;
    if (collector_)
        for (capture::FacilityStatus& facility : collector_->status())
            out.push_back({std::move(facility.name), facility.active, std::move(facility.reason)});
    return out;
}

pxl::Tracer* CaptureComponent::tracer() const {
    return tracepoints_.get();
}

Result<std::optional<int64_t>> CaptureComponent::record(const table::ServiceSelector& service,
                                                        std::optional<int64_t> duration_ms) {
    if (!collector_ || config_.detail != capture::Detail::metadata) return std::optional<int64_t>();
    if (!config_.recordings) return make_error(Code::invalid, "capture.recordings is off");
    if (duration_ms) {
        TRY(collector_->recordings().set(service, *duration_ms));
        log_info("capture", *duration_ms > 0 ? "recording values" : "stopped recording values",
                 {{"service", service.name}, {"environment", service.environment.value_or("*")}});
    }
    return std::optional(collector_->recordings().remaining_ms(service));
}

void CaptureComponent::add_routes(http::Router& router) {
    pixie::add_capture_status_route(router, [this] {
        pixie::CaptureFacts facts{.enabled = config_.enabled,
                                  .scope = config_.scope,
                                  .stores_values = config_.detail == capture::Detail::values,
                                  .events = capture::capture_events.value(),
                                  .dropped_events = capture::capture_dropped_events.value(),
                                  .discarded_exchanges = capture::capture_discarded_exchanges.value(),
                                  .table_bytes = store_.memory_bytes(),
                                  .table_bytes_max = config_.table_bytes_max,
                                  .data_directory = shared_.data.path(),
                                  .listen = shared_.config.server.listen};
        facts.has_other_settings = std::ranges::any_of(shared_.server.config, [](const api::ConfigRow& row) {
            constexpr std::string_view IN_FACTS[] = {"server.data", "server.listen", "capture.enabled",
                                                     "capture.detail", "capture.scope"};
            return std::ranges::count(IN_FACTS, row.key) == 0 && !row.source.starts_with("memory");
        });
        if (collector_)
            for (capture::FacilityStatus& facility : collector_->status())
                facts.probes.push_back({facility.name, facility.active, facility.reason, facility.remedy});
        return facts;
    });
}

void CaptureComponent::add_status(api::StatusFacts& out) const {
    if (!collector_) return;
    out.memory.parts.push_back({"Captured tables", store_.memory_bytes()});
    out.memory.parts.push_back(
        {"Profiler symbols", static_cast<uint64_t>(capture::capture_symbol_cache_bytes.value())});
    out.limits.push_back({"capture.buffer_bytes_max", static_cast<double>(config_.buffer_bytes_max),
                          capture::capture_buffer_bytes.value(), "bytes"});
    const std::vector<capture::FacilityStatus> facilities = collector_->status();
    if (!facilities.empty() && !facilities.front().active)
        out.problems.push_back(
            {true, fmt::format("Capture is enabled, but sockets are not traced: {}", facilities.front().reason),
             model::HealthCheck::collection});
    else if (!facilities.empty() && !facilities.front().reason.empty())
        out.problems.push_back({false, fmt::format("Capture may miss processes: {}", facilities.front().reason),
                                model::HealthCheck::collection});
    report_losses(out);
}

void CaptureComponent::report_losses(api::StatusFacts& out) const {
    int64_t last_loss_ns = INT64_MIN;
    for (const table::Schema& schema : table::schemas())
        if (schema.id != table::TableId::stack_traces)
            last_loss_ns = std::max(last_loss_ns, store_.statistics(schema.id).last_loss_ns);
    std::string losses;
    const auto report = [&](int64_t time_ns, std::string_view what, std::string_view counter) {
        if (time_ns > shared_.clock.now_ns() - LOSS_REPORT_NS)
            losses += fmt::format("{}{} ({})", losses.empty() ? "" : " and ", what, counter);
    };
    report(store_.last_drop_ns(), "dropped events", "belfry_capture_dropped_events_total");
    report(last_loss_ns, "discarded requests at a limit or gap", "belfry_capture_discarded_exchanges_total");
    report(store_.statistics(table::TableId::stack_traces).last_loss_ns, "lost profile samples",
           "belfry_capture_lost_profile_samples_total");
    report(store_.lost_before_ns(), "skipped an unreadable file of captured rows", "see the log");
    report(uncounted_requests_.time_ns, "omitted requests from the service metrics",
           "belfry_capture_uncounted_requests_total");
    report(unknown_statuses_.time_ns, "seen requests with an unknown outcome",
           "belfry_capture_unknown_status_requests_total");
    if (!losses.empty())
        out.problems.push_back(
            {false, fmt::format("Capture has {} in the last five minutes.", losses), model::HealthCheck::collection});
}

}  // namespace belfry::app
