#pragma once

#include "base/clock.h"
#include "ingest/traces/span_limits_config.h"
#include "model/span.h"

#include <array>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest {

/// Keeps each service to what `span.limits` allows it, so that none takes the room of others. Rates are those of the last ten
/// seconds: programs send spans in batches. Any thread.
class ServiceLimits {
  public:
    static constexpr int64_t WINDOW_S = 10;
    static constexpr size_t SERVICES_MAX = 10'000;  // with a rate of their own; further ones share one

    /// `clock` outlives this.
    ServiceLimits(const Clock& clock, SpanLimitsConfig config) : clock_(clock), config_(std::move(config)) {}

    [[nodiscard]] bool empty() const { return config_.limits.empty(); }

    enum class Verdict : uint8_t { take, refuse, leave_out };
    /// One for each span, which are counted as taken then; none when all are.
    [[nodiscard]] std::vector<Verdict> evaluate(std::string_view tenant, const model::SpanBatch& batch);

    struct Load {
        std::string service;
        std::string tenant;
        const ServiceLimit* limit = nullptr;
        uint64_t spans_per_s = 0;  // that came
        uint64_t bytes_per_s = 0;  // 0 when the rule counts none
    };
    /// Services with a rule, those nearest to their limits first.
    [[nodiscard]] std::vector<Load> busiest(size_t count_max) const;

  private:
    /// A sum over the last WINDOW_S seconds.
    class Window {
      public:
        void add(int64_t now_s, uint64_t value);
        [[nodiscard]] uint64_t sum(int64_t now_s) const;

      private:
        struct Slot {
            int64_t at_s = -1;
            uint64_t value = 0;
        };
        std::array<Slot, WINDOW_S> slots_;
    };
    struct Rate {
        Window came;
        Window taken;
    };
    struct Usage {
        Rate spans;
        Rate bytes;
    };
    struct Service {
        const ServiceLimit* limit = nullptr;  // null: no rule fits
        Usage live;
        /// Of spans that ended before the window, by their end time: a backlog arrives faster than it was produced.
        Usage late;
        int64_t late_end_s = 0;  // of the last span if it was late, else 0
        int64_t last_s = 0;
    };
    using Key = std::pair<std::string, std::string>;  // tenant, service

    [[nodiscard]] Service& service_of(std::string_view tenant, std::string_view name, int64_t now_s);
    [[nodiscard]] static Verdict evaluate(
        const ServiceLimit& limit, Usage& usage, const model::Span& span, uint64_t bytes, int64_t now_s);

    const Clock& clock_;
    const SpanLimitsConfig config_;
    mutable std::mutex mutex_;  // guards services_
    std::map<Key, Service> services_;
};

}  // namespace belfry::ingest
