#pragma once

#include "ingest/jaeger/jaeger_config.h"
#include "ingest/traces/datagram_receiver.h"

#include <memory>

namespace belfry::ingest::jaeger {

/// The UDP ports of Jaeger's agent, where its clients send unless they are told otherwise.
[[nodiscard]] Result<std::unique_ptr<DatagramReceiver>> open_agent(const Clock& clock,
                                                                   const JaegerConfig& config,
                                                                   SpanSink sink,
                                                                   ReceiverStats& stats);

}  // namespace belfry::ingest::jaeger
