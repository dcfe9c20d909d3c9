#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>

namespace belfry::store {

/// What a `model::LinePredicate::ByParts` may also implement: it rejects lines by one column of numbers, so that they need not
/// be evaluated one by one. Called after `begin`.
class NumberFilter {
  public:
    /// Fixed texts of the block, by their numbers.
    struct Texts {
        uint32_t begin = 0;
        uint32_t end = 0;
    };
    virtual ~NumberFilter() = default;

    /// Every line begins with one text of each of `prefix`, with a value between each two. Returns `i` if the filter applies
    /// to the number between `prefix[i]` and `prefix[i + 1]` in every line.
    [[nodiscard]] virtual std::optional<size_t> find_number(std::span<const Texts> prefix) = 0;
    /// Sets `rejected` to 1 for each of those numbers whose line is unwanted, and to 0 for the others.
    virtual void reject(std::span<const int64_t> numbers, std::span<uint8_t> rejected) = 0;
};

}  // namespace belfry::store
