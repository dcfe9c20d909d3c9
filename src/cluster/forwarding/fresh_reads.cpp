#include "cluster/forwarding/fresh_reads.h"

#include "base/bytes.h"

namespace belfry::cluster {

bool FreshReads::before_read() {
    std::unique_lock lock(mutex_);
    const uint64_t wanted = asked_ + 1;  // one under way may have been answered before that write
    while (answered_ < wanted) {
        if (asks_) {
            changed_.wait(lock);
            continue;
        }
        asks_ = true;
        const uint64_t turn = ++asked_;
        lock.unlock();
        Result<std::vector<uint64_t>> ends = parts_.ask();
        lock.lock();
        ends_ = ends.ok() ? *std::move(ends) : std::vector<uint64_t>();
        answered_ = turn;
        asks_ = false;
        changed_.notify_all();
    }
    const std::vector<uint64_t> ends = ends_;
    lock.unlock();
    return parts_.wait_for(ends) && !ends.empty();
}

std::string encode_ends(const std::vector<uint64_t>& ends) {
    std::string out;
    put_varint(out, ends.size());
    for (const uint64_t end : ends)
        put_varint(out, end);
    return out;
}

Result<std::vector<uint64_t>> decode_ends(std::string_view bytes) {
    ByteReader reader(bytes);
    uint64_t count = 0;
    std::vector<uint64_t> out;
    bool good = reader.varint(&count) && count <= bytes.size();
    for (uint64_t i = 0; good && i < count; ++i)
        good = reader.varint(&out.emplace_back());
    if (!good || !reader.done()) return make_error(Code::corrupt, "cannot decode the end offsets of the topics");
    return out;
}

}  // namespace belfry::cluster
