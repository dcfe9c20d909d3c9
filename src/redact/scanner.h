#pragma once

#include "base/counter.h"
#include "model/pattern.h"
#include "redact/byte_classes.h"
#include "redact/fields.h"
#include "redact/formats.h"
#include "redact/names.h"

namespace belfry::redact {

struct ScannerOptions {
    bool cards = false;
    bool mail = false;
    Coverage coverage = Coverage::none;  // of the built-in formats
    bool captured = false;               // also those that are too ambiguous for logs and spans
    std::vector<model::Pattern> patterns = {};
};

/// Replaces the secrets in a text with `[card]`, `[mail]`, `[token]` and `[secret]`, on a best-effort basis, in linear time.
/// One keyword search, derived from the tables of names and formats, selects the rules that run. Immutable; any thread.
class Scanner {
  public:
    /// `redactions` counts by kind, and outlives the scanner.
    Scanner(ScannerOptions options, Names names, CounterFamily& redactions);

    [[nodiscard]] const Names& names() const { return names_; }

    /// Whether a rule can match a text for which `may_contain_secret` is false, or a number.
    [[nodiscard]] bool needs_every_value() const {
        return options_.cards || options_.mail || !options_.patterns.empty();
    }
    /// The prefilter. If it returns false, the text has no card number, token or secret name, plain or encoded.
    [[nodiscard]] bool may_contain_secret(std::string_view text, ByteClasses classes) const;
    /// The redacted text, if it contains a secret, plain or encoded. `name`: of the attribute whose value it is.
    [[nodiscard]] std::optional<std::string> redact(std::string_view text,
                                                    std::string_view name = {},
                                                    Syntax syntax = Syntax::any) const;
    /// Redacts only the values that a secret name precedes or labels, without decoding.
    [[nodiscard]] std::optional<std::string> redact_fields(std::string_view text, Syntax syntax) const;
    /// Redacts the end of a truncated text, if it looks like the beginning of a token or a card number.
    [[nodiscard]] std::optional<std::string> redact_truncated_end(std::string_view text) const;

  private:
    struct Format {
        model::Pattern pattern;
        SecretFormat::Scope scope;
    };

    [[nodiscard]] std::vector<Keyword> compile_formats();
    /// A bit for each format that may match, and one for names. With `names`, it collects them; without, it stops at any.
    [[nodiscard]] uint32_t find_hints(std::string_view text, ByteClasses classes, std::vector<FoundName>* names) const;
    [[nodiscard]] std::optional<std::string> redact_plain(std::string_view text,
                                                          std::string_view name,
                                                          Syntax syntax) const;
    [[nodiscard]] std::optional<std::string> redact_cards(std::string_view text, std::string_view name) const;
    [[nodiscard]] std::optional<std::string> redact_mail(std::string_view text) const;

    ScannerOptions options_;
    Names names_;
    CounterFamily& redactions_;
    model::Pattern mail_;
    model::Pattern truncated_;
    std::vector<Format> formats_;
    uint32_t user_info_formats_ = 0;
    KeywordSearch keywords_;  // last, because it is built with the formats
};

}  // namespace belfry::redact
