#pragma once

#include "base/result.h"
#include "model/log_lines.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace belfry::model {

/// What many lines of a block have in common, followed by a value or by the end of the line. A value has digits, and no
/// blanks, quotes, brackets, commas, = or \ in it.
struct FixedText {
    enum class Next : uint8_t { end, number, other_value };
    std::string_view text;
    Next next = Next::end;
};

/// A line in its parts, of which a reader looks at few.
class LineParts {
  public:
    LineParts() = default;
    virtual ~LineParts() = default;
    LineParts(const LineParts&) = delete;
    LineParts& operator=(const LineParts&) = delete;

    /// Numbers of its fixed texts, with a value between each two.
    [[nodiscard]] std::span<const uint32_t> texts() const { return texts_; }
    /// The value behind the text at `i`, which is a number.
    [[nodiscard]] virtual uint64_t number(size_t i) = 0;
    virtual void append_value(size_t i, std::string& out) = 0;

  protected:
    std::span<const uint32_t> texts_;
};

/// Fixed texts of a block, by their numbers.
struct TextRange {
    uint32_t begin = 0;
    uint32_t end = 0;
};

/// Says which lines a reader wants, and what tells them apart, so that a store need not put lines together. Immutable; any thread.
class LinePredicate {
  public:
    LinePredicate() = default;
    virtual ~LinePredicate() = default;
    LinePredicate(const LinePredicate&) = delete;
    LinePredicate& operator=(const LinePredicate&) = delete;

    struct Verdict {
        enum Kind : uint8_t { unwanted, wanted, unknown };
        Kind kind = unwanted;
        uint32_t group = 0;   // of a wanted line, in `ByParts::groups`
        double value = 0;     // its sample
        uint64_t series = 0;  // as in `LogSample`
        friend bool operator==(const Verdict&, const Verdict&) = default;
    };

    /// Evaluates the lines of one block after another; one thread.
    class ByParts {
      public:
        ByParts() = default;
        virtual ~ByParts() = default;
        ByParts(const ByParts&) = delete;
        ByParts& operator=(const ByParts&) = delete;

        /// `names`: labels that lines have beside those of their stream. `texts` are valid until the next call. False: lines of
        /// this block have to be seen whole.
        [[nodiscard]] virtual bool begin(LabelsView stream,
                                         std::span<const std::string_view> names,
                                         std::span<const FixedText> texts) = 0;
        /// Of all lines of the block alike; nothing: each is evaluated.
        [[nodiscard]] virtual std::optional<Verdict> of_all() const = 0;
        [[nodiscard]] virtual Verdict evaluate(LineParts& line) = 0;
        /// Labels that wanted lines of the block have, in the bytes of LabelsView, where empty values stay. The first: none.
        [[nodiscard]] virtual std::span<const std::string> groups() const = 0;

        // Optional: rejecting lines by one column of numbers, so that they need not be evaluated one by one.
        /// Every line begins with one text of each of `prefix`, with a value between each two. Returns `i` if the predicate
        /// filters by the number between `prefix[i]` and `prefix[i + 1]` in every line.
        [[nodiscard]] virtual std::optional<size_t> find_number(std::span<const TextRange> /*prefix*/) {
            return std::nullopt;
        }
        /// Sets `rejected` to 1 for each of those numbers whose line is unwanted. It starts as zeros.
        virtual void reject(std::span<const int64_t> /*numbers*/, std::span<uint8_t> /*rejected*/) {}
    };
    /// Null: every line has to be seen whole.
    [[nodiscard]] virtual std::unique_ptr<ByParts> by_parts() const = 0;

    struct Reading {
        std::string group;  // labels, as in `ByParts::groups`
        LogSample sample;
    };
    /// Replaces `out`, if the line is wanted.
    [[nodiscard]] virtual Result<bool> wants(const LogLine& line, Reading& out) const = 0;
};

}  // namespace belfry::model
