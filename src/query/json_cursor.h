#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace belfry::query {

/// Reads JSON from front to back without a document: logged objects are read once, and most of their values not at all.
/// After an error it answers nothing for ever.
class JsonCursor {
  public:
    enum class Kind : uint8_t { object, array, text, number, boolean, null };

    explicit JsonCursor(std::string_view text) : text_(text) {}  // borrowed, outlives this

    /// What the next value is; nothing at the end and where none can begin.
    [[nodiscard]] std::optional<Kind> next_kind();
    /// Goes over the next value. Gives its text, of a string that between the quotes with its escapes.
    [[nodiscard]] std::optional<std::string_view> value();

    /// Steps into an object or array, whose kind `next_kind` gave.
    void enter() { ++at_; }
    /// After `enter` and after each value: is there another one? The end of the object or array is passed.
    [[nodiscard]] bool next_member(bool first);
    /// The key of the next member, with its escapes.
    [[nodiscard]] std::optional<std::string_view> key();

    /// Where reading stopped making sense, from 1; 0: it has not.
    [[nodiscard]] size_t error_at() const { return failed_ ? at_ + 1 : 0; }

  private:
    void skip_blank();
    void fail() { failed_ = true; }
    [[nodiscard]] std::optional<std::string_view> quoted();
    [[nodiscard]] bool skip_nested();

    std::string_view text_;
    size_t at_ = 0;
    bool failed_ = false;
};

/// Objects in objects that fields are made of; deeper ones are passed over.
inline constexpr size_t JSON_DEPTH_MAX = 64;

/// What escapes stand for; broken ones stay as they are.
[[nodiscard]] std::string unescape_json(std::string_view text);

}  // namespace belfry::query
