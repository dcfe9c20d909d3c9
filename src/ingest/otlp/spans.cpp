#include "ingest/otlp/spans.h"

#include "codec/otlp_schema.h"
#include "codec/otlp_spans.h"
#include "ingest/otlp/export_call.h"
#include "ingest/traces/span_answer.h"
#include "model/span_parts.h"

namespace belfry::ingest::otlp {
namespace {

Result<SpanOutcome> write_imported(const SpanSink& sink, std::string_view tenant, std::string_view message) {
    model::SpanBatch batch;
    TRY(codec::decode_otlp_spans(message, batch));
    for (model::Span& span : batch.spans)
        span.flags |= model::SPAN_IMPORTED;
    std::string flagged;
    codec::encode_otlp_spans(batch, flagged);
    return sink(tenant, std::move(flagged));
}

ExportOutcome take(const SpanSink& sink,
                   ReceiverStats& stats,
                   std::string_view message,
                   const http::Request& request,
                   size_t wire_bytes) {
    Result<SpanOutcome> written = request.param("span_metrics") == "false"
                                      ? write_imported(sink, request.identity.tenant, message)
                                      : sink(request.identity.tenant, std::string(message));
    if (!written.ok()) {
        const std::string_view reason = span_refusal_reason(written.error());
        return refuse_export(std::move(written).error(), reason, stats);
    }
    report_spans(*written, wire_bytes, request.remote_address, stats);
    if (written->refused == 0) return {};
    std::string text = describe_refusals(*written);
    if (written->accepted > 0) return {.refused = written->refused, .message = std::move(text)};
    // Nothing at all was taken, and repeating would not help.
    return {.error = Error{Code::invalid, std::move(text)}, .reason = "refused"};
}

}  // namespace

void register_span_routes(http::Router& router,
                          const SpanSink& sink,
                          ReceiverStats& stats,
                          const codec::DecompressLimits& limits) {
    register_export(router, {"/v1/traces"}, "/opentelemetry.proto.collector.trace.v1.TraceService/Export",
                    {.request = codec::export_trace_request(),
                     .refused_name = "rejectedSpans",
                     .limits = limits,
                     .stats = stats,
                     .take = [sink, &stats](std::string_view message, const http::Request& request, size_t wire_bytes) {
                         return take(sink, stats, message, request, wire_bytes);
                     }});
}

}  // namespace belfry::ingest::otlp
