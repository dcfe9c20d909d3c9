#pragma once

#include "base/result.h"

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::cluster {

/// Who writes at one node and reads at another sees what he has written: before a follower answers, it asks the leader how
/// far the log is committed, and waits, not for long, until its stores are there. Reads that come meanwhile share the next
/// answer. Any thread.
class FreshReads {
  public:
    struct Parts {
        /// The end of each topic at the leader. An error: the read is answered with what is here.
        std::function<Result<std::vector<uint64_t>>()> ask;
        /// False: the stores have not reached these offsets in time.
        std::function<bool(const std::vector<uint64_t>&)> wait_for;
    };
    explicit FreshReads(Parts parts) : parts_(std::move(parts)) {}

    /// False: the read may miss acknowledged writes.
    bool before_read();

  private:
    const Parts parts_;
    std::mutex mutex_;  // guards what follows
    std::condition_variable changed_;
    uint64_t asked_ = 0;     // questions so far
    uint64_t answered_ = 0;  // the newest one with an answer
    bool asks_ = false;
    std::vector<uint64_t> ends_;
};

/// varint count | count x varint
[[nodiscard]] std::string encode_ends(const std::vector<uint64_t>& ends);
[[nodiscard]] Result<std::vector<uint64_t>> decode_ends(std::string_view bytes);

}  // namespace belfry::cluster
