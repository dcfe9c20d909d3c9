#include "capture/protocol/span_export.h"

#include <algorithm>
#include <array>

namespace belfry::capture {
namespace {

struct SpanExportFormat {
    std::string_view path_suffix;
    std::array<std::string_view, 3> signs;  // the headers or the body contain one of these, unless it is gRPC
};

constexpr SpanExportFormat SPAN_EXPORT_FORMATS[] = {
    {"/v1/traces", {"protobuf", "OTel-OTLP", R"("resourceSpans")"}},
    {"TraceService/Export", {}},
    {"/api/v2/spans", {"protobuf", R"("traceId")"}},
    {"/api/traces", {"application/x-thrift", "application/vnd.apache.thrift"}},
    {"/v0.4/traces", {"application/msgpack", "Datadog-Meta-", "datadog-meta-"}},
};

}  // namespace

bool has_span_export_path(std::string_view target) {
    const std::string_view path = target.substr(0, target.find('?'));
    return std::ranges::any_of(SPAN_EXPORT_FORMATS,
                               [&](const SpanExportFormat& format) { return path.ends_with(format.path_suffix); });
}

bool is_span_export(const HttpMessage& request, const HttpMessage& response) {
    if (request.body_bytes == 0 || response.status / 100 != 2) return false;
    const std::string_view path = std::string_view(request.path).substr(0, request.path.find('?'));
    const auto has_sign = [&](std::string_view sign) {
        return !sign.empty() && (request.headers.find(sign) != sign.npos || request.body.find(sign) != sign.npos);
    };
    return std::ranges::any_of(SPAN_EXPORT_FORMATS, [&](const SpanExportFormat& format) {
        return path.ends_with(format.path_suffix.back()) && path.ends_with(format.path_suffix) &&
               (request.content_type == HttpMessage::ContentType::grpc || std::ranges::any_of(format.signs, has_sign));
    });
}

}  // namespace belfry::capture
