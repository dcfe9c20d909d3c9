#include "audit/requests.h"

#include "base/json.h"
#include "base/scope_exit.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace belfry::audit {
namespace {

constexpr size_t FORWARDED_BYTES_MAX = 120;
constexpr size_t PATH_BYTES_MAX = 1'000;  // in memory; the stored form is shorter

thread_local RequestContext* request_context = nullptr;

std::string credential_type(const http::Request& request) {
    const http::Identity& identity = request.identity;
    if (request.method == "KAFKA") return "kafka";
    if (!identity.session_id.empty()) return "session";
    if (identity.user.empty()) return "";
    return identity.user.starts_with("key:") || request.header("x-auth-token").empty() ? "key" : "token";
}

std::string audited_path(Category category, const http::Request& request, const http::Action& action) {
    const bool is_secret = action.auditing == http::Auditing::without_path;
    // A mistyped heartbeat URL matches no route, but still contains its token.
    if (request.route == nullptr && (is_secret || category == Category::denial)) return "(unknown route)";
    return is_secret ? request.route->pattern : request.path.substr(0, PATH_BYTES_MAX);
}

/// Omits the query string and the body, which can contain secrets.
Entry request_entry(Category category, const http::Request& request, const http::Action& action) {
    Entry entry{.category = category, .actor = actor_of(request), .action = std::string(action.name)};
    entry.target = request.method + " " + audited_path(category, request, action);
    const bool is_unattributed = category == Category::denial && request.identity.user.empty();
    if (request.identity.tenant_bound || (action.scope != http::Scope::installation && !is_unattributed))
        entry.tenants = {request.identity.tenant};
    return entry;
}

/// Omits line filters, because they often quote the leaked secret that is being deleted.
std::string deleted_range(const http::Request& request) {
    std::string out;
    for (const char* name : {"match[]", "query", "start", "end"}) {
        for (const std::string& value : request.params(name)) {
            const size_t end = std::min(value.find('}'), value.size()) + 1;
            out += fmt::format("{}{}={}{}", out.empty() ? "" : " ", name, value.substr(0, end),
                               end < value.size() ? " (filters omitted)" : "");
        }
    }
    return out;
}

std::string parameter_text(const http::Request& request, std::span<const std::string_view> names) {
    std::string out;
    for (const std::string_view name : names)
        if (const std::optional<std::string> value = request.param(name))
            out += fmt::format("{}{}={}", out.empty() ? "" : " ", name, value->substr(0, PATH_BYTES_MAX));
    return out;
}

http::Handler capture_audited_handler(const http::Route& route, Log& log) {
    return [&log, &action = route.access.action(), inner = route.handler](const http::Request& request) {
        RequestContext context{.actor = actor_of(request)};
        RequestContext* const outer = std::exchange(request_context, &context);
        const ScopeExit restore([outer] { request_context = outer; });
        http::Response response = inner(request);
        // A failed script is recorded too, because it may have exported rows.
        if (context.captured_sources.empty() || !http::may(request.identity, "pxl.payloads")) return response;
        Entry entry = request_entry(Category::capture, request, action);
        entry.detail = fmt::format("read {}", fmt::join(context.captured_sources, ", "));
        const Result<JsonView> body = JsonView::parse(request.body);
        const std::string script = body.ok() ? body->string_or("name", "") : "";
        if (!script.empty()) entry.detail += "; script " + script.substr(0, PATH_BYTES_MAX);
        log.note(std::move(entry));
        return response;
    };
}

http::Handler audited_handler(const http::Route& route, Log& log) {
    const http::Action& action = route.access.action();
    if (action.auditing == http::Auditing::captured_values) return capture_audited_handler(route, log);
    if (action.access == http::Access::read || action.access == http::Access::ingest) return route.handler;
    const bool is_recorded = route.is_change() || action.auditing == http::Auditing::all_requests;
    return [&log, &action, is_recorded, deletes = !route.options.deletes.empty(),
            parameters = route.options.audited_parameters, inner = route.handler](const http::Request& request) {
        RequestContext context{.actor = actor_of(request)};
        if (action.access == http::Access::open)
            context.actor.user = context.actor.via = "";  // the handler authenticates
        RequestContext* const outer = std::exchange(request_context, &context);
        const ScopeExit restore([outer] { request_context = outer; });
        http::Response response = inner(request);
        const bool may_have_effect = response.status < 300 || (deletes && response.status >= 500);
        const bool is_empty_apply = action.auditing == http::Auditing::catalog_changes && context.changes == 0;
        if (is_recorded && may_have_effect && context.entry_bytes == 0 && !is_empty_apply) {
            const std::string detail = deletes ? fmt::format("status {}: {}", response.status, deleted_range(request))
                                               : context.detail + parameter_text(request, parameters);
            record_changes(log, request, action, {detail});
        }
        return response;
    };
}

void note_denial(Log& log, const http::AccessEvent& event) {
    const http::Request& request = event.request;
    if (request.route != nullptr && request.route->options.audits_own_denials) return;
    Entry entry = request_entry(Category::denial, request, event.action);
    entry.detail = event.status == 401 ? "not authenticated" : "forbidden";
    const std::string_view requested = request.header("x-scope-orgid").substr(0, 64);
    if (!requested.empty() && requested != request.identity.tenant)
        entry.detail += fmt::format("; requested tenant {}", requested);
    log.note(std::move(entry));
}

}  // namespace

Actor actor_of(const http::Request& request) {
    std::string_view forwarded = request.header("x-forwarded-for");
    forwarded.remove_prefix(forwarded.size() - std::min(forwarded.size(), FORWARDED_BYTES_MAX));  // proxies append
    return {.user = request.identity.user,
            .via = credential_type(request),
            .address = request.remote_address,
            .forwarded_for = std::string(forwarded)};
}

RequestContext* current_request() {
    return request_context;
}

void record_changes(Log& log,
                    const http::Request& request,
                    const http::Action& action,
                    const std::vector<std::string>& details) {
    Entry entry = request_entry(Category::change, request, action);
    for (const std::string& detail : details) {
        entry.detail = detail;
        log.note(entry);
    }
    (void)log.flush();  // the change has been made; a later flush retries
}

void audit_handlers(http::Router& router, Log& log) {
    router.wrap_handlers([&log](const http::Route& route) { return audited_handler(route, log); });
}

http::AccessPolicy with_audit_hook(http::AccessPolicy policy, Log& log) {
    policy.audit = [&log](const http::AccessEvent& event) { note_denial(log, event); };
    return policy;
}

}  // namespace belfry::audit
