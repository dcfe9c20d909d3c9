#pragma once

#include "base/result.h"
#include "model/pattern.h"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::ingest {

/// Regular expression of what names end with whose value is a secret: "password", "x.api_key", "clientSecret".
inline constexpr std::string_view SECRET_WORDS =
    R"((?:authorization|cookies?|(?:password|passwd)(?:[_.-]?(?:confirm|confirmation|new|old|repeat|hash|digest|[0-9]))?)"
    R"(|(?:secret|password|token|api[_-]?key)[_-]?(?:value|string|binary)|(?:secret|password)[_-]?(?:text|data))"
    R"(|passphrase|passcode|_csrf|[_.-]pass|(?-i:[a-z]Pass)|secret[_.-]?key[_.-]?base)"
    R"(|secret|(?:api|secret|private|access|account|encryption|subscription)[_.-]?key|[_.-]token|(?-i:[a-z]Token))"
    R"(|(?:access|refresh|auth|id|session|api|csrf|csrfmiddleware|xsrf|bearer|private|security|deploy|vault)token))";

/// Finds the values that follow such a name in a text: in JSON (also nested in a JSON string), dictionaries, URL-encoded and
/// multipart forms, logfmt, headers, command options and argument lists, XML, SQL, connection strings, and the credentials and
/// signatures of URLs. Immutable; any thread.
class NamedSecrets {
  public:
    [[nodiscard]] static Result<NamedSecrets> make(std::string_view words = SECRET_WORDS);
    /// The text with `[token]` in their place, when it has some. If `name`, the text's attribute name, denotes a
    /// database statement, the credentials of Redis commands are redacted too.
    [[nodiscard]] std::optional<std::string> scrub(std::string_view text, std::string_view name) const;

  private:
    struct Form {
        model::Pattern pattern;
        std::string_view replacement;
    };
    NamedSecrets(model::Pattern hint, model::Pattern names, model::Pattern statement_names, Form redis_credentials)
        : hint_(std::move(hint)),
          names_(std::move(names)),
          statement_names_(std::move(statement_names)),
          redis_credentials_(std::move(redis_credentials)) {}

    model::Pattern hint_;  // most texts have none, and are read once
    model::Pattern names_;
    std::vector<Form> forms_;
    model::Pattern statement_names_;
    Form redis_credentials_;
};

/// Finds a secret that the other rules miss because the text was truncated within it, possibly followed by "...".
/// Immutable; any thread.
class TruncatedSecrets {
  public:
    [[nodiscard]] static Result<TruncatedSecrets> make(std::string_view words = SECRET_WORDS);
    /// The text with `[token]` in place of its end, if that looks like the beginning of a secret.
    [[nodiscard]] std::optional<std::string> scrub(std::string_view text) const;

  private:
    explicit TruncatedSecrets(model::Pattern pattern) : pattern_(std::move(pattern)) {}

    model::Pattern pattern_;
};

}  // namespace belfry::ingest
