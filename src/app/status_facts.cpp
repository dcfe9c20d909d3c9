#include "app/status_facts.h"

#include "app/memory.h"
#include "app/process_stats.h"
#include "consumer/topic_consumer.h"

namespace belfry::app {
namespace {

constexpr int64_t STOPPED_MS = 5'000;  // a consumer that has tried again for so long is called stopped

api::RefusalFacts refusal_facts(const std::string& receiver, const ingest::RefusalSnapshot& r) {
    return {.receiver = receiver,
            .reason = r.reason,
            .total = r.total,
            .last_ms = r.last_ms,
            .message = r.message,
            .sample = r.sample};
}

}  // namespace

/// The main address with the port that was taken; OpenTelemetry's receiver has well-known ports beside it.
std::string AppStatus::listens_on(const ingest::ReceiverSnapshot& receiver) const {
    if (receiver.listens_on != shared_.config.server.listen) return receiver.listens_on;
    std::string out = shared_.server.address;
    if (!receiver.id.starts_with("otlp")) return out;
    for (const api::ServerFacts::Alias& alias : shared_.server.aliases)
        out += alias.error.empty() ? ", " + alias.address : "; " + alias.error;
    return out;
}

void AppStatus::add_receivers(api::StatusFacts& out) const {
    for (const ingest::ReceiverSnapshot& r : shared_.receivers.snapshot()) {
        api::ReceiverFacts facts{.id = r.id,
                                 .title = r.title,
                                 .listens_on = listens_on(r),
                                 .records_total = r.records_total,
                                 .bytes_total = r.bytes_total,
                                 .per_s = r.records_per_s,
                                 .senders = r.senders,
                                 .refused_total = r.refused_total,
                                 .refused_last_hour = r.refused_last_hour,
                                 .history = std::vector<double>(r.history.begin(), r.history.end()),
                                 .last_ms = r.last_ms,
                                 .last_refusal = std::nullopt};
        for (const ingest::RefusalSnapshot& refusal : r.refusals) {
            out.refusals.push_back(refusal_facts(r.id, refusal));
            if (!facts.last_refusal) facts.last_refusal = out.refusals.back();  // newest first
        }
        out.receivers.push_back(std::move(facts));
    }
}

// Consumers that cannot go on, in the rows that the log has made of them.
void AppStatus::show_stopped(api::StatusFacts& out) const {
    all_.for_each([&](Component& component) {
        for (const TopicReader& reader : component.readers())
            for (const consumer::StageStatus& stage : reader.consumer.status()) {
                if (stage.retrying_ms < STOPPED_MS) continue;
                for (api::ConsumerFacts& consumer : out.consumers) {
                    if (consumer.id != stage.name) continue;
                    consumer.state = api::ConsumerState::stopped;
                    consumer.error = fmt::format("{}; retrying every 30 s", stage.error);
                }
            }
    });
}

api::StatusFacts AppStatus::facts() const {
    api::StatusFacts out;
    out.now_ms = shared_.clock.now_ms();
    add_receivers(out);
    all_.for_each([&](const Component& component) { component.add_status(out); });
    show_stopped(out);
    if (const Result<DiskSpace> space = shared_.files.space(shared_.data.path()); space.ok()) {
        out.disk.total_bytes = space->total_bytes;
        out.disk.free_bytes = space->free_bytes;
    }
    for (const api::StoreFacts& s : out.stores)
        out.disk.belfry_bytes += s.bytes;
    out.memory.rss_bytes = resident_bytes();
    out.memory.limit_bytes = memory_limit_bytes();
    return out;
}

}  // namespace belfry::app
