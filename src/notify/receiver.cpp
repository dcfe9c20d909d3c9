#include "notify/receiver.h"

#include "base/setting_names.h"
#include "notify/receiver_kinds.h"

namespace belfry::notify {
namespace {

constexpr std::string_view GLOBAL_KEYS[] = {"smtp_from",
                                            "smtp_smarthost",
                                            "smtp_hello",
                                            "smtp_auth_username",
                                            "smtp_auth_password",
                                            "smtp_auth_password_file",
                                            "smtp_auth_identity",
                                            "smtp_auth_secret",
                                            "smtp_auth_secret_file",
                                            "smtp_require_tls",
                                            "smtp_tls_config",
                                            "smtp_force_implicit_tls",
                                            "jira_api_url",
                                            "slack_api_url",
                                            "slack_api_url_file",
                                            "slack_app_token",
                                            "slack_app_token_file",
                                            "slack_app_url",
                                            "victorops_api_key",
                                            "victorops_api_key_file",
                                            "victorops_api_url",
                                            "pagerduty_url",
                                            "opsgenie_api_key",
                                            "opsgenie_api_key_file",
                                            "opsgenie_api_url",
                                            "rocketchat_api_url",
                                            "rocketchat_token",
                                            "rocketchat_token_file",
                                            "rocketchat_token_id",
                                            "rocketchat_token_id_file",
                                            "wechat_api_url",
                                            "wechat_api_secret",
                                            "wechat_api_secret_file",
                                            "wechat_api_corp_id",
                                            "telegram_api_url",
                                            "telegram_bot_token",
                                            "telegram_bot_token_file",
                                            "webex_api_url",
                                            "mattermost_webhook_url",
                                            "mattermost_webhook_url_file",
                                            "http_config",
                                            "resolve_timeout"};

Error at_line(const YamlNode& node, const std::string& what) {
    return make_error(Code::invalid, "line {}: {}", node.line(), what);
}

}  // namespace

Status check_global(const YamlNode& global, std::vector<std::string>* warnings) {
    if (global.is_null()) return {};
    if (!global.is_map()) return at_line(global, "global must be a map");
    for (const auto& [key, value] : global.items()) {
        if (std::ranges::count(GLOBAL_KEYS, key.text()) > 0) continue;
        Error unknown = at_line(key, fmt::format("unknown key {} in global", key.text()));
        if (warnings == nullptr || controls_data_flow(key.text())) return unknown;
        warnings->push_back(unknown.message + "; it is ignored");
    }
    return {};
}

std::vector<const YamlNode*> secret_keys(const YamlNode& document) {
    std::vector<const YamlNode*> out;
    const ReceiverContext context{
        .global = document.find("global"), .library = nullptr, .read_file = {}, .secret_keys = &out};
    if (context.global != nullptr)
        for (const auto& [key, value] : context.global->items())
            if (std::ranges::count(GLOBAL_KEYS, key.text()) == 0) out.push_back(&key);
    const YamlNode* receivers = document.find("receivers");
    for (size_t i = 0; receivers != nullptr && i < receivers->size(); ++i)
        for (const auto& [key, list] : receivers->at(i).items()) {
            const ReceiverKind* kind = find_receiver_kind(key.text());
            if (kind == nullptr && key.text() != "name" && key.text() != "labels") out.push_back(&key);
            for (size_t k = 0; kind != nullptr && k < list.size(); ++k) {
                ReceiverSettings settings(list.at(k), kind->list, context);
                catalog::NotificationMethod method;
                (void)settings.node("send_resolved");
                kind->read(settings, method);
                (void)settings.finish();
            }
        }
    return out;
}

Result<Receiver> read_receiver(const YamlNode& node,
                               const ReceiverContext& context,
                               const NotifyConfig& config,
                               std::vector<std::string>& warnings) {
    Receiver out;
    if (node.is_scalar()) {
        out.name = node.text();
        return out;
    }
    if (!node.is_map()) return at_line(node, "a receiver must be a map");
    const YamlNode* name = node.find("name");
    if (!name || name->text().empty()) return at_line(node, "a receiver needs a name");
    out.name = name->text();
    for (const auto& [key, list] : node.items()) {
        if (key.text() == "name" || key.text() == "labels" || list.is_null()) continue;
        const ReceiverKind* kind = find_receiver_kind(key.text());
        if (!kind && !context.directory.empty()) {
            out.skipped = fmt::format("line {}: {} is skipped: unknown integration", key.line(), key.text());
            warnings.push_back(out.skipped);
            continue;
        }
        if (!kind) return at_line(key, fmt::format("unknown key {} in receiver {}", key.text(), out.name));
        if (!list.is_sequence()) return at_line(list, key.text() + " must be a list");
        for (size_t i = 0; i < list.size(); ++i) {
            ReceiverSettings settings(list.at(i), kind->list, context);
            catalog::NotificationMethod method;
            method.id = fmt::format("{}{}:{}", RECEIVER_ID, out.name, out.methods.size());
            method.name = out.name;
            method.is_restricted = context.is_restricted;
            if (!settings.flag("send_resolved", kind->sends_resolved))
                method.options.emplace_back("send_resolved", "false");
            kind->read(settings, method);
            TRY(settings.finish());
            for (const std::string& warning : settings.warnings())  // those about `global` recur
                if (std::ranges::count(warnings, warning) == 0) warnings.push_back(warning);
            if (!settings.skipped().empty()) {
                out.skipped = settings.skipped();
                continue;
            }
            auto prepared = prepare_method(method, config, context.library, settings.connection(), kind->safety);
            if (!prepared.ok()) return at_line(list.at(i), fmt::format("{}: {}", kind->list, prepared.error().message));
            out.methods.push_back(*std::move(prepared));
        }
    }
    return out;
}

}  // namespace belfry::notify
