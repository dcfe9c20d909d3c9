#pragma once

#include "capture/protocol/parser.h"

namespace belfry::capture {

/// The chunk without the PROXY protocol header (version 1 or 2) that it begins with, if it has a whole one.
[[nodiscard]] Chunk without_proxy_header(Chunk chunk);

}  // namespace belfry::capture
