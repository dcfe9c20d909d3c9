#include "ingest/gelf/datagrams.h"

namespace belfry::ingest::gelf {
namespace {

constexpr std::string_view PART = "\x1e\x0f";
constexpr size_t HEAD_BYTES = 12;
constexpr size_t PARTS_MAX = 128;

}  // namespace

Result<std::string> Datagrams::unpack(std::string_view bytes) const {
    if (bytes.starts_with("\x1f\x8b")) return codec::decompress(codec::Coding::gzip, bytes, limits_);
    // zlib's first byte; JSON begins with another
    if (bytes.starts_with('\x78')) return codec::decompress(codec::Coding::deflate, bytes, limits_);
    return std::string(bytes);
}

void Datagrams::forget(std::map<Key, Parts>::iterator which) {
    waiting_bytes_ -= which->second.bytes;
    waiting_.erase(which);
}

Result<std::optional<std::string>> Datagrams::add(std::string_view datagram, std::string_view sender, int64_t now_ms) {
    if (!datagram.starts_with(PART)) return std::optional(TRY(unpack(datagram)));
    if (datagram.size() <= HEAD_BYTES) return make_error(Code::invalid, "empty GELF chunk");
    const size_t number = static_cast<uint8_t>(datagram[10]);
    const size_t count = static_cast<uint8_t>(datagram[11]);
    if (count == 0 || count > PARTS_MAX || number >= count)
        return make_error(Code::invalid, "invalid GELF chunk number {} of {}", number, count);
    const Key key(sender, datagram.substr(PART.size(), 8));
    const auto [at, is_new] = waiting_.try_emplace(key);
    Parts& parts = at->second;
    if (is_new) {
        parts.began_ms = now_ms;
        parts.missing = count;
        parts.list.resize(count);
        parts.bytes = count * sizeof(std::string);
        waiting_bytes_ += parts.bytes;
    }
    if (parts.list.size() != count)
        return make_error(Code::invalid, "chunks of one message have different chunk counts");
    std::string& part = parts.list[number];
    if (!part.empty()) return std::optional<std::string>();  // it came twice
    part = datagram.substr(HEAD_BYTES);
    parts.bytes += part.size();
    waiting_bytes_ += part.size();
    if (--parts.missing > 0) {
        while (waiting_bytes_ > WAITING_BYTES_MAX) {
            forget(std::min_element(waiting_.begin(), waiting_.end(), [](const auto& a, const auto& b) {
                return a.second.began_ms < b.second.began_ms;
            }));
            ++given_up_;
        }
        return std::optional<std::string>();
    }
    std::string whole;
    for (const std::string& one : parts.list)
        whole += one;
    forget(at);
    return std::optional(TRY(unpack(whole)));
}

uint64_t Datagrams::drop_late(int64_t now_ms) {
    for (auto at = waiting_.begin(); at != waiting_.end();) {
        const auto next = std::next(at);
        if (now_ms - at->second.began_ms > PARTS_MS) {
            forget(at);
            ++given_up_;
        }
        at = next;
    }
    return std::exchange(given_up_, 0);
}

}  // namespace belfry::ingest::gelf
