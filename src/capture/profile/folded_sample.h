#pragma once

#include "capture/profile/bpf/samples.h"
#include "capture/profile/symbolizer.h"

namespace belfry::capture {

/// Unwinds a sample and returns its frames from the root, separated by semicolons. `tail` is the rest of its record.
///
/// Python frames replace the native frames up to the innermost interpreter loop. Before the root come frames of the form
/// `[missing frames: HINT]`, which the UI shows as notices, and `[truncated]`.
[[nodiscard]] std::string fold_sample(Symbolizer& symbolizer,
                                      const table::Uint128& upid,
                                      const ebpf::Sample& sample,
                                      std::string_view tail);

}  // namespace belfry::capture
