#include "config/server_keys.h"

#include "config/server_config.h"

namespace belfry::config {

using namespace schema;

Keys<ServerConfig> server_keys() {
    return {
        text_key("server.data", "path", Shown::yes, &ServerConfig::data_dir,
                 "Data directory; created if it does not exist."),
        text_key(
            "server.listen", "host:port", Shown::yes, &ServerConfig::listen,
            "Main listen address for the web UI, the APIs and all HTTP ingestion protocols; port 0 picks a free port."),
        text_key("server.public_url", "URL", Shown::yes, &ServerConfig::public_url,
                 "URL at which users reach Belfry, for links in notifications and rule templates; empty derives it "
                 "from the listen address, http.hosts and the host name."),
        list_key("server.aliases", "host:port/prefix", &ServerConfig::aliases,
                 "Additional listen addresses, each with a path prefix that is tried first, such as "
                 "\"127.0.0.1:9090/prometheus\". A port that is in use only logs a warning."),
        list_key("server.default_aliases", "host:port", &ServerConfig::default_aliases,
                 "Well-known ports opened by default: OpenTelemetry (4317, 4318), Zipkin (9411), Jaeger (5778, 14250, "
                 "14268), Haystack (35000), Datadog (8126), X-Ray (2000) and Monasca (8070). "
                 "Each accepts gRPC and HTTP. A port that is in use only logs a warning; an empty list disables them."),
        list_key("server.proxy_listen", "host:port", &ServerConfig::proxy_listen,
                 "Additional listen addresses for a local reverse proxy or tunnel. Every request to them requires an "
                 "API key, even if nothing else marks it as forwarded."),
        text_key("server.tls_certificate", "path", Shown::yes, &ServerConfig::tls_certificate,
                 "TLS certificate (PEM, with its chain) for all HTTP ports; reloaded when the file changes. "
                 "\"self-signed\" generates one in the data directory."),
        text_key("server.tls_key", "path", Shown::yes, &ServerConfig::tls_key,
                 "Private key (PEM) for server.tls_certificate; if empty, it is read from the certificate file."),
        text_key("server.ca_file", "path", Shown::yes, &ServerConfig::ca_file,
                 "CA certificates (PEM) trusted for outgoing HTTPS; if empty, SSL_CERT_FILE and SSL_CERT_DIR are used, "
                 "then the system trust store."),
        text_key("server.resources_dir", "path", Shown::yes, &ServerConfig::resources_dir,
                 "A directory of YAML files with alarms, dashboards and other resources. The server applies it at "
                 "startup and when it changes, and deletes the resources that are removed from it."),
        text_key("server.web_dir", "path", Shown::yes, &ServerConfig::web_dir,
                 "Serve the web UI from this directory instead of the embedded files, for development."),
        duration_key(
            "server.retention", {HOUR, 1000 * YEAR}, &ServerConfig::retention_ms,
            "Retention period for metrics, logs and traces. Older data is deleted, and rejected at ingestion."),
        bytes_key(
            "server.retention_bytes", {0, 1ULL << 50}, &ServerConfig::retention_bytes,
            "Disk budget for metrics, logs, traces and blobs together, at least 16MiB. Beyond it, the oldest data is "
            "deleted. With 0, the budget from Settings > Storage applies, which is off by default."),
        bytes_key(
            "server.cardinality_bytes_max", {0, 1ULL << 50}, &ServerConfig::cardinality_bytes_max,
            "Memory budget for active series and log streams. Beyond it, new series are rejected (400), and the labels "
            "of new streams become fields. 0 derives it from the memory limit."),
        duration_key("server.scrub_interval", {SECOND, 1000 * YEAR}, &ServerConfig::scrub_interval_ms,
                     "How often the background scrubber verifies the checksums of all stored data."),
        switch_key("server.allow_open", &ServerConfig::allow_open,
                   "Allow listening on non-loopback addresses without TLS or API keys. Anyone who can reach the port "
                   "can read all traffic on it."),
        choice_key("log.level", {"debug", "info", "warn", "error"}, &ServerConfig::log_level,
                   "Minimum level of Belfry's own server log. For ingested logs, see [logs]."),
        choice_key("log.format", {"logfmt", "json"}, &ServerConfig::log_format,
                   "Format of Belfry's own server log, which is written to standard error."),
    };
}

}  // namespace belfry::config
