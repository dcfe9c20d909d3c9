#pragma once

#include "capture/protocol/http_message.h"

namespace belfry::capture {

/// Whether the request is an accepted export of a tracing SDK. The path alone does not say so, because an application
/// can have the same route: the content must be in the exporter's format too.
[[nodiscard]] bool is_span_export(const HttpMessage& request, const HttpMessage& response);
/// Whether `is_span_export` needs the headers and the body of a request with this target.
[[nodiscard]] bool has_span_export_path(std::string_view target);

}  // namespace belfry::capture
