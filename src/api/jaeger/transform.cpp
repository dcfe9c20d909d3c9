#include "api/jaeger/transform.h"

#include "api/jaeger/envelope.h"
#include "api/jaeger/trace_json.h"
#include "codec/otlp_schema.h"
#include "codec/otlp_spans.h"

namespace belfry::jaeger {

Result<http::Response> transform(const api::TraceApiParts&, const http::Request& request) {
    std::string message;
    TRY(codec::json_to_protobuf(request.body, codec::export_trace_request(), message));
    model::SpanBatch all;
    TRY(codec::decode_otlp_spans(message, all));
    std::map<model::TraceId, std::vector<model::Span>> traces;
    for (const model::Span& span : all.spans)
        traces[span.trace_id].push_back(span);
    JsonWriter json;
    json.begin_array();
    for (auto& [id, spans] : traces) {
        all.spans = std::move(spans);
        write_trace(json, all);
    }
    json.end_array();
    return enveloped(json.take(), traces.size());
}

}  // namespace belfry::jaeger
