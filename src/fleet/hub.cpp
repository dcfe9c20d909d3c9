#include "fleet/hub.h"

#include "base/duration.h"
#include "fleet/channel_message.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"
#include "fleet/stats.h"

#include <chrono>
#include <condition_variable>
#include <mutex>

namespace belfry::fleet {
namespace {

/// How soon a call notices a closed channel, a canceled query or an exceeded budget.
constexpr auto HUB_POLL = std::chrono::milliseconds(20);

}  // namespace

struct Hub::State {
    struct Channel {
        uint64_t serial = 0;
        std::shared_ptr<http::WebSocket> socket;
    };
    struct Exchange {
        std::shared_ptr<http::WebSocket> socket;  // null once the response has ended
        NodeResponse response;
    };
    struct OpenCall {
        std::map<uint64_t, Exchange> exchanges;  // by channel serial
        size_t open_count = 0;
        uint64_t uncharged_bytes = 0;
        std::condition_variable ended;

        void end(Exchange& exchange, std::optional<Error> error) {
            exchange.socket = nullptr;
            if (error) exchange.response.body = *std::move(error);
            if (--open_count == 0) ended.notify_one();
        }
    };

    void receive(uint64_t serial, std::string_view bytes) {
        const std::optional<ChannelMessage> message = ChannelMessage::decode(bytes);
        if (!message) return;
        fleet_received_bytes_total.add(bytes.size());
        const std::lock_guard lock(mutex);
        const auto call = calls.find(message->call);
        if (call == calls.end()) return;
        // An agent can respond only to what was sent over its own channel.
        const auto found = call->second.exchanges.find(serial);
        if (found == call->second.exchanges.end() || !found->second.socket) return;
        if (message->kind == ChannelMessage::Kind::chunk) {
            found->second.response.body->append(message->payload);
            call->second.uncharged_bytes += message->payload.size();
        } else if (message->kind == ChannelMessage::Kind::done) {
            call->second.end(found->second, std::nullopt);
        } else if (message->kind == ChannelMessage::Kind::failed) {
            call->second.end(found->second, Error(Code::unavailable, shortened(message->payload, MESSAGE_BYTES_MAX)));
        }
    }

    std::mutex mutex;                                                // guards what follows
    std::map<std::string, std::map<std::string, Channel>> channels;  // by tenant and agent ID
    std::map<uint64_t, OpenCall> calls;
    uint64_t next_number = 1;  // of channels and calls
};

Hub::Hub() : state_(std::make_shared<State>()) {}

std::shared_ptr<http::WebSocket> Hub::attach(const std::string& tenant, const std::string& agent_id) {
    std::unique_lock lock(state_->mutex);
    const uint64_t serial = state_->next_number++;
    const auto on_message = [weak = std::weak_ptr(state_), serial](const http::SocketMessage& message) {
        if (const auto state = weak.lock()) state->receive(serial, message.bytes);
    };
    auto socket =
        std::make_shared<http::WebSocket>(http::WebSocket::Options{.on_message = on_message, .sends_any_size = true});
    const State::Channel previous = std::exchange(state_->channels[tenant][agent_id], {serial, socket});
    lock.unlock();
    if (previous.socket) previous.socket->close(http::SocketEnd::normal, "the agent has opened another channel");
    return socket;
}

void Hub::sweep() {
    const std::lock_guard lock(state_->mutex);
    size_t count = 0;
    for (auto& [tenant, channels] : state_->channels) {
        std::erase_if(channels, [](const auto& entry) { return !entry.second.socket->open(); });
        count += channels.size();
    }
    std::erase_if(state_->channels, [](const auto& entry) { return entry.second.empty(); });
    fleet_channels.set(static_cast<double>(count));
}

Hub::Call::Call(const Hub& hub, const Task& task, const Clock& clock)
    : state_(hub.state_),
      clock_(clock),
      timeout_ms_(task.timeout_ms),
      deadline_ms_(clock.monotonic_ms() + task.timeout_ms) {
    std::map<std::string, State::Channel> channels;
    {
        const std::lock_guard lock(state_->mutex);
        id_ = state_->next_number++;
        if (const auto found = state_->channels.find(task.tenant); found != state_->channels.end())
            channels = found->second;
        std::erase_if(channels, [](const auto& entry) { return !entry.second.socket->open(); });
        State::OpenCall& call = state_->calls[id_];
        for (const auto& [agent_id, channel] : channels)
            call.exchanges[channel.serial] = {channel.socket, {.id = agent_id}};
        call.open_count = channels.size();
    }
    std::string common;
    put_varint(common, static_cast<uint64_t>(task.timeout_ms));
    put_sized(common, task.body);
    for (const auto& [agent_id, channel] : channels) {
        std::string message = ChannelMessage{ChannelMessage::Kind::task, id_, common}.encode();
        if (const auto addition = task.by_node.find(agent_id); addition != task.by_node.end())
            message += addition->second;
        if (!channel.socket->send_binary(message))
            channel.socket->close(http::SocketEnd::policy_violation, "the agent does not read its channel");
    }
}

Hub::Call::~Call() {
    std::unique_lock lock(state_->mutex);
    const auto call = state_->calls.extract(id_);
    lock.unlock();
    const std::string cancel = ChannelMessage{.kind = ChannelMessage::Kind::cancel, .call = id_}.encode();
    for (const auto& [serial, exchange] : call.mapped().exchanges)
        if (exchange.socket) (void)exchange.socket->send_binary(cancel);  // it also stops at its timeout
}

Result<std::vector<NodeResponse>> Hub::Call::wait(query::Budget& budget) {
    std::unique_lock lock(state_->mutex);
    State::OpenCall& call = state_->calls.at(id_);
    while (true) {
        TRY(budget.charge_memory(std::exchange(call.uncharged_bytes, 0)));
        TRY(budget.check());
        if (call.open_count == 0 || clock_.monotonic_ms() >= deadline_ms_) break;
        call.ended.wait_for(lock, HUB_POLL);
        for (auto& [serial, exchange] : call.exchanges)
            if (exchange.socket && !exchange.socket->open())
                call.end(exchange, Error(Code::unavailable, "its connection closed during the query"));
    }
    std::vector<NodeResponse> out;
    for (auto& [serial, exchange] : call.exchanges) {
        if (!exchange.socket) {
            out.push_back(std::move(exchange.response));
            continue;
        }
        out.push_back(
            {.id = exchange.response.id,
             .body = make_error(Code::timeout, "no complete response within {}", format_duration_ms(timeout_ms_))});
    }
    return out;
}

}  // namespace belfry::fleet
