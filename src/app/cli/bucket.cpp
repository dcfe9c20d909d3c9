#include "app/cli/bucket.h"

#include "http/trust.h"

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
    const config::BucketFlags& flags = line.bucket;
    const s3::Settings settings{.url = line.file,
                                .endpoint = flags.endpoint,
                                .region = flags.region,
                                .addressing = flags.addressing,
                                .credentials_file = flags.credentials_file,
                                .profile = flags.profile,
                                .tls = {.ca_file = flags.ca_file},
                                .http_config_file = flags.http_config_file};
    s3::Options options = TRY(s3::resolve_options(settings, BUCKET_FLAG_NAMES));
    // --ca-file replaces the trust store of the whole process, but is meant for the Belfry server.
    if (!line.ca_file.empty() && options.tls.ca_file.empty()) options.tls.ca_file = system_ca_file();
    std::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes without MSG_NOSIGNAL
    s3::Transport transport = s3::connect_to(options, system_clock());
    return std::make_unique<s3::Client>(std::move(options), system_clock(), std::move(transport));
}

Status check_backup_id_flag(const config::CommandLine& line) {
    if (line.backup_id.empty() || s3::is_bucket_url(line.file)) return {};
    return make_error(Code::invalid, "--backup needs an s3:// URL");
}

}  // namespace belfry::app
