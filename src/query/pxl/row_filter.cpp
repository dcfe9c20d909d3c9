#include "query/pxl/row_filter.h"

#include "query/pxl/row_selection.h"

#include <array>
#include <bit>

#if defined(__x86_64__)
#include <immintrin.h>
#endif

namespace belfry::pxl {
namespace {

constexpr size_t MASK_ROWS = 8;
// If fewer than one row in this many is selected, gathering them is faster than reading all rows.
constexpr size_t COMPACTED_SHARE_MIN = 3;

#if defined(__x86_64__)
/// For each mask, the 32-bit lanes of the selected values, one per byte. A value has `Lanes` lanes.
template <size_t Lanes>
constexpr auto SELECTED_LANES = [] {
    std::array<uint64_t, size_t{1} << (MASK_ROWS / Lanes)> lanes{};
    for (size_t mask = 0; mask < lanes.size(); ++mask)
        for (size_t lane = MASK_ROWS; lane-- > 0;)
            if ((mask >> (lane / Lanes) & 1) != 0) lanes[mask] = lanes[mask] << 8 | lane;
    return lanes;
}();

template <size_t Lanes>
[[gnu::target("avx2")]] inline __m256i selected_lanes(unsigned mask) {
    return _mm256_cvtepu8_epi32(_mm_loadu_si64(&SELECTED_LANES<Lanes>[mask]));
}

[[gnu::target("avx2")]] inline unsigned zero_mask(const int64_t* values) {
    const __m256i vector = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(values));
    return static_cast<unsigned>(
        _mm256_movemask_pd(_mm256_castsi256_pd(_mm256_cmpeq_epi64(vector, _mm256_setzero_si256()))));
}

/// Fills `masks`, and returns the end of the row numbers that it writes to `out`.
[[gnu::target("avx2")]] uint32_t* select_avx2(const int64_t* condition, std::span<uint8_t> masks, uint32_t* out) {
    __m256i first_row = _mm256_setzero_si256();
    for (uint8_t& stored : masks) {
        const auto mask = static_cast<uint8_t>(~(zero_mask(condition) | zero_mask(condition + 4) << 4));
        stored = mask;
        _mm256_storeu_si256(reinterpret_cast<__m256i*>(out), first_row | selected_lanes<1>(mask));
        out += std::popcount(mask);
        condition += MASK_ROWS;
        first_row += _mm256_set1_epi32(MASK_ROWS);
    }
    return out;
}

/// Returns the end of the selected values in `out`, and can write `MASK_ROWS` values beyond it.
template <typename T>
[[gnu::target("avx2")]] T* compact_avx2(const T* values, std::span<const uint8_t> masks, T* out) {
    constexpr size_t vector_rows = sizeof(__m256i) / sizeof(T);
    for (const unsigned block_mask : masks) {
#pragma GCC unroll 2
        for (size_t row = 0; row < MASK_ROWS; row += vector_rows, values += vector_rows) {
            const unsigned mask = block_mask >> row & ((1U << vector_rows) - 1);
            const __m256i vector = _mm256_loadu_si256(reinterpret_cast<const __m256i*>(values));
            _mm256_storeu_si256(reinterpret_cast<__m256i*>(out),
                                _mm256_permutevar8x32_epi32(vector, selected_lanes<MASK_ROWS / vector_rows>(mask)));
            out += std::popcount(mask);
        }
    }
    return out;
}
#endif

}  // namespace

size_t RowFilter::select(std::span<const int64_t> condition) {
    rows_.resize(condition.size());
    uint32_t* selected = rows_.data();
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) {
        masks_.resize(condition.size() / MASK_ROWS);
        selected = select_avx2(condition.data(), masks_, selected);
    }
#endif
    auto row = static_cast<uint32_t>(masks_.size() * MASK_ROWS);
#pragma GCC unroll 4
    for (const int64_t passes : condition.subspan(row)) {
        *selected = row++;
        selected += passes != 0 ? 1 : 0;
    }
    return count_ = static_cast<size_t>(selected - rows_.data());
}

template <typename T>
std::vector<T> RowFilter::compact(const std::vector<T>& values) const {
    std::vector<T> out(count_ + MASK_ROWS);
    size_t index = 0;
#if defined(__x86_64__)
    index = static_cast<size_t>(compact_avx2(values.data(), masks_, out.data()) - out.data());
#endif
    for (; index < count_; ++index)
        out[index] = values[rows_[index]];
    out.resize(count_);
    return out;
}

table::ColumnPtr RowFilter::apply(const table::ColumnPtr& column) const {
    const bool is_plain_text = !column->dictionary && has_dictionary_form(column->type);
    if (masks_.empty() || count_ * COMPACTED_SHARE_MIN < rows_.size() || is_plain_text)
        return take_rows(column, std::span(rows_).first(count_));
    table::Column out{.type = column->type, .dictionary = column->dictionary};
    if (column->dictionary)
        out.codes = compact(column->codes);
    else if (column->type == table::Type::float64)
        out.floats = compact(column->floats);
    else
        out.integers = compact(column->integers);
    return std::make_shared<const table::Column>(std::move(out));
}

}  // namespace belfry::pxl
