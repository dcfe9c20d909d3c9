#pragma once

#include "base/result.h"
#include "ingest/traces/span_rules.h"

#include <string>

namespace belfry::ingest::haystack {

/// Replaces secrets in bodies of requests: as in the texts of spans, and with tokens also values of any kind in forms.
/// Immutable; any thread.
class BodySecrets {
  public:
    [[nodiscard]] static Result<BodySecrets> make(SpanRulesConfig config);
    [[nodiscard]] std::string scrub(std::string text) const;
    [[nodiscard]] bool is_enabled() const { return is_enabled_; }

  private:
    bool is_enabled_ = false;
    SpanRules rules_;
};

}  // namespace belfry::ingest::haystack
