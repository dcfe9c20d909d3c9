#include "forward/uplink/link.h"

#include "base/json.h"
#include "codec/zstd_prefix.h"
#include "forward/uplink/format.h"

#include <algorithm>

namespace belfry::forward {
namespace {

constexpr int64_t UPGRADE_CHECK_MS = 600'000;
constexpr uint64_t LINK_RESPONSE_BYTES_MAX = 1 << 20;

Result<Link::Request> uplink_request(const std::string& target, const Sender& sender, std::string_view tenant) {
    Link::Request out{.target = target};
    out.headers = TRY(sender.credentials(tenant));
    out.headers.emplace_back("Content-Type", "application/octet-stream");
    out.headers.emplace_back("User-Agent", "belfry");
    return out;
}

}  // namespace

Link::Link(const Clock& clock, const DestinationConfig& samples, Exchange exchange)
    : clock_(clock),
      target_(samples.uplink_target),
      timeout_ms_(samples.timeout_ms),
      exchange_(std::move(exchange)),
      server_check_(target_) {}

http::FetchRequest Link::to_fetch(const Request& request) const {
    return {.method = "POST",
            .target = request.target,
            .headers = request.headers,
            .body = request.body,
            .timeout_ms = timeout_ms_,
            .body_bytes_max = LINK_RESPONSE_BYTES_MAX,
            .progress_resets_timeout = true};
}

Result<std::optional<int64_t>> Link::handshake(const Sender& sender) {
    const Request request = TRY(uplink_request(target_, sender, ""));
    const http::FetchResponse response = TRY(exchange_(to_fetch(request)));
    if (response.status >= 500 || response.status == 429)
        return make_error(Code::unavailable, "HTTP {} {}", response.status, response.body.substr(0, 200));
    const Result<JsonView> json = JsonView::parse(response.body);
    has_uplink_protocol_ = response.status == 200 && json.ok() && json->int_or("uplink", 0) >= UPLINK_VERSION;
    next_handshake_ms_ = has_uplink_protocol_ ? INT64_MAX : clock_.monotonic_ms() + UPGRADE_CHECK_MS;
    return has_uplink_protocol_ ? json->get("time_ms").as_int() : std::nullopt;
}

Result<Link::Request> Link::encode(const Sender& sender, uint64_t stream_id, const Backlog::Piece& piece) const {
    const DestinationConfig& config = sender.config();
    const bool is_samples = config.protocol == Protocol::remote_write;
    const std::string_view tenant = config.other_tenants ? std::string_view(piece.tenant) : "";
    const std::string_view key = is_samples ? "" : std::string_view(piece.key);
    if (!has_uplink_protocol_) {
        auto headers = TRY(sender.headers(tenant, key));
        return Request{
            .target = config.target, .headers = std::move(headers), .body = sender.compressed(piece.content.message)};
    }
    Request out = TRY(uplink_request(target_, sender, tenant));
    const bool uses_dictionary = is_samples && !config.other_tenants;
    const std::string_view dictionary = uses_dictionary ? std::string_view(dictionary_) : "";
    std::string columns = is_samples ? to_columns(piece.content.message) : "";
    const std::string frame = codec::compress_with_prefix(is_samples ? columns : piece.content.message, dictionary);
    out.body = encode_envelope({config.protocol, dictionary_id_of(dictionary), stream_id, key, frame});
    if (uses_dictionary) out.columns = std::move(columns);
    return out;
}

Result<PostAnswer> Link::send(const Request& request) {
    const int64_t began_ms = clock_.monotonic_ms();
    const http::FetchRequest fetch = to_fetch(request);
    Result<http::FetchResponse> response = exchange_(fetch);
    const int64_t took_ms = std::max<int64_t>(clock_.monotonic_ms() - began_ms, 1);
    if (!request.columns.empty()) {
        extend_dictionary(dictionary_, request.columns);
        if (!response.ok() || response->header(DICTIONARY_HEADER).empty()) dictionary_.clear();
    }
    if (!response.ok()) {
        reset();
        request_bytes_ = REQUEST_BYTES_MIN;
        return response.error();
    }
    const bool is_foreign = server_check_.is_foreign(fetch, *response, exchange_);
    // The server may have been replaced by another version, which answers an unknown route with 403 or 404.
    if (judge(response->status, response->body, is_foreign) == Verdict::again &&
        response->status != UNKNOWN_DICTIONARY_STATUS)
        reset();
    const size_t fitting_bytes = request.body.size() * REQUEST_MS / static_cast<size_t>(took_ms);
    // A small, quick request measures only the latency.
    if (took_ms > REQUEST_MS || fitting_bytes > request_bytes_)
        request_bytes_ = std::clamp(fitting_bytes, REQUEST_BYTES_MIN, std::min(2 * request_bytes_, REQUEST_BYTES_MAX));
    return PostAnswer{.status = response->status,
                      .retry_after = std::string(response->header("retry-after")),
                      .body = std::move(response->body),
                      .is_foreign = is_foreign};
}

}  // namespace belfry::forward
