#pragma once

#include "base/file.h"

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

namespace belfry::forward {

/// The last stored request of each agent's stream. An agent repeats an unacknowledged request before it sends any other, so
/// this recognizes a retry after an outage of any length. One thread at a time.
///
/// The file is an array of `u64 stream | u64 key | i64 time_ms`, updated in place and without a sync. It needs no checksum,
/// because a damaged entry matches no request.
class Receipts {
  public:
    struct Receipt {
        uint64_t stream = 0;
        uint64_t key = 0;
        int64_t time_ms = 0;
    };
    /// Beyond this, the stream that has been silent longest is forgotten.
    static constexpr size_t STREAMS_MAX = 65'536;

    Receipts(FileSystem& files, std::string path);

    [[nodiscard]] bool contains(const Receipt& receipt) const;
    /// After an error, the receipt lasts only until a restart.
    [[nodiscard]] Status add(const Receipt& receipt);

  private:
    FileSystem& files_;  // outlives this
    const std::string path_;
    std::unique_ptr<File> file_;
    std::vector<Receipt> receipts_;
    std::unordered_map<uint64_t, size_t> by_stream_;
};

}  // namespace belfry::forward
