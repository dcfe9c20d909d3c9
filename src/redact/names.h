#pragma once

#include "base/result.h"
#include "redact/keyword_search.h"

#include <array>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::redact {

// Where a name denotes a secret. All but the first two apply only to captured data.
inline constexpr uint32_t ANYWHERE = 1 << 0;
inline constexpr uint32_t IN_SIGNED_URL = 1 << 1;  // as a URL parameter
inline constexpr uint32_t IN_CAPTURE = 1 << 2;     // in any syntax
inline constexpr uint32_t IN_QUERY = 1 << 3;       // as a URL parameter
inline constexpr uint32_t IN_FORM = 1 << 4;        // as a URL parameter or a form field
inline constexpr uint32_t IN_JSON = 1 << 5;
inline constexpr uint32_t IN_JSON_IF_RANDOM = 1 << 6;  // if the value looks like key material
inline constexpr uint32_t IN_HEADER = 1 << 7;
inline constexpr uint32_t IN_COLUMN = 1 << 8;
// How a row matches. By default, it matches the end of a name.
inline constexpr uint32_t LAST_WORD = 1 << 9;  // after a separator, or in camel case
inline constexpr uint32_t WHOLE_NAME = 1 << 10;
inline constexpr uint32_t STEM = 1 << 11;        // also before any qualifier, and anywhere in the name of a column
inline constexpr uint32_t HAS_VALUE = 1 << 12;   // also before a qualifier such as `value`
inline constexpr uint32_t QUALIFIER = 1 << 13;   // continues a name that has its flag STEM or HAS_VALUE
inline constexpr uint32_t NOT_SECRET = 1 << 14;  // an exception to other rows
// What the name implies about its value.
inline constexpr uint32_t COMMON_WORD = 1 << 15;  // in prose, an unquoted value must look like a secret
inline constexpr uint32_t AMBIGUOUS = 1 << 16;    // in prose, any value must look like a long secret
inline constexpr uint32_t IDENTIFIER = 1 << 17;   // often a database key, so an unquoted value needs a form or YAML
inline constexpr uint32_t NUMERIC = 1 << 18;      // a number is a secret even after the plural
inline constexpr uint32_t COOKIES = 1 << 19;      // as a header, the value is the rest of the line
inline constexpr uint32_t HAS_SCHEME = 1 << 20;   // as a header, the value begins with a scheme such as `Basic`
inline constexpr uint32_t GENERATED = 1 << 21;    // in logs and spans, an unquoted word is not its value
// Only with `Coverage::credentials`.
inline constexpr uint32_t CREDENTIAL = 1 << 22;  // the name is unambiguous, and `is_credential` decides about its value
inline constexpr uint32_t LONG_VALUE = 1 << 23;  // a short value or a constant is an ID, as in Kafka's `api_key=3`

/// Which built-in names and formats apply. Each level includes the previous one.
enum class Coverage : uint8_t {
    none,
    credentials,  // only what cannot be an ordinary ID or word
    tokens,
};

/// Whether a value that begins with `first` is the shell's working directory, and not an ODBC password.
[[nodiscard]] inline bool is_directory(std::string_view name, char first) {
    return first == '/' && (name == "PWD" || name == "OLDPWD");
}

struct NameMatch {
    uint32_t flags = 0;      // of the row; 0 if the name is no secret
    bool is_bare = false;    // the name is nothing but the row: `token`, unlike `access_token`
    bool is_plural = false;  // it may name a count

    explicit operator bool() const { return flags != 0; }
    [[nodiscard]] bool has(uint32_t any) const { return (flags & any) != 0; }
    [[nodiscard]] bool keeps_numbers() const { return is_plural && !has(NUMERIC); }
};

/// The table of names whose values are secret. Case and separators do not matter. Immutable; any thread.
class Names {
  public:
    /// `extra`: the user's names, which match the last words of a name anywhere.
    [[nodiscard]] static Result<Names> make(Coverage coverage, std::span<const std::string> extra);

    /// Every name that matches outside a header contains one of these.
    [[nodiscard]] std::vector<Keyword> keywords(uint32_t places, uint32_t tags) const;

    /// Also matches a name that ends with a number or is a plural.
    [[nodiscard]] NameMatch find(std::string_view name, uint32_t places) const;
    /// For captured data, where the members of a secret are secret too: `secrets.stripe`, `token[0]`.
    [[nodiscard]] NameMatch find_in_path(std::string_view path, uint32_t places) const;

    /// The row by which the whole value of a span attribute, log field or label is a secret.
    [[nodiscard]] NameMatch find_attribute(std::string_view name) const;
    [[nodiscard]] bool is_secret_header(std::string_view name) const;
    /// For the columns, keys and fields of captured protocols. It errs on the side of redaction.
    [[nodiscard]] bool is_secret_column(std::string_view name) const;
    /// Whether a secret name occurs in binary data, where it need not end a word.
    [[nodiscard]] bool occurs_in(std::string_view bytes) const;

  private:
    struct Row {
        std::string words;
        uint32_t flags;
        uint16_t next;  // the previous row that ends with the same two bytes, counted from 1
    };

    void add(std::string words, uint32_t flags);
    [[nodiscard]] NameMatch find_ending(std::string_view name, uint32_t places, uint32_t required = 0) const;

    std::vector<Row> rows_;
    std::array<uint16_t, 1024> by_ending_{};  // the last row with these two final bytes, counted from 1
};

}  // namespace belfry::redact
