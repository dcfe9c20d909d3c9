#include "notify/routing_secrets.h"

#include "base/json.h"
#include "base/request_budget.h"
#include "base/yaml.h"
#include "notify/receiver.h"

#include <algorithm>
#include <map>
#include <set>

namespace belfry::notify {
namespace {

constexpr std::string_view SECRET_PLACEHOLDER = "<secret>";
constexpr YamlLimits ROUTING_LIMITS = {.text_bytes_max = 1 << 20, .nodes_max = 200'000, .depth_max = 40};

/// Covers settings that no receiver reads, such as an unused one in `global`.
bool has_secret_name(std::string_view key) {
    constexpr std::string_view SUFFIXES[] = {"password",
                                             "secret",
                                             "secrets",
                                             "token",
                                             "token_id",
                                             "credentials",
                                             "_key",
                                             "api_url",
                                             "webhook_url",
                                             "proxy_url",
                                             "proxy_connect_header",
                                             "oauth2",
                                             "tracing",
                                             "event_recorder"};
    return key == "url" || key == "key" || key == "values" ||
           std::ranges::any_of(SUFFIXES, [&](std::string_view suffix) { return key.ends_with(suffix); });
}

/// Prints parts of one document without their secrets.
class SecretMask {
  public:
    explicit SecretMask(const YamlNode& document) {
        for (const YamlNode* key : secret_keys(document))
            keys_.insert(key->text().data());
    }
    [[nodiscard]] std::string print(const YamlNode& node) const {
        return print_yaml(node,
                          [this](std::string_view key) { return has_secret_name(key) || keys_.contains(key.data()); });
    }

  private:
    std::set<const char*> keys_;  // by address, as the same name may be harmless elsewhere
};

const YamlNode& yaml_field(const YamlNode& map, std::string_view key) {
    static const YamlNode NONE;
    const YamlNode* found = map.find(key);
    return found != nullptr ? *found : NONE;
}

/// "slack" for slack_configs and slack_api_url. Empty for http_config, which applies to all integrations.
std::string_view integration_of(std::string_view key) {
    const std::string_view prefix = key.substr(0, key.find('_'));
    return prefix == "smtp" ? "email" : prefix == "http" ? "" : prefix;
}

using ServerSettings = std::set<std::string>;

void collect_servers(std::string_view key, const YamlNode& value, ServerSettings& out) {
    constexpr std::string_view SUFFIXES[] = {"api_url",       "app_url",   "webhook_url",
                                             "pagerduty_url", "proxy_url", "smarthost"};
    const bool is_server =
        key == "url" || std::ranges::any_of(SUFFIXES, [&](auto suffix) { return key.ends_with(suffix); });
    if (is_server && value.text() != SECRET_PLACEHOLDER) out.insert(fmt::format("{} {}", key, value.text()));
    if (key.empty() || key == "http_config")
        for (const auto& [name, item] : value.items())
            collect_servers(name.text(), item, out);
}

/// The servers that a secret of `entry` may be sent to; without an entry, a secret in `global`.
ServerSettings servers_of(const YamlNode& document, std::string_view integration, const YamlNode* entry) {
    const auto applies = [&](const YamlNode& key) {
        const std::string_view own = integration_of(key.text());
        return integration.empty() || own.empty() || own == integration;
    };
    ServerSettings out;
    for (const auto& [key, value] : yaml_field(document, "global").items())
        if (applies(key)) collect_servers(key.text(), value, out);
    if (entry != nullptr) collect_servers("", *entry, out);
    const YamlNode& receivers = yaml_field(document, "receivers");
    for (size_t i = 0; entry == nullptr && i < receivers.size(); ++i)
        for (const auto& [key, list] : receivers.at(i).items())
            for (size_t k = 0; applies(key) && k < list.size(); ++k)
                collect_servers("", list.at(k), out);
    return out;
}

const YamlNode* named_entry(const YamlNode& list, const std::string& name) {
    for (size_t i = 0; !name.empty() && i < list.size(); ++i)
        if (yaml_field(list.at(i), "name").text() == name) return &list.at(i);
    return nullptr;
}

/// Walks the edited and the stored document side by side and writes the result in YAML's flow style.
class SecretRestorer {
  public:
    SecretRestorer(const YamlNode& edited, const YamlNode& stored)
        : edited_(edited), stored_(stored), edited_mask_(edited), stored_mask_(stored) {}

    Result<std::string> restore() {
        TRY(write("", edited_, stored_, false));
        return print_yaml(TRY(parse_yaml_document(out_, ROUTING_LIMITS)), {});
    }

  private:
    Status write(std::string_view key, const YamlNode& node, const YamlNode& before, bool is_redirected) {
        if (out_.size() > ROUTING_LIMITS.text_bytes_max)
            return make_error(Code::exhausted, "the configuration is larger than {} bytes",
                              ROUTING_LIMITS.text_bytes_max);
        if (node.is_map()) return write_map(key, node, before, is_redirected);
        if (node.is_sequence()) return write_list(key, node, before, is_redirected);
        if (node.text() != SECRET_PLACEHOLDER || &node == &before) {
            write_scalar(node);
            return {};
        }
        if (before.is_null())
            return make_error(Code::invalid,
                              "line {}: {} is <secret>, the placeholder for a hidden value: enter it again",
                              node.line(), key);
        if (is_redirected)
            return make_error(Code::invalid,
                              "line {}: {} must be entered again because a server that it is sent to has changed",
                              node.line(), key);
        return write(key, before, before, false);
    }

    void write_scalar(const YamlNode& node) {
        if (node.is_null())
            out_ += "null";
        else if (node.is_plain() && node.text().find_first_of("\n#:?{}[],") == std::string::npos)
            out_ += node.text();
        else
            append_json_string(out_, node.text());
    }

    Status write_map(std::string_view key, const YamlNode& map, const YamlNode& before, bool is_redirected) {
        out_ += '{';
        for (const auto& [name, value] : map.items()) {
            write_scalar(name);
            out_ += ": ";
            TRY(write(name.text(), value, yaml_field(before, name.text()),
                      is_redirected || (key == "global" && has_new_server(name.text(), nullptr, nullptr))));
            out_ += ", ";
        }
        out_ += '}';
        return {};
    }

    Status write_list(std::string_view key, const YamlNode& list, const YamlNode& before, bool is_redirected) {
        std::multimap<std::string, const YamlNode*> shown;
        for (size_t i = 0; i < before.size(); ++i)
            shown.emplace(stored_mask_.print(before.at(i)), &before.at(i));
        out_ += '[';
        for (size_t i = 0; i < list.size(); ++i) {
            // An entry is recognized by its name, by its visible settings, or by its position if none was removed.
            const YamlNode& entry = list.at(i);
            const YamlNode* match = named_entry(before, yaml_field(entry, "name").text());
            if (const std::string text = edited_mask_.print(entry); match == nullptr && shown.count(text) == 1)
                match = shown.find(text)->second;
            const bool is_in_place =
                list.size() >= before.size() && named_entry(list, yaml_field(before.at(i), "name").text()) == nullptr;
            if (match == nullptr) match = &before.at(is_in_place ? i : before.size());
            TRY(write(key, entry, *match,
                      is_redirected || (key.ends_with("_configs") && has_new_server(key, &entry, match))));
            out_ += ", ";
        }
        out_ += ']';
        return {};
    }

    [[nodiscard]] bool has_new_server(std::string_view key, const YamlNode* entry, const YamlNode* before) const {
        return !std::ranges::includes(servers_of(stored_, integration_of(key), before),
                                      servers_of(edited_, integration_of(key), entry));
    }

    const YamlNode& edited_;  // both outlive this
    const YamlNode& stored_;
    const SecretMask edited_mask_, stored_mask_;
    std::string out_;
};

}  // namespace

std::string shown_yaml(const std::string& yaml) {
    const RequestMeterPause must_mask;
    const auto document = parse_yaml_document(yaml);
    if (!document.ok()) return yaml;
    const std::string masked = SecretMask(*document).print(*document);
    return masked.find(SECRET_PLACEHOLDER) == std::string::npos ? yaml : masked;  // comments stay where they can
}

Result<std::string> restore_secrets(const std::string& edited, const std::string& stored) {
    if (edited.find(SECRET_PLACEHOLDER) == std::string::npos) return edited;
    const YamlNode now = TRY(parse_yaml_document(edited, ROUTING_LIMITS));
    const YamlNode before = TRY(parse_yaml_document(stored, ROUTING_LIMITS));
    return SecretRestorer(now, before).restore();
}

}  // namespace belfry::notify
