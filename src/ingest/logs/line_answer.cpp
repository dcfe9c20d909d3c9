#include "ingest/logs/line_answer.h"

#include "base/hash.h"
#include "ingest/http_answer.h"

namespace belfry::ingest {
namespace {

http::Response text_answer(const WriteAnswer& answer) {
    http::Response out;
    out.status = answer.status;
    out.content_type = "text/plain; charset=utf-8";
    out.body = answer.message;
    if (!answer.retry_after_s.empty()) out.set_header("Retry-After", answer.retry_after_s);
    return out;
}

}  // namespace

uint64_t retry_part(const http::Request& request, uint64_t part) {
    return request.identity.user.empty() ? part : hash64(request.identity.user, part);
}

void report_lines(const LineOutcome& outcome, size_t wire_bytes, std::string_view sender, ReceiverStats& stats) {
    stats.accepted(outcome.accepted - outcome.duplicates, wire_bytes, sender);
    report_refused_lines(outcome, stats);
}

void report_refused_lines(const LineOutcome& outcome, ReceiverStats& stats) {
    for (size_t i = 0; i < LINE_REFUSAL_COUNT; ++i) {
        if (outcome.by_reason[i] == 0) continue;
        const auto reason = static_cast<LineRefusal>(i);
        const bool first = outcome.first_reason == reason;
        stats.refused(to_string(reason), outcome.by_reason[i], first ? outcome.first_message : "",
                      first ? outcome.first_line : "");
    }
}

std::string describe_refusals(const LineOutcome& outcome) {
    return fmt::format("{} of {} lines rejected{}; first error: {}: {:?}", outcome.refused,
                       outcome.refused + outcome.accepted, outcome.accepted > 0 ? ", the rest were stored" : "",
                       outcome.first_message, outcome.first_line);
}

http::Response store_lines(
    LogSink& sink, LineBuilder lines, const http::Request& request, ReceiverStats& stats, const Status& decoded) {
    const Result<LineOutcome> written = sink.write(std::move(lines));
    if (!written) return refuse_lines(written.error(), stats);
    if (decoded.ok() || written->accepted > 0)
        report_lines(*written, request.body.size(), request.remote_address, stats);
    else
        report_refused_lines(*written, stats);
    if (!decoded.ok()) {
        Error error = decoded.error();
        error.message = sink.redact(error.message);
        if (written->accepted > 0) error.message += fmt::format("; {} other lines were stored", written->accepted);
        return refuse_lines(error, stats);
    }
    if (written->refused == 0) return http::empty_response(204);
    return refusal_answer(describe_refusals(*written));
}

http::Response refusal_answer(std::string message) {
    return text_answer({.status = 400, .message = std::move(message)});
}

http::Response refuse_lines(const Error& error, ReceiverStats& stats) {
    const bool malformed = error.code == Code::invalid || error.code == Code::corrupt;
    stats.refused(malformed                       ? "malformed"
                  : error.code == Code::too_large ? "too_large"
                                                  : refusal_reason(error),
                  1, error.message, "");
    return text_answer(answer_of(error));
}

}  // namespace belfry::ingest
