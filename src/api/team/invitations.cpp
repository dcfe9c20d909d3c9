// Invitation links. The token travels in a URL fragment and in request bodies, so that no access log contains it.
#include "api/belfry/session.h"
#include "api/identity/answer.h"
#include "api/identity/login_audit.h"
#include "api/team/routes.h"
#include "base/json.h"
#include "catalog/invitation.h"
#include "http/access.h"
#include "http/route_table.h"

#include <algorithm>

namespace belfry::api {
namespace {

constexpr int64_t INVITATION_DEFAULT_MS = 7 * 86'400'000LL;
constexpr int64_t INVITATION_MAX_MS = 30 * 86'400'000LL;
constexpr size_t INVITATIONS_MAX = 1'000;  // per tenant
constexpr size_t INVITATION_NOTE_BYTES_MAX = 200;

/// An invitation also ends when its creator could no longer create it.
bool is_invitation_valid(const TeamParts& parts, const catalog::Invitation& invitation) {
    if (invitation.expires_ms <= parts.service.clock().now_ms()) return false;
    if (invitation.creator_id.empty()) return parts.authenticator.is_author_valid(invitation.created_by);
    const auto creator = parts.service.accounts().index()->find(invitation.creator_id, "");
    return creator && creator->enabled && std::ranges::any_of(creator->projects, [&](const auto& membership) {
               http::Identity rights{.user = creator->name, .tenant = membership.first};
               parts.service.describe(membership.second, rights);
               return http::may(rights, "members.manage", invitation.tenant);
           });
}

std::vector<catalog::Invitation> invitations_of(const TeamParts& parts, std::string_view tenant) {
    std::vector<catalog::Invitation> out;
    const auto documents = parts.service.accounts().snapshot()->documents(catalog::INVITATION);
    for (const auto& [id, document] : *documents)
        if (document->tenant == tenant) out.push_back(catalog::read_invitation(*document));
    std::ranges::sort(out, {}, &catalog::Invitation::expires_ms);
    return out;
}

/// Leaves the object open.
JsonWriter& begin_invitation(JsonWriter& json, const catalog::Invitation& invitation) {
    json.begin_object().field("id", invitation.id).field("tenant", invitation.tenant).field("role", invitation.role);
    return json.field("created_by", invitation.created_by).field("expires_ms", invitation.expires_ms);
}

http::Response list_invitations(const TeamParts& parts, const http::Request& request) {
    JsonWriter json;
    json.begin_object().key("invitations").begin_array();
    for (const catalog::Invitation& invitation : invitations_of(parts, request.identity.tenant))
        if (is_invitation_valid(parts, invitation))
            begin_invitation(json, invitation).field("note", invitation.note).end_object();
    return http::json_response(json.end_array().end_object().take());
}

Result<catalog::Invitation> requested_invitation(const TeamParts& parts, const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    catalog::Invitation out{
        .tenant = request.identity.tenant, .note = body.string_or("note", ""), .created_by = request.identity.user};
    out.role = TRY(parse_tenant_role(body.string_or("role", "")));
    if (!catalog::Changes::is_tenant_name(out.tenant))
        return make_error(Code::invalid, "invalid tenant name: {}", out.tenant);
    if (out.note.size() > INVITATION_NOTE_BYTES_MAX)
        return make_error(Code::invalid, "note must be at most {} bytes", INVITATION_NOTE_BYTES_MAX);
    const int64_t now_ms = parts.service.clock().now_ms();
    out.expires_ms = body.get("expires_ms").is_null() ? now_ms + INVITATION_DEFAULT_MS : body.int_or("expires_ms", 0);
    if (out.expires_ms <= now_ms || out.expires_ms > now_ms + INVITATION_MAX_MS)
        return make_error(Code::invalid, "expires_ms must be a Unix timestamp in milliseconds within the next 30 days");
    const auto creator = parts.service.accounts().index()->find("", request.identity.user);
    if (creator && !request.identity.roles.empty()) out.creator_id = creator->id;  // a login link has no roles
    return out;
}

Result<http::Response> create_invitation(const TeamParts& parts, const http::Request& request) {
    catalog::Invitation invitation = TRY(requested_invitation(parts, request));
    catalog::Changes& changes = parts.service.accounts().changes();
    size_t pending = 0;
    for (const catalog::Invitation& other : invitations_of(parts, invitation.tenant)) {
        if (is_invitation_valid(parts, other))
            ++pending;
        else
            (void)changes.remove_document(catalog::INVITATION, other.id, other.tenant, request.identity.user);
    }
    if (pending >= INVITATIONS_MAX)
        return make_error(Code::exhausted, "this tenant already has {} pending invitations; revoke some", pending);
    const std::string token = catalog::random_text(catalog::SECRET_LETTERS);
    invitation.id = catalog::to_hex(catalog::digest(token));
    TRY(changes.save_document(catalog::to_document(invitation), request.identity.user));
    JsonWriter json;
    begin_invitation(json, invitation)
        .field("token", token)
        .field("url", parts.base_url(request) + "/#invite=" + token);
    http::Response response = http::json_response(json.end_object().take());
    response.set_header("Cache-Control", "no-store");
    return response;
}

Result<http::Response> revoke_invitation(const TeamParts& parts, const http::Request& request) {
    TRY(parts.service.accounts().changes().remove_document(catalog::INVITATION, path_param(request, "id"),
                                                           request.identity.tenant, request.identity.user));
    return http::empty_response();
}

Result<catalog::Invitation> presented_invitation(const TeamParts& parts,
                                                 const http::Request& request,
                                                 const JsonView& body) {
    const auto documents = parts.service.accounts().snapshot()->documents(catalog::INVITATION);
    const auto found = documents->find(catalog::to_hex(catalog::digest(body.string_or("token", ""))));
    if (found != documents->end()) {
        catalog::Invitation invitation = catalog::read_invitation(*found->second);
        if (is_invitation_valid(parts, invitation)) return invitation;
    }
    audit_login(&parts.service,
                {.via = "invitation", .address = request.remote_address, .failure = "invalid invitation"});
    return make_error(Code::not_found,
                      "this invitation has expired, was revoked or was already used; ask for a new one");
}

Result<http::Response> inspect_invitation(const TeamParts& parts, const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    const catalog::Invitation invitation = TRY(presented_invitation(parts, request, body));
    JsonWriter json;
    return http::json_response(begin_invitation(json, invitation).end_object().take());
}

/// An existing account, if the password is correct, or a new one without `created_ms`.
Result<catalog::Account> invited_account(IdentityService& service, const http::Request& request, const JsonView& body) {
    const std::string name = body.string_or("user", "");
    const std::string password = body.string_or("password", "");
    if (!catalog::is_account_name(name))
        return make_error(Code::invalid, "a user name must be 1 to 64 letters, digits or _ - . @ +");
    if (is_name_available(*service.accounts().index(), name)) {
        catalog::Account account{.id = catalog::random_hex_id(), .name = name, .updated_ms = service.clock().now_ms()};
        TRY(service.check_new_password(password));
        TRY(service.set_password(account, password));
        return account;
    }
    const auto proven = service.log_in({.name = name}, password, request.remote_address);
    if (!proven.ok() && proven.error().code != Code::invalid) return proven.error();
    const auto current = proven.ok() ? service.accounts().index()->find((*proven)->id, "") : nullptr;
    if (!current)
        return make_error(Code::conflict, "the name {} is taken; choose another, or enter that account's password",
                          name);
    return catalog::Account(*current);
}

Result<http::Response> accept_invitation(const TeamParts& parts, const http::Request& request) {
    const JsonView body = TRY(JsonView::parse(request.body));
    const catalog::Invitation invitation = TRY(presented_invitation(parts, request, body));
    catalog::Account account = TRY(invited_account(parts.service, request, body));
    if (!account.projects.try_emplace(invitation.tenant, std::vector{invitation.role}).second)
        return make_error(Code::conflict, "{} is already a member of tenant {}", account.name, invitation.tenant);
    Accounts& accounts = parts.service.accounts();
    // Only one of several concurrent requests can remove it.
    TRY(accounts.changes().remove_document(catalog::INVITATION, invitation.id, invitation.tenant, account.name));
    TRY(account.created_ms == 0 ? accounts.save(account, account.name) : accounts.update(account, account.name));
    audit_login(&parts.service, {.via = "invitation", .address = request.remote_address, .account = &account});
    http::Request in_tenant = request;
    in_tenant.headers["x-scope-orgid"] = invitation.tenant;
    return sign_in_account(parts.authenticator, in_tenant, account, parts.session_ms);
}

}  // namespace

void add_invitation_routes(http::Router& router, const TeamParts& parts) {
    const http::RouteTable<TeamParts> rows = {
        {"GET",
         "/api/v1/belfry/invitations",
         "members.manage",
         list_invitations,
         {.placement = http::Placement::any_node}},
        {"POST", "/api/v1/belfry/invitations", "members.manage", create_invitation, {.fields = "invitations"}},
        {"DELETE", "/api/v1/belfry/invitations/:id", "members.manage", revoke_invitation},
        {"POST", "/api/v1/belfry/invitations/inspect", http::Access::open, inspect_invitation},
        {"POST", "/api/v1/belfry/invitations/accept", http::Access::open, accept_invitation},
    };
    http::add_routes(router, parts, rows, {.plain_body = true});
}

}  // namespace belfry::api
