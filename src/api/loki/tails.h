#pragma once

#include "api/loki/line_streams.h"
#include "base/bounded_queue.h"
#include "base/clock.h"
#include "http/web_socket.h"
#include "model/log_lines.h"
#include "query/logql/ast.h"
#include "query/logql/pipeline.h"

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <unordered_map>
#include <vector>

namespace belfry::loki {

/// What one client follows.
struct TailWish {
    std::string tenant;
    logql::Query query;    // for lines
    int64_t delay_ms = 0;  // lines wait so long, and those that come meanwhile are put in their place by time
    bool categorized = false;
};

/// Lines on their way to a client.
class Tail {
  public:
    /// Errors are those of the query's stages.
    [[nodiscard]] static Result<std::shared_ptr<Tail>> make(TailWish wish, std::shared_ptr<http::WebSocket> socket);

    /// Earlier lines, the oldest first. Lines that come before this are held, and those that are among the earlier ones are
    /// sent once. Any thread; once.
    void begin(const std::vector<LineJson>& earlier);

    // By the thread of `Tails` only.

    void take(const model::LogLines& lines, int64_t now_ms);
    /// Some lines of its tenant were passed over unseen.
    void miss(int64_t time_ns);
    /// Sends what has waited long enough.
    void send(int64_t now_ms);
    [[nodiscard]] bool open() const { return socket_->open(); }
    [[nodiscard]] const std::string& tenant() const { return wish_.tenant; }
    [[nodiscard]] const logql::LineQuery& query() const { return *wish_.query.lines(); }

    static constexpr size_t HELD_BYTES_MAX = 8 << 20;  // of lines that wait
    static constexpr size_t FRAME_BYTES = 256 * 1024;  // about; more lines go into the next
    static constexpr size_t DROPPED_MAX = 1'000;       // streams that are named as having lost lines
    static constexpr int64_t EARLIER_MS = 10'000;      // behind the earlier lines none of them comes again

  private:
    struct Held {
        int64_t due_ms = 0;
        int64_t time_ns = 0;
        LineJson line;
    };
    Tail(TailWish wish, logql::Pipeline pipeline, std::shared_ptr<http::WebSocket> socket)
        : wish_(std::move(wish)),
          pipeline_(std::move(pipeline)),
          socket_(std::move(socket)),
          writer_(wish_.categorized) {}
    void drop(const std::string& labels, int64_t time_ns);
    [[nodiscard]] bool is_earlier(const LineJson& line);

    const TailWish wish_;
    const logql::Pipeline pipeline_;  // of the query's stages
    const std::shared_ptr<http::WebSocket> socket_;
    std::mutex mutex_;    // guards the next three
    bool began_ = false;  // the earlier lines are sent
    int64_t began_ms_ = 0;
    std::unordered_map<std::string, size_t> earlier_;  // how often each was, with its labels
    LineStreams writer_;
    logql::Entry entry_;
    std::vector<Held> held_;
    size_t held_bytes_ = 0;
    std::map<std::string, int64_t> dropped_;  // labels -> time of the last line
};

/// Hands new lines to all who follow some: one thread. The consumer of the log never waits for it.
class Tails {
  public:
    explicit Tails(const Clock& clock);  // outlives this
    ~Tails() { stop(); }
    Tails(const Tails&) = delete;
    Tails& operator=(const Tails&) = delete;

    /// `exhausted` beyond TAILS_MAX.
    [[nodiscard]] Status add(std::shared_ptr<Tail> tail);
    /// Lines that queries can see now. Any thread.
    void put(const std::shared_ptr<const model::LogLines>& lines);
    /// Tells a tenant's clients that lines up to this time were skipped. Any thread.
    void miss(const std::string& tenant, int64_t time_ns);
    /// For lines that have to be fetched: `subscribe` is called with each new tail, and may reject it. Before the first tail.
    using Subscribe = std::function<Status(const std::shared_ptr<Tail>& tail)>;
    void set_subscribe(Subscribe subscribe) { subscribe_ = std::move(subscribe); }
    void stop();

    static constexpr size_t TAILS_MAX = 100;
    static constexpr size_t BATCHES_MAX = 256;  // that wait; beyond it clients are told that they miss some
    /// Of the batches that wait, with the same consequence. A larger batch is accepted when none waits.
    static constexpr size_t QUEUED_BYTES_MAX = 32 << 20;
    static constexpr int64_t TURN_MS = 200;  // within which a line is on its way

  private:
    struct Batch {
        std::shared_ptr<const model::LogLines> lines;
        size_t bytes = 0;
    };
    /// False: the queue is full.
    [[nodiscard]] bool enqueue(const std::shared_ptr<const model::LogLines>& lines);
    void run();

    const Clock& clock_;
    Subscribe subscribe_;  // may be empty
    std::atomic<size_t> count_ = 0;
    BoundedQueue<Batch> batches_{BATCHES_MAX};
    std::atomic<size_t> queued_bytes_ = 0;
    std::mutex mutex_;  // guards tails_ and missed_
    std::vector<std::shared_ptr<Tail>> tails_;
    std::map<std::string, int64_t> missed_;  // tenant -> time of the last line
    std::thread thread_;
};

}  // namespace belfry::loki
