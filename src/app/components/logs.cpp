#include "app/components/logs.h"

#include "api/loki/tails.h"
#include "app/components/kept.h"
#include "base/number.h"
#include "base/plural.h"
#include "consumer/decode_or_wait.h"

namespace belfry::app {
namespace {

constexpr int64_t MAINTAIN_MS = 1'000;  // the store looks what is due; mostly nothing
constexpr int64_t COUNT_MS = 1'000;
constexpr int64_t SETTLE_MS = 1'000;
constexpr int64_t ERASE_MS = 60'000;

}  // namespace

LinesComponent::LinesComponent(Shared& shared, LogComponent& log, MetricComponent& metrics)
    : shared_(shared), log_(log), counts_(metrics.sink("logs")) {}
LinesComponent::~LinesComponent() = default;

// Lines that came before there was a store are in their topic from some offset on: a store that is not there begins with them.
Status LinesComponent::open() {
    writer_ = std::make_unique<ingest::LogWriter>(shared_.clock, log_.queue(), shared_.config.logs,
                                                  TRY(ingest::LineSecrets::make(shared_.config.span_rules)),
                                                  shared_.config.monasca.log_metrics ? &counts_ : nullptr);
    TRY(log_.check_marked_not_lost(shared_.data.lines(), "all log lines"));
    store_ = TRY(store::LogStore::open(
                     shared_.files, shared_.clock,
                     {.directory = shared_.data.lines(), .config = shared_.config.log_store, .crash_point = {}})
                     .context("open the log store"));
    TRY(log_.mark_created(queue::Topic::logs, shared_.data.lines(), store_->covered_offset()));
    source_ = std::make_unique<query::LogStoreSource>(*store_, [this] { consumer_->settle(SETTLE_MS, stage_.get()); });
    stage_ = std::make_unique<consumer::LogStage>(*store_);
    tails_ = std::make_unique<loki::Tails>(shared_.clock);
    stage_->listen([this](const auto& lines) { tails_->put(lines); });
    consumer_ = std::make_unique<consumer::TopicConsumer>(
        log_.queue(), static_cast<uint32_t>(queue::Topic::logs),
        consumer::decoder_for<consumer::LogStage::decode>(shared_.leadership.alone()));
    consumer_->add_stage(*stage_);
    runner_.emplace(*store_, *consumer_, shared_.clock, "log store");
    return consumer_->start().context("start the log consumer");
}

Status LinesComponent::listen() {
    runner_->start("logs", MAINTAIN_MS);
    return {};
}

void LinesComponent::start() {
    counting_.emplace("log_counts", COUNT_MS, [this] { counts_.write(); });
}

Status LinesComponent::erase(std::string_view tenant, const codec::LogDeletion& deletion) {
    const uint64_t offset = TRY(writer_->erase(tenant, deletion));
    counts_.write();  // whoever removes the metrics of these lines, too, finds all of them
    if (!consumer_->wait_applied(offset + 1, ERASE_MS))
        return make_error(Code::timeout,
                          "the deletion is recorded and will be applied, but did not finish within {} ms", ERASE_MS);
    return {};
}

void LinesComponent::add_status(api::StatusFacts& out) const {
    const store::LogStoreConfig& config = shared_.config.log_store;
    const store::LogStoreStatus s = store_->status();
    std::string kept = describe_retention(config.retention_ms, config.retention_bytes);
    std::string detail = plural(s.head_lines, "line") + " in memory";
    if (!config.retention_rules.empty()) detail += ", " + plural(config.retention_rules.size(), "logs.retention rule");
    if (s.files_past_retention > 0)
        detail += fmt::format(", {} deleted", plural(s.files_past_retention, "expired file"));
    if (s.bytes_past_size > 0) detail += fmt::format(", {} bytes deleted by logs.retention_bytes", s.bytes_past_size);
    out.stores.push_back({.id = "logs",
                          .title = "Logs",
                          .bytes = s.disk_bytes,
                          .bytes_per_day = s.bytes_per_day > 0 ? std::optional<double>(s.bytes_per_day) : std::nullopt,
                          .kept = std::move(kept),
                          .files = s.files.size(),
                          .series = s.stored_streams,
                          .samples = s.stored_lines + s.head_lines,
                          .detail = detail + describe_corruption(s),
                          .damaged = s.quarantined_files + s.corrupt_blocks});
    for (api::ConsumerFacts& consumer : out.consumers)
        if (consumer.id == stage_->name()) consumer.error = describe_troubles(s);
    if (!s.work.empty())
        out.work.push_back({.title = s.work, .done_ratio = s.work_done_ratio, .left_ms = std::nullopt});
    out.memory.parts.push_back({.title = "logs: not yet flushed", .bytes = s.head_bytes});
    const auto add_limit = [&](std::string key, uint64_t value, uint64_t used, std::string unit = "bytes") {
        out.limits.push_back({.key = std::move(key),
                              .value = static_cast<double>(value),
                              .used = static_cast<double>(used),
                              .unit = std::move(unit)});
    };
    if (config.retention_bytes > 0) add_limit("logs.retention_bytes", config.retention_bytes, s.disk_bytes);
    add_limit("logs.head_bytes_max", config.head_bytes_max, s.head_bytes);
    add_limit("logs.streams_max", shared_.config.logs.streams_max, writer_->streams(), "streams");
}

Status LinesComponent::copy_to(const SnapshotRequest& request) {
    return store_->snapshot(request.directory + "/logs", request.with_head).context("snapshot of the log store");
}

void LinesComponent::stop() {
    if (counting_) {
        counting_.reset();
        counts_.write();
    }
    runner_->stop();
    tails_->stop();
}

}  // namespace belfry::app
