#include "app/cli/history/prometheus_client.h"

#include "app/cli/history/retry.h"
#include "base/ascii.h"
#include "base/file.h"
#include "base/text.h"
#include "codec/compress.h"
#include "http/url.h"
#include "ingest/scrape/access_config.h"
#include "ingest/scrape/scraper.h"

namespace belfry::app {
namespace {

// Of silence. It exceeds the time for which a read can be blocked by a write that is retried.
constexpr int64_t PROMETHEUS_TIMEOUT_MS = 900'000;

Status load_http_config(const std::string& path, ingest::scrape::HttpAccess& out, Progress& progress) {
    const std::string text = TRY(read_text(path, 1 << 20));
    const YamlNode root = TRY(parse_yaml_document(text));
    YamlFields fields(root, "client configuration");
    std::vector<std::string> warnings;
    TRY(ingest::scrape::read_access(fields, parent_dir(path), "the client configuration", out, warnings));
    for (const std::string& warning : warnings)
        progress.note(fmt::format("{}: {}", path, warning));
    return fields.finish();
}

Status take_url_credentials(std::string& url, ingest::scrape::HttpAccess& out) {
    const size_t begin = url.find("://") + 3;
    const size_t at = url.rfind('@', url.find('/', begin));
    if (at == std::string::npos) return {};
    const size_t colon = std::min(url.find(':', begin), at);
    const auto username = http::percent_decode(url.substr(begin, colon - begin), false);
    const auto password = http::percent_decode(colon == at ? "" : url.substr(colon + 1, at - colon - 1), false);
    if (!username.ok() || !password.ok())
        return make_error(Code::invalid, "write % as %25 in the URL's user and password");
    out.has_basic = true;
    out.username = *username;
    out.password = *password;
    url.erase(begin, at + 1 - begin);
    return {};
}

}  // namespace

Result<PrometheusClient> PrometheusClient::open(std::string url,
                                                const std::string& http_config_file,
                                                Progress& progress) {
    constexpr std::string_view READ_PATH = "/api/v1/read";
    PrometheusClient out;
    if (http_config_file.empty())
        out.access_.proxy.environment = http::ProxyEnvironment::automatic;
    else
        TRY(load_http_config(http_config_file, out.access_, progress).context("{}", http_config_file));
    TRY(take_url_credentials(url, out.access_));
    const size_t scheme_end = url.find(':');
    out.url_ = TRY(http::parse_url(lower(url.substr(0, scheme_end)) + url.substr(scheme_end)));
    if (out.url_.path.ends_with(READ_PATH)) out.url_.path.resize(out.url_.path.size() - READ_PATH.size());
    return out;
}

Result<std::string> PrometheusClient::send(http::FetchRequest request) const {
    const std::string endpoint = url() + request.target.substr(0, request.target.find('?'));
    request.target.insert(0, url_.path);
    http::FetchConnection connection(system_clock(), url_, access_.connection());
    auto response = ingest::scrape::Scraper::ask(system_clock(), connection, access_, std::move(request), -1);
    if (!response.ok()) {
        const Error& error = response.error();
        return make_error(may_pass(error.code) ? Code::try_again : error.code, "{}: {}", endpoint, error.message);
    }
    if (response->status == 200) return std::move(response->body);
    Error error = response_error(
        {response->status, std::string(response->header("content-type")), response->body, response->headers});
    if (response->status == 401 || response->status == 403)
        error.message += "; set the credentials with --http-config-file";
    return std::move(error).context("{}", endpoint);
}

Result<JsonView> PrometheusClient::get(const std::string& path) const {
    const std::string body = TRY(send({.target = path, .timeout_ms = 120'000}));
    auto json = JsonView::parse(body);
    if (json.ok() && json->string_or("status", "") == "success") return json;
    return make_error(Code::unavailable, "{} does not answer like Prometheus's API; check the URL and the credentials",
                      url());
}

Result<ingest::scrape::TextPairs> PrometheusClient::external_labels() const {
    std::string text = TRY(get("/api/v1/status/config")).get("data").string_or("yaml", "");
    if (text.starts_with("global:"))
        text.resize(std::min(text.size(), text.find("\nscrape_configs:")));  // they can be huge
    const YamlNode root = TRY(parse_yaml_document(text));
    const YamlNode* global = root.find("global");
    ingest::scrape::TextPairs out;
    if (const YamlNode* labels = global == nullptr ? nullptr : global->find("external_labels"))
        for (const auto& [name, value] : labels->items())
            out.emplace_back(name.text(), value.text());
    return out;
}

Status PrometheusClient::read(const model::Matchers& matchers,
                              model::TimeRange range,
                              const codec::RemoteReadStream::Visit& visit) const {
    const std::string body =
        codec::compress(codec::Coding::snappy, codec::encode_streamed_read_request(matchers, range));
    http::FetchRequest request{.method = "POST",
                               .target = "/api/v1/read",
                               .headers = {{"Content-Type", "application/x-protobuf"},
                                           {"Content-Encoding", "snappy"},
                                           {"X-Prometheus-Remote-Read-Version", "0.1.0"}},
                               .body = body,
                               .timeout_ms = PROMETHEUS_TIMEOUT_MS};
    request.check_head = [](const http::FetchResponse& head) -> Status {
        if (head.status != 200 || head.header("content-type").starts_with("application/x-streamed-protobuf")) return {};
        return make_error(Code::corrupt, "the server does not support streamed remote read");
    };
    codec::RemoteReadStream stream;
    Status visited;
    request.receive = [&](std::string_view bytes) {
        visited = stream.add(bytes, visit);
        return visited.ok();
    };
    const auto response = send(std::move(request));
    if (!visited.ok()) return visited;
    if (!response.ok()) return response.error();
    return stream.finish().context("{}", url());
}

}  // namespace belfry::app
