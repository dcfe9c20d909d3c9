#pragma once

#include "base/clock.h"
#include "base/file.h"
#include "base/result.h"
#include "forward/direct_sender.h"
#include "forward/forward_config.h"
#include "forward/label_table.h"
#include "forward/pacer.h"
#include "forward/sender.h"
#include "queue/queue.h"

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

namespace belfry::forward {

class Spool;
class Uplink;

struct DestinationStatus {
    std::string consumer;  // its name in the queue
    std::string url;
    std::string trouble;                  // "" when the last attempt was fine
    uint64_t records_given_up = 0;        // gone from the WAL before they were read, so their items are unknown
    int rejection_status = 0;             // see `Sender::rejection_status`
    bool has_recent_loss = false;         // data was discarded in the last hour
    int64_t progress_ms = PROGRESS_IDLE;  // see pacer.h
    bool is_remote_write = false;
    struct Backlog {
        uint64_t records = 0;
        int64_t age_ms = 0;  // of the oldest
    };
    std::optional<Backlog> backlog = {};  // of an uplink, which sends out of order, so its consumer lag says little
    std::string rejection = {};           // see `Sender::rejection`
    uint64_t overflow_items = 0;          // that an uplink's full backlog has dropped, until an hour passes without any
    std::string_view item_name = {};      // of these, such as "lines"

    /// Why data waits; empty if it does not. Rejected data does not wait.
    [[nodiscard]] std::string delivery_error() const { return trouble == rejection ? "" : trouble; }
};

/// "Dropped 7 samples and 3 lines, because the backlog exceeded `limit_key`."; empty without `overflow_items`.
[[nodiscard]] std::string describe_overflow(const std::vector<DestinationStatus>& destinations,
                                            std::string_view limit_key);

/// Sends what comes into topics `metrics`, `spans` and `logs` on to others. A thread, a position and a place in the queue
/// each: one that is slow or down delays nobody, and nothing is lost while the log is kept for it. At least once: what
/// was under way when the process ended is sent again, receivers drop equal samples and spans. In a cluster it runs at the
/// node that leads.
class Forwarder {
  public:
    struct Parts {
        queue::Queue& queue;
        FileSystem& files;
        Clock& clock;
        std::string dir;  // of the position files; created when there is a destination
        ForwardConfig config;
        model::Labels external_labels;
        SeriesNames names;
        /// In a cluster: the next node that leads goes on from there. Else positions are files.
        bool positions_in_log = false;
        /// In place of HTTP; for tests.
        MakePost post = post_to;
        /// In place of reading `config.file`.
        std::optional<Destinations> destinations;
        /// Given a remote write destination's consumer name, if other forwarders send to it too.
        std::function<Pacer(const std::string& consumer)> make_pacer;
        /// Whether such a destination already got a record from another forwarder; null if that is unknown. Any thread.
        std::function<bool(const std::string& consumer, const queue::Record& record)> was_sent;
    };

    /// Takes its places in the queue; nothing is sent yet. Before `Queue::start_retention`. The parts outlive this.
    [[nodiscard]] static Result<std::unique_ptr<Forwarder>> open(Parts parts);
    ~Forwarder();
    Forwarder(const Forwarder&) = delete;
    Forwarder& operator=(const Forwarder&) = delete;

    /// Once the store has replayed the log: it knows the names of series.
    void start();
    /// Gives up what is under way and saves the positions.
    void stop();
    [[nodiscard]] std::vector<DestinationStatus> status() const;
    /// Writes every destination's current offset to another directory. Returns the lowest offset in each topic. Any thread.
    [[nodiscard]] Result<std::map<uint32_t, uint64_t>> copy_offsets(const std::string& directory) const;
    /// To the server of `forward.to`; null without one.
    [[nodiscard]] DirectSender* direct_sender() const { return direct_sender_.get(); }
    /// Whether that server rejects the buffered samples because its disk is full. Any thread.
    [[nodiscard]] bool is_server_disk_full() const;

  private:
    class Destination;
    explicit Forwarder(Parts parts);
    [[nodiscard]] Status open_uplink(std::vector<DestinationConfig> destinations, const model::Labels& external);
    const Parts parts_;
    std::vector<std::unique_ptr<Destination>> destinations_;
    const Destination* server_samples_ = nullptr;
    std::unique_ptr<DirectSender> direct_sender_;
    std::unique_ptr<Spool> spool_;  // these two: with `forward.only`
    std::unique_ptr<Uplink> uplink_;
};

}  // namespace belfry::forward
