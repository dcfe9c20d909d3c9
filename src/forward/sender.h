#pragma once

#include "base/clock.h"
#include "base/result.h"
#include "forward/destination_config.h"
#include "forward/verdict.h"

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace belfry::forward {

inline constexpr std::string_view IDEMPOTENCY_KEY_HEADER = "Idempotency-Key";

struct PostAnswer {
    int status = 0;
    std::string retry_after;  // of the header; "" without
    std::string body;
    std::optional<uint64_t> written_samples;  // with histograms; only remote write 2.0 reports it
    bool is_foreign = false;                  // see `ServerCheck`
};
/// One POST to a destination; an error when it does not answer. The seam at which tests stand.
using Post = std::function<Result<PostAnswer>(const std::vector<std::pair<std::string, std::string>>& headers,
                                              const std::string& body)>;
/// `cancel_fd`: as soon as it can be read, a request under way gives up.
using MakePost = std::function<Post(const DestinationConfig& config, Clock& clock, int cancel_fd)>;
/// To its server, its file or its bucket.
[[nodiscard]] Post post_to(const DestinationConfig& config, Clock& clock, int cancel_fd);
/// Over one connection that is kept.
[[nodiscard]] Post http_post(const DestinationConfig& config, Clock& clock, int cancel_fd);

/// How long the header asks to wait: seconds, or an HTTP date; nothing when it is neither.
[[nodiscard]] std::optional<int64_t> retry_after_ms(std::string_view header, int64_t now_ms);

/// Whether a remote write destination got a request's samples before a restart. Prometheus rejects those as out of order.
enum class Resend : uint8_t {
    no,
    possibly,   // new samples can be among them, so splitting gets more time
    certainly,  // a rejection is no loss
};

/// Sends requests in order, retrying each until it is accepted or permanently rejected, or `stop` is called. A request
/// that is too large for the destination is sent in halves. So is one that it rejects because of one sample, unless it supports
/// remote write 2.0, which stores the valid samples of such a request.
class Sender {
  public:
    Sender(const DestinationConfig& config, Clock& clock, const MakePost& make_post);
    ~Sender();
    Sender(const Sender&) = delete;
    Sender& operator=(const Sender&) = delete;

    enum class Outcome { taken, dropped, stopped };  // from best to worst
    /// `tenant` is sent as X-Scope-OrgID and `key` as Idempotency-Key, unless they are empty.
    [[nodiscard]] Outcome send(const std::string& message,
                               uint64_t items,
                               std::string_view tenant = {},
                               std::string_view key = {});
    /// A single attempt, which is not counted. True if the destination has accepted it.
    [[nodiscard]] bool send_once(const std::string& message);
    /// For the following requests.
    void set_resend(Resend resend);
    [[nodiscard]] Resend resend() const { return resend_; }
    /// Any thread.
    void stop();
    [[nodiscard]] bool stopped() const;
    /// Why the last attempt failed; "" when it did not. Any thread.
    [[nodiscard]] std::string trouble() const;
    /// The last `trouble` that was discarded data. It outlasts later successes. Any thread.
    [[nodiscard]] std::string rejection() const;
    /// The last response's status if it will not change without an operator, such as 400, 401 or a proxy's 200; otherwise 0.
    /// Any thread.
    [[nodiscard]] int rejection_status() const;
    /// Waits, at most until `stop`.
    void pause(int64_t ms);

    // For a caller that schedules the attempts itself.
    [[nodiscard]] const DestinationConfig& config() const { return config_; }
    [[nodiscard]] Result<std::vector<std::pair<std::string, std::string>>> credentials(std::string_view tenant) const;
    [[nodiscard]] Result<std::vector<std::pair<std::string, std::string>>> headers(std::string_view tenant,
                                                                                   std::string_view key,
                                                                                   bool is_v2 = false) const;
    [[nodiscard]] std::string compressed(std::string_view message) const;
    /// Counts and logs the outcome of one attempt. A partial success is `dropped`.
    [[nodiscard]] Verdict account(const Result<PostAnswer>& answer, size_t bytes, uint64_t items);
    [[nodiscard]] Outcome drop(const char* reason, uint64_t items, int status, const std::string& response);

    static constexpr int64_t RETRY_AFTER_MS_MAX = 300'000;  // a destination must not silence us for a day
    /// Splitting requests with rejected samples can take two requests per sample, so it gets a share of the time, and a burst.
    static constexpr int64_t SPLIT_BURST_MS = 10'000;
    static constexpr int64_t SPLIT_TIME_PERCENT = 10;
    static constexpr int64_t RESEND_SPLIT_MS = 300'000;  // once, in addition

  private:
    /// Nothing if the destination does not report what it has stored.
    [[nodiscard]] std::optional<Outcome> resend_as_v2(const std::string& message,
                                                      uint64_t items,
                                                      std::string_view tenant);
    /// The exemplars and the metadata, which were rejected along with a sample.
    [[nodiscard]] Outcome resend_without_samples(std::string_view message, std::string_view tenant);
    [[nodiscard]] bool may_split_rejected(int64_t began_ms);
    /// Counts a request of which the destination has stored all but `rejected` items.
    [[nodiscard]] Outcome count_taken(
        size_t bytes, uint64_t items, uint64_t rejected, int status, std::string_view response);
    [[nodiscard]] Outcome count_success(const PostAnswer& answer, size_t bytes, uint64_t items);
    void set_trouble(std::string text, int status = 0);

    const DestinationConfig& config_;  // outlives this
    Clock& clock_;                     // outlives this
    const int cancel_fd_;
    const Post post_;
    Resend resend_ = Resend::no;
    int64_t resend_split_left_ms_ = RESEND_SPLIT_MS;
    int64_t splits_refilled_ms_ = 0;  // when the whole burst is available again; monotonic; of `send`
    int64_t next_v2_attempt_ms_ = 0;  // likewise
    mutable std::mutex mutex_;        // guards what follows
    std::condition_variable changed_;
    bool stopped_ = false;
    std::string trouble_;
    std::string rejection_;
    int status_ = 0;  // of the response that `trouble_` describes
};

}  // namespace belfry::forward
