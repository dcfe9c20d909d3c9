#include "http/proxy.h"

#include "base/base64.h"
#include "http/connection_config.h"

#include <doctest/doctest.h>

#include <map>

namespace belfry::http {
namespace {

std::string proxy_host_for(std::string_view url,
                           const std::map<std::string, std::string>& variables,
                           const ProxyOptions& options = {}) {
    const auto selected = select_proxy(options, parse_url(url).value(), [&](const char* name) {
        return variables.contains(name) ? variables.at(name).c_str() : nullptr;
    });
    if (!selected.ok()) return selected.error().message;
    return *selected ? (*selected)->url.host : "direct";
}

TEST_CASE("the environment selects a proxy by scheme, in either case, and never for loopback") {
    CHECK(proxy_host_for("https://a", {{"https_proxy", "p:1"}, {"HTTPS_PROXY", ""}}) == "p");
    CHECK(proxy_host_for("http://a", {{"HTTPS_PROXY", "p:1"}}) == "direct");
    CHECK(proxy_host_for("http://a", {{"HTTP_PROXY", "p"}, {"no_proxy", "b, a"}}) == "direct");
    CHECK(proxy_host_for("http://a", {{"HTTP_PROXY", "p"}}, {.environment = ProxyEnvironment::ignored}) == "direct");
    CHECK(proxy_host_for("http://a", {{"HTTP_PROXY", "socks5://u:secret@p"}}) ==
          "HTTP_PROXY: only http:// and https:// proxies are supported");
    for (const char* url : {"http://LOCALHOST", "http://127.8.0.1:1", "http://[::1]", "http://[::ffff:127.0.0.1]"}) {
        CHECK(proxy_host_for(url, {{"HTTP_PROXY", "p"}}) == "direct");
        CHECK(proxy_host_for(url, {{"NO_PROXY", "*"}}, {.url = "q"}) == "q");
    }
}

TEST_CASE("no_proxy matches domains, ports, addresses and CIDR ranges") {
    const auto matches = [](const char* list, const char* url) {
        return matches_no_proxy(list, parse_url(url).value());
    };
    for (const char* list : {"*", "Example.com", ".example.com", "*.example.com", "a.example.com:443"})
        CHECK(matches(list, "https://a.example.com."));
    for (const char* list : {"", ",", ".", "ample.com", ".a.example.com", "example.com:80", "0.0.0.0/0"})
        CHECK_FALSE(matches(list, "https://a.example.com"));
    CHECK(matches("172.16.0.0/12", "http://172.31.0.1"));
    CHECK_FALSE(matches("172.16.0.0/12,0.1,172.32.0.1/33", "http://172.32.0.1"));
    for (const char* list : {"fd00::/8", "fd00:0::1", "[fd00::1]", "[fd00::1]:80"})
        CHECK(matches(list, "http://[fd00::1]"));
}

TEST_CASE("proxy credentials are accepted encoded and as typed") {
    CHECK(parse_proxy_url("HTTP://u:a%40b@p:1/")->authorization == "Basic " + encode_base64("u:a@b"));
    CHECK(parse_proxy_url("u:a@/%@p")->authorization == "Basic " + encode_base64("u:a@/%"));
}

TEST_CASE("each connection setting takes effect or is an error") {
    std::vector<std::string> warnings;
    const auto read = [&](std::string_view yaml) {
        return read_connection_options(*parse_yaml_document(yaml), "/etc", warnings);
    };
    CHECK(
        read("{tls_config: {ca_file: ca.pem, min_version: tls13}, proxy_url: 'http://p', no_proxy: [a, b]}").value() ==
        ConnectionOptions{{.ca_file = "/etc/ca.pem", .min_version = 13}, {.url = "http://p", .no_proxy = "a,b,"}});
    for (const char* yaml : {"proxy_url: socks5://p:1080", "proxy_url: [http://p]", "proxy_from_environment: perhaps",
                             "{proxy_url: 'http://p', proxy_from_environment: true}", "tls_config: ca.pem",
                             "tls_config: {ca_ref: x}", R"(proxy_connect_header: {X-A: ["1\r\nX-B: 2"]})"}) {
        CAPTURE(yaml);
        CHECK_FALSE(read(yaml).ok());
    }
    CHECK(warnings.empty());
}

}  // namespace
}  // namespace belfry::http
