#include "app/operator/plan.h"

#include <doctest/doctest.h>

using namespace belfry::reconcile;

namespace {

Observation healthy_cluster(size_t replicas, size_t leader = 0) {
    Observation cluster{.desired_replicas = replicas, .replicas = replicas, .quorum = Quorum{replicas, replicas}};
    for (size_t ordinal = 0; ordinal < REPLICAS_MAX; ++ordinal) {
        const bool exists = ordinal < replicas;
        cluster.servers.push_back({.name = "b-" + std::to_string(ordinal),
                                   .claim = exists ? Claim::present : Claim::none,
                                   .scheduled = exists,
                                   .running = exists,
                                   .writable = exists,
                                   .node = exists ? static_cast<int64_t>(ordinal) + 1 : 0,
                                   .voter = exists,
                                   .leader = ordinal == leader,
                                   .reachable = exists});
    }
    return cluster;
}

Observation outdated_cluster(size_t replicas, size_t leader = 0) {
    Observation cluster = healthy_cluster(replicas, leader);
    for (size_t ordinal = 0; ordinal < replicas; ++ordinal)
        cluster.servers[ordinal].outdated = true;
    return cluster;
}

void stop(Observation& cluster, size_t ordinal) {
    Server& server = cluster.servers[ordinal];
    server.running = server.writable = server.reachable = server.leader = false;
    if (cluster.quorum && 2 * --cluster.quorum->reachable_voters <= cluster.quorum->voters) cluster.quorum.reset();
}

bool does(const Observation& cluster, Action action, size_t ordinal = 0) {
    const Step step = next_step(cluster);
    return step.action == action && step.ordinal == ordinal;
}

}  // namespace

TEST_CASE("an upgrade restarts followers, then the leader after a handover, then agents") {
    Observation cluster = outdated_cluster(3, 2);
    CHECK(does(cluster, Action::delete_pod, 1));
    cluster.servers[1].outdated = false;
    CHECK(does(cluster, Action::delete_pod, 0));
    cluster.servers[0].outdated = false;
    CHECK(does(cluster, Action::transfer_leadership, 2));
    std::swap(cluster.servers[0].leader, cluster.servers[2].leader);
    CHECK(does(cluster, Action::delete_pod, 2));
    cluster.servers[2].outdated = false;
    CHECK(does(cluster, Action::update_agents));
    CHECK(does(outdated_cluster(1), Action::delete_pod, 0));
}

TEST_CASE("an upgrade pauses until the restarted server has caught up") {
    Observation cluster = outdated_cluster(3);
    cluster.servers[2].outdated = false;
    SUBCASE("lagging") {
        cluster.servers[2].writable = false;
        CHECK(next_step(cluster).message == "the upgrade is paused: b-2 has not caught up");
    }
    SUBCASE("terminating") {
        cluster.servers[2].terminating = true;
    }
    SUBCASE("not a voter yet") {
        cluster.servers[2].voter = false;
    }
    SUBCASE("a replaced member is still a voter") {
        cluster.quorum = Quorum{.voters = 4, .reachable_voters = 3};
    }
    SUBCASE("topics have no leader") {
        cluster.quorum = Quorum{.voters = 3, .reachable_voters = 3, .topics_have_leader = false};
    }
    SUBCASE("the revision is stale") {
        cluster.revision_known = false;
    }
    CHECK(does(cluster, Action::wait));
}

TEST_CASE("a revision that does not start reaches one server and can be rolled back") {
    Observation cluster = outdated_cluster(3);
    cluster.servers[2].outdated = false;
    stop(cluster, 2);
    CHECK(does(cluster, Action::wait));
    SUBCASE("a second failure does not spread it") {
        stop(cluster, 1);
        CHECK(does(cluster, Action::wait));
    }
    SUBCASE("rollback") {
        for (size_t ordinal = 0; ordinal < 3; ++ordinal)
            cluster.servers[ordinal].outdated = ordinal == 2;
        CHECK(does(cluster, Action::delete_pod, 2));
    }
}

