#include "http/connection_config.h"

#include "base/ascii.h"
#include "base/file.h"
#include "base/text.h"
#include "base/yaml_fields.h"

#include <algorithm>

namespace belfry::http {
namespace {

constexpr uint64_t CONNECTION_FILE_BYTES_MAX = 1 << 20;

void read_tls_version(YamlFields& fields, const YamlNode& key, int& out) {
    constexpr std::array<std::string_view, 4> NAMES = {"TLS10", "TLS11", "TLS12", "TLS13"};
    std::string text;
    if (!fields.text(key.text(), text)) return;
    const auto* const found = std::ranges::find(NAMES, upper(text));
    if (found == NAMES.end())
        return fields.fail(key.line(),
                           fmt::format("{} must be TLS10, TLS11, TLS12 or TLS13, not {}", key.text(), text));
    out = 10 + static_cast<int>(found - NAMES.begin());
}

Result<TlsOptions> read_tls_config(const YamlNode& map,
                                   const std::string& directory,
                                   std::vector<std::string>& warnings) {
    TlsOptions out;
    using TextSetting = std::pair<std::string_view, std::string*>;
    const TextSetting texts[] = {{"ca", &out.ca_text},
                                 {"ca_file", &out.ca_file},
                                 {"cert", &out.certificate_text},
                                 {"cert_file", &out.certificate_file},
                                 {"key", &out.key_text},
                                 {"key_file", &out.key_file},
                                 {"server_name", &out.server_name}};
    YamlFields fields(map, "tls_config");
    for (const auto& [key, value] : map.items()) {
        const std::string& name = key.text();
        if (const auto* text = std::ranges::find(texts, name, &TextSetting::first); text != std::end(texts)) {
            fields.text(name, *text->second);
            if (!text->second->empty() && map.find(name + "_file") != nullptr)
                warnings.push_back(fmt::format("line {0}: {1} of tls_config overrides {1}_file", key.line(), name));
        } else if (name == "insecure_skip_verify") {
            fields.flag(name, out.skip_verify);
        } else if (name == "min_version" || name == "max_version") {
            read_tls_version(fields, key, name == "min_version" ? out.min_version : out.max_version);
        } else {
            fields.fail(key.line(), fmt::format("{} of tls_config is not supported", name));
        }
    }
    TRY(fields.finish());
    if (has_partial_key_pair(out))
        warnings.push_back(fmt::format(
            "line {}: tls_config needs both a certificate and its key; no client certificate is sent", map.line()));
    for (std::string* file : {&out.ca_file, &out.certificate_file, &out.key_file})
        if (!file->empty() && file->front() != '/' && !directory.empty()) file->insert(0, directory + "/");
    return out;
}

Status read_connect_headers(const YamlNode& map, ProxyOptions& out) {
    if (!map.is_map()) return make_error(Code::invalid, "must be a map");
    for (const auto& [name, values] : map.items()) {
        for (size_t i = 0; i < (values.is_sequence() ? values.size() : 1); ++i) {
            const YamlNode& value = values.is_sequence() ? values.at(i) : values;
            if (name.text().empty() || name.text().find_first_of("\r\n\t: ") != std::string::npos ||
                !value.is_scalar() || value.text().find_first_of("\r\n") != std::string::npos)
                return make_error(Code::invalid, "a header needs a valid name and single-line values");
            out.connect_headers.emplace_back(name.text(), value.text());
        }
    }
    return {};
}

Status read_proxy_setting(std::string_view key, const YamlNode& value, ProxyOptions& out) {
    if (key == "proxy_connect_header") return read_connect_headers(value, out);
    if (key == "proxy_from_environment") {
        const std::optional<bool> flag = value.as_bool();
        if (!flag) return make_error(Code::invalid, "must be true or false");
        if (*flag && !out.url.empty()) return make_error(Code::invalid, "cannot be combined with proxy_url");
        out.environment = *flag ? ProxyEnvironment::required : ProxyEnvironment::ignored;
        return {};
    }
    if (key == "no_proxy" && !value.is_map()) {
        out.no_proxy = value.text();
        for (size_t i = 0; i < value.size(); ++i)
            out.no_proxy += value.at(i).text() + ",";
        return {};
    }
    if (!value.is_scalar()) return make_error(Code::invalid, "must be a string");
    if (!value.text().empty()) (void)TRY(parse_proxy_url(value.text()));
    out.url = value.text();
    return {};
}

}  // namespace

Result<ConnectionOptions> read_connection_options(const YamlNode& map,
                                                  const std::string& directory,
                                                  std::vector<std::string>& warnings) {
    ConnectionOptions out;
    for (const std::string_view key : CONNECTION_KEYS) {
        const YamlNode* value = map.find(key);
        if (value == nullptr || value->is_null()) continue;
        Status read;
        if (key != "tls_config")
            read = read_proxy_setting(key, *value, out.proxy);
        else if (value->is_map())
            out.tls = TRY(read_tls_config(*value, directory, warnings));
        else
            read = make_error(Code::invalid, "must be a map");
        TRY(std::move(read).context("line {}: {}", value->line(), key));
    }
    return out;
}

Result<ConnectionOptions> load_connection_options(const std::string& path, std::vector<std::string>& warnings) {
    if (path.empty()) return ConnectionOptions();
    const std::string text = TRY(read_text(path, CONNECTION_FILE_BYTES_MAX));
    const YamlNode root = TRY(parse_yaml_document(text).context("{}", path));
    YamlFields fields(root, "client configuration");
    for (const std::string_view key : CONNECTION_KEYS)
        fields.ignore(key);
    for (const char* key : {"enable_http2", "follow_redirects"})
        if (const YamlNode* value = fields.take(key))
            warnings.push_back(fmt::format("line {}: {} has no effect", value->line(), key));
    TRY(fields.finish().context("{}", path));
    ConnectionOptions out = TRY(read_connection_options(root, parent_dir(path), warnings).context("{}", path));
    TRY(check_tls_options(out.tls).context("{}", path));
    return out;
}

bool has_partial_key_pair(const TlsOptions& options) {
    return (options.certificate_file.empty() && options.certificate_text.empty()) !=
           (options.key_file.empty() && options.key_text.empty());
}

Status check_tls_options(const TlsOptions& options) {
    if (options == TlsOptions()) return {};
    TlsOptions own = options;
    own.skip_verify = true;  // does not load the system's CAs
    (void)TRY(TlsClient(std::move(own)).context(0));
    return {};
}

Result<TlsOptions> read_tls_options(const YamlNode& map,
                                    const std::string& directory,
                                    std::vector<std::string>& warnings) {
    return read_tls_config(map, directory, warnings);
}

}  // namespace belfry::http
