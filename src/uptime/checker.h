#pragma once

#include "http/fetch.h"
#include "uptime/check_result.h"
#include "uptime/monitor.h"

#include <memory>

namespace belfry::uptime {

/// Runs one check of a monitor with the probe for its type. Any thread or fiber.
class Checker {
  public:
    explicit Checker(Clock& clock);

    /// Blocks for at most the monitor's timeout. Leaves `up` and `sequence` to the caller.
    [[nodiscard]] CheckResult check(const Monitor& monitor) const;

  private:
    // An error is a failed check.
    [[nodiscard]] Status check_http(const Monitor& monitor, CheckResult& result) const;
    [[nodiscard]] Status check_certificate(const Monitor& monitor, CheckResult& result) const;
    [[nodiscard]] Status probe(const Monitor& monitor, CheckResult& result) const;

    Clock& clock_;  // outlives this
    const std::shared_ptr<http::TlsClient> verified_;
    const std::shared_ptr<http::TlsClient> unverified_;
};

}  // namespace belfry::uptime
