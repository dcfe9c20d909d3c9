#pragma once

#include "base/json.h"
#include "capture/protocol/parser.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace belfry::capture {

/// Whether `name`, in upper case, is a built-in command.
[[nodiscard]] bool is_redis_command(std::string_view name);

/// Builds the `req_cmd` and `req_args` columns from the words of one command.
class RedisCommand {
  public:
    explicit RedisCommand(const ParserOptions& options);

    /// Keeps at most this much of the arguments. Called before the first `add`.
    void lower_limit(size_t limit) { limit_ = std::min(limit_, limit); }
    /// Copies no arguments, except those that change how the server replies.
    void omit_values() { omits_values_ = true; }
    /// Adds the name or the next argument. Its last `missing_bytes` were not captured.
    void add(std::string_view word, uint64_t missing_bytes);
    /// The arguments as JSON: an object for the most common commands, otherwise an array.
    [[nodiscard]] std::string finish();

    /// In upper case, with the subcommand: "CONFIG SET".
    [[nodiscard]] const std::string& name() const { return name_; }
    /// Static text.
    [[nodiscard]] std::string_view operation() const { return operation_; }
    [[nodiscard]] uint64_t argument_count() const { return argument_count_; }
    /// An argument is redacted, and an error message can repeat it.
    [[nodiscard]] bool has_secrets() const { return has_secrets_; }
    /// The reply is a credential, as that of `GET password`.
    [[nodiscard]] bool reply_is_secret() const;
    /// The key has the name of a secret, so the strings of the reply are credentials, as in `SMEMBERS secrets`.
    [[nodiscard]] bool has_secret_key() const { return has_secret_key_; }
    [[nodiscard]] size_t memory_bytes() const { return json_.text().capacity(); }

  private:
    void set_name(std::string_view word);
    bool is_secret(std::string_view argument);
    void write(std::string_view value);

    size_t limit_;
    bool redact_;
    std::string name_;
    std::string_view operation_;
    std::string_view fields_;  // names of the arguments that are still to come
    JsonWriter json_;
    uint64_t argument_count_ = 0;
    uint64_t secrets_ahead_ = 0;
    bool wants_subcommand_ = false;
    bool is_object_ = false;
    bool omits_values_ = false;
    bool in_list_ = false;
    bool full_ = false;
    bool has_secrets_ = false;
    bool names_secret_ = false;
    bool has_secret_key_ = false;
    bool damaged_ = false;  // a gap hides a word that can say which arguments are credentials
};

}  // namespace belfry::capture
