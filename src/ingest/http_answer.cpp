#include "ingest/http_answer.h"

namespace belfry::ingest {
namespace {

constexpr std::string_view RETRY_AFTER_S = "2";  // a full queue drains in seconds

}  // namespace

std::string_view refusal_reason(const Error& error) {
    switch (error.code) {
        case Code::try_again:
        case Code::exhausted: return "overloaded";
        case Code::unavailable:
        case Code::timeout: return "unavailable";
        case Code::invalid: return "invalid";
        default: return "internal";
    }
}

void report_refusals(const WriteOutcome& outcome, ReceiverStats& stats) {
    if (outcome.rejected_exemplars > 0)
        stats.refused("exemplar", outcome.rejected_exemplars, outcome.first_exemplar_message, "");
    for (size_t i = 0; i < REFUSAL_COUNT; i++) {
        if (outcome.rejected[i] == 0) continue;
        const auto reason = static_cast<Refusal>(i);
        const bool first = outcome.first_reason == reason;
        stats.refused(to_string(reason), outcome.rejected[i], first ? outcome.first_message : "",
                      first ? outcome.first_series : "");
    }
}

WriteAnswer judge_write(const WriteOutcome& outcome, const http::Request& request, ReceiverStats& stats) {
    stats.accepted(outcome.accepted_samples, request.body.size(), request.remote_address);
    report_refusals(outcome, stats);
    return answer_of(outcome);
}

WriteAnswer answer_of(const WriteOutcome& outcome) {
    if (outcome.rejected_samples == 0) return {};
    return {400, "bad_data",
            fmt::format("{} of {} samples rejected{}; first error: {}", outcome.rejected_samples,
                        outcome.rejected_samples + outcome.accepted_samples,
                        outcome.accepted_samples > 0 ? ", the rest were stored" : "", outcome.first_message)};
}

WriteAnswer judge_error(const Error& error, std::string_view reason, ReceiverStats& stats) {
    stats.refused(reason, 1, error.message, "");
    return answer_of(error);
}

WriteAnswer answer_of(const Error& error) {
    switch (error.code) {
        case Code::try_again:
        case Code::unavailable:
        case Code::timeout: return {503, "unavailable", error.message, RETRY_AFTER_S};
        case Code::too_large: return {413, "too_large", error.message};
        case Code::exhausted:
        case Code::invalid:
        case Code::not_found: return {400, "bad_data", error.message};
        default: return {500, "internal", error.message};
    }
}

http::Response render(const WriteAnswer& answer) {
    if (answer.ok()) return http::empty_response(204);
    http::Response out = http::error_response(answer.status, answer.error_type, answer.message);
    if (!answer.retry_after_s.empty()) out.set_header("Retry-After", answer.retry_after_s);
    return out;
}

http::Response answer_write(const WriteOutcome& outcome, const http::Request& request, ReceiverStats& stats) {
    return render(judge_write(outcome, request, stats));
}

http::Response refuse_write(const Error& error, std::string_view reason, ReceiverStats& stats) {
    return render(judge_error(error, reason, stats));
}

}  // namespace belfry::ingest
