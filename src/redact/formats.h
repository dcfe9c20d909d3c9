#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace belfry::redact {

/// A secret that is recognized by its own form or by a fixed context, and not by a name.
struct SecretFormat {
    enum class Scope : uint8_t {
        any,
        credentials,  // only with `Coverage::credentials`: the strict form of one that has the next scope
        tokens,       // only with `Coverage::tokens`
        captured,
        statement,  // the value of an attribute such as `db.statement`
    };

    /// Every match contains one. Without keywords, every match contains `user:password@`.
    std::vector<std::string_view> keywords;
    /// The first group precedes the secret, and the second follows it.
    std::string regex;
    Scope scope = Scope::any;
};

[[nodiscard]] std::vector<SecretFormat> secret_formats();

/// The beginning of a secret at the end of a truncated text. It is anchored at the end, so RE2 reads backwards.
inline constexpr std::string_view TRUNCATED_FORMAT =
    R"re((?:(:\\*/\\*/[^/\s:@"']*:)[^/\s"'@]+)re"  // a URL before its @
    R"re(|\b(?:eyJ|gh[pousr]_|github_pat_|glpat-|xox[abposr]-|AKIA|ASIA|AIza|[sr]k_live_|sk-|[Bb]earer |Basic |bf_[ailr]_))re"
    R"re([\w.~+/-]+)re"
    R"re(|\b[2-6](?:[ -]?[0-9]){8,17}[ -]?(?:\.\.\.)?)$)re";  // more than the issuer's digits of a card number

}  // namespace belfry::redact
