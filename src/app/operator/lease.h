#pragma once

#include "app/operator/api_client.h"
#include "base/clock.h"

#include <string>

namespace belfry::reconcile {

/// Leader election among operators through a Kubernetes Lease. Expiry is measured on the local clock from the last observed
/// change, so clock skew does not matter. One thread.
class Lease {
  public:
    struct Names {
        std::string name_space, name, holder;
    };
    /// The clock and the client outlive this.
    Lease(const Clock& clock, const ApiClient& api, Names names) : clock_(clock), api_(api), names_(std::move(names)) {}

    /// Acquires or renews the lease. False while another operator holds it.
    [[nodiscard]] Result<bool> hold();
    /// Lets another operator take over at once.
    [[nodiscard]] Status release();

    /// Longer than a renewal and the slowest request that can follow it.
    static constexpr int64_t DURATION_MS = 45'000;

  private:
    [[nodiscard]] std::string path() const;
    [[nodiscard]] Status write(const JsonView& current, const std::string& holder) const;

    const Clock& clock_;
    const ApiClient& api_;
    const Names names_;
    std::string seen_version_;
    int64_t seen_ms_ = 0;  // monotonic
};

}  // namespace belfry::reconcile
