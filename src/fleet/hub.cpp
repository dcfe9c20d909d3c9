#include "fleet/hub.h"

#include "base/duration.h"
#include "fleet/channel_message.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"
#include "fleet/stats.h"

#include <mutex>

namespace belfry::fleet {

struct Hub::State {
    struct Channel {
        uint64_t serial = 0;
        std::shared_ptr<http::WebSocket> socket;
    };
    struct Exchange {
        std::shared_ptr<http::WebSocket> socket;
        std::string agent_id;
    };
    struct OpenCall {
        ChunkQueue* chunks = nullptr;
        std::map<uint64_t, Exchange> exchanges;  // the responses that have not ended, by channel serial

        void end(uint64_t serial, Result<std::string> body) {
            chunks->push(ChunkQueue::DIRECT, {{.id = exchanges.at(serial).agent_id, .body = std::move(body)}});
            exchanges.erase(serial);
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
        if (found == call->second.exchanges.end()) return;
        if (message->kind == ChannelMessage::Kind::chunk) {
            call->second.chunks->push(
                ChunkQueue::DIRECT,
                {{.id = found->second.agent_id, .body = std::string(message->payload), .is_last = false}});
        } else if (message->kind == ChannelMessage::Kind::done) {
            call->second.end(serial, std::string());
        } else if (message->kind == ChannelMessage::Kind::failed) {
            call->second.end(serial, Error(Code::unavailable, shortened(message->payload, MESSAGE_BYTES_MAX)));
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

Hub::Call::Call(const Hub& hub, const Task& task, const Clock& clock, ChunkQueue& chunks)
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
        call.chunks = &chunks;
        for (const auto& [agent_id, channel] : channels) {
            call.exchanges[channel.serial] = {channel.socket, agent_id};
            chunks.push(ChunkQueue::DIRECT, {{.id = agent_id, .is_last = false}});
        }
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
        (void)exchange.socket->send_binary(cancel);  // it also stops at its timeout
}

bool Hub::Call::poll() {
    const bool is_late = clock_.monotonic_ms() >= deadline_ms_;
    std::unique_lock lock(state_->mutex);
    State::OpenCall& call = state_->calls.at(id_);
    std::vector<State::Channel> failed;
    for (const auto& [serial, exchange] : call.exchanges)
        if (is_late || !exchange.socket->open()) failed.push_back({serial, exchange.socket});
    for (const State::Channel& channel : failed)
        call.end(channel.serial,
                 channel.socket->open()
                     ? make_error(Code::timeout, "no complete response within {}", format_duration_ms(timeout_ms_))
                     : Error(Code::unavailable, "its connection closed during the query"));
    const bool is_open = !call.exchanges.empty();
    lock.unlock();
    for (const State::Channel& channel : failed)
        (void)channel.socket->send_binary(ChannelMessage{.kind = ChannelMessage::Kind::cancel, .call = id_}.encode());
    return is_open;
}

}  // namespace belfry::fleet
