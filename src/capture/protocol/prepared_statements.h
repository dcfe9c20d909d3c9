#pragma once

#include "capture/protocol/sql_statement.h"

#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// The prepared statements of a connection use at most this much: a driver's cache of 256 statements of 500 bytes, or 150 of
/// 1 KiB. With PENDING_BYTES_MAX, it leaves 64 KiB of PARSER_BYTES_MAX for the messages being read.
inline constexpr size_t PREPARED_BYTES_MAX = 192 << 10;

struct PreparedStatement {
    SqlStatement sql;
    std::string parameter_types;  // in the protocol's own encoding
    /// Counts toward the first execution, because a server waits for table locks while it prepares. Empty after that.
    std::optional<int64_t> preparation_ns = 0;
};

/// Prepared statements by name or ID. When it is full, the least recently used ones are evicted; their executions
/// then say "prepared earlier".
class PreparedStatements {
  public:
    void put(std::string_view key, PreparedStatement statement);
    /// Valid until the next `put`, `erase` or `clear`.
    [[nodiscard]] const PreparedStatement* find(std::string_view key);
    /// `find` for an execution. A statement from before values were requested is examined for secret parameters now.
    [[nodiscard]] const PreparedStatement* find_to_execute(std::string_view key,
                                                           SqlDialect dialect,
                                                           const ParserOptions& options);
    /// Keeps the longest. Has no effect after an execution, because a pipelined one already includes the wait.
    void set_preparation_ns(std::string_view key, int64_t duration_ns);
    /// Marks the statement as executed. Returns nothing if it was executed before or is unknown.
    [[nodiscard]] std::optional<int64_t> take_preparation_ns(std::string_view key);
    void erase(std::string_view key);
    void clear();
    [[nodiscard]] size_t memory_bytes() const { return bytes_; }

  private:
    struct Entry {
        std::string key;
        PreparedStatement statement;

        [[nodiscard]] size_t memory_bytes() const;
    };

    std::list<Entry> entries_;  // the most recently used first
    std::map<std::string_view, std::list<Entry>::iterator> by_key_;
    size_t bytes_ = 0;
};

}  // namespace belfry::capture
