#include "app/components/traces.h"

#include "app/components/kept.h"
#include "base/number.h"
#include "base/plural.h"
#include "consumer/decode_or_wait.h"

namespace belfry::app {
namespace {

constexpr int64_t MAINTAIN_MS = 1'000;  // the store looks what is due; mostly nothing
constexpr int64_t SETTLE_MS = 1'000;
constexpr int64_t ERASE_MS = 60'000;
constexpr size_t SERVICES_SHOWN = 10;  // of those with a limit

}  // namespace

Status TraceComponent::open() {
    const store::TraceStoreConfig& config = shared_.config.trace_store;
    const ingest::TailSamplingConfig sampling{config.keep_ratio, config.keep_least, config.seal_interval_ms};
    writer_ = std::make_unique<ingest::SpanWriter>(shared_.clock, log_.queue(), shared_.config.span,
                                                   TRY(ingest::SpanRules::make(shared_.config.span_rules)),
                                                   shared_.config.span_limits, sampling);
    TRY(log_.check_not_lost(queue::Topic::spans, shared_.data.traces() + "/manifest", "all spans"));
    store_ = TRY(store::TraceStore::open(shared_.files, shared_.clock,
                                         {.directory = shared_.data.traces(), .config = config, .crash_point = {}})
                     .context("open the trace store"));
    source_ =
        std::make_unique<query::TraceStoreSource>(*store_, [this] { consumer_->settle(SETTLE_MS, stage_.get()); });
    stage_ = std::make_unique<consumer::TraceStage>(*store_);
    consumer_ = std::make_unique<consumer::TopicConsumer>(
        log_.queue(), static_cast<uint32_t>(queue::Topic::spans),
        consumer::decoder_for<consumer::TraceStage::decode>(shared_.leadership.alone()));
    consumer_->add_stage(*stage_);
    runner_.emplace(*store_, *consumer_, shared_.clock, "trace store");
    return consumer_->start().context("start the trace consumer");
}

Status TraceComponent::listen() {
    runner_->start("traces", MAINTAIN_MS);
    return {};
}

Status TraceComponent::erase(std::string_view tenant, const codec::SpanDeletion& deletion) {
    const uint64_t offset = TRY(writer_->erase(tenant, deletion));
    if (consumer_->wait_applied(offset + 1, ERASE_MS)) return {};
    return make_error(Code::timeout, "the deletion is recorded and will be applied, but did not finish within {} ms",
                      ERASE_MS);
}

void TraceComponent::add_status(api::StatusFacts& out) const {
    const store::TraceStoreConfig& config = shared_.config.trace_store;
    const store::TraceStoreStatus t = store_->status();
    std::string kept = describe_retention(config.retention_ms, config.retention_bytes);
    std::string detail = plural(t.head_spans, "span") + " in memory";
    if (!config.retention_rules.empty()) detail += ", " + plural(config.retention_rules.size(), "trace.retention rule");
    if (t.files_past_retention > 0)
        detail += fmt::format(", {} deleted", plural(t.files_past_retention, "expired file"));
    if (t.bytes_past_size > 0) detail += fmt::format(", {} bytes deleted by trace.retention_bytes", t.bytes_past_size);
    out.stores.push_back({.id = "trace",
                          .title = "Traces",
                          .bytes = t.disk_bytes,
                          .bytes_per_day = t.bytes_per_day > 0 ? std::optional<double>(t.bytes_per_day) : std::nullopt,
                          .kept = std::move(kept),
                          .files = t.files.size(),
                          .series = t.stored_traces,
                          .samples = t.stored_spans + t.head_spans,
                          .detail = detail + describe_corruption(t),
                          .damaged = t.quarantined_files + t.corrupt_blocks});
    for (api::ConsumerFacts& consumer : out.consumers)
        if (consumer.id == stage_->name()) consumer.error = describe_troubles(t);
    if (!t.work.empty())
        out.work.push_back({.title = t.work, .done_ratio = t.work_done_ratio, .left_ms = std::nullopt});
    out.memory.parts.push_back({.title = "traces: not yet flushed", .bytes = t.head_bytes});
    const auto add_limit = [&](std::string key, uint64_t value, uint64_t used) {
        out.limits.push_back({.key = std::move(key),
                              .value = static_cast<double>(value),
                              .used = static_cast<double>(used),
                              .unit = "bytes"});
    };
    if (config.retention_bytes > 0) add_limit("trace.retention_bytes", config.retention_bytes, t.disk_bytes);
    add_limit("trace.head_bytes_max", config.head_bytes_max, t.head_bytes);
    for (const ingest::ServiceLimits::Load& load : writer_->limits().busiest(SERVICES_SHOWN)) {
        const auto add = [&](uint64_t value, uint64_t used, std::string_view of) {
            if (value == 0) return;
            out.limits.push_back({.key = fmt::format("span.limits: {}", load.service),
                                  .value = static_cast<double>(value),
                                  .used = static_cast<double>(used),
                                  .unit = fmt::format("{} per second", of)});
        };
        add(load.limit->spans_per_s, load.spans_per_s, "spans");
        add(load.limit->bytes_per_s, load.bytes_per_s, "bytes");
    }
}

Status TraceComponent::copy_to(const SnapshotRequest& request) {
    return store_->snapshot(request.directory + "/traces", request.with_head).context("snapshot of the trace store");
}

void TraceComponent::stop() {
    runner_->stop();
}

}  // namespace belfry::app
