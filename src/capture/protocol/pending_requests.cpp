#include "capture/protocol/pending_requests.h"

#include <algorithm>
#include <utility>

namespace belfry::capture {
namespace {

/// Counts the text's size, not its capacity, which moves within the queue can change.
size_t request_bytes(const PendingRequest& request) {
    return sizeof(PendingRequest) + request.text.size();
}

}  // namespace

void PendingRequests::advance(int64_t now_ns) {
    const int64_t elapsed_ns = now_ns - std::exchange(now_ns_, now_ns);
    if (statement_count_ > 1 && elapsed_ns > 0) queue_ns_ += elapsed_ns - elapsed_ns / statement_count_;
}

void PendingRequests::on_removed(PendingRequest& request) {
    bytes_ -= request_bytes(request);
    if (is_statement_ == nullptr || !is_statement_(request.code)) return;
    --statement_count_;
    request.queue_ns += queue_ns_;
}

bool PendingRequests::push(PendingRequest request) {
    if (memory_bytes() + request_bytes(request) > PENDING_BYTES_MAX) return false;
    // A single request is usually answered at once; only a backlog is worth the copy.
    if (!empty()) request.text.shrink_to_fit();
    bytes_ += request_bytes(request);
    if (is_statement_ != nullptr && is_statement_(request.code)) {
        ++statement_count_;
        request.queue_ns -= queue_ns_;
    }
    requests_.push_back(std::move(request));
    return true;
}

PendingRequest PendingRequests::pop() {
    PendingRequest request = std::move(requests_.front());
    requests_.pop_front();
    on_removed(request);
    return request;
}

void PendingRequests::insert(PendingRequest request, ExchangeSink& sink) {
    if (take(request.id)) sink.count_discarded();
    while (requests_.size() >= MULTIPLEXED_REQUESTS_MAX ||
           (!empty() && memory_bytes() + request_bytes(request) > PENDING_BYTES_MAX)) {
        pop();
        sink.count_lost();
    }
    if (!push(std::move(request))) sink.count_lost();
}

const PendingRequest* PendingRequests::find(uint64_t id) const {
    const auto found = std::ranges::find(requests_, id, &PendingRequest::id);
    return found == requests_.end() ? nullptr : &*found;
}

std::optional<PendingRequest> PendingRequests::take(uint64_t id) {
    const auto found = std::ranges::find(requests_, id, &PendingRequest::id);
    if (found == requests_.end()) return std::nullopt;
    PendingRequest request = std::move(*found);
    requests_.erase(found);
    on_removed(request);
    return request;
}

size_t PendingRequests::text_limit(size_t limit) const {
    return bytes_ > PENDING_BACKLOG_BYTES ? std::min(limit, BACKLOG_TEXT_BYTES_MAX) : limit;
}

std::optional<PendingRequest> PendingRequests::pop_unanswered(std::span<const std::string_view> exempt,
                                                              ExchangeSink& sink) {
    while (!empty()) {
        PendingRequest request = pop();
        const bool counts = !request.operation.empty() && std::ranges::count(exempt, request.operation) == 0;
        if (counts && !sink.dropped_events_since(request.start_ns)) return request;
        sink.count_discarded();
    }
    return std::nullopt;
}

void PendingRequests::discard_all(ExchangeSink& sink) {
    for (; !empty(); pop())
        sink.count_discarded();
}

}  // namespace belfry::capture
