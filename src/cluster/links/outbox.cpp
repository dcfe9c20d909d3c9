#include "cluster/links/outbox.h"

namespace belfry::cluster {

void Outbox::add(PieceKind kind, uint32_t id, std::string message) {
    bytes_ += message.size();
    Waiting waiting{.kind = kind, .id = id, .message = std::move(message)};
    if (kind == PieceKind::message)
        channels_[id].push_back(std::move(waiting));
    else if (kind == PieceKind::call || kind == PieceKind::answer)
        others_.push_back(std::move(waiting));
    else
        urgent_.push_back(std::move(waiting));
}

void Outbox::put_next(Waiting& waiting, std::string& out, bool* done) {
    const std::string_view piece = std::string_view(waiting.message).substr(waiting.sent, PIECE_BYTES_MAX);
    waiting.sent += piece.size();
    *done = waiting.sent == waiting.message.size();
    out.reserve(out.size() + PIECE_HEADER_BYTES + piece.size());
    put_piece(out, {.kind = waiting.kind, .last = *done, .id = waiting.id}, piece);
    if (*done) bytes_ -= waiting.message.size();
}

bool Outbox::next_of_channels(std::string& out) {
    // the channel behind the last one that had its turn
    auto at = channels_.upper_bound(last_channel_);
    for (size_t i = 0; i < channels_.size(); ++i, ++at) {
        if (at == channels_.end()) at = channels_.begin();
        if (at->second.empty()) continue;
        last_channel_ = at->first;
        bool done = false;
        put_next(at->second.front(), out, &done);
        if (done) at->second.pop_front();
        return true;
    }
    return false;
}

bool Outbox::next_of_others(std::string& out) {
    if (others_.empty()) return false;
    Waiting first = std::move(others_.front());
    others_.pop_front();
    bool done = false;
    put_next(first, out, &done);
    if (!done) others_.push_back(std::move(first));
    return true;
}

bool Outbox::next(std::string& out) {
    if (!urgent_.empty()) {
        bool done = false;
        put_next(urgent_.front(), out, &done);
        if (done) urgent_.pop_front();
        return true;
    }
    channels_first_ = !channels_first_;
    if (channels_first_) return next_of_channels(out) || next_of_others(out);
    return next_of_others(out) || next_of_channels(out);
}

}  // namespace belfry::cluster
