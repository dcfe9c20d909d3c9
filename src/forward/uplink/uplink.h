#pragma once

#include "base/boot_time.h"
#include "base/event_flag.h"
#include "forward/forwarder.h"
#include "forward/uplink/link.h"

#include <atomic>
#include <future>

namespace belfry::forward {

/// Delivers an agent's spool to its server, on one thread and one connection. Each round sends a request of every stream's
/// current data, and then one of deferred data.
///
/// Samples are idempotent. Any other request is recorded in a checkpoint before it is sent, and is repeated unchanged until
/// its outcome is known, so that the server can recognize it (receipts.h).
class Uplink {
  public:
    struct Parts {
        Spool& spool;
        Clock& clock;
        std::vector<DestinationConfig> destinations;  // those of `destinations_at`, or only the first
        std::function<std::unique_ptr<Outgoing>(const DestinationConfig&)> make_builder;
        /// Where streams begin without a checkpoint, by name; by default at the spool's first record.
        std::map<std::string, UnsentRange> first_ranges = {};
        Link::Exchange exchange = nullptr;  // in place of HTTP
        std::function<int64_t()> uptime_ms = [] { return time_since_boot_ns() / 1'000'000; };
    };
    /// Data is sent in order if a working link catches up within this time. Otherwise newer data overtakes it.
    static constexpr int64_t CATCH_UP_MS = 5'000;

    /// Before anything is written to the spool. The references outlive this.
    [[nodiscard]] static Result<std::unique_ptr<Uplink>> open(Parts parts);
    ~Uplink();
    Uplink(const Uplink&) = delete;
    Uplink& operator=(const Uplink&) = delete;

    void start();
    /// Keeps sending for up to `drain_ms`, until all is delivered or a request fails. Then it saves a checkpoint.
    void stop(int64_t drain_ms = 0);
    /// One round; returns the time until the next, unless records arrive. Tests call it instead of `start`.
    [[nodiscard]] int64_t step();
    /// In the order of the destinations. Any thread.
    [[nodiscard]] std::vector<DestinationStatus> status() const;

  private:
    struct Stream;
    explicit Uplink(Parts parts);
    void run();
    void observe_clock();
    [[nodiscard]] bool is_sendable(const Stream& stream, const Backlog::Range& range) const;
    /// When the stream has a request to send; INT64_MAX if it has none.
    [[nodiscard]] int64_t current_due_ms(Stream& stream) const;
    [[nodiscard]] int64_t deferred_due_ms(Stream& stream) const;
    [[nodiscard]] Status connect(const Stream& stream);
    void send_current(Stream& stream);
    void send(Stream& stream, Backlog::Range& wanted);
    [[nodiscard]] Status send_piece(Stream& stream, Backlog::Range& range);
    [[nodiscard]] Result<Link::Request> fit_to_link(Stream& stream, Backlog::Range& range);
    [[nodiscard]] bool is_abandoned(const Stream& stream, const Backlog::Range& range) const;
    void back_off(Stream& stream, int64_t at_least_ms) const;
    void postpone_oversized(Stream& stream, Backlog::Range& range, int64_t took_ms);
    void drop_overflow();
    void publish_losses(Stream& stream);
    void publish(Stream& stream);
    void save_checkpoint();

    const Parts parts_;
    const EventFlag canceled_;
    Link link_;
    uint64_t id_ = 0;
    std::optional<ClockSteps> steps_;
    std::vector<std::unique_ptr<Stream>> streams_;
    size_t deferred_turn_ = 0;
    Status handshake_;  // its last outcome, which the streams of one round share
    std::string checkpoint_;
    int64_t checkpoint_ms_ = 0;  // monotonic
    uint64_t unsaved_bytes_ = 0;
    std::map<std::string, uint64_t> unreported_losses_;  // see `Checkpoint`
    std::atomic<bool> draining_ = false;
    std::future<void> thread_;
};

}  // namespace belfry::forward
