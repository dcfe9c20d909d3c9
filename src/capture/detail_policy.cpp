#include "capture/detail_policy.h"

#include "capture/metadata_columns.h"
#include "capture/protocol/http_message.h"
#include "table/service_selector.h"

namespace belfry::capture {
namespace {

constexpr int64_t SERVICE_REFRESH_NS = 250'000'000;  // also how soon a recording starts and stops
// Beyond these, entries are evicted and learned again.
constexpr size_t POLICY_PROCESSES_MAX = 4096;
constexpr size_t POLICY_SERVICES_MAX = 500;

bool has_status(const Exchange& exchange, std::string_view status) {
    if (status.empty() || status == "error") return status.empty() || exchange.failed;
    return std::ranges::equal(status, std::to_string(exchange.http_status),
                              [](char wanted, char digit) { return wanted == 'x' || wanted == digit; });
}

}  // namespace

DetailPolicy::DetailPolicy(const CaptureConfig& config, const TrackerCallbacks& callbacks)
    : callbacks_(callbacks),
      is_metadata_mode_(config.detail == Detail::metadata),
      routes_(config.routes),
      ignored_paths_(config.ignored_paths),
      rules_(config.value_rules),
      wants_values_(!is_metadata_mode_) {}

void DetailPolicy::select(const table::Uint128& upid, int64_t now_ns) {
    if (!is_metadata_mode_) return;
    now_ns_ = now_ns;
    if (process_ == nullptr || upid != upid_) {
        if (processes_.size() >= POLICY_PROCESSES_MAX || services_.size() > POLICY_SERVICES_MAX) evict();
        upid_ = upid;
        process_ = &processes_[upid];
    }
    if (!process_->service || std::abs(now_ns - process_->checked_ns) >= SERVICE_REFRESH_NS) refresh(upid, *process_);
    wants_values_ = process_->values_since_ns.has_value();
}

void DetailPolicy::refresh(const table::Uint128& upid, Process& process) {
    process.checked_ns = now_ns_;
    static const table::Workload unknown;
    const auto found = callbacks_.workload_of ? callbacks_.workload_of(upid) : nullptr;
    const table::Workload& workload = found ? *found : unknown;
    std::shared_ptr<Service>& service = services_[workload.service_name];
    if (!service) service = std::make_shared<Service>();
    process.service = service;
    process.is_recorded = callbacks_.is_recorded && callbacks_.is_recorded(workload);
    process.rules.clear();
    for (const ValueRule& rule : rules_) {
        table::ServiceSelector selector{.name = rule.service};
        if (!rule.environment.empty()) selector.environment = rule.environment;
        if (selector.matches(workload)) process.rules.push_back(&rule);
    }
    if (!process.is_recorded && process.rules.empty())
        process.values_since_ns.reset();
    else if (!process.values_since_ns)
        process.values_since_ns = now_ns_;
}

/// Keeps the more recently active half of the processes, and their services.
void DetailPolicy::evict() {
    std::vector<std::pair<int64_t, table::Uint128>> by_age;
    for (const auto& [upid, process] : processes_)
        by_age.emplace_back(process.checked_ns, upid);
    std::ranges::sort(by_age);
    for (size_t index = 0; index < by_age.size() / 2; ++index)
        processes_.erase(by_age[index].second);
    if (services_.size() > POLICY_SERVICES_MAX)
        std::erase_if(services_, [](const auto& entry) { return entry.second.use_count() == 1; });
}

bool DetailPolicy::is_ignored(const Exchange& exchange) const {
    // An export shows that its service must not be counted twice.
    return !exchange.path.empty() && !exchange.is_span_export &&
           std::ranges::any_of(ignored_paths_, [&](const std::string& pattern) {
               return model::matches_pattern(exchange.path, pattern);
           });
}

bool DetailPolicy::is_requested(const Exchange& exchange) const {
    if (exchange.start_ns < process_->values_since_ns.value_or(INT64_MAX)) return false;
    return process_->is_recorded || std::ranges::any_of(process_->rules, [&](const ValueRule* rule) {
               return has_status(exchange, rule->status) &&
                      (rule->route.empty() ||
                       (!exchange.path.empty() && model::matches_pattern(exchange.path, rule->route)));
           });
}

std::string_view DetailPolicy::route_of(const Exchange& exchange, Role role) {
    if (exchange.path.empty()) return {};
    for (const std::string& pattern : routes_)
        if (model::matches_pattern(exchange.path, pattern)) return pattern;
    if (!is_metadata_mode_) return {};
    if (exchange.path == HTTP_UNKNOWN_FIELD) return HTTP_UNKNOWN_FIELD;
    if (exchange.operation == "CONNECT" && !valid_host(exchange.path).empty()) return exchange.path;
    model::RouteSet& routes = role == Role::server ? process_->service->served : process_->service->called;
    route_.clear();
    if (exchange.may_lack_route)  // a scanner's paths must not create routes
        route_ = routes.route_of(exchange.path);
    else
        routes.add_and_append_route(exchange.path, now_ns_ / 1'000'000, route_);
    return route_;
}

std::string DetailPolicy::subject_pattern(std::string_view subject) {
    std::string path = "/" + std::string(subject);
    std::ranges::replace(path, '.', '/');
    std::string pattern;
    process_->service->subjects.add_and_append_route(path, now_ns_ / 1'000'000, pattern);
    std::ranges::replace(pattern, '/', '.');
    return pattern.substr(1);
}

}  // namespace belfry::capture
