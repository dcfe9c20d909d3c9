#pragma once

#include "redact/scanner.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace belfry::redact {

/// Tells whether a span or a log line needs the redaction rules. It searches all its short strings in one pass, and remembers harmless
/// names. The strings are too short for calls of `memcmp` and `memcpy` to pay. One thread; the names outlive it.
class Prefilter {
  public:
    explicit Prefilter(const Scanner& scanner) : scanner_(scanner) {}

    /// Of an attribute, a field or a label.
    void add_name(std::string_view name) {
        if (name.size() < WORD_BYTES) return add_short_name(name);
        const size_t last = name.size() - WORD_BYTES;
        std::string_view& known = slot_of(word_at(name, 0) + 3 * word_at(name, last) + name.size());
        bool is_known = known.size() == name.size() && word_at(known, last) == word_at(name, last);
        for (size_t at = 0; is_known && at < last; at += WORD_BYTES)
            is_known = word_at(known, at) == word_at(name, at);
        if (!is_known) check_name(name, known);
    }

    void add_text(std::string_view text) {
        if (text.size() < SECRET_BYTES_MIN) return;
        if (text.size() >= joined_.size() - joined_bytes_) return check_text(text);
        char* const out = &joined_[joined_bytes_];
        if (text.size() <= 4 * SECRET_BYTES_MIN) {
            // Overlapping pieces, so that no branch depends on the size.
            for (size_t piece = 0; piece < 4; ++piece) {
                const size_t at = std::min(piece * SECRET_BYTES_MIN, text.size() - SECRET_BYTES_MIN);
                std::memcpy(out + at, text.data() + at, SECRET_BYTES_MIN);
            }
        } else {
            std::memcpy(out, text.data(), text.size());
        }
        out[text.size()] = '\n';
        joined_bytes_ += text.size() + 1;
    }

    /// Whether what was added since the last call, or `text`, may have a secret.
    [[nodiscard]] bool finish(std::string_view text = {});

  private:
    static constexpr size_t WORD_BYTES = sizeof(uint64_t);
    static constexpr size_t SECRET_BYTES_MIN = 4;  // a name of two letters, an operator and a value

    [[nodiscard]] static uint64_t word_at(std::string_view text, size_t at) {
        uint64_t word = 0;
        std::memcpy(&word, text.data() + at, WORD_BYTES);
        return word;
    }
    [[nodiscard]] std::string_view& slot_of(uint64_t hash) {
        return harmless_names_[hash * 0x9E3779B97F4A7C15 >> 56];  // Fibonacci hashing
    }
    void add_short_name(std::string_view name);
    void check_name(std::string_view name, std::string_view& harmless);
    void check_text(std::string_view text);

    const Scanner& scanner_;  // outlives this
    std::array<std::string_view, 256> harmless_names_;
    std::array<char, 4'096> joined_{};
    size_t joined_bytes_ = 0;
    bool is_suspect_ = false;
};

}  // namespace belfry::redact
