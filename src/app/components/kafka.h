#pragma once

#include "api/queue/subscribers.h"
#include "api/queue/transaction_waiters.h"
#include "app/component.h"
#include "app/components/catalog.h"
#include "app/components/identity.h"
#include "app/components/kafka_auth.h"
#include "app/components/kafka_tenant_size.h"
#include "app/components/topic_journal.h"
#include "app/periodic.h"
#include "cluster/broker_leadership.h"
#include "datapath/metrics.h"
#include "forward/kafka/external_sender.h"
#include "http/tls_server.h"
#include "ingest/kafka/external_feed.h"
#include "ingest/kafka/topic_feed.h"
#include "kafka/compactor.h"
#include "kafka/group_admin.h"
#include "kafka/server.h"

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <vector>

namespace belfry::app {

/// Users' topics, and Kafka's port.
class KafkaComponent final : public Component {
  public:
    struct Uses {
        queue::Queue& wal;
        TopicJournalComponent& topics;
        datapath::Metrics& metrics;
        CatalogComponent& catalog;
        IdentityComponent& identity;
    };
    KafkaComponent(Shared& shared, const Uses& uses) : shared_(shared), uses_(uses) {}

    [[nodiscard]] kafka::Broker& broker() { return *broker_; }

    [[nodiscard]] Status open() override;
    void add_routes(http::Router& router) override;
    [[nodiscard]] Status listen() override;
    void start() override;
    void ready() override;
    /// What is exchanged with external brokers, once in a cluster.
    void lead() override;
    void follow() override;
    [[nodiscard]] std::vector<std::string> not_open() const override;
    void add_status(api::StatusFacts& out) const override;
    void every_second() override;
    void every_minute() override;
    void stop() override;

  private:
    [[nodiscard]] Status open_sign_in();
    /// Settings of external brokers that cannot work.
    [[nodiscard]] Status check_external() const;
    /// As if it had come to the HTTP port.
    [[nodiscard]] http::Response take_in(const http::Request& request) const;
    [[nodiscard]] Status open_compactor();
    void add_own_topics();
    /// Keeps the WAL records that readers of the built-in topics need after a failover.
    void hold_wal() const;
    /// Reports bridges whose local source topic does not exist.
    void check_source_topics();
    void note_skipped(const std::string& message);

    Shared& shared_;
    const Uses uses_;
    std::unique_ptr<kafka::Broker> broker_;
    std::unique_ptr<kafka::Groups> groups_;
    std::unique_ptr<kafka::Transactions> transactions_;
    std::unique_ptr<kafka::Compactor> compactor_;
    std::mutex tls_mutex_;                  // guards tls_
    std::unique_ptr<http::TlsServer> tls_;  // null without a certificate
    std::unique_ptr<kafka::Quotas> quotas_;
    std::unique_ptr<KafkaAuth> auth_;
    std::unique_ptr<kafka::Service> service_;
    std::unique_ptr<cluster::BrokerLeadership> leadership_;  // in a cluster
    std::unique_ptr<api::Subscribers> subscribers_;
    api::TransactionWaiters waiters_{shared_.clock};
    std::unique_ptr<kafka::OffsetExpiry> expiry_;
    std::optional<KafkaTenantSize> tenant_size_;
    std::optional<Periodic> metrics_;
    // The HTTP server stops after this component, so `stop` waits for running requests and rejects later ones.
    std::shared_mutex routes_mutex_;
    std::atomic<bool> stopping_{false};
    std::atomic<bool> is_state_full_{false};
    const http::Router* router_ = nullptr;
    const ingest::kafka::RecordIntake::Send send_ = [this](const http::Request& request) { return take_in(request); };
    // A former leader's feed runs until `follow`. Its successor would ingest the same records again.
    const ingest::kafka::RecordIntake::Send send_as_leader_ = [this](const http::Request& request) {
        return shared_.leadership.leads_now()
                   ? take_in(request)
                   : http::error_response(503, "unavailable", "this node is no longer the leader");
    };
    mutable std::mutex bridge_status_mutex_;  // guards the next four
    std::vector<std::string> missing_sources_;
    std::string compaction_error_;
    std::map<const void*, std::string> bridge_problems_;  // by configuration entry
    api::RefusalFacts skipped_{.receiver = "kafka.send", .reason = "rejected"};
    // On a single node they last from before retention starts until after it has stopped, so a restart drops no backlog.
    std::map<const kafka::TopicOutlet*, forward::ExternalSender::Hold> send_holds_;
    std::vector<std::unique_ptr<ingest::kafka::ExternalFeed>> external_feeds_;
    std::vector<std::unique_ptr<forward::ExternalSender>> external_senders_;
    std::unique_ptr<ingest::kafka::TopicFeeds> feeds_;
    std::unique_ptr<kafka::Server> server_;  // null while its port is not open
    std::string not_open_;
};

}  // namespace belfry::app
