#include "app/components/notify_store.h"

#include "base/log.h"
#include "notify/store_rows.h"

namespace belfry::app {
namespace {

constexpr const char* TOPIC = "notified";
constexpr size_t RECORD_BYTES = 1 << 20;
constexpr int64_t APPLY_MS = 10'000;
constexpr int64_t KEEP_MS = 86'400'000;  // of the transitions that nobody has told yet

}  // namespace

Status NotifyStoreComponent::open() {
    if (shared_.leadership.alone()) return {};
    const std::string path = shared_.data.notifications();
    store_ = TRY(notify::Store::open(path).context("open {}", path));
    topic_ = TRY(wal_.open_topic(TOPIC));
    place_ = TRY(wal_.add_consumer({.name = "notify_place",
                                    .topic = static_cast<uint32_t>(queue::Topic::transitions),
                                    .policy = queue::ConsumerPolicy::may_lag,
                                    .position = store_->position(),
                                    .keep_bytes = UINT64_MAX,
                                    .keep_ms = KEEP_MS}));
    stage_ = std::make_unique<NotifiedStage>(*store_, *place_);
    consumer_ = std::make_unique<consumer::TopicConsumer>(wal_, topic_, nullptr);
    consumer_->add_stage(*stage_);
    return consumer_->start().context("start the notification state consumer");
}

// Only a leader can do this: it has all committed records, while any other node's store may be ahead for a moment.
// One record without rows covers the gap, so that the stores of all nodes apply what follows it.
Status NotifyStoreComponent::skip_applied_offsets(int64_t next_id) {
    const uint64_t applied = store_->applied_to();
    for (uint64_t end = wal_.end_offset(topic_); end < applied; end = wal_.end_offset(topic_)) {
        notify::StoreRows no_rows;
        no_rows.next_id = next_id;
        queue::Append filler;
        filler.topic = topic_;
        filler.payload = notify::encode_rows(no_rows, RECORD_BYTES).front();
        filler.record_count = static_cast<uint32_t>(std::min<uint64_t>(applied - end, UINT32_MAX));
        filler.admission = queue::Admission::metadata;
        filler.expected_epoch = shared_.leadership.fence();
        const queue::Ticket ticket = TRY(wal_.append(std::move(filler)));
        TRY(ticket.wait());
    }
    return {};
}

Status NotifyStoreComponent::write(const notify::StoreBatch& batch) {
    if (!shared_.leadership.leads_now()) return make_error(Code::unavailable, "another node is the leader");
    TRY(skip_applied_offsets(batch.next_id));
    std::vector<queue::Ticket> tickets;
    for (std::string& record : notify::encode_rows(notify::rows_of(batch), RECORD_BYTES)) {
        queue::Append append;
        append.topic = topic_;
        append.payload = std::move(record);
        append.admission = queue::Admission::metadata;
        append.expected_epoch = shared_.leadership.fence();
        tickets.push_back(TRY(wal_.append(std::move(append))));
    }
    uint64_t offset = 0;
    for (const queue::Ticket& ticket : tickets)
        offset = TRY(ticket.wait());
    if (consumer_->wait_applied(offset + 1, APPLY_MS)) return {};
    return make_error(Code::timeout, "the notification state is in the WAL, but was not applied within {} ms",
                      APPLY_MS);
}

std::vector<TopicReader> NotifyStoreComponent::readers() {
    if (!consumer_) return {};
    return {{*consumer_}};
}

void NotifyStoreComponent::every_minute() {
    const notify::NotifyConfig& config = shared_.config.notify;
    if (!store_) return;
    if (Status done = store_->trim(shared_.clock.now_ms() - config.log_ms, config.log_rows_max); !done.ok())
        log_warn("app", "cannot trim the delivery log", {{"error", done.error().message}});
}

Status NotifyStoreComponent::copy_to(const SnapshotRequest& request) {
    if (!store_) return {};
    const std::string path = datapath::Layout(request.directory).notifications();
    TRY(store_->copy_to(path));
    return TRY(shared_.files.open(path, OpenMode::write))->sync_data();
}

void NotifyStoreComponent::stop() {
    if (consumer_) consumer_->stop();
}

}  // namespace belfry::app
