#pragma once

#include <cstdint>
#include <optional>

namespace belfry::capture {

/// If parsing starts or resumes within a pipeline, each response is paired with a later request until the pipeline drains, and
/// nothing on the wire shows that. A secret response can then land on any request that follows its own.
class PairingGuard {
  public:
    explicit PairingGuard(bool is_midstream) : is_uncertain_(is_midstream) {}

    /// Call it before each message, in either direction.
    void on_message(int64_t time_ns, bool has_pending_requests) {
        if (!has_pending_requests && time_ns - last_ns_.value_or(time_ns) >= DRAINED_IDLE_NS) is_uncertain_ = false;
        if (!has_pending_requests && !is_uncertain_) *this = PairingGuard(false);
        last_ns_ = time_ns;
    }

    /// The pending requests were given up at `end_ns`, although their responses may still arrive.
    void on_responses_skipped(int64_t end_ns) {
        is_uncertain_ |= request_count_ > 1 || has_secret_;
        last_ns_ = end_ns;
    }

    /// Call it for each request. Returns whether the response may be the secret one of an earlier request.
    [[nodiscard]] bool on_request(bool has_secret_response) {
        const bool follows_secret = is_uncertain_ && has_secret_;
        has_secret_ |= has_secret_response;
        ++request_count_;
        return follows_secret;
    }

  private:
    static constexpr int64_t DRAINED_IDLE_NS = 1'000'000'000;

    bool is_uncertain_;
    bool has_secret_ = false;     // since the pipeline drained
    uint64_t request_count_ = 0;  // likewise
    std::optional<int64_t> last_ns_;
};

}  // namespace belfry::capture
