#include "app/components/kubernetes_dashboards.h"

#include "base/ascii.h"
#include "base/hash.h"
#include "resource/ownership.h"
#include "resource/service.h"

#include <map>

namespace belfry::app {
namespace {

constexpr std::string_view CONFIG_MAP_SET = "ConfigMap ";  // followed by NAMESPACE/NAME/KEY
constexpr int64_t DASHBOARD_RESYNC_MS = 300'000;           // recreates dashboards that were deleted in the UI
constexpr int64_t DASHBOARD_RETRY_MS = 30'000;

/// The JSON entries by the name of their set. Valid as long as `config_maps`.
std::map<std::string, std::string_view> dashboard_entries(const ingest::kubernetes::Objects& config_maps) {
    std::map<std::string, std::string_view> out;
    for (const auto& [name, object] : config_maps)
        for (const auto& [key, text] : std::get<ingest::kubernetes::Data>(object->detail).entries)
            if (lower(key).ends_with(".json")) out.emplace(fmt::format("{}{}/{}", CONFIG_MAP_SET, name, key), text);
    return out;
}

Result<resource::Input> dashboard_input(const std::string& set, std::string_view text) {
    const JsonView dashboard = TRY(JsonView::parse(text));
    std::string id = dashboard.string_or("uid", "");  // links between dashboards use it
    if (!catalog::is_dashboard_id(id)) id = fmt::format("{:016x}", hash64(set));
    JsonWriter json;
    json.begin_object().field("kind", "dashboard").field("name", id).key("dashboard").raw(dashboard.dump());
    const JsonView wrapped = TRY(JsonView::parse(json.end_object().text()));
    return resource::Input{wrapped, set};
}

/// Without `text`, deletes the set's dashboard.
Status apply_dashboard(const resource::Service& service, const std::string& set, std::optional<std::string_view> text) {
    resource::ApplyRequest request{.set = set, .prune = true, .confirm_prune = true};
    if (text) request.resources.push_back(TRY(dashboard_input(set, *text)));
    const resource::ApplyResult result = service.apply(request, {.role = http::Role::admin, .user = "Kubernetes"});
    if (result.errors.empty()) return {};
    const resource::Problem& problem = result.errors.front();
    if (problem.code != Code::conflict) return Error(problem.code, problem.message);
    // The advice after the semicolon is for `belfry apply`.
    return make_error(Code::conflict, "{}; change the uid, or delete the existing dashboard",
                      problem.message.substr(0, problem.message.rfind(';')));
}

}  // namespace

void KubernetesDashboardComponent::ready() {
    const auto& config = shared_.config.scrape;
    if (config.dashboard_namespaces.empty()) return;
    const bool is_everywhere = std::ranges::count(config.dashboard_namespaces, "*") > 0;
    watch_.emplace(
        shared_.clock,
        ObjectWatch::Options{.kubeconfig = config.kubeconfig,
                             .kind = ingest::kubernetes::Kind::config_map,
                             .namespaces = is_everywhere ? std::vector<std::string>() : config.dashboard_namespaces,
                             // The conventions of Grafana's Helm chart and of kube-prometheus.
                             .label_selectors = {"grafana_dashboard,grafana_dashboard notin (0,false)",
                                                 "app.kubernetes.io/name=grafana"}});
    poller_.emplace("kube-dashboards", ObjectWatch::POLL_MS, [this] {
        if (watch_->poll() || shared_.clock.monotonic_ms() >= resync_at_ms_) sync(watch_->snapshot());
    });
}

void KubernetesDashboardComponent::sync(ObjectWatch::Snapshot snapshot) {
    const auto apply = [&](const std::string& set, std::optional<std::string_view> text) {
        if (const Status applied = apply_dashboard(catalog_.resources(), set, text); !applied.ok())
            snapshot.findings.push_back({.path = set, .cause = applied.error().message});
    };
    const auto entries = dashboard_entries(snapshot.objects);
    // Deletions come first, because a renamed ConfigMap keeps its uid.
    const auto owners = catalog_.catalog().snapshot()->documents(resource::OwnerRecord::KIND);
    for (const auto& [id, document] : *owners) {
        const std::string set = resource::OwnerRecord::from_document(*document).set;
        if (snapshot.is_complete && set.starts_with(CONFIG_MAP_SET) && !entries.contains(set)) apply(set, std::nullopt);
    }
    for (const auto& [set, text] : entries)
        apply(set, text);
    resync_at_ms_ =
        shared_.clock.monotonic_ms() + (snapshot.findings.empty() ? DASHBOARD_RESYNC_MS : DASHBOARD_RETRY_MS);
    const std::lock_guard lock(mutex_);
    findings_ = std::move(snapshot.findings);
}

void KubernetesDashboardComponent::add_status(api::StatusFacts& out) const {
    const std::lock_guard lock(mutex_);
    for (const FileFinding& finding : findings_)
        add_file_problem(finding, out.problems);
}

}  // namespace belfry::app
