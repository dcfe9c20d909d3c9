#pragma once

#include "capture/profile/eh_frame.h"

namespace belfry::capture {

/// The rule at an offset of the vDSO. It has no file, but the kernel maps the same one into every 64-bit process.
/// Any thread.
[[nodiscard]] std::optional<UnwindRule> vdso_unwind_rule(uint64_t offset);

}  // namespace belfry::capture
