#pragma once

#include "base/json.h"
#include "ingest/metric/writer.h"
#include "ingest/metric_sink.h"
#include "ingest/text_write.h"

#include <string>
#include <vector>

namespace belfry::ingest {

/// Whether a request only asks what would be stored: `?dry=1`.
[[nodiscard]] bool is_dry_run(const http::Request& request);

/// Stands in for the writer of a request that stores nothing: the same limits of time and labels refuse the same samples,
/// and the first of the others are shown. Limits of how many series there may be are not looked at.
class DryRun {
  public:
    DryRun(const MetricConfig& limits, int64_t now_ms) : limits_(limits), now_ms_(now_ms) {}

    /// What a receiver of text answers to a dry run: `fill` gives its batches, `bad` the lines that it refused then, and
    /// `tell` may add fields about the file. The blocks of a long body are added up.
    [[nodiscard]] static http::Response run(const http::Request& request,
                                            const MetricConfig& limits,
                                            int64_t now_ms,
                                            TimestampUnit unit,
                                            const std::function<bool(WireBatch&)>& fill,
                                            const std::function<const BadLines&()>& bad,
                                            const std::function<void(JsonWriter&)>& tell = {});

    static constexpr size_t SAMPLES_SHOWN = 20;

  private:
    struct Shown {
        std::string series;
        int64_t time_ms = 0;
        double value = 0;
    };
    [[nodiscard]] Result<WriteOutcome> look(const WireBatch& batch);
    [[nodiscard]] http::Response answer(const std::function<void(JsonWriter&)>& tell) const;

    const MetricConfig& limits_;  // outlives this
    const int64_t now_ms_;
    uint64_t samples_ = 0;
    uint64_t samples_refused_ = 0;
    uint64_t lines_refused_ = 0;
    std::string first_refusal_;
    std::vector<Shown> shown_;
    std::set<std::string> series_;  // names and labels, to count them
    int64_t first_ms_ = std::numeric_limits<int64_t>::max();
    int64_t last_ms_ = std::numeric_limits<int64_t>::min();
};

}  // namespace belfry::ingest
