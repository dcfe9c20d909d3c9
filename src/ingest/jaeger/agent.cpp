#include "ingest/jaeger/agent.h"

#include "ingest/jaeger/decode.h"

namespace belfry::ingest::jaeger {

Result<std::unique_ptr<DatagramReceiver>> open_agent(const Clock& clock,
                                                     const JaegerConfig& config,
                                                     SpanSink sink,
                                                     ReceiverStats& stats) {
    return DatagramReceiver::open(clock,
                                  {.section = "jaeger",
                                   .addresses = {config.listen, config.binary_listen},
                                   .waiting_bytes_max = config.waiting_bytes_max,
                                   .decode = &decode_call},
                                  std::move(sink), stats);
}

}  // namespace belfry::ingest::jaeger
