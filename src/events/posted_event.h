#pragma once

#include "events/event.h"
#include "http/message.h"

namespace belfry::events {

/// The event that a request describes as JSON, as a form or in its query string.
[[nodiscard]] Result<Event> read_posted_event(const http::Request& request, int64_t now_ms);

}  // namespace belfry::events
