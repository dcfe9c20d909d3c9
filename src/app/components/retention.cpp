#include "app/components/retention.h"

#include "app/keep_rules.h"
#include "app/stored_retention.h"
#include "base/byte_size.h"
#include "base/json.h"
#include "base/log.h"
#include "config/keys.h"
#include "http/route_table.h"
#include "schema/value.h"

namespace belfry::app {
namespace {

constexpr const char* RETENTION_SETTING = "retention";
constexpr uint64_t DISK_BUDGET_BYTES_MIN = 16ULL << 20;  // the smallest files of all stores, several times

Status check_disk_budget(uint64_t bytes) {
    if (bytes == 0 || bytes >= DISK_BUDGET_BYTES_MIN) return {};
    return make_error(Code::invalid, "must be 0 or at least 16MiB, but is {}", format_size(static_cast<double>(bytes)));
}

uint64_t bytes_of_files(const std::vector<store::FileEntry>& files) {
    uint64_t out = 0;
    for (const store::FileEntry& file : files)
        out += file.bytes;
    return out;
}

}  // namespace

void share_live_retention(config::Config& config) {
    config.server.live_retention = std::make_shared<LiveRetention>();
    for (auto* user :
         {&config.metric.live_retention, &config.span.live_retention, &config.logs.live_retention,
          &config.metric_store.live_retention, &config.trace_store.live_retention, &config.log_store.live_retention})
        *user = config.server.live_retention;
}

void RetentionComponent::suspend_expiry(const Shared& shared) {
    if (const auto& live = shared.config.server.live_retention) live->is_pending = true;
}

Status RetentionComponent::open() {
    constexpr int64_t CATALOG_WAIT_MS = 5'000;
    const uint64_t bytes = shared_.config.server.retention_bytes;
    TRY(check_disk_budget(bytes).context("server.retention_bytes"));
    if (bytes > 0 && shared_.config.shards.is_enabled())
        return make_error(Code::invalid,
                          "server.retention_bytes does not apply to shards; shards.cache_bytes limits their disk use");
    // As early as possible, because the replay may need the space. A cluster node's catalog can be stale until `start`.
    if (is_period_locked() ||
        (shared_.cluster == nullptr && catalog_.readers().front().consumer.catch_up(CATALOG_WAIT_MS))) {
        TRY(check_retention_rules(shared_.config, current().keep_ms));
        apply();
    }
    return {};
}

void RetentionComponent::start() {
    const std::lock_guard lock(mutex_);
    apply();
}

void RetentionComponent::every_second() {
    constexpr int64_t CLEANUP_RETRY_MS = 600'000;
    const std::unique_lock lock(mutex_, std::try_to_lock);
    if (!lock) return;
    apply();
    // A value that the configuration has replaced must not return, and delete data, when the key is removed again.
    const Limits stored = saved();
    const bool is_replaced = (stored.keep_ms > 0 && is_period_locked()) ||
                             (stored.bytes_max > 0 && is_budget_locked() && shared_.leadership.alone());
    if (!is_replaced || !shared_.leadership.leads() || shared_.clock.monotonic_ms() < next_cleanup_ms_) return;
    next_cleanup_ms_ = shared_.clock.monotonic_ms() + CLEANUP_RETRY_MS;
    if (const Status done = save(stored, "configuration"); !done.ok())
        log_warn("app", "cannot reset the saved retention; will retry", {{"error", done.error().message}});
}

bool RetentionComponent::is_period_locked() const {
    const auto row = std::ranges::find(shared_.server.config, "server.retention", &api::ConfigRow::key);
    if (row != shared_.server.config.end() && row->source == STORED_RETENTION_SOURCE) return false;
    // Until all nodes have a new value, the cluster resets it. A reset to the default must not replace the saved one.
    return (row != shared_.server.config.end() && row->source != "cluster") ||
           shared_.config.server.retention_ms != config::ServerConfig().retention_ms;
}

bool RetentionComponent::is_budget_locked() const {
    return shared_.config.server.retention_bytes > 0 || shared_.config.shards.is_enabled();
}

RetentionComponent::Limits RetentionComponent::saved() const {
    const auto snapshot = catalog_.catalog().snapshot();
    const auto found = snapshot->settings.find(RETENTION_SETTING);
    if (found == snapshot->settings.end()) return {};
    const Result<JsonView> json = JsonView::parse(found->second);
    if (!json.ok()) return {};
    return {json->int_or("retention_ms", 0), static_cast<uint64_t>(json->int_or("retention_bytes", 0))};
}

RetentionComponent::Limits RetentionComponent::current() const {
    Limits out = saved();
    if (out.keep_ms == 0 || is_period_locked()) out.keep_ms = shared_.config.server.retention_ms;
    if (is_budget_locked()) out.bytes_max = shared_.config.server.retention_bytes;
    return out;
}

Status RetentionComponent::save(Limits limits, std::string_view by) {
    JsonWriter json;
    json.begin_object();
    if (!is_period_locked()) json.field("retention_ms", limits.keep_ms);
    if (!is_budget_locked()) json.field("retention_bytes", limits.bytes_max);
    // Each node of a cluster can configure its own budget, and the others keep the saved one.
    if (is_budget_locked() && !shared_.leadership.alone()) json.field("retention_bytes", saved().bytes_max);
    return catalog_.changes().make(catalog::Setting{.name = RETENTION_SETTING, .json = json.end_object().take()}, by);
}

void RetentionComponent::apply() {
    const auto& live = shared_.config.server.live_retention;
    if (!live) return;
    const Limits limits = current();
    // A cluster node learns the saved period too late to reject a longer rule.
    live->keep_ms = is_period_locked() ? 0 : std::max(limits.keep_ms, longest_retention_rule(shared_.config).keep_ms);
    live->bytes_max = limits.bytes_max;
    live->is_pending = false;
}

void RetentionComponent::add_status(api::StatusFacts& out) const {
    const uint64_t bytes_max = current().bytes_max;
    if (bytes_max == 0) return;
    uint64_t used = path_.wal().log_use().used_bytes + budget_.captured_bytes();
    for (const store::StoreFiles& one : budget_.files())
        used += bytes_of_files(one.files);
    out.limits.push_back(
        {"server.retention_bytes", static_cast<double>(bytes_max), static_cast<double>(used), "bytes"});
    out.disk.budget_left_bytes = bytes_max - std::min(used, bytes_max);
}

void RetentionComponent::add_routes(http::Router& router) {
    const http::RouteTable<RetentionComponent*> rows = {
        {"GET", "/api/v1/belfry/storage", "server.read", &RetentionComponent::get},
        {"GET", "/api/v1/belfry/storage/preview", "server.read", &RetentionComponent::preview},
        {"PUT", "/api/v1/belfry/storage", "server.manage", &RetentionComponent::update},
    };
    http::add_routes(router, this, rows);
}

Result<RetentionComponent::Limits> RetentionComponent::parse_limits(const JsonView& body) const {
    if (!body.is_object()) return make_error(Code::invalid, "the body must be a JSON object");
    const Limits before = current();
    Limits out = before;
    for (const std::string& name : body.keys()) {
        const schema::RawValue value = body.string_or(name, body.get(name).dump());
        if (name == "retention")
            out.keep_ms = TRY(schema::as_duration_ms(value, schema::HOUR, 1000 * schema::YEAR).context("retention"));
        else if (name == "retention_bytes")
            out.bytes_max = TRY(schema::as_bytes(value, 0, 1ULL << 50).context("disk budget"));
        else if (name != "confirm")
            return make_error(Code::invalid, "unknown field \"{:.60}\"; expected retention, retention_bytes or confirm",
                              name);
    }
    TRY(check_disk_budget(out.bytes_max).context("disk budget"));
    if (out.keep_ms != before.keep_ms && is_period_locked())
        return make_error(Code::conflict, "the configuration sets the retention; change server.retention there");
    if (out.keep_ms < before.keep_ms) TRY(check_retention_rules(shared_.config, out.keep_ms));
    if (out.bytes_max != before.bytes_max && is_budget_locked())
        return make_error(Code::conflict, "the configuration sets the disk budget; change {} there",
                          shared_.config.shards.is_enabled() ? "shards.cache_bytes" : "server.retention_bytes");
    return out;
}

bool RetentionComponent::is_reduction(Limits limits) const {
    const Limits before = current();
    return limits.keep_ms < before.keep_ms ||
           (limits.bytes_max > 0 && (before.bytes_max == 0 || limits.bytes_max < before.bytes_max));
}

Result<http::Response> RetentionComponent::report(Limits limits) const {
    const int64_t now_ms = shared_.clock.now_ms();
    const bool is_sharded = shared_.config.shards.is_enabled();
    const std::vector<store::StoreFiles> stores = is_sharded ? std::vector<store::StoreFiles>() : budget_.files();
    std::vector<store::StoreFiles> kept = stores;
    for (size_t i = 0; i < kept.size(); ++i)
        if (path_.stores()[i] != &path_.blobs())  // blob.retention applies there
            std::erase_if(kept[i].files, [&](const store::FileEntry& file) {
                return file.kind != store::FileKind::series && file.max_ms < now_ms - limits.keep_ms;
            });
    const uint64_t budget_bytes = limits.bytes_max > 0 ? budget_.bytes_for_stores(limits.bytes_max) : UINT64_MAX;
    const auto evicted = store::plan_eviction(kept, budget_bytes);

    JsonWriter json;
    json.begin_object().field("retention_ms", limits.keep_ms).field("retention_bytes", limits.bytes_max);
    json.field("retention_locked", is_period_locked()).field("retention_bytes_locked", is_budget_locked());
    json.field("sharded", is_sharded).field("needs_confirmation", is_reduction(limits));
    uint64_t stored_bytes = 0;
    double bytes_per_day = 0;
    json.key("stores").begin_array();
    for (size_t i = 0; i < stores.size(); ++i) {
        store::StoreStatus status{.files = stores[i].files};
        store::sum_up_files(status, store::day_of(now_ms));
        std::erase_if(kept[i].files, [&](const store::FileEntry& file) { return evicted[i].contains(file.name); });
        json.begin_object().field("id", path_.stores()[i]->entry().name).field("bytes", status.disk_bytes);
        json.field("excess_bytes", status.disk_bytes - bytes_of_files(kept[i].files));
        if (status.oldest_ms != 0) json.field("oldest_ms", status.oldest_ms);
        const std::optional<double> growth = store::growth_bytes_per_day(status.files, now_ms);
        if (growth) json.field("bytes_per_day", *growth);
        json.end_object();
        stored_bytes += status.disk_bytes;
        bytes_per_day += growth.value_or(0);
    }
    const DiskSpace disk = TRY(shared_.files.space(shared_.data.path()));
    const uint64_t reserve_bytes = queue::required_free_bytes(shared_.config.queue, disk);
    const uint64_t disk_bytes = stored_bytes + disk.free_bytes - std::min(disk.free_bytes, reserve_bytes);
    const uint64_t capacity_bytes = std::min(budget_bytes, disk_bytes);
    json.end_array().field("wal_bytes", path_.wal().log_use().used_bytes).field("capacity_bytes", capacity_bytes);
    json.field("captured_bytes", budget_.captured_bytes());
    json.field("limited_by", budget_bytes <= disk_bytes ? "budget" : "disk");
    if (bytes_per_day > 0) json.field("days_that_fit", static_cast<double>(capacity_bytes) / bytes_per_day);
    return http::json_response(json.end_object().take());
}

Result<http::Response> RetentionComponent::get(const http::Request& /*request*/) {
    return report(current());
}

Result<http::Response> RetentionComponent::preview(const http::Request& request) {
    JsonWriter body;
    body.begin_object();
    for (const char* name : {"retention", "retention_bytes"})
        if (const auto value = request.param(name)) body.field(name, *value);
    const JsonView parsed = TRY(JsonView::parse(body.end_object().text()));
    return report(TRY(parse_limits(parsed)));
}

Result<http::Response> RetentionComponent::update(const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    const std::lock_guard lock(mutex_);
    const Limits limits = TRY(parse_limits(body));
    if (is_reduction(limits) && !body.bool_or("confirm", false))
        return make_error(Code::conflict,
                          "a shorter retention or a smaller disk budget permanently deletes the oldest data of all "
                          "tenants; repeat the request with \"confirm\": true");
    TRY(save(limits, request.identity.user));
    apply();
    return report(limits);
}

}  // namespace belfry::app
