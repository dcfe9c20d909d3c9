#include "shard/fetch_client.h"

namespace belfry::shard {

Result<std::unique_ptr<FetchClient>> FetchClient::open(const ShardConfig& config) {
    std::unique_ptr<FetchClient> out(new FetchClient(config));
    TRY(out->replace(nullptr));
    return out;
}

Status FetchClient::replace(const std::shared_ptr<rd_kafka_t>& stalled) {
    const std::lock_guard lock(mutex_);
    if (handle_ != stalled) return {};
    handle_ = TRY(kafka::open_client(
        RD_KAFKA_CONSUMER, broker_,
        {{"auto.offset.reset", "error"}, {"enable.auto.commit", "false"}, {"enable.partition.eof", "true"}},
        {{"client.id", "belfry"},
         {"check.crcs", "true"},
         {"reconnect.backoff.max.ms", "2000"},
         {"queued.max.messages.kbytes", "8192"},
         // Otherwise each batch of each producer costs a fetch, which grows with the number of nodes.
         {"fetch.min.bytes", "524288"},
         {"fetch.wait.max.ms", "25"},
         {"fetch.queue.backoff.ms", "20"}}));
    return {};
}

std::shared_ptr<rd_kafka_t> FetchClient::handle() const {
    const std::lock_guard lock(mutex_);
    return handle_;
}

Result<std::shared_ptr<FetchClient>> FetchClients::lease(uint32_t partition) {
    const std::lock_guard lock(mutex_);
    const auto found =
        std::ranges::find_if(entries_, [&](const Entry& one) { return !one.partitions.contains(partition); });
    Entry& entry = found != entries_.end() ? *found : entries_.emplace_back(Entry{TRY(FetchClient::open(config_)), {}});
    entry.partitions.insert(partition);
    return std::shared_ptr<FetchClient>(entry.client.get(), [this, &entry, partition](FetchClient*) {
        const std::lock_guard releasing(mutex_);
        entry.partitions.erase(partition);
    });
}

}  // namespace belfry::shard
