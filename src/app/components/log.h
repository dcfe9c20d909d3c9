#pragma once

#include "app/component.h"
#include "queue/queue.h"

#include <memory>
#include <string>
#include <string_view>

namespace belfry::app {

/// The log: topics, their retention, the positions of their consumers.
class LogComponent final : public Component {
  public:
    explicit LogComponent(Shared& shared) : shared_(shared) {}

    [[nodiscard]] queue::Queue& queue() { return *queue_; }
    /// An error when the store's files are missing although the log has dropped records that only the store had: an
    /// empty one must not replace it silently. `file` is made with the store, `what` names its content in the error.
    [[nodiscard]] Status check_not_lost(queue::Topic topic, const std::string& file, std::string_view what) const;
    /// The same check for a store that older data directories lack although their WAL is truncated. It relies on a marker
    /// file beside the store's directory, which `mark_created` writes once the store is open.
    [[nodiscard]] Status check_marked_not_lost(const std::string& directory, std::string_view what) const;
    [[nodiscard]] Status mark_created(queue::Topic topic, const std::string& directory, uint64_t stored_offset) const;

    [[nodiscard]] Status open() override;
    /// Starts retention: all consumers have registered their positions by now.
    [[nodiscard]] Status listen() override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    Shared& shared_;
    std::unique_ptr<queue::Queue> queue_;
};

}  // namespace belfry::app
