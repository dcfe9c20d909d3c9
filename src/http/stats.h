#pragma once

#include "base/counter.h"

namespace belfry::http {

inline Gauge connections_parked("belfry_http_connections_parked", "Idle keep-alive connections.");
inline CounterFamily connections_refused_total("belfry_http_connections_refused_total",
                                               "Connections closed without a response, by reason.",
                                               {"reason"});
inline Counter http2_connections_total("belfry_http_http2_connections_total", "HTTP/2 connections.");
inline CounterFamily tls_handshakes_total("belfry_http_tls_handshakes_total",
                                          "TLS connections, by TLS version.",
                                          {"version"});
inline Gauge tls_certificate_end("belfry_http_tls_certificate_end_seconds",
                                 "Expiry of the server's certificate as a Unix timestamp in seconds; 0 without TLS.");
inline CounterFamily grpc_requests_total("belfry_http_grpc_requests_total",
                                         "gRPC calls handled, by method and code.",
                                         {"method", "code"});
inline CounterFamily requests_total("belfry_http_requests_total",
                                    "Requests handled, by route and status.",
                                    {"route", "status"});
inline Timing request_duration(
    "belfry_http_request_duration_seconds",
    "Time from receiving a complete request to its response, including time queued for a worker.");
inline Timing queue_duration("belfry_http_queue_duration_seconds", "Time requests spent queued for a worker.");
inline Counter request_body_bytes_total("belfry_http_request_body_bytes_total",
                                        "Request body bytes, before decompression.");
inline Counter response_bytes_total("belfry_http_response_bytes_total", "Response bytes, including headers.");
inline Counter torn_answers_total("belfry_http_torn_answers_total", "Streaming responses aborted by an error.");
inline CounterFamily timeouts_total("belfry_http_timeouts_total",
                                    "Connections closed because the client was too slow, by phase.",
                                    {"kind"});
inline CounterFamily refused_total("belfry_http_refused_total",
                                   "Requests rejected before routing, by reason.",
                                   {"reason"});
inline Gauge in_flight_body_bytes("belfry_http_in_flight_body_bytes",
                                  "Bytes of request bodies in memory: being received, queued or processed.");
inline Gauge unsent_bytes("belfry_http_unsent_bytes", "Response bytes that clients have not read yet.");
inline Gauge queue_depth("belfry_http_queue_depth", "Requests queued for a worker.");

}  // namespace belfry::http
