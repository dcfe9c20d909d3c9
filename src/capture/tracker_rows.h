#pragma once

#include "capture/detail_policy.h"
#include "capture/metadata_columns.h"
#include "capture/redactor.h"
#include "capture/tracker.h"
#include "capture/tracker_connection.h"

#include <deque>
#include <optional>
#include <vector>

namespace belfry::capture {

/// Completes the exchanges of all parsers to rows. This is the one place where captured text is made valid UTF-8, and
/// is either reduced to metadata or redacted.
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
        policy_.select(connection.upid, now_ns_);
    }
    [[nodiscard]] const bool& wants_values() const { return policy_.wants_values(); }
    void emit(const Exchange& exchange) override;
    /// Writes the rows that need not wait for their client any longer.
    void write_deferred(int64_t now_ns) {
        while (!deferred_.empty() && is_due(deferred_.front(), now_ns))
            write_oldest_deferred();
    }
    void count_discarded() override { ++stats_.discarded_exchanges; }
    void warn_of_loss() override { note_loss(layer_->conversation.protocol(), now_ns_); }
    void note_loss(Protocol protocol, int64_t time_ns);
    /// The time of the event that is parsed next, or of the timeout.
    void set_time(int64_t now_ns) { now_ns_ = now_ns; }
    void resolved(const Endpoint& address, std::string_view name) override;
    [[nodiscard]] bool dropped_events_since(int64_t time_ns) override {
        return callbacks_.last_drop_ns && callbacks_.last_drop_ns() >= time_ns;
    }
    [[nodiscard]] bool server_read_since(int64_t time_ns) override;

  private:
    /// A string column that a parser fills.
    struct TextColumn {
        size_t index = 0;
        bool has_size = false;  // the next column is the size of the whole body
        bool is_payload = false;
        bool is_headers = false;
        MetadataReducer reducer = nullptr;
        std::string metadata;    // of the current row
        std::string last_clean;  // the latest short text that needed no change
    };

    /// Which of the common columns a table has, and what is remembered of its rows.
    struct Layout {
        bool local = false;
        bool encrypted = false;
        bool latency = false;
        bool remote_upid = false;
        bool has_payloads = false;
        size_t column_count = 0;
        size_t first_own = 0;  // the first column that the parser fills
        std::vector<TextColumn> texts;
    };

    /// A server's row that may have overtaken its client's first event.
    struct DeferredRow {
        std::shared_ptr<const SocketEnd> end;
        bool is_plaintext = false;
        ExchangeSide side;
        Exchange exchange;
        std::vector<table::Cell> cells;
        std::vector<char> text;  // that the two above refer to
    };

    [[nodiscard]] bool is_plaintext() const { return layer_ != &connection_->wire; }
    [[nodiscard]] ExchangeSide side_of(const Exchange& exchange) const;
    [[nodiscard]] bool may_precede_client(const Exchange& exchange) const;
    void defer(const ExchangeSide& side, const Exchange& exchange);
    [[nodiscard]] bool is_due(const DeferredRow& row, int64_t now_ns) const;
    void write_oldest_deferred();
    void write(std::span<const table::Cell> row, const ExchangeSide& side, const Exchange& exchange);
    /// Returns the parser's part of the row.
    std::span<table::Cell> fill_row(const Layout& layout, const Exchange& exchange, const ExchangeSide& side);
    /// Reduces the current row and its labels to the allowlist, except for payload columns that were requested.
    void reduce_to_metadata(Layout& layout, const Exchange& parsed, Exchange& stored);
    void redact_row(Layout& layout, Exchange& stored);
    /// Examines only the headers that were not found to be free of secrets before. False if that is not conclusive.
    [[nodiscard]] bool has_clean_headers(std::string_view json);
    /// Whether the cell of the current row was left as it is.
    bool clean_cell(TextColumn& column, std::string_view& text);
    /// The same. The rows of `http2_messages` follow that of their request, and reuse its results.
    bool clean_http2_cell(table::TableId table, TextColumn& column, std::string_view& text);
    /// Valid until the next row begins.
    [[nodiscard]] std::string_view clean(std::string_view text, Redactor::Extent extent = Redactor::Extent::whole);
    [[nodiscard]] std::string_view clean_label(std::string_view text);

    table::RowSink& sink_;
    const TrackerCallbacks& callbacks_;
    int64_t now_ns_ = 0;
    TrackerStats& stats_;
    const size_t body_bytes_max_;
    std::optional<Redactor> redactor_;
    DetailPolicy policy_;
    const std::function<std::string(std::string_view)> subject_pattern_;
    // Of the last request. Its rows of `http2_messages` follow it.
    bool is_ignored_ = false;
    bool is_requested_ = false;
    std::array<uint64_t, 1024> clean_headers_{};  // hashes, each at its value modulo the size
    std::vector<uint64_t> new_header_hashes_;
    std::string new_headers_;
    std::vector<Layout> layouts_;  // by TableId
    std::string last_clean_label_;
    const Connection* connection_ = nullptr;
    const Connection::Layer* layer_ = nullptr;
    std::vector<table::Cell> row_;
    std::deque<std::string> texts_;                                           // that `row_` refers to
    std::vector<std::pair<std::string_view, std::string_view>> http2_cells_;  // before and after cleaning
    std::deque<DeferredRow> deferred_;
    size_t deferred_bytes_ = 0;
};

}  // namespace belfry::capture
