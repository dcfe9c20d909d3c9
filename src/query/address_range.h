#pragma once

#include "base/result.h"

#include <array>
#include <string>
#include <string_view>

namespace belfry::query {

/// `10.0.0.1`, `10.0.0.0/8`, `10.0.0.1-10.0.0.9`, and the same of IPv6. Immutable; any thread.
class AddressRange {
  public:
    [[nodiscard]] static Result<AddressRange> make(const std::string& text);
    /// Is any address in the text one of these?
    [[nodiscard]] bool found_in(std::string_view text) const;

  private:
    using Bytes = std::array<unsigned char, 16>;  // of IPv4 the last four, behind ::ffff:
    [[nodiscard]] static bool read(std::string_view text, Bytes& out);
    Bytes first_{};
    Bytes last_{};
};

}  // namespace belfry::query
