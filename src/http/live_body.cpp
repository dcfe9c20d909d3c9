#include "http/live_body.h"

namespace belfry::http {
namespace {

std::optional<Error> abort_reason(const LiveBody& body, const Job& job, bool draining) {
    if (job.connection.expired() || (body.disconnected && body.disconnected->load(std::memory_order_relaxed)))
        return make_error(Code::unavailable, "the client closed the connection");
    if (draining) return make_error(Code::unavailable, "the server is shutting down");
    if (job.last_attempt || job.is_shed)
        return make_error(Code::unavailable, "too many requests are waiting (http.queue_max)");
    if (body.is_still_allowed && !body.is_still_allowed())
        return make_error(Code::invalid, "the credential has expired, or its permissions were revoked");
    return std::nullopt;
}

}  // namespace

std::optional<Reply> next_live_part(Job& job, bool draining) {
    const LiveBody& body = *job.more.target<LiveBody>();
    Reply out;
    out.chunked = job.chunked;
    bool has_more = false;
    if (const std::optional<Error> reason = abort_reason(body, job, draining))
        body.abort(*reason, out.bytes.body);
    else
        has_more = body.poll(out.bytes.body);
    if (has_more && out.bytes.body.empty()) return std::nullopt;
    if (job.chunked) frame_chunk(out.bytes, !has_more);
    if (has_more) out.more = std::move(job.more);
    return out;
}

}  // namespace belfry::http
