#include "app/cli/remote.h"

#include "api/auth/local_access.h"
#include "app/cli/print.h"
#include "base/file.h"
#include "datapath/layout.h"

namespace belfry::app {
namespace {

constexpr const char* DEFAULT_URL = "http://127.0.0.1:2353";
// Health checks must report a frozen server soon. Queries and backups may take minutes.
constexpr int64_t STATUS_TIMEOUT_MS = 15'000;

}  // namespace

Result<Remote> Remote::find(const config::CommandLine& line) {
    std::string url = line.url;
    std::string key = line.key;
    if (url.empty() || key.empty()) {
        auto local = api::LocalAccess::read(line.data_dir);
        // the key belongs to that server and must not be sent to another one
        if (local.ok() && (url.empty() || url == local->url)) {
            url = local->url;
            if (key.empty()) key = local->key;
        } else if (!local.ok() && local.error().code != Code::not_found && url.empty()) {
            return std::move(local).error();
        }
    }
    // A node opens its port only after a resync. The default address may belong to another server.
    if (url.empty() && real_file_system().exists(datapath::Layout(line.data_dir).node_file()))
        return make_error(
            Code::unavailable,
            "the cluster node in {} is stopped or still starting; see its log, or query another node with --url",
            line.data_dir);
    if (url.empty() && key.empty() && line.data_dir != config::CommandLine().data_dir)
        return make_error(Code::unavailable, "no server is running on {}; start it, or query another one with --url",
                          line.data_dir);
    if (url.empty()) url = DEFAULT_URL;
    if (auto parsed = http::parse_url(url); !parsed.ok()) return parsed.error();
    http::ClientOptions options{.base_url = url, .proxy = {.environment = http::ProxyEnvironment::automatic}};
    if (line.command == config::Command::status || line.command == config::Command::cluster_status ||
        line.command == config::Command::support_bundle)
        options.read_timeout_ms = STATUS_TIMEOUT_MS;
    const std::string key_dir = key == line.key ? "" : line.data_dir;
    auto send = [options = std::move(options), key, key_dir](const http::ClientRequest& request) {
        std::string current_key = key;
        if (!key_dir.empty())  // a restart during a long command replaces the data directory's key
            if (const auto local = api::LocalAccess::read(key_dir); local.ok() && local->url == options.base_url)
                current_key = local->key;
        http::ClientRequest with_key = request;
        if (!key.empty()) with_key.headers.emplace_back("Authorization", "Bearer " + current_key);
        return http::send(options, with_key);
    };
    return Remote(url, std::move(send));
}

Remote Remote::for_tenant(const std::string& tenant) const {
    if (tenant.empty()) return *this;
    return {url_, [inner = send_, tenant](http::ClientRequest request) {
                request.headers.emplace_back("X-Scope-OrgID", tenant);
                return inner(request);
            }};
}

Error answer_error(const http::ClientResponse& response) {
    std::string sentence;
    if (auto json = JsonView::parse(response.body); json.ok()) sentence = json->string_or("error", "");
    constexpr size_t PLAIN_BYTES_MAX = 2'000;
    if (sentence.empty() && response.content_type.starts_with("text/plain") && response.body.size() <= PLAIN_BYTES_MAX)
        sentence = printable(response.body.substr(0, response.body.find_last_not_of("\r\n") + 1), false);
    if (sentence.empty()) sentence = fmt::format("the server returned status {}", response.status);
    // only what the user wrote wrong is wrong usage
    return Error{response.status == 400 ? Code::invalid : Code::unavailable, sentence};
}

Result<JsonView> Remote::call(const std::string& method, const std::string& path, const std::string& json_body) const {
    const http::ClientRequest request{.method = method,
                                      .path = path,
                                      .content_type = json_body.empty() ? "" : "application/json",
                                      .body = json_body,
                                      .headers = {}};
    const auto response = TRY(send_(request));
    if (response.status / 100 != 2) return answer_error(response);
    if (response.body.empty()) return JsonView::parse("null");
    return JsonView::parse(response.body).context("{}{}", url_, path);
}

}  // namespace belfry::app
