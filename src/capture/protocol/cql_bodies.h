#pragma once

#include "capture/protocol/field_reader.h"
#include "capture/protocol/prepared_statements.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

enum class CqlOpcode : uint8_t {
    error = 0,
    startup = 1,
    ready = 2,
    authenticate = 3,
    options = 5,
    supported = 6,
    query = 7,
    result = 8,
    prepare = 9,
    execute = 10,
    register_events = 11,
    event = 12,
    batch = 13,
    auth_challenge = 14,
    auth_response = 15,
    auth_success = 16,
};

/// The body of an envelope, after the optional fields that its flags announce.
struct CqlBody {
    CqlOpcode opcode = CqlOpcode::error;
    uint8_t version = 0;
    FieldReader in;
};

/// The `text` is the `req_body` column.
[[nodiscard]] SqlStatement read_cql_request(CqlBody body, PreparedStatements& statements, const ParserOptions& options);

struct CqlResponse {
    std::string text;
    std::string_view prepared_id;  // of a result of that kind; valid as long as the body
    std::string parameter_types;   // of that statement; a byte each
};

/// With `has_secrets`, an error's message is omitted.
[[nodiscard]] CqlResponse read_cql_response(CqlBody body, bool has_secrets, size_t limit);

/// A `[string]` or `[short bytes]`.
inline std::string_view read_cql_string(FieldReader& in) {
    return in.bytes(in.be(2));
}

/// A `[long string]`, `[bytes]` or `[value]`. Null is empty.
inline std::string_view read_cql_bytes(FieldReader& in) {
    return in.bytes(static_cast<uint64_t>(std::max<int64_t>(in.signed_be(4), 0)));
}

}  // namespace belfry::capture
