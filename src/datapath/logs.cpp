#include "datapath/logs.h"

#include "api/loki/tails.h"
#include "codec/log_lines_record.h"
#include "consumer/decode_or_wait.h"
#include "events/collector.h"

namespace belfry::datapath {
namespace {

Result<std::shared_ptr<const void>> decode_logs(std::string_view payload) {
    return std::shared_ptr<const void>(std::make_shared<codec::DecodedLogs>(TRY(codec::decode_log_record(payload))));
}

}  // namespace

Logs::Logs(const Environment& with, queue::Queue& queue, ingest::MetricSink counts)
    : StoreComponent(with,
                     queue,
                     {.entry = entry::LOGS,
                      .consumer = "log_store",
                      .store = "log store",
                      .section = "logs",
                      .title = "Logs",
                      .item = "line",
                      .decoder = consumer::decoder_for<decode_logs>(with.leadership.alone()),
                      .has_exceptions = true}),
      count_sink_(std::move(counts)),
      tails_(std::make_unique<loki::Tails>(with.clock)) {}

Logs::~Logs() = default;

Status Logs::open_writer() {
    const Environment& with = environment();
    writer_ = std::make_unique<ingest::LogWriter>(with.clock, wal(), with.config.logs,
                                                  TRY(ingest::LineSecrets::make(with.config.span_rules)));
    return {};
}

Result<store::Store*> Logs::open_store(const std::string& directory) {
    const Environment& with = environment();
    store_ = TRY(store::LogStore::open(
        store_files(), with.clock, {.directory = directory, .config = with.config.log_store, .origin = with.origin}));
    source_ = std::make_unique<query::LogStoreSource>(*store_, [this] { settle(); });
    if (with.config.monasca.log_metrics) counts_.emplace(count_sink_, wal(), store_->covered_offset());
    return store_.get();
}

void Logs::write_counts() {
    if (!counts_) return;
    settle();
    counts_->write(environment().leadership.leads_now());
}

uint64_t Logs::stored_offset() const {
    return std::min(StoreComponent::stored_offset(), counts_ ? counts_->needed_offset() : UINT64_MAX);
}

void Logs::close_tails() {
    tails_->stop();
}

Status Logs::apply(const queue::Record& record, const void* decoded) {
    INVARIANT(decoded != nullptr, "records of topic logs come decoded");
    const auto& logs = *static_cast<const codec::DecodedLogs*>(decoded);
    if (counts_) counts_->add(*logs.lines, record);
    events::Collector* const collector = environment().event_collector;
    const std::string& shard = environment().shard_name;
    if (!logs.deletion) {
        TRY(store_->apply(logs.lines, record.offset));
        tails_->put(logs.lines);
        hold_for_counting(record,
                          collector != nullptr && collector->add(shard, {record.offset, record.time_ms}, *logs.lines));
        return {};
    }
    if (collector != nullptr) collector->forget_log_examples(shard);
    hold_for_counting(record, false);
    const model::LogScan scan{logs.deletion->from_ns, logs.deletion->to_ns, logs.deletion->streams, {}};
    return store_->erase(logs.lines->tenant, scan, record.offset, logs.deletion->filters);
}

Status Logs::erase(std::string_view tenant, const codec::LogDeletion& deletion) {
    TRY(prepare_deletion());
    const uint64_t offset = TRY(writer_->erase(tenant, deletion));
    write_counts();  // so that a deletion of these lines' metrics finds all of them
    return wait_for_deletion(offset);
}

void Logs::add_status(api::StatusFacts& out) const {
    if (store_) {
        const store::LogStoreConfig& config = environment().config.log_store;
        const store::LogStoreStatus status = store_->status();
        add_store_status(status,
                         {.retention_ms = current_retention_ms(config),
                          .retention_bytes = config.retention_bytes,
                          .retention_rules = config.retention_rules.size(),
                          .head_bytes_max = config.head_bytes_max,
                          .head_bytes = status.head_bytes,
                          .head_items = status.head_lines,
                          .stored_items = status.stored_lines,
                          .series = status.stored_streams},
                         out);
    }
    add_limit(out, "logs.streams_max", environment().config.logs.streams_max, writer_->streams(), "streams");
    add_offender(out, "streams", "The labels of new log streams are stored as fields", writer_->stream_offender());
}

}  // namespace belfry::datapath
