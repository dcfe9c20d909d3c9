#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace belfry {

/// Why the response to one request may be incomplete. Data sources add to it. Any thread.
class Warnings {
  public:
    Warnings() = default;
    explicit Warnings(bool allows_partial_response) : allows_partial_response_(allows_partial_response) {}

    /// The client prefers a warning to an error when a source is unavailable.
    [[nodiscard]] bool allows_partial_response() const { return allows_partial_response_; }
    /// A partial response has all reads of a source or none. The first call for a source decides; every call returns that decision.
    [[nodiscard]] bool decide_omission(uint32_t source, bool omits);
    [[nodiscard]] bool is_omitted(uint32_t source);
    /// Equal warnings are kept once. False: the response has begun and can no longer carry it.
    [[nodiscard]] bool add(std::string warning);
    /// The first ten so far.
    [[nodiscard]] std::vector<std::string> peek();
    /// Ends the collection. Sorted; beyond ten, the last one says how many more there are.
    [[nodiscard]] std::vector<std::string> finish();

  private:
    const bool allows_partial_response_ = false;
    std::mutex mutex_;  // guards what follows
    std::set<std::string> warnings_;
    std::map<uint32_t, bool> omissions_;
    bool is_finished_ = false;
};

}  // namespace belfry
