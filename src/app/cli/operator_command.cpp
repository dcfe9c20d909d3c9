// `belfry operator`: the control loop for one BelfryCluster.
#include "app/cli/commands.h"
#include "app/cli/stop_signals.h"
#include "app/node_name.h"
#include "app/operator/reconciler.h"
#include "base/log.h"
#include "catalog/secret.h"
#include "ingest/scrape/kubernetes_access.h"

#include <csignal>

namespace belfry::app {
namespace {

constexpr int64_t BUSY_PASS_INTERVAL_MS = 2'000;
constexpr int64_t IDLE_PASS_INTERVAL_MS = reconcile::Lease::DURATION_MS / 3;  // each pass renews the lease
constexpr timespec EVENT_POLL_INTERVAL = {.tv_sec = 0, .tv_nsec = 250'000'000};
constexpr size_t HOLDER_SUFFIX_LETTERS = 8;

/// Their events only trigger a pass.
ingest::kubernetes::InformerList watch_cluster(Clock& clock,
                                               const ingest::kubernetes::Cluster& cluster,
                                               const reconcile::ReconcilerOptions& options) {
    using ingest::kubernetes::Kind;
    const std::string servers = "app.kubernetes.io/component=server,app.kubernetes.io/instance=" + options.name;
    const ingest::kubernetes::Query queries[] = {
        {Kind::belfry_cluster, options.name_space, "", "metadata.name=" + options.name},
        {Kind::pod, options.name_space, servers, ""},
        {Kind::volume_claim, options.name_space, servers, ""}};
    ingest::kubernetes::InformerList informers;
    for (const ingest::kubernetes::Query& query : queries)
        informers.push_back(std::make_shared<const ingest::kubernetes::Informer>(clock, cluster, query));
    return informers;
}

}  // namespace

Outcome operator_command(const config::CommandLine& line) {
    const sigset_t signals = block_stop_signals();

    Clock& clock = system_clock();
    const ingest::scrape::KubernetesAccess access{.kubeconfig_file = line.kubeconfig};
    const Result<ingest::scrape::ApiServer> server = ingest::scrape::find_api_server(access);
    if (!server.ok()) return failed(server.error());
    const reconcile::ReconcilerOptions options{.name_space = server->own_namespace,
                                               .name = line.resource_name,
                                               .key_file = line.key_file,
                                               .ca_file = line.ca_file};
    const ingest::kubernetes::Cluster cluster = ingest::scrape::cluster_of(clock, access);
    const reconcile::ApiClient api(cluster.connect(-1));
    reconcile::Lease lease(clock, api,
                           {.name_space = options.name_space,
                            .name = options.name + "-operator",
                            .holder = node_name() + "_" + catalog::random_text(HOLDER_SUFFIX_LETTERS)});
    reconcile::Reconciler reconciler(clock, api, lease, options);
    const ingest::kubernetes::InformerList informers = watch_cluster(clock, cluster, options);

    uint64_t seen_version = 0;
    int64_t next_pass_ms = INT64_MIN;
    std::string last_error;
    while (::sigtimedwait(&signals, nullptr, &EVENT_POLL_INTERVAL) < 0) {
        const uint64_t version = ingest::kubernetes::combined_state(informers).version;
        if (std::exchange(seen_version, version) == version && clock.monotonic_ms() < next_pass_ms) continue;
        Result<bool> done = lease.hold();
        if (done.ok() && *done) done = reconciler.run_pass();
        const std::string error = done.ok() ? "" : done.error().message;
        if (std::exchange(last_error, error) != error && !error.empty())
            log_warn("operator", "reconciliation failed; retrying", {{"error", error}});
        next_pass_ms = clock.monotonic_ms() + (done.ok() && *done ? IDLE_PASS_INTERVAL_MS : BUSY_PASS_INTERVAL_MS);
    }
    const Status released = lease.release();
    return released.ok() ? Outcome() : failed(released.error());
}

}  // namespace belfry::app
