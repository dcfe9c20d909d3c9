#pragma once

#include "model/log_lines.h"

namespace belfry::ingest {

/// Replaces the secret part of Belfry's own API keys with [token], and keeps their IDs. This is always on:
/// sudo logs command lines, and whoever can query logs must not gain a key's permissions.
void redact_own_keys(model::LogLines& lines);

}  // namespace belfry::ingest
