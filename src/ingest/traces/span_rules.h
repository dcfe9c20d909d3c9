#pragma once

#include "base/counter.h"
#include "base/result.h"
#include "ingest/traces/named_secrets.h"
#include "ingest/traces/span_rules_config.h"
#include "model/pattern.h"
#include "model/span.h"

#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest {

/// What is done to spans before they are stored: first attributes are added, renamed and dropped, then secrets are
/// replaced by `[card]`, `[mail]`, `[token]` and `[secret]`, wherever a span has text. Immutable; any thread.
class SpanRules {
  public:
    SpanRules() = default;  // none
    /// `redactions` counts by kind and must outlive the rules. The default is the counter for spans. `words` are the
    /// secret names within texts.
    [[nodiscard]] static Result<SpanRules> make(SpanRulesConfig config,
                                                CounterFamily* redactions = nullptr,
                                                std::string_view words = SECRET_WORDS);

    /// True when `batch` was changed. It refers to `texts` then.
    [[nodiscard]] bool apply(model::SpanBatch& batch, std::deque<std::string>& texts) const;
    /// The redacted text, if it contains a secret, plain or encoded. `name`: of the attribute whose value it is.
    [[nodiscard]] std::optional<std::string> scrub(std::string_view text, std::string_view name = {}) const;
    /// Whether the whole value of an attribute with this name is redacted.
    [[nodiscard]] bool names_secret(std::string_view name) const {
        return secret_names_ && secret_names_->found_in(name);
    }

  private:
    struct Place;
    class Run;
    [[nodiscard]] std::optional<std::string> scrub_plain(std::string_view text, std::string_view name) const;
    void count(std::string_view kind) const;
    [[nodiscard]] std::string replace_cards(std::string_view text, std::string_view name) const;
    [[nodiscard]] bool kept(const Place& place, std::string_view attribute) const;

    struct Finder {
        model::Pattern pattern;
        std::string_view kind;  // "mail"
    };
    SpanRulesConfig config_;
    CounterFamily* redactions_ = nullptr;
    std::vector<Finder> finders_;
    bool cards_ = false;
    std::optional<model::Pattern> secret_names_;  // of attributes that are secrets as a whole
    std::optional<NamedSecrets> named_;           // within texts
};

/// Begin and size of the first card number in `text`, from `from` on: 13 to 19 digits, maybe with blanks or hyphens
/// between them, with a card network's first digits and Luhn's check digit. Decimal fractions are not card numbers. More
/// than 16 ungrouped digits are taken for a 64-bit ID, unless `name` or the preceding text mentions a card.
struct CardNumber {
    size_t begin = 0;
    size_t size = 0;
};
[[nodiscard]] std::optional<CardNumber> find_card(std::string_view text, size_t from = 0, std::string_view name = {});

}  // namespace belfry::ingest
