#pragma once

#include "http/proxy_programs.h"

#include <string>
#include <vector>

namespace belfry::api {

struct AuthConfig {
    std::string mode = "on";  // "on" | "off"; off only when every listener is on loopback
    bool loopback_reads =
        false;  // programs on this machine read every tenant without a key, and select one to write to
    bool loopback_ingests = true;  // programs on this machine write telemetry to the default tenant without a key
    /// Programs that pass on what others send: what comes from them does not come from this machine.
    std::vector<std::string> proxy_programs = http::known_proxy_programs();
    std::string admin_key_file;
    std::string ingest_key_file;
};

}  // namespace belfry::api
