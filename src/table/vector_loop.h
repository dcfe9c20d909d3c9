#pragma once

#include <cstddef>
#include <cstdint>

namespace belfry::table {
namespace detail {

template <typename Body>
[[gnu::always_inline]] inline auto or_of_rows(size_t rows, Body body) {
    // At -O2, g++ vectorizes only loops that need neither a remainder nor an aliasing check.
    constexpr size_t block_rows = 64;
    decltype(body(0)) bits = 0;
    size_t row = 0;
    for (; row + block_rows <= rows; row += block_rows) {
#if !defined(__clang__)
#pragma GCC ivdep
#pragma GCC unroll 4
#endif
        for (size_t index = 0; index < block_rows; ++index)
            bits |= body(row + index);
    }
    for (; row < rows; ++row)
        bits |= body(row);
    return bits;
}

#if defined(__x86_64__)
template <typename Body>
[[gnu::target("avx2"), gnu::flatten]] auto or_of_rows_avx2(size_t rows, Body body) {
    return detail::or_of_rows(rows, body);
}
#endif

}  // namespace detail

/// The bitwise OR of `body(row)` for all rows, with AVX2 if the CPU has it. `body` must capture by value, and must not read
/// what it writes for another row.
template <typename Body>
auto or_of_rows(size_t rows, Body body) {
#if defined(__x86_64__)
    if (__builtin_cpu_supports("avx2")) return detail::or_of_rows_avx2(rows, body);
#endif
    return detail::or_of_rows(rows, body);
}

/// The same for a `body` without a result.
template <typename Body>
void for_each_row(size_t rows, Body body) {
    or_of_rows(rows, [body](size_t row) {
        body(row);
        return 0;
    });
}

}  // namespace belfry::table
