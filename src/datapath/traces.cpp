#include "datapath/traces.h"

#include "codec/span_record.h"
#include "consumer/decode_or_wait.h"
#include "events/collector.h"

namespace belfry::datapath {
namespace {

constexpr size_t SERVICES_SHOWN = 10;  // of those with a rate limit

Result<std::shared_ptr<const void>> decode_spans(std::string_view payload) {
    auto spans = std::make_shared<codec::DecodedSpans>();
    TRY(codec::decode_span_record(payload, *spans));
    return std::shared_ptr<const void>(std::move(spans));
}

}  // namespace

Traces::Traces(const Environment& with, queue::Queue& queue)
    : StoreComponent(with,
                     queue,
                     {.entry = entry::TRACES,
                      .consumer = "trace_store",
                      .store = "trace store",
                      .section = "trace",
                      .title = "Traces",
                      .item = "span",
                      .decoder = consumer::decoder_for<decode_spans>(with.leadership.alone()),
                      .has_exceptions = true}) {}

Status Traces::open_writer() {
    const Environment& with = environment();
    const store::TraceStoreConfig& config = with.config.trace_store;
    const ingest::TailSamplingConfig sampling{config.keep_ratio, config.keep_least, config.seal_interval_ms};
    writer_ = std::make_unique<ingest::SpanWriter>(with.clock, wal(), with.config.span,
                                                   TRY(ingest::SpanRules::make(with.config.span_rules)),
                                                   with.config.span_limits, sampling);
    return {};
}

Result<store::Store*> Traces::open_store(const std::string& directory) {
    const Environment& with = environment();
    const store::TraceStoreConfig& config = with.config.trace_store;
    store_ = TRY(store::TraceStore::open(store_files(), with.clock,
                                         {.directory = directory, .config = config, .origin = with.origin}));
    source_ = std::make_unique<query::TraceStoreSource>(*store_, [this] { settle(); });
    return store_.get();
}

Status Traces::apply(const queue::Record& record, const void* decoded) {
    INVARIANT(decoded != nullptr, "records of topic spans come decoded");
    const auto& spans = *static_cast<const codec::DecodedSpans*>(decoded);
    if (spans.deletion) {
        hold_for_counting(record, false);
        return store_->erase(spans.tenant, spans.deletion->key, spans.deletion->value, record.offset);
    }
    TRY(store_->apply(spans.tenant, spans.batch, record.offset));
    events::Collector* const collector = environment().event_collector;
    hold_for_counting(record,
                      collector != nullptr && collector->add(environment().shard_name, {record.offset, record.time_ms},
                                                             spans.tenant, spans.batch));
    return {};
}

Status Traces::erase(std::string_view tenant, const codec::SpanDeletion& deletion) {
    TRY(prepare_deletion());
    return wait_for_deletion(TRY(writer_->erase(tenant, deletion)));
}

void Traces::add_status(api::StatusFacts& out) const {
    const store::TraceStoreConfig& config = environment().config.trace_store;
    const store::TraceStoreStatus status = store_->status();
    add_store_status(status,
                     {.retention_ms = current_retention_ms(config),
                      .retention_bytes = config.retention_bytes,
                      .retention_rules = config.retention_rules.size(),
                      .head_bytes_max = config.head_bytes_max,
                      .head_bytes = status.head_bytes,
                      .head_items = status.head_spans,
                      .stored_items = status.stored_spans,
                      .series = status.stored_traces},
                     out);
    for (const ingest::ServiceLimits::Load& load : writer_->limits().busiest(SERVICES_SHOWN)) {
        const std::string key = fmt::format("span.limits: {}", load.service);
        if (load.limit->spans_per_s > 0)
            add_limit(out, key, load.limit->spans_per_s, load.spans_per_s, "spans per second");
        if (load.limit->bytes_per_s > 0)
            add_limit(out, key, load.limit->bytes_per_s, load.bytes_per_s, "bytes per second");
    }
}

}  // namespace belfry::datapath
