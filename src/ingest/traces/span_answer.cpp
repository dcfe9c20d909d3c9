#include "ingest/traces/span_answer.h"

#include "base/request_budget.h"
#include "codec/otlp_spans.h"
#include "ingest/http_answer.h"

namespace belfry::ingest {

void report_spans(const SpanOutcome& outcome, size_t wire_bytes, std::string_view sender, ReceiverStats& stats) {
    stats.accepted(outcome.accepted, wire_bytes, sender);
    for (size_t i = 0; i < SPAN_REFUSAL_COUNT; ++i) {
        if (outcome.by_reason[i] == 0) continue;
        const auto reason = static_cast<SpanRefusal>(i);
        const bool first = outcome.first_reason == reason;
        stats.refused(to_string(reason), outcome.by_reason[i], first ? outcome.first_message : "",
                      first ? outcome.first_span : "");
    }
}

std::string describe_refusals(const SpanOutcome& outcome) {
    return fmt::format("{} of {} spans rejected{}; first error: {}: {}", outcome.refused,
                       outcome.refused + outcome.accepted, outcome.accepted > 0 ? ", the rest were stored" : "",
                       outcome.first_span, outcome.first_message);
}

std::string_view span_refusal_reason(const Error& error) {
    if (error.code == Code::too_large) return "too_large";
    return error.code == Code::invalid ? "malformed" : refusal_reason(error);
}

http::Response text_answer(int status, std::string_view message) {
    http::Response out;
    out.status = status;
    out.content_type = "text/plain; charset=utf-8";
    out.body = message;
    return out;
}

/// Spans can share a string in memory, but not in the message.
static uint64_t encoding_bytes(const model::SpanBatch& batch) {
    constexpr uint64_t COPIES = 2;  // while its buffer grows
    uint64_t bytes = 0;
    for (const model::Span& span : batch.spans)
        bytes += span.name.size() + span.status_message.size();
    for (const model::Attribute& attribute : batch.attributes)
        bytes += attribute.key.size() + attribute.value.text.size();
    return COPIES * bytes;
}

Status store_spans(const SpanBuilder& spans, const SpanSink& sink, const http::Request& request, ReceiverStats& stats) {
    if (Status fits = check_request_memory(encoding_bytes(spans.batch())); !fits.ok())
        return report_request(std::move(fits).error(), stats);
    std::string message;
    codec::encode_otlp_spans(spans.batch(), message);
    Result<SpanOutcome> written = sink(request.identity.tenant, std::move(message));
    if (!written.ok()) return report_request(std::move(written).error(), stats);
    report_spans(*written, request.body.size(), request.remote_address, stats);
    if (written->refused == 0) return {};
    const bool over_limit = written->first_reason == SpanRefusal::over_limit;
    return Error{over_limit ? Code::exhausted : Code::invalid, describe_refusals(*written)};
}

Error report_request(Error error, ReceiverStats& stats) {
    stats.refused(span_refusal_reason(error), 1, error.message, "");
    return error;
}

http::Response answer_spans(const Status& stored) {
    if (stored.ok()) return http::empty_response(202);
    const WriteAnswer answer = answer_of(stored.error());
    http::Response out = text_answer(answer.status, answer.message);
    if (!answer.retry_after_s.empty()) out.set_header("Retry-After", answer.retry_after_s);
    return out;
}

http::GrpcReply answer_span_call(const Status& stored) {
    if (stored.ok()) return {};
    return http::GrpcReply::refuse(http::grpc_code(stored.error()), stored.error().message);
}

}  // namespace belfry::ingest
