#pragma once

#include "store/trace/span_table.h"
#include "store/trace/text_table.h"
#include "store/trace/trace_places.h"

#include <cstdint>
#include <optional>
#include <unordered_map>
#include <utility>
#include <vector>

namespace belfry::store {

struct TraceIdHash {
    size_t operator()(const model::TraceId& id) const {
        return hash64({reinterpret_cast<const char*>(id.data()), id.size()});
    }
};

/// Spans of one tenant as they come in, grouped by trace. Not for several threads: whoever shares it has a lock.
class SpanRows {
  public:
    SpanRows() { table_.clear(); }

    void add(const model::SpanBatch& batch);
    /// As it is until the next `add`.
    [[nodiscard]] const SpanTable& table() const { return table_; }
    [[nodiscard]] const TextTable& texts() const { return texts_; }
    [[nodiscard]] std::optional<uint32_t> find(const model::TraceId& id) const;
    void set_joined(uint32_t trace) {
        if (!std::exchange(table_.traces[trace].joined, true)) joined_.push_back(trace);
    }
    [[nodiscard]] const std::vector<uint32_t>& joined() const { return joined_; }
    /// The duration of the longest span of each resource.
    [[nodiscard]] const std::vector<int64_t>& longest_ns() const { return longest_ns_; }
    [[nodiscard]] uint64_t memory_bytes() const;
    void clear();

  private:
    /// Lists that begin alike share the nodes of their beginning.
    struct Node {
        uint32_t column = 0;
        uint32_t parent = 0;
        uint32_t count = 0;                // columns up to here
        uint32_t shape = SpanTable::NONE;  // of a list that ends here
        uint32_t latest = 0;               // the node that came next the last time; mostly it does again
        uint32_t text = 0;  // the value that came here the last time, when it was a text; often it does again
        model::ValueKind kind = model::ValueKind::none;
        std::string_view key;  // these two: of the column
    };
    /// A text whose number is not known yet.
    struct Unknown {
        uint32_t node = 0;
        uint32_t value = 0;  // its place in the values
    };

    /// Its texts have their numbers after `find_texts`.
    [[nodiscard]] AttributeRow add_attributes(Owner owner, std::span<const model::Attribute> attributes);
    void find_texts();
    [[nodiscard]] uint32_t next_node(uint32_t node, Owner owner, const model::Attribute& attribute);
    [[nodiscard]] uint32_t shape_of(uint32_t node);
    [[nodiscard]] uint32_t add_resource(const model::SpanBatch& batch, const model::SpanResource& resource);
    [[nodiscard]] uint32_t add_scope(const model::SpanBatch& batch, const model::SpanScope& scope, uint32_t resource);
    [[nodiscard]] uint64_t hash_of(AttributeRow row) const;
    [[nodiscard]] bool equal(AttributeRow a, AttributeRow b) const;
    /// The place of its trace, which may be new and empty.
    [[nodiscard]] uint32_t trace_of(const model::Span& span);
    void add_span(const model::SpanBatch& batch, const model::Span& span, uint32_t scope);

    SpanTable table_;
    TextTable texts_;
    std::vector<Node> nodes_;                               // the first OWNER_COUNT have no columns
    std::unordered_map<uint64_t, uint32_t> node_after_;     // node and column -> node
    std::unordered_map<uint64_t, uint32_t> column_places_;  // key, kind, owner -> column
    std::unordered_multimap<uint64_t, uint32_t> resource_places_;
    std::unordered_multimap<uint64_t, uint32_t> scope_places_;
    TracePlaces trace_places_;
    std::vector<uint32_t> joined_;
    std::vector<int64_t> longest_ns_;
    uint32_t latest_trace_ = 0;  // of the span that was added last; mostly the next one is of it, too
    std::vector<TextTable::Lookup> lookups_;
    std::vector<Unknown> unknown_;  // one for each lookup
    std::vector<uint32_t> batch_resources_;
    std::vector<uint32_t> batch_scopes_;
};

}  // namespace belfry::store
