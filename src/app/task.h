#pragma once

#include <chrono>
#include <future>

namespace belfry::app {

[[nodiscard]] inline bool is_task_running(const std::future<void>& task) {
    return task.valid() && task.wait_for(std::chrono::seconds(0)) != std::future_status::ready;
}

}  // namespace belfry::app
