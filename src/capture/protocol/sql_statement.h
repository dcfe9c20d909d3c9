#pragma once

#include "capture/protocol/parser.h"
#include "model/sql_lexer.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

using model::SqlDialect;
using model::SqlToken;

/// A set of column or parameter positions. All positions from 63 on share one bit.
struct PositionSet {
    uint64_t bits = 0;

    static PositionSet all() { return {~uint64_t{0}}; }
    void add(uint64_t index) { bits |= uint64_t{1} << std::min<uint64_t>(index, 63); }
    [[nodiscard]] bool has(uint64_t index) const { return (bits >> std::min<uint64_t>(index, 63) & 1) != 0; }
    [[nodiscard]] bool empty() const { return bits == 0; }
};

/// Begins the text of a statement whose preparation was not captured.
inline constexpr std::string_view PREPARED_EARLIER = "prepared earlier";

struct SqlStatement {
    std::string text;            // redacted and limited
    std::string_view operation;  // "SELECT"; static text
    uint32_t parameter_count = 0;
    PositionSet secret_parameters;
    /// A literal or parameter is redacted, or a secret is selected under another name. Error messages and result rows
    /// can contain it, so they are omitted.
    bool has_secrets = false;
    /// It was read without values, so all parameters count as secret. Its text suffices to find those that are.
    bool is_unexamined = false;
};

/// With `options.redact`, replaces the literals that are credentials and finds the parameters that are.
/// `truncated` says that `sql` is only the beginning of the statement.
[[nodiscard]] SqlStatement read_sql_statement(std::string_view sql,
                                              bool truncated,
                                              SqlDialect dialect,
                                              const ParserOptions& options);

/// Represents a statement whose preparation was not captured. Any of its parameters may be a credential.
[[nodiscard]] SqlStatement statement_prepared_earlier(std::string_view name, const ParserOptions& options);

/// Whether `text` begins like a statement: for protocol inference.
[[nodiscard]] Match match_sql_text(std::string_view text);

/// Builds `query=[...] params=[a, b]`, which `px.normalize_pgsql` and `px.normalize_mysql` read.
class ExecutionText {
  public:
    /// The statement outlives this.
    ExecutionText(const SqlStatement& statement, size_t limit);
    /// Adds the next parameter, unless it is a credential. `truncated` says that only its beginning is known.
    void add(std::string_view value, bool truncated = false);
    /// The remaining parameters are unknown.
    void truncate();
    [[nodiscard]] std::string finish();

  private:
    const SqlStatement& statement_;
    std::string text_;
    size_t limit_;  // for `text_`: the parameters have their own allowance after the statement
    size_t count_ = 0;
    bool full_ = false;
};

}  // namespace belfry::capture
