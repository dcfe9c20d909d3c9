#pragma once

#include "datapath/store_component.h"
#include "ingest/logs/line_counts.h"
#include "ingest/logs/writer.h"
#include "query/log_store_source.h"
#include "store/log/log_store.h"

#include <memory>

namespace belfry::loki {
class Tails;
}

namespace belfry::datapath {

/// Log lines: the writer of their topic, their store, live tailing and the metrics that count them.
class Logs final : public StoreComponent {
  public:
    Logs(const Environment& with, queue::Queue& queue, ingest::MetricSink counts);
    ~Logs() override;
    Logs(const Logs&) = delete;
    Logs& operator=(const Logs&) = delete;

    [[nodiscard]] const query::LogSource& source() const { return shards_ != nullptr ? *shards_ : *source_; }
    /// This store alone, despite a redirect.
    [[nodiscard]] const query::LogSource& own_source() const { return *source_; }
    /// Writes to the shards and reads from them instead. Before the first use; `from` outlives the last.
    void redirect(ingest::RecordWriter::Redirect to, const query::LogSource& from) {
        writer_->records().set_redirect(std::move(to));
        shards_ = &from;
    }
    [[nodiscard]] ingest::LogWriter& writer() { return *writer_; }
    [[nodiscard]] loki::Tails& tails() { return *tails_; }
    /// Writes the counts of new lines as samples. Call it about once a second.
    void write_counts();
    /// Null if `monasca.log_metrics` is off.
    [[nodiscard]] ingest::LineCounts* counts() { return counts_ ? &*counts_ : nullptr; }
    void close_tails();
    /// Returns when no query sees the lines any more.
    [[nodiscard]] Status erase(std::string_view tenant, const codec::LogDeletion& deletion);

    [[nodiscard]] uint64_t stored_offset() const override;
    [[nodiscard]] Status open_writer() override;
    [[nodiscard]] Status apply(const queue::Record& record, const void* decoded) override;
    void add_status(api::StatusFacts& out) const override;

  private:
    [[nodiscard]] Result<store::Store*> open_store(const std::string& directory) override;

    const ingest::MetricSink count_sink_;
    std::optional<ingest::LineCounts> counts_;  // none when monasca.log_metrics is off
    std::unique_ptr<loki::Tails> tails_;
    std::unique_ptr<ingest::LogWriter> writer_;
    std::unique_ptr<store::LogStore> store_;
    std::unique_ptr<query::LogStoreSource> source_;
    const query::LogSource* shards_ = nullptr;
};

}  // namespace belfry::datapath
