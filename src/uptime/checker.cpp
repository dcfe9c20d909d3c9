#include "uptime/checker.h"

#include "base/plural.h"
#include "base/url_secrets.h"
#include "fleet/heartbeat.h"
#include "fleet/json_fields.h"
#include "notify/networks.h"
#include "uptime/http_probe.h"
#include "uptime/ping_probe.h"
#include "uptime/tcp_probe.h"

#include <cctype>

namespace belfry::uptime {
namespace {

constexpr int64_t VALIDITY_DAY_MS = 86'400'000;

std::string literal_pattern(std::string_view text) {
    std::string out;
    for (const char c : text) {
        if (std::ispunct(static_cast<unsigned char>(c)) != 0) out += '\\';
        out += c;
    }
    return out;
}

/// Valid as long as `monitor`.
AddressCheck address_check_of(const Monitor& monitor) {
    if (!monitor.is_restricted) return {};
    return [&monitor](const sockaddr_storage& address) -> Status {
        const notify::Networks networks = TRY(notify::Networks::make(monitor.allow_networks, monitor.deny_networks));
        return networks.check(address);
    };
}

}  // namespace

Checker::Checker(Clock& clock)
    : clock_(clock),
      verified_(std::make_shared<http::TlsClient>(http::TlsOptions{.adds_system_cas = true})),
      unverified_(std::make_shared<http::TlsClient>(http::TlsOptions{.skip_verify = true})) {}

Status Checker::check_http(const Monitor& monitor, CheckResult& result) const {
    HttpProbe request{.tls = monitor.verify_tls ? verified_ : unverified_,
                      .headers = monitor.request.request_headers(),
                      .timeout_ms = monitor.timeout_ms,
                      .follows_redirects = monitor.follow_redirects,
                      .tenant = monitor.is_restricted ? std::optional(monitor.tenant) : std::nullopt,
                      .admit = address_check_of(monitor)};
    request.url = TRY(parse_probe_url(monitor.target));
    if (!monitor.keyword.empty()) request.pattern = TRY(model::Pattern::make(literal_pattern(monitor.keyword)));
    const Result<HttpOutcome> outcome = probe_http(clock_, request);
    if (!outcome.ok())
        return Error(outcome.error().code,
                     hide_quoted_secrets(monitor.request.redact(outcome.error().message), monitor.target));
    result.certificate_expiry_ms = outcome->certificate_expiry_ms;
    if (const std::string error = monitor.request.status_error(outcome->status); !error.empty())
        return Error(Code::unavailable, error);
    if (!outcome->body_matches)
        return make_error(Code::unavailable, "the response does not contain \"{}\"", monitor.keyword);
    return {};
}

Status Checker::check_certificate(const Monitor& monitor, CheckResult& result) const {
    const http::Redirect url = TRY(parse_probe_url(monitor.target));
    const int64_t deadline_ms = clock_.monotonic_ms() + monitor.timeout_ms;
    const auto handshake = [&](const std::shared_ptr<http::TlsClient>& tls) -> Status {
        http::FetchConnection connection(clock_, url.server, tls);
        connection.admit(address_check_of(monitor));
        const int64_t left_ms =
            TRY(connection.certificate_end_ms(deadline_ms - clock_.monotonic_ms())) - clock_.now_ms();
        result.certificate_days = (left_ms >= 0 ? left_ms : left_ms - VALIDITY_DAY_MS + 1) / VALIDITY_DAY_MS;
        result.certificate_expiry_ms = connection.certificate_expiry_ms();
        return {};
    };
    Status valid = handshake(monitor.verify_tls ? verified_ : unverified_);
    // The expiry of an invalid certificate is reported too.
    if (!valid.ok() && (!monitor.verify_tls || valid.error().code == Code::timeout || !handshake(unverified_).ok()))
        return valid;
    const int64_t days = result.certificate_days.value_or(0);
    if (days < 0) return make_error(Code::unavailable, "the certificate has expired");
    if (days < monitor.certificate_days)
        return make_error(Code::unavailable, "the certificate expires in {}", plural(days, "day"));
    return valid;
}

Status Checker::probe(const Monitor& monitor, CheckResult& result) const {
    if (monitor.type == Monitor::Type::http) return check_http(monitor, result);
    if (monitor.type == Monitor::Type::certificate) return check_certificate(monitor, result);
    const http::Url server = monitor.server();
    if (monitor.type == Monitor::Type::tcp) {
        const TcpProbe connection{.host = server.host,
                                  .port = server.port,
                                  .timeout_ms = monitor.timeout_ms,
                                  .admit = address_check_of(monitor)};
        TRY(probe_tcp(clock_, connection));
        return {};
    }
    const Result<std::string> failure = probe_ping(clock_, server.host, monitor.timeout_ms, address_check_of(monitor));
    result.has_run = failure.ok();
    if (!failure.ok()) return failure.error();
    return failure->empty() ? Status() : Status(make_error(Code::unavailable, "no ping reply: {}", *failure));
}

CheckResult Checker::check(const Monitor& monitor) const {
    CheckResult result{.monitor = monitor.id, .revision = monitor.revision};
    const int64_t began_ns = clock_.monotonic_ns();
    const Status outcome = probe(monitor, result);
    result.duration_us = (clock_.monotonic_ns() - began_ns) / 1'000;
    if (!outcome.ok()) result.error = fleet::shortened(outcome.error().message, fleet::MESSAGE_BYTES_MAX);
    return result;
}

}  // namespace belfry::uptime
