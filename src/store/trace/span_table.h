#pragma once

#include "base/growing_array.h"
#include "model/span.h"
#include "model/span_condition.h"

#include <bit>
#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

namespace belfry::store {

/// What attributes belong to. The numbers stand in files.
enum class Owner : uint8_t { resource, scope, span, event, link };
inline constexpr size_t OWNER_COUNT = 5;

/// The attribute of a resource that names the service.
inline constexpr std::string_view SERVICE_NAME = "service.name";

/// Where attributes of a scope stand.
[[nodiscard]] std::span<const Owner> owners_of(model::AttributeScope scope);

/// Attributes of one key and kind.
struct AttributeColumn {
    Owner owner = Owner::span;
    model::ValueKind kind = model::ValueKind::none;
    uint32_t key = 0;  // a text
};

/// Texts, integers, reals and booleans are words of 64 bits; texts by their number.
[[nodiscard]] constexpr bool is_text(model::ValueKind kind) {
    return kind == model::ValueKind::text || kind == model::ValueKind::bytes || kind == model::ValueKind::array ||
           kind == model::ValueKind::map;
}

/// Makes a new value what such a word stands for.
inline void set_value(model::AttributeValue& out,
                      model::ValueKind kind,
                      uint64_t word,
                      std::span<const std::string_view> texts) {
    out.kind = kind;
    switch (kind) {
        case model::ValueKind::none: break;
        case model::ValueKind::boolean: out.boolean = word != 0; break;
        case model::ValueKind::integer: out.integer = static_cast<int64_t>(word); break;
        case model::ValueKind::real: out.real = std::bit_cast<double>(word); break;
        default: out.text = texts[word];
    }
}
[[nodiscard]] inline model::AttributeValue value_of(model::ValueKind kind,
                                                    uint64_t word,
                                                    std::span<const std::string_view> texts) {
    model::AttributeValue out;
    set_value(out, kind, word, texts);
    return out;
}

/// Attributes in the order in which they came: the columns are those of the shape, the values stand in a row.
struct AttributeRow {
    uint32_t shape = 0;
    uint32_t values = 0;  // where they begin
};

/// Spans whose texts are numbers: what the head holds and what a block of a file becomes when it is read. Lists of the same
/// columns in the same order share a shape, so an attribute takes 8 bytes.
struct SpanTable {
    struct Shape {
        uint32_t begin = 0;  // in shape_columns
        uint32_t count = 0;
    };
    struct Resource {
        AttributeRow attributes;
        uint32_t schema_url = 0;
    };
    struct Scope {
        uint32_t resource = 0;
        uint32_t name = 0;
        uint32_t version = 0;
        uint32_t schema_url = 0;
        AttributeRow attributes;
    };
    struct Event {
        int64_t time_ns = 0;
        uint32_t name = 0;
        uint32_t dropped_attributes = 0;
        AttributeRow attributes;
    };
    struct Link {
        model::TraceId trace_id{};
        model::SpanId span_id{};
        uint32_t trace_state = 0;
        uint32_t flags = 0;
        uint32_t dropped_attributes = 0;
        AttributeRow attributes;
    };
    struct Span {
        model::SpanId span_id{};
        model::SpanId parent_id{};
        int64_t start_ns = 0;
        int64_t end_ns = 0;
        uint32_t next = 0;  // the next span of the trace, NONE at its end
        uint32_t scope = 0;
        uint32_t name = 0;
        uint32_t status_message = 0;
        uint32_t trace_state = 0;
        uint32_t flags = 0;
        AttributeRow attributes;
        model::Rows events;
        model::Rows links;
        uint32_t dropped_attributes = 0;
        uint32_t dropped_events = 0;
        uint32_t dropped_links = 0;
        model::SpanKind kind = model::SpanKind::unspecified;
        model::SpanStatus status = model::SpanStatus::unset;
    };
    struct Trace {
        model::TraceId id{};
        uint32_t first = 0;
        uint32_t last = 0;
        uint32_t spans = 0;
        bool joined = false;    // older files or heads have spans of it, too
        int64_t begin_ns = 0;   // the first start
        int64_t newest_ns = 0;  // the last start
        int64_t end_ns = 0;     // the last end
    };
    static constexpr uint32_t NONE = UINT32_MAX;

