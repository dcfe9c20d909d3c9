#include "notify/receiver_settings.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/setting_names.h"
#include "base/text.h"
#include "http/connection_config.h"
#include "notify/text.h"
#include "notify/text_library.h"
#include "templates/format.h"

namespace belfry::notify {
namespace {

bool is_secret_stand_in(const std::string& text) {
    return text == "<secret>";
}

/// Without these, a notification would go to a default channel, or to every device.
constexpr std::string_view RECIPIENT_KEYS[] = {"channel", "device"};
constexpr std::string_view CONNECTION_SECTIONS[] = {"http_config", "basic_auth", "authorization"};

bool is_misspelling(std::string_view key, std::string_view known) {
    constexpr size_t TYPOS_MAX = 2;
    return known.size() > 2 * TYPOS_MAX && edit_distance(key, known) <= TYPOS_MAX;
}

/// Default templates, by the end of their name, and the part of Belfry's message that replaces them. The first match wins.
struct DefaultText {
    std::string_view name, part, markup;
};
constexpr DefaultText DEFAULT_TEXTS[] = {{"slack.default.title", "title", "html"},
                                         {"slack.default.fallback", "title", "html"},
                                         {"slack.default.text", "text", "html"},
                                         {"pagerduty.default.description", "title", ""},
                                         {"opsgenie.default.message", "title", ""},
                                         {"opsgenie.default.description", "all", ""},
                                         {"discord.default.message", "text", "markdown"},
                                         {"webex.default.message", "all", "markdown"},
                                         {"telegram.default.message", "all", ""},
                                         {"msteamsv2.default.title", "title", "markdown"},
                                         {".title", "title", ""},
                                         {".summary", "title", ""},
                                         {".fallback", "title", ""},
                                         {".entity_display_name", "title", ""},
                                         {".text", "text", "markdown"},
                                         {"message", "text", ""},
                                         {".titlelink", "link", ""},
                                         {".clientURL", "link", ""},
                                         {".url", "link", ""}};

}  // namespace

ReceiverSettings::ReceiverSettings(const YamlNode& node, std::string_view kind, const ReceiverContext& context)
    : node_(node), kind_(kind), context_(context) {
    if (!node.is_map()) fail(node, fmt::format("an entry of {} must be a map", kind));
}

void ReceiverSettings::fail(const YamlNode& at, std::string_view what) {
    if (error_.ok()) error_ = make_error(Code::invalid, "line {}: {}", at.line(), what);
}

void ReceiverSettings::warn(const YamlNode& at, std::string_view what) {
    warnings_.push_back(fmt::format("line {}: {}", at.line(), what));
}

void ReceiverSettings::skip(std::string_view why) {
    warn(node_, fmt::format("{} is skipped: {}", kind_, why));
    skipped_ = warnings_.back();
}

void ReceiverSettings::need(const std::string& value, std::string_view what) {
    if (value.empty()) fail(node_, fmt::format("{} needs {}", kind_, what));
}

const YamlNode* ReceiverSettings::node(std::string_view key) {
    known_.emplace_back(key);
    const YamlNode* found = node_.find(key);
    return found && !found->is_null() ? found : nullptr;
}

const YamlNode* ReceiverSettings::find(std::string_view key, std::string_view global_key) {
    if (const YamlNode* own = node(key)) return own;
    const YamlNode* global = context_.global && !global_key.empty() ? context_.global->find(global_key) : nullptr;
    return global && !global->is_null() ? global : nullptr;
}

std::string ReceiverSettings::text(std::string_view key, std::string_view global_key, std::string_view fallback) {
    const YamlNode* found = find(key, global_key);
    if (!found) return std::string(fallback);
    if (!found->is_scalar()) fail(*found, fmt::format("{} must be a string", key));
    if (is_secret_stand_in(found->text()))
        fail(*found, fmt::format("{} is <secret>, the placeholder for a hidden value: enter it again", key));
    return found->text();
}

std::string ReceiverSettings::read_named(const YamlNode& path) {
    if (!context_.read_file) {
        fail(path, "file references are allowed only in alarms.routing_file: specify the value inline");
        return "";
    }
    auto content = context_.read_file(path.text());
    if (!content.ok()) fail(path, content.error().message);
    return content.ok() ? std::string(trim_blanks(*content)) : std::string();
}

void ReceiverSettings::hide(std::string_view key) const {
    for (const auto& [name, value] : node_.items())
        if (context_.secret_keys != nullptr && name.text() == key) context_.secret_keys->push_back(&name);
}

std::string ReceiverSettings::secret(std::string_view key, std::string_view global_key) {
    hide(key);
    const std::string file_key = std::string(key) + "_file";
    const YamlNode* own_file = node(file_key);
    if (own_file && node(key)) fail(*own_file, fmt::format("at most one of {} and {} may be set", key, file_key));
    if (own_file) return read_named(*own_file);
    if (std::string value = text(key, global_key); !value.empty()) return value;
    const YamlNode* file = global_key.empty() ? nullptr : find(file_key, std::string(global_key) + "_file");
    return file ? read_named(*file) : "";
}

bool ReceiverSettings::flag(std::string_view key, bool fallback, std::string_view global_key) {
    const YamlNode* found = find(key, global_key);
    if (!found) return fallback;
    const auto value = found->as_bool();
    if (!value) fail(*found, fmt::format("{} must be true or false", key));
    return value.value_or(fallback);
}

std::string ReceiverSettings::define(const YamlNode& at, std::string_view source, bool html) {
    if (context_.secret_keys != nullptr || source.find("{{") == std::string_view::npos) return constant(source);
    if (auto tried = try_text(source, context_.library); !tried.ok()) {
        if (context_.directory.empty() && !tolerates_templates_)
            fail(at, tried.error().message);
        else if (std::ranges::any_of(RECIPIENT_KEYS, [&](std::string_view key) { return node_.find(key) == &at; }))
            skip(tried.error().message);
        else
            warn(at, "the template is ignored: " + tried.error().message);
        return constant("");
    }
    const std::string name = fmt::format("~{}", ++defined_);
    definitions_ += fmt::format("{{{{ define \"{}\" }}}}{}{{{{ end }}}}", name, source);
    return fmt::format("({} \"{}\" $)", html ? "include_html" : "include", name);
}

std::string ReceiverSettings::constant(std::string_view text) {
    return templates::quote(text);
}

bool ReceiverSettings::has_default_texts() const {
    constexpr std::string_view TEXT_KEYS[] = {"title",         "text", "message",      "description",
                                              "state_message", "html", "message_text", "parse_mode"};
    return context_.library == text_library() &&
           std::ranges::none_of(TEXT_KEYS, [&](std::string_view key) { return node_.find(key) != nullptr; });
}

std::string ReceiverSettings::text_or_default(std::string_view key,
                                              std::string_view fallback,
                                              int characters_max,
                                              bool html) {
    const size_t warnings = warnings_.size();
    const YamlNode* own = node(key);
    std::string out = own ? define(*own, text(key), html) : "";
    if (!own || warnings_.size() > warnings) out = define(node_, fallback, html);
    const std::string_view called = fallback.substr(0, fallback.rfind('"'));
    const auto* usual =
        std::ranges::find_if(DEFAULT_TEXTS, [&](const DefaultText& one) { return called.ends_with(one.name); });
    if (!own && usual != std::end(DEFAULT_TEXTS) && has_default_texts())
        out = fmt::format(R"((or (belfryMessage "{}" "{}" {}) {}))", usual->part, html ? "html" : usual->markup,
                          characters_max, out);
    return characters_max == 0 ? out : fmt::format("(cut {} {})", characters_max, out);
}

std::string ReceiverSettings::expanded(std::string_view key, std::string_view fallback, int characters_max) {
    return text_or_default(key, fallback, characters_max, false);
}

std::string ReceiverSettings::expanded_html(std::string_view key, std::string_view fallback, int characters_max) {
    return text_or_default(key, fallback, characters_max, true);
}

std::string ReceiverSettings::object(const Members& members) {
    std::string out = "(dict";
    for (const auto& [name, expression] : members)
        out += fmt::format(" {} {}", constant(name), expression);
    return out + ")";
}

std::string ReceiverSettings::tree(const YamlNode& value) {
    if (value.is_map()) {
        std::string out = "(dict";
        for (const auto& [key, item] : value.items())
            out += fmt::format(" {} {}", constant(key.text()), tree(item));
        return out + ")";
    }
    if (value.is_sequence()) {
        std::string out = "(list";
        for (size_t i = 0; i < value.size(); ++i)
            out += " " + tree(value.at(i));
        return out + ")";
    }
    if (value.is_null()) return "nil";
    if (const auto truth = value.as_bool()) return *truth ? "true" : "false";
    if (const auto number = value.as_int()) return std::to_string(*number);
    return fmt::format("(structured {})", define(value, value.text(), false));
}

std::string ReceiverSettings::strings(const YamlNode& map) {
    Members members;
    for (const auto& [key, value] : map.items())
        members.emplace_back(key.text(), value.is_map() ? strings(value)
                                         : value.is_scalar() && key.text() != "short"
                                             ? define(value, value.text(), false)
                                             : tree(value));
    return object(members);
}

std::string ReceiverSettings::list(std::string_view key,
                                   const std::vector<std::string_view>& fields,
                                   const Members& defaults) {
    const YamlNode* entries = node(key);
    if (!entries) return "(list)";
    if (!entries->is_sequence()) {
        fail(*entries, fmt::format("{} must be a list", key));
        return "(list)";
    }
    std::string out = "(list";
    for (size_t i = 0; i < entries->size(); ++i) {
        const YamlNode& entry = entries->at(i);
        if (!entry.is_map()) fail(entry, fmt::format("an entry of {} must be a map", key));
        for (const auto& [name, value] : entry.items())
            if (std::find(fields.begin(), fields.end(), name.text()) == fields.end()) unknown(name, key);
        out += fmt::format(" (merge {} {})", object(defaults), strings(entry));
    }
    return out + ")";
}

void ReceiverSettings::unused(std::initializer_list<std::string_view> keys) {
    for (const std::string_view key : keys)
        if (const YamlNode* found = node(key))
            warnings_.push_back(fmt::format("line {}: {} of {} has no effect in Belfry", found->line(), key, kind_));
}

void ReceiverSettings::read_http(catalog::NotificationMethod& method) {
    const YamlNode* http = find("http_config", "http_config");
    const YamlNode* follows = http ? http->find("follow_redirects") : nullptr;
    if (!follows || follows->as_bool() != false) method.options.emplace_back("follow_redirects", "true");
    if (!http) return;
    ReceiverSettings own(*http, "http_config", context_);
    const auto authorize = [&](const std::string& value) { method.options.emplace_back("authorization", value); };
    if (const YamlNode* basic = own.node("basic_auth")) {
        ReceiverSettings user(*basic, "basic_auth", context_);
        const std::string name = user.node("username_file") ? user.secret("username") : user.text("username");
        const std::string password = user.secret("password");
        authorize("Basic " + encode_base64(name + ":" + password));
        own.finish_nested(user);
    }
    if (const YamlNode* authorization = own.node("authorization")) {
        ReceiverSettings given(*authorization, "authorization", context_);
        const std::string type = given.text("type", "", "Bearer");
        authorize(type + " " + given.secret("credentials"));
        own.finish_nested(given);
    }
    if (const std::string token = own.secret("bearer_token"); !token.empty()) authorize("Bearer " + token);
    if (const YamlNode* headers = own.node("http_headers"))
        for (const auto& [name, values] : headers->items())
            for (const char* key : {"values", "secrets", "files"}) {
                const YamlNode* list = values.find(key);
                for (size_t i = 0; list && i < list->size(); ++i)
                    method.options.emplace_back("header:" + name.text(), std::string_view(key) == "files"
                                                                             ? own.read_named(list->at(i))
                                                                             : list->at(i).text());
            }
    (void)own.flag("follow_redirects", true);
    (void)own.flag("enable_http2", true);  // it only permits HTTP/2
    for (const std::string_view key : http::CONNECTION_KEYS)
        (void)own.node(key);
    use_connection(*http, http::read_connection_options(*http, context_.directory, warnings_));
    if (own.node("oauth2")) skip("oauth2 in http_config is not supported");
    finish_nested(own);
}

void ReceiverSettings::read_mail_tls() {
    const YamlNode* tls = find("tls_config", "smtp_tls_config");
    if (!tls) return;
    const auto read = http::read_tls_options(*tls, context_.directory, warnings_);
    use_connection(*tls, read.ok() ? Result<http::ConnectionOptions>(http::ConnectionOptions{.tls = *read, .proxy = {}})
                                   : read.error());
}

void ReceiverSettings::use_connection(const YamlNode& map, Result<http::ConnectionOptions> read) {
    if (!read.ok()) return skip(read.error().message);
    connection_ = *std::move(read);
    const http::TlsOptions& tls = connection_.tls;
    for (const std::string* file : {&tls.ca_file, &tls.certificate_file, &tls.key_file})
        if (context_.directory.empty() && !file->empty())
            return skip("files in tls_config are allowed only in alarms.routing_file; use ca, cert and key");
    if (context_.secret_keys != nullptr) return;
    if (const Status usable = http::check_tls_options(tls); !usable.ok())
        warn(map, "tls_config: " + usable.error().message);
}

std::string ReceiverSettings::body(std::string_view text) const {
    return definitions_ + std::string(text);
}

std::string ReceiverSettings::json_body(const std::string& expression) const {
    return body(fmt::format("{{{{ toJson (compact {}) }}}}", expression));
}

void ReceiverSettings::unknown(const YamlNode& key, std::string_view where) {
    if (context_.secret_keys != nullptr) context_.secret_keys->push_back(&key);
    if (!skipped_.empty()) return;
    const std::string what = fmt::format("unknown key {} in {}", key.text(), where);
    if (context_.directory.empty())
        fail(key, what);
    else if (std::ranges::count(CONNECTION_SECTIONS, where) > 0 || controls_data_flow(key.text()) ||
             (where == kind_ && std::ranges::any_of(RECIPIENT_KEYS, [&](std::string_view known) {
                  return is_misspelling(key.text(), known);
              })))
        skip(what);
    else
        warn(key, what + "; it is ignored");
}

void ReceiverSettings::finish_nested(ReceiverSettings& nested) {
    if (Status done = nested.finish(); error_.ok()) error_ = std::move(done);
    warnings_.insert(warnings_.end(), nested.warnings_.begin(), nested.warnings_.end());
    if (skipped_.empty()) skipped_ = nested.skipped_;
}

Status ReceiverSettings::finish() {
    for (const auto& [key, value] : node_.items())
        if (std::find(known_.begin(), known_.end(), key.text()) == known_.end()) unknown(key, kind_);
    return error_;
}

}  // namespace belfry::notify
