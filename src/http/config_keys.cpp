#include "http/config_keys.h"

#include "http/http_config.h"

namespace belfry::http {

using namespace schema;

Keys<HttpConfig> http_keys() {
    return {
        count_key("http.workers", "threads", {0, 1024}, &HttpConfig::workers,
                  "Number of request worker threads; 0 uses twice the number of cores plus 2, at least 6. With more "
                  "than 4, one tenant's queries leave 2 of them free."),
        count_key("http.queue_max", "requests", {1, 1'000'000}, &HttpConfig::queue_max,
                  "Maximum requests queued for a worker; further requests get 503."),
        count_key("http.connections_max", "connections", {16, 1'000'000}, &HttpConfig::connections_max,
                  "Maximum open connections; at the limit, the longest-idle connection is closed."),
        bytes_key("http.head_bytes_max", {KIB, MIB}, &HttpConfig::head_bytes_max,
                  "Maximum size of the request line and headers; larger requests get 431."),
        bytes_key("http.body_bytes_max", {KIB, 4 * GIB}, &HttpConfig::body_bytes_max,
                  "Maximum request body size before decompression; larger requests get 413."),
        bytes_key("http.decoded_bytes_max", {KIB, 4 * GIB}, &HttpConfig::decoded_bytes_max,
                  "Maximum request body size after decompression; larger requests get 413."),
        count_key("http.decoded_ratio_max", "times", {2, 100'000}, &HttpConfig::decoded_ratio_max,
                  "Maximum compression ratio for bodies that decompress to more than 1 MiB; higher ratios get 413."),
        bytes_key("http.in_flight_bytes_max", {MIB, 64 * GIB}, &HttpConfig::in_flight_bytes_max,
                  "Memory limit for all request bodies; at the limit, Belfry stops reading."),
        bytes_key("http.unsent_bytes_max", {MIB, 64 * GIB}, &HttpConfig::unsent_bytes_max,
                  "Memory limit for responses that slow clients have not read yet; above it, new requests get 503."),
        duration_key("http.header_timeout", {100, HOUR}, &HttpConfig::header_timeout_ms,
                     "Timeout from a request's first byte to the end of its headers."),
        duration_key("http.body_timeout", {100, HOUR}, &HttpConfig::body_timeout_ms,
                     "At least 8 KiB of a request body must arrive in each interval of this length."),
        duration_key("http.body_total", {SECOND, DAY}, &HttpConfig::body_total_ms,
                     "Timeout for receiving the whole request body."),
        duration_key("http.write_timeout", {SECOND, HOUR}, &HttpConfig::write_timeout_ms,
                     "A client that reads nothing for this long is disconnected."),
        duration_key("http.idle_timeout", {SECOND, DAY}, &HttpConfig::idle_timeout_ms,
                     "Idle connections are closed after this time."),
        duration_key("http.drain", {0, 10 * MINUTE}, &HttpConfig::drain_ms,
                     "How long shutdown waits for in-flight requests."),
        count_key("http.streams_max", "streams", {1, 100'000}, &HttpConfig::streams_max,
                  "Maximum concurrent streams per HTTP/2 connection; further streams are refused and can be retried."),
        count_key("http.stream_resets_max", "resets", {1, 1'000'000'000}, &HttpConfig::stream_resets_max,
                  "Maximum stream resets per minute on an HTTP/2 connection; exceeding it closes the connection."),
        count_key("http.control_frames_max", "frames", {1, 1'000'000'000}, &HttpConfig::control_frames_max,
                  "Maximum PING, SETTINGS, PRIORITY and empty DATA frames per minute on an HTTP/2 connection; "
                  "exceeding it closes the connection."),
        list_key("http.hosts", "host names", &HttpConfig::hosts,
                 "Host names that clients may use for this server, in addition to localhost, IP addresses and, for "
                 "remote clients, names without a dot; others are rejected to prevent DNS rebinding."),
    };
}

}  // namespace belfry::http
