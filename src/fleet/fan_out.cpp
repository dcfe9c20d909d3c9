#include "fleet/fan_out.h"

#include "base/bytes.h"
#include "fleet/response_tracker.h"

#include <algorithm>
#include <future>

namespace belfry::fleet {
namespace {

constexpr int64_t RELAY_GRACE_MS = 1'000;        // a relay needs this long to report the agents that have timed out
constexpr size_t RELAY_BATCH_BYTES = 256 << 10;  // small enough not to delay Raft's messages on the same link

/// A relay sends full batches of chunks in calls of their own, and the rest as its response to the task.
enum class RelayMessage : uint8_t { task, chunks };
enum class RelayedChunk : uint8_t { failure, last, more };

std::string server_id(cluster::NodeId node) {
    return fmt::format("node-{}", node);
}

Error malformed_relay() {
    return make_error(Code::corrupt, "malformed message from another cluster node");
}

/// `number` identifies the task among those of its sender.
std::string relay_header(RelayMessage kind, std::string_view number) {
    std::string out(1, static_cast<char>(kind));
    put_sized(out, number);
    return out;
}

std::string encode_task(std::string_view number, const Task& task) {
    std::string out = relay_header(RelayMessage::task, number);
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
        : fan_out_(fan_out),
          number_(std::to_string(fan_out.next_task_number_++)),
          chunks_(budget),
          call_(fan_out.parts_.hub, task, fan_out.parts_.clock, chunks_) {
        const auto agents = fan_out.agents_.all();
        for (const RegisteredAgent& agent : *agents)
            if (agent.tenant == task.tenant && agent.facts.runs_scripts)
                tracker_.expect_node(
                    {.id = agent.facts.id, .name = agent.facts.name, .is_known_silent = agent.is_silent});
        const std::lock_guard lock(fan_out_.mutex_);
        fan_out_.streams_[number_] = &chunks_;
    }
    ~Stream() override {
        abandoned_ = true;
        const std::lock_guard lock(fan_out_.mutex_);
        fan_out_.streams_.erase(number_);
    }
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;

    void send_to_peers(cluster::Links& links, const Task& task) {
        request_ = encode_task(number_, task);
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
        const auto response =
            links.call(node, cluster::Call::fan_out, request_, timeout_ms + RELAY_GRACE_MS, &abandoned_);
        // Nobody waits for this call. If it is lost, the task stops at its timeout.
        if (!response.ok() && abandoned_) (void)links.call(node, cluster::Call::fan_out_cancel, number_, 0);
        if (!response.ok()) return response.error();
        chunks_.push(node, TRY(decode_relayed_chunks(ByteReader(*response))));
        return {};
    }

    const FanOut& fan_out_;  // outlives this
    const std::string number_;
    std::string request_;
    ChunkQueue chunks_;
    Hub::Call call_;
    ResponseTracker tracker_;
    std::atomic<bool> abandoned_{false};
    std::vector<std::future<void>> relays_;  // last, because their destructors wait for the threads
};

FanOut::FanOut(Parts parts)
    : parts_(std::move(parts)),
      agents_(parts_.catalog),
      next_task_number_(static_cast<uint64_t>(parts_.clock.now_ns())) {
    if (parts_.links == nullptr) return;
    cluster::RpcServer& rpc = parts_.links->rpc_server();
    rpc.set_handler(cluster::Call::fan_out,
                    [this](cluster::NodeId from, const std::string& request) { return receive(from, request); });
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

Result<std::string> FanOut::receive(cluster::NodeId from, std::string_view request) {
    ByteReader in(request);
    RelayMessage kind{};
    std::string_view number;
    if (!in.le(&kind) || kind > RelayMessage::chunks || !in.sized(&number)) return malformed_relay();
    if (kind == RelayMessage::task) return relay(from, number, TRY(decode_task(in)));
    std::vector<NodeResponse> chunks = TRY(decode_relayed_chunks(in));
    const std::lock_guard lock(mutex_);
    const auto stream = streams_.find(number);
    if (stream == streams_.end()) return make_error(Code::unavailable, "the query has ended");
    stream->second->push(from, std::move(chunks));
    return std::string();
}

Result<std::string> FanOut::relay(cluster::NodeId from, std::string_view number, const Task& task) {
    const std::pair key(from, std::string(number));
    const auto cancelled = std::make_shared<std::atomic<bool>>(false);
    {
        const std::lock_guard lock(mutex_);
        if (is_stopping_) return make_error(Code::unavailable, "it is shutting down");
        if (relays_.size() >= RELAYS_MAX)
            return make_error(Code::try_again, "it is already running {} scripts for other nodes", RELAYS_MAX);
        relays_[key] = cancelled;
    }
    Result<std::string> out = run_relayed(from, number, task, cancelled);
    const std::lock_guard lock(mutex_);
    relays_.erase(key);
    return out;
}

void FanOut::cancel_relay(cluster::NodeId from, std::string_view number) {
    const std::lock_guard lock(mutex_);
    if (const auto found = relays_.find({from, std::string(number)}); found != relays_.end()) *found->second = true;
}

Result<std::string> FanOut::run_relayed(cluster::NodeId from,
                                        std::string_view number,
                                        const Task& task,
                                        const CancelFlag& cancelled) const {
    query::Budget budget(parts_.limits, parts_.clock, cancelled);
    ChunkQueue chunks(budget);
    Hub::Call call(parts_.hub, task, parts_.clock, chunks);
    std::string batch;
    const auto forward = [&]() -> Status {
        const std::vector<ChunkQueue::Entry> entries = TRY(chunks.take());
        for (const auto& [route, chunk] : entries) {
            encode_relayed_chunk(chunk, batch);
            // The empty chunks that list the agents must all be in the first batch.
            if (batch.size() < RELAY_BATCH_BYTES || !chunk.body.ok() || chunk.body->empty()) continue;
            const std::string request = relay_header(RelayMessage::chunks, number) + std::exchange(batch, {});
            TRY(parts_.links->call(from, cluster::Call::fan_out, request, task.timeout_ms, cancelled.get()));
        }
        return {};
    };
    if (task.includes_servers) {
        NodeResponse own{.id = server_id(parts_.links->self())};
        const auto addition = task.by_node.find(own.id);
        const NodeTask here{task.body, addition == task.by_node.end() ? "" : addition->second, task.timeout_ms,
                            cancelled};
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
    return batch;
}

std::unique_ptr<ResponseStream> FanOut::start(const Task& task, query::Budget& budget) const {
    auto stream = std::make_unique<Stream>(*this, task, budget);
    if (parts_.links != nullptr) stream->send_to_peers(*parts_.links, task);
    return stream;
}

}  // namespace belfry::fleet
