#include "shard/recent_pieces.h"

#include "base/bytes.h"

namespace belfry::shard {
namespace {

constexpr uint64_t TENANT_BITS = UINT32_MAX;

}  // namespace

Hash128 RecentPieces::key_of(std::string_view tenant, std::string_view mark) {
    Hash128 key = hash128(mark);
    key.high = (key.high & ~TENANT_BITS) | (hash64(tenant) & TENANT_BITS);
    return key;
}

void RecentPieces::add(const Hash128& key) {
    if (!keys_.insert(key).second) return;
    oldest_first_.push_back(key);
    if (oldest_first_.size() <= KEYS_MAX) return;
    keys_.erase(oldest_first_.front());
    oldest_first_.pop_front();
}

void RecentPieces::clear(std::string_view tenant) {
    const auto is_own = [hash = hash64(tenant)](const Hash128& key) { return ((key.high ^ hash) & TENANT_BITS) == 0; };
    std::erase_if(keys_, is_own);
    std::erase_if(oldest_first_, is_own);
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
