#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "capture/probe/probes.h"

#include <cstdint>
#include <memory>
#include <string_view>

struct ring_buffer;

namespace belfry::capture {

/// Reads the records of bpf/records.h from the kernel's ring buffer and converts them to events. One thread.
class EventRing {
  public:
    [[nodiscard]] static Result<std::unique_ptr<EventRing>> open(int map_fd, uint32_t asid, const Clock& clock);
    EventRing(const EventRing&) = delete;
    EventRing& operator=(const EventRing&) = delete;
    ~EventRing();

    /// See Probes::poll.
    size_t poll(int timeout_ms, EventSink& sink);

  private:
    EventRing(uint32_t asid, const Clock& clock);
    static int on_record(void* self, void* record, size_t size);
    void deliver_socket(std::string_view bytes);
    void deliver_process(std::string_view bytes);
    void update_clock_offset();

    uint32_t asid_;
    const Clock& clock_;  // outlives this
    ring_buffer* ring_ = nullptr;
    int epoll_fd_ = -1;
    int64_t clock_offset_ns_;    // wall time minus monotonic time
    EventSink* sink_ = nullptr;  // during `poll`
    size_t delivered_ = 0;       // by the latest `poll`
};

}  // namespace belfry::capture
