// The resource kinds of receivers and of the routing configuration that refers to them.
#include "api/belfry/kinds.h"
#include "base/ascii.h"
#include "catalog/document_json.h"
#include "http/roles.h"
#include "notify/method_check.h"
#include "notify/method_types.h"
#include "notify/routing_file.h"
#include "resource/secrets.h"

#include <algorithm>

namespace belfry::api {
namespace {

constexpr std::string_view UNSET_FORMAT = "auto";  // of a receiver that was stored without one

std::vector<resource::Field> receiver_fields() {
    using resource::Type;
    std::vector<std::string_view> types;
    for (const notify::MethodType& type : notify::method_types())
        types.emplace_back(type.type);
    return {
        {.name = "type", .help = "The integration.", .required = true, .choices = types},
        {.name = "address",
         .help = "A URL, email address, integration key or chat ID.",
         .required = true,
         .secret = true},
        {"period_s", Type::integer, "The repeat interval while an alarm fires; 0 notifies once.", "0"},
        {.name = "format",
         .help = "The message format; auto follows the alarm's language.",
         .fallback = R"("message")",
         .choices = {"message", "monasca", UNSET_FORMAT}},
        {.name = "options", .type = Type::labels, .help = "The options of its type.", .secret = true},
        {"former_names", Type::strings, "Earlier names, which routes may still use. A rename adds one."},
    };
}

/// A webhook's URL and an integration key are credentials.
bool has_secret_address(std::string_view type) {
    return type != "EMAIL" && type != "TELEGRAM";
}

JsonView show_receiver(const catalog::Document& document) {
    const JsonView json = resource::json_view(document.json);
    return resource::with_fields(json, {{"format", resource::json_string(json.string_or("format", UNSET_FORMAT))}});
}

JsonView mask_receiver(const JsonView& fields, bool is_writer) {
    const catalog::NotificationMethod method{.type = fields.string_or("type", ""),
                                             .options = catalog::read_pairs(fields.get("options"))};
    JsonWriter options;
    options.begin_object();
    for (const auto& [name, value] : notify::masked_options(method))
        options.field(name, value);
    resource::FieldEdits edits = {{"options", options.end_object().take()}};
    if (!is_writer || has_secret_address(method.type))
        edits.emplace_back("address", resource::json_string(resource::SECRET_MASK));
    return resource::with_fields(fields, edits);
}

Result<catalog::NotificationMethod> read_receiver(const resource::Draft& draft) {
    const JsonView& json = draft.spec;
    if (const auto key = resource::unknown_field(json, receiver_fields(), {"id", "created_ms", "updated_ms", "health"}))
        return make_error(Code::invalid, "unknown notification receiver field: {}", *key);
    catalog::NotificationMethod out{.id = draft.document.id, .tenant = draft.document.tenant};
    for (const auto& [name, field] : {std::pair{"name", &out.name}, {"type", &out.type}, {"address", &out.address}}) {
        const auto text = json.get(name).as_string();
        if (!text) return make_error(Code::invalid, "{} must be a string", name);
        *field = *text;
    }
    if (json.has("period_s")) {
        const auto period = json.get("period_s").as_int();
        if (!period) return make_error(Code::invalid, "period_s must be a whole number of seconds");
        out.period_s = *period;
    }
    out.format = lower(json.string_or("format", ""));
    if (!draft.is_declared && !out.format.empty() && out.format != "message" && out.format != "monasca")
        return make_error(Code::invalid, "format must be message or monasca");
    const JsonView options = json.get("options");
    if (!options.is_null() && !options.is_object())
        return make_error(Code::invalid, "options must be an object of strings");
    for (const std::string& name : options.keys()) {
        const auto text = options.get(name).as_string();
        if (!text) return make_error(Code::invalid, "option {} must be a string", name);
        if (!text->empty()) out.options.emplace_back(name, *text);
    }
    return out;
}

Status restore_address(catalog::NotificationMethod& method, const catalog::NotificationMethod* before) {
    if (before == nullptr) return resource::missing_secret("address");
    method.address = before->address;
    const std::string moved = notify::moved_by(method, *before);
    if (moved.empty()) return {};
    return make_error(Code::invalid, "address must be entered again because {} has changed", moved);
}

Status build_receiver(const notify::NotifyConfig& config, resource::Draft& draft) {
    catalog::NotificationMethod method = TRY(read_receiver(draft));
    catalog::NotificationMethod stored{.format = "message"};
    const catalog::NotificationMethod* before = nullptr;
    if (draft.before != nullptr) {
        stored = TRY(catalog::read_notification_method(*draft.before));
        before = &stored;
        catalog::remember_name(method, stored);
    }
    const JsonView names = draft.spec.get("former_names");
    for (size_t i = 0; draft.is_declared && i < names.size(); ++i)
        if (const std::string name = names.at(i).as_string().value_or("");
            name != method.name && std::ranges::count(method.former_names, name) == 0)
            method.former_names.push_back(name);
    if (method.format.empty()) method.format = stored.format;
    if (method.format == UNSET_FORMAT) method.format.clear();
    if ((draft.is_declared || before != nullptr) && method.address == resource::SECRET_MASK)
        TRY(restore_address(method, before));
    TRY(notify::keep_masked(method, before));
    if (Status checked = notify::check_method(method, config); !checked.ok()) {
        // This error quotes the address, and the errors of an apply end up in logs.
        if (draft.is_declared && has_secret_address(method.type) && checked.error().message.starts_with("Address "))
            return make_error(Code::invalid, "address must be a URL such as https://example.org/hook");
        return checked;
    }
    method.is_restricted = http::writes_by_tenant_role(draft.author);
    draft.document = catalog::to_document(method);
    return {};
}

/// The receiver with this name, or else one that was renamed from it. Null if there is none.
const catalog::Document* routed_receiver(const resource::Draft& draft, const std::string& name) {
    const std::string& tenant = draft.document.tenant;
    if (const auto* named = draft.catalog.document_named(catalog::NOTIFICATION_METHOD, name, tenant)) return named;
    for (const auto all = draft.catalog.documents(catalog::NOTIFICATION_METHOD); const auto& entry : *all) {
        if (entry.second->tenant != tenant) continue;
        const auto method = catalog::read_notification_method(*entry.second);
        if (method.ok() && std::ranges::count(method->former_names, name) > 0) return entry.second.get();
    }
    return nullptr;
}

/// The receivers' own route deletes a routed receiver, and a health check then reports the broken route.
Status check_unrouted(const notify::NotifyConfig& config, const resource::Draft& draft) {
    const std::string& tenant = draft.document.tenant;
    const catalog::Document* document = draft.catalog.document(catalog::ROUTING, tenant, tenant);
    if (document == nullptr || !draft.is_declared) return {};
    const auto routing = notify::parse_routing(notify::routing_source(*document), config);
    if (!routing.ok()) return {};
    const notify::Routing& routes = **routing;
    for (const auto& [name, line] : routes.used) {
        const auto listed = routes.receivers.find(name);
        if (listed != routes.receivers.end() && !listed->second.methods.empty()) continue;
        if (const auto* used = routed_receiver(draft, name); used != nullptr && used->id == draft.document.id)
            return make_error(Code::conflict, "it is still used in line {} of the routing configuration", line);
    }
    return {};
}

Status check_no_routing_file(const notify::NotifyConfig& config, const resource::Draft& draft) {
    if (config.routing_file.empty() || draft.document.tenant != "default") return {};
    return make_error(Code::conflict,
                      "the routing configuration is loaded from {} (alarms.routing_file): edit that file",
                      config.routing_file);
}

Status add_template_files(const notify::NotifyConfig& config,
                          const std::vector<notify::TextFile>& fallback,
                          notify::RoutingSource& source,
                          resource::Draft& draft) {
    std::vector<std::string> missing;
    const std::vector<notify::TextFile> files =
        TRY(notify::read_templates(source.yaml, "", &config.template_files, missing));
    // An export includes the files that were read when it was saved.
    if (draft.is_declared)
        std::erase_if(source.templates, [&](const notify::TextFile& one) {
            return std::ranges::count(files, one.name, &notify::TextFile::name) > 0;
        });
    source.templates.insert(source.templates.begin(), files.begin(), files.end());
    if (source.templates.empty()) source.templates = fallback;
    if (source.templates.empty())
        for (const std::string& pattern : missing)
            draft.warnings.push_back(
                pattern +
                ": no such file; include the templates in the request, or list them in alarms.template_files");
    return {};
}

Status build_routing(const notify::NotifyConfig& config, resource::Draft& draft) {
    TRY(check_no_routing_file(config, draft));
    notify::RoutingSource stored =
        draft.before != nullptr ? notify::routing_source(*draft.before) : notify::RoutingSource();
    const std::string given = draft.spec.string_or("yaml", "");
    notify::RoutingSource source;
    source.templates = notify::routing_source(draft.document).templates;
    source.yaml = stored.yaml;
    source.is_restricted = http::writes_by_tenant_role(draft.author);
    if (given != notify::shown_yaml(stored.yaml)) source.yaml = TRY(notify::restore_secrets(given, stored.yaml));
    // The routing's own route does not return uploaded templates, so an edit of its response keeps them.
    if (draft.is_declared || source.yaml == given) stored.templates.clear();
    TRY(add_template_files(config, stored.templates, source, draft));
    const notify::RoutingPtr routing = TRY(notify::parse_routing(source, config));
    TRY(notify::check_route_receivers(
        *routing, [&](const std::string& name) { return routed_receiver(draft, name) != nullptr; }));
    if (draft.is_declared)
        draft.warnings.insert(draft.warnings.end(), routing->warnings.begin(), routing->warnings.end());
    draft.document = notify::routing_document(draft.author.tenant, source);
    return {};
}

}  // namespace

bool reads_receiver_urls(const http::Request& request, bool is_writer) {
    const std::string mask = lower(request.query.get("mask_secrets").value_or("false"));
    return is_writer && !http::writes_by_tenant_role(request.identity) && (mask == "false" || mask == "0");
}

std::string visible_address(const catalog::NotificationMethod& method, const http::Request& request, bool is_writer) {
    const bool is_shown = has_secret_address(method.type) ? reads_receiver_urls(request, is_writer) : is_writer;
    return is_shown ? method.address : std::string(resource::SECRET_MASK);
}

resource::Kind receiver_kind(const notify::NotifyConfig& config) {
    return {.name = "receiver",
            .help = "A destination for notifications.",
            .stored_as = catalog::NOTIFICATION_METHOD,
            .write = "notifications.write",
            .fields = receiver_fields(),
            .build = [&config](resource::Draft& draft) { return build_receiver(config, draft); },
            .remove = [&config](resource::Draft& draft) { return check_unrouted(config, draft); },
            .show = show_receiver,
            .mask = mask_receiver};
}

resource::Kind routing_kind(notify::Engine& engine) {
    resource::Kind kind{.name = catalog::ROUTING,
                        .help = "The tenant's notification routes.",
                        .write = "notifications.write",
                        .naming = resource::Naming::singleton,
                        .depends_on = {"receiver"}};
    kind.fields = {
        {.name = "yaml", .help = "An Alertmanager configuration.", .required = true, .secret = true},
        {.name = "templates",
         .type = resource::Type::list,
         .help = "Its template files.",
         .fields = {{.name = "name", .help = "The file name.", .required = true},
                    {.name = "text", .help = "Go templates.", .required = true}}},
    };
    kind.build = [&engine](resource::Draft& draft) {
        Status built = build_routing(engine.config(), draft);
        return draft.is_declared ? std::move(built).context("yaml") : built;
    };
    kind.remove = [&engine](resource::Draft& draft) { return check_no_routing_file(engine.config(), draft); };
    kind.after_commit = [&engine](std::span<const resource::Edit> edits, std::string_view /*by*/) {
        for (const resource::Edit& edit : edits)
            engine.reroute((edit.after ? edit.after : edit.before)->tenant);
        return Status();
    };
    kind.mask = [](const JsonView& fields, bool /*is_writer*/) {
        return resource::with_fields(
            fields, {{"yaml", resource::json_string(notify::shown_yaml(fields.string_or("yaml", "")))}});
    };
    kind.is_listed = [](const catalog::Document& document, int64_t /*now_ms*/) {
        return notify::routing_source(document).directory.empty();
    };
    return kind;
}

}  // namespace belfry::api
