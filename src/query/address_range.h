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
    /// What every text with one of these contains: the octets that an IPv4 range shares. May be empty.
    [[nodiscard]] const std::string& prefix() const { return prefix_; }

  private:
    using Bytes = std::array<unsigned char, 16>;  // of IPv4 the last four, behind ::ffff:
    [[nodiscard]] static bool read(std::string_view text, Bytes& out);
    [[nodiscard]] static Result<AddressRange> parse(const std::string& text);
    [[nodiscard]] bool includes(std::string_view address) const;
    /// `run` has only hexadecimal digits, colons and dots.
    [[nodiscard]] bool has_ipv4(std::string_view run) const;
    [[nodiscard]] bool has_ipv6(std::string_view run) const;
    std::string prefix_;
    Bytes first_{};
    Bytes last_{};
};

}  // namespace belfry::query
