#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>

namespace belfry::app {

/// Tells which lines of an answer are new, where each answer has all lines since some time before the end of the last one. Lines
/// that are alike count as often as they come.
class NewLines {
  public:
    /// The next answer has all lines from `from_ns` on, and none before.
    void begin(int64_t from_ns) {
        forget_before(from_ns);
        seen_.clear();
    }
    void forget_before(int64_t time_ns) {
        for (Counts* counts : {&known_, &seen_})
            counts->erase(counts->begin(), counts->lower_bound({time_ns, ""}));
    }
    /// Whether this line of the answer was in none before.
    [[nodiscard]] bool take(int64_t time_ns, const std::string& row) {
        const std::pair line(time_ns, row);
        size_t& known = known_[line];
        if (++seen_[line] <= known) return false;
        ++known;
        return true;
    }

  private:
    using Counts = std::map<std::pair<int64_t, std::string>, size_t>;
    Counts known_;
    Counts seen_;  // in this answer
};

}  // namespace belfry::app
