#pragma once

#include "capture/protocol/field_reader.h"
#include "capture/protocol/parser.h"

#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

struct AmqpMethod {
    uint16_t class_id = 0;
    uint16_t method_id = 0;
    std::string_view name;  // "queue.declare"
    uint16_t reply_id = 0;  // the method that answers it; 0 if none does
    std::string_view arguments;

    [[nodiscard]] bool is_reply() const { return name.ends_with("-ok") || name == "basic.get-empty"; }
};

/// Null for an unknown method.
[[nodiscard]] const AmqpMethod* find_amqp_method(uint64_t class_id, uint64_t method_id);

struct AmqpArguments {
    std::string json;
    bool no_wait = false;  // the sender asks for no reply
    uint64_t reply_code = 0;
};

/// `in` stands after the class and method IDs.
[[nodiscard]] AmqpArguments read_amqp_arguments(const AmqpMethod& method, FieldReader in, const ParserOptions& options);
/// The body size and properties of a content header as JSON. `in` stands after the class ID.
[[nodiscard]] std::string read_amqp_content_header(FieldReader in, const ParserOptions& options);

}  // namespace belfry::capture
