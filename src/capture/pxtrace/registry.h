#pragma once

#include "base/clock.h"
#include "capture/probe/scope.h"
#include "query/pxl/tracer.h"

#include <memory>
#include <mutex>
#include <thread>

namespace belfry::pxtrace {

/// The tracepoints of this node. A thread reads their events, and exists only while there is a tracepoint. Any thread.
class Registry final : public pxl::Tracer {
  public:
    /// `clock` outlives the registry.
    Registry(capture::Scope scope, const Clock& clock, bool redact);
    ~Registry() override;

    [[nodiscard]] Result<pxl::TracepointStatus> upsert(const pxl::TracepointSpec& spec) override;
    [[nodiscard]] Result<pxl::TracepointStatus> remove(std::string_view name) override;
    [[nodiscard]] std::vector<pxl::TracepointStatus> statuses() const override;
    [[nodiscard]] std::vector<std::shared_ptr<const pxl::TableSource>> tables() const override;
    [[nodiscard]] std::string kernel_release() const override;

    /// Removes expired tracepoints and attaches uprobes to processes that have started. Call about once per second.
    void maintain();

  private:
    struct Tracepoint;
    using TracepointPtr = std::shared_ptr<Tracepoint>;

    [[nodiscard]] std::vector<TracepointPtr> snapshot() const;
    [[nodiscard]] TracepointPtr find(std::string_view name) const;
    [[nodiscard]] Status make_room_for(const pxl::TracepointSpec& spec);
    [[nodiscard]] pxl::TracepointStatus status_of(const Tracepoint& tracepoint) const;
    void replace(const TracepointPtr& previous, const TracepointPtr& next);
    void read_events(const std::stop_token& stop) const;

    const capture::Scope scope_;
    const Clock& clock_;
    const bool redact_;

    std::mutex
        changes_mutex_;  // serializes upsert, remove and maintain, which wait for the kernel; guards the next three
    uint64_t last_id_ = 0;
    int64_t next_update_ms_ = 0;  // monotonic
    std::jthread reader_;

    mutable std::mutex mutex_;  // guards tracepoints_ and their messages and drops
    std::vector<TracepointPtr> tracepoints_;
};

}  // namespace belfry::pxtrace
