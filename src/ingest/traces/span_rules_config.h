#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::ingest {

/// Where secrets stay as they are; "" is any.
struct SecretException {
    std::string service;
    std::string operation;  // name of the span
    std::string attribute;
};

/// A change to the attributes of spans, "" is every service.
struct AttributeChange {
    enum class Kind : uint8_t { add, rename, drop };
    Kind kind = Kind::add;
    std::string service;
    std::string attribute;
    std::string value;  // of `add`; the new name of `rename`
};

/// What is done to spans before they are stored; see span_rules.h.
struct SpanRulesConfig {
    std::vector<std::string> secrets;          // "card", "mail", "token"
    std::vector<std::string> secret_names;     // also for captured data
    std::vector<std::string> secret_patterns;  // regular expressions
    std::vector<SecretException> secrets_kept;
    std::vector<AttributeChange> changes;  // in this order
    bool redact_credentials = true;

    [[nodiscard]] bool has_additional_rules() const {
        return !secrets.empty() || !secret_names.empty() || !secret_patterns.empty();
    }
    [[nodiscard]] bool redacts() const { return redact_credentials || has_additional_rules(); }
    [[nodiscard]] bool empty() const { return !redacts() && changes.empty(); }
};

}  // namespace belfry::ingest
