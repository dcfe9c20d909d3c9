#pragma once

#include "catalog/catalog.h"
#include "catalog/changes.h"
#include "consumer/topic_consumer.h"
#include "datapath/data_path.h"
#include "http/health.h"

#include <functional>
#include <string>

namespace belfry::cluster {

/// The parts of this server that the cluster reads and controls. They outlive the `Node`.
struct LocalServer {
    datapath::DataPath& data_path;
    catalog::Catalog& catalog;
    catalog::Changes& changes;
    const http::Readiness& readiness;
    int64_t start_ms = 0;
    /// Visits the consumers of the WAL. `serves_reads`: queries see what it has applied.
    using VisitConsumer = std::function<void(consumer::TopicConsumer& reader, bool serves_reads)>;
    std::function<void(const VisitConsumer&)> for_each_consumer;
    /// Of all data that another node needs; returns its name.
    std::function<Result<std::string>()> make_snapshot;
    std::function<Status(const std::string& name)> remove_snapshot;
    std::function<Status(const std::string& path)> copy_alarm_windows;
    std::function<Status(const std::string& path)> copy_read_marks;
    /// This host's log files and systemd journal.
    std::function<bool()> is_tailing;
    std::function<void()> start_tailing;
    std::function<bool(uint32_t node)> holds_shards = {};  // may be null

    [[nodiscard]] bool is_ready() const { return readiness.reasons().empty(); }
};

}  // namespace belfry::cluster
