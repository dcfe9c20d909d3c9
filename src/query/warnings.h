#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace belfry::query {

/// Why the response to one request may be incomplete. Data sources add to it. Any thread.
class Warnings {
  public:
    /// Equal warnings are kept once. False: the response has begun and can no longer carry it.
    [[nodiscard]] bool add(std::string warning);
    /// Ends the collection. Sorted; beyond ten, the last one says how many more there are.
    [[nodiscard]] std::vector<std::string> finish();

  private:
    std::mutex mutex_;  // guards what follows
    std::set<std::string> warnings_;
    bool is_finished_ = false;
};

/// While it lives, the queries that this thread creates report to its `Warnings`. It surrounds a request's handler, so that no
/// route can forget to pass them on.
class WarningScope {
  public:
    WarningScope();
    ~WarningScope();
    WarningScope(const WarningScope&) = delete;
    WarningScope& operator=(const WarningScope&) = delete;

    [[nodiscard]] Warnings& warnings() const { return *warnings_; }
    /// Of the innermost scope of this thread; null outside of any.
    [[nodiscard]] static std::shared_ptr<Warnings> current();

  private:
    const std::shared_ptr<Warnings> warnings_;
    const WarningScope* const outer_;
};

}  // namespace belfry::query
