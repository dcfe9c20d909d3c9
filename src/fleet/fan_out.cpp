#include "fleet/fan_out.h"

#include "base/bytes.h"
#include "fleet/stats.h"

#include <algorithm>
#include <chrono>
#include <future>
#include <tuple>

namespace belfry::fleet {
namespace {

constexpr int64_t RELAY_GRACE_MS = 1'000;  // a relay needs this long to report the agents that have timed out
constexpr auto RELAY_POLL = std::chrono::milliseconds(20);

std::string server_id(cluster::NodeId node) {
    return fmt::format("node-{}", node);
}

Error malformed_relay() {
    return make_error(Code::corrupt, "malformed message from another cluster node");
}

std::string encode_task(const Task& task) {
    std::string out;
    put_sized(out, task.tenant);
    put_sized(out, task.body);
    put_zigzag(out, task.timeout_ms);
    put_varint(out, task.includes_servers ? 1 : 0);
    for (const auto& [node, addition] : task.by_node) {
        put_sized(out, node);
        put_sized(out, addition);
    }
    return out;
}

Result<Task> decode_task(std::string_view bytes) {
    ByteReader in(bytes);
    std::string_view first;
    std::string_view second;
    uint64_t includes_servers = 0;
    Task out;
    if (!in.sized(&first) || !in.sized(&second) || !in.zigzag64(&out.timeout_ms) || !in.varint(&includes_servers))
        return malformed_relay();
    out.tenant = first;
    out.body = second;
    out.includes_servers = includes_servers != 0;
    while (!in.done()) {
        if (!in.sized(&first) || !in.sized(&second)) return malformed_relay();
        out.by_node.emplace(first, second);
    }
    return out;
}

void encode_node_response(const NodeResponse& response, std::string& out) {
    put_sized(out, response.id);
    put_varint(out, response.body.ok() ? 1 : 0);
    put_sized(out, response.body.ok() ? *response.body : response.body.error().message);
}

Result<std::vector<NodeResponse>> decode_node_responses(std::string_view bytes) {
    std::vector<NodeResponse> out;
    for (ByteReader in(bytes); !in.done();) {
        std::string_view id;
        std::string_view body;
        uint64_t is_ok = 0;
        if (!in.sized(&id) || !in.varint(&is_ok) || !in.sized(&body)) return malformed_relay();
        out.push_back({.id = std::string(id), .body = std::string(body)});
        if (is_ok == 0) out.back().body = Error(Code::unavailable, std::string(body));
    }
    return out;
}

/// A task that is on its way to one other cluster node. Destroying it stops waiting.
class RelayCall {
  public:
    RelayCall(cluster::Links& links, const cluster::LinkState& peer, const std::string& request, int64_t timeout_ms)
        : id_(server_id(peer.node)),
          name_(peer.greeting.name.empty() ? id_ : peer.greeting.name),
          response_(std::async(std::launch::async, [this, &links, &request, node = peer.node, timeout_ms] {
              return links.call(node, cluster::Call::fan_out, request, timeout_ms + RELAY_GRACE_MS, &abandoned_);
          })) {}
    ~RelayCall() { abandoned_ = true; }
    RelayCall(const RelayCall&) = delete;
    RelayCall& operator=(const RelayCall&) = delete;

    /// Adds the node's own response to `servers`, and those of its agents to `agents`.
    Status wait(query::Budget& budget, std::vector<NodeResponse>& servers, std::vector<NodeResponse>& agents) {
        while (response_.wait_for(RELAY_POLL) != std::future_status::ready)
            TRY(budget.check());
        const Result<std::string> bytes = response_.get();
        if (bytes.ok()) TRY(budget.charge_memory(bytes->size()));
        Result<std::vector<NodeResponse>> responses = bytes.ok() ? decode_node_responses(*bytes) : bytes.error();
        if (!responses.ok()) {
            servers.push_back({.id = id_, .name = name_, .body = responses.take_error()});
            return {};
        }
        for (NodeResponse& response : *responses) {
            response.name = name_;
            (response.id == id_ ? servers : agents).push_back(std::move(response));
        }
        return {};
    }

