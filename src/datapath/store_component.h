#pragma once

#include "api/belfry/status_sources.h"
#include "base/clock.h"
#include "base/file.h"
#include "config/config.h"
#include "consumer/topic_consumer.h"
#include "datapath/exception_hold.h"
#include "datapath/layout.h"
#include "datapath/scrub_schedule.h"
#include "datapath/write_ahead_files.h"
#include "ingest/metric_sink.h"
#include "raft/leadership.h"
#include "store/shelf/store.h"

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>

namespace belfry::events {
class Collector;
}

namespace belfry::datapath {

/// What the parts of one data path use. All of it outlives them.
struct Environment {
    FileSystem& files;
    Clock& clock;
    const config::Config& config;
    const Layout& data;
    const cluster::Leadership& leadership;
    /// Wraps the sinks of span metrics and log counts. May be empty.
    std::function<ingest::MetricSink(const ingest::MetricSink&)> wrap_derived_sink;
    /// Makes the compacted files a cache. May be null.
    kv::Origin* origin = nullptr;
    const std::atomic<int64_t>* watermark_ms = nullptr;  // of a shard; see `TrendRunner::Parts`
    events::Collector* event_collector = nullptr;        // may be null
    std::string shard_name;                              // empty for the node's own data path
};

/// A store and the consumer that builds it from a topic of the WAL: startup, maintenance, scrubbing, status, snapshots and
/// shutdown. Each signal derives from it and adds its writer, its queries and `apply`. It starts no thread except the consumer's;
/// its owner calls `maintain` and `scrub_if_due`, and calls `stop` before destroying it.
class StoreComponent : public consumer::Stage {
  public:
    [[nodiscard]] Status open();
    /// The first step of `open`. An agent calls only this, and may then use nothing but the writer.
    [[nodiscard]] virtual Status open_writer() { return {}; }
    /// Flushes, compacts and applies retention if any of that is due. Call it about once a second.
    void maintain();
    /// Verifies all files every `server.scrub_interval`, at a limited rate. Blocks until it is done or `cancel` is called.
    void scrub_if_due();
    /// Permanently cancels maintenance and scrubbing.
    void cancel();
    /// Flushes what was acknowledged and stops the consumer. Also after `open` has failed.
    void stop();

    [[nodiscard]] const Entry& entry() const { return description_.entry; }
    [[nodiscard]] consumer::TopicConsumer& topic_consumer() const { return *consumer_; }
    [[nodiscard]] store::Store& base_store() const { return *base_; }
    [[nodiscard]] store::StoreStatus store_status() const { return base_->store_status(); }
    /// Of all stores together; 0: none.
    [[nodiscard]] uint64_t disk_budget_bytes() const;
    /// Before a read: waits briefly until the store has applied what was acknowledged.
    void settle() const { consumer_->settle(SETTLE_MS); }
    [[nodiscard]] Status snapshot(const Layout& target, bool with_head);
    virtual void add_status(api::StatusFacts& out) const = 0;

    [[nodiscard]] std::string_view name() const final { return description_.consumer; }
    [[nodiscard]] bool keeps_decoded() const override { return false; }
    [[nodiscard]] uint64_t stored_offset() const override {
        return std::min(base_->covered_offset(), exception_hold_.needed_offset());
    }
    [[nodiscard]] bool reads_unsynced() const final { return true; }
    [[nodiscard]] Status flush() final { return base_->seal(); }

  protected:
    struct Description {
        Entry entry;
        std::string_view consumer;  // its name in the WAL
        std::string_view store;     // for messages: "trace store"
        std::string_view section;   // of the configuration; also its ID on the status page
        std::string_view title;     // on the status page
        std::string_view item;      // "span"
        consumer::Decoder decoder = nullptr;
        bool has_exceptions = false;  // `apply` calls `hold_for_counting`
    };
    /// The figures of the status page that are not in `store::StoreStatus`.
    struct Usage {
        int64_t retention_ms = 0;
        uint64_t retention_bytes = 0;
        size_t retention_rules = 0;
        uint64_t head_bytes_max = 0;
        uint64_t head_bytes = 0;
        uint64_t head_items = 0;
        uint64_t stored_items = 0;
        uint64_t series = 0;
        std::string detail;  // each clause begins with ", "
    };

    StoreComponent(const Environment& environment, queue::Queue& wal, const Description& description)
        : environment_(environment), wal_(wal), description_(description) {}

    /// Opens the store, which the derived class owns.
    [[nodiscard]] virtual Result<store::Store*> open_store(const std::string& directory) = 0;

    [[nodiscard]] const Environment& environment() const { return environment_; }
    [[nodiscard]] queue::Queue& wal() const { return wal_; }
    /// The store must be opened on this file system.
    [[nodiscard]] FileSystem& store_files() { return store_files_; }
    /// Before a deletion is recorded. Fails if a full disk could not apply it, which would block the consumer.
    [[nodiscard]] Status prepare_deletion();
    /// Returns when no query sees what the deletion record at this offset deletes.
    [[nodiscard]] Status wait_for_deletion(uint64_t offset) const;
    /// Adds the store's row, its background work, its memory and its limits.
    void add_store_status(const store::StoreStatus& status, const Usage& usage, api::StatusFacts& out) const;
    static void add_limit(api::StatusFacts& out, std::string key, uint64_t value, uint64_t used, std::string unit);
    /// Reports that the cardinality budget has this `effect`, if there is an offender.
    void add_offender(api::StatusFacts& out,
                      const std::string& subject,
                      std::string_view effect,
                      const std::optional<CardinalityOffender>& offender) const;
    virtual void after_maintenance() {}
    /// For each record. A shard recovers from its checkpoint instead of the WAL, so it holds nothing.
    void hold_for_counting(const queue::Record& record, bool has_exceptions) {
        exception_hold_.add(record, has_exceptions && environment_.shard_name.empty());
    }

  private:
    static constexpr int64_t SETTLE_MS = 1'000;

    /// Tells the store how full its disk is, which need not be the WAL's. True if it is full.
    bool update_disk_pressure();

    const Environment environment_;
    queue::Queue& wal_;
    WriteAheadFiles store_files_{environment_.files, wal_};
    const Description description_;
    store::Store* base_ = nullptr;
    std::unique_ptr<consumer::TopicConsumer> consumer_;
    bool is_running_ = false;
    ExceptionHold exception_hold_{environment_.clock};
    ScrubSchedule scrub_schedule_{environment_.clock, environment_.config.server.scrub_interval_ms};
};

}  // namespace belfry::datapath
