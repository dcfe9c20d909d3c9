#pragma once

#include "base/hash.h"
#include "model/span.h"
#include "trend/family.h"
#include "trend/latency_sketch.h"

#include <array>
#include <bit>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::trend {

/// Reads at most 24 bytes. Only for caches, where a collision costs a slower lookup.
[[nodiscard]] inline uint64_t sampled_hash(std::string_view text, uint64_t seed = 0) {
    constexpr uint64_t FIBONACCI = 0x9E3779B97F4A7C15;
    const auto word = [&](size_t at) { return get_le<uint64_t>(text.data() + at); };
    const auto byte = [&](size_t at) { return uint64_t{static_cast<uint8_t>(text[at])}; };
    uint64_t hash = seed + text.size();
    if (text.size() >= 8)
        hash += word(0) + 3 * word(text.size() / 2 - 4) + 5 * word(text.size() - 8);
    else if (!text.empty())
        hash += byte(0) << 8 | byte(text.size() / 2) << 16 | byte(text.size() - 1) << 24;
    return std::rotl((hash ^ hash >> 32) * FIBONACCI, 16);
}

/// A span that stands for many.
struct Example {
    model::TraceId trace_id{};
    model::SpanId span_id{};
    int64_t duration_ns = -1;  // -1: none
    int64_t time_ms = 0;
};

/// How the requests of a span row differ from the spans in its sketch.
struct RequestAdjustment {
    LatencySketch excluded;  // spans that are not requests; they may be in an earlier sample
    uint64_t errors = 0;     // signed: added to the number of failed spans
    uint64_t unknown = 0;    // captured requests without a status
};

struct Counts {
    std::vector<uint64_t> cells;  // the first is the number of spans or calls
    LatencySketch sketch;         // since the last sample, unless the family is cumulative
    RequestAdjustment adjustment;
};

/// Unless a window is open, schedules a sample for the first multiple of `window_ms` at or after `time_ms`.
inline void open_window(Counts& counts, int64_t time_ms, int64_t window_ms) {
    if (counts.cells[0] == 0)
        counts.cells[0] = static_cast<uint64_t>((time_ms + window_ms - 1) / window_ms * window_ms);
}

/// Adds a span to the counts of the span family, except for its size.
inline void count_span(Counts& counts, int64_t duration_ns) {
    ++counts.cells[SPAN_CALLS];
    observe(&counts.cells[SPAN_LATENCY], duration_ns);
    observe_spread(&counts.cells[SPAN_SPREAD], duration_ns);
    counts.sketch.add(duration_ns);
}

struct CallOutcome {
    bool failed = false;
    std::optional<int64_t> client_ns;
    std::optional<int64_t> server_ns;
};

inline void add_server_duration(Counts& counts, int64_t duration_ns) {
    observe(&counts.cells[EDGE_SERVER], duration_ns);
    counts.sketch.add(duration_ns);
}

/// Adds a call to the counts of the edge family.
inline void count_call(Counts& counts, const CallOutcome& call) {
    ++counts.cells[EDGE_CALLS];
    counts.cells[EDGE_FAILED] += call.failed;
    if (call.server_ns) add_server_duration(counts, *call.server_ns);
    if (call.client_ns) observe(&counts.cells[EDGE_CLIENT], *call.client_ns);
}

struct Row : Counts {
    std::map<uint32_t, Counts> late;  // by slot (late_spans.h), until they are written
    int64_t changed_ms = 0;
    bool written = false;       // since it was made
    Example slowest;            // since the last one that was written
    int64_t example_at_ms = 0;  // when that was
    /// On a follower, the time of the leading zeros. The leader may fail before it has written them.
    int64_t unconfirmed_zero_ms = 0;
    uint64_t id = 0;       // the hash of the key
    bool is_held = false;  // its counts may still be dropped, so its samples are zeros
    /// From a checkpoint without scope labels. A row with a scope supersedes it, and it has no further samples unless it
    /// changes: an older leader has kept increasing its series, so its values would look like a counter reset.
    bool is_migrated = false;
    int64_t superseded_ms = 0;  // `changed_ms` at that time
};

/// The rows of one family. A service never takes more rows than its tenant has left, and a tenant never more than all tenants
/// have left, so whoever comes later still gets some (the dynamic thresholds of Choudhury and Hahne, 1998).
struct RowBudget {
    static constexpr uint64_t TENANTS = 4;         // all tenants together have so many times `max`
    static constexpr uint64_t LATE_MAX = 100'000;  // about 500 bytes each
    uint64_t used = 0;                             // by all tenants
    uint64_t max = 0;                              // for one tenant
    uint64_t service_max = UINT64_MAX;
    uint64_t late = 0;  // slots in all rows
};

/// The rows of one tenant and family by key: the sized values of the family's labels.
class RowTable {
  public:
    struct Hash {
        using is_transparent = void;
        size_t operator()(std::string_view key) const { return hash64(key); }
    };
    using Rows = std::unordered_map<std::string, Row, Hash, std::equal_to<>>;

    RowTable(const Family& family, RowBudget& budget) : family_(family), budget_(budget) {}
    ~RowTable();
    RowTable(const RowTable&) = delete;
    RowTable& operator=(const RowTable&) = delete;

    [[nodiscard]] const Family& family() const { return family_; }
    /// Null when there is none.
    [[nodiscard]] Row* find(std::string_view key) {
        const auto at = rows_.find(key);
        return at == rows_.end() ? nullptr : &at->second;
    }
    /// Only in the span family. Null when there is none.
    [[nodiscard]] Row* find_by_id(uint64_t id);
    /// For a new row with that key.
    [[nodiscard]] bool has_room(std::string_view key) const;
    /// For rows that others are counted in once there is no room: a tenth more.
    [[nodiscard]] bool has_room_for_overflow() const;
    /// The same by the labels themselves, which spares making the key: only rows that `keep_known` was called for lately.
    [[nodiscard]] Row* find_known(std::span<const std::string_view> labels);
    /// `key` is that of a row.
    void keep_known(std::span<const std::string_view> labels, std::string_view key);
    /// The row of the key, made when it is missing.
    Row& at(std::string_view key);
    /// Where a span of that slot is counted: the row itself for slot 0, or when too many slots wait to be written.
    [[nodiscard]] Counts& counts_of(Row& row, uint32_t late_slot);
    /// The slots from `first` to `last`, both included, were written.
    void remove_late(Row& row, uint32_t first, uint32_t last);
    /// Rows that did not change since; they begin again at 0 when they come back.
    void forget_before(int64_t time_ms);
    /// Whether type and help are to be told again: once an hour. True only once.
    [[nodiscard]] bool takes_description(int64_t time_ms);
    /// The service whose share a row takes: of an edge, the instrumented side.
    [[nodiscard]] std::string_view owner_of(std::string_view key) const;
    /// The first label values in a key. Those of an edge are client, server, connection_type and virtual_node.
    [[nodiscard]] static std::array<std::string_view, 4> leading_labels(std::string_view key);
    [[nodiscard]] Rows& rows() { return rows_; }
    [[nodiscard]] const Rows& rows() const { return rows_; }

  private:
    void supersede_unscoped(std::string_view key);

    const Family& family_;
    RowBudget& budget_;  // outlives this
    Rows rows_;
    std::unordered_map<uint64_t, Row*> by_id_;
    std::unordered_map<std::string, uint64_t, Hash, std::equal_to<>> owned_;  // rows of each service
    std::vector<Rows::value_type*> known_;  // by a hash of the labels; the latest of those that share a place
    int64_t described_ms_ = 0;
};

}  // namespace belfry::trend
