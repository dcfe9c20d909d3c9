#pragma once

#include "ingest/logs/line_builder.h"
#include "ingest/syslog/decode.h"

#include <functional>
#include <string>
#include <string_view>

namespace belfry::ingest::syslog {

/// Makes lines of messages: host and program are labels of the source, all else belongs to the line. One thread.
class MessageMapper {
  public:
    using Redact = std::function<std::string(std::string_view)>;
    /// `redact` applies the rules that the lines will pass through; may be null.
    explicit MessageMapper(Zone zone, Redact redact = nullptr) : clock_(std::move(zone)), redact_(std::move(redact)) {}

    /// `bytes` live as long as the lines. A message without a host is from `host`; one without a time that can be has
    /// `arrived_ns`, and keeps what it said as `timestamp`.
    void add(std::string_view bytes, std::string_view host, int64_t arrived_ns, LineBuilder& to);

  private:
    LineClock clock_;
    Redact redact_;
};

}  // namespace belfry::ingest::syslog
