#pragma once

#include "codec/zstd_frames.h"
#include "store/trace/block_format.h"
#include "store/trace/span_table.h"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace belfry::store {

/// What is known of a block without reading it.
struct BlockSummary {
    uint64_t traces = 0;
    uint64_t spans = 0;
    int64_t begin_ns = INT64_MAX;         // the first start of all spans
    int64_t end_ns = INT64_MIN;           // the last end
    int64_t least_newest_ns = INT64_MAX;  // of the last starts of its traces
    int64_t newest_ns = INT64_MIN;
    int64_t least_duration_ns = INT64_MAX;
    int64_t greatest_duration_ns = INT64_MIN;
    uint64_t kinds = 0;  // a bit each
    uint64_t statuses = 0;
};

/// Makes blocks. One thread.
class SpanBlockWriter {
  public:
    explicit SpanBlockWriter(int level) : zstd_(level) {}

    /// A trace, or a part of a long one: `count` places of `Input::spans`.
    struct Piece {
        uint32_t trace = 0;
        uint32_t count = 0;
    };
    struct Input {
        const SpanTable& table;
        std::span<const uint64_t> text_hashes;
        std::span<const Piece> pieces;
        std::span<const uint32_t> spans;  // places in the table, ordered and each once
    };
    struct Output {
        std::string head;  // without its CRC
        std::string streams;
        BlockSummary summary;
    };
    /// Replaces `out`.
    void write(const Input& input, Output& out);

  private:
    /// New numbers for the rows of a table that a block has, in the order in which they are met.
    class Numbers {
      public:
        /// The number, and whether it is new.
        std::pair<uint32_t, bool> number(uint32_t row);
        [[nodiscard]] const std::vector<uint32_t>& rows() const { return rows_; }
        void clear();

      private:
        std::vector<uint32_t> numbers_;  // by row, plus one
        std::vector<uint32_t> rows_;
    };
    struct Column {
        uint32_t stream = 0;
        bool texts = false;
        bool shared = false;
    };

    std::vector<uint64_t>& stream(Stream name) { return streams_[static_cast<size_t>(name)]; }
    /// With a temporary, `push_back` has a bounds assertion, and g++ does not inline it.
    static void append(std::vector<uint64_t>& to, uint64_t value) { to.push_back(value); }
    void put(Stream name, int64_t value) { append(stream(name), static_cast<uint64_t>(value)); }
    void put_attributes(Stream shape_stream, AttributeRow row);
    void put_scope(uint32_t scope);
    void put_event(const SpanTable::Event& event, int64_t start_ns);
    void put_link(const SpanTable::Link& link);
    void put_span(const SpanTable::Span& span);
    void put_parents(const Input& input, std::span<const uint32_t> spans);
    void prefetch_rows(const Input& input, size_t from);
    void put_column(uint32_t column);

    void write_integers(uint32_t number, std::span<const uint64_t> values);
    void write_texts(uint32_t number, std::span<const uint64_t> texts, uint32_t column);
    void write_reals(uint32_t number, std::span<const uint64_t> values);
    void write_bytes(uint32_t number, std::string_view all);
    [[nodiscard]] BlockPart words(std::span<const uint64_t> values);
    [[nodiscard]] BlockPart bytes(std::string_view bytes);
    BlockStream& begin_stream(uint32_t number);

    codec::ZstdWriter zstd_;
    const Input* input_ = nullptr;
    Output* out_ = nullptr;
    BlockHead head_;
    std::array<std::vector<uint64_t>, static_cast<size_t>(Stream::attributes)> streams_;
    std::array<std::string, static_cast<size_t>(Stream::attributes)> byte_streams_;
    std::vector<std::vector<uint64_t>> attribute_streams_;
    std::vector<Column> columns_;  // by number
    Numbers column_numbers_;
    Numbers shape_numbers_;
    Numbers resource_numbers_;
    Numbers scope_numbers_;
    Numbers text_numbers_;  // of one stream
    std::vector<uint64_t> places_;
    std::vector<uint64_t> tokens_;
    std::vector<int64_t> longest_ns_;  // by the number of the resource
    std::string plane_;
    std::string texts_;
    std::vector<std::pair<uint64_t, uint32_t>> ids_;  // span id, place in the trace
    size_t spans_asked_ = 0;                          // these two: of the input
    size_t values_asked_ = 0;
};

}  // namespace belfry::store
