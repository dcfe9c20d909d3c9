#pragma once

#include "alarm/rules/sample_sink.h"
#include "datapath/metrics.h"

#include <string_view>

namespace belfry::app {

/// Where engines write the series that they compute. `writer` outlives the sink, `receiver` is a literal.
[[nodiscard]] alarm::SampleSink rule_sink(datapath::Metrics& metrics, std::string_view receiver);

}  // namespace belfry::app
