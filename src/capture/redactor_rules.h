#pragma once

#include "capture/redactor.h"
#include "ingest/traces/span_rules.h"

namespace belfry::capture {

/// The compiled patterns. Each `scrub` returns the redacted text if it has a secret.
struct Redactor::Rules {
    Rules();

    [[nodiscard]] bool names_secret(std::string_view name) const;
    /// `name`: of the JSON member whose value the text is.
    [[nodiscard]] std::optional<std::string> scrub(std::string_view text, std::string_view name = {}) const;
    /// Keeps the form of `query=[...] params=[...]`: a value at the end of the statement would absorb the bracket.
    [[nodiscard]] std::optional<std::string> scrub_plain(std::string_view text) const;
    [[nodiscard]] std::optional<std::string> scrub_end(std::string_view text) const;

    const ingest::SpanRules secrets;
    const ingest::TruncatedSecrets truncated;
};

/// Decodes the content of a JSON string, which may be truncated. Unpaired surrogates become invalid UTF-8.
[[nodiscard]] std::string unescape_json_string(std::string_view content);

}  // namespace belfry::capture
