#pragma once

#include "alarm/threshold/engine.h"
#include "alarm/threshold/event_outbox.h"
#include "base/clock.h"
#include "base/file.h"
#include "catalog/alarm_log.h"
#include "queue/queue.h"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

namespace belfry::alarm {

/// Runs the threshold engine on topic `metrics`: an own place in the queue, an own thread, so that a decision waits for
/// nothing but the log. In a cluster the engines of all nodes read the samples, and that of the leader decides; the others
/// stay behind what it has decided, and fill their windows in silence. Everything public may be called from any thread.
class ThresholdRunner {
  public:
    struct Parts {
        queue::Queue& queue;
        FileSystem& files;
        Clock& clock;
        catalog::AlarmLog& log;
        std::string path;  // of the windows' file; its directory is made
        ThresholdConfig config;
        std::function<std::shared_ptr<const catalog::Documents>()> definitions;
        std::function<std::vector<std::shared_ptr<const model::Alarm>>()> alarms;  // all, of any source
        std::function<uint64_t()> covered;
        /// "" for an unknown id.
        ThresholdEngine::LabelsOf labels_of;
        /// Returns when the metric store has applied the records below the offset, or after a while.
        std::function<void(uint64_t offset)> wait_applied;
        /// False: a node of a cluster. It decides between `lead` and `follow` only.
        bool alone = true;
        ThresholdEngine::IsIncomplete is_incomplete = nullptr;
        bool has_shards = false;
        ThresholdEngine::IsMergeBehind is_merge_behind = nullptr;
    };

    /// Reads the windows' file and takes its place in the queue; decides nothing yet. Before `Queue::start_retention`.
    [[nodiscard]] static Result<std::unique_ptr<ThresholdRunner>> open(Parts parts);
    ~ThresholdRunner();

    /// Once the stores have applied their logs: the alarms and definitions are known.
    void start();
    /// Saves the windows; what is decided is in the log.
    void stop();
    /// What was done to alarms, in the order of the log, once the store has it. What this engine has decided is passed over.
    void tell(const model::AlarmBatch& batch);

    /// This node leads, and the stores have what was committed before: the engine decides from there on.
    void lead();
    /// Returns when the engine decides nothing any more.
    void follow();

    /// Writes the windows to a file for another node, with all samples that are in the log now. The file's directory is there.
    [[nodiscard]] Status copy_windows(const std::string& path);

    /// What the alarm's first comparison comes to now.
    [[nodiscard]] std::optional<double> current_value(std::string_view alarm_id) const;
    /// Monasca's `sub_alarms`, as they are now.
    [[nodiscard]] std::optional<std::string> sub_alarms_json(std::string_view alarm_id) const;
    /// Everything below is decided (and what was decided may still be on its way to the log).
    [[nodiscard]] uint64_t decided_to() const { return decided_to_.load(); }

  private:
    explicit ThresholdRunner(Parts parts);
    [[nodiscard]] std::unique_ptr<ThresholdEngine> make_engine() const;
    [[nodiscard]] Status read_saved_windows();
    void run();
    void recover();
    void load_engine();
    void decide();
    void step();
    void save_at_end();
    [[nodiscard]] bool decides() const { return parts_.alone || leads_; }
    /// Reads from `position_` on, and the log is kept from there.
    [[nodiscard]] Result<std::unique_ptr<queue::Consumer>> make_consumer() const;
    void wake();

    // runner_follow.cpp
    void run_in_cluster();
    void begin_following();
    void follow_log();
    void hear_others();
    void wait_for_definitions(const model::AlarmBatch& batch);
    void read_silently(uint64_t below);
    void take_over();
    void say_covered();

    void take(const std::vector<queue::RecordPtr>& records);
    void take(const queue::Record& record);
    [[nodiscard]] std::vector<std::string> labels_of(const std::vector<model::HeadId>& ids, uint64_t known_at) const;
    void follow_clock();
    void look_around();
    void push_events();
    void save_when_due(bool now);
    [[nodiscard]] bool copy_waits() const { return copy_from_ > saved_to_ && position_ >= copy_from_; }
    void publish();

    const Parts parts_;
    std::string saved_;                          // the file's bytes, until they are loaded
    uint64_t position_ = 0;                      // below it all records are decided; engine's thread
    uint64_t live_from_ = 0;                     // records below only fill windows
    std::unique_ptr<queue::Consumer> consumer_;  // others than the engine's thread look at it under told_mutex_
    std::deque<queue::RecordPtr> held_;          // of a cluster: read, and not decided by the leader yet
    uint64_t decided_by_leader_ = 0;             // all below, and what came of it has been heard
    int64_t covered_said_ms_ = 0;
    std::unique_ptr<EventOutbox> outbox_;
    model::MetricBatch decoded_;
    std::shared_ptr<const catalog::Documents> definitions_;
    int64_t clock_offset_ms_ = 0;  // of the wall clock to the monotonic one, at the last look
    int64_t saved_at_ms_ = 0;
    uint64_t saved_position_ = 0;
    std::thread saver_;
    std::atomic<bool> saving_{false};
    std::atomic<bool> stopping_{false};
    std::atomic<uint64_t> decided_to_{0};
    std::atomic<uint64_t> copy_from_{0};  // somebody waits for a file with all samples below
    std::atomic<uint64_t> saved_to_{0};   // what the file has since the start

    mutable std::mutex engine_mutex_;  // guards engine_: questions come from other threads
    std::unique_ptr<ThresholdEngine> engine_;
    std::mutex told_mutex_;  // guards what follows
    std::condition_variable told_changed_;
    std::vector<model::AlarmBatch> told_;
    std::atomic<bool> leads_{false};
    bool deciding_ = false;  // also a moment after `leads_`
    std::thread thread_;
};

}  // namespace belfry::alarm
