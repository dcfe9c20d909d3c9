// Uptime monitors as a resource kind.
#include "catalog/secret.h"
#include "resource/kind.h"
#include "uptime/monitor_book.h"
#include "uptime/monitor_names.h"

#include <algorithm>
#include <cctype>

namespace belfry::uptime {
namespace {

constexpr size_t MONITOR_ID_LETTERS = 16;
constexpr size_t PING_TOKEN_LETTERS = 32;
constexpr size_t PING_TOKEN_LETTERS_MIN = 20;

Status choose_ping_token(Monitor& monitor, const std::string& stored, resource::Draft& draft) {
    const std::string given = draft.spec.string_or("token", "");
    if (monitor.type != Monitor::Type::heartbeat)
        return given.empty() ? Status() : make_error(Code::invalid, "token applies only to heartbeat monitors");
    if (given.empty() || given == resource::SECRET_MASK || given == stored) {
        monitor.token = stored.empty() ? catalog::random_text(PING_TOKEN_LETTERS) : stored;
        if (stored.empty() && !given.empty())
            draft.warnings.emplace_back("no token is stored, so this heartbeat monitor gets a new URL");
        return {};
    }
    const auto is_url_safe = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_';
    };
    if (given.size() < PING_TOKEN_LETTERS_MIN || !std::ranges::all_of(given, is_url_safe))
        return make_error(Code::invalid, "token must have at least {} characters from A-Z a-z 0-9 _ -",
                          PING_TOKEN_LETTERS_MIN);
    for (const auto all = draft.catalog.documents(Monitor::KIND); const auto& entry : *all)
        if (const std::string& json = entry.second->json;
            json.find(given) != std::string::npos && resource::json_view(json).string_or("token", "") == given)
            return make_error(Code::conflict, "token is used by another monitor");
    monitor.token = given;
    return {};
}

Status build_monitor(resource::Draft& draft) {
    Monitor monitor = TRY(Monitor::from_request(resource::with_fields(draft.spec, {{"token", ""}}).dump()));
    if (masked_monitor_name(monitor.name) != monitor.name)
        return make_error(Code::invalid,
                          "name must not contain the query or the password of a URL, because it becomes a label");
    Monitor before;
    if (draft.before != nullptr)
        before = TRY(Monitor::from_document(*draft.before));
    else
        draft.document.id = catalog::random_text(MONITOR_ID_LETTERS);
    // Stored secrets must not reach another server.
    const bool has_moved = monitor.server().scheme != before.server().scheme ||
                           monitor.server().authority() != before.server().authority();
    TRY(monitor.request.restore_secrets(has_moved ? HttpOptions() : before.request));
    TRY(choose_ping_token(monitor, before.token, draft));
    JsonWriter json;
    monitor.write_settings(json.begin_object().field("token", monitor.token), Secrets::included);
    if (draft.author.tenant_bound) json.field("restricted", true);
    draft.document.name = monitor.name;
    draft.document.json = json.end_object().take();
    return {};
}

JsonView mask_monitor(const JsonView& fields, bool /*is_writer*/) {
    const Result<Monitor> monitor = Monitor::from_assignment(fields);
    if (!monitor.ok()) return {};
    JsonWriter json;
    monitor->write_settings(json.begin_object(), Secrets::masked);
    if (monitor->type == Monitor::Type::heartbeat) json.field("token", resource::SECRET_MASK);
    return resource::json_view(json.end_object().text());
}

}  // namespace

const std::vector<resource::Field>& Monitor::fields() {
    using Of = resource::Type;
    static const std::vector<resource::Field> FIELDS = {
        {.name = "type",
         .help = "What it checks.",
         .required = true,
         .choices = {"http", "tcp", "ping", "certificate", "heartbeat"}},
        {"enabled", Of::boolean, "False pauses it.", "true"},
        {.name = "target", .help = "A URL, HOST:PORT or a host.", .url = UrlSecrets::query},
        {"interval_ms", Of::duration, "The time between checks or heartbeats."},
        {"timeout_ms", Of::duration, "The timeout of one check.", "10000"},
        {"retries", Of::integer, "Retries of a failed check before its location is down."},
        {"retry_interval_ms", Of::duration, "The time between retries."},
        {"locations", Of::strings, "Agent names, or server.", R"(["server"])"},
        {"keyword", Of::string, "Text that the HTTP response must contain."},
        {"accepted_statuses", Of::strings, "HTTP statuses such as 401, 200-299 or 2xx."},
        {"verify_tls", Of::boolean, "Whether the certificate is verified.", "true"},
        {"follow_redirects", Of::boolean, "Whether redirects are followed.", "true"},
        {"certificate_days", Of::integer, "The monitor is down if the certificate expires sooner.", "14"},
        {.name = "headers", .type = Of::labels, .help = "HTTP request headers.", .secret = true},
        {"username", Of::string, "For basic authentication."},
        {.name = "password", .help = "For basic authentication.", .secret = true},
        {.name = "bearer_token", .help = "Sent in the Authorization header.", .secret = true},
        {"schedule", Of::string, "A cron expression that replaces a heartbeat's interval."},
        {"time_zone", Of::string, "The schedule's time zone."},
        {"grace_ms", Of::duration, "How late a heartbeat may be."},
    };
    return FIELDS;
}

resource::Kind MonitorBook::resource_kind() {
    resource::Kind kind{.name = "uptime_monitor",
                        .help = "A check of a URL, port, host or certificate, or a job's heartbeat.",
                        .stored_as = Monitor::KIND,
                        .write = "monitors.write",
                        .per_tenant_max = MONITORS_MAX,
                        .fields = Monitor::fields(),
                        .build = build_monitor,
                        .mask = mask_monitor};
    kind.fields.push_back({.name = "token",
                           .help = "The secret in a heartbeat's URL; generated if omitted.",
                           .max = 128,
                           .secret = true});
    kind.before_commit = [this](const resource::Edit& edit) -> Status {
        if (!edit.before || !edit.after) return {};
        const Monitor monitor = TRY(Monitor::from_document(*edit.after));
        const std::lock_guard lock(write_mutex_);
        return prepare_update(monitor, edit.after->updated_by);
    };
    kind.after_commit = [this](std::span<const resource::Edit> edits, std::string_view by) -> Status {
        for (const resource::Edit& edit : edits) {
            if (edit.after) continue;
            const std::lock_guard lock(write_mutex_);
            const Monitor monitor{.id = edit.before->id, .tenant = edit.before->tenant};
            TRY(remove_if_stored(PingRecord::KIND, monitor, by));
            TRY(remove_if_stored(OUTAGE_KIND, monitor, by));
        }
        return {};
    };
    return kind;
}

}  // namespace belfry::uptime
