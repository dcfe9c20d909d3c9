#pragma once

#include "queue/queue.h"

#include <cstdint>
#include <functional>
#include <utility>

namespace belfry::ingest {

/// Appends records to this node's WAL or, in a cluster, to the leader's. Any thread.
class RecordWriter {
  public:
    /// Returns the record's offset when it is durable.
    using Appender = std::function<Result<uint64_t>(queue::Append)>;

    explicit RecordWriter(queue::Queue& queue) : queue_(queue) {}
    /// Before the first record.
    void set_appender(Appender appender) { appender_ = std::move(appender); }

    /// Would `write` refuse now? Another node may take what this one cannot.
    [[nodiscard]] Status accepting() const {
        Status here = queue_.accepting();
        return appender_ && !here.ok() && here.error().code == Code::unavailable ? Status() : here;
    }
    [[nodiscard]] Result<uint64_t> write(queue::Append record) {
        if (appender_) return appender_(std::move(record));
        const queue::Ticket ticket = TRY(queue_.append(std::move(record)));
        return ticket.wait();
    }

  private:
    queue::Queue& queue_;  // outlives this
    Appender appender_;    // empty on a single node
};

}  // namespace belfry::ingest
