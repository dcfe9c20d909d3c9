#pragma once

#include "base/clock.h"
#include "base/hash.h"
#include "ingest/otlp/distribution.h"

#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace belfry::ingest::otlp {

/// What became of a point of delta temporality.
enum class DeltaVerdict {
    taken,
    repeated,      // a retry of a point that is stored
    out_of_order,  // older than the stream's last point, and too old to be told from a retry
    busy,          // another request has points of this stream under way: this one is to come again
    full,          // a new stream past otlp.delta_streams_max
};

/// Sums up streams of delta temporality, which Prometheus' model does not have. Sums live in memory; a stream that is
/// new, also because Belfry was started or the stream was idle, begins at zero with a start time of its own, and a zero
/// is stored before its first point: for queries that is the restart of a counter, so that nothing is lost or counted
/// twice. A point that is not newer than the last one, because it is late or comes from another process, is added right
/// after the last one. A request's points count once its samples are stored: else its retry would be skipped. Any thread.
class DeltaStreams {
  public:
    DeltaStreams(Clock& clock, uint64_t streams_max, int64_t idle_ms);

    struct Sum {
        int64_t time_ms = 0;             // of the sample to store
        int64_t start_ms = 0;            // since when it counts
        std::optional<int64_t> zero_ms;  // the stream is new: a zero is to be stored at this time
        double number = 0;
        const Distribution* distribution = nullptr;  // until the transaction's next call
    };

    static constexpr size_t RECENT_POINTS_MAX = 200'000;  // remembered to recognize retries
    /// A stream whose last point is further in the future restarts with the next point that is not.
    static constexpr int64_t AHEAD_MS_MAX = 600'000;

  private:
    struct RecentPoint {
        uint64_t fingerprint = 0;
        int64_t time_ms = 0;
    };
    struct State {
        int64_t start_ms = 0;
        int64_t last_ms = 0;      // of the last sample; 0: none
        int64_t previous_ms = 0;  // of the sample before it
        bool lacks_zero = false;  // no write of the zero at `start_ms` has succeeded
        double number = 0;
        Distribution distribution;
    };
    struct Stream {
        State state;    // as stored
        State pending;  // as it will be when the owner commits
        const void* owner = nullptr;
        bool fresh = true;  // nothing is stored yet
        int64_t seen_ms = 0;
    };
    /// The sample of a point, so that a retry can write the same one again.
    struct SavedSum {
        Sum sum;
        Distribution distribution;
    };
    using SavedSums = std::unordered_map<uint64_t, SavedSum>;  // by fingerprint
    struct KeyHash {
        size_t operator()(const Hash128& key) const { return key.low; }
    };
    using Map = std::unordered_map<Hash128, Stream, KeyHash>;

  public:
    /// The points of one request: all of them count, or none. Undone when it is dropped without `commit`.
    class Transaction {
      public:
        /// `commit_unconfirmed` needs `saves_sums`.
        explicit Transaction(DeltaStreams& streams, bool saves_sums = false)
            : streams_(streams), saves_sums_(saves_sums) {}
        ~Transaction();
        Transaction(const Transaction&) = delete;
        Transaction& operator=(const Transaction&) = delete;

        [[nodiscard]] DeltaVerdict add_number(const Hash128& key, const Point& point, double value, Sum* sum);
        [[nodiscard]] DeltaVerdict add_distribution(const Hash128& key,
                                                    const Point& point,
                                                    const Distribution& value,
                                                    Sum* sum);
        /// Identifies the sender of the following points, which the labels of a stream may not.
        void set_source(std::string_view resource) { source_ = hash64(resource); }
        void commit();
        /// After a failed write that may have stored samples. The points count, because a later sum without them could be lower
        /// than a stored one, which is a counter reset. Their retries get the same samples again.
        void commit_unconfirmed();

      private:
        void save(const Sum& sum);
        /// With the mutex held.
        void publish();
        /// `stream` stays null if nothing is to be added.
        DeltaVerdict begin(const Hash128& key, const Point& point, double value, Stream** stream, Sum* sum);
        DeltaStreams& streams_;  // outlives this
        std::vector<Map::value_type*> touched_;
        std::vector<RecentPoint> taken_;
        uint64_t source_ = 0;
        const bool saves_sums_;
        uint64_t fingerprint_ = 0;  // of the current point
        SavedSums saved_;
    };

    /// The stream of a series: equal for equal sets of attributes in whatever order they came.
    [[nodiscard]] Hash128 key_of(std::string_view tenant, std::string_view series_head, const Point& point) const;
    [[nodiscard]] size_t size() const;

  private:
    void forget_idle(int64_t now_ms);
    void remember(const RecentPoint& point);

    Clock& clock_;  // outlives this
    const uint64_t streams_max_;
    const int64_t idle_ms_;
    const uint64_t seeds_[2];
    mutable std::mutex mutex_;  // guards the members below; what a transaction owns is its own
    Map streams_;
    int64_t next_sweep_ms_ = 0;
    std::deque<RecentPoint> recent_;             // oldest first
    std::unordered_set<uint64_t> fingerprints_;  // of recent_
    SavedSums unconfirmed_;                      // some of recent_
    int64_t forgotten_ms_ = 0;                   // the time of the newest point that was evicted from recent_
};

}  // namespace belfry::ingest::otlp
