#include "app/configuration/referenced_files.h"

#include "alarm/rules/rule_book.h"
#include "api/auth/key_files.h"
#include "app/agent_checks.h"
#include "app/configuration/prometheus_file.h"
#include "app/transform_specs.h"
#include "base/text.h"
#include "cluster/startup.h"
#include "config/keys.h"
#include "config/load.h"
#include "forward/destination_config.h"
#include "http/connection_config.h"
#include "http/static_files.h"
#include "http/tls_server.h"
#include "ingest/scrape/discovery.h"
#include "ingest/scrape/kubernetes_access.h"
#include "kafka/client/properties.h"
#include "notify/routing_file.h"
#include "resource/files.h"

#include <algorithm>
#include <filesystem>

namespace belfry::app {
namespace {

using config::Config;

constexpr uint64_t REFERENCED_BYTES_MAX = 16 << 20;

template <typename T>
Status outcome_of(const Result<T>& result) {
    return result.ok() ? Status() : Status(result.error());
}

Status read_plain_file(const Config&, const std::string& path, FileReport&) {
    return outcome_of(read_file(real_file_system(), path, REFERENCED_BYTES_MAX));
}

void require_file(const std::string& path, std::string_view consequence, FileReport& out) {
    if (path.empty() || is_stream(path)) return;
    out.watch(path);
    out.require(path, outcome_of(read_file(real_file_system(), path, REFERENCED_BYTES_MAX)), consequence);
}

void require_tls(const std::string& owner, const http::TlsOptions& tls, std::string_view consequence, FileReport& out) {
    const auto files = {&tls.ca_file, &tls.certificate_file, &tls.key_file};
    for (const std::string* file : files)
        out.watch(*file);
    const Status loaded = http::check_tls_options(tls);
    if (loaded.ok()) return;
    const auto* const named = std::ranges::find_if(files, [&](const std::string* file) {
        return !file->empty() && loaded.error().message.find(*file + ":") != std::string::npos;
    });
    out.require(named == files.end() ? owner : **named, loaded, consequence);
}

// Belfry's own files

Status read_toml(const Config&, const std::string& path, FileReport& out) {
    out.watch(parent_dir(path) + "/conf.d/*.toml");
    const config::Loaded loaded = TRY(config::load({.file = path}));
    for (const config::Key& key : config::keys())
        out.startup_settings += key.print(loaded.config) + "\n";
    return {};
}

Status read_server_certificate(const Config& config, const std::string& path, FileReport& out) {
    out.watch(config.server.tls_key);
    return outcome_of(http::TlsServer::open({.certificate = path, .key = config.server.tls_key}, system_clock()));
}

Status read_ca_file(const Config&, const std::string& path, FileReport&) {
    return http::check_tls_options({.ca_file = path});
}

Status read_web_dir(const Config&, const std::string& path, FileReport&) {
    return outcome_of(http::StaticFiles::directory(path));
}

/// Only the syntax, because fields and references depend on a running server.
Status read_resource_dir(const Config&, const std::string& path, FileReport& out) {
    TRY(resource::list_resource_files(path));
    resource::ResourceFiles files;
    files.read_path(path);
    for (const std::string& error : files.errors)
        out.findings.push_back({FileFinding::Kind::rejected, path, error});
    if (!files.resources.empty())
        out.findings.push_back({FileFinding::Kind::offline, path,
                                fmt::format("{0}: only the YAML syntax was checked; to validate the resources, run "
                                            "`belfry apply --set directory --prune --dry-run {0}`",
                                            path)});
    return {};
}

Status read_api_keys(const Config& config, const std::string& path, FileReport&) {
    api::AuthConfig only = config.auth;
    (path == only.admin_key_file ? only.ingest_key_file : only.admin_key_file).clear();
    return api::KeyFiles().reload(only);
}

Status read_cluster_secret(const Config& config, const std::string& path, FileReport& out) {
    if (config.cluster.join.empty() && !real_file_system().exists(path)) return {};  // the first node generates it
    out.startup_settings = TRY(cluster::read_secret_file(real_file_system(), path));
    return {};
}

Status read_client_settings(const Config&, const std::string& path, FileReport& out) {
    std::vector<std::string> warnings;
    const http::TlsOptions tls = TRY(http::load_connection_options(path, warnings)).tls;
    for (const std::string& file : {tls.ca_file, tls.certificate_file, tls.key_file})
        out.watch(file);
    out.warn(path, warnings);
    if (!is_stream(path)) out.startup_settings = TRY(read_text(path, REFERENCED_BYTES_MAX));
    return {};
}

// prometheus.yml

void require_access(const std::string& owner,
                    const ingest::scrape::HttpAccess& access,
                    std::string_view consequence,
                    FileReport& out) {
    require_tls(owner, access.tls, consequence, out);
    for (const std::string& file : {access.username_file, access.password_file, access.credentials_file})
        require_file(file, consequence, out);
    for (const auto& header : access.headers)
        for (const std::string& file : header.files)
            require_file(file, consequence, out);
}

Status read_kubeconfig_file(const Config&, const std::string& path, FileReport& out) {
    const auto server = TRY(ingest::scrape::find_api_server({.kubeconfig_file = path}));
    require_access(path, server.http, "Requests to the Kubernetes API fail.", out);
    return {};
}

Status read_target_file(const std::string& path) {
    if (!real_file_system().exists(path)) return {};  // as in Prometheus, it may appear later
    const std::string text = TRY(read_text(path, ingest::scrape::Discovery::LIST_BYTES_MAX));
    return outcome_of(ingest::scrape::read_target_groups(text, path));
}

void require_job_files(const Config& config,
                       const std::string& path,
                       const ingest::scrape::JobConfig& job,
                       FileReport& out) {
    if (!job.error.empty())
        out.require(path, make_error(Code::invalid, "{}", job.error),
                    fmt::format("Targets of job {} are not scraped.", job.name));
    require_access(path, job.access, fmt::format("Scrapes of job {} that need it fail.", job.name), out);
    const std::string stale = fmt::format("The targets of job {} are not updated.", job.name);
    for (const auto& discovery : job.urls)
        require_access(path, discovery.access, stale, out);
    for (const auto& source : job.kubernetes) {
        require_access(path, source->access.http, stale, out);
        const std::string& kubeconfig = source->access.kubeconfig_file;
        out.watch(kubeconfig);
        if (!kubeconfig.empty()) out.require(kubeconfig, read_kubeconfig_file(config, kubeconfig, out), stale);
    }
    for (const auto& discovery : job.files) {
        for (const std::string& pattern : discovery.files) {
            out.watch(pattern);
            for (const std::string& file : alarm::expand_pattern(pattern))
                out.require(file, read_target_file(file), stale);
        }
    }
}

Status read_prometheus_file(const Config& config, const std::string& path, FileReport& out) {
    ingest::scrape::ScrapeFile file;
    const Status loaded = ingest::scrape::load_scrape_config(path, file);
    for (const std::string& pattern : file.includes)
        out.watch(pattern);
    if (!loaded.ok()) return loaded.error();
    if (std::error_code error; std::filesystem::equivalent(path, config.forward.file, error))
        std::erase_if(file.warnings,
                      [](const std::string& text) { return text.ends_with(ingest::scrape::NEEDS_FORWARD_FILE); });
    out.warn(path, file.warnings);
    const alarm::RuleDefaults applied =
        alarm::rule_defaults(config.rules, {file.evaluation_interval_ms, file.rule_query_offset_ms});
    if (file.evaluation_interval_ms != 0 && applied.interval_ms != file.evaluation_interval_ms)
        out.warn(path, {"rules.interval overrides evaluation_interval"});
    if (file.rule_query_offset_ms != 0 && applied.query_offset_ms != file.rule_query_offset_ms)
        out.warn(path, {"rules.query_offset overrides rule_query_offset"});
    for (const auto& job : file.jobs)
        require_job_files(config, path, *job, out);
    return {};
}

Status read_all_rules(const Config& config, const std::string&, FileReport& out) {
    out.watch(config.scrape.config_file);
    std::vector<std::string> patterns = PrometheusFile(config.scrape.config_file).current().rule_files;
    patterns.insert(patterns.end(), config.rules.files.begin(), config.rules.files.end());
    for (const std::string& pattern : patterns) {
        out.watch(pattern);
        if (alarm::expand_pattern(pattern).empty())
            out.findings.push_back({FileFinding::Kind::offline, pattern, "no rule file matches"});
    }
    alarm::LoadView view{.files = alarm::rule_paths(patterns)};
    (void)alarm::read_rule_files(
        config.rules, [&](const std::string& file) { return alarm::read_text_file(file, config.rules.file_bytes_max); },
        view);
    for (const auto& [file, error] : view.rejections)
        out.findings.push_back({FileFinding::Kind::rejected, file, error});
    for (const std::string& warning : view.warnings)
        out.findings.push_back({FileFinding::Kind::offline, "", warning});
    return {};
}

Status read_forward_file(const Config&, const std::string& path, FileReport& out) {
    forward::Destinations read = TRY(forward::load_destinations(real_file_system(), path));
    for (const std::string& rejection : read.rejections) {
        std::erase_if(read.warnings, [&](const std::string& text) { return text.starts_with(rejection); });
        out.require(path, make_error(Code::invalid, "{}", rejection), "That destination gets no data.");
    }
    out.warn(path, read.warnings);
    out.startup_settings = read.fingerprint;
    for (const forward::DestinationConfig& to : read.list) {
        const std::string consequence = fmt::format("Data for destination {} is buffered.", to.name);
        require_tls(path, to.tls, consequence, out);
        for (const auto& header : to.file_headers)
            require_file(header.file, consequence, out);
        if (to.basic_auth) require_file(to.basic_auth->first.file, consequence, out);
        if (to.basic_auth) require_file(to.basic_auth->second.file, consequence, out);
        // The default credentials depend on the user and the environment of the server.
        if (to.bucket && real_file_system().exists(to.bucket->credentials.file)) {
            out.watch(to.bucket->credentials.file);
            out.require(to.bucket->credentials.file, outcome_of(to.bucket->credentials.load()), consequence);
        }
    }
    return {};
}

// alertmanager.yml

void require_receiver_tls(const std::string& path, const YamlNode& node, FileReport& out) {
    if (node.find("tls_config") != nullptr) {
        std::vector<std::string> known_warnings;
        if (const auto options = http::read_connection_options(node, parent_dir(path), known_warnings); options.ok())
            require_tls(path, options->tls, "Notifications that need it fail.", out);
    }
    for (size_t i = 0; i < node.size(); ++i)
        require_receiver_tls(path, node.is_map() ? node.items()[i].second : node.at(i), out);
}

Status read_alertmanager_file(const Config& config, const std::string& path, FileReport& out) {
    const notify::LoadedRouting loaded = TRY(notify::load_routing_file(path, config.notify));
    out.warn(path, loaded.routing->warnings);
    for (const std::string& sentence : loaded.routing->unusable_receivers())
        out.findings.push_back({FileFinding::Kind::rejected, path, sentence});
    for (const std::string& pattern : loaded.missing_templates)
        out.findings.push_back({FileFinding::Kind::offline, path, pattern + " matches no template file"});
    for (const auto& [name, line] : loaded.routing->used)
        if (!loaded.routing->receivers.contains(name))
            out.findings.push_back({FileFinding::Kind::offline, path,
                                    fmt::format("line {}: receiver {} is not defined here; the server rejects the file "
                                                "unless it has a receiver of that name",
                                                line, name)});
    require_receiver_tls(path, TRY(parse_yaml_document(loaded.source.yaml)), out);
    return {};
}

Status read_template_files(const Config& config, const std::string& pattern, FileReport& out) {
    for (const std::string& file : alarm::expand_pattern(pattern))
        if (const Status read = read_plain_file(config, file, out); !read.ok()) out.warn(file, {read.error().message});
    return {};
}

// Other programs' files

Status read_check_files(const Config& config, const std::string&, FileReport& out) {
    if (!config.agent.checks_dir.empty()) out.watch(config.agent.checks_dir + "/*.y*ml");
    std::vector<std::string> warnings;
    return outcome_of(load_checks(config.agent, system_clock(), warnings, out));
}

Status read_transform_dir(const Config& config, const std::string& path, FileReport& out) {
    out.watch(path + "/*.json");
    const TransformTexts texts = TRY(read_transform_files(config.transform));
    out.startup_settings = texts.pre + texts.specs;
    return {};
}

Status read_kafka_properties(const Config&, const std::string& path, FileReport&) {
    return kafka::check_properties(path);
}

Status read_aws_credentials(const Config&, const std::string& path, FileReport&) {
    const std::string profile = s3::process_variable("AWS_PROFILE");
    return outcome_of(s3::CredentialSource{.file = path, .profile = profile.empty() ? "default" : profile}.load());
}

}  // namespace

FileReport ReferencedFile::load(const Config& config) const {
    FileReport out;
    out.watch(path);
    if (const Status loaded = read(config, path, out); !loaded.ok())
        out.findings.push_back({FileFinding::Kind::rejected, path, loaded.error().message, std::string(consequence)});
    return out;
}

std::vector<ReferencedFile> referenced_files(const Config& config, const std::string& config_file) {
    using enum ReferencedFile::Applied;
    constexpr std::string_view UNCHANGED = "The version read at startup stays in effect, and a restart would fail.";
    constexpr std::string_view OLD_KEYS = "Its previous keys stay valid.";
    constexpr std::string_view NO_KAFKA = "New Kafka clients cannot start.";
    constexpr std::string_view NO_BUCKET = "Requests to the bucket fail.";
    const auto only_if = [](bool is_used, const std::string& path) { return is_used ? path : ""; };
    const std::string& certificate = config.server.tls_certificate;
    const bool is_sharded = config.shards.is_enabled();
    const bool has_checks_file = !config.agent.checks_file.empty();
    std::vector<ReferencedFile> out = {
        {"--config", config_file, at_startup, read_toml, UNCHANGED},
        {"server.tls_certificate", only_if(certificate != "self-signed", certificate), on_use, read_server_certificate,
         "The previous certificate is served, and a restart would fail."},
        {"server.ca_file", config.server.ca_file, on_use, read_ca_file, "Outgoing TLS connections fail."},
        {"server.web_dir", config.server.web_dir, on_use, read_web_dir, "The web UI is unavailable."},
        {"server.resources_dir", config.server.resources_dir, on_change, read_resource_dir},
        {"auth.admin_key_file", config.auth.admin_key_file, on_use, read_api_keys, OLD_KEYS},
        {"auth.ingest_key_file", config.auth.ingest_key_file, on_use, read_api_keys, OLD_KEYS},
        {"cluster.secret_file", config.cluster.secret_file, at_startup, read_cluster_secret, UNCHANGED},
        {"scrape.config_file", config.scrape.config_file, on_reload, read_prometheus_file},
        {"scrape.kubeconfig", config.scrape.kubeconfig, on_use, read_kubeconfig_file,
         "Kubernetes objects are not updated."},
        // One row for all rule files, because their limits apply to the total. The same holds for checks.
        {"rules.files", config.rules.files.empty() ? config.scrape.config_file : config.rules.files.front(), on_reload,
         read_all_rules},
        {has_checks_file ? "agent.checks_file" : "agent.checks_dir",
         has_checks_file ? config.agent.checks_file : config.agent.checks_dir, at_startup, read_check_files, UNCHANGED},
        {"alarms.routing_file", config.notify.routing_file, on_reload, read_alertmanager_file},
        {"notify.smtp_ca_file", config.notify.smtp_ca_file, on_use, read_ca_file, "Email over TLS fails."},
        {"forward.file", config.forward.file, at_election, read_forward_file,
         "The destinations read earlier stay in effect."},
        {"forward.to_key_file", config.forward.to_key_file, on_use, read_plain_file,
         "Data for forward.to is buffered."},
        {"forward.to_http_config_file", config.forward.to_http_config_file, at_startup, read_client_settings,
         UNCHANGED},
        {"transform.specs_dir", config.transform.specs_dir, at_election, read_transform_dir, UNCHANGED},
        {"shards.properties", only_if(is_sharded, config.shards.properties), on_use, read_kafka_properties, NO_KAFKA},
        {"shards.credentials_file", only_if(is_sharded, config.shards.credentials_file), on_use, read_aws_credentials,
         NO_BUCKET},
        {"shards.ca_file", only_if(is_sharded, config.shards.ca_file), on_use, read_ca_file, NO_BUCKET},
        {"shards.http_config_file", only_if(is_sharded, config.shards.http_config_file), at_startup,
         read_client_settings, UNCHANGED},
    };
    for (const std::string& pattern : config.notify.template_files)
        out.push_back({"alarms.template_files", pattern, on_use, read_template_files});
    for (const auto& bridge : config.kafka.ingest)
        out.push_back({"kafka.ingest", bridge.external.properties, on_use, read_kafka_properties, NO_KAFKA});
    for (const auto& bridge : config.kafka.send)
        out.push_back({"kafka.send", bridge.external.properties, on_use, read_kafka_properties, NO_KAFKA});
    std::erase_if(out, [](const ReferencedFile& file) { return file.path.empty(); });
    return out;
}

}  // namespace belfry::app
