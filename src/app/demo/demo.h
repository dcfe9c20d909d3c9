#pragma once

#include "api/belfry/demo_control.h"
#include "app/demo/fleet.h"
#include "base/clock.h"
#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "ingest/logs/writer.h"
#include "ingest/metric/writer.h"
#include "model/blob.h"
#include "model/matcher.h"

#include <condition_variable>
#include <functional>
#include <memory>
#include <mutex>
#include <string_view>
#include <thread>

namespace belfry::app {

/// Feeds the fleet's metrics, traces and logs into their writers: one hour at once, then every ten seconds. That it runs, since when, and
/// whether the hour is written is a setting of the catalog ("demo"), so a restart goes on where it was. One thread of
/// its own.
class Demo final : public api::DemoControl {
  public:
    struct Parts {
        Clock& clock;
        catalog::Catalog& catalog;
        catalog::Changes& changes;
        /// MetricWriter::write.
        std::function<Result<ingest::WriteOutcome>(const ingest::WireBatch&)> write;
        /// Takes an ExportTraceServiceRequest. May be empty.
        std::function<Status(std::string message)> write_spans = {};
        /// Takes the body of a request. May be empty.
        std::function<Status(model::Blob blob)> write_blob = {};
        /// Takes lines. Outlives this; may be null.
        ingest::LogSink* lines = nullptr;
        /// Removes every sample of the series that fit, of the default tenant; returns when nobody sees them any more.
        std::function<Status(const model::Matchers&)> erase;
        /// Removes all traces and bodies of the demo's environment. May be empty.
        std::function<Status()> erase_spans = {};
        /// Removes the lines of all sources that fit. May be empty.
        std::function<Status(const model::Matchers&)> erase_lines = {};
        /// What is defined beside the samples: made, taken away before the samples are, and what came of it (alarms,
        /// deliveries) after. All may be empty.
        std::function<Status(std::string_view by)> define = {};
        std::function<Status(std::string_view by)> undefine = {};
        std::function<Status(std::string_view by)> tidy = {};
    };
    explicit Demo(Parts parts);
    ~Demo() override;
    Demo(const Demo&) = delete;
    Demo& operator=(const Demo&) = delete;

    /// What the catalog says: also true where another node of the cluster feeds it.
    [[nodiscard]] static bool is_on(const catalog::Catalog& catalog);
    /// Goes on with what the catalog says. After the catalog has caught up with the log.
    void resume();
    /// Stops feeding; the setting stays.
    void stop();

    [[nodiscard]] api::DemoState state() const override;
    /// The first samples are written before it returns, so that a refusal reaches who asked.
    [[nodiscard]] Status start(std::string_view by) override;
    [[nodiscard]] Status remove(std::string_view by) override;
    [[nodiscard]] std::optional<std::string> exposition(std::string_view exporter) const override;

    static constexpr int64_t RETRY_MS = 1'000;  // after a temporary error

  private:
    struct Run;
    void launch(int64_t since_ms, bool filled);
    /// What was running, or null.
    [[nodiscard]] std::shared_ptr<Run> halt();
    void feed(Run& run);
    [[nodiscard]] bool fill_history(Run& run);
    enum class Metadata { no, yes };
    [[nodiscard]] Status write(Run& run, int64_t from_ms, int64_t to_ms, Metadata metadata);
    /// The traces that it has written.
    [[nodiscard]] Result<std::string> write_traces(Run& run, int64_t from_ms, int64_t to_ms, bool counting);
    [[nodiscard]] Status write_lines(const Run& run, int64_t from_ms, int64_t to_ms, std::string_view spans);
    [[nodiscard]] Status erase();
    [[nodiscard]] Status erase_lines();
    [[nodiscard]] bool wait(Run& run, int64_t ms);

    Parts parts_;
    std::mutex control_mutex_;  // one start, remove, resume or stop at a time
    mutable std::mutex mutex_;  // guards run_ and every Run's stopping
    std::shared_ptr<Run> run_;  // null: not running
};

}  // namespace belfry::app
