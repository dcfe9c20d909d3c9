#pragma once

#include "datapath/store_component.h"
#include "ingest/traces/writer.h"
#include "query/trace_store_source.h"
#include "store/trace/trace_store.h"

#include <memory>

namespace belfry::datapath {

/// Spans: the writer of their topic and their store.
class Traces final : public StoreComponent {
  public:
    Traces(const Environment& with, queue::Queue& queue);

    [[nodiscard]] const query::TraceSource& source() const { return shards_ != nullptr ? *shards_ : *source_; }
    /// This store alone, despite a redirect.
    [[nodiscard]] const query::TraceSource& own_source() const { return *source_; }
    /// Writes to the shards and reads from them instead. Before the first use; `from` outlives the last.
    void redirect(ingest::RecordWriter::Redirect to, const query::TraceSource& from) {
        writer_->records().set_redirect(std::move(to));
        shards_ = &from;
    }
    [[nodiscard]] ingest::SpanWriter& writer() { return *writer_; }
    /// For all ingestion protocols.
    [[nodiscard]] ingest::SpanSink sink() {
        return
            [this](std::string_view tenant, std::string message) { return writer_->write(tenant, std::move(message)); };
    }
    /// Deletes all spans whose resource has the attribute; returns when no query sees them any more.
    [[nodiscard]] Status erase(std::string_view tenant, const codec::SpanDeletion& deletion);

    [[nodiscard]] Status open_writer() override;
    [[nodiscard]] Status apply(const queue::Record& record, const void* decoded) override;
    void add_status(api::StatusFacts& out) const override;

  private:
    [[nodiscard]] Result<store::Store*> open_store(const std::string& directory) override;

    std::unique_ptr<ingest::SpanWriter> writer_;
    std::unique_ptr<store::TraceStore> store_;
    std::unique_ptr<query::TraceStoreSource> source_;
    const query::TraceSource* shards_ = nullptr;
};

}  // namespace belfry::datapath
