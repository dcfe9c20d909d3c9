#include "app/components/kafka.h"

#include "api/queue/own_topics.h"
#include "api/queue/queue_api.h"
#include "app/components/cluster.h"
#include "app/components/kafka_metrics.h"
#include "app/exposure.h"
#include "app/leader_place.h"
#include "app/tls.h"
#include "audit/requests.h"
#include "base/log.h"
#include "cluster/brokers.h"
#include "cluster/replica_progress.h"
#include "cluster/replicated_log.h"
#include "consumer/alarm_topic.h"
#include "http/route_table.h"
#include "http/web_socket.h"
#include "kafka/group_admin.h"

namespace belfry::app {
namespace {

/// `LeaderProxy` gives the request to the node that leads.
http::Response answer_not_here() {
    http::Response out = http::error_response(503, "unavailable", "this node is not the leader for topics; try again");
    out.set_header("Retry-After", "1");
    out.set_header(LeaderPlace::NOT_HERE, "1");
    return out;
}

}  // namespace

Status KafkaComponent::open() {
    const config::Config& config = shared_.config;
    TRY(check_http_ports(config, {config.kafka.listen}, uses_.catalog.has_keys()));
    const cluster::ClusterNode* const node = shared_.cluster;
    kafka::Broker::AskLeader ask_leader;
    if (node != nullptr)
        ask_leader = [this](const std::string& change) {
            return cluster::forward_topic_change(node_context(shared_), change);
        };
    broker_ =
        TRY(kafka::Broker::open(uses_.topics.queue(), shared_.clock, config.kafka, ask_leader).context("open topics"));
    add_own_topics();
    tenant_size_.emplace(*broker_, uses_.topics.queue());
    groups_ = std::make_unique<kafka::Groups>(
        shared_.clock, [this](const kafka::GroupKey& key) { return kafka::load_roster(*broker_, key); });
    transactions_ = std::make_unique<kafka::Transactions>(*broker_);
    subscribers_ = std::make_unique<api::Subscribers>(*broker_, *transactions_);
    expiry_ = std::make_unique<kafka::OffsetExpiry>(*broker_, *groups_, *transactions_,
                                                    std::bind_front(&api::Subscribers::has_group, subscribers_.get()));
    auth_ = std::make_unique<KafkaAuth>(
        KafkaAuth::Parts{.authenticator = uses_.identity.authenticator(),
                         .accounts = uses_.identity.service(),
                         .policy = audit::with_audit_hook(access_policy(config), *shared_.audit_log),
                         .proxy_programs = config.auth.proxy_programs,
                         .audit_log = shared_.audit_log});
    service_.reset(new kafka::Service{*broker_, *groups_, *transactions_,
                                      std::bind_front(&KafkaAuth::sign_in, auth_.get()),
                                      uses_.catalog.catalog().instance_id()});
    service_->disk_space = [this] { return shared_.files.space(shared_.data.path()); };
    TRY(open_sign_in());
    TRY(check_external());
    TRY(open_compactor());
    if (node == nullptr) {
        for (const kafka::TopicOutlet& outlet : config.kafka.send)
            send_holds_[&outlet] = forward::ExternalSender::hold(*broker_, outlet);
        return {};
    }
    hold_wal();
    service_->cluster = [this] { return cluster::kafka_brokers(node_context(shared_)); };
    service_->confirm_leadership = [this, node] {
        return cluster::wait_for_lease(*node->parts->topics, shared_.clock);
    };
    groups_->follow();
    leadership_ =
        std::make_unique<cluster::BrokerLeadership>(cluster::BrokerLeadership::Parts{.log = *node->parts->topics,
                                                                                     .self = node->file.node,
                                                                                     .broker = *broker_,
                                                                                     .transactions = *transactions_,
                                                                                     .groups = *groups_});
    node->parts->links->rpc_server().set_handler(
        cluster::Call::topics,
        [this](cluster::NodeId, const std::string& change) { return broker_->change_for_other(change); });
    return {};
}

Status KafkaComponent::open_compactor() {
    kafka::Compactor::Parts parts{.broker = *broker_, .files = shared_.files, .directory = shared_.data.topics()};
    parts.disk_full_ratio = shared_.config.queue.disk_full_ratio;
    parts.disk_reserve_bytes = shared_.config.queue.disk_reserve_bytes;
    if (shared_.cluster != nullptr) parts.on_corruption = OnCorruption::fail;
    auto opened = kafka::Compactor::open(std::move(parts));
    // the others have all that was in it
    if (!opened.ok() && opened.error().code == Code::damaged && shared_.cluster != nullptr)
        TRY(cluster::request_resync(node_context(shared_), true));
    compactor_ = TRY(std::move(opened).context("open topics"));
    return {};
}

void KafkaComponent::add_own_topics() {
    datapath::Metrics& metrics = uses_.metrics;
    if (!shared_.config.shards.is_enabled())  // the WAL would have only a part of the telemetry
        api::add_own_topics(
            *broker_,
            {.log = uses_.wal,
             .labels_of = [&metrics](auto ids, const auto& visit) { metrics.store().head_labels(ids, visit); },
             .wait_applied = [&metrics](uint64_t offset) { metrics.wait_applied(offset); }});
    consumer::AlarmTopicStage::add_topic(*broker_);
}

void KafkaComponent::add_routes(http::Router& router) {
    router_ = &router;
    http::Router own;
    api::add_queue_routes(own,
                          {*broker_, *groups_, *transactions_, *subscribers_, service_->partition_quota, waiters_});
    for (const http::Route& route : own.routes()) {
        // a socket cannot be passed on, and every node has what it tells
        const auto answer = [this, inner = route.handler](const http::Request& request) {
            const std::shared_lock running(routes_mutex_);
            if (stopping_) return http::error_response(503, "unavailable", "the server is shutting down");
            if (http::asks_for_web_socket(request)) return inner(request);
            // A write needs a quorum, but a deposed leader could answer a read from its old state.
            const bool is_leader = broker_->leads() && (request.method != "GET" || service_->confirm_leadership());
            return is_leader ? inner(request) : answer_not_here();
        };
        http::add_row(router, route.method,
                      {.pattern = route.pattern, .access = route.access, .handler = answer, .options = route.options},
                      {});
    }
}

Status KafkaComponent::open_sign_in() {
    const kafka::KafkaConfig& config = shared_.config.kafka;
    quotas_ = std::make_unique<kafka::Quotas>(
        shared_.clock, kafka::Quotas::Rates{.write = config.write_rate, .read = config.read_rate});
    service_->quotas = quotas_.get();
    service_->begin_talk = std::bind_front(&KafkaAuth::begin_scram, auth_.get());
    const http::TlsServer::Files certificate = TRY(tls_files(shared_));
    if (certificate.certificate.empty()) return {};
    tls_ = TRY(http::TlsServer::open(certificate, shared_.clock).context("server.tls_certificate"));
    service_->encrypt = [this] {
        const std::lock_guard lock(tls_mutex_);
        return tls_->accept();
    };
    return {};
}

Status KafkaComponent::listen() {
    if (compactor_) compactor_->start();
    if (shared_.config.kafka.listen.empty()) return {};
    auto server = kafka::Server::open(*service_);
    if (server.ok())
        server_ = *std::move(server);
    else
        not_open_ = fmt::format("{} (kafka.listen)", server.error().message);
    if (server_ && shared_.cluster != nullptr && cluster::greeting_of(*shared_.cluster, shared_.config).kafka.empty())
        log_warn("kafka",
                 "kafka.listen is a loopback address; remote clients cannot connect while this node is the leader",
                 {{"address", shared_.config.kafka.listen}});
    return {};
}

void KafkaComponent::start() {
    if (shared_.config.kafka.ingest.empty()) return;
    feeds_ = std::make_unique<ingest::kafka::TopicFeeds>(*broker_, shared_.config.kafka.ingest, send_);
    feeds_->start();
}

void KafkaComponent::ready() {
    if (!shared_.config.self.enabled) return;
    metrics_.emplace("kafka-metrics", shared_.config.self.interval_ms,
                     [metrics = std::make_shared<KafkaMetrics>(*broker_, *groups_, *subscribers_, uses_.metrics.store(),
                                                               uses_.metrics.sink("self"))] {
                         const Status done = metrics->collect();
                         if (!done.ok() && !may_pass(done.error().code))
                             log_warn("kafka", "could not store the topic metrics", {{"error", done.error().message}});
                     });
}

http::Response KafkaComponent::take_in(const http::Request& request) const {
    const http::RouteMatch match = router_->find(request.method, request.path);
    INVARIANT(match.route != nullptr, "every format has its route");
    return match.route->handler(request);
}

Status KafkaComponent::check_external() const {
    const auto check = [](const kafka::ExternalBroker& external) -> Status {
        if (!external.brokers.empty()) (void)TRY(kafka::open_client(RD_KAFKA_PRODUCER, external, {}));
        return {};
    };
    for (const kafka::TopicIntake& intake : shared_.config.kafka.ingest)
        TRY(check(intake.external).context("kafka.ingest"));
    for (const kafka::TopicOutlet& outlet : shared_.config.kafka.send)
        TRY(check(outlet.external).context("kafka.send"));
    return {};
}

void KafkaComponent::lead() {
    const auto keep = [](auto& to, auto opened, std::string_view topic) {
        if (opened.ok())
            to.push_back(*std::move(opened));
        else
            log_error("kafka", "skipped a topic of an external broker",
                      {{"topic", topic}, {"error", opened.error().message}});
    };
    const auto report_as = [this](const void* bridge, const std::string& failure) {
        return [this, bridge, failure](const std::string& error) {
            const std::lock_guard lock(bridge_status_mutex_);
            bridge_problems_[bridge] = error.empty() ? "" : fmt::format("{} and keeps retrying: {}.", failure, error);
        };
    };
    const std::string& installation = uses_.catalog.catalog().instance_id();
    for (const kafka::TopicIntake& intake : shared_.config.kafka.ingest) {
        if (intake.external.brokers.empty()) continue;
        const auto failing = report_as(&intake, "kafka.ingest cannot consume " + intake.topic);
        const std::string group = kafka::ingestion_group(shared_.config.kafka.ingest, intake);
        keep(external_feeds_,
             ingest::kafka::ExternalFeed::open(*broker_, intake, send_as_leader_, installation, failing, group),
             intake.topic);
    }
    for (const kafka::TopicOutlet& outlet : shared_.config.kafka.send) {
        const forward::ExternalSender::Reports reports{
            .skipped = [this](const std::string& message) { note_skipped(message); },
            .failing = report_as(&outlet, "kafka.send cannot forward " + outlet.from)};
        keep(external_senders_,
             forward::ExternalSender::open(*broker_, outlet, installation, reports, send_holds_[&outlet]),
             outlet.topic);
    }
}

void KafkaComponent::check_source_topics() {
    std::vector<std::string> missing;
    const auto check = [&](std::string_view bridge, const std::string& tenant, const std::string& topic) {
        if (broker_->leads() && !broker_->find(tenant, topic))
            missing.push_back(
                fmt::format("{} is waiting for topic {} of tenant {}, which does not exist.", bridge, topic, tenant));
    };
    for (const kafka::TopicIntake& intake : shared_.config.kafka.ingest)
        if (intake.external.brokers.empty()) check("kafka.ingest", intake.tenant, intake.topic);
    for (const kafka::TopicOutlet& outlet : shared_.config.kafka.send)
        check("kafka.send", outlet.tenant, outlet.from);
    const std::lock_guard lock(bridge_status_mutex_);
    missing_sources_ = std::move(missing);
}

void KafkaComponent::note_skipped(const std::string& message) {
    const std::lock_guard lock(bridge_status_mutex_);
    ++skipped_.total;
    skipped_.last_ms = shared_.clock.now_ms();
    skipped_.message = message;
}

void KafkaComponent::add_status(api::StatusFacts& out) const {
    const std::lock_guard lock(bridge_status_mutex_);
    if (is_state_full_)
        out.problems.push_back({.sentence =
                                    "New consumer groups and transactional IDs are rejected, because the existing ones "
                                    "have reached their size limit. Delete unused consumer groups.",
                                .check = model::HealthCheck::topics,
                                .alerts = true});
    if (!compaction_error_.empty())
        out.problems.push_back({.sentence = fmt::format("Topic compaction is failing: {}.", compaction_error_),
                                .check = model::HealthCheck::topics,
                                .alerts = true});
    if (skipped_.total > 0) out.refusals.push_back(skipped_);
    for (const auto& [bridge, problem] : bridge_problems_)
        if (!problem.empty())
            out.problems.push_back({.sentence = problem, .check = model::HealthCheck::topics, .alerts = true});
    for (const std::string& problem : missing_sources_)
        out.problems.push_back({false, problem, model::HealthCheck::topics});
}

void KafkaComponent::follow() {
    external_feeds_.clear();
    external_senders_.clear();
    const std::lock_guard lock(bridge_status_mutex_);
    bridge_problems_.clear();
}

std::vector<std::string> KafkaComponent::not_open() const {
    std::vector<std::string> out;
    if (!not_open_.empty()) out.push_back(not_open_);
    return out;
}

void KafkaComponent::every_second() {
    broker_->tick();
    is_state_full_ = broker_->is_state_full();
    if (tenant_size_) tenant_size_->tick();
    check_source_topics();
    if (compactor_) {
        const std::lock_guard lock(bridge_status_mutex_);
        compaction_error_ = compactor_->last_error();
    }
    groups_->tick();
    // It is retried every second, and the status already reports a full disk or a full state.
    (void)groups_->save_rosters([this](const kafka::GroupKey& key, const std::string& roster) {
        return kafka::save_roster(*broker_, key, roster);
    });
    quotas_->tick();
    transactions_->tick();
    if (server_) server_->tick();
}

void KafkaComponent::hold_wal() const {
    broker_->hold_own_topics();
    consumer::AlarmTopicStage::hold_uncopied(*broker_, uses_.wal);
}

void KafkaComponent::every_minute() {
    if (shared_.cluster != nullptr) hold_wal();
    broker_->forget_older();
    if (const Status done = expiry_->run_once(); !done.ok())
        log_warn("kafka", "could not expire committed offsets; retrying", {{"error", done.error().message}});
}

void KafkaComponent::stop() {
    stopping_ = true;
    { const std::unique_lock wait_for_requests(routes_mutex_); }
    metrics_.reset();
    if (shared_.cluster != nullptr)
        shared_.cluster->parts->links->rpc_server().set_handler(cluster::Call::topics, nullptr);
    leadership_.reset();
    follow();
    feeds_.reset();
    subscribers_.reset();
    server_.reset();
    service_.reset();
    transactions_.reset();
    compactor_.reset();
    tenant_size_.reset();
    broker_.reset();
}

}  // namespace belfry::app
