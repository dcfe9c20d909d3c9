#include "app/cli/bucket.h"

#include "http/trust.h"
#include "http/url.h"
#include "shard/routes.h"
#include "shard/shard_state.h"

#include <csignal>

namespace belfry::app {
namespace {

constexpr s3::SettingNames BUCKET_FLAG_NAMES{.endpoint = "--s3-endpoint (AWS_ENDPOINT_URL)",
                                             .region = "--s3-region (AWS_REGION)",
                                             .addressing = "--s3-addressing",
                                             .credentials_file = "--s3-credentials-file",
                                             .ca_file = "--s3-ca-file (AWS_CA_BUNDLE)"};

std::string system_ca_file() {
    for (const std::string& path : http::machine_places().files)
        if (real_file_system().exists(path)) return path;
    return "";
}

}  // namespace

Result<std::unique_ptr<s3::Client>> open_bucket(const config::CommandLine& line) {
    return open_bucket(line, line.file);
}

Result<std::unique_ptr<s3::Client>> open_bucket(const config::CommandLine& line, const std::string& url) {
    const config::BucketFlags& flags = line.bucket;
    const s3::Settings settings{.url = url,
                                .endpoint = flags.endpoint,
                                .region = flags.region,
                                .addressing = flags.addressing,
                                .credentials_file = flags.credentials_file,
                                .profile = flags.profile,
                                .tls = {.ca_file = flags.ca_file},
                                .http_config_file = flags.http_config_file,
                                .kms_key_id = flags.kms_key_id};
    s3::Options options = TRY(s3::resolve_options(settings, BUCKET_FLAG_NAMES));
    // --ca-file replaces the trust store of the whole process, but is meant for the Belfry server.
    if (!line.ca_file.empty() && options.tls.ca_file.empty()) options.tls.ca_file = system_ca_file();
    std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL
    s3::Transport transport = s3::connect_to(options, system_clock());
    return std::make_unique<s3::Client>(std::move(options), system_clock(), std::move(transport));
}

Result<ShardSource> open_shards(const Remote& remote) {
    const JsonView status = TRY(remote.call("GET", std::string(shard::SHARDS_PATH)));
    if (!status.bool_or("enabled", false)) return make_error(Code::invalid, "the server is not in sharded mode");
    ShardSource out;
    for (uint32_t shard = 0; shard < status.get("shards").size(); ++shard)
        out.shards.push_back(shard);
    if (status.string_or("adoption", "uploading") != "uploading") out.shards.push_back(shard::ADOPTED_SHARD);
    out.read = [&remote](const std::string& key, const s3::ByteRange& range) -> Result<std::string> {
        std::string path = fmt::format("{}/object?key={}", shard::SHARDS_PATH, http::percent_encode(key));
        if (range.bytes) path += fmt::format("&offset={}&bytes={}", range.offset, *range.bytes);
        http::ClientResponse response = TRY(remote.send({.path = path}));
        if (response.status == 200) return std::move(response.body);
        return Error(response.status == 404 ? Code::not_found : Code::unavailable, answer_error(response).message);
    };
    return out;
}

Status check_backup_id_flag(const config::CommandLine& line) {
    if (line.backup_id.empty() || s3::is_bucket_url(line.file)) return {};
    return make_error(Code::invalid, "--backup needs an s3:// URL");
}

}  // namespace belfry::app
