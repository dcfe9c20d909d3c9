#include "http/deferred.h"

#include "base/counter.h"
#include "base/number.h"
#include "http/front.h"
#include "http/live_body.h"

namespace belfry::http {
namespace {

constexpr std::string_view DEFER_HEADER = "Belfry-Defer";  // "retry_ms timeout_ms ticket"
constexpr std::string_view TICKET_HEADER = "belfry-defer-ticket";

Gauge deferred_requests{"belfry_http_deferred_requests", "HTTP requests that are waiting without occupying a worker."};

}  // namespace

Response defer(Response fallback, const Deferral& deferral) {
    fallback.set_header(DEFER_HEADER, fmt::format("{} {} {}", deferral.retry_ms, deferral.timeout_ms, deferral.ticket));
    return fallback;
}

std::optional<uint64_t> deferral_ticket(const Request& request) {
    return parse_uint(request.header(TICKET_HEADER));
}

std::optional<Deferral> take_deferral(Response& response, Request& request) {
    const auto header =
        std::ranges::find_if(response.headers, [](const auto& one) { return one.first == DEFER_HEADER; });
    if (header == response.headers.end()) return std::nullopt;
    std::string_view rest = header->second;
    const auto next_number = [&] {
        const std::string_view word = rest.substr(0, rest.find(' '));
        rest.remove_prefix(std::min(word.size() + 1, rest.size()));
        return parse_uint(word).value_or(0);
    };
    Deferral out;
    out.retry_ms = static_cast<int64_t>(next_number());
    out.timeout_ms = static_cast<int64_t>(next_number());
    out.ticket = next_number();
    response.headers.erase(header);
    request.headers[std::string(TICKET_HEADER)] = std::to_string(out.ticket);
    return out;
}

DeferredJobs::DeferredJobs(net::Loop& loop, Front& front)
    : loop_(loop), front_(front), timer_(std::make_unique<net::Timer>(loop, [this] { submit_due(); })) {}

DeferredJobs::~DeferredJobs() {
    deferred_requests.add(-static_cast<double>(jobs_.size()));
}

void DeferredJobs::add(std::unique_ptr<Job> job) {
    // Its next attempt is the last one, so that the client gets the fallback response.
    job->last_attempt = jobs_.size() >= front_.config.queue_max;
    const auto* live = job->more.target<LiveBody>();
    const int64_t wait_ms = live != nullptr ? live->idle_ms : job->deferred->retry_ms;
    const int64_t due_ms = loop_.now_ms() + (job->last_attempt ? 0 : wait_ms);
    jobs_.emplace(due_ms, std::move(job));
    deferred_requests.add(1);
    arm();
}

void DeferredJobs::submit_due() {
    // Only this thread submits jobs. Half of the queue stays free for new requests.
    while (!jobs_.empty() && jobs_.begin()->first <= loop_.now_ms() &&
           front_.jobs.depth() <= front_.config.queue_max / 2) {
        std::unique_ptr<Job> job = std::move(jobs_.begin()->second);
        jobs_.erase(jobs_.begin());
        deferred_requests.add(-1);
        job->last_attempt = job->last_attempt || front_.draining();
        job->ready_ns = front_.clock.monotonic_ns();
        (void)front_.submit(std::move(job));  // fails only after all connections are closed
    }
    arm();
}

void DeferredJobs::arm() {
    if (!jobs_.empty()) timer_->once(std::max<int64_t>(1, jobs_.begin()->first - loop_.now_ms()));
}

}  // namespace belfry::http
