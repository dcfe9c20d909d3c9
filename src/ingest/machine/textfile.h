#pragma once

#include "ingest/machine/readings.h"

namespace belfry::ingest::machine {

/// Prometheus text format without timestamps. One invalid line rejects the file, which may be half written.
[[nodiscard]] Result<Readings> parse_textfile(std::string_view text);
/// Reads the *.prom files of these directories, which may be glob patterns.
void read_textfiles(const std::vector<std::string>& directories, Readings& out);

}  // namespace belfry::ingest::machine
