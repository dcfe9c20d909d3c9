#pragma once

#include "trend/peer.h"
#include "trend/row_table.h"
#include "trend/span_window.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

namespace belfry::trend {

/// Counts the calls between the services of one tenant. A span finds its caller, or those that it called, whichever came
/// first, as long as they are logged within the time that the owner sets by `settle`. Calls of databases and of users are
/// counted at once, for no other span will come; other calls that nobody has answered by then go to whom the span names.
class ServiceGraph {
  public:
    ServiceGraph(RowBudget& rows, WindowBudget& spans) : table_(edge_family(), rows), budget_(spans) {}
    ~ServiceGraph() { budget_.used -= window_.size(); }
    ServiceGraph(const ServiceGraph&) = delete;
    ServiceGraph& operator=(const ServiceGraph&) = delete;

    /// Without `counting` the spans only wait for others: they were counted before. `skipped`: empty, or 1 for each span
    /// to ignore.
    void add(const model::SpanBatch& batch, int64_t time_ms, bool counting, std::span<const uint8_t> skipped = {});
    /// Nobody waits any more for spans that were logged before `before_ms`.
    void settle(int64_t before_ms, int64_t time_ms, bool counting);

    [[nodiscard]] bool waits() const { return !window_.empty(); }
    [[nodiscard]] RowTable& table() { return table_; }
    [[nodiscard]] const RowTable& table() const { return table_; }

  private:
    struct Call {
        std::string_view client;
        std::string_view server;
        std::string_view type;          // Tempo's connection_type
        std::string_view virtual_node;  // "client" or "server", when that sends no spans
        bool failed = false;
        std::optional<int64_t> client_ns;
        std::optional<int64_t> server_ns;
        uint32_t late_slot = 0;
    };
    void count(const Call& call);
    [[nodiscard]] WaitingSpan read(const model::SpanBatch& batch, const model::Span& span, std::string_view service);
    /// A consumer may name the producer of each message by a link instead of as its parent.
    void read_links(const model::SpanBatch& batch, const model::Span& span, WaitingSpan& consumer);
    void find_others(WaitingSpan& span);
    bool pair(WaitingSpan& caller, WaitingSpan& called);
    /// Those that were read go into the window.
    void let_wait();
    void settle_oldest();
    [[nodiscard]] Node* use(std::string_view name);
    void release(Node* node);

    RowTable table_;
    WindowBudget& budget_;  // outlives this
    SpanWindow window_;
    static constexpr size_t READ_AHEAD = 64;  // while the window's memory comes
    std::vector<WaitingSpan> read_;
    std::unordered_map<std::string, Node, RowTable::Hash, std::equal_to<>> nodes_;  // of spans in the window
    std::string key_;                                                               // keeps its memory
    int64_t time_ms_ = 0;                                                           // these two: of the call that runs
    bool counting_ = true;
};

}  // namespace belfry::trend
