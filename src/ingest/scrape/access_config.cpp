#include "ingest/scrape/access_config.h"

#include "base/ascii.h"
#include "http/connection_config.h"

namespace belfry::ingest::scrape {
namespace {

Status read_basic(const YamlNode& node, const std::string& directory, HttpAccess& out) {
    YamlFields fields(node, "basic_auth");
    out.has_basic = true;
    fields.text("username", out.username);
    fields.text("username_file", out.username_file);
    fields.text("password", out.password);
    fields.text("password_file", out.password_file);
    fields.ignore("username_ref");
    fields.ignore("password_ref");
    if (!out.password.empty() && !out.password_file.empty())
        fields.fail(node.line(), "basic_auth has both password and password_file");
    if (!out.username.empty() && !out.username_file.empty())
        fields.fail(node.line(), "basic_auth has both username and username_file");
    out.password_file = join_path(directory, out.password_file);
    out.username_file = join_path(directory, out.username_file);
    return fields.finish();
}

Status read_authorization(const YamlNode& node, const std::string& directory, HttpAccess& out) {
    YamlFields fields(node, "authorization");
    out.authorization_type = "Bearer";
    fields.text("type", out.authorization_type);
    fields.text("credentials", out.credentials);
    fields.text("credentials_file", out.credentials_file);
    fields.ignore("credentials_ref");
    if (!out.credentials.empty() && !out.credentials_file.empty())
        fields.fail(node.line(), "authorization has both credentials and credentials_file");
    if (lower(out.authorization_type) == "basic")
        fields.fail(node.line(), "use basic_auth for authorization of type basic");
    out.credentials_file = join_path(directory, out.credentials_file);
    return fields.finish();
}

Status read_connection(YamlFields& fields,
                       const std::string& directory,
                       HttpAccess& out,
                       std::vector<std::string>& warnings) {
    http::ConnectionOptions read = TRY(http::read_connection_options(fields.node(), directory, warnings));
    if (http::has_partial_key_pair(read.tls))
        fields.fail(fields.node().find("tls_config")->line(),
                    "tls_config needs both a certificate and its key, or neither");
    if (read.proxy.environment == http::ProxyEnvironment::automatic)
        read.proxy.environment = http::ProxyEnvironment::ignored;
    out.tls = std::move(read.tls);
    out.proxy = std::move(read.proxy);
    return {};
}

Status read_headers(const YamlNode& node, const std::string& directory, HttpAccess& out) {
    if (!node.is_map()) return make_error(Code::invalid, "line {}: http_headers must be a map", node.line());
    for (const YamlNode::Item& item : node.items()) {
        HttpAccess::Header header{.name = item.first.text(), .values = {}, .files = {}};
        const std::string name = lower(header.name);
        for (const char* own :
             {"authorization", "host", "content-encoding", "content-length", "accept", "connection", "accept-encoding",
              "user-agent", "x-prometheus-scrape-timeout-seconds", "transfer-encoding"})
            if (name == own)
                return make_error(Code::invalid, "line {}: header {} is set by Belfry itself", item.first.line(),
                                  header.name);
        YamlFields fields(item.second, "http header");
        std::vector<std::string> secrets;
        fields.list("values", header.values);
        fields.list("secrets", secrets);
        fields.list("files", header.files);
        header.values.insert(header.values.end(), secrets.begin(), secrets.end());
        for (const std::string& value : header.values)
            if (value.find_first_of("\r\n") != std::string::npos ||
                header.name.find_first_of("\r\n: ") != std::string::npos)
                fields.fail(item.first.line(), "a header needs a valid name and a single-line value");
        for (std::string& file : header.files)
            file = join_path(directory, file);
        if (Status status = fields.finish(); !status.ok()) return status;
        out.headers.push_back(std::move(header));
    }
    return {};
}

}  // namespace

std::string join_path(const std::string& directory, const std::string& path) {
    return path.empty() || path.front() == '/' || directory.empty() ? path : directory + "/" + path;
}

std::string host_and_port(std::string_view host, std::string_view port) {
    return host.find(':') == std::string_view::npos ? fmt::format("{}:{}", host, port)
                                                    : fmt::format("[{}]:{}", host, port);
}

Status read_access(YamlFields& fields,
                   const std::string& directory,
                   const std::string& where,
                   HttpAccess& out,
                   std::vector<std::string>& warnings) {
    int ways = 0;
    if (const YamlNode* node = fields.take("basic_auth")) {
        ways++;
        fields.check(read_basic(*node, directory, out), node->line());
    }
    if (const YamlNode* node = fields.take("authorization")) {
        ways++;
        fields.check(read_authorization(*node, directory, out), node->line());
    }
    std::string bearer_file;
    if (fields.text("bearer_token", out.credentials) | fields.text("bearer_token_file", bearer_file)) {
        ways++;
        out.authorization_type = "Bearer";
        if (!bearer_file.empty()) out.credentials_file = join_path(directory, bearer_file);
    }
    if (ways > 1) fields.fail(fields.line(), "only one of basic_auth, authorization and bearer_token may be set");
    for (const std::string_view key : http::CONNECTION_KEYS)
        fields.ignore(key);
    if (const YamlNode* node = fields.take("http_headers"))
        fields.check(read_headers(*node, directory, out), node->line());
    fields.flag("follow_redirects", out.follow_redirects);
    bool http2 = true;
    fields.flag("enable_http2", http2);  // HTTP/1.1 is spoken to every server; nothing is lost by it
    if (const YamlNode* node = fields.take("oauth2"))
        return make_error(Code::invalid, "line {}: oauth2 of {} is not supported", node->line(), where);
    for (const char* section : {"basic_auth", "authorization"})
        if (const YamlNode* node = fields.node().find(section))
            for (const auto& [key, value] : node->items())
                if (key.text().ends_with("_ref"))
                    return make_error(Code::invalid, "line {}: {} of {} is not supported", key.line(), key.text(),
                                      where);
    return read_connection(fields, directory, out, warnings);
}

}  // namespace belfry::ingest::scrape
