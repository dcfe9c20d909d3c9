#pragma once

#include "http/message.h"
#include "http/policy.h"

#include <deque>
#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace belfry::http {

using Handler = std::function<Response(const Request&)>;

/// Where a route runs in a raft cluster.
enum class Placement : uint8_t {
    automatic,  // writes on the leader, reads on any node
    any_node,   // after the node has applied all acknowledged writes
    leader,
    this_node,  // at once: it concerns this node's own files or connections
};

/// Where a response has room for warnings, besides the `Warning` header.
enum class WarningField : uint8_t {
    automatic,
    always,        // "warnings", also for a stale read: the body is a query result and not a stored document
    tempo_status,  // Tempo's "status" and "message"
};

struct RouteOptions {
    /// The handler undoes Content-Encoding itself (`Request::content_encoding` says which): no copy on the way in.
    bool raw_body = false;
    /// The body is never a form, although `curl -d` says so: it is not split, and may hold any '%' and '&'.
    bool plain_body = false;
    /// A method of gRPC: its pattern is "/package.Service/Method".
    bool grpc = false;
    /// The body has lines and any length: the handler gets it in blocks of whole lines (long_body.h). Never a form.
    bool long_body = false;
    /// A body as it is sent may be this long, even if http.body_bytes_max is less.
    uint64_t body_bytes_max = 0;
    /// An upload may exceed http.body_total while it makes progress, because its sender cannot split it.
    bool allows_slow_upload = false;
    /// A cheap `read` route that does not wait for a query slot, so that an overloaded server can still be monitored.
    bool skips_query_queue = false;
    Placement placement = Placement::automatic;
    WarningField warnings = WarningField::automatic;
    /// The stored data that it deletes, such as "series". See api/deletion_slots.h.
    std::string_view deletes = {};
    /// The list in api/request_fields.cpp against which its body is checked for unknown fields.
    std::string_view fields = {};
    /// It serves no telemetry and is needed most without a quorum, so shards.auth_grace does not apply.
    bool allows_stale_credentials = false;
    /// The handler writes the audit entry of a failed sign-in, with the user's name.
    bool audits_own_denials = false;
    /// The query parameters that the audit entry of a change includes. Never secrets.
    std::span<const std::string_view> audited_parameters = {};
};

struct Route {
    std::string method;   // "GET", "POST", ...; GET also serves HEAD
    std::string pattern;  // "/api/v1/label/:name/values"; a last segment "*rest" takes the remainder
    Policy access = Access::change;
    Handler handler;
    RouteOptions options = {};

    /// It is mounted below /api/v1/belfry and follows Belfry's conventions, not those of an emulated API.
    [[nodiscard]] bool is_native() const;
    /// It is mounted below /insert, where VictoriaLogs' headers AccountID and ProjectID select the tenant.
    [[nodiscard]] bool is_victoria_logs() const;
    /// It changes something other than by ingestion.
    [[nodiscard]] bool is_change() const;
    /// Never `automatic`.
    [[nodiscard]] Placement placement() const;
};

struct RouteMatch {
    const Route* route = nullptr;  // null: no such path (or, with other_method, no such method)
    bool other_method = false;
    std::map<std::string, std::string, std::less<>> path_params;
};

/// The table of routes; filled before the server starts, const afterwards (then any thread). A literal segment wins
/// over
/// ":name", which wins over "*rest"; two routes of one method and pattern are a BUG.
class Router {
  public:
    void add(std::string method, std::string pattern, Policy access, Handler handler, RouteOptions options = {});
    /// Puts something around every handler added so far; before the server starts.
    void wrap_handlers(const std::function<Handler(const Route&)>& wrap) {
        for (Route& route : routes_)
            route.handler = wrap(route);
    }
    /// Refusals of requests below `prefix` ("/monasca"), the front door's own among them, go through
    /// `reword` on their way out: another system's clients read its error bodies.
    void reword_refusals(std::string prefix, std::function<Response(Response)> reword) {
        rewordings_.emplace_back(std::move(prefix), std::move(reword));
    }
    /// Null: refusals below that path stay as they are.
    [[nodiscard]] const std::function<Response(Response)>* rewording(std::string_view path) const;
    [[nodiscard]] RouteMatch find(std::string_view method, std::string_view path) const;
    /// By an entrance: below its prefix first, then as it is.
    [[nodiscard]] RouteMatch find(std::string_view method, std::string_view prefix, std::string_view path) const;
    [[nodiscard]] const std::deque<Route>& routes() const { return routes_; }

  private:
    struct Pattern {
        std::string text;
        std::vector<std::string> segments;
        std::vector<const Route*> methods;
        bool has_rest = false;
    };
    [[nodiscard]] const Pattern* match(std::string_view path, RouteMatch* out) const;

    std::deque<Route> routes_;  // addresses stay
    std::vector<std::pair<std::string, std::function<Response(Response)>>> rewordings_;
    std::unordered_map<std::string, Pattern> literal_;
    std::vector<Pattern> with_params_;  // most literal first
};

}  // namespace belfry::http
