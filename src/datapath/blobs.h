#pragma once

#include "datapath/store_component.h"
#include "ingest/haystack/blob_writer.h"
#include "query/blob_source.h"
#include "store/blob/blob_store.h"

#include <memory>

namespace belfry::datapath {

/// Request and response bodies: their writer and their store. They share the topic of the spans, which this consumer skips
/// without decoding them.
class Blobs final : public StoreComponent {
  public:
    Blobs(const Environment& with, queue::Queue& queue);

    [[nodiscard]] const store::BlobStore& store() const { return *store_; }
    [[nodiscard]] const ingest::haystack::BlobWriter& writer() const { return *writer_; }
    [[nodiscard]] const query::BlobSource& source() const { return source_; }
    /// Writes to the shards and reads from them instead. Before the first use.
    void redirect(ingest::RecordWriter::Redirect to, query::BlobSource from) {
        writer_->records().set_redirect(std::move(to));
        source_ = std::move(from);
    }

    /// Whether size-based retention has deleted blobs since the start, or before `set_evicted`.
    [[nodiscard]] bool has_evicted() const { return had_evicted_ || store_status().bytes_past_size > 0; }
    /// Before the first use.
    void set_evicted() { had_evicted_ = true; }

    /// Most records of its topic are spans, and the store merges its small files.
    [[nodiscard]] bool saves_cheaply() const override { return true; }
    [[nodiscard]] Status open_writer() override;
    [[nodiscard]] Status apply(const queue::Record& record, const void* decoded) override;
    void add_status(api::StatusFacts& out) const override;

  private:
    [[nodiscard]] Result<store::Store*> open_store(const std::string& directory) override;

    std::unique_ptr<ingest::haystack::BlobWriter> writer_;
    std::unique_ptr<store::BlobStore> store_;
    query::BlobSource source_;
    bool had_evicted_ = false;
};

}  // namespace belfry::datapath