  private:
    const std::string id_;
    const std::string name_;
    std::atomic<bool> abandoned_{false};
    std::future<Result<std::string>> response_;  // its destructor waits for the thread
};

}  // namespace

FanOut::FanOut(Parts parts) : parts_(std::move(parts)), agents_(parts_.catalog) {
    if (parts_.links == nullptr) return;
    parts_.links->rpc_server().set_handler(
        cluster::Call::fan_out, [this](cluster::NodeId /*from*/, const std::string& request) -> Result<std::string> {
            const bool is_admitted = relays_.fetch_add(1) < RELAYS_MAX;
            Result<std::string> out =
                make_error(Code::try_again, "it is already running {} scripts for other nodes", RELAYS_MAX);
            if (is_admitted) out = relay(request);
            relays_.fetch_sub(1);
            return out;
        });
}

FanOut::~FanOut() {
    *stopping_ = true;
    if (parts_.links != nullptr) parts_.links->rpc_server().set_handler(cluster::Call::fan_out, nullptr);
}

bool FanOut::reaches_other_nodes(std::string_view tenant, bool includes_servers) const {
    if (includes_servers && parts_.links != nullptr) return true;
    const auto all = agents_.all();
    return std::any_of(all->begin(), all->end(), [&](const RegisteredAgent& agent) {
        return agent.tenant == tenant && agent.facts.runs_scripts;
    });
}

Result<std::string> FanOut::relay(std::string_view request) {
    const Task task = TRY(decode_task(request));
    query::Budget budget(parts_.limits, parts_.clock, stopping_);
    Hub::Call call(parts_.hub, task, parts_.clock);
    std::string out;
    if (task.includes_servers) {
        NodeResponse own{.id = server_id(parts_.links->self())};
        const auto addition = task.by_node.find(own.id);
        const NodeTask here{task.body, addition == task.by_node.end() ? "" : addition->second, task.timeout_ms,
                            stopping_};
        Status ran = parts_.handler(here, [&](std::string_view bytes) {
            own.body->append(bytes);
            return budget.charge_memory(bytes.size());
        });
        if (!ran.ok()) own.body = std::move(ran).error();
        encode_node_response(own, out);
    }
    for (const NodeResponse& response : TRY(call.wait(budget)))
        encode_node_response(response, out);
    return out;
}

void FanOut::add_agents(const Task& task, std::vector<NodeResponse> received, std::vector<NodeResponse>& out) const {
    // An agent that has just moved to another cluster node may have been asked twice.
    std::map<std::string, Result<std::string>> bodies;
    for (NodeResponse& response : received)
        if (response.body.ok() || !bodies.contains(response.id))
            bodies.insert_or_assign(response.id, std::move(response.body));
    const auto all = agents_.all();
    for (const RegisteredAgent& agent : *all) {
        if (agent.tenant != task.tenant || !agent.facts.runs_scripts) continue;
        out.push_back({.id = agent.facts.id,
                       .name = agent.facts.name,
                       .body = Error(Code::unavailable, "it is not connected"),
                       .is_known_silent = agent.is_silent});
        if (const auto body = bodies.find(agent.facts.id); body != bodies.end())
            out.back().body = std::move(body->second);
    }
}

Result<std::vector<NodeResponse>> FanOut::gather(const Task& task,
                                                 query::Budget& budget,
                                                 const std::function<Status()>& meanwhile) const {
    Hub::Call call(parts_.hub, task, parts_.clock);
    const std::string request = parts_.links != nullptr ? encode_task(task) : "";
    std::vector<std::unique_ptr<RelayCall>> relays;
    if (parts_.links != nullptr)
        for (const cluster::LinkState& peer : parts_.links->states())
            if (peer.node <= cluster::Links::ASKED - cluster::Links::ASKED_COUNT)
                relays.push_back(std::make_unique<RelayCall>(*parts_.links, peer, request, task.timeout_ms));
    TRY(meanwhile());
    std::vector<NodeResponse> agents = TRY(call.wait(budget));
    std::vector<NodeResponse> out;
    for (const std::unique_ptr<RelayCall>& other : relays)
        TRY(other->wait(budget, out, agents));
    if (!task.includes_servers) out.clear();
    add_agents(task, std::move(agents), out);
    std::sort(out.begin(), out.end(), [](const NodeResponse& a, const NodeResponse& b) {
        return std::tie(a.name, a.id) < std::tie(b.name, b.id);
    });
    for (const NodeResponse& response : out)
        if (!response.body.ok()) fleet_missing_responses_total.add();
    return out;
}

}  // namespace belfry::fleet
