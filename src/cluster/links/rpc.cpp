#include "cluster/links/rpc.h"

#include "cluster/links/stats.h"

#include <chrono>

#include <pthread.h>

namespace belfry::cluster {

RpcServer::RpcServer(size_t threads) {
    for (size_t i = 0; i < threads; ++i)
        threads_.emplace_back([this] { work(tasks_); });
}

void RpcServer::start_ingestion_threads() {
    for (size_t left = threads_.size(); left > 0; --left)
        threads_.emplace_back([this] { work(ingestion_tasks_); });
    has_ingestion_threads_ = true;
}

RpcServer::~RpcServer() {
    stop();
}

void RpcServer::stop() {
    tasks_.close();
    ingestion_tasks_.close();
    for (std::thread& thread : threads_)
        thread.join();
    threads_.clear();
}

void RpcServer::set_handler(Call call, Handler handler) {
    std::unique_lock lock(mutex_);
    Place& place = places_[static_cast<size_t>(call)];
    place.handler = handler ? std::make_shared<const Handler>(std::move(handler)) : nullptr;
    if (!place.handler) idle_.wait(lock, [&] { return place.running == 0; });
}

std::string RpcServer::message_of(Call call, std::string_view body) {
    std::string out(1, static_cast<char>(call));
    out += body;
    return out;
}

void RpcServer::take(NodeId from, std::string message, std::function<void(Result<std::string>)> answered) {
    const auto copy = answered;
    const bool is_ingestion = has_ingestion_threads_ && message.starts_with(static_cast<char>(Call::ingest));
    if (!(is_ingestion ? ingestion_tasks_ : tasks_).try_push({from, std::move(message), std::move(answered)}))
        copy(make_error(Code::try_again, "too many pending calls from other nodes"));
}

void RpcServer::work(BoundedQueue<Task>& tasks) {
    ::pthread_setname_np(::pthread_self(), "cluster-worker");
    while (auto task = tasks.pop())
        task->answered(answer(task->from, std::move(task->message)));
}

Result<std::string> RpcServer::answer(NodeId from, std::string message) {
    const size_t call = message.empty() ? places_.size() : static_cast<uint8_t>(message[0]);
    if (call >= places_.size()) return make_error(Code::invalid, "this version does not support the call");
    if (from == 0 && call != static_cast<size_t>(Call::join))
        return make_error(Code::invalid, "only cluster members may make this call");
    calls_total.at({std::string(CALL_NAMES[call])}).add();
    std::shared_ptr<const Handler> handler;
    {
        const std::lock_guard lock(mutex_);
        handler = places_[call].handler;
        if (handler) places_[call].running++;
    }
    if (!handler) return make_error(Code::unavailable, "not ready yet");
    message.erase(0, 1);
    Result<std::string> out = (*handler)(from, std::move(message));
    {
        const std::lock_guard lock(mutex_);
        places_[call].running--;
    }
    idle_.notify_all();
    return out;
}

std::pair<uint32_t, std::shared_ptr<PendingCalls::One>> PendingCalls::begin(NodeId to) {
    auto one = std::make_shared<One>();
    one->to = to;
    const std::lock_guard lock(mutex_);
    const uint32_t id = next_++;
    waiting_[id] = one;
    return {id, one};
}

Result<std::string> PendingCalls::wait(uint32_t id,
                                       const std::shared_ptr<One>& one,
                                       int64_t timeout_ms,
                                       const std::atomic<bool>* cancelled) {
    constexpr int64_t CANCEL_CHECK_MS = 100;
    const auto is_cancelled = [&] { return cancelled != nullptr && *cancelled; };
    std::unique_lock lock(mutex_);
    for (int64_t left_ms = timeout_ms; left_ms > 0 && !one->done && !is_cancelled();) {
        const int64_t step_ms = cancelled == nullptr ? left_ms : std::min(left_ms, CANCEL_CHECK_MS);
        changed_.wait_for(lock, std::chrono::milliseconds(step_ms), [&] { return one->done; });
        left_ms -= step_ms;
    }
    waiting_.erase(id);
    if (!one->done && is_cancelled()) return make_error(Code::unavailable, "this node is shutting down");
    if (!one->done) return make_error(Code::timeout, "node {} did not respond within {} ms", one->to, timeout_ms);
    return std::move(one->answer);
}

void PendingCalls::answered(uint32_t id, Result<std::string> answer) {
    {
        const std::lock_guard lock(mutex_);
        const auto found = waiting_.find(id);
        if (found == waiting_.end()) return;
        found->second->answer = std::move(answer);
        found->second->done = true;
    }
    changed_.notify_all();
}

void PendingCalls::broken(NodeId to, const Error& why) {
    {
        const std::lock_guard lock(mutex_);
        for (auto& [id, one] : waiting_) {
            if (one->to != to || one->done) continue;
            one->answer = why;
            one->done = true;
        }
    }
    changed_.notify_all();
}

}  // namespace belfry::cluster
