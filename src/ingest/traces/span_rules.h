#pragma once

#include "base/result.h"
#include "ingest/traces/span_rules_config.h"
#include "model/span.h"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::redact {
class Scanner;
}

namespace belfry::ingest {

/// What is done to spans before they are stored: first attributes are added, renamed and dropped, then secrets are
/// replaced by `[card]`, `[mail]`, `[token]` and `[secret]`, wherever a span has text. Immutable; any thread.
class SpanRules {
  public:
    SpanRules() = default;  // none
    [[nodiscard]] static Result<SpanRules> make(SpanRulesConfig config);

    /// True when `batch` was changed. It refers to `texts` then.
    [[nodiscard]] bool apply(model::SpanBatch& batch, std::deque<std::string>& texts) const;
    /// The redacted text, if it contains a secret, plain or encoded. `name`: of the attribute whose value it is.
    [[nodiscard]] std::optional<std::string> scrub(std::string_view text, std::string_view name = {}) const;
    /// Whether the whole value of an attribute with this name can be redacted.
    [[nodiscard]] bool names_secret(std::string_view name) const;
    /// Whether this one is.
    [[nodiscard]] bool is_secret_value(std::string_view name, std::string_view value) const;
    /// Null without rules for secrets.
    [[nodiscard]] const redact::Scanner* scanner() const { return scanner_.get(); }

  private:
    struct Place;
    class Run;
    [[nodiscard]] bool kept(const Place& place, std::string_view attribute) const;

    SpanRulesConfig config_{.redact_credentials = false};
    std::shared_ptr<const redact::Scanner> scanner_;  // null without rules for secrets
};

}  // namespace belfry::ingest
