#include "ingest/logs/own_keys.h"

namespace belfry::ingest {
namespace {

constexpr std::string_view OWN_KEY_PREFIX = "bf_";
constexpr size_t OWN_KEY_SECRET_BYTES = 52;
constexpr size_t LOCAL_KEY_BYTES = 5 + OWN_KEY_SECRET_BYTES;  // bf_l_SECRET
constexpr size_t API_KEY_BYTES = LOCAL_KEY_BYTES + 11;        // bf_a_ID_SECRET

/// The position of the next key's secret, or npos.
size_t find_own_key_secret(std::string_view text, size_t from) {
    while ((from = text.find(OWN_KEY_PREFIX, from)) != std::string_view::npos) {
        const std::string_view rest = text.substr(from, API_KEY_BYTES + 1);
        const size_t size = std::min(rest.find_first_not_of("abcdefghijklmnopqrstuvwxyz234567_"), rest.size());
        if ((size == API_KEY_BYTES || size == LOCAL_KEY_BYTES) && rest[4] == '_' &&
            rest.rfind('_', size - 1) == size - OWN_KEY_SECRET_BYTES - 1)
            return from + size - OWN_KEY_SECRET_BYTES;
        from += OWN_KEY_PREFIX.size();
    }
    return from;
}

void redact_own_keys_in(std::string_view& text, std::deque<std::string>& storage) {
    if (text.size() < LOCAL_KEY_BYTES) return;
    size_t secret = find_own_key_secret(text, 0);
    if (secret == std::string_view::npos) return;
    std::string& out = storage.emplace_back();
    size_t copied = 0;
    for (; secret != std::string_view::npos; secret = find_own_key_secret(text, copied)) {
        out.append(text.substr(copied, secret - copied)).append("[token]");
        copied = secret + OWN_KEY_SECRET_BYTES;
    }
    text = out.append(text.substr(copied));
}

}  // namespace

void redact_own_keys(model::LogLines& lines) {
    for (model::LogLines::Line& line : lines.lines)
        redact_own_keys_in(line.text, lines.texts);
    for (model::Label& field : lines.metadata)
        redact_own_keys_in(field.value, lines.texts);
}

}  // namespace belfry::ingest
