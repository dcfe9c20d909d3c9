#include "ingest/xray/config_keys.h"

#include "ingest/xray/xray_config.h"

namespace belfry::ingest::xray {

using namespace schema;

Keys<XrayConfig> xray_keys() {
    return {
        text_key("xray.listen", "host:port", Shown::yes, &XrayConfig::listen,
                 "UDP address for the AWS X-Ray daemon protocol, unauthenticated. Empty disables it. A port in use "
                 "logs a warning."),
        ratio_key("xray.sampling_ratio", {0, 1}, &XrayConfig::sampling_ratio,
                  "Sampling rate returned to X-Ray SDKs that use centralized sampling, which is their default."),
        bytes_key("xray.waiting_bytes_max", {64 * KIB, 16 * GIB}, &XrayConfig::waiting_bytes_max,
                  "Maximum size of received datagrams awaiting processing. Beyond it, datagrams are dropped."),
    };
}

}  // namespace belfry::ingest::xray
