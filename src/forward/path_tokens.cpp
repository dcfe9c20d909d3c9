#include "forward/path_tokens.h"

#include "base/hash.h"

namespace belfry::forward {
namespace {

/// Long, and not a name such as `prometheus-in-production`.
bool could_be_token(std::string_view segment) {
    constexpr size_t TOKEN_BYTES_MIN = 16;
    if (segment.size() < TOKEN_BYTES_MIN) return false;
    size_t word_bytes = 0;
    return std::ranges::any_of(segment, [&](char c) {
        word_bytes = c == '-' || c == '_' ? 0 : word_bytes + 1;
        return word_bytes >= TOKEN_BYTES_MIN || (word_bytes > 0 && (c < 'a' || c > 'z'));
    });
}

}  // namespace

std::string with_path_tokens_hashed(std::string text, std::string_view target) {
    for (std::string_view path = target.substr(0, target.find('?')); !path.empty();) {
        const std::string_view segment = path.substr(0, path.find('/'));
        path.remove_prefix(std::min(segment.size() + 1, path.size()));
        if (!could_be_token(segment)) continue;
        const std::string hash = fmt::format("{:08x}", static_cast<uint32_t>(hash64(segment)));
        for (size_t at = text.find(segment); at != std::string::npos; at = text.find(segment, at + hash.size()))
            text.replace(at, segment.size(), hash);
    }
    return text;
}

}  // namespace belfry::forward
