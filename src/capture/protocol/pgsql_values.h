#pragma once

#include "capture/protocol/field_reader.h"
#include "capture/protocol/prepared_statements.h"

#include <string>
#include <string_view>

namespace belfry::capture {

/// The statement with the parameters of a Bind message. `in` stands after the portal's and the statement's names.
[[nodiscard]] std::string pgsql_execution_text(const PreparedStatement& statement, FieldReader in, size_t limit);

/// Builds the `resp` column: column names, the first rows and the command tag or error, one per line.
class PgsqlResponse {
  public:
    explicit PgsqlResponse(const ParserOptions& options);

    void add_columns(FieldReader in);
    /// A row is shown only after `add_columns`, because the names say which values are credentials.
    void add_row(FieldReader in);
    /// Ends the result of one statement.
    void add_status(std::string_view status);
    /// Without `with_message`, only the severity and the SQLSTATE code are shown.
    void add_error(FieldReader in, bool with_message);

    [[nodiscard]] bool wants_rows() const { return !column_types_.empty() && !full_; }
    [[nodiscard]] bool failed() const { return failed_; }
    [[nodiscard]] const std::string& text() const { return text_; }
    void clear();
    [[nodiscard]] size_t memory_bytes() const { return text_.capacity() + column_types_.capacity(); }

  private:
    void begin_line();
    void add_value(std::string_view value, bool first, bool truncated);

    size_t limit_;
    bool redact_;
    std::string text_;
    std::string column_types_;  // a 4-byte OID per column; zero for the text format
    PositionSet secret_columns_;
    bool full_ = false;
    bool failed_ = false;
};

}  // namespace belfry::capture
