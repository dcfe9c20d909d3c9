#include "cluster/forwarding/write_forwarder.h"

#include "cluster/forwarding/forwarded_samples.h"
#include "cluster/forwarding/leader_proxy.h"

namespace belfry::cluster {
namespace {

constexpr int64_t FIRST_SAMPLES_MS = 30'000;  // after startup, this node's own samples wait for a leader
constexpr auto RETRY_INTERVAL = std::chrono::milliseconds(100);
constexpr const char* AFTER_WRITES = "after writes";  // asks `Call::ends` for the offsets after the writes in progress

}  // namespace

WriteForwarder::WriteForwarder(const NodeContext& context, const LocalServer& server, const ReplicaProgress& progress)
    : context_(context),
      server_(server),
      progress_(progress),
      records_({.queue = server.data_path.wal(),
                .clock = context.clock,
                .leadership = context.leadership,
                .ask_leader = [&context](const std::string& record) -> Result<std::string> {
                    return context.links().call(TRY(context.other_leader()), Call::record, record,
                                                LeaderProxy::ANSWER_MS);
                }}) {
    hook_samples();
    hook_records();
}

Result<ingest::WriteOutcome> WriteForwarder::forward(const ingest::WireBatch& batch, std::string_view receiver) const {
    if (context_.leadership.leads()) return server_.data_path.metrics().write_as_leader(batch, receiver);
    const auto send = [&](SampleParts parts) -> Result<ingest::WriteOutcome> {
        const NodeId leader = TRY(context_.other_leader());
        const std::string samples = TRY(encode_samples(batch, receiver, parts));
        return decode_outcome(TRY(context_.links().call(leader, Call::samples, samples, LeaderProxy::ANSWER_MS)));
    };
    Result<ingest::WriteOutcome> outcome = send(SampleParts::all);
    // During a rolling upgrade, the leader may know only the older encoding.
    if (!outcome.ok() && outcome.error().code == Code::corrupt && batch.histograms.empty())
        outcome = send(SampleParts::values);
    return outcome;
}

void WriteForwarder::hook_samples() {
    const int64_t until_ms = context_.clock.monotonic_ms() + FIRST_SAMPLES_MS;
    server_.data_path.metrics().set_forward(
        [this, until_ms](const ingest::WireBatch& batch, std::string_view receiver) {
            while (true) {
                // Collectors start before the node knows the leader. Their first samples wait instead of being rejected.
                const bool may_wait =
                    !has_forwarded_ && !context_.is_stopping() && context_.clock.monotonic_ms() < until_ms;
                Result<ingest::WriteOutcome> outcome = forward(batch, receiver);
                if (outcome.ok()) has_forwarded_ = true;
                if (outcome.ok() || !may_wait || !may_pass(outcome.error().code)) return outcome;
                std::this_thread::sleep_for(RETRY_INTERVAL);
            }
        });
    context_.links().rpc_server().set_handler(
        Call::samples, [this](NodeId, const std::string& bytes) -> Result<std::string> {
            if (!context_.leadership.leads()) return make_error(Code::unavailable, "this node is not the leader");
            ForwardedSamples samples = TRY(decode_samples(bytes));
            samples.batch.tenant = samples.tenant;
            const ingest::WriteOutcome outcome =
                TRY(server_.data_path.metrics().write_as_leader(samples.batch, samples.receiver));
            return encode_outcome(outcome);
        });
}

void WriteForwarder::hook_records() {
    const auto append = [this](queue::Append record) { return records_.write(std::move(record)); };
    server_.data_path.logs().writer().records().set_appender(append);
    server_.data_path.traces().writer().records().set_appender(append);
    RpcServer& rpc = context_.links().rpc_server();
    rpc.set_handler(Call::record, [this](NodeId, const std::string& bytes) { return records_.take(bytes); });
    rpc.set_handler(Call::ends, [this](NodeId, const std::string& request) -> Result<std::string> {
        if (request == AFTER_WRITES) records_.wait_for_writes();
        if (!context_.leadership.may_act()) return make_error(Code::unavailable, "this node is not the leader");
        return encode_ends(progress_.ends());
    });
}

// The last record before a crash may have reached only the leader, which may still be writing it.
void WriteForwarder::start_tailing_if_due() {
    if (server_.is_tailing()) return;
    constexpr auto LOGS = static_cast<uint32_t>(queue::Topic::logs);
    if (!context_.leadership.leads_now()) {
        if (!logs_end_)
            if (const auto ends = progress_.ends_at_leader(AFTER_WRITES); ends.ok() && ends->size() > LOGS)
                logs_end_ = (*ends)[LOGS];
        if (!logs_end_ || server_.data_path.wal().end_offset(LOGS) < *logs_end_) return;
    }
    server_.start_tailing();
}

}  // namespace belfry::cluster
