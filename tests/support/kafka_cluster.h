#pragma once

#include "kafka/compactor.h"
#include "support/kafka_broker.h"
#include "support/raft_nodes.h"

#include <doctest/doctest.h>

namespace belfry::tests {

/// The brokers of a cluster's nodes, each over its own copy of the log, on a disk in memory. What is compacted leaves the log as
/// soon as `trim` is called.
struct KafkaCluster {
    struct Node {
        cluster::RaftLog* log = nullptr;
        std::unique_ptr<queue::Queue> queue;
        std::unique_ptr<kafka::Broker> broker;
        std::unique_ptr<kafka::Transactions> transactions;
        std::unique_ptr<kafka::Compactor> compactor;
    };
    const kafka::KafkaConfig config;
    RaftNodes nodes;
    std::map<cluster::NodeId, Node> all;
    cluster::NodeId leader = 0;

    explicit KafkaCluster(kafka::KafkaConfig wanted = {}) : config(std::move(wanted)) {
        nodes.begin();
        for (cluster::NodeId id = 1; id <= 3; ++id)
            start(id, std::move(nodes.logs[id]));
        lead(1);
    }
    ~KafkaCluster() {
        for (auto& [id, node] : all)
            close(node);
    }
    KafkaCluster(const KafkaCluster&) = delete;
    KafkaCluster& operator=(const KafkaCluster&) = delete;

    void start(cluster::NodeId id, std::unique_ptr<cluster::RaftLog> log) {
        Node& node = all[id];
        node.log = log.get();
        node.queue =
            queue::Queue::open(std::move(log), system_clock(),
                               {.own_topics = false, .disk_reserve_bytes = 0, .trim_bytes = 1 << 10, .catch_up_ms = 0})
                .value();
        node.broker = kafka::Broker::open(*node.queue, system_clock(), config, [this](const std::string& change) {
                          return all[leader].broker->change_for_other(change);
                      }).value();
        node.transactions = std::make_unique<kafka::Transactions>(*node.broker);
        node.compactor = kafka::Compactor::open(
                             {.broker = *node.broker, .files = nodes.files(id), .directory = "/log", .log_kept_ms = 0})
                             .value();
        node.queue->start_retention();
    }
    static void close(Node& node) {
        node.compactor.reset();
        node.transactions.reset();
        node.broker.reset();
        node.queue.reset();
    }
    /// As a process that is killed, or a machine that loses its power. Another node has to lead.
    void kill(cluster::NodeId id, bool power_too = false) {
        REQUIRE(id != leader);
        nodes.network.cut(id, true);
        if (power_too)
            nodes.files(id).power_cut();
        else
            nodes.files(id).process_kill();
        close(all[id]);
        nodes.network.cut(id, false);
    }

    void lead(cluster::NodeId id) {
        if (leader == id) return;
        if (leader != 0) {
            REQUIRE(eventually([&] { return all[leader].log->move_leadership(id).ok(); }));
            CHECK(all[leader].broker->follow().ok());
            all[leader].transactions->follow();
        }
        Node& node = all[id];
        REQUIRE(eventually([&] { return node.queue->accepting().ok(); }));
        const Status led = node.broker->lead(node.log->leadership().term);
        REQUIRE_MESSAGE(led.ok(), (led.ok() ? "" : led.error().message));
        node.transactions->lead();
        leader = id;
    }
    kafka::Partition& partition(cluster::NodeId id, uint32_t number = 0) {
        return *all[id].broker->find("default", "a")->partitions[number];
    }
    /// Takes in what the leader wrote, and compacts whatever is new.
    void compact(cluster::NodeId id) {
        if (id != leader) CHECK(all[id].broker->take_news().ok());
        const Status done = all[id].compactor->run_once(true);
        CHECK_MESSAGE(done.ok(), (done.ok() ? "" : done.error().message));
    }
    void trim(cluster::NodeId id) {
        all[id].queue->housekeep_now();  // asks the broker to save what holds the log
        all[id].broker->tick();
        if (id != leader) CHECK(all[id].broker->take_news().ok());
        all[id].queue->housekeep_now();
    }
};

}  // namespace belfry::tests
