#pragma once

#include <string>
#include <utility>

namespace belfry::model {

/// The base of links to this server. Engines are created before the port is bound, so they can refer to a string that is
/// set later, before they start.
class PublicUrl {
  public:
    PublicUrl() = default;
    // NOLINTBEGIN(google-explicit-constructor): it is used like a string
    PublicUrl(std::string fixed) : fixed_(std::move(fixed)) {}
    PublicUrl(const char* fixed) : fixed_(fixed) {}
    operator const std::string&() const { return text(); }
    // NOLINTEND(google-explicit-constructor)
    explicit PublicUrl(const std::string* late) : late_(late) {}

    [[nodiscard]] const std::string& text() const { return late_ != nullptr ? *late_ : fixed_; }

  private:
    std::string fixed_;
    const std::string* late_ = nullptr;  // outlives this
};

}  // namespace belfry::model
