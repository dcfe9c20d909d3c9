#pragma once

#include "base/bytes.h"
#include "trend/row_table.h"
#include "trend/span_metrics.h"
#include "trend/span_window.h"
#include "trend/state_format.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace belfry::trend {

/// Counts the calls between the services of one tenant. A span finds its caller, or those that it called, whichever came
/// first, as long as they are logged within the time that the owner sets by `settle`. Calls of databases and of users are
/// counted at once, for no other span will come; other calls that nobody has answered by then go to whom the span names.
/// Nested spans of one service are one call.
class ServiceGraph {
  public:
    /// `span_rows` gets the adjustments that turn spans into requests, and outlives this.
    ServiceGraph(RowBudget& rows, WindowBudget& spans, RowTable* span_rows = nullptr)
        : table_(edge_family(), rows), corrections_(correction_family(), rows), budget_(spans), span_rows_(span_rows) {}
    ~ServiceGraph() { budget_.used -= window_.size(); }
    ServiceGraph(const ServiceGraph&) = delete;
    ServiceGraph& operator=(const ServiceGraph&) = delete;

    /// Without `counting` the spans only wait for others: they were counted before. `skipped`: empty, or 1 for each span
    /// that is a retry or a partial report. Only their error status is used.
    void add(const model::SpanBatch& batch, int64_t time_ms, bool counting, std::span<const uint8_t> skipped = {});
    void add(const model::SpanBatch& batch,
             const ResolvedSpans& resolved,
             int64_t time_ms,
             bool counting,
             std::span<const uint8_t> skipped);
    /// Nobody waits any more for spans that were logged before `before_ms`.
    void settle(int64_t before_ms, int64_t time_ms, bool counting);

    /// The waiting spans, as in state_format.h. `load_waiting` returns false for malformed input.
    void save_waiting(std::string& out) const;
    [[nodiscard]] bool load_waiting(ByteReader& in, uint32_t version = STATE_VERSION);

    [[nodiscard]] bool waits() const { return !window_.empty(); }
    [[nodiscard]] RowTable& table() { return table_; }
    [[nodiscard]] const RowTable& table() const { return table_; }
    [[nodiscard]] RowTable& corrections() { return corrections_; }
    [[nodiscard]] const RowTable& corrections() const { return corrections_; }

  private:
    struct End {
        std::string_view name;
        ServiceScope scope = {};
    };
    [[nodiscard]] static End end_of(const Node* node) { return {node->name, {node->name_space, node->environment}}; }
    struct Call {
        End client;
        End server;
        std::string_view type;          // Tempo's connection_type
        std::string_view virtual_node;  // "client" or "server", when that sends no spans
        bool failed = false;
        std::optional<int64_t> client_ns = std::nullopt;
        std::optional<int64_t> server_ns = std::nullopt;
        uint32_t late_slot = 0;
    };
    void count(const Call& call);
    [[nodiscard]] WaitingSpan read(const model::SpanBatch& batch, const model::Span& span, const Node* service);
    /// A consumer may name the producer of each message by a link instead of as its parent.
    void read_links(const model::SpanBatch& batch, const model::Span& span, WaitingSpan& consumer);
    /// Whether a parent or child consumer in the same service has counted the links of this one. `parent_caller`: set to the
    /// caller of such a parent.
    [[nodiscard]] bool links_are_counted(WaitingSpan& consumer, uint64_t& parent_caller);
    /// Increments a cell of `corrections_`.
    void correct(const WaitingSpan& span, size_t cell);
    /// Null if the span has no row, or is not being counted.
    [[nodiscard]] RequestAdjustment* adjustment_of(const WaitingSpan& span);
    void add_request_errors(const WaitingSpan& span, int64_t errors);
    /// Makes `span`, and the spans that wrap it, stand for a request of another row. Their errors move along.
    void move_request(WaitingSpan& span, uint64_t row_id, int levels);
    /// Whether `part` is a report of `span`.
    bool add_error(WaitingSpan& span, WaitingSpan& part);
    /// These two take a parent and a child of one service: two server or two consumer spans, and two outgoing calls.
    void nest_answer(WaitingSpan& outer, const WaitingSpan& inner);
    void nest_call(WaitingSpan& outer, WaitingSpan& inner);
    /// Reports a server span below `parent` to the server span that encloses both, across internal spans such as middleware.
    void nest_across_internal(WaitingSpan& parent, bool failed, uint64_t row_id);
    void cover(WaitingSpan& call, int levels);
    void find_others(WaitingSpan& span);
    bool pair(WaitingSpan& caller, WaitingSpan& called);
    /// Those that were read go into the window.
    void let_wait();
    void settle_oldest();
    [[nodiscard]] Node* use(std::string_view name, ServiceScope scope = {});
    void release(Node* node);

    RowTable table_;
    RowTable corrections_;
    WindowBudget& budget_;  // outlives this
    RowTable* const span_rows_;
    SpanWindow window_;
    static constexpr size_t READ_AHEAD = 64;  // while the window's memory comes
    std::vector<WaitingSpan> read_;
    std::unordered_map<std::string, Node, RowTable::Hash, std::equal_to<>> nodes_;  // of spans in the window
    std::array<Node*, 128> recent_nodes_{};                                         // by `sampled_hash`
    uint64_t node_bytes_ = 0;                                                       // an estimate
    std::string key_;                                                               // keeps its memory
    int64_t time_ms_ = 0;                                                           // these two: of the call that runs
    bool counting_ = true;
};

}  // namespace belfry::trend
