#include "trend/span_window.h"

namespace belfry::trend {

void SpanWindow::link(uint32_t number) {
    Place& place = this->place(number);
    place.next_of_id = std::exchange(lists_[slot(place.span.id)].of_id, number);
    place.next_of_caller = NONE;
    if (place.span.caller != 0) place.next_of_caller = std::exchange(lists_[slot(place.span.caller)].of_caller, number);
}

void SpanWindow::link_all(size_t lists) {
    lists_ = std::vector<Lists>(lists);
    for (uint32_t number = begin_; number != end_; ++number)
        link(number);
}

WaitingSpan& SpanWindow::push(const WaitingSpan& span) {
    if (end_ == NONE) {  // numbers begin anew
        end_ = begin_ % CHUNK_SPANS + static_cast<uint32_t>(size());
        begin_ %= CHUNK_SPANS;
        link_all(lists_.size());
    }
    if (size() == lists_.size()) link_all(std::max(LISTS_MIN, lists_.size() * 2));
    if (end_ % CHUNK_SPANS == 0) chunks_.emplace_back().reserve(size() >= CHUNK_SPANS ? CHUNK_SPANS : 0);
    const uint32_t number = end_++;
    chunks_.back().push_back({.span = span});
    link(number);
    return place(number).span;
}

void SpanWindow::pop() {
    if (size() > POP_AHEAD) prefetch(place(begin_ + POP_AHEAD).span);
    const Place& gone = place(begin_);
    // It is the oldest of its lists, so the last.
    const auto unlink = [&](uint32_t* link, uint32_t Place::*next) {
        while (*link != begin_)
            link = &(place(*link).*next);
        *link = NONE;
    };
    unlink(&lists_[slot(gone.span.id)].of_id, &Place::next_of_id);
    if (gone.span.caller != 0) unlink(&lists_[slot(gone.span.caller)].of_caller, &Place::next_of_caller);
    if (++begin_ % CHUNK_SPANS == 0) chunks_.erase(chunks_.begin());
    if (lists_.size() > LISTS_MIN && size() < lists_.size() / 8) link_all(lists_.size() / 2);
}

}  // namespace belfry::trend
