#pragma once

#include "capture/protocol/parser.h"

#include <functional>
#include <string>
#include <string_view>

namespace belfry::capture {

/// A text cell as a parser has written it, which may or may not contain values.
struct ParsedCell {
    std::string_view text;
    const Exchange& exchange;
    std::string_view route;  // of an HTTP request
    /// A message's subject or routing key, with `*` for the parts that are not frequent.
    const std::function<std::string(std::string_view)>& subject_pattern;
};

/// Appends the part of a cell that metadata mode stores.
using MetadataReducer = void (*)(const ParsedCell& cell, std::string& out);

/// The allowlist of metadata mode. Null for every column that it does not name, which is stored empty.
[[nodiscard]] MetadataReducer metadata_reducer(table::TableId table, std::string_view column);

/// Empty unless the text is a host name or an address, with or without a port.
[[nodiscard]] std::string_view valid_host(std::string_view text);
/// `OTHER` unless the text has the form of an HTTP method.
[[nodiscard]] std::string_view valid_method(std::string_view text);

}  // namespace belfry::capture
