#pragma once

#include "app/periodic.h"
#include "base/clock.h"
#include "consumer/topic_consumer.h"
#include "store/shelf/store.h"

#include <optional>
#include <string>

namespace belfry::app {

/// The background threads of a store, for maintenance and scrubbing, and its shutdown. Main thread.
class StoreRunner {
  public:
    /// All outlive this. `name` is for log messages: "trace store".
    StoreRunner(store::Store& store, consumer::TopicConsumer& consumer, const Clock& clock, std::string name)
        : store_(store), consumer_(consumer), clock_(clock), name_(std::move(name)) {}
    ~StoreRunner() { store_.stop(); }
    StoreRunner(const StoreRunner&) = delete;
    StoreRunner& operator=(const StoreRunner&) = delete;

    void start(const std::string& thread_name, int64_t maintain_ms);
    /// Cancels compaction, flushes what was acknowledged and stops the consumer.
    void stop();

  private:
    void scrub_if_due();

    store::Store& store_;
    consumer::TopicConsumer& consumer_;
    const Clock& clock_;
    const std::string name_;
    int64_t next_scrub_ms_ = 0;  // monotonic
    std::optional<Periodic> maintenance_;
    std::optional<Periodic> scrubber_;
};

/// For the status page: the background work that is being retried, or "".
[[nodiscard]] std::string describe_troubles(const store::StoreStatus& status);
/// The end of a store's description on the status page: ", 1 corrupt block in ...", or "".
[[nodiscard]] std::string describe_corruption(const store::StoreStatus& status);

}  // namespace belfry::app
