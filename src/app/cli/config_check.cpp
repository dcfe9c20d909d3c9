#include "app/cli/config_check.h"

#include "api/auth/exposure.h"
#include "api/oidc/config_check.h"
#include "api/prometheus/bulk_api.h"
#include "app/configuration/referenced_files.h"
#include "app/keep_rules.h"
#include "app/public_url.h"
#include "base/duration.h"
#include "http/url_parts.h"
#include "ingest/files/find.h"
#include "ingest/scrape/config.h"
#include "ingest/syslog/listener.h"
#include "ingest/traces/span_rules.h"
#include "net/address.h"
#include "notify/networks.h"

namespace belfry::app {
namespace {

/// May a protocol without authentication listen at this address?
Status check_socket(std::string_view key,
                    const std::string& text,
                    const config::Config& config,
                    bool has_keys = false) {
    // "127.0.0.1:9090/prometheus": what stands before the path
    const net::Address address = TRY(net::Address::parse(text.substr(0, text.find('/'))).context("{}", key));
    return api::check_exposure({.listeners = {{.address = text, .loopback = address.is_loopback(), .tls = false}},
                                .auth = config.auth.mode != "off",
                                .has_keys = has_keys,
                                .allow_open = config.server.allow_open})
        .context("{}", key);
}

/// The same for HTTP. Only the data directory tells whether there are API keys, so their lack is a warning.
Status check_address(std::string_view key,
                     const std::string& text,
                     const config::Config& config,
                     std::vector<std::string>& warnings) {
    TRY(check_socket(key, text, config, true));
    if (config.server.tls_certificate.empty() && !check_socket(key, text, config).ok())
        warnings.push_back(
            fmt::format("{}: {} is reachable from other machines: the server requires an API key, TLS or "
                        "server.allow_open to start",
                        key, text));
    return {};
}

Status check_listeners(const config::Config& config, std::vector<std::string>& warnings) {
    TRY(check_address("server.listen", config.server.listen, config, warnings));
    for (const std::string& text : config.server.aliases)
        TRY(check_address("server.aliases", text, config, warnings));
    for (const std::string& text : config.server.default_aliases)
        TRY(check_address("server.default_aliases", text, config, warnings));
    const std::pair<std::string_view, const std::string&> sockets[] = {
        {"graphite.listen", config.graphite.listen},
        {"graphite.pickle_listen", config.graphite.pickle_listen},
        {"statsd.listen", config.statsd.listen},
        {"jaeger.listen", config.jaeger.listen},
        {"jaeger.binary_listen", config.jaeger.binary_listen},
        {"xray.listen", config.xray.listen},
        {"fluent.listen", config.fluent.listen},
        {"gelf.listen", config.gelf.listen}};
    for (const auto& [key, text] : sockets)
        if (!text.empty()) TRY(check_socket(key, text, config));
    for (const std::string& text : config.syslog.listen)
        TRY(check_socket("syslog.listen", text, config));
    return {};
}

/// Reports the errors of all files, one per line.
Status check_referenced_files(const config::Config& config, std::vector<std::string>& warnings) {
    std::string errors;
    for (const ReferencedFile& file : referenced_files(config, "")) {
        for (const FileReport report = file.load(config); const FileFinding& finding : report.findings) {
            std::string message = finding.message();
            if (!finding.is_error()) {
                warnings.push_back(std::move(message));
                continue;
            }
            if (!message.starts_with(file.key)) message = fmt::format("{}: {}", file.key, message);
            if (errors.find(message) == std::string::npos) errors += (errors.empty() ? "" : "\nbelfry: ") + message;
        }
    }
    return errors.empty() ? Status() : Status(make_error(Code::invalid, "{}", errors));
}

}  // namespace

Status check_startable(const config::Config& config, std::vector<std::string>& warnings) {
    TRY(check_listeners(config, warnings));
    if (config.server.tls_certificate.empty() && !config.server.tls_key.empty())
        return make_error(Code::invalid, "server.tls_key requires server.tls_certificate");
    if (!config.scrape.targets.empty()) TRY(ingest::scrape::plain_job(config.scrape).context("scrape.targets"));
    if (!config.forward.to.empty()) TRY(http::parse_url(config.forward.to).context("forward.to"));
    TRY(configured_public_url(config));
    TRY(api::check_oidc_config(config.oidc, config.identity));
    TRY(with_keep_rules(config.metric_store));
    if (Status rules = check_retention_rules(config, config.server.retention_ms); !rules.ok()) {
        if (config.server.retention_ms != config::ServerConfig().retention_ms) return rules;
        warnings.push_back("the server starts only if its saved retention is longer: " + rules.error().message);
    }
    TRY(ingest::SpanRules::make(config.span_rules));
    TRY(notify::Networks::make(config.notify.allow_networks, config.notify.deny_networks));
    TRY(api::parse_external_labels(config.bulk.external_labels));
    if (!config.identity.keystone_url.empty())
        TRY(http::parse_url(config.identity.keystone_url).context("identity.keystone_url"));
    TRY(ingest::syslog::read_zone(config.syslog.time_zone).context("syslog.time_zone"));
    TRY(ingest::files::read_patterns(config.files));
    return check_referenced_files(config, warnings);
}

}  // namespace belfry::app
