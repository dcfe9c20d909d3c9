#pragma once

#include "base/result.h"
#include "ingest/logs/line_builder.h"
#include "ingest/traces/span_rules.h"
#include "model/log_lines.h"

namespace belfry::ingest {

/// Replaces secrets in lines of logs, by the rules that texts of spans have (section span of the configuration): in texts, in
/// what belongs to a line, and in the labels of sources. Immutable; any thread.
class LineSecrets {
  public:
    LineSecrets() = default;  // none are looked for
    [[nodiscard]] static Result<LineSecrets> make(SpanRulesConfig config);

    /// How many lines had some, in their own texts or in their source's labels. The rules see the original names of the
    /// `renamed` fields.
    uint64_t apply(model::LogLines& lines,
                   std::span<const RenamedField> renamed = {},
                   size_t line_bytes_max = SIZE_MAX) const;
    [[nodiscard]] bool is_enabled() const { return on_; }
    /// Whether `apply` does all that `redact_own_keys` does.
    [[nodiscard]] bool covers_own_keys() const { return covers_own_keys_; }
    /// A text that belongs to no service, so no exception applies.
    [[nodiscard]] std::string redact(std::string_view text) const;

  private:
    bool on_ = false;
    bool covers_own_keys_ = false;
    bool trims_truncated_ = false;  // agents apply the default rules before they truncate
    SpanRules rules_;
};

}  // namespace belfry::ingest
