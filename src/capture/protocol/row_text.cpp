#include "capture/protocol/row_text.h"

#include "base/ascii.h"
#include "base/hex.h"
#include "base/utf8.h"
#include "capture/path_secrets.h"
#include "capture/redactor.h"
#include "redact/names.h"

#include <algorithm>
#include <array>

namespace belfry::capture {
namespace {

bool is_binary_value(std::string_view bytes) {
    const auto is_control = [](char c) { return static_cast<uint8_t>(c) < ' ' && c != '\t' && c != '\n' && c != '\r'; };
    if (std::ranges::any_of(bytes, is_control)) return true;
    return !is_utf8(bytes);
}

/// Removes the last character if truncation has split it.
std::string_view without_split_character(std::string_view text) {
    const size_t valid = utf8_prefix(text);
    return text.size() - valid < 4 ? text.substr(0, valid) : text;
}

}  // namespace

size_t row_text_limit(const ParserOptions& options) {
    return std::min(options.body_bytes_max, ROW_TEXT_BYTES_MAX);
}

std::string limit_text(std::string_view text, size_t limit, bool truncated) {
    if (text.size() <= limit && !truncated) return std::string(text);
    return std::string(without_split_character(text.substr(0, limit))).append(TRUNCATED_SUFFIX);
}

std::string limit_value(std::string_view bytes, size_t limit, bool truncated) {
    const bool whole = bytes.size() <= limit && !truncated;
    if (!is_binary_value(whole ? bytes : without_split_character(bytes.substr(0, limit))))
        return limit_text(bytes, limit, truncated);
    return limit_text("\\x" + hex_encode(bytes.substr(0, limit / 2)), limit, truncated || bytes.size() > limit / 2);
}

void shorten_for_backlog(std::string& text, const PendingRequests& pending) {
    const size_t limit = pending.text_limit(text.size());
    if (text.size() > limit + TRUNCATED_SUFFIX.size()) text = limit_text(text, limit);
}

bool is_printable(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

bool is_secret_name(std::string_view name) {
    return secret_names().is_secret_column(name);
}

bool is_secret_path(std::string_view path) {
    for (size_t begin = 0, dot = 0; dot != path.npos; begin = dot + 1) {
        dot = path.find('.', begin);
        if (is_secret_name(path.substr(begin, dot - begin))) return true;
        if (begin > 0 && is_secret_name(path.substr(0, dot))) return true;  // api.key
    }
    return false;
}

bool contains_secret_name(std::string_view bytes) {
    return secret_names().occurs_in(bytes);
}

void redact_session_key(std::string& key) {
    constexpr size_t ID_BYTES_MIN = 20;
    const auto in_id = [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; };
    if (key.size() <= ID_BYTES_MIN) return;
    constexpr std::string_view MARK = "sess";
    const auto found =
        std::search(key.begin(), key.end(), MARK.begin(), MARK.end(), [](char a, char b) { return (a | 0x20) == b; });
    auto begin = static_cast<size_t>(found - key.begin());
    if (begin == key.size()) {
        if (is_bare_token(key)) key = REDACTED_VALUE;
        return;
    }
    const bool is_text = key.find_first_of(" \"") != key.npos;
    while (begin < key.size() && std::isalpha(static_cast<unsigned char>(key[begin])) != 0)
        ++begin;
    while (++begin < key.size()) {
        const std::string_view rest = std::string_view(key).substr(begin);
        const auto id_bytes = static_cast<size_t>(std::ranges::find_if_not(rest, in_id) - rest.begin());
        const bool is_id = id_bytes >= ID_BYTES_MIN && (!is_text || id_bytes == rest.size());
        if (is_id) key.replace(begin, id_bytes, REDACTED_VALUE);
        begin += is_id ? REDACTED_VALUE.size() : id_bytes;
    }
}

Match match_prefix(std::string_view bytes, std::string_view prefix, Match sender) {
    if (bytes.starts_with(prefix)) return sender;
    return prefix.starts_with(bytes) ? Match::need_more : Match::no;
}

int64_t queue_time_ns(const PendingRequest& request, int64_t end_ns) {
    return std::min(request.queue_ns, std::max<int64_t>(0, end_ns - request.start_ns));
}

void emit_row(ExchangeSink& sink,
              table::TableId table,
              const PendingRequest& request,
              RowOutcome outcome,
              std::initializer_list<table::Cell> cells) {
    sink.emit({.table = table,
               .start_ns = request.start_ns,
               .end_ns = outcome.end_ns,
               .cells = {cells.begin(), cells.size()},
               .operation = request.operation,
               .failed = outcome.failed,
               .status_unknown = outcome.status_unknown,
               .request_count = outcome.request_count});
}

}  // namespace belfry::capture
