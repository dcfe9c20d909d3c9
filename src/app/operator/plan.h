#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace belfry::reconcile {

inline constexpr size_t REPLICAS_MAX = 64;

enum class Claim { none, present, deleting, lost };

/// One ordinal of the StatefulSet: its pod, its volume claim and its cluster member.
struct Server {
    std::string name;  // of the pod
    Claim claim = Claim::none;

    bool scheduled = false;
    bool terminating = false;
    bool outdated = false;  // the pod exists and has an old revision
    bool running = false;   // it responds to HTTP, or its kubelet reports it as ready
    bool writable = false;  // `/-/writable`

    int64_t node = 0;  // the member's ID; 0 if the leader lists no such member
    bool voter = false;
    bool leader = false;
    bool reachable = false;  // from the leader

    [[nodiscard]] bool is_caught_up() const { return !terminating && writable && reachable; }
    [[nodiscard]] bool healthy() const { return is_caught_up() && voter; }
};

/// What the leader reports.
struct Quorum {
    size_t voters = 0;
    size_t reachable_voters = 0;
    bool topics_have_leader = true;
};

struct Observation {
    size_t desired_replicas = 1;
    size_t replicas = 1;           // of the StatefulSet
    bool revision_known = true;    // the StatefulSet controller has seen the current template
    std::vector<Server> servers;   // by ordinal; at least as many as there are or will be
    std::optional<Quorum> quorum;  // empty if no leader responded
};

enum class Action {
    wait,
    scale,  // to `desired_replicas`
    delete_pod,
    delete_claim,
    transfer_leadership,  // away from the server
    remove_member,
    update_agents,  // the servers need no change
};

struct Step {
    Action action = Action::wait;
    size_t ordinal = 0;
    std::string reason;  // of the condition Reconciled
    std::string message;
};

/// The operator's next step. It depends only on the observation, so a new operator resumes where the last one stopped.
[[nodiscard]] Step next_step(const Observation& cluster);

}  // namespace belfry::reconcile
