#pragma once

#include "capture/protocol/parser.h"
#include "capture/protocol/pending_requests.h"
#include "table/truncation.h"

#include <initializer_list>
#include <string>
#include <string_view>

namespace belfry::capture {

// What the database and messaging parsers share to fill their columns.

using table::TRUNCATED_SUFFIX;
inline constexpr std::string_view REDACTED_VALUE = "[token]";
/// Stands for unreadable data in a body.
inline constexpr std::string_view BINARY_TEXT = "[binary]";
/// The response of a request whose connection was closed first, as text and for JSON columns.
inline constexpr std::string_view UNANSWERED_TEXT = "Connection closed before response";
inline constexpr std::string_view UNANSWERED_JSON = R"({"error":"Connection closed before response"})";
/// The operation of a command that is in no parser's table.
inline constexpr std::string_view OTHER_OPERATION = "OTHER";
/// Caps `ParserOptions::body_bytes_max`, so that a parser stays within PARSER_BYTES_MAX.
inline constexpr size_t ROW_TEXT_BYTES_MAX = 4 << 10;

[[nodiscard]] size_t row_text_limit(const ParserOptions& options);

/// At most `limit` bytes of `text`, and TRUNCATED_SUFFIX if it is longer or was `truncated` before.
[[nodiscard]] std::string limit_text(std::string_view text, size_t limit, bool truncated = false);
/// The same for a value that may be binary, which is written as `\x` and hexadecimal digits.
[[nodiscard]] std::string limit_value(std::string_view bytes, size_t limit, bool truncated = false);
/// Truncates the plain text of a request that is about to join a backlog.
void shorten_for_backlog(std::string& text, const PendingRequests& pending);

/// Whether all bytes are visible ASCII characters or spaces.
[[nodiscard]] bool is_printable(std::string_view text);
/// Whether a column, field or key of this name holds a credential: `password`, `user_pwd`, `apiKey`, `auth_token`.
[[nodiscard]] bool is_secret_name(std::string_view name);
/// Whether a part of a dotted path, such as `tokens.0`, is such a name.
[[nodiscard]] bool is_secret_path(std::string_view path);
/// Whether binary data has a secret name.
[[nodiscard]] bool contains_secret_name(std::string_view bytes);

/// Redacts the ID at the end of a session store's key, such as `sess:ID`, or a key that is only a random token.
void redact_session_key(std::string& key);

/// `sender` if `bytes` begin with `prefix`, and `need_more` if they are a part of it.
[[nodiscard]] Match match_prefix(std::string_view bytes, std::string_view prefix, Match sender);

struct RowOutcome {
    int64_t end_ns = 0;
    bool failed = false;
    bool status_unknown = false;
    uint64_t request_count = 1;
};

/// The values of `resp_status` in the SQL tables.
enum class SqlOutcome : uint8_t { unknown, no_response, ok, error };

/// The value of `queue_time` in the SQL tables, which is at most the latency.
[[nodiscard]] int64_t queue_time_ns(const PendingRequest& request, int64_t end_ns);

void emit_row(ExchangeSink& sink,
              table::TableId table,
              const PendingRequest& request,
              RowOutcome outcome,
              std::initializer_list<table::Cell> cells);

}  // namespace belfry::capture
