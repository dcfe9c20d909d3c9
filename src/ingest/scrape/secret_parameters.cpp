#include "ingest/scrape/secret_parameters.h"

#include "base/url_secrets.h"

#include <algorithm>
#include <set>
#include <vector>

namespace belfry::ingest::scrape {
namespace {

constexpr std::string_view PARAMETER_LABEL_PREFIX = "__param_";

bool is_credential_key(std::string_view key) {
    constexpr std::string_view KEYS[] = {
        // The URLs and headers of these sections can hold credentials under any name.
        "remote_write", "remote_read", "belfry_traces", "belfry_logs", "headers", "values",
        // Single settings.
        "password", "credentials", "bearer_token", "secrets", "client_secret", "secret_key", "key", "api_url", "token",
        "application_credential_secret", "consumer_secret", "proxy_connect_header", "proxy_url"};
    return std::ranges::count(KEYS, key) > 0;
}

/// Keys are identified by address, as the same name may be harmless elsewhere.
void collect_parameter_keys(const YamlNode& node, std::set<const char*>& out) {
    for (size_t i = 0; node.is_sequence() && i < node.size(); ++i)
        collect_parameter_keys(node.at(i), out);
    for (const auto& [key, value] : node.items()) {
        const std::string& name = key.text();
        const std::string& text = value.text();
        if (name == "params" || name == "endpoint_params")
            for (const YamlNode::Item& parameter : value.items())
                out.insert(parameter.first.text().data());
        const YamlNode* target = name == "replacement" ? node.find("target_label") : nullptr;
        if (name.starts_with(PARAMETER_LABEL_PREFIX) || (name.ends_with("_path") && masked_url(text) != text) ||
            (name == "__metrics_path__" && masked_url(text) != text) ||
            (target != nullptr && masked_replacement(target->text(), text) != text))
            out.insert(name.data());
        collect_parameter_keys(value, out);
    }
}

}  // namespace

std::string masked_target_url(std::string url) {
    // Like Prometheus, Belfry escapes a query that was written into `metrics_path`.
    constexpr std::string_view ESCAPED_QUERY = "%3F";
    const size_t escaped = url.find(ESCAPED_QUERY);
    if (escaped >= url.find('?') || escaped == url.npos) return masked_url(url);
    url = masked_url(url.replace(escaped, ESCAPED_QUERY.size(), "?"));
    return url.replace(url.find('?'), 1, ESCAPED_QUERY);
}

std::string masked_label_value(std::string_view name, std::string_view value) {
    if (name.starts_with(PARAMETER_LABEL_PREFIX)) return "***";
    return name == "__metrics_path__" || name == "__address__" ? masked_url(value) : hide_url_secrets(value);
}

model::Labels masked_labels(const model::Labels& discovered) {
    model::LabelsBuilder out;
    for (const model::Label& label : discovered.view())
        out.set(label.name, masked_label_value(label.name, label.value));
    return out.build();
}

std::string masked_replacement(std::string_view target_label, std::string_view replacement) {
    const bool is_reference =
        replacement.starts_with('$') && replacement.find_first_not_of("${}0123456789") == replacement.npos;
    return is_reference ? std::string(replacement) : masked_label_value(target_label, replacement);
}

std::string masked_configuration(const YamlNode& root) {
    std::set<const char*> keys;
    collect_parameter_keys(root, keys);
    return hide_url_secrets(
        print_yaml(root, [&](std::string_view key) { return is_credential_key(key) || keys.contains(key.data()); }));
}

}  // namespace belfry::ingest::scrape
