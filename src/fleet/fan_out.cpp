#include "fleet/fan_out.h"

#include "base/bytes.h"
#include "fleet/response_tracker.h"

#include <algorithm>
#include <future>

namespace belfry::fleet {
namespace {

constexpr int64_t RELAY_GRACE_MS = 1'000;        // a relay needs this long to report the agents that have timed out
constexpr size_t RELAY_BATCH_BYTES = 256 << 10;  // small enough not to delay Raft's messages on the same link

enum class RelayedChunk : uint8_t { failure, last, more };

std::string server_id(cluster::NodeId node) {
    return fmt::format("node-{}", node);
}

Error malformed_relay() {
    return make_error(Code::corrupt, "malformed message from another cluster node");
}

bool has_link(const cluster::Links& links, cluster::NodeId node) {
    return std::ranges::any_of(links.states(),
                               [&](const cluster::LinkState& peer) { return peer.node == node && peer.open; });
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

Result<Task> decode_task(ByteReader in) {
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

void encode_relayed_chunk(const NodeResponse& chunk, std::string& out) {
    put_sized(out, chunk.id);
    out += static_cast<char>(!chunk.body.ok() ? RelayedChunk::failure
                             : chunk.is_last  ? RelayedChunk::last
                                              : RelayedChunk::more);
    put_sized(out, chunk.body.ok() ? *chunk.body : chunk.body.error().message);
}

Result<std::vector<NodeResponse>> decode_relayed_chunks(ByteReader in) {
    std::vector<NodeResponse> out;
    while (!in.done()) {
        std::string_view id;
        std::string_view body;
        RelayedChunk kind{};
        if (!in.sized(&id) || !in.le(&kind) || !in.sized(&body)) return malformed_relay();
        out.push_back({.id = std::string(id), .body = std::string(body), .is_last = kind != RelayedChunk::more});
        if (kind == RelayedChunk::failure) out.back().body = Error(Code::unavailable, std::string(body));
    }
    return out;
}

}  // namespace

class FanOut::Stream final : public ResponseStream {
  public:
    Stream(const FanOut& fan_out, const Task& task, query::Budget& budget)
        : fan_out_(fan_out), chunks_(budget), call_(fan_out.parts_.hub, task, fan_out.parts_.clock, chunks_) {
        const auto agents = fan_out.agents_.all();
        for (const RegisteredAgent& agent : *agents)
            if (agent.tenant == task.tenant && agent.facts.runs_scripts)
                tracker_.expect_node(
                    {.id = agent.facts.id, .name = agent.facts.name, .is_known_silent = agent.is_silent});
    }
    ~Stream() override { abandoned_ = true; }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;

    void send_to_peers(cluster::Links& links, const Task& task) {
        request_ = encode_task(task);
        for (const cluster::LinkState& peer : links.states()) {
            if (peer.node > cluster::Links::ASKED - cluster::Links::ASKED_COUNT) continue;
            const std::string id = server_id(peer.node);
            if (task.includes_servers)
                tracker_.expect_node({.id = id, .name = peer.greeting.name.empty() ? id : peer.greeting.name},
                                     peer.node);
            tracker_.expect_relay(peer.node);
            relays_.push_back(
                std::async(std::launch::async, [this, &links, node = peer.node, timeout_ms = task.timeout_ms] {
                    const Status relayed = call_relay(links, node, timeout_ms);
                    chunks_.push(node, {relayed.ok() ? NodeResponse{} : NodeResponse{.body = relayed.error()}});
                }));
        }
    }

    [[nodiscard]] Result<std::vector<NodeResponse>> next() override {
        while (true) {
            call_.poll();
            std::vector<NodeResponse> out = tracker_.accept(TRY(chunks_.take()));
            if (!out.empty() || tracker_.finished()) return out;
            chunks_.wait();
        }
    }

  private:
    Status call_relay(cluster::Links& links, cluster::NodeId node, int64_t timeout_ms) {
        const Clock& clock = fan_out_.parts_.clock;
        const auto check = [&, deadline_ms = clock.monotonic_ms() + timeout_ms + RELAY_GRACE_MS]() -> Status {
            if (abandoned_) return make_error(Code::unavailable, "the query has ended");
            if (!has_link(links, node)) return make_error(Code::unavailable, "no connection to node {}", node);
            if (clock.monotonic_ms() < deadline_ms) return {};
            return make_error(Code::timeout, "node {} did not respond within {} ms", node, timeout_ms);
        };
        cluster::ReadExchange::Read read(*fan_out_.exchange_, node, request_);
        while (const std::optional<std::string> batch = TRY(read.next(check)))
            chunks_.push(node, TRY(decode_relayed_chunks(ByteReader(*batch))));
        return {};
    }

    const FanOut& fan_out_;  // outlives this
    std::string request_;
    ChunkQueue chunks_;
    Hub::Call call_;
    ResponseTracker tracker_;
    std::atomic<bool> abandoned_{false};
    std::vector<std::future<void>> relays_;  // last, because their destructors wait for the threads
};

FanOut::FanOut(Parts parts) : parts_(std::move(parts)), agents_(parts_.catalog) {
    if (parts_.links == nullptr) return;
    const auto send = [this](cluster::NodeId to, std::string message) {
        parts_.links->send(to, cluster::Channel::fleet_tasks, std::move(message));
    };
    exchange_ = std::make_unique<cluster::ReadExchange>(cluster::ReadExchange::Parts{
        parts_.clock, parts_.links->self(), send, std::bind_front(&FanOut::relay, this), RELAYS_MAX});
    parts_.links->on_message(cluster::Channel::fleet_tasks, [this](cluster::NodeId from, const std::string& message) {
        exchange_->receive(from, message);
    });
}

FanOut::~FanOut() {
    if (parts_.links != nullptr) parts_.links->on_message(cluster::Channel::fleet_tasks, nullptr);
}

bool FanOut::reaches_other_nodes(std::string_view tenant, bool includes_servers) const {
    if (includes_servers && parts_.links != nullptr) return true;
    const auto all = agents_.all();
    return std::any_of(all->begin(), all->end(), [&](const RegisteredAgent& agent) {
        return agent.tenant == tenant && agent.facts.runs_scripts;
    });
}

Status FanOut::relay(const cluster::ReadExchange::Served& served) const {
    const Task task = TRY(decode_task(ByteReader(served.request)));
    query::Budget budget(parts_.limits, parts_.clock, served.cancelled);
    ChunkQueue chunks(budget);
    Hub::Call call(parts_.hub, task, parts_.clock, chunks);
    std::string batch;
    const auto forward = [&]() -> Status {
        const std::vector<ChunkQueue::Entry> entries = TRY(chunks.take());
        for (const auto& [route, chunk] : entries) {
            encode_relayed_chunk(chunk, batch);
            // The empty chunks that list the agents must all be in the first batch.
            if (batch.size() < RELAY_BATCH_BYTES || !chunk.body.ok() || chunk.body->empty()) continue;
            TRY(served.write(std::exchange(batch, {})));
        }
        return {};
    };
    if (task.includes_servers) {
        NodeResponse own{.id = server_id(parts_.links->self())};
        const auto addition = task.by_node.find(own.id);
        const NodeTask here{task.body, addition == task.by_node.end() ? "" : addition->second, task.timeout_ms,
                            served.cancelled};
        Status forwarded;
        Status ran = parts_.handler(here, [&](std::string_view bytes) {
            chunks.push(ChunkQueue::DIRECT, {{.id = own.id, .body = std::string(bytes), .is_last = false}});
            if (forwarded.ok()) forwarded = forward();
            return forwarded;
        });
        if (!forwarded.ok()) return forwarded.error();  // a lost batch leaves gaps in the agents' responses, too
        if (!ran.ok()) own.body = std::move(ran).error();
        chunks.push(ChunkQueue::DIRECT, {own});
    }
    while (call.poll()) {
        chunks.wait();
        TRY(forward());
    }
    TRY(forward());
    return served.write(std::move(batch));
}

std::unique_ptr<ResponseStream> FanOut::start(const Task& task, query::Budget& budget) const {
    auto stream = std::make_unique<Stream>(*this, task, budget);
    if (parts_.links != nullptr) stream->send_to_peers(*parts_.links, task);
    return stream;
}

}  // namespace belfry::fleet
