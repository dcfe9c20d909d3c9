#pragma once

#include "model/span.h"

#include <span>
#include <string_view>

namespace belfry::model {

/// What attributes of spans and events say, whatever version of OpenTelemetry's semantic conventions named them.
enum class Meaning : uint8_t {
    db_system,
    db_namespace,
    db_operation,
    db_collection,
    db_query,
    server_address,
    server_port,
    url,
    peer_service,
    messaging_system,
    messaging_destination,
    exception_type,
    exception_message,
    exception_stacktrace,
};

/// The names, today's first.
[[nodiscard]] std::span<const std::string_view> names_of(Meaning meaning);
/// Null when none of them is there.
[[nodiscard]] const AttributeValue* find_meaning(std::span<const Attribute> attributes, Meaning meaning);
/// "" when it is missing or no text.
[[nodiscard]] std::string_view text_of_meaning(std::span<const Attribute> attributes, Meaning meaning);

/// The name of an exception's class without its package: "ConnectionError".
[[nodiscard]] inline std::string_view unqualified_type(std::string_view type) {
    return type.substr(type.find_last_of(".$") + 1);
}

}  // namespace belfry::model
