#include "api/deletion_slots.h"

#include "base/jitter.h"
#include "base/scope_exit.h"
#include "http/deferred.h"
#include "http/refusal.h"

#include <memory>
#include <mutex>
#include <set>

namespace belfry::api {
namespace {

class DeletionSlots {
  public:
    explicit DeletionSlots(size_t count) : count_(count) {}

    http::Response run(std::string_view target, const http::Handler& handler, const http::Request& request) {
        const std::pair key{request.identity.tenant, std::string(target)};
        std::unique_lock lock(mutex_);
        if (running_.size() >= count_ || !running_.insert(key).second) return deferred();
        lock.unlock();
        const ScopeExit release([&] {
            lock.lock();
            running_.erase(key);
        });
        return handler(request);
    }

  private:
    static http::Response deferred() {
        constexpr int64_t POLL_MS_MIN = 10;
        constexpr int64_t POLL_MS_MAX = 200;
        constexpr int64_t WAIT_MS = 300'000;
        return http::defer(http::refusal_response(503, "other deletions are still running; try again"),
                           {.retry_ms = random_between(POLL_MS_MIN, POLL_MS_MAX), .timeout_ms = WAIT_MS});
    }

    const size_t count_;
    std::mutex mutex_;                                       // guards running_
    std::set<std::pair<std::string, std::string>> running_;  // by tenant and target
};

}  // namespace

void limit_concurrent_deletions(http::Router& router) {
    constexpr size_t DATA_DELETIONS_MAX = 2;
    const auto data = std::make_shared<DeletionSlots>(DATA_DELETIONS_MAX);
    const auto resources = std::make_shared<DeletionSlots>(SIZE_MAX);
    router.wrap_handlers([&](const http::Route& route) -> http::Handler {
        if (!route.is_change()) return route.handler;
        if (route.method == "DELETE")
            return [resources, inner = route.handler](const http::Request& request) {
                return resources->run(request.path, inner, request);
            };
        if (route.options.deletes.empty()) return route.handler;
        return std::bind_front(&DeletionSlots::run, data, route.options.deletes, route.handler);
    });
}

}  // namespace belfry::api
