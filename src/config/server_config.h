#pragma once

#include "base/cardinality_budget.h"
#include "base/live_retention.h"

#include <cstdint>
#include <string>
#include <vector>

namespace belfry::config {

/// What concerns the whole program; every other folder declares its own XConfig.
struct ServerConfig {
    std::string data_dir = "./belfry-data";
    std::string listen = "127.0.0.1:2353";
    std::vector<std::string> aliases;  // further addresses, "127.0.0.1:9090/prometheus"
    // where clients of OpenTelemetry, Zipkin, Jaeger, Haystack, Datadog and X-Ray send; Monasca
    std::vector<std::string> default_aliases = {
        "127.0.0.1:4317",  "127.0.0.1:4318",  "127.0.0.1:5778",         "127.0.0.1:9411", "127.0.0.1:14250",
        "127.0.0.1:14268", "127.0.0.1:35000", "127.0.0.1:8070/monasca", "127.0.0.1:8126", "127.0.0.1:2000"};
    std::vector<std::string> proxy_listen;     // addresses for proxies: nobody there counts as this machine
    std::string public_url;                    // the base of links; "" = derived from `listen`
    std::string tls_certificate;               // PEM file; "self-signed": made in the data directory; "" = no TLS
    std::string tls_key;                       // PEM file; "" = the key stands in tls_certificate
    std::string ca_file;                       // whom outgoing TLS trusts; "" = the machine's CAs
    std::string web_dir;                       // "" = the files inside the binary
    std::string resources_dir;                 // YAML files that the server applies
    int64_t retention_ms = 90 * 86'400'000LL;  // of every store without a rule of its own
    int64_t scrub_interval_ms = 86'400'000;
    bool allow_open = false;  // listen beyond loopback without TLS or without login
    std::string log_level = "info";
    std::string log_format = "logfmt";
    uint64_t retention_bytes = 0;        // of all stores together; 0: no limit
    uint64_t cardinality_bytes_max = 0;  // 0: a share of the memory
    // Created at startup; may be null.
    std::shared_ptr<LiveRetention> live_retention = {};
    std::shared_ptr<CardinalityBudget> cardinality_budget = {};
};

}  // namespace belfry::config
