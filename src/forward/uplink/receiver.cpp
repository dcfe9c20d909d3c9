#include "forward/uplink/receiver.h"

#include "base/hash.h"
#include "base/log.h"
#include "codec/zstd_prefix.h"
#include "http/route_table.h"

namespace belfry::forward {
namespace {

constexpr size_t DICTIONARY_ENTRY_BYTES = 128;

LogLimiter receipt_log;

http::Request wrapped_request(const http::Request& outer, const Envelope& envelope, std::string message) {
    http::Request out = outer;
    out.headers["content-type"] = "application/x-protobuf";
    out.headers["idempotency-key"] = envelope.key;
    const bool needs_snappy = envelope.protocol == Protocol::remote_write || envelope.protocol == Protocol::loki;
    out.body = needs_snappy ? codec::compress(codec::Coding::snappy, message) : std::move(message);
    return out;
}

}  // namespace

http::Response UplinkReceiver::receive(const http::Request& request) {
    if (request.body.empty())
        return http::json_response(
            fmt::format(R"({{"uplink":{},"time_ms":{}}})", UPLINK_VERSION, parts_.clock.now_ms()));
    Result<http::Response> response = unwrap(request);
    if (response.ok()) return *std::move(response);
    return http::error_response(response.error().code == Code::too_large ? 413 : 400, "bad_data",
                                response.error().message);
}

Result<http::Response> UplinkReceiver::unwrap(const http::Request& request) {
    const Envelope envelope = TRY(decode_envelope(request.body));
    const auto handler = parts_.handlers.find(envelope.protocol);
    if (handler == parts_.handlers.end())
        return make_error(Code::invalid, "unknown kind of data: {}", static_cast<int>(envelope.protocol));
    const uint64_t stream = hash64(request.identity.tenant, envelope.stream_id);
    std::string dictionary = take_dictionary(stream);
    if (envelope.dictionary_id == 0) dictionary.clear();
    if (envelope.dictionary_id != dictionary_id_of(dictionary))
        return http::error_response(UNKNOWN_DICTIONARY_STATUS, "bad_data", "unknown compression dictionary");
    const codec::DecompressLimits& limits = parts_.limits;
    // A blob cannot be split, so its compression ratio must not be a reason to reject it.
    const uint64_t bytes_max =
        envelope.protocol == Protocol::blobs
            ? limits.bytes_max
            : std::min(limits.bytes_max, std::max(limits.ratio_free_bytes, limits.ratio_max * request.body.size()));
    std::string message = TRY(codec::decompress_with_prefix(envelope.frame, dictionary, bytes_max));
    if (envelope.protocol == Protocol::remote_write) {
        extend_dictionary(dictionary, message);
        message = TRY(from_columns(message, bytes_max));
    }
    const http::Request wrapped = wrapped_request(request, envelope, std::move(message));
    const auto store = [&] { return handler->second(wrapped); };
    http::Response out =
        envelope.key.empty() ? store() : store_once({stream, hash64(envelope.key), parts_.clock.now_ms()}, store);
    if (!dictionary.empty() && keep_dictionary(stream, dictionary)) out.set_header(DICTIONARY_HEADER, "1");
    return out;
}

http::Response UplinkReceiver::store_once(const Receipts::Receipt& receipt,
                                          const std::function<http::Response()>& store) {
    std::unique_lock lock(receipts_mutex_);
    if (receipts_.contains(receipt)) return http::empty_response();
    if (!busy_streams_.insert(receipt.stream).second)
        return http::error_response(503, "unavailable", "an earlier request of this agent is still being stored");
    lock.unlock();
    http::Response out = store();
    lock.lock();
    busy_streams_.erase(receipt.stream);
    // With 400, the valid part of the request is stored.
    const Status saved = out.status / 100 == 2 || out.status == 400 ? receipts_.add(receipt) : Status();
    lock.unlock();
    if (uint64_t more = 0; !saved.ok() && receipt_log.allow(&more))
        log_warn("forward", "cannot save an agent's receipt", {{"error", saved.error().message}, {"more", more}});
    return out;
}

std::string UplinkReceiver::take_dictionary(uint64_t stream) {
    std::unique_lock lock(dictionaries_mutex_);
    const auto entry = dictionaries_.extract(stream);
    if (entry.empty()) return "";
    dictionaries_bytes_ -= entry.mapped().compressed.size() + DICTIONARY_ENTRY_BYTES;
    lock.unlock();
    return codec::decompress(codec::Coding::zstd, entry.mapped().compressed).value();
}

bool UplinkReceiver::keep_dictionary(uint64_t stream, std::string_view dictionary) {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    Dictionary entry{codec::compress(codec::Coding::zstd, dictionary), now_ms};
    entry.compressed.shrink_to_fit();
    const size_t bytes = entry.compressed.size() + DICTIONARY_ENTRY_BYTES;
    const std::lock_guard lock(dictionaries_mutex_);
    if (now_ms >= next_expiry_ms_) {
        next_expiry_ms_ = now_ms + DICTIONARY_IDLE_MS;
        std::erase_if(dictionaries_, [&](const auto& other) {
            const bool is_idle = now_ms - other.second.used_ms > DICTIONARY_IDLE_MS;
            if (is_idle) dictionaries_bytes_ -= other.second.compressed.size() + DICTIONARY_ENTRY_BYTES;
            return is_idle;
        });
    }
    if (dictionaries_bytes_ + bytes > DICTIONARIES_BYTES_MAX || !dictionaries_.emplace(stream, std::move(entry)).second)
        return false;
    dictionaries_bytes_ += bytes;
    return true;
}

void add_uplink_route(http::Router& router, UplinkReceiver::Parts parts, uint64_t body_bytes_max) {
    for (const DestinationConfig& wrapped : destinations_at("http://localhost", {}))
        if (const http::Route* route = router.find("POST", wrapped.target).route)
            parts.handlers[wrapped.protocol] = route->handler;
    using Receiver = std::shared_ptr<UplinkReceiver>;
    const auto receive = [](const Receiver& receiver, const http::Request& request) {
        return receiver->receive(request);
    };
    http::add_routes<Receiver>(router, std::make_shared<UplinkReceiver>(std::move(parts)),
                               {{"POST",
                                 std::string(UPLINK_PATH),
                                 http::Access::ingest,
                                 receive,
                                 {.raw_body = true, .body_bytes_max = body_bytes_max, .allows_slow_upload = true}}});
}

}  // namespace belfry::forward
