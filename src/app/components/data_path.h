#pragma once

#include "app/component.h"
#include "app/periodic.h"
#include "datapath/data_path.h"

#include <list>
#include <memory>
#include <optional>

namespace belfry::app {

/// The server's data path, and the threads that maintain it.
class DataPathComponent final : public Component {
  public:
    explicit DataPathComponent(Shared& shared) : shared_(shared) {}

    [[nodiscard]] datapath::DataPath& path() { return *path_; }

    [[nodiscard]] Status open() override;
    /// Starts retention: all consumers have registered their positions by now.
    [[nodiscard]] Status listen() override;
    void start() override;
    void every_minute() override;
    [[nodiscard]] std::vector<TopicReader> readers() override;
    void add_status(api::StatusFacts& out) const override { path_->add_status(out); }
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void stop() override;

  private:
    [[nodiscard]] Result<std::unique_ptr<queue::Queue>> open_wal() const;

    Shared& shared_;
    std::unique_ptr<datapath::DataPath> path_;
    std::list<Periodic> threads_;
    std::optional<Periodic> log_counts_;
};

}  // namespace belfry::app
