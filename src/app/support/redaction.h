#pragma once

#include "base/json.h"

#include <string>
#include <string_view>
#include <unordered_set>

namespace belfry::app {

/// Reduces URLs to their scheme, host and port. Also removes credentials and queries from addresses without a scheme.
[[nodiscard]] std::string redact_urls(std::string_view text);
/// A value that `config::differences` has returned, without what it still shows of URLs and secret patterns.
[[nodiscard]] std::string redact_config_value(std::string_view key, std::string_view value);

/// Removes secrets and telemetry from Belfry's own messages. An error can quote anything, such as a label value or a remote
/// server's response, so this is an allowlist: outside quotes, it keeps short numbers and the words of a vocabulary.
class Redactor {
  public:
    /// The vocabulary is the words of this program's string constants and of the C library's error messages.
    [[nodiscard]] static Result<Redactor> for_this_program();
    explicit Redactor(std::string_view vocabulary) { learn(vocabulary); }

    [[nodiscard]] std::string text(std::string_view message) const;
    /// Converts a log tail to logfmt. Drops incomplete lines.
    [[nodiscard]] std::string log(std::string_view tail) const;
    /// A response of the status, node, shard or agent API. Keeps the names and addresses of nodes and agents.
    [[nodiscard]] std::string json(const JsonView& response) const;

  private:
    void learn(std::string_view constant);
    [[nodiscard]] bool allows(std::string_view segment) const;
    void write(const JsonView& value, JsonWriter& out) const;

    std::unordered_set<std::string> words_;
};

}  // namespace belfry::app
