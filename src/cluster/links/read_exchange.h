#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "raft/transport.h"

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>

namespace belfry::cluster {

/// Streams the pages of a read from the node that serves it to the node that asks, which may be the same. A server stays at
/// most `WINDOW_PAGES` ahead, and each read has a thread there. Lost messages fail the read. Any thread.
class ReadExchange {
  public:
    /// A read as its server sees it.
    struct Served {
        std::string_view request;
        std::shared_ptr<const std::atomic<bool>> cancelled;
        /// Blocks while the window is full; fails when the reader has gone.
        std::function<Status(std::string page)> write;
    };
    struct Parts {
        const Clock& clock;  // outlives this
        NodeId self = 0;
        /// To another node's `receive`, in order or not at all.
        std::function<void(NodeId to, std::string message)> send;
        std::function<Status(const Served&)> serve;
        size_t served_reads_max = 1'024;
    };
    explicit ReadExchange(Parts parts);
    ~ReadExchange();
    ReadExchange(const ReadExchange&) = delete;
    ReadExchange& operator=(const ReadExchange&) = delete;

    /// Does not block.
    void receive(NodeId from, std::string_view message);
    /// Cancels the reads that it serves for a node that is gone.
    void cancel_reads_of(NodeId reader);
    /// Cancels the reads that it serves, waits for them, and rejects further ones.
    void stop();

    /// The server had no thread for the read.
    [[nodiscard]] static bool is_overload(const Error& error);

    class Read;

    static constexpr uint64_t WINDOW_PAGES = 2;
    /// A server that sends nothing for this long, although it is asked every second, has failed.
    static constexpr int64_t SILENCE_MS_MAX = 4'000;
    /// A reader that takes no page for this long is assumed to have crashed.
    static constexpr int64_t STALL_MS_MAX = 300'000;

  private:
    struct Inbox;
    struct ReadJob;
    using JobKey = std::pair<NodeId, uint64_t>;

    void send(NodeId to, std::string message);
    void start_job(const JobKey& key, std::string_view request);
    void run_job(const JobKey& key, ReadJob& job);
    [[nodiscard]] std::shared_ptr<ReadJob> find_job(const JobKey& key);

    const Parts parts_;
    std::mutex mutex_;  // guards what follows
    std::map<uint64_t, std::shared_ptr<Inbox>> inboxes_;
    std::map<JobKey, std::shared_ptr<ReadJob>> jobs_;  // finished ones stay until the next one starts
    uint64_t next_read_;
    bool is_stopping_ = false;
};

/// Destroying it cancels the read. One thread.
class ReadExchange::Read {
  public:
    /// `exchange` outlives this.
    Read(ReadExchange& exchange, NodeId server, std::string_view request);
    ~Read();
    Read(const Read&) = delete;
    Read& operator=(const Read&) = delete;

    /// Nothing after the last page. `unavailable` if the server has failed; otherwise its error, or that of `check`, which is
    /// called while it waits.
    [[nodiscard]] Result<std::optional<std::string>> next(const std::function<Status()>& check);

  private:
    ReadExchange& exchange_;
    const NodeId server_;
    const std::shared_ptr<Inbox> inbox_;
    uint64_t id_ = 0;
    uint64_t taken_pages_ = 0;
};

}  // namespace belfry::cluster
