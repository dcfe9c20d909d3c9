#include "ingest/scrape/monitor_watch.h"

#include "ingest/scrape/kubernetes_access.h"
#include "ingest/scrape/monitor_jobs.h"

namespace belfry::ingest::scrape {

MonitorWatch::MonitorWatch(Clock& clock, const ScraperConfig& config, kubernetes::Informers& shared)
    : config_(config), shared_(shared), cluster_(cluster_of(clock, {.kubeconfig_file = config.kubeconfig})) {
    std::set<std::string> namespaces(config.monitor_namespaces.begin(), config.monitor_namespaces.end());
    if (namespaces.empty()) namespaces.insert("");
    for (const kubernetes::Kind kind : {kubernetes::Kind::service_monitor, kubernetes::Kind::pod_monitor})
        for (const std::string& name_space : namespaces)
            monitors_.push_back(shared.share(
                cluster_, {.kind = kind, .name_space = name_space, .label_selector = config.monitor_selector}));
}

std::string MonitorWatch::signature() const {
    std::string out;
    const auto add = [&](const kubernetes::Informer& informer) {
        const kubernetes::ListWatch::State state = informer.state();
        out += fmt::format("{} {}\n", state.version, state.error);
    };
    for (const auto& informer : monitors_)
        add(*informer);
    for (const auto& [target, informer] : references_)
        add(*informer);
    return out;
}

bool MonitorWatch::refresh() {
    std::string now = signature();
    if (now == signature_) return false;
    jobs_.clear();
    References references;
    std::set<kubernetes::Kind> failed;
    for (const auto& informer : monitors_) {
        const std::string error = informer->state().error;
        if (!error.empty() && failed.insert(informer->kind()).second)
            jobs_.push_back(failed_job(std::string(monitor_prefix(informer->kind())), error));
        add_jobs(*informer, references);
    }
    // New informers are not in the signature, and may have listed since they were read.
    signature_ = references == references_ ? std::move(now) : "";
    references_ = std::move(references);
    return true;
}

void MonitorWatch::add_jobs(const kubernetes::Informer& informer, References& references) {
    kubernetes::Objects monitors;
    informer.copy_to(monitors);
    for (const auto& entry : monitors) {
        const kubernetes::Object& monitor = *entry.second;
        const auto lookup = [&](kubernetes::Kind kind, const std::string& name) {
            return read_data(
                {.kind = kind, .name_space = monitor.name_space, .field_selector = "metadata.name=" + name},
                references);
        };
        for (auto& job : monitor_jobs(informer.kind(), monitor, config_, lookup))
            jobs_.push_back(std::move(job));
    }
}

Result<kubernetes::Pairs> MonitorWatch::read_data(const kubernetes::Query& query, References& references) {
    const auto& informer = references[query.target()] = shared_.share(cluster_, query);
    const kubernetes::ListWatch::State state = informer->state();
    if (!state.synced && state.error.find("HTTP 403") != std::string::npos)
        return make_error(Code::unavailable, "{}; add {} to the Helm value scrape.monitorSecretNamespaces", state.error,
                          query.name_space);
    if (!state.synced) return Error(Code::unavailable, state.error.empty() ? "not loaded yet" : state.error);
    kubernetes::Objects objects;
    informer->copy_to(objects);
    if (objects.empty()) return make_error(Code::not_found, "not found in namespace {}", query.name_space);
    return std::get<kubernetes::Data>(objects.begin()->second->detail).entries;
}

}  // namespace belfry::ingest::scrape
