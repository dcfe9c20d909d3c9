#pragma once

#include "base/request_budget.h"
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
    /// Sends a record elsewhere. It may also use the appender, which writes to the WAL.
    using Redirect = std::function<Result<uint64_t>(queue::Append, const Appender&)>;

    explicit RecordWriter(queue::Queue& queue) : queue_(queue) {}
    /// Before the first record.
    void set_appender(Appender appender) { appender_ = std::move(appender); }
    void set_redirect(Redirect redirect) { redirect_ = std::move(redirect); }

    /// Would `write` refuse now? Another node may take what this one cannot.
    [[nodiscard]] Status accepting() const {
        if (redirect_) return {};
        Status here = queue_.accepting();
        return appender_ && !here.ok() && here.error().code == Code::unavailable ? Status() : here;
    }
    [[nodiscard]] Result<uint64_t> write(queue::Append record) {
        if (std::optional<Error> incomplete = request_memory_error()) return *std::move(incomplete);
        if (!redirect_) return append(std::move(record));
        return redirect_(std::move(record), [this](queue::Append local) { return append(std::move(local)); });
    }

  private:
    [[nodiscard]] Result<uint64_t> append(queue::Append record) {
        if (appender_) return appender_(std::move(record));
        const queue::Ticket ticket = TRY(queue_.append(std::move(record)));
        return ticket.wait();
    }

    queue::Queue& queue_;  // outlives this
    Appender appender_;    // empty on a single node
    Redirect redirect_;    // empty without shards
};

}  // namespace belfry::ingest
