#include "shard/leader_tasks.h"

#include "shard/stats.h"

namespace belfry::shard {

LeaderTasks::LeaderTasks(const Clock& clock, const ShardDirectory& directory, cluster::NodeId self, Send send)
    : directory_(directory),
      self_(self),
      exchange_({.clock = clock,
                 .self = self,
                 .send = std::move(send),
                 .serve = std::bind_front(&LeaderTasks::serve, this)}) {}

void LeaderTasks::set_handler(LeaderTask task, Handler handler) {
    Place& place = places_.at(static_cast<size_t>(task));
    const std::lock_guard lock(place.mutex);
    place.handler = std::move(handler);
}

Status LeaderTasks::serve(const cluster::ReadExchange::Served& served) {
    constexpr size_t RESULT_PAGE_BYTES = 256 << 10;
    const size_t task = served.request.empty() ? places_.size() : static_cast<uint8_t>(served.request.front());
    if (task >= places_.size()) return make_error(Code::invalid, "its node's version does not support this task");
    std::shared_lock lock(places_.at(task).mutex);
    if (!places_.at(task).handler) return make_error(Code::unavailable, "its node is starting or stopping");
    const std::string result = TRY(places_.at(task).handler(served.request.substr(1), served.cancelled));
    lock.unlock();
    shard_leader_tasks_total.at({static_cast<LeaderTask>(task) == LeaderTask::scrape ? "scrape" : "rule_query"}).add();
    for (size_t at = 0; at < result.size(); at += RESULT_PAGE_BYTES)
        TRY(served.write(result.substr(at, RESULT_PAGE_BYTES)));
    return {};
}

Result<std::string> LeaderTasks::run(cluster::NodeId node,
                                     LeaderTask task,
                                     std::string_view request,
                                     const std::function<Status()>& check) {
    if (node == 0 || !directory_.is_responsive(node)) return make_error(Code::unavailable, "no node can take the task");
    if (request.size() > REQUEST_BYTES_MAX) return make_error(Code::too_large, "the task is too large to send");
    cluster::ReadExchange::Read read(exchange_, node, static_cast<char>(task) + std::string(request));
    const auto is_alive = [&]() -> Status {
        if (!directory_.is_responsive(node)) return make_error(Code::unavailable, "its node does not respond");
        return check();
    };
    std::string out;
    while (const std::optional<std::string> page = TRY(read.next(is_alive)))
        out += *page;
    return out;
}

}  // namespace belfry::shard
