#pragma once

#include "ingest/agent/check.h"
#include "ingest/host/listener.h"

namespace belfry::ingest::agent {

/// What the protocol to the server can carry.
enum class Encoding : uint8_t { monasca, lossless };

/// This host's metrics under node_exporter's names, as a check. These are the series that the Hosts page and the
/// built-in alarms read. `config.instance` must be set.
[[nodiscard]] std::unique_ptr<Check> make_node_check(Clock& clock,
                                                     const host::HostConfig& config,
                                                     Encoding encoding = Encoding::monasca);

/// The float samples of a batch of canonical labels, adjusted to the Monasca API, which rejects a whole request for one
/// forbidden character in a dimension or one value that is not finite.
[[nodiscard]] Measurements to_measurements(const WireBatch& batch, Encoding encoding = Encoding::monasca);

}  // namespace belfry::ingest::agent
