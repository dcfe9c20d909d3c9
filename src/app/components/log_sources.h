#pragma once

#include "app/component.h"
#include "datapath/logs.h"
#include "ingest/containers/log_follower.h"
#include "ingest/files/listener.h"
#include "ingest/journald/listener.h"
#include "ingest/logs/source_marks.h"
#include "ingest/logs/source_positions.h"

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::app {

/// Logs that Belfry reads itself: the journal of this machine, and its files.
class LogSourceComponent final : public Component {
  public:
    LogSourceComponent(Shared& shared, queue::Queue& wal, datapath::Logs& logs)
        : shared_(shared), wal_(wal), logs_(logs) {}

    /// Begins where the log says that this machine had read to. A node of a cluster has to know all that is committed, and is
    /// told to read then; others do when they are ready.
    void begin_reading();
    [[nodiscard]] bool reads() const { return reads_; }
    /// In a cluster: the read positions of all nodes, for a node that copies the stores.
    [[nodiscard]] Status copy_marks(const std::string& path) { return marks_->copy_to(path); }

    [[nodiscard]] Status open() override;
    void every_minute() override;
    void ready() override;
    void every_second() override {
        if (reads_) positions_->keep_up();
    }
    [[nodiscard]] bool is_copied_first() const override { return true; }
    [[nodiscard]] Status copy_to(const SnapshotRequest& request) override;
    void add_status(api::StatusFacts& out) const override;
    void stop() override;

  private:
    Shared& shared_;
    queue::Queue& wal_;
    datapath::Logs& logs_;
    std::unique_ptr<ingest::SourceMarks> marks_;  // null on a single node
    std::unique_ptr<ingest::SourcePositions> positions_;
    std::unique_ptr<ingest::journald::JournalReader> journal_;  // null when there is none
    std::unique_ptr<ingest::files::FileFollower> files_;
    std::vector<std::unique_ptr<ingest::containers::LogFollower>> containers_;
    std::atomic<bool> reads_{false};
};

}  // namespace belfry::app
