#include "datapath/blobs.h"

#include "base/log.h"
#include "codec/span_record.h"
#include "consumer/stats.h"

namespace belfry::datapath {

Blobs::Blobs(const Environment& with, queue::Queue& queue)
    : StoreComponent(with,
                     queue,
                     {.entry = entry::BLOBS,
                      .consumer = "blob_store",
                      .store = "blob store",
                      .section = "blob",
                      .title = "Request bodies",
                      .item = "blob"}) {}

Status Blobs::open_writer() {
    const Environment& with = environment();
    const store::BlobStoreConfig& config = with.config.blob_store;
    writer_ = std::make_unique<ingest::haystack::BlobWriter>(
        with.clock, wal(), config.blob_bytes_max, TRY(ingest::haystack::BodySecrets::make(with.config.span_rules)));
    return {};
}

Result<store::Store*> Blobs::open_store(const std::string& directory) {
    const Environment& with = environment();
    const store::BlobStoreConfig& config = with.config.blob_store;
    store_ = TRY(store::BlobStore::open(store_files(), with.clock,
                                        {.directory = directory, .config = config, .origin = with.origin})
                     .context("open the blob store"));
    source_ = query::blob_source_of(*store_, [this] { settle(); });
    return store_.get();
}

Status Blobs::apply(const queue::Record& record, const void* /*decoded*/) {
    if (codec::is_blob_record(record.payload)) {
        Status done = store_->apply(record.payload, record.offset);
        if (done.ok() || done.error().code != Code::corrupt) return done;
        consumer::undecodable_records.add();
        log_error("consumer", "skipping a blob that cannot be decoded",
                  {{"offset", record.offset}, {"error", done.error().message}});
    } else if (codec::is_span_deletion(record.payload)) {
        codec::DecodedSpans spans;
        if (codec::decode_span_record(record.payload, spans).ok() && spans.deletion)
            return store_->erase(spans.tenant, spans.deletion->key, spans.deletion->value, record.offset);
    }
    store_->pass(record.offset);
    return {};
}

void Blobs::add_status(api::StatusFacts& out) const {
    const store::BlobStoreConfig& config = environment().config.blob_store;
    const store::BlobStoreStatus status = store_->status();
    add_store_status(status,
                     {.retention_ms = config.retention_ms,
                      .retention_bytes = config.retention_bytes,
                      .head_bytes_max = config.head_bytes_max,
                      .head_bytes = status.head_bytes,
                      .head_items = status.head_blobs,
                      .stored_items = status.stored_blobs},
                     out);
}

}  // namespace belfry::datapath
