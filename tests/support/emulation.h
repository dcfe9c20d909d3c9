#pragma once

#include <doctest/doctest.h>

#include <cstdlib>

namespace belfry::tests {

/// Under qemu-user, marks the test as skipped. `make test-arm64` runs such tests on an arm64 kernel instead.
[[nodiscard]] inline bool skips_without_real_kernel() {
    const bool is_emulated = std::getenv("BELFRY_QEMU_USER") != nullptr;  // NOLINT(concurrency-mt-unsafe)
    if (is_emulated) MESSAGE("skipped: qemu-user does not emulate what it needs");
    return is_emulated;
}

}  // namespace belfry::tests
