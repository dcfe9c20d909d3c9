#pragma once

#include "base/prefetch.h"
#include "model/span.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::trend {

/// A service or something that sends no spans.
struct Node {
    std::string name;
    uint32_t uses = 0;
    std::string name_space;
    std::string environment;
    std::string key;  // of all three names
};

/// What the service graph needs of a span while spans that belong to it may still come. waiting_state.cpp stores every field.
struct WaitingSpan {
    uint64_t id = 0;      // hash of trace and span, odd
    uint64_t caller = 0;  // the same of the span that called it; 0: nobody did
    int64_t time_ms = 0;  // when it was logged
    int64_t duration_ns = 0;
    Node* service = nullptr;
    Node* peer = nullptr;    // who is at the other end, as the span says; null: it does not say
    uint64_t row_id = 0;     // of its span row; of a wrapper, that of the request inside it
    uint32_t late_slot = 0;  // see late_spans.h
    model::SpanKind kind = model::SpanKind::unspecified;
    bool failed : 1 = false;
    bool database : 1 = false;       // a call that was counted when it came
    bool eponymous : 1 = false;      // such a call with the service name of its database
    bool has_caller : 1 = false;     // who called it is known
    bool answered : 1 = false;       // a call whose other end is known
    bool indirect : 1 = false;       // that call was counted for a child that is no server
    bool linked : 1 = false;         // a consumer whose links have entries of their own
    bool link : 1 = false;           // such an entry
    bool beside_parent : 1 = false;  // such an entry of a consumer that also has a parent
    bool delegated : 1 = false;      // its edge is counted for a parent or child in the same service
    bool covered : 1 = false;        // a call that only carries out the database call or message above it
    bool counted : 1 = false;        // a database call that an edge has counted
    bool wrapper : 1 = false;        // a server or consumer span with a child of the same kind and service
    bool inner_failed : 1 = false;   // such a child failed
    bool above_server : 1 = false;   // an internal span with a server span of its service below it
    bool above_failed : 1 = false;   // such a server span failed
    bool error_part : 1 = false;     // not a span, but a separate report that the span `caller` failed
};

/// How many spans all windows have together.
struct WindowBudget {
    uint64_t used = 0;
    uint64_t max = 0;
};

/// Spans in the order in which they came, found by their id and by that of their caller. Its memory follows the number of
/// spans in it, and nothing is allocated for one span.
class SpanWindow {
  public:
    /// `first`: the number of the first span. Numbers begin anew when there are no more.
    explicit SpanWindow(uint32_t first = 0) : begin_(first / CHUNK_SPANS * CHUNK_SPANS), end_(begin_) {}

    [[nodiscard]] bool empty() const { return begin_ == end_; }
    [[nodiscard]] uint64_t size() const { return end_ - begin_; }
    [[nodiscard]] WaitingSpan& oldest() { return place(begin_).span; }

    /// Oldest first.
    template <typename Visit>
    void for_each(const Visit& visit) const {
        for (uint32_t number = begin_; number != end_; ++number)
            visit(chunks_[number / CHUNK_SPANS - begin_ / CHUNK_SPANS][number % CHUNK_SPANS].span);
    }

    /// Asks for the memory that `push` and a search for those that belong to the span begin with: it is larger than the cache.
    void prefetch(const WaitingSpan& span) const {
        if (lists_.empty()) return;
        prefetch_line(&lists_[slot(span.id)]);
        prefetch_line(&lists_[slot(span.caller)]);
    }
    /// The same for what a search looks at next, once that memory is there.
    void prefetch_places(const WaitingSpan& span) {
        if (lists_.empty()) return;
        for (const uint32_t at : {lists_[slot(span.id)].of_caller, lists_[slot(span.caller)].of_id})
            if (at != NONE) {
                prefetch_line(&place(at));
                prefetch_line(&place(at).next_of_caller);
            }
    }
    /// Valid until the next `push`.
    WaitingSpan& push(const WaitingSpan& span);
    void pop();

    /// Calls `visit(span)` for each span of that id, newest first, until it returns true.
    template <typename Visit>
    void each_with_id(uint64_t id, const Visit& visit) {
        each(lists_[slot(id)].of_id, &Place::next_of_id, id, &WaitingSpan::id, visit);
    }
    /// The same for those that it called.
    template <typename Visit>
    void each_called_by(uint64_t id, const Visit& visit) {
        each(lists_[slot(id)].of_caller, &Place::next_of_caller, id, &WaitingSpan::caller, visit);
    }

  private:
    static constexpr uint32_t NONE = UINT32_MAX;
    static constexpr size_t LISTS_MIN = 256;
    static constexpr uint32_t CHUNK_SPANS = 1'024;
    static constexpr uint32_t POP_AHEAD = 16;
    struct Place {
        WaitingSpan span;
        uint32_t next_of_id = NONE;
        uint32_t next_of_caller = NONE;
    };
    using Chunk = std::vector<Place>;  // up to CHUNK_SPANS; the first grows gradually, as most tenants send few spans
    /// The newest of the spans whose id has this slot, and of those whose caller has it.
    struct Lists {
        uint32_t of_id = NONE;
        uint32_t of_caller = NONE;
    };

    /// Spans have numbers from `begin_` to `end_`.
    [[nodiscard]] Place& place(uint32_t number) {
        return chunks_[number / CHUNK_SPANS - begin_ / CHUNK_SPANS][number % CHUNK_SPANS];
    }
    /// The lowest bit of an id is always set.
    [[nodiscard]] size_t slot(uint64_t id) const { return id >> 1 & (lists_.size() - 1); }
    template <typename Visit>
    void each(uint32_t at, uint32_t Place::*next, uint64_t id, uint64_t WaitingSpan::*field, const Visit& visit) {
        for (; at != NONE; at = place(at).*next)
            if (place(at).span.*field == id && visit(place(at).span)) return;
    }
    void link(uint32_t number);
    void link_all(size_t lists);

    std::vector<Chunk> chunks_;
    std::vector<Lists> lists_;  // a power of two
    uint32_t begin_;
    uint32_t end_;
};

}  // namespace belfry::trend
