#pragma once

#include "capture/protocol/field_reader.h"
#include "capture/protocol/prepared_statements.h"

#include <cstdint>
#include <string>

namespace belfry::capture {

/// A length-encoded integer.
uint64_t read_mysql_integer(FieldReader& in);

/// Skips the query attributes that clients of MySQL 8 put before the text of COM_QUERY. Returns whether there are any
/// fields of that kind, which a connection that began before capture shows in no other way.
bool skip_mysql_query_attributes(FieldReader& in);

struct MysqlExecution {
    std::string text;
    std::string parameter_types;  // not empty if this execution bound new types
};

struct MysqlExecuteLayout {
    bool query_attributes = false;  // CLIENT_QUERY_ATTRIBUTES is in effect
    PositionSet long_data;          // parameters that COM_STMT_SEND_LONG_DATA has sent
};

/// Decodes COM_STMT_EXECUTE. `in` stands after the statement ID.
[[nodiscard]] MysqlExecution read_mysql_execution(const PreparedStatement& statement,
                                                  FieldReader in,
                                                  MysqlExecuteLayout layout,
                                                  size_t limit);

}  // namespace belfry::capture
