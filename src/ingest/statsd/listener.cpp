#include "ingest/statsd/listener.h"

#include "base/text.h"
#include "base/utf8.h"
#include "ingest/http_answer.h"

namespace belfry::ingest::statsd {

StatsdReceiver::StatsdReceiver(
    Clock& clock, const StatsdConfig& config, MetricSink sink, LogSink& logs, ReceiverStats& stats)
    : clock_(clock),
      config_(config),
      sink_(clock, std::move(sink), stats),
      events_(logs, stats),
      stats_(stats),
      dialect_(config.dialect == "monasca" ? Dialect::monasca : Dialect::mixed),
      aggregator_(config, clock.now_ms()) {}

Result<std::unique_ptr<StatsdReceiver>> StatsdReceiver::open(
    Clock& clock, const StatsdConfig& config, MetricSink sink, LogSink& logs, ReceiverStats& stats) {
    std::unique_ptr<StatsdReceiver> out(new StatsdReceiver(clock, config, std::move(sink), logs, stats));
    out->intake_ = TRY(SocketIntake::start("statsd", config.sockets, stats));
    SocketIntake& intake = *out->intake_;
    out->tcp_ = intake.open_tcp(config.listen, {.framing = net::Framing::lines},
                                {config.sockets.message_bytes_max, "statsd.message_bytes_max"});
    // port 0: the same one for both, so that there is one address to tell
    const bool same = out->tcp_ && config.listen.ends_with(":0");
    out->udp_ = intake.open_udp(same ? out->tcp_->to_string() : config.listen);
    stats.set_listens_on(intake.listens_on());
    return out;
}

StatsdReceiver::~StatsdReceiver() {
    stop();
}

void StatsdReceiver::start() {
    thread_ = std::thread([this] { run(); });
}

void StatsdReceiver::stop() {
    if (intake_) intake_->close_doors();  // null if `open` failed
    sink_.stop();
    events_.stop();
    if (thread_.joinable()) thread_.join();
}

void StatsdReceiver::run() {
    const auto interval_end = [this] { return (clock_.now_ms() / config_.flush_ms + 1) * config_.flush_ms; };
    int64_t next_flush_ms = interval_end();
    while (true) {
        const bool closed = intake_->closed();  // before the look: nothing comes behind it
        const int64_t wait_ms = std::clamp<int64_t>(next_flush_ms - clock_.now_ms(), 0, WAIT_MS_MAX);
        const bool is_idle = aggregator_.key_count() == 0 && !sink_.has_deferred();
        const std::optional<SocketIntake::Chunk> chunk = intake_->next(events_.has_pending() ? 0
                                                                       : is_idle ? SocketIntake::IDLE_WAIT_MS
                                                                                 : wait_ms);
        if (is_idle) next_flush_ms = interval_end();
        if (chunk) take(*chunk);
        if (!chunk) events_.flush();
        if (clock_.now_ms() >= next_flush_ms) {
            next_flush_ms = interval_end();
            flush(next_flush_ms - config_.flush_ms);
        }
        const bool is_closing = !chunk && closed;
        if (is_closing) flush(clock_.now_ms());
        sink_.retry_deferred(is_closing);
        if (is_closing) return;
    }
}

void StatsdReceiver::take(const SocketIntake::Chunk& chunk) {
    const int64_t now_ms = clock_.now_ms();
    uint64_t values = 0;
    size_t at = 0;
    for (std::string_view lines; chunk.next(at, lines);) {
        while (!lines.empty()) {
            const size_t end = lines.find('\n');
            std::string_view line = lines.substr(0, end);
            lines.remove_prefix(std::min(end, lines.size() - 1) + 1);
            if (line.ends_with('\r')) line.remove_suffix(1);
            if (!line.empty()) values += take_line(line, chunk.sender, now_ms);
        }
    }
    stats_.accepted(values, chunk.bytes.size(), chunk.sender);
}

uint64_t StatsdReceiver::take_line(std::string_view line, std::string_view sender, int64_t now_ms) {
    if (line.size() > config_.sockets.message_bytes_max) {
        stats_.refused("too_large", 1,
                       fmt::format("line has {} bytes, limit {} (statsd.message_bytes_max)", line.size(),
                                   config_.sockets.message_bytes_max),
                       line);
        return 0;
    }
    const Result<std::string> repaired =
        is_utf8(line) ? std::string() : decode_text(std::string(line), "", OddBytes::keep);
    if (repaired.ok() && !repaired->empty()) line = *repaired;
    if (other_of(line) == Other::event) {
        events_.add(line, sender, clock_.now_ns());
        return 0;
    }
    if (Status read = decode_line(line, dialect_, lines_); !read.ok()) {
        stats_.refused("malformed", 1, read.error().message, line);
        return 0;
    }
    uint64_t taken = 0;
    for (const Line& one : lines_) {
        uint64_t values = 0;
        const std::optional<Problem> problem = aggregator_.add(one, now_ms, values);
        if (problem)
            stats_.refused(problem->reason, 1, problem->message, line);
        else
            taken += values;
    }
    return taken;
}

void StatsdReceiver::flush(int64_t time_ms) {
    const bool with_metadata = clock_.monotonic_ms() >= next_metadata_ms_;
    if (with_metadata) next_metadata_ms_ = clock_.monotonic_ms() + METADATA_STEP_MS;
    aggregator_.flush(time_ms, with_metadata, [this](const WireBatch& batch) {
        const Result<WriteOutcome> outcome = sink_.write(batch);
        if (outcome.ok()) {
            report_refusals(*outcome, stats_);
            return true;
        }
        stats_.refused(refusal_reason(outcome.error()), batch.samples.size(),
                       "flush failed; the counts carry over to the next interval: " + outcome.error().message, "");
        return false;
    });
    events_.flush();
}

}  // namespace belfry::ingest::statsd
