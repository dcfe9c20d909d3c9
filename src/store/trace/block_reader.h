#pragma once

#include "store/trace/attribute_walk.h"
#include "store/trace/block_format.h"
#include "store/trace/column_memory.h"
#include "store/trace/span_table.h"

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::store {

/// Reads the streams of a block that are asked for. One thread; errors are `damaged`.
class SpanBlockReader {
  public:
    /// A block that claims to be larger when it is decoded is damaged.
    static constexpr uint64_t DECODED_BYTES_MAX = 4ULL << 30;
    /// A byte a row: 1 for those that are meant.
    using Marks = std::vector<uint8_t>;

    SpanBlockReader() = default;
    SpanBlockReader(BlockHead head, std::string_view streams, uint64_t bytes_max = DECODED_BYTES_MAX) {
        begin(std::move(head), streams, bytes_max);
    }
    /// Another block; what was read before is no longer valid. `streams` outlives the reading.
    void begin(BlockHead head, std::string_view streams, uint64_t bytes_max = DECODED_BYTES_MAX);

    /// Until the next `begin`, `charge` is called before the columns grow by that many bytes. Its error ends the read.
    using ChargeGrowth = std::function<Status(uint64_t bytes)>;
    void charge_growth_to(ChargeGrowth charge) { charge_growth_ = std::move(charge); }

    /// Of the columns, which is most of it.
    [[nodiscard]] size_t memory_bytes() const { return memory_.bytes(); }

    /// False: no trace meets the conditions, by the filter alone.
    [[nodiscard]] static bool may_meet(std::string_view filter, const std::vector<model::SpanCondition>& conditions);

    /// For each trace of the block: may it meet the scan? Reads only what the conditions are about.
    [[nodiscard]] Result<Marks> candidates(const model::TraceScan& scan);
    /// For each trace of the block: has it this id?
    [[nodiscard]] Result<Marks> traces_with(const model::TraceId& id);
    /// The traces that are wanted, all without `wanted`, with what is needed of them. The table's texts are valid until `begin`.
    [[nodiscard]] Status load(SpanTable& out, const model::SpanNeeds& needs = {}, const Marks* wanted = nullptr);

    /// Single spans that may meet all conditions, without events and links, of many traces at once; those of a trace stand
    /// together. Traces for which `is_left_out` is true are not given.
    using IsLeftOut = std::function<bool(const model::TraceId& id)>;
    using VisitSpans = std::function<Result<bool>(const model::SpanBatch& spans)>;
    /// False: `visit` wants no more.
    [[nodiscard]] Result<bool> visit_spans(const model::TraceScan& scan,
                                           const IsLeftOut& is_left_out,
                                           const VisitSpans& visit);

  private:
    using Words = std::span<const uint64_t>;
    enum class Form : uint8_t { integers, texts, reals };
    struct Column {
        Owner owner = Owner::span;
        model::ValueKind kind = model::ValueKind::none;
        uint64_t key = 0;
        uint32_t stream = 0;
    };
    /// What stands beside the attributes of spans; a row each.
    struct SpanColumns {
        std::string_view trace_ids;  // by trace
        Words traces;
        Words starts;
        Words durations;
        Words names;
        Words kinds;
        Words statuses;
        Words status_messages;
        Words trace_states;
        Words flags;
        Words scopes;
        Words dropped_attributes;
        Words dropped_events;
        Words dropped_links;
        std::string_view ids;                      // empty when ids are not needed
        std::span<const model::SpanId> parents{};  // the same
        Words events;                              // where those of a span begin, and at last where all end
        Words links;                               // the same
    };
    /// A part of the rows.
    struct Range {
        size_t begin = 0;
        size_t end = 0;
    };

    [[nodiscard]] Error damaged(std::string_view what) const;
    [[nodiscard]] Status take(uint64_t count, uint64_t each);
    [[nodiscard]] Result<std::string_view> part_bytes(const BlockPart& part) const;
    [[nodiscard]] Result<std::span<uint64_t>> words(const BlockPart& part);
    [[nodiscard]] Result<std::string_view> bytes(const BlockPart& part);
    /// `count` values; decoded once.
    [[nodiscard]] Result<Words> read(uint32_t number, uint64_t count, Form form = Form::integers);
    [[nodiscard]] Result<Words> read(Stream stream, uint64_t count, Form form = Form::integers) {
        return read(static_cast<uint32_t>(stream), count, form);
    }
    [[nodiscard]] Result<Words> read_texts(const BlockStream& stream);
    [[nodiscard]] Result<Words> read_reals(const BlockStream& stream);
    [[nodiscard]] Result<std::string_view> read_bytes(Stream stream, uint64_t count);
    /// The same, with values below `limit`.
    [[nodiscard]] Result<Words> read_places(Stream stream, uint64_t count, uint64_t limit);

    [[nodiscard]] Status read_columns();
    [[nodiscard]] uint64_t rows_of(Owner owner) const;
    [[nodiscard]] Result<Words> shapes_of(Owner owner);
    /// Values in each stream of the owner.
    [[nodiscard]] Result<std::map<uint32_t, uint64_t>> value_counts(Owner owner);
    [[nodiscard]] Result<Words> read_values(const Column& column, uint64_t count);
    /// Those whose attributes are needed.
    [[nodiscard]] Marks needed_columns(const model::SpanNeeds& needs) const;
    [[nodiscard]] Result<AttributeWalk> walk_of(Owner owner, const Marks& columns);
    /// Span -> trace.
    [[nodiscard]] Result<Words> traces_of_spans();
    [[nodiscard]] Result<Words> starts();

    // block_search.cpp
    [[nodiscard]] static bool is_limited(const model::TraceScan& scan) {
        return scan.from_ns != INT64_MIN || scan.to_ns != INT64_MAX;
    }
    [[nodiscard]] Status mark_range(const model::TraceScan& scan, Marks& spans);
    [[nodiscard]] Status mark(const model::SpanCondition& condition, Marks& spans);
    [[nodiscard]] Status mark_attribute(Owner owner, const model::SpanCondition& condition, Marks& spans);
    [[nodiscard]] Status mark_owner(Owner owner, const Marks& rows, Marks& spans);

    // block_rows.cpp
    [[nodiscard]] Result<SpanColumns> span_columns(const model::SpanNeeds& needs);
    [[nodiscard]] Result<std::span<const model::SpanId>> parents(Words traces, std::string_view ids);
    [[nodiscard]] Result<Words> begins_of(Stream counts, uint64_t all);
    [[nodiscard]] Status load_scopes(const Marks& columns, SpanTable& out);
    [[nodiscard]] Status load_events(const Marks& columns,
                                     const std::vector<Range>& ranges,
                                     Words begins,
                                     SpanTable& out);
    [[nodiscard]] Status load_links(const Marks& columns,
                                    const std::vector<Range>& ranges,
                                    Words begins,
                                    SpanTable& out);
    void load_spans(const SpanColumns& columns, Range range, SpanTable& out);

    // block_spans.cpp
    [[nodiscard]] Result<Marks> matching_spans(const model::TraceScan& scan, const IsLeftOut& is_left_out);
    [[nodiscard]] Status begin_batch(const Marks& columns);
    void add_attributes(AttributeWalk& walk, size_t row, model::Rows& out);
    void read_span(const SpanColumns& columns, size_t row, AttributeWalk& attributes, model::Span& s);

    BlockHead head_;
    std::string_view streams_;
    uint64_t bytes_left_ = 0;
    ColumnMemory memory_;
    ChargeGrowth charge_growth_;
    std::map<uint32_t, Words> read_;
    std::vector<std::string_view> texts_;
    std::vector<Column> columns_;
    std::vector<std::vector<uint32_t>> shapes_;  // columns; 0 is the empty one
    Words traces_of_spans_;
    Words starts_;
    model::SpanBatch batch_;
};

}  // namespace belfry::store
