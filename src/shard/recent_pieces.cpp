#include "shard/recent_pieces.h"

#include "base/bytes.h"

namespace belfry::shard {

void RecentPieces::add(const Hash128& key) {
    if (!keys_.insert(key).second) return;
    oldest_first_.push_back(key);
    if (oldest_first_.size() <= KEYS_MAX) return;
    keys_.erase(oldest_first_.front());
    oldest_first_.pop_front();
}

void RecentPieces::clear() {
    keys_.clear();
    oldest_first_.clear();
}

std::string RecentPieces::encode() const {
    std::string out;
    for (const Hash128& key : oldest_first_)
        put_le(out, key);
    return out;
}

Result<RecentPieces> RecentPieces::decode(std::string_view bytes) {
    RecentPieces out;
    for (ByteReader in(bytes); !in.done();) {
        Hash128 key;
        if (!in.le(&key)) return make_error(Code::corrupt, "the list of recent log records is truncated");
        out.add(key);
    }
    return out;
}

}  // namespace belfry::shard
