#include "app/operator/reconciler.h"

#include "app/operator/manifests.h"
#include "base/log.h"
#include "base/text.h"
#include "http/client.h"

namespace belfry::reconcile {
namespace {

using ingest::kubernetes::elements_of;

constexpr std::string_view CORE_API = "/api/v1";
constexpr std::string_view APPS_API = "/apis/apps/v1";
constexpr std::string_view OWN_API = "/apis/belfry.internal/v1alpha1";
constexpr int64_t PROBE_TIMEOUT_MS = 3'000;
constexpr int64_t MEMBERSHIP_TIMEOUT_MS = 25'000;
constexpr uint64_t KEY_FILE_BYTES_MAX = 64 << 10;

bool is_deleting(const JsonView& object) {
    return object.get("metadata").has("deletionTimestamp");
}

JsonView condition_of(const JsonView& object, std::string_view type) {
    for (const JsonView& condition : elements_of(object.get("status").get("conditions")))
        if (condition.string_or("type", "") == type) return condition;
    return {};
}

Claim claim_state(const JsonView& claim) {
    if (claim.is_null()) return Claim::none;
    if (is_deleting(claim)) return Claim::deleting;
    return claim.get("status").string_or("phase", "") == "Lost" ? Claim::lost : Claim::present;
}

size_t count_at(const JsonView& object, std::string_view name) {
    return static_cast<size_t>(std::max<int64_t>(object.int_or(name, 0), 0));
}

void read_leader_report(const JsonView& resource, const JsonView& report, Observation& out) {
    out.quorum = Quorum{.voters = count_at(report, "voters"),
                        .reachable_voters = count_at(report, "voters_there"),
                        .topics_have_leader = report.bool_or("topics_have_leader", true)};
    for (size_t ordinal = 0; ordinal < out.servers.size(); ++ordinal) {
        for (const JsonView& member : elements_of(report.get("nodes"))) {
            if (member.string_or("address", "") != member_address(resource, ordinal)) continue;
            const std::string role = member.string_or("role", "");
            Server& server = out.servers[ordinal];
            server.node = member.int_or("node", 0);
            server.leader = role == "leader";
            server.voter = server.leader || role == "follower";
            server.reachable = member.bool_or("answers", false);
        }
    }
}

struct Condition {
    std::string_view type;
    bool holds = false;
    std::string_view reason, message;
};

void write_condition(JsonWriter& out, const JsonView& resource, const Condition& condition, int64_t now_ms) {
    const std::string_view status = condition.holds ? "True" : "False";
    const JsonView previous = condition_of(resource, condition.type);
    out.begin_object().field("type", condition.type).field("status", status);
    out.field("reason", condition.reason).field("message", condition.message);
    out.field("observedGeneration", resource.get("metadata").int_or("generation", 0));
    out.field("lastTransitionTime", previous.string_or("status", "") == status
                                        ? previous.string_or("lastTransitionTime", "")
                                        : utc_seconds(now_ms) + "Z");
    out.end_object();
}

}  // namespace

std::string Reconciler::path(std::string_view api, std::string_view resource, std::string_view name) const {
    return fmt::format("{}/namespaces/{}/{}/{}", api, options_.name_space, resource, name);
}

Result<bool> Reconciler::run_pass() {
    Pass pass;
    pass.resource = TRY(api_.get(path(OWN_API, "belfryclusters", options_.name)));
    if (pass.resource.is_null())
        return make_error(Code::not_found, "BelfryCluster {}/{} does not exist", options_.name_space, options_.name);
    if (is_deleting(pass.resource)) return true;
    const Result<Step> step = advance(pass);
    const Status written =
        write_status(pass, step.ok() ? *step : Step{.reason = "Error", .message = step.error().message});
    if (!step.ok()) return step.error();
    if (!written.ok()) return written.error();
    return step->action == Action::update_agents;
}

Result<Step> Reconciler::advance(Pass& pass) {
    TRY(observe(pass));
    Step step = next_step(pass.cluster);
    if (!pass.cluster.quorum && !pass.report_error.empty()) step.message += fmt::format(" ({})", pass.report_error);
    if (std::exchange(logged_message_, step.message) != step.message)
        log_info("operator", "reconciling", {{"reason", step.reason}, {"message", step.message}});
    // Probing unreachable servers can outlast the lease.
    if (step.action != Action::wait && !TRY(lease_.hold()))
        return make_error(Code::conflict, "another operator has taken over");
    TRY(execute(pass, step));
    return step;
}

Status Reconciler::observe(Pass& pass) const {
    Observation& cluster = pass.cluster;
    const std::string set_path = path(APPS_API, "statefulsets", options_.name);
    const JsonView existing = TRY(api_.get(set_path));
    cluster.desired_replicas = count_at(pass.resource.get("spec"), "replicas");
    cluster.replicas = count_at(existing.get("spec"), "replicas");
    if (cluster.replicas == 0) cluster.replicas = cluster.desired_replicas;
    if (cluster.desired_replicas == 0 || std::max(cluster.replicas, cluster.desired_replicas) > REPLICAS_MAX)
        return make_error(Code::invalid, "the number of replicas must be between 1 and {}", REPLICAS_MAX);
    const JsonView set = TRY(api_.apply(set_path, stateful_set_of(pass.resource, cluster.replicas)));
    cluster.revision_known =
        set.get("status").int_or("observedGeneration", 0) == set.get("metadata").int_or("generation", 0);
    const std::string revision = set.get("status").string_or("updateRevision", "");

    for (size_t ordinal = 0; ordinal < REPLICAS_MAX; ++ordinal) {
        // A scale-down leaves pods and volumes behind the last server.
        if (ordinal > std::max({size_t{4}, cluster.replicas, cluster.desired_replicas}) && pass.pods.back().is_null() &&
            pass.claims.back().is_null())
            break;
        const std::string name = fmt::format("{}-{}", options_.name, ordinal);
        const JsonView pod = TRY(api_.get(path(CORE_API, "pods", name)));
        const JsonView claim = TRY(api_.get(path(CORE_API, "persistentvolumeclaims", "data-" + name)));
        const std::string own_revision = pod.get("metadata").get("labels").string_or("controller-revision-hash", "");
        pass.pods.push_back(pod);
        pass.claims.push_back(claim);
        cluster.servers.push_back({.name = name,
                                   .claim = claim_state(claim),
                                   .scheduled = pod.get("spec").has("nodeName"),
                                   .terminating = is_deleting(pod),
                                   .outdated = !pod.is_null() && own_revision != revision,
                                   .running = condition_of(pod, "Ready").string_or("status", "") == "True"});
    }
    for (size_t ordinal = 0; ordinal < cluster.servers.size(); ++ordinal)
        probe(pass, ordinal);
    return {};
}

void Reconciler::probe(Pass& pass, size_t ordinal) const {
    const JsonView status = pass.pods[ordinal].get("status");
    const std::string ip = status.string_or("podIP", "");
    if (ip.empty() || status.string_or("phase", "") != "Running") return;
    Server& server = pass.cluster.servers[ordinal];
    // A wrong shard setting must not block the upgrade that corrects it.
    const Result<JsonView> writable = call_server(ip, "GET", "/-/writable?ignore_shards=true");
    server.writable = writable.ok();
    const bool responds = writable.ok() || writable.error().code == Code::conflict;
    server.running = server.running || responds;
    if (!responds && server.running) pass.report_error = writable.error().message;
    if (!responds) return;
    const Result<JsonView> report = call_server(ip, "GET", "/api/v1/belfry/nodes");
    if (!report.ok()) {
        pass.report_error = report.error().message;
        return;
    }
    // A deposed leader may not know it yet, but it has no quorum.
    const bool leads = report->int_or("self", -1) == report->int_or("leader", 0) &&
                       2 * report->int_or("voters_there", 0) > report->int_or("voters", 0);
    if (!leads) return;
    pass.leader_ip = ip;
    read_leader_report(pass.resource, *report, pass.cluster);
}

/// A response other than 2xx is `conflict`. The value is null if the body is not JSON.
Result<JsonView> Reconciler::call_server(const std::string& ip,
                                         const std::string& method,
                                         const std::string& target) const {
    const std::string keys = TRY(read_text(options_.key_file, KEY_FILE_BYTES_MAX));
    const http::Url url{.scheme = options_.ca_file.empty() ? "http" : "https", .host = ip, .port = SERVER_PORT};
    const http::ClientOptions client{
        .base_url = url.scheme + "://" + url.authority(),
        .connect_timeout_ms = PROBE_TIMEOUT_MS,
        .read_timeout_ms = method == "GET" ? PROBE_TIMEOUT_MS : MEMBERSHIP_TIMEOUT_MS,
        .tls = {.ca_file = options_.ca_file, .server_name = options_.name + "." + options_.name_space + ".svc"}};
    http::ClientRequest request{.method = method, .path = target};
    // The readiness check needs no key, and must not fail because of a wrong one.
    if (target.starts_with("/api/"))
        request.headers.emplace_back("Authorization", "Bearer " + keys.substr(0, keys.find_first_of(" \r\n")));
    const http::ClientResponse response = TRY(http::send(client, request));
    const Result<JsonView> parsed = JsonView::parse(response.body);
    const JsonView body = parsed.ok() ? *parsed : JsonView();
    if (response.status / 100 == 2) return body;
    return make_error(Code::conflict, "{} {}: HTTP {}: {}", method, target, response.status,
                      body.string_or("error", ""));
}

Status Reconciler::execute(const Pass& pass, const Step& step) const {
    const Server& server = pass.cluster.servers[step.ordinal];
    switch (step.action) {
        case Action::wait: break;
        case Action::scale:
            TRY(api_.apply(path(APPS_API, "statefulsets", options_.name),
                           stateful_set_of(pass.resource, pass.cluster.desired_replicas)));
            break;
        case Action::delete_pod: return api_.remove(path(CORE_API, "pods", server.name), pass.pods[step.ordinal]);
        case Action::delete_claim:
            return api_.remove(path(CORE_API, "persistentvolumeclaims", "data-" + server.name),
                               pass.claims[step.ordinal]);
        case Action::transfer_leadership: {
            // A scale-down must not pass leadership among the servers that it removes. 0 lets the leader choose.
            const int64_t target = step.ordinal >= pass.cluster.desired_replicas ? pass.cluster.servers[0].node : 0;
            TRY(call_server(pass.leader_ip, "POST", fmt::format("/api/v1/belfry/nodes/{}/lead", target)));
            break;
        }
        case Action::remove_member:
            TRY(call_server(pass.leader_ip, "DELETE", fmt::format("/api/v1/belfry/nodes/{}", server.node)));
            break;
        case Action::update_agents: return update_agents(pass.resource);
    }
    return {};
}

Status Reconciler::update_agents(const JsonView& resource) const {
    const std::string set_path = path(APPS_API, "daemonsets", options_.name + "-agent");
    if (resource.get("spec").has("agent")) {
        TRY(api_.apply(set_path, daemon_set_of(resource)));
        return {};
    }
    const JsonView existing = TRY(api_.get(set_path));
    const JsonView owner = existing.get("metadata").get("ownerReferences").at(0);
    return owner.string_or("kind", "") == RESOURCE_KIND ? api_.remove(set_path, existing) : Status();
}

Status Reconciler::write_status(const Pass& pass, const Step& step) const {
    JsonWriter out;
    out.begin_object().field("apiVersion", API_VERSION).field("kind", RESOURCE_KIND).key("status").begin_object();
    out.field("observedGeneration", pass.resource.get("metadata").int_or("generation", 0));
    std::string_view leader;
    out.key("members").begin_array();
    for (const Server& server : pass.cluster.servers) {
        if (server.leader) leader = server.name;
        if (server.node == 0) continue;
        out.begin_object().field("pod", server.name).field("node", server.node).field("voter", server.voter);
        out.field("healthy", server.healthy()).field("upToDate", !server.outdated).end_object();
    }
    out.end_array().field("leader", leader).key("conditions").begin_array();
    const bool available = std::ranges::any_of(pass.cluster.servers, &Server::writable);
    write_condition(out, pass.resource, {"Available", available, available ? "Writable" : "NotWritable", ""},
                    clock_.now_ms());
    write_condition(out, pass.resource, {"Reconciled", step.action == Action::update_agents, step.reason, step.message},
                    clock_.now_ms());
    out.end_array().end_object().end_object();
    TRY(api_.apply(path(OWN_API, "belfryclusters", options_.name) + "/status", out.text()));
    return {};
}

}  // namespace belfry::reconcile