    std::span<const std::string_view> texts;  // 0 is the empty one; they lie elsewhere
    std::vector<AttributeColumn> columns;
    std::vector<uint32_t> shape_columns;
    std::vector<Shape> shapes;  // 0 has no columns
    GrowingArray<uint64_t> values;
    std::vector<Resource> resources;
    std::vector<Scope> scopes;
    GrowingArray<Trace> traces;
    GrowingArray<Span> spans;
    GrowingArray<Event> events;
    GrowingArray<Link> links;

    void clear();
};

/// The text that names the service of a resource; 0: it says none.
[[nodiscard]] uint32_t service_of(const SpanTable& table, const SpanTable::Resource& resource);

/// True when two spans of the trace have one ID, so that reading it may merge them (span_merge.h).
[[nodiscard]] bool has_repeated_span_ids(const SpanTable& table, const SpanTable::Trace& trace);

/// The order in which the spans of a trace are stored: by start time, then by arrival. One thread.
class SpanOrder {
  public:
    struct Key {
        uint64_t span_id = 0;
        int64_t start_ns = 0;
        uint32_t place = 0;  // in the order of arrival
        model::SpanKind kind = model::SpanKind::unspecified;
    };
    std::vector<Key> keys;

    /// Orders `keys`, keeping only the first of those with one span ID and kind.
    void settle();
    /// Replaces `keys` by the spans of `trace`, in order and without exact duplicates. True when parts of one span
    /// remain: the trace must then be stored as `joined`, so that it is read through `TraceBuilder::finish`.
    [[nodiscard]] bool settle(const SpanTable& table, const SpanTable::Trace& trace);
};

/// Puts a trace together from the tables that have spans of it. One thread.
class TraceBuilder {
  public:
    /// For compaction. Queries get spans without `SPAN_SAMPLED_OUT`.
    void keep_sampling_flags() { keeps_sampling_flags_ = true; }
    void clear();
    /// What came first is added first. The texts of the table outlive `batch`. `columns`: a byte for each, 0 where its
    /// attributes are not needed; empty: all are.
    void add(const SpanTable& from, const SpanTable::Trace& trace, std::span<const uint8_t> columns = {});
    /// After the last table: merges the reports of each span (span_merge.h), and orders the spans.
    [[nodiscard]] const model::SpanBatch& finish();
    /// The same when all spans are of one block of a file, where they are in order and each once.
    [[nodiscard]] const model::SpanBatch& finish_ordered() const { return batch_; }

  private:
    [[nodiscard]] model::Rows add_attributes(const SpanTable& from, AttributeRow row);
    [[nodiscard]] uint32_t add_scope(const SpanTable& from, uint32_t scope);
    /// `order_` is sorted by span ID.
    void merge_repeated_ids();

    model::SpanBatch batch_;
    bool keeps_sampling_flags_ = false;
    std::span<const uint8_t> columns_;
    SpanOrder order_;
    std::vector<model::Span> ordered_;
    // where scopes and resources of the table that is being added stand in the batch; NONE elsewhere
    std::vector<uint32_t> scope_places_;
    std::vector<uint32_t> resource_places_;
};

struct SpanTimes {
    int64_t start_ns = 0;
    int64_t end_ns = 0;
};
/// Does the span overlap [from, to)? Up to INT64_MAX means everything.
[[nodiscard]] constexpr bool is_in(SpanTimes span, int64_t from_ns, int64_t to_ns) {
    return (span.start_ns < to_ns || to_ns == INT64_MAX) && std::max(span.start_ns, span.end_ns) >= from_ns;
}

/// 0 when it ends before it begins, INT64_MAX when there is no number for it; as model::duration_ns_of.
[[nodiscard]] constexpr int64_t duration_ns_of(SpanTimes span) {
    int64_t out = 0;
    if (__builtin_sub_overflow(span.end_ns, span.start_ns, &out)) return span.end_ns < span.start_ns ? 0 : INT64_MAX;
    return std::max<int64_t>(out, 0);
}

/// Some span of the trace overlaps the range, and for each condition there is one that meets it.
[[nodiscard]] bool meets(const model::SpanBatch& trace, const model::TraceScan& scan);
/// Both are numbers, booleans or texts. As in TraceQL, `<` and `>` compare a numeric string with a number.
[[nodiscard]] bool meets(const model::AttributeValue& value, const model::SpanCondition& condition);

}  // namespace belfry::store
