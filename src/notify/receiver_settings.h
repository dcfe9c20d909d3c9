#pragma once

#include "base/result.h"
#include "base/yaml.h"
#include "catalog/notification.h"
#include "http/fetch.h"
#include "templates/template.h"

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::notify {

/// What all receivers of a file share.
struct ReceiverContext {
    const YamlNode* global = nullptr;                    // the file's section; null without
    std::shared_ptr<const templates::Template> library;  // what texts may call
    /// The text of a file that a setting names (slack_api_url_file). Empty where the settings come from afar: then such
    /// keys are refused.
    std::function<Result<std::string>(const std::string& path)> read_file;
    /// Of the routing file. Nobody is there to read an error when a file is loaded, so what Alertmanager may accept yields a
    /// warning. Empty for the API, which rejects unknown keys and broken templates.
    std::string directory = {};
    std::vector<const YamlNode*>* secret_keys = nullptr;  // if set, collects the keys whose values must not be shown
    bool is_restricted = false;                           // see RoutingSource
};

/// An entry of a list like `slack_configs` while it is read. Every question marks its key as known; the first error
/// stays and is given by `finish`. Texts are tried when they are asked for. What the receiver gets is written as an
/// expression of the template language: `(dict "text" (include "~1" $))`.
class ReceiverSettings {
  public:
    ReceiverSettings(const YamlNode& node, std::string_view kind, const ReceiverContext& context);

    /// A scalar as it stands; else the global key's; else `fallback`.
    std::string text(std::string_view key, std::string_view global_key = "", std::string_view fallback = "");
    /// The same, or the content of the file that `<key>_file` names.
    std::string secret(std::string_view key, std::string_view global_key = "");
    bool flag(std::string_view key, bool fallback, std::string_view global_key = "");
    [[nodiscard]] const YamlNode* node(std::string_view key);

    /// The expression of a text that is a template, cut to so many characters (0: whole). `fallback` is a template, too.
    std::string expanded(std::string_view key, std::string_view fallback = "", int characters_max = 0);
    std::string expanded_html(std::string_view key, std::string_view fallback, int characters_max = 0);
    /// Of a value of any shape, its texts expanded.
    std::string tree(const YamlNode& value);
    /// Of a map whose values are strings, even if they look like numbers.
    std::string strings(const YamlNode& map);
    /// The expression of a template that was read from this entry, such as a secret.
    std::string templated(std::string_view source) { return define(node_, source, false); }
    /// Whether the configuration leaves the wording to Belfry: no template files, and no text of its own in this entry.
    [[nodiscard]] bool has_default_texts() const;
    using Members = std::vector<std::pair<std::string_view, std::string>>;
    /// Of a list of maps: of each the named texts.
    std::string list(std::string_view key, const std::vector<std::string_view>& fields, const Members& defaults = {});
    static std::string constant(std::string_view text);
    static std::string object(const Members& members);  // name, expression

    /// http_config: credentials and headers become options of the method.
    void read_http(catalog::NotificationMethod& method);
    void read_mail_tls();
    [[nodiscard]] const http::ConnectionOptions& connection() const { return connection_; }
    void warn(const YamlNode& at, std::string_view what);
    /// The entry cannot work in Belfry. The rest of the configuration stays in effect.
    void skip(std::string_view why);
    [[nodiscard]] const std::string& skipped() const { return skipped_; }
    /// From here on, a broken template is only a warning: stored configurations may have any value in the keys that follow.
    void tolerate_templates() { tolerates_templates_ = true; }
    /// Known keys that change nothing here; named in `warnings` when they stand there.
    void unused(std::initializer_list<std::string_view> keys);
    void fail(const YamlNode& at, std::string_view what);
    void need(const std::string& value, std::string_view what);

    /// The whole body as JSON; empty texts are left out.
    [[nodiscard]] std::string json_body(const std::string& expression) const;
    [[nodiscard]] std::string body(std::string_view text) const;
    /// `invalid` with the line: what was wrong, or a key that nobody asked for.
    [[nodiscard]] Status finish();
    [[nodiscard]] const std::vector<std::string>& warnings() const { return warnings_; }

    [[nodiscard]] const YamlNode* find(std::string_view key, std::string_view global_key);

  private:
    /// Takes over the error and the warnings of a nested map.
    void finish_nested(ReceiverSettings& nested);
    std::string text_or_default(std::string_view key, std::string_view fallback, int characters_max, bool html);
    std::string define(const YamlNode& at, std::string_view source, bool html);
    void unknown(const YamlNode& key, std::string_view where);
    void use_connection(const YamlNode& map, Result<http::ConnectionOptions> read);
    void hide(std::string_view key) const;
    std::string read_named(const YamlNode& path);

    const YamlNode& node_;  // outlives this
    const std::string kind_;
    const ReceiverContext& context_;  // outlives this
    std::vector<std::string> known_;
    std::vector<std::string> warnings_;
    std::string definitions_;
    http::ConnectionOptions connection_;
    std::string skipped_;
    bool tolerates_templates_ = false;
    int defined_ = 0;
    Status error_;
};

}  // namespace belfry::notify
