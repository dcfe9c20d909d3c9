#include "http/dispatcher.h"

#include "base/ascii.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/memory_ceiling.h"
#include "base/request_budget.h"
#include "base/text.h"
#include "http/authenticator.h"
#include "http/content_encoding.h"
#include "http/cors.h"
#include "http/deferred.h"
#include "http/form.h"
#include "http/grpc.h"
#include "http/live_body.h"
#include "http/long_body.h"
#include "http/origin_tenant.h"
#include "http/refusal.h"
#include "http/router.h"
#include "http/server_header.h"
#include "http/static_files.h"
#include "http/stats.h"
#include "http/url.h"
#include "http/web_socket.h"

namespace belfry::http {
namespace {

bool is_safe(std::string_view method) {
    return method == "GET" || method == "HEAD" || method == "OPTIONS";
}

bool is_page_request(const Request& request) {
    return (request.method == "GET" || request.method == "HEAD") &&
           request.header("accept").find("text/html") != std::string_view::npos;
}

void add_security_headers(Response& response) {
    response.set_header("X-Content-Type-Options", "nosniff");
    if (!response.content_type.starts_with("text/html")) return;
    response.set_header("Content-Security-Policy",
                        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; font-src "
                        "'self'; connect-src 'self'; "
                        "manifest-src 'self'; form-action 'none'; frame-ancestors 'none'; base-uri 'none'");
    response.set_header("Referrer-Policy", "no-referrer");
    response.set_header("X-Frame-Options", "DENY");
    response.set_header("Cross-Origin-Opener-Policy", "same-origin");
    response.set_header("Cross-Origin-Resource-Policy", "same-origin");
    response.set_header("Permissions-Policy", "camera=(), geolocation=(), microphone=()");
}

Response refuse(const char* reason, int status, std::string_view error_type, std::string_view message) {
    refused_total.at({reason}).add();
    return error_response(status, error_type, message);
}

Response refuse_shed_request() {
    return refuse("queue_full", 503, "unavailable", "too many requests are waiting (http.queue_max); try again");
}

bool is_cross_site(const Job& job, const Request& request) {
    const std::string_view origin = request.header("origin");
    const std::string_view site = request.header("sec-fetch-site");
    return (!origin.empty() && !origin_fits(origin, job.head.authority)) || site == "cross-site" || site == "same-site";
}

/// Routes by the decoded path. If that finds nothing, `%2F` is taken as part of a parameter, such as a service's name.
RouteMatch find_route(const Router& router, const Job& job) {
    const RequestHead& head = job.head;
    RouteMatch match = router.find(head.method, job.entrance->path_prefix, head.path);
    if (match.route != nullptr || match.other_method || !head.target.starts_with('/')) return match;
    constexpr char SLASH = '\1';  // a placeholder: paths cannot contain control characters
    std::string encoded = head.target.substr(0, head.target.find('?'));
    for (size_t at = encoded.find('%'); at != std::string::npos; at = encoded.find('%', at + 1))
        if (equals_ignoring_case(std::string_view(encoded).substr(at, 3), "%2f")) encoded.replace(at, 3, 1, SLASH);
    const Result<std::string> path = percent_decode(encoded, false);
    if (!path || *path == head.path) return match;
    RouteMatch second = router.find(head.method, job.entrance->path_prefix, *path);
    if (second.route != nullptr && second.route->options.long_body) return match;  // its body was not read as one
    for (auto& [name, value] : second.path_params)
        std::replace(value.begin(), value.end(), SLASH, '/');
    return second;
}

RouteMatch& route_once(const Router& router, Job& job) {
    if (!job.match) job.match = find_route(router, job);
    return *job.match;
}

/// The tenant that VictoriaLogs clients select: "12" for AccountID 12, "12-34" with ProjectID 34, and "" for the default.
std::string victoria_logs_tenant(const Request& request) {
    const auto id = [&request](std::string_view header) {
        const std::string_view value = request.header(header);
        return std::string(value.empty() ? "0" : value);
    };
    const std::string account = id("accountid");
    const std::string project = id("projectid");
    if (project != "0") return account + "-" + project;
    return account == "0" ? "" : account;
}

std::string escape_stray_percents(std::string_view query) {
    const auto is_hex = [&](size_t at) {
        return at < query.size() && std::isxdigit(static_cast<uint8_t>(query[at])) != 0;
    };
    std::string out;
    for (size_t at = 0; at < query.size(); ++at) {
        out += query[at];
        if (query[at] == '%' && !(is_hex(at + 1) && is_hex(at + 2))) out += "25";
    }
    return out;
}

uint64_t decoded_size_guess(const Request& request, std::string_view body) {
    constexpr uint64_t COMPRESSION_RATIO = 10;
    const bool is_compressed = !request.header("content-encoding").empty() || !request.header("grpc-encoding").empty();
    return body.size() * (is_compressed ? COMPRESSION_RATIO : 1);
}

/// The size that a whole gzip body declares in its trailer, if that is plausible, and else the size as sent.
uint64_t declared_size(const Request& request, std::string_view body, const HttpConfig& config) {
    const bool is_gzip =
        body.starts_with("\x1f\x8b") || (request.header("grpc-encoding") == "gzip" && body.starts_with('\1'));
    if (!is_gzip || body.size() < sizeof(uint32_t)) return body.size();
    const uint64_t bytes = get_le<uint32_t>(body.data() + body.size() - sizeof(uint32_t));
    return bytes <= std::min(config.decoded_bytes_max, body.size() * config.decoded_ratio_max) ? bytes : body.size();
}

bool has_memory_to_decode(uint64_t bytes) {
    constexpr uint64_t COPIES = 4;  // parsed, mapped, encoded and queued
    return bytes <= RequestMemory::SMALL_BYTES || has_memory_for(COPIES * bytes);
}

}  // namespace

bool is_tenant_name(std::string_view text) {
    return !text.empty() && text.size() <= 64 && std::all_of(text.begin(), text.end(), [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '.' ||
               c == '-';
    });
}

std::optional<std::string> Dispatcher::query_tenant(Job& job) const {
    if (const auto* live = job.more.target<LiveBody>()) return live->tenant;  // a poll runs a query
    if (job.more) return std::nullopt;
    const Route* route = route_once(parts_.router, job).route;
    if (route == nullptr || route->access != Access::read || route->options.skips_query_queue) return std::nullopt;
    if (job.deferred) return job.deferred->request.identity.tenant;
    Request request;
    request.headers = job.head.headers;
    request.remote_address = job.peer_host;
    describe_peer(job, request);
    const Result<Identity>& identity = job.identity.emplace(parts_.authenticator.authenticate(request));
    if (!identity.ok()) return "";
    const std::string_view named = request.header("x-scope-orgid");
    return identity->tenant_bound || !is_tenant_name(named) ? identity->tenant : std::string(named);
}

Response Dispatcher::answer(Job& job) const {
    if (job.upload && job.upload->body) return take_part(job);
    if (job.deferred) return resume(job);
    Request request;
    request.method = job.head.method;
    request.path = job.head.path;
    request.headers = std::move(job.head.headers);
    request.remote_address = job.peer_host;
    request.listener = job.entrance->name;
    request.disconnected = job.disconnected;
    request.http2 = job.stream != 0;
    std::string route_label = "none";
    const bool grpc = request.http2 && is_grpc(request);
    Response response = grpc && too_late(job, request) ? refuse("grpc_deadline", 408, "timeout", "deadline exceeded")
                                                       : run(job, request, &route_label);
    if (grpc) return finish_grpc(std::move(response), route_label);
    return finish(job, request, std::move(response), route_label);
}

Response Dispatcher::finish(const Job& job,
                            const Request& request,
                            Response response,
                            const std::string& route_label) const {
    if (job.deferred || (job.upload && job.upload->goes_on)) return response;  // nobody sees it
    if (response.status >= 400) {
        const auto* reword = parts_.router.rewording(job.entrance->path_prefix + request.path);
        if (reword == nullptr) reword = parts_.router.rewording(request.path);
        if (reword != nullptr) response = (*reword)(std::move(response));
    }
    add_security_headers(response);
    response.set_header(SERVER_HEADER, "1");
    if (is_browser_ingest(parts_.router, job.entrance->path_prefix, request)) allow_any_origin(response);
    if (response.status == 503 && !response.has_header("Retry-After"))
        response.set_header("Retry-After", std::to_string(RETRY_AFTER_S));
    compress(request, response);
    requests_total.at({route_label, std::to_string(response.status)}).add();
    return response;
}

/// The query has released its budget by now. Without memory for both copies, a large body is sent uncompressed.
void Dispatcher::compress(const Request& request, Response& response) const {
    constexpr size_t CHARGED_BYTES_MIN = 1 << 20;
    const size_t bytes = response.body.size();
    const bool is_charged = parts_.reserve_memory && bytes >= CHARGED_BYTES_MIN;
    const std::shared_ptr<void> reserved = is_charged ? parts_.reserve_memory(bytes + bytes / 2) : nullptr;
    if (!is_charged || reserved) compress_response(request, response);
}

Response Dispatcher::run(Job& job, Request& request, std::string* route_label) const {
    if (job.is_shed) return refuse_shed_request();
    if (auto refused = check_origin(job, request)) return *std::move(refused);
    if (auto preflight = preflight_response(parts_.router, job.entrance->path_prefix, request)) {
        *route_label = "preflight";
        return *std::move(preflight);
    }

    // an alias of another system's port finds that system's paths first
    RouteMatch& match = route_once(parts_.router, job);
    request.route = match.route;
    const Policy access = match.route != nullptr ? match.route->access : Policy(Access::read);
    // A heartbeat URL must record a failure even if the shell script has not encoded its message.
    const std::string query = access == Access::open ? escape_stray_percents(job.head.query) : job.head.query;
    if (auto bad = parse_form(query, QUERY_PAIRS_MAX, &request.query); !bad.ok())
        return refuse("bad_query", 400, "bad_data", std::move(bad).context("query string").error().message);

    // /metrics is a page for a browser and an exposition for everybody else
    if (parts_.files != nullptr && (match.route == nullptr || is_page_request(request))) {
        if (auto file = parts_.files->find(request)) {
            *route_label = "static";
            return *std::move(file);
        }
        // a mistyped or old address: a person gets the interface, which says so
        if (match.route == nullptr && !match.other_method && is_page_request(request)) {
            if (auto page = parts_.files->page_for_unknown(request)) {
                *route_label = "static";
                return *std::move(page);
            }
        }
    }
    describe_peer(job, request);
    if (access != Access::open) {
        const auto audited = [&](Response response) {
            if (response.status == 401 || response.status == 403)
                audit_response(request, access, parts_.policy, response);
            return response;
        };
        if (auto refused = identify(request, authenticate(job, request), match.route))
            return audited(*std::move(refused));
        // what exists is told only to those who may read
        if (auto denied = authorize(request, access, parts_.policy)) return *std::move(denied);
        if (auto refused = check_access(request, access)) return audited(*std::move(refused));
        // Some protocols name the tenant in a parameter, which their handlers check against the bound one.
        if (request.identity.role == Role::none && !parts_.policy.opens_all_tenants())
            request.identity.tenant_bound = true;
    }
    if (match.route == nullptr) {
        if (match.other_method)
            return refuse("method", 405, "bad_data", "this path does not support the method " + request.method);
        return refuse("not_found", 404, "not_found", "unknown path: " + request.path);
    }
    *route_label = match.route->pattern;
    request.path_params = std::move(match.path_params);
    if (access == Access::open) {
        // a login page must open with a stale cookie, so a bad credential is no error here
        if (auto identity = parts_.authenticator.authenticate(request); identity.ok()) {
            const bool loopback = request.identity.loopback;
            request.identity = *std::move(identity);
            request.identity.loopback = loopback;
        }
    }
    const std::string_view ingested = access == Access::ingest ? job.body : std::string_view();
    const uint64_t bytes =
        match.route->options.long_body ? ingested.size() : declared_size(request, ingested, parts_.config);
    const RequestMemory::Hold turn(decoding_, std::max(bytes, decoded_size_guess(request, ingested)));
    if (!has_memory_to_decode(bytes)) {
        constexpr uint64_t HOPELESS_RATIO = 8;  // an eighth of the memory, for which retries would fail forever
        if (bytes / HOPELESS_RATIO > parts_.config.decoding_bytes_max)
            return refuse("memory", 413, "too_large",
                          "the request is too large for this server's memory; send smaller ones");
        return refuse("memory", 503, "unavailable",
                      "the server is near its memory limit; retry, or send smaller requests");
    }
    if (match.route->options.long_body) return begin_long_body(job, request, *match.route);
    if (auto refused = take_body(job, request, match.route->options)) return *std::move(refused);
    return attempt(job, request, *match.route, parts_.clock.monotonic_ms());
}

Response Dispatcher::attempt(Job& job, Request& request, const Route& route, int64_t first_attempt_ms) const {
    Response response = route.handler(request);
    if (const auto* offer = response.more.target<SocketOffer>())
        offer->socket->set_access_check([this, request, &route] { return is_still_allowed(request, route); });
    if (auto* live = response.more.target<LiveBody>()) {
        live->tenant = request.identity.tenant;
        live->disconnected = request.disconnected;
        live->is_still_allowed = [this, request, &route] { return is_still_allowed(request, route); };
    }
    const std::optional<Deferral> deferral = take_deferral(response, request);
    if (deferral && !job.last_attempt && parts_.clock.monotonic_ms() - first_attempt_ms < deferral->timeout_ms)
        job.deferred = std::make_shared<DeferredRequest>(
            DeferredRequest{std::move(request), &route, first_attempt_ms, deferral->retry_ms});
    else
        audit_response(request, route.access, parts_.policy, response);
    return response;
}

Response Dispatcher::resume(Job& job) const {
    const std::shared_ptr<DeferredRequest> deferred = std::move(job.deferred);
    Request& request = deferred->request;
    const Route& route = *deferred->route;
    Response response;
    if (job.disconnected && job.disconnected->load(std::memory_order_relaxed))
        response = error_response(503, "unavailable", "the client closed the connection while its request was waiting");
    else if (job.is_shed)
        response = refuse_shed_request();
    else if (route.access != Access::open && !is_still_allowed(request, route))
        response = unauthenticated_response("the credential was revoked while the request was waiting");
    else
        response = attempt(job, request, route, deferred->first_attempt_ms);
    return finish(job, request, std::move(response), route.pattern);
}

bool Dispatcher::is_still_allowed(Request request, const Route& route) const {
    const Identity before = request.identity;
    // An identity service that is unavailable has not revoked anything.
    Result<Identity> identity = parts_.authenticator.authenticate(request);
    if (!identity.ok()) return identity.error().code == Code::unavailable;
    if (identify(request, std::move(identity), &route)) return false;
    // An expired session on loopback, or a user who has lost a role, may still read, but less than before.
    const Identity& now = request.identity;
    const bool keeps_roles = std::all_of(before.roles.begin(), before.roles.end(), [&now](const std::string& role) {
        return std::find(now.roles.begin(), now.roles.end(), role) != now.roles.end();
    });
    return now.tenant == before.tenant && now.user == before.user && keeps_roles &&
           authorise(route.access, now, parts_.policy) == Verdict::allowed;
}

Response Dispatcher::begin_long_body(Job& job, Request& request, const Route& route) const {
    auto body = std::make_unique<LongBody>(std::move(request), route, parts_.config.decoded_bytes_max);
    std::optional<Response> response = body->take(job.body, job.last_part);
    if (response) {
        request = std::move(body->request());
        return *std::move(response);
    }
    INVARIANT(job.upload != nullptr, "only a body that comes in parts goes on");
    job.upload->body = std::move(body);
    job.upload->route_label = route.pattern;
    job.upload->goes_on = true;
    return {};
}

Response Dispatcher::take_part(Job& job) const {
    Upload& upload = *job.upload;
    upload.body->request().disconnected = job.disconnected;
    const RequestMemory::Hold turn(decoding_, decoded_size_guess(upload.body->request(), job.body));
    std::optional<Response> response = upload.body->take(job.body, job.last_part);
    upload.goes_on = !response;
    return finish(job, upload.body->request(), response ? *std::move(response) : Response(), upload.route_label);
}

/// grpc-timeout counts from the call's arrival; a worker may have come to it late.
bool Dispatcher::too_late(const Job& job, const Request& request) const {
    const auto timeout_ms = parse_grpc_timeout_ms(request.header("grpc-timeout"));
    return timeout_ms && parts_.clock.monotonic_ns() - job.ready_ns > *timeout_ms * 1'000'000;
}

Response Dispatcher::finish_grpc(Response response, const std::string& route_label) const {
    if (response.content_type != "application/grpc") response = grpc_refusal(response);
    std::string code;
    for (const auto* fields : {&response.headers, &response.trailers})
        for (const auto& [name, value] : *fields)
            if (name == "grpc-status") code = value;
    grpc_requests_total.at({route_label, code}).add();
    return response;
}

void Dispatcher::describe_peer(const Job& job, Request& request) const {
    const bool key_only = !is_safe(job.head.method) && is_cross_site(job, request);  // see cors.h
    if (key_only) request.headers.erase("cookie");
    request.identity.loopback = !key_only && is_from_here(job, request);
    if (job.encrypted)
        request.headers["x-forwarded-proto"] = "https";  // handlers learn it in one way, with a proxy or without
}

Result<Identity> Dispatcher::authenticate(Job& job, const Request& request) const {
    if (!job.identity) return parts_.authenticator.authenticate(request);
    return parts_.authenticator.confirm(request, *std::exchange(job.identity, std::nullopt));
}

/// A program of this machine that speaks for itself. The address alone proves nothing: a proxy has it, too.
bool Dispatcher::is_from_here(const Job& job, const Request& request) const {
    return job.local_peer != nullptr && !job.entrance->for_proxies && names_loopback(job.head.authority) &&
           !is_forwarded(request) && !parts_.proxies.is_proxy(*job.local_peer);
}

std::optional<Response> Dispatcher::check_origin(const Job& job, const Request& request) const {
    // A container cannot know its own names. Only the local network can rebind a name without a domain, and it can
    // already reach a server that has remote clients.
    const bool is_network_alias = job.local_peer == nullptr && names_single_label(job.head.authority);
    // only HTTP/1.0 may leave Host out, and no browser speaks that
    if (!job.head.authority.empty() && !is_network_alias && !hosts_.serves(job.head.authority)) {
        return refuse(
            "host", 403, "forbidden",
            fmt::format("unknown host {}; add it to http.hosts if it is yours", job.head.authority.substr(0, 100)));
    }
    // a page may open sockets to any site and read what comes, so they are no harmless GET
    if (is_safe(request.method) && !asks_for_web_socket(request)) return std::nullopt;
    if (!is_cross_site(job, request) || is_browser_ingest(parts_.router, job.entrance->path_prefix, request))
        return std::nullopt;
    return refuse("origin", 403, "forbidden",
                  "cross-site requests are not allowed, except to send telemetry with Authorization: Bearer <key>");
}

std::optional<Response> Dispatcher::identify(Request& request, Result<Identity> identity, const Route* route) const {
    if (!identity.ok()) {
        if (identity.error().code == Code::unavailable || identity.error().code == Code::try_again)
            return error_response(identity.error());
        return unauthenticated_response(identity.error().message);
    }
    const bool loopback = request.identity.loopback;
    request.identity = *std::move(identity);
    request.identity.loopback = loopback;
    if (parts_.policy.auth_off && loopback) request.identity.role = Role::admin;
    if (request.identity.role == Role::none && request.identity.user.empty() &&
        request.headers.contains(ORIGIN_TENANT_HEADER)) {
        const std::string_view origin = request.header(ORIGIN_TENANT_HEADER);
        if (!is_tenant_name(origin)) return unauthenticated_response("this monitor or receiver must send a key");
        request.identity.tenant = origin;
        request.identity.tenant_bound = true;
    }

    const auto found = request.headers.find("x-scope-orgid");
    const bool is_named = found != request.headers.end();
    const bool has_account = route != nullptr && route->is_victoria_logs();
    const std::string tenant = is_named ? found->second : has_account ? victoria_logs_tenant(request) : "";
    if (!is_named && (tenant.empty() || request.identity.tenant_bound)) return std::nullopt;
    if (!is_named && tenant.find_first_not_of("0123456789-") != std::string::npos)
        return refuse("tenant", 400, "bad_data", "AccountID and ProjectID must be numbers");
    if (!is_tenant_name(tenant))
        return refuse("tenant", 400, "bad_data", "X-Scope-OrgID must be 1 to 64 characters from A-Z a-z 0-9 _ . -");
    if (request.identity.tenant_bound && tenant != request.identity.tenant)
        return refuse("tenant", 403, "forbidden", "the key's tenant does not match X-Scope-OrgID");
    request.identity.tenant = tenant;
    return std::nullopt;
}

std::optional<Response> Dispatcher::check_access(const Request& request, Policy access) const {
    // as in Loki; data that an earlier release stored for these tenants can still be read and deleted
    if (access == Access::ingest && (request.identity.tenant == "." || request.identity.tenant == ".."))
        return refuse("tenant", 400, "bad_data", "the tenant cannot be named . or ..");
    const bool changes = (access == Access::change || access == Access::edit) && !is_safe(request.method);
    if (changes && !request.identity.session_id.empty() && !parts_.authenticator.csrf_fits(request, request.identity))
        return refuse("csrf", 403, "forbidden", "header X-Belfry-Csrf is missing or belongs to another session");
    return std::nullopt;
}

std::optional<Response> Dispatcher::take_body(Job& job, Request& request, const RouteOptions& options) const {
    const BodyLimit limit = body_limit_of(*request.route, parts_.config, parts_.body_limits);
    if (job.body.size() > limit.sent_bytes)  // the connection does not know routes with an encoded slash
        return refuse("body_too_large", 413, "too_large", Front::body_too_long(limit.sent_bytes, parts_.config));
    std::string encoding = content_encoding_of(request);
    if (options.raw_body) {
        request.content_encoding = std::move(encoding);
        request.body = std::move(job.body);
        return std::nullopt;
    }
    const RequestMeter meter(job.body.size());
    auto body = decode_content(encoding, std::move(job.body), {limit.decoded_bytes, parts_.config.decoded_ratio_max});
    if (!body.ok()) {
        if (body.error().code == Code::try_again) return refuse("memory", 503, "unavailable", body.error().message);
        if (body.error().code == Code::too_large)
            return refuse("decoded_too_large", 413, "too_large", body.error().message);
        const bool unknown = body.error().code == Code::not_found;
        return refuse(unknown ? "unknown_encoding" : "bad_encoding", unknown ? 415 : 400, "bad_data",
                      body.error().message);
    }
    if (is_binary(request.header("content-type"), *body)) {
        request.body = *std::move(body);
        return std::nullopt;
    }
    auto text = decode_text(*std::move(body), content_type_parameter(request.header("content-type"), "charset"),
                            OddBytes::keep);
    if (!text.ok()) return refuse("charset", 415, "bad_data", text.error().message);
    request.body = *std::move(text);
    if (!options.plain_body) {
        if (auto bad = parse_form_body(request.header("content-type"), request.body, QUERY_PAIRS_MAX, &request.form);
            !bad.ok())
            return refuse("bad_form", 400, "bad_data", std::move(bad).context("form").error().message);
    }
    return std::nullopt;
}

}  // namespace belfry::http
