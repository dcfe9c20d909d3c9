#pragma once

#include "base/clock.h"
#include "base/request_memory.h"
#include "http/access.h"
#include "http/body_limits.h"
#include "http/fwd.h"
#include "http/host_policy.h"
#include "http/http_config.h"
#include "http/job.h"
#include "http/message.h"
#include "http/proxy_watch.h"

namespace belfry::http {

/// What stands between a request and its handler, in this order: Host and Origin, who it is, tenant, route, may it,
/// body decoding, handler, security headers, compression. Const: any worker, many at once.
class Dispatcher {
  public:
    struct Parts {
        const HttpConfig& config;
        const AccessPolicy& policy;
        const Router& router;
        Authenticator& authenticator;
        const StaticFiles* files;  // null: no pages
        Clock& clock;
        ProxyWatch& proxies;
        ReserveMemory reserve_memory = {};
        std::span<const BodyLimitRule> body_limits = {};
    };
    explicit Dispatcher(Parts parts) : parts_(std::move(parts)), hosts_(parts_.config.hosts) {}

    /// The whole answer to a job, framed: takes its body.
    [[nodiscard]] Response answer(Job& job) const;
    /// The tenant that a query is scheduled for, "" if its credential is invalid, or nothing if the job is not a query.
    /// Leaves the route and the identity in the job for `answer`, which checks the permissions.
    [[nodiscard]] std::optional<std::string> query_tenant(Job& job) const;

  private:
    [[nodiscard]] Response run(Job& job, Request& request, std::string* route_label) const;
    /// Calls the handler. If it defers the request, that moves into `job`, and the response is to be discarded.
    [[nodiscard]] Response attempt(Job& job, Request& request, const Route& route, int64_t first_attempt_ms) const;
    [[nodiscard]] Response resume(Job& job) const;
    /// Does the credential of an earlier request still grant that access, to the same tenant?
    [[nodiscard]] bool is_still_allowed(Request request, const Route& route) const;
    [[nodiscard]] bool too_late(const Job& job, const Request& request) const;
    /// What every answer gets on its way out.
    [[nodiscard]] Response finish(const Job& job,
                                  const Request& request,
                                  Response response,
                                  const std::string& route_label) const;
    [[nodiscard]] Response begin_long_body(Job& job, Request& request, const Route& route) const;
    [[nodiscard]] Response take_part(Job& job) const;
    [[nodiscard]] Response finish_grpc(Response response, const std::string& route_label) const;
    void compress(const Request& request, Response& response) const;
    /// Sets what the authenticator reads besides the client's headers.
    void describe_peer(const Job& job, Request& request) const;
    [[nodiscard]] Result<Identity> authenticate(Job& job, const Request& request) const;
    [[nodiscard]] bool is_from_here(const Job& job, const Request& request) const;
    [[nodiscard]] std::optional<Response> check_origin(const Job& job, const Request& request) const;
    [[nodiscard]] std::optional<Response> identify(Request& request,
                                                   Result<Identity> identity,
                                                   const Route* route) const;
    [[nodiscard]] std::optional<Response> check_access(const Request& request, Policy access) const;
    [[nodiscard]] std::optional<Response> take_body(Job& job, Request& request, const RouteOptions& options) const;

    Parts parts_;
    HostPolicy hosts_;
    mutable RequestMemory decoding_{parts_.config.decoding_bytes_max};
};

/// [A-Za-z0-9_.-]{1,64}
[[nodiscard]] bool is_tenant_name(std::string_view text);

}  // namespace belfry::http
