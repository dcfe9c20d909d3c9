#pragma once

#include "base/result.h"
#include "model/entity.h"
#include "model/span.h"

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::events {

/// The process that sent a span or a log line.
struct Origin {
    std::string tenant;
    std::vector<model::EntityRef> entities;  // its service, then where it runs
    std::string version;
    uint64_t process = 0;  // changes with a restart; 0 if nothing identifies it
    uint64_t place = 0;    // a hash of its host, pod and container name

    [[nodiscard]] const model::EntityRef& service() const { return entities.front(); }
};

/// An example of the exceptions with one fingerprint.
struct Exception {
    std::string type;
    std::string message;
    std::string stacktrace;
    std::string location;
    uint64_t fingerprint = 0;
    uint64_t frames = 0;  // Python adds frames as an exception propagates, so more is better
};

enum class ReportChannel : uint8_t { span, log_attributes, log_text };

/// One mention of an exception. An occurrence can have several.
struct Report {
    std::shared_ptr<const Origin> origin;
    std::shared_ptr<const Exception> exception;
    ReportChannel channel = ReportChannel::span;
    uint64_t identity = 0;   // a hash of the unqualified type and the message, which all reports of an occurrence share
    uint64_t text_hash = 0;  // also of the stack trace
    int64_t time_ns = 0;
    model::TraceId trace_id{};
    model::SpanId span_id{};
    model::SpanId parent_id{};  // the last three only of a span
    int64_t start_ns = 0;
    int64_t end_ns = 0;
};

/// A period in which a process sent telemetry.
struct Activity {
    std::shared_ptr<const Origin> origin;
    int64_t first_ms = 0;
    int64_t last_ms = 0;
    uint64_t count = 0;  // of spans or lines
};

/// A record of a WAL topic.
struct SourcePosition {
    uint64_t offset = 0;
    int64_t time_ms = 0;  // tells apart the offsets that a restored backup uses again; 0 in a shard

    [[nodiscard]] bool covers(const SourcePosition& other) const {
        return other.offset <= offset && other.time_ms <= time_ms;
    }
};

/// The reports of one record, or the activity in any number of them.
struct Observations {
    std::string source;  // "spans" or "logs", followed by the name of a shard
    SourcePosition position;
    std::vector<Report> reports;
    std::vector<Activity> activity;
};
using ObservationList = std::vector<std::shared_ptr<const Observations>>;

/// For the call from a shard's owner to the leader.
[[nodiscard]] std::string encode_observations(const ObservationList& list);
[[nodiscard]] Result<std::vector<Observations>> decode_observations(std::string_view bytes);

}  // namespace belfry::events
