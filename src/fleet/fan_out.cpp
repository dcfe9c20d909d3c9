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

/// `number` identifies the task for its cancellation.
std::string encode_task(std::string_view number, const Task& task) {
    std::string out;
    put_sized(out, number);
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

Result<Task> decode_task(ByteReader& in) {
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

/// A task that is on its way to one other cluster node. Destroying it cancels the task.
class RelayCall {
  public:
    RelayCall(cluster::Links& links,
              const cluster::LinkState& peer,
              const std::string& number,
              const std::string& request,
              int64_t timeout_ms)
        : id_(server_id(peer.node)),
          name_(peer.greeting.name.empty() ? id_ : peer.greeting.name),
          response_(std::async(std::launch::async, [this, &links, &number, &request, node = peer.node, timeout_ms] {
              auto response =
                  links.call(node, cluster::Call::fan_out, request, timeout_ms + RELAY_GRACE_MS, &abandoned_);
              // Nobody waits for this call. If it is lost, the task stops at its timeout.
              if (!response.ok() && abandoned_) (void)links.call(node, cluster::Call::fan_out_cancel, number, 0);
              return response;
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

FanOut::FanOut(Parts parts)
    : parts_(std::move(parts)),
      agents_(parts_.catalog),
      next_task_number_(static_cast<uint64_t>(parts_.clock.now_ns())) {
    if (parts_.links == nullptr) return;
    cluster::RpcServer& rpc = parts_.links->rpc_server();
    rpc.set_handler(cluster::Call::fan_out,
                    [this](cluster::NodeId from, const std::string& request) { return relay(from, request); });
    rpc.set_handler(cluster::Call::fan_out_cancel, [this](cluster::NodeId from, const std::string& number) {
        cancel_relay(from, number);
        return Result<std::string>(std::string());
    });
}

FanOut::~FanOut() {
    if (parts_.links == nullptr) return;
    {
        const std::lock_guard lock(mutex_);
        is_stopping_ = true;
        for (const auto& [key, cancelled] : relays_)
            *cancelled = true;
    }
    for (const cluster::Call call : {cluster::Call::fan_out, cluster::Call::fan_out_cancel})
        parts_.links->rpc_server().set_handler(call, nullptr);
}

bool FanOut::reaches_other_nodes(std::string_view tenant, bool includes_servers) const {
    if (includes_servers && parts_.links != nullptr) return true;
    const auto all = agents_.all();
    return std::any_of(all->begin(), all->end(), [&](const RegisteredAgent& agent) {
        return agent.tenant == tenant && agent.facts.runs_scripts;
    });
}

Result<std::string> FanOut::relay(cluster::NodeId from, std::string_view request) {
    ByteReader in(request);
    std::string_view number;
    if (!in.sized(&number)) return malformed_relay();
    const Task task = TRY(decode_task(in));
    const std::pair key(from, std::string(number));
    const auto cancelled = std::make_shared<std::atomic<bool>>(false);
    {
        const std::lock_guard lock(mutex_);
        if (is_stopping_) return make_error(Code::unavailable, "it is shutting down");
        if (relays_.size() >= RELAYS_MAX)
            return make_error(Code::try_again, "it is already running {} scripts for other nodes", RELAYS_MAX);
        relays_[key] = cancelled;
    }
    Result<std::string> out = run_relayed(task, cancelled);
    const std::lock_guard lock(mutex_);
    relays_.erase(key);
    return out;
}

void FanOut::cancel_relay(cluster::NodeId from, std::string_view number) {
    const std::lock_guard lock(mutex_);
    if (const auto found = relays_.find({from, std::string(number)}); found != relays_.end()) *found->second = true;
}

Result<std::string> FanOut::run_relayed(const Task& task, const CancelFlag& cancelled) const {
    query::Budget budget(parts_.limits, parts_.clock, cancelled);
    Hub::Call call(parts_.hub, task, parts_.clock);
    std::string out;
    if (task.includes_servers) {
        NodeResponse own{.id = server_id(parts_.links->self())};
        const auto addition = task.by_node.find(own.id);
        const NodeTask here{task.body, addition == task.by_node.end() ? "" : addition->second, task.timeout_ms,
                            cancelled};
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
    const std::string number = std::to_string(next_task_number_++);
    const std::string request = parts_.links != nullptr ? encode_task(number, task) : "";
    std::vector<std::unique_ptr<RelayCall>> relays;
    if (parts_.links != nullptr)
        for (const cluster::LinkState& peer : parts_.links->states())
            if (peer.node <= cluster::Links::ASKED - cluster::Links::ASKED_COUNT)
                relays.push_back(std::make_unique<RelayCall>(*parts_.links, peer, number, request, task.timeout_ms));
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
