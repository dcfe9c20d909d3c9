#include "capture/probe/event_ring.h"

#include "capture/probe/bpf/records.h"
#include "capture/probe/bpf_object.h"

#include <bpf/libbpf.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstring>

namespace belfry::capture {
namespace {

constexpr int64_t CLOCK_STEP_NS_MIN = 1'000'000;
constexpr size_t PREFETCH_BYTES = 2048;
constexpr size_t CACHE_LINE_BYTES = 64;

static_assert(static_cast<int>(SocketEvent::Kind::open) == ebpf::record_open &&
              static_cast<int>(SocketEvent::Kind::data) == ebpf::record_data &&
              static_cast<int>(SocketEvent::Kind::close) == ebpf::record_close &&
              static_cast<int>(SocketEvent::Kind::connect_failed) == ebpf::record_connect_failed &&
              static_cast<int>(SocketEvent::Kind::retransmit) == ebpf::record_retransmit);
static_assert(static_cast<int>(Role::client) == ebpf::role_client &&
              static_cast<int>(Role::server) == ebpf::role_server);

/// An IPv4 peer of a dual-stack socket is reported as IPv4.
Endpoint endpoint_of_record(const ebpf::RecordAddress& address) {
    static constexpr std::array<uint8_t, 12> V4_MAPPED = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
    Endpoint endpoint{.family = address.family, .port = address.port};
    if (address.family == AF_INET6 && std::memcmp(address.bytes, V4_MAPPED.data(), V4_MAPPED.size()) == 0) {
        endpoint.family = AF_INET;
        std::memcpy(endpoint.address.data(), address.bytes + V4_MAPPED.size(), 4);
    } else {
        std::memcpy(endpoint.address.data(), address.bytes, sizeof(address.bytes));
    }
    return endpoint;
}

}  // namespace

EventRing::EventRing(uint32_t asid, const Clock& clock)
    : asid_(asid), clock_(clock), clock_offset_ns_(clock.now_ns() - system_clock().monotonic_ns()) {}

EventRing::~EventRing() {
    ring_buffer__free(ring_);
    if (epoll_fd_ >= 0) ::close(epoll_fd_);
}

Result<std::unique_ptr<EventRing>> EventRing::open(int map_fd, uint32_t asid, const Clock& clock) {
    std::unique_ptr<EventRing> ring(new EventRing(asid, clock));
    ring->ring_ = ring_buffer__new(map_fd, on_record, ring.get(), nullptr);
    if (ring->ring_ == nullptr) return errno_error("map the BPF ring buffer", errno);
    // libbpf's own epoll instance is level-triggered: it would return for every event and defeat the batching.
    ring->epoll_fd_ = ::epoll_create1(EPOLL_CLOEXEC);
    epoll_event interest{.events = EPOLLIN | EPOLLET, .data = {}};
    if (ring->epoll_fd_ < 0 || ::epoll_ctl(ring->epoll_fd_, EPOLL_CTL_ADD, map_fd, &interest) != 0)
        return errno_error("watch the BPF ring buffer", errno);
    return ring;
}

size_t EventRing::poll(int timeout_ms, EventSink& sink) {
    epoll_event ready{};
    const bool has_backlog = delivered_ == Probes::POLL_EVENTS_MAX;
    if (!has_backlog) ::epoll_wait(epoll_fd_, &ready, 1, timeout_ms);
    update_clock_offset();
    sink_ = &sink;
    delivered_ = 0;
    ring_buffer__consume(ring_);
    return delivered_;
}

/// Follows only steps of the wall clock. Otherwise the jitter of this measurement would distort latencies.
void EventRing::update_clock_offset() {
    const int64_t before_ns = system_clock().monotonic_ns();
    const int64_t offset_ns = clock_.now_ns() - before_ns;
    const bool preempted = system_clock().monotonic_ns() - before_ns > CLOCK_STEP_NS_MIN / 10;
    if (!preempted && std::abs(offset_ns - clock_offset_ns_) >= CLOCK_STEP_NS_MIN) clock_offset_ns_ = offset_ns;
}

int EventRing::on_record(void* self, void* record, size_t size) {
    auto& ring = *static_cast<EventRing*>(self);
    const std::string_view bytes(static_cast<const char*>(record), size);
    // Another CPU wrote the records, so none is in this CPU's cache. Each is read once, and should not stay there.
    for (size_t at = 0; at < std::min(size, PREFETCH_BYTES); at += CACHE_LINE_BYTES)
        __builtin_prefetch(bytes.data() + PREFETCH_BYTES + at, 0, 0);
    if (bytes.front() >= ebpf::record_process_seen)
        ring.deliver_process(bytes);
    else
        ring.deliver_socket(bytes);
    return ++ring.delivered_ < Probes::POLL_EVENTS_MAX ? 0 : -1;  // libbpf stops after this record on a negative value
}

void EventRing::deliver_socket(std::string_view bytes) {
    ebpf::SocketRecord record{};
    std::memcpy(&record, bytes.data(), sizeof(record));
    const bool is_retransmit = record.kind == ebpf::record_retransmit;
    sink_->on_socket({
        .kind = static_cast<SocketEvent::Kind>(record.kind),
        .socket_id = record.socket_id,
        .time_ns = static_cast<int64_t>(record.time_ns) + clock_offset_ns_,
        .upid = is_retransmit ? table::Uint128{}
                              : table::make_upid(asid_, record.pid, BpfObject::start_ticks(record.start_ns)),
        .transport = record.datagram != 0 ? Transport::datagram : Transport::stream,
        .role = static_cast<Role>(record.role),
        .local = endpoint_of_record(record.local),
        .remote = endpoint_of_record(record.remote),
        .netns_inode = record.netns_inode,
        .initial_sequences = {record.initial_sequences[0], record.initial_sequences[1]},
        .error = record.error,
        .retransmitted_segments = is_retransmit ? static_cast<uint32_t>(record.retransmitted_segments) : 0,
        .sent = record.sent != 0,
        .decrypted = record.decrypted != 0,
        .offset = record.offset,
        .bytes = bytes.substr(sizeof(record), record.copied_bytes),
        .missing_bytes = is_retransmit ? 0 : record.missing_bytes,
    });
}

void EventRing::deliver_process(std::string_view bytes) {
    ebpf::ProcessRecord record{};
    std::memcpy(&record, bytes.data(), sizeof(record));
    const bool exited = record.kind == ebpf::record_process_exit;
    const int status = exited ? static_cast<int>(record.wait_status) : 0;
    sink_->on_process({
        .kind = exited ? ProcessEvent::Kind::exit : ProcessEvent::Kind::seen,
        .time_ns = static_cast<int64_t>(record.time_ns) + clock_offset_ns_,
        .upid = table::make_upid(asid_, record.pid, BpfObject::start_ticks(record.start_ns)),
        .cgroup_id = record.cgroup_id,
        .name = std::string_view(record.name, ::strnlen(record.name, sizeof(record.name))),
        .exit_code = WEXITSTATUS(status),
        .signal = WTERMSIG(status),
        .cpu_ns = static_cast<int64_t>(record.cpu_ns),
        .forked_from = table::make_upid(asid_, record.parent_pid, BpfObject::start_ticks(record.parent_start_ns)),
    });
}

}  // namespace belfry::capture
