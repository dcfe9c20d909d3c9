#include "app/components/blobs.h"

#include "api/haystack/blobs.h"
#include "app/components/kept.h"
#include "base/number.h"
#include "ingest/haystack/blobs.h"
#include "query/blob_source.h"

namespace belfry::app {
namespace {

constexpr int64_t MAINTAIN_MS = 1'000;  // the store looks what is due; mostly nothing
constexpr int64_t SETTLE_MS = 1'000;

}  // namespace

Status BlobComponent::open() {
    writer_ = std::make_unique<ingest::haystack::BlobWriter>(
        shared_.clock, log_.queue(), config_.blob_bytes_max,
        TRY(ingest::haystack::BodySecrets::make(shared_.config.span_rules)));
    TRY(log_.check_marked_not_lost(shared_.data.blobs(), "all request and response bodies"));
    store_ = TRY(store::BlobStore::open(shared_.files, shared_.clock,
                                        {.directory = shared_.data.blobs(), .config = config_, .crash_point = {}})
                     .context("open the blob store"));
    TRY(log_.mark_created(queue::Topic::spans, shared_.data.blobs(), store_->covered_offset()));
    stage_ = std::make_unique<consumer::BlobStage>(*store_);
    consumer_ =
        std::make_unique<consumer::TopicConsumer>(log_.queue(), static_cast<uint32_t>(queue::Topic::spans), nullptr);
    consumer_->add_stage(*stage_);
    stats_ = &shared_.receivers.add("haystack_blobs", "Request and response bodies", shared_.config.server.listen);
    runner_.emplace(*store_, *consumer_, shared_.clock, "blob store");
    return consumer_->start().context("start the blob consumer");
}

void BlobComponent::add_routes(http::Router& router) {
    const http::HttpConfig& http = shared_.config.http;
    ingest::haystack::register_blob_routes(
        router, [this](std::string_view tenant, model::Blob blob) { return writer_->write(tenant, std::move(blob)); },
        *stats_, {.bytes_max = http.decoded_bytes_max, .ratio_max = http.decoded_ratio_max}, config_.blob_bytes_max);
    // who writes and then asks sees what he wrote
    const auto settle = [this] { consumer_->settle(SETTLE_MS, stage_.get()); };
    api::add_blob_routes(
        router, {.traces = {.source = traces_.source(), .clock = shared_.clock, .limits = shared_.config.query},
                 .blobs = query::blob_source_of(*store_, settle)});
}

Status BlobComponent::listen() {
    runner_->start("blobs", MAINTAIN_MS);
    return {};
}

void BlobComponent::add_status(api::StatusFacts& out) const {
    const store::BlobStoreStatus s = store_->status();
    std::string kept = describe_retention(config_.retention_ms, config_.retention_bytes);
    std::string detail = fmt::format("{} in memory", s.head_blobs);
    if (s.bytes_past_size > 0) detail += fmt::format(", {} bytes deleted by blob.retention_bytes", s.bytes_past_size);
    if (!s.troubles.empty()) detail += "; " + describe_troubles(s);
    out.stores.push_back({.id = "blob",
                          .title = "Request bodies",
                          .bytes = s.disk_bytes,
                          .bytes_per_day = s.bytes_per_day > 0 ? std::optional<double>(s.bytes_per_day) : std::nullopt,
                          .kept = std::move(kept),
                          .files = s.files.size(),
                          .series = 0,
                          .samples = s.stored_blobs + s.head_blobs,
                          .detail = detail + describe_corruption(s),
                          .damaged = s.quarantined_files + s.corrupt_blocks});
    out.memory.parts.push_back({.title = "request bodies: not yet flushed", .bytes = s.head_bytes});
}

Status BlobComponent::copy_to(const SnapshotRequest& request) {
    return store_->snapshot(request.directory + "/blobs", request.with_head).context("snapshot of the blob store");
}

void BlobComponent::stop() {
    runner_->stop();
}

}  // namespace belfry::app