TEST_CASE("a fixed revision reaches servers that are all down") {
    Observation cluster = outdated_cluster(3);
    for (size_t ordinal = 0; ordinal < 3; ++ordinal)
        stop(cluster, ordinal);
    CHECK(does(cluster, Action::delete_pod, 2));
    cluster.servers[2].outdated = false;
    CHECK(does(cluster, Action::delete_pod, 1));
    cluster.servers[2].running = true;
    CHECK(does(cluster, Action::delete_pod, 1));
}

TEST_CASE("a scale-down removes members before their pods") {
    Observation cluster = healthy_cluster(5, 3);
    cluster.desired_replicas = 3;
    CHECK(does(cluster, Action::remove_member, 4));
    cluster.servers[4].node = 0;
    CHECK(does(cluster, Action::transfer_leadership, 3));
    std::swap(cluster.servers[0].leader, cluster.servers[3].leader);
    CHECK(does(cluster, Action::remove_member, 3));
    cluster.servers[3].node = 0;
    CHECK(does(cluster, Action::scale));
    cluster.quorum.reset();
    CHECK(does(cluster, Action::wait));
}

TEST_CASE("a scale-down needs all remaining servers") {
    Observation cluster = healthy_cluster(5);
    cluster.desired_replicas = 3;
    stop(cluster, 1);
    CHECK(next_step(cluster).reason == "QuorumAtRisk");
}

TEST_CASE("a scale-down to one is rejected without blocking an upgrade") {
    Observation cluster = healthy_cluster(3);
    cluster.desired_replicas = 1;
    CHECK(next_step(cluster).reason == "ScaleDownRejected");
    cluster.servers[1].outdated = true;
    CHECK(does(cluster, Action::delete_pod, 1));
}

TEST_CASE("a scale-up does not reuse the volume of a removed member") {
    Observation cluster = healthy_cluster(3);
    cluster.desired_replicas = 5;
    CHECK(does(cluster, Action::scale));
    cluster.servers[4].claim = Claim::present;
    CHECK(next_step(cluster).reason == "StaleVolume");
    cluster.servers[4].node = 5;
    CHECK(does(cluster, Action::scale));
}

TEST_CASE("a lost volume is replaced only while the other servers have a quorum") {
    Observation cluster = healthy_cluster(3);
    cluster.servers[1].claim = Claim::lost;
    CHECK(does(cluster, Action::delete_claim, 1));
    cluster.servers[1].claim = Claim::deleting;
    CHECK(does(cluster, Action::delete_pod, 1));
    stop(cluster, 2);
    CHECK(next_step(cluster).reason == "QuorumAtRisk");
    Observation single = healthy_cluster(1);
    single.servers[0].claim = Claim::lost;
    CHECK(does(single, Action::wait));
}

TEST_CASE("no combination of failures makes the operator stop a voter that the quorum needs") {
    constexpr unsigned FLAGS = 4;
    for (unsigned bits = 0; bits < 1U << (3 * FLAGS); ++bits) {
        Observation cluster = healthy_cluster(3);
        for (size_t ordinal = 0; ordinal < 3; ++ordinal) {
            const unsigned own = bits >> (ordinal * FLAGS);
            Server& server = cluster.servers[ordinal];
            server.outdated = (own & 1U) != 0;
            server.writable = (own & 2U) != 0;
            if ((own & 4U) != 0) server.claim = Claim::deleting;
            if ((own & 8U) != 0) stop(cluster, ordinal);
        }
        const Step step = next_step(cluster);
        if (step.action != Action::delete_pod || !cluster.servers[step.ordinal].running) continue;
        REQUIRE(std::ranges::count_if(cluster.servers, &Server::healthy) -
                    (cluster.servers[step.ordinal].healthy() ? 1 : 0) ==
                2);
        REQUIRE_FALSE(cluster.servers[step.ordinal].leader);
    }
}

TEST_CASE("the operator does not wait for the sixth server to vote") {
    Observation cluster = outdated_cluster(6);
    cluster.servers[5].voter = false;
    cluster.quorum = Quorum{5, 5};
    CHECK(next_step(cluster).action == Action::delete_pod);
    cluster.servers[5].outdated = cluster.servers[5].writable = false;
    CHECK(next_step(cluster).action == Action::wait);
}
