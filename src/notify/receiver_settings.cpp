#include "notify/receiver_settings.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "notify/text.h"
#include "templates/format.h"

namespace belfry::notify {
namespace {

bool is_secret_stand_in(const std::string& text) {
    return text == "<secret>";
}

}  // namespace

ReceiverSettings::ReceiverSettings(const YamlNode& node, std::string_view kind, const ReceiverContext& context)
    : node_(node), kind_(kind), context_(context) {
    if (!node.is_map()) fail(node, fmt::format("an entry of {} must be a map", kind));
}

void ReceiverSettings::fail(const YamlNode& at, std::string_view what) {
    if (error_.ok()) error_ = make_error(Code::invalid, "line {}: {}", at.line(), what);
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
        fail(at, tried.error().message);
        return constant("");
    }
    const std::string name = fmt::format("~{}", ++defined_);
    definitions_ += fmt::format("{{{{ define \"{}\" }}}}{}{{{{ end }}}}", name, source);
    return fmt::format("({} \"{}\" $)", html ? "include_html" : "include", name);
}

std::string ReceiverSettings::constant(std::string_view text) {
    return templates::quote(text);
}

std::string ReceiverSettings::expanded(std::string_view key, std::string_view fallback, int characters_max) {
    const YamlNode* own = node(key);
    const std::string source = own ? text(key) : std::string(fallback);
    const std::string expression = define(own ? *own : node_, source, false);
    return characters_max == 0 ? expression : fmt::format("(cut {} {})", characters_max, expression);
}

std::string ReceiverSettings::expanded_html(std::string_view key, std::string_view fallback) {
    const YamlNode* own = node(key);
    return define(own ? *own : node_, own ? text(key) : std::string(fallback), true);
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

std::string ReceiverSettings::list(std::string_view key, const std::vector<std::string_view>& fields) {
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
            if (std::find(fields.begin(), fields.end(), name.text()) == fields.end())
                fail(name, fmt::format("unknown key {} in {}", name.text(), key));
        out += " " + tree(entry);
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
    if (!http) return;
    ReceiverSettings own(*http, "http_config", context_);
    const auto authorize = [&](const std::string& value) { method.options.emplace_back("authorization", value); };
    if (const YamlNode* basic = own.node("basic_auth")) {
        ReceiverSettings user(*basic, "basic_auth", context_);
        const std::string name = user.text("username"), password = user.secret("password");
        authorize("Basic " + encode_base64(name + ":" + password));
        if (Status done = user.finish(); !done.ok() && own.error_.ok()) own.error_ = done;
    }
    if (const YamlNode* authorization = own.node("authorization")) {
        ReceiverSettings given(*authorization, "authorization", context_);
        const std::string type = given.text("type", "", "Bearer");
        authorize(type + " " + given.secret("credentials"));
        if (Status done = given.finish(); !done.ok() && own.error_.ok()) own.error_ = done;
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
    (void)own.flag("follow_redirects", true);  // a redirect is a failure that says where it points
    (void)own.flag("enable_http2", true);
    (void)own.node("no_proxy");
    for (const char* key : {"proxy_url", "proxy_connect_header", "oauth2"})
        if (const YamlNode* there = own.node(key))
            own.fail(*there, fmt::format("http_config: {} is not supported", key));
    if (own.flag("proxy_from_environment", false))
        own.fail(*own.node("proxy_from_environment"), "http_config: proxy_from_environment is not supported");
    if (const YamlNode* tls = own.node("tls_config"); tls && tls->size() > 0)
        own.fail(*tls, "http_config: tls_config is not supported; certificates are verified against the system CAs");
    if (Status done = own.finish(); !done.ok() && error_.ok()) error_ = done;
}

std::string ReceiverSettings::body(std::string_view text) const {
    return definitions_ + std::string(text);
}

std::string ReceiverSettings::json_body(const std::string& expression) const {
    return body(fmt::format("{{{{ toJson (compact {}) }}}}", expression));
}

Status ReceiverSettings::finish() const {
    if (!error_.ok()) return error_;
    for (const auto& [key, value] : node_.items())
        if (std::find(known_.begin(), known_.end(), key.text()) == known_.end())
            return make_error(Code::invalid, "line {}: unknown key {} in {}", key.line(), key.text(), kind_);
    return {};
}

}  // namespace belfry::notify
