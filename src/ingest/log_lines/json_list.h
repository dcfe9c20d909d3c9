#pragma once

#include "base/result.h"

#include <optional>
#include <string>
#include <string_view>

namespace belfry::ingest::log_lines {

/// Cuts the objects out of JSON that comes in pieces: a list, `[{...},` and the rest later, or objects that are written over many
/// lines.
class JsonList {
  public:
    /// Does a body that begins like this hold them?
    [[nodiscard]] static bool begins(std::string_view body);

    /// `text` lives as long as the objects that `next` returns.
    void begin_piece(std::string_view text);
    /// The next complete object, or other value between objects; nothing at the end of the piece.
    /// `too_large` for an object of more than OBJECT_BYTES_MAX.
    [[nodiscard]] Result<std::optional<std::string_view>> next();
    /// What the piece has of an object without its end, for the begin of the next piece.
    [[nodiscard]] std::string_view rest() const { return text_.substr(at_); }

    static constexpr size_t OBJECT_BYTES_MAX = 16 << 20;

  private:
    std::string_view text_;
    size_t at_ = 0;
};

}  // namespace belfry::ingest::log_lines
