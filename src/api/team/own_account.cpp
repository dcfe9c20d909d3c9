// The caller's own password and sessions. A server administrator can list and revoke everybody's sessions.
#include "api/belfry/session.h"
#include "api/identity/answer.h"
#include "api/team/routes.h"
#include "base/json.h"
#include "http/access.h"
#include "http/route_table.h"

#include <map>

namespace belfry::api {
namespace {

/// Invalidates all sessions and tokens of the account, and gives this browser a new session.
Result<http::Response> change_own_password(const TeamParts& parts, const http::Request& request) {
    const auto own = session_account(parts.authenticator, request);
    if (!own || !own->issuer.empty())
        return make_error(Code::invalid, "only a user who signed in with a password can change it");
    const JsonView body = TRY(JsonView::parse(request.body));
    const std::string password = body.string_or("password", "");
    TRY(parts.service.check_new_password(password));
    const auto proven =
        parts.service.log_in({.name = own->name}, body.string_or("current_password", ""), request.remote_address);
    if (!proven.ok() && proven.error().code == Code::exhausted)
        return http::error_response(429, "too_many_requests", proven.error().message);
    if (!proven.ok())
        return proven.error().code == Code::invalid ? make_error(Code::invalid, "the current password is wrong")
                                                    : proven.error();
    catalog::Account account = **proven;
    TRY(parts.service.set_password(account, password));
    TRY(parts.service.accounts().update(account, account.name));
    return sign_in_account(parts.authenticator, request, account, parts.session_ms);
}

std::map<catalog::Digest, catalog::Session> sessions_for(const TeamParts& parts,
                                                         const http::Request& request,
                                                         bool of_all_users) {
    Authenticator& auth = parts.authenticator;
    const auto own = auth.sessions().find(request.identity.session_id.empty() ? "" : auth.session_secret(request));
    auto out = auth.sessions().list();
    if (!of_all_users) std::erase_if(out, [&](const auto& item) { return !own || item.second.user != own->user; });
    return out;
}

http::Response list_sessions(const TeamParts& parts, const http::Request& request) {
    const bool of_all_users = request.param("all").value_or("false") != "false";
    if (of_all_users)
        if (auto denied = http::authorize(request, "users.manage")) return *std::move(denied);
    JsonWriter json;
    json.begin_object().key("sessions").begin_array();
    for (const auto& [key, session] : sessions_for(parts, request, of_all_users)) {
        http::Identity identity;
        if (!parts.authenticator.describe_session(session, "", identity)) continue;
        json.begin_object().field("id", session.id).field("user", identity.user);
        json.field("created_ms", session.created_ms).field("last_used_ms", session.last_used_ms);
        json.field("address", session.client.address).field("user_agent", session.client.user_agent);
        json.field("current", session.id == request.identity.session_id).end_object();
    }
    return http::json_response(json.end_array().end_object().take());
}

Result<http::Response> revoke_session(const TeamParts& parts, const http::Request& request) {
    const std::string id = path_param(request, "id");
    for (const auto& [key, session] : sessions_for(parts, request, http::may(request.identity, "users.manage"))) {
        if (session.id != id) continue;
        TRY(parts.authenticator.sessions().revoke(key));
        return http::empty_response();
    }
    return make_error(Code::not_found, "session not found");
}

Result<http::Response> revoke_other_sessions(const TeamParts& parts, const http::Request& request) {
    for (const auto& [key, session] : sessions_for(parts, request, false))
        if (session.id != request.identity.session_id) TRY(parts.authenticator.sessions().revoke(key));
    return http::empty_response();
}

}  // namespace

void add_own_account_routes(http::Router& router, const TeamParts& parts) {
    const http::RouteTable<TeamParts> rows = {
        {"PUT", "/api/v1/belfry/account/password", "account.manage", change_own_password},
        {"GET", "/api/v1/belfry/sessions", "account.manage", list_sessions, {.placement = http::Placement::any_node}},
        {"DELETE", "/api/v1/belfry/sessions", "account.manage", revoke_other_sessions},
        {"DELETE", "/api/v1/belfry/sessions/:id", "account.manage", revoke_session},
    };
    http::add_routes(router, parts, rows, {.plain_body = true});
}

}  // namespace belfry::api
