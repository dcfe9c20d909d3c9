#include "ingest/scrape/kubernetes_access.h"

#include "base/ascii.h"
#include "base/base64.h"
#include "base/file.h"
#include "base/text.h"
#include "ingest/scrape/access_config.h"
#include "ingest/scrape/scraper.h"

namespace belfry::ingest::scrape {
namespace {

constexpr uint64_t KUBECONFIG_BYTES_MAX = 16 << 20;

std::string scalar_at(const YamlNode& map, std::string_view key) {
    const YamlNode* node = map.find(key);
    return node == nullptr ? "" : node->text();
}

// An entry of `contexts`, `clusters` or `users`.
Result<YamlNode> named_entry(const YamlNode& root, const std::string& kind, const std::string& name) {
    const YamlNode* list = root.find(kind + "s");
    for (size_t i = 0; list != nullptr && i < list->size(); i++) {
        if (scalar_at(list->at(i), "name") != name) continue;
        const YamlNode* entry = list->at(i).find(kind);
        return entry == nullptr ? YamlNode() : *entry;
    }
    return make_error(Code::invalid, "{} \"{}\" is not defined", kind, name);
}

// A file under `key`, or its content under `key`-data.
Status read_pem(
    const YamlNode& map, const std::string& key, const std::string& directory, std::string& file, std::string& text) {
    file = join_path(directory, scalar_at(map, key));
    std::string encoded = scalar_at(map, key + "-data");
    std::erase_if(encoded, [](char c) { return c == '\n' || c == '\r' || c == ' '; });
    std::optional<std::string> decoded = decode_base64(encoded);
    if (!decoded) return make_error(Code::invalid, "{}-data is not base64", key);
    text = std::move(*decoded);
    return {};
}

Status read_user(const YamlNode& user, const std::string& directory, HttpAccess& out) {
    for (const char* key : {"exec", "auth-provider", "as"})
        if (const YamlNode* node = user.find(key); node != nullptr && !node->is_null())
            return make_error(Code::invalid, "line {}: {} is not supported; use a token or a client certificate",
                              node->line(), key);
    TRY(read_pem(user, "client-certificate", directory, out.tls.certificate_file, out.tls.certificate_text));
    TRY(read_pem(user, "client-key", directory, out.tls.key_file, out.tls.key_text));
    out.credentials = scalar_at(user, "token");
    out.credentials_file = join_path(directory, scalar_at(user, "tokenFile"));
    if (!out.credentials.empty() || !out.credentials_file.empty()) out.authorization_type = "Bearer";
    out.username = scalar_at(user, "username");
    out.password = scalar_at(user, "password");
    out.has_basic = !out.username.empty() && out.authorization_type.empty();
    return {};
}

Result<ApiServer> read_service_account(const std::string& directory) {
    const char* host = std::getenv("KUBERNETES_SERVICE_HOST");
    const char* port = std::getenv("KUBERNETES_SERVICE_PORT");
    if (host == nullptr || port == nullptr)
        return make_error(Code::invalid,
                          "not running in a pod (KUBERNETES_SERVICE_HOST is not set); configure a kubeconfig file");
    ApiServer server;
    server.url = TRY(http::parse_url("https://" + host_and_port(host, port)));
    server.http.tls.ca_file = directory + "/ca.crt";
    server.http.authorization_type = "Bearer";
    server.http.credentials_file = directory + "/token";
    if (const Result<std::string> name = read_text(directory + "/namespace", KUBECONFIG_BYTES_MAX); name.ok())
        server.own_namespace = name->substr(0, name->find_first_of(" \r\n"));
    return server;
}

}  // namespace

Result<ApiServer> read_kubeconfig(std::string_view text, const std::string& directory) {
    const YamlNode root = TRY(parse_yaml_document(text));
    const std::string current = scalar_at(root, "current-context");
    if (current.empty()) return make_error(Code::invalid, "current-context is not set");
    const YamlNode context = TRY(named_entry(root, "context", current));
    const YamlNode cluster = TRY(named_entry(root, "cluster", scalar_at(context, "cluster")));
    ApiServer server;
    server.http.proxy.url = scalar_at(cluster, "proxy-url");
    if (!server.http.proxy.url.empty()) (void)TRY(http::parse_proxy_url(server.http.proxy.url).context("proxy-url"));
    server.url = TRY(http::parse_url(scalar_at(cluster, "server")).context("server"));
    server.own_namespace = scalar_at(context, "namespace");
    if (server.own_namespace.empty()) server.own_namespace = "default";
    http::TlsOptions& tls = server.http.tls;
    TRY(read_pem(cluster, "certificate-authority", directory, tls.ca_file, tls.ca_text));
    tls.server_name = scalar_at(cluster, "tls-server-name");
    if (const YamlNode* skip = cluster.find("insecure-skip-tls-verify"))
        tls.skip_verify = skip->as_bool().value_or(false);
    if (const std::string name = scalar_at(context, "user"); !name.empty()) {
        const YamlNode user = TRY(named_entry(root, "user", name));
        TRY(read_user(user, directory, server.http));
    }
    return server;
}

Result<ApiServer> find_api_server(const KubernetesAccess& access) {
    if (!access.api_server.empty()) {
        http::Url url = TRY(http::parse_url(access.api_server));
        return ApiServer{.url = std::move(url), .http = access.http};
    }
    const std::string& path = access.kubeconfig_file;
    if (path.empty()) return read_service_account(access.service_account_directory);
    const std::string text = TRY(read_text(path, KUBECONFIG_BYTES_MAX));
    return read_kubeconfig(text, parent_dir(path)).context("{}", path);
}

kubernetes::Cluster cluster_of(Clock& clock, const KubernetesAccess& access) {
    const auto connect = [&clock, access](int cancel_fd) -> kubernetes::Transport {
        return [&clock, access, cancel_fd](http::FetchRequest request) -> Result<http::FetchResponse> {
            const ApiServer server = TRY(find_api_server(access));
            http::FetchConnection connection(clock, server.url, server.http.connection(), cancel_fd);
            request.target.insert(0, server.url.path);
            request.headers.emplace_back("Accept", "application/json");
            return Scraper::ask(clock, connection, server.http, std::move(request), cancel_fd);
        };
    };
    return {.key = access.kubeconfig_file + "\n" + access.fingerprint, .connect = connect};
}

}  // namespace belfry::ingest::scrape
