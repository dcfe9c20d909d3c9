#include "ingest/jaeger/config_keys.h"

#include "ingest/jaeger/jaeger_config.h"

namespace belfry::ingest::jaeger {

using namespace schema;

Keys<JaegerConfig> jaeger_keys() {
    return {
        text_key("jaeger.listen", "host:port", Shown::yes, &JaegerConfig::listen,
                 "UDP address for the Jaeger agent protocol (compact Thrift), unauthenticated. Empty disables it. A "
                 "port in use logs a warning."),
        text_key("jaeger.binary_listen", "host:port", Shown::yes, &JaegerConfig::binary_listen,
                 "UDP address for the Jaeger agent protocol in binary Thrift, which Jaeger's Node.js client uses. "
                 "Empty disables it."),
        ratio_key("jaeger.sampling_ratio", {0, 1}, &JaegerConfig::sampling_ratio,
                  "Sampling rate returned to Jaeger clients that use remote sampling, which is their default."),
        bytes_key("jaeger.waiting_bytes_max", {64 * KIB, 16 * GIB}, &JaegerConfig::waiting_bytes_max,
                  "Maximum size of received datagrams awaiting processing. Beyond it, datagrams are dropped."),
    };
}

}  // namespace belfry::ingest::jaeger
