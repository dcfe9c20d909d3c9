#pragma once

#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace belfry {

/// Why the response to one request may be incomplete. Data sources add to it. Any thread.
class Warnings {
  public:
    /// Equal warnings are kept once. False: the response has begun and can no longer carry it.
    [[nodiscard]] bool add(std::string warning);
    /// The first ten so far.
    [[nodiscard]] std::vector<std::string> peek();
    /// Ends the collection. Sorted; beyond ten, the last one says how many more there are.
    [[nodiscard]] std::vector<std::string> finish();

  private:
    std::mutex mutex_;  // guards what follows
    std::set<std::string> warnings_;
    bool is_finished_ = false;
};

}  // namespace belfry
