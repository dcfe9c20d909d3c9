#include "kafka/expired_records.h"

#include "base/counter.h"
#include "base/log.h"

namespace belfry::kafka {
namespace {

CounterFamily expired_offsets{"belfry_kafka_bridge_expired_offsets_total",
                              "Offsets deleted from a topic before kafka.ingest or kafka.send read them.",
                              {"bridge", "topic"}};

}  // namespace

void report_expired(const ExpiredRecords& expired) {
    if (expired.to <= expired.from) return;
    expired_offsets.at({std::string(expired.bridge), std::string(expired.topic)}).add(expired.to - expired.from);
    static LogLimiter limiter;
    uint64_t suppressed = 0;
    if (limiter.allow(&suppressed))
        log_warn("kafka", "records expired or were deleted before a bridge read them",
                 {{"bridge", expired.bridge},
                  {"topic", expired.topic},
                  {"partition", expired.partition},
                  {"from", expired.from},
                  {"to", expired.to},
                  {"suppressed", suppressed}});
}

}  // namespace belfry::kafka
