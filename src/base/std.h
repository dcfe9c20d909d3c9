// Precompiled: standard headers only (a library header here would slow every file down).
#pragma once

#include <version>

// A libstdc++ that was configured for glibc before 2.30, such as conda-forge's, times its waits by the wall clock.
// Setting that clock back would then stall every periodic task.
#ifndef _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT
#define _GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT 1
#endif

// In a release, a failed bounds check traps: libstdc++'s messages would cost size and speed, and the backtrace has the location.
#if defined(NDEBUG) && defined(_GLIBCXX_ASSERTIONS)
#undef __glibcxx_assert
#define __glibcxx_assert(condition)                                      \
    do {                                                                 \
        if (__builtin_expect(!bool(condition), false)) __builtin_trap(); \
    } while (false)
#endif

#include <algorithm>
#include <array>
#include <atomic>
#include <bit>
#include <cerrno>
#include <charconv>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <deque>
#include <functional>
#include <initializer_list>
#include <limits>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <shared_mutex>
#include <span>
#include <string>
#include <string_view>
#include <thread>
#include <tuple>
#include <type_traits>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

// The one exception: every file formats messages, and fmt/core.h is small.
#include <fmt/core.h>
#if FMT_VERSION >= 110000  // where core.h lacks fmt::format
#include <fmt/format.h>
#endif
