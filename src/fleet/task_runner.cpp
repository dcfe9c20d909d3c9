#include "fleet/task_runner.h"

#include "fleet/channel_message.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"

#include <algorithm>

namespace belfry::fleet {

TaskRunner::TaskRunner(const TaskHandler& handler, const EventFlag& has_output)
    : handler_(handler), has_output_(has_output) {
    for (size_t i = 0; i < THREADS; ++i)
        threads_.emplace_back([this] { work(); });
}

TaskRunner::~TaskRunner() {
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [call, flag] : cancel_flags_)
            *flag = true;
    }
    may_write_.notify_all();
    waiting_.close();
    for (std::thread& thread : threads_)
        thread.join();
}

void TaskRunner::receive(std::string_view bytes) {
    const std::optional<ChannelMessage> message = ChannelMessage::decode(bytes);
    if (!message) return;
    if (message->kind == ChannelMessage::Kind::cancel) {
        const std::lock_guard lock(mutex_);
        if (const auto found = cancel_flags_.find(message->call); found != cancel_flags_.end()) *found->second = true;
        may_write_.notify_all();
    }
    if (message->kind != ChannelMessage::Kind::task) return;
    ByteReader in(message->payload);
    uint64_t timeout_ms = 0;
    std::string_view body;
    if (!in.varint(&timeout_ms) || !in.sized(&body))
        return finish(message->call, Error(Code::corrupt, "malformed task"));
    const auto cancelled = std::make_shared<std::atomic<bool>>(false);
    {
        const std::lock_guard lock(mutex_);
        if (!cancel_flags_.emplace(message->call, cancelled).second) return;
    }
    Waiting next{message->call,
                 {std::string(body), std::string(in.position(), in.left()),
                  static_cast<int64_t>(std::min<uint64_t>(timeout_ms, INT32_MAX)), cancelled}};
    if (!waiting_.try_push(std::move(next)))
        finish(message->call, make_error(Code::try_again, "{} scripts are already waiting on it", WAITING_MAX));
}

std::vector<std::string> TaskRunner::take() {
    const std::lock_guard lock(mutex_);
    unsent_bytes_ = 0;
    may_write_.notify_all();
    return std::exchange(unsent_, {});
}

void TaskRunner::work() {
    while (const std::optional<Waiting> next = waiting_.pop()) {
        if (*next->task.cancelled)
            finish(next->call, Error(Code::unavailable, "canceled"));
        else
            finish(next->call, handler_(next->task, [&](std::string_view bytes) { return write(*next, bytes); }));
    }
}

Status TaskRunner::write(const Waiting& running, std::string_view bytes) {
    for (size_t at = 0; at < bytes.size(); at += CHANNEL_CHUNK_BYTES) {
        std::string chunk =
            ChannelMessage{ChannelMessage::Kind::chunk, running.call, bytes.substr(at, CHANNEL_CHUNK_BYTES)}.encode();
        std::unique_lock lock(mutex_);
        may_write_.wait(lock, [&] { return unsent_bytes_ < UNSENT_BYTES_MAX || *running.task.cancelled; });
        if (*running.task.cancelled) return Error(Code::unavailable, "canceled");
        unsent_bytes_ += chunk.size();
        unsent_.push_back(std::move(chunk));
        has_output_.raise();
    }
    return {};
}

void TaskRunner::finish(uint64_t call, const Status& outcome) {
    const std::string reason = outcome.ok() ? "" : shortened(outcome.error().message, MESSAGE_BYTES_MAX);
    const ChannelMessage last{outcome.ok() ? ChannelMessage::Kind::done : ChannelMessage::Kind::failed, call, reason};
    const std::lock_guard lock(mutex_);
    cancel_flags_.erase(call);
    unsent_.push_back(last.encode());
    has_output_.raise();
}

}  // namespace belfry::fleet
