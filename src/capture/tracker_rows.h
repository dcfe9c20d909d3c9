#pragma once

#include "capture/redactor.h"
#include "capture/tracker.h"
#include "capture/tracker_connection.h"

#include <deque>
#include <optional>
#include <vector>

namespace belfry::capture {

/// Completes the exchanges of all parsers to rows. This is the one place where captured text is made valid UTF-8 and
/// is redacted.
class ExchangeWriter final : public ExchangeSink {
  public:
    /// All arguments but `config` outlive the writer.
    ExchangeWriter(const CaptureConfig& config,
                   table::RowSink& sink,
                   const TrackerCallbacks& callbacks,
                   TrackerStats& stats);

    /// Names the origin of the exchanges that follow.
    void select(const Connection& connection, const Connection::Layer& layer) {
        connection_ = &connection;
        layer_ = &layer;
    }
    void emit(const Exchange& exchange) override;
    void count_discarded() override { ++stats_.discarded_exchanges; }
    void resolved(const Endpoint& address, std::string_view name) override;
    [[nodiscard]] bool dropped_events_since(int64_t time_ns) override {
        return callbacks_.last_drop_ns && callbacks_.last_drop_ns() >= time_ns;
    }

  private:
    /// Which of the common columns a table has, and what is remembered of its rows.
    struct Layout {
        bool local = false;
        bool encrypted = false;
        bool latency = false;
        std::vector<std::string> last_clean;  // by column: the latest short text that needed no change
    };

    void begin_row(const Layout& layout, int64_t time_ns);
    [[nodiscard]] Redactor::Extent extent_of(const table::Relation& relation, size_t column) const;
    /// Whether the cell of the current row was left as it is.
    bool clean_cell(Layout& layout, const table::Relation& relation, size_t column);
    /// Valid until the next row begins.
    [[nodiscard]] std::string_view clean(std::string_view text, Redactor::Extent extent = Redactor::Extent::whole);
    [[nodiscard]] std::string_view clean_label(std::string_view text);

    table::RowSink& sink_;
    const TrackerCallbacks& callbacks_;
    TrackerStats& stats_;
    const size_t body_bytes_max_;
    std::optional<Redactor> redactor_;
    std::vector<Layout> layouts_;  // by TableId
    std::string last_clean_label_;
    const Connection* connection_ = nullptr;
    const Connection::Layer* layer_ = nullptr;
    std::vector<table::Cell> row_;
    std::deque<std::string> texts_;  // that `row_` refers to
};

}  // namespace belfry::capture
