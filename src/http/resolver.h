#pragma once

#include "http/resolve.h"

#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace belfry::http {

/// Gives a blocking name lookup a deadline. Each name in flight has a short-lived thread, which all its callers share, so a slow
/// lookup delays no other. Any thread or fiber.
class Resolver {
  public:
    using Addresses = std::vector<ResolvedAddress>;
    /// May still run after the resolver is destroyed.
    using LookUp = std::function<Result<Addresses>(const std::string& host)>;
    explicit Resolver(LookUp look_up);

    [[nodiscard]] Result<Addresses> resolve(const Clock& clock, const std::string& host, int64_t deadline_monotonic_ms);
    /// See `late_addresses`.
    [[nodiscard]] Addresses late_result(const Clock& clock, const std::string& host);

    /// Further names with the same parent domain are queued, so that a dead zone cannot use up all threads.
    static constexpr size_t DOMAIN_THREADS_MAX = 64;
    static constexpr size_t THREADS_MAX = 2'048;

  private:
    struct State;
    const std::shared_ptr<State> state_;  // shared with the threads
};

}  // namespace belfry::http
