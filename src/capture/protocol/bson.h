#pragma once

#include "base/json.h"
#include "capture/protocol/field_reader.h"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::capture {

struct BsonElement {
    uint8_t type = 0;
    std::string_view name;
    std::string_view value;  // without its length; for a document or an array, the elements
    bool truncated = false;

    /// Of a number or a boolean; otherwise 0.
    [[nodiscard]] double number() const;
};

/// Removes a document, which may be truncated, from `in`. Returns its elements.
[[nodiscard]] std::string_view take_bson_document(FieldReader& in);
/// Removes the next element. Returns nothing at the end, which clears `ok` unless it is the regular one.
[[nodiscard]] std::optional<BsonElement> take_bson_element(FieldReader& elements);

/// Writes one JSON object in the style of relaxed Extended JSON. It stays valid when it is truncated.
class BsonJson {
  public:
    struct Options {
        size_t limit = 0;
        bool redact = false;          // fields with the name of a secret
        bool authentication = false;  // also the fields of a SASL exchange
        bool hide_errors = false;     // also error messages, which can repeat a value, and the result of `distinct`
        bool hide_results = false;    // also the documents of a cursor
        bool omit_documents = false;  // except those of write errors
    };

    explicit BsonJson(Options options);
    void add_elements(std::string_view elements) { write_elements(elements, false, 0); }
    /// Adds consecutive documents as an array.
    void add_sequence(std::string_view name, std::string_view documents);
    /// `truncated` says that the message had more.
    [[nodiscard]] std::string finish(bool truncated);
    [[nodiscard]] bool has_secrets() const { return has_secrets_; }
    /// It can return a secret under another name, as `{"$group": {"_id": "$api_key"}}` does.
    [[nodiscard]] bool has_secret_expression() const { return has_secret_expression_; }

  private:
    void write_elements(std::string_view elements, bool is_array, int depth);
    void write_value(const BsonElement& element, int depth);
    [[nodiscard]] bool is_secret(std::string_view name) const;
    [[nodiscard]] size_t room() const;

    Options options_;
    JsonWriter json_;
    bool truncated_ = false;
    bool has_secrets_ = false;
    bool has_secret_expression_ = false;
    bool hides_values_ = false;  // of the current top-level element
};

}  // namespace belfry::capture
