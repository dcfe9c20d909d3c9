#pragma once

#include "base/clock.h"
#include "base/hash.h"
#include "queue/queue.h"

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <span>
#include <string>
#include <string_view>

namespace belfry::ingest {

/// A WAL record's mark (codec/log_lines_record.h) that holds the keys of the requests in it. It is a source mark without an ID,
/// which readers of source positions ignore:
///
///     u8 0 | varint bytes | (u64 low, u64 high)...
[[nodiscard]] std::string encode_request_mark(std::span<const Hash128> keys);
[[nodiscard]] inline bool is_request_mark(std::string_view mark) {
    return mark.starts_with('\0');
}

/// Recognizes the retry of a request that is already stored. The keys come from the WAL, so they are durable together with
/// their lines, and every node of a cluster knows them. Any thread.
class RecentRequests {
  public:
    /// Both outlive this.
    RecentRequests(const Clock& clock, const queue::Queue& queue) : clock_(clock), queue_(queue) {}

    /// Whether the WAL has this request, and no deletion of the tenant after it.
    [[nodiscard]] bool contains(std::string_view tenant, const Hash128& key);

    /// Makes concurrent attempts of one request run one after the other.
    class Attempt {
      public:
        Attempt(RecentRequests& of, const Hash128& key);
        ~Attempt();
        Attempt(const Attempt&) = delete;
        Attempt& operator=(const Attempt&) = delete;

      private:
        RecentRequests& of_;
        const Hash128 key_;
    };

    static constexpr int64_t WINDOW_MS = 3'600'000;            // log shippers give up retrying well before
    static constexpr size_t KEYS_MAX = 100'000;                // about 10 MB
    static constexpr uint64_t CATCH_UP_BYTES_MAX = 128 << 20;  // of the WAL's end, read after a restart

  private:
    struct Stored {
        Hash128 key;
        uint64_t offset = 0;
        int64_t time_ms = 0;
    };
    void catch_up();
    void take(const queue::Record& record, std::deque<Stored>& to);

    const Clock& clock_;
    const queue::Queue& queue_;
    std::mutex wal_mutex_;  // one reader of the WAL at a time; guards the next four
    uint64_t next_offset_ = 0;
    std::map<Hash128, uint64_t> offsets_;
    std::deque<Stored> oldest_first_;
    std::map<std::string, uint64_t, std::less<>> deletions_;  // the offset of each tenant's latest
    std::mutex attempts_mutex_;                               // guards attempts_
    std::condition_variable attempt_ended_;
    std::set<Hash128> attempts_;
};

}  // namespace belfry::ingest
