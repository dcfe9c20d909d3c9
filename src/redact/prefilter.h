#pragma once

#include "redact/scanner.h"

#include <array>
#include <string>
#include <string_view>

namespace belfry::redact {

/// Tells whether a span or a log line needs the redaction rules. It searches all its strings in one pass, and remembers harmless
/// names. One thread; the names outlive it.
class Prefilter {
  public:
    explicit Prefilter(const Scanner& scanner) : scanner_(scanner) {}

    /// Of an attribute, a field or a label.
    void add_name(std::string_view name) {
        if (name.empty()) return;
        const auto byte = [&](size_t at) { return size_t{static_cast<uint8_t>(name[at])}; };
        const size_t hash = name.size() * 31 + byte(0) * 7 + byte(name.size() / 2) * 3 + byte(name.size() - 1) * 17;
        if (std::string_view& known = harmless_names_[hash % harmless_names_.size()]; known != name)
            check_name(name, known);
    }
    void add_text(std::string_view text) {
        if (text.empty()) return;
        joined_.append(text);
        joined_ += '\n';
    }
    /// Whether what was added since the last call, or `text`, may have a secret.
    [[nodiscard]] bool finish(std::string_view text = {});

  private:
    void check_name(std::string_view name, std::string_view& harmless);

    const Scanner& scanner_;  // outlives this
    std::array<std::string_view, 256> harmless_names_;
    std::string joined_;
    bool has_secret_name_ = false;
};

}  // namespace belfry::redact
