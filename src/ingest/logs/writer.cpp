#include "ingest/logs/writer.h"

#include "base/time_units.h"
#include "ingest/logs/stats.h"

namespace belfry::ingest {
namespace {

constexpr int64_t MS_NS = 1'000'000;

uint64_t memory_bytes(const model::LogLines& lines) {
    uint64_t out = lines.lines.capacity() * sizeof(model::LogLines::Line) +
                   lines.metadata.capacity() * sizeof(model::Label) +
                   lines.streams.capacity() * sizeof(model::LogLines::Stream);
    for (const std::string& text : lines.texts)
        out += text.capacity();
    return out;
}

}  // namespace

LineBuilder LogWriter::begin(std::string_view tenant) const {
    const int64_t now_ns = clock_.now_ns();
    return {tenant,
            config_,
            {.now_ns = now_ns,
             .oldest_ns = ns_of_ms(clock_.settled_ms() - config_.retention_ms),
             .newest_ns = now_ns + config_.future_ms_max * MS_NS}};
}

Result<LineRecord> LogWriter::prepare(LineBuilder lines) const {
    const std::shared_ptr<model::LogLines> all = lines.finish();
    lines_scrubbed.add(secrets_.apply(*all));
    lines_past_streams.add(streams_.apply(*all, clock_.now_ns()));
    LineRecord out{.record = {}, .lines = all, .outcome = std::move(lines.outcome())};
    const uint64_t ahead = out.outcome.by_reason[static_cast<size_t>(LineRefusal::too_far_ahead)];
    if (out.outcome.accepted == 0 && ahead > 0 && ahead == out.outcome.refused && clock_.behind())
        return make_error(Code::try_again,
                          "the server's clock appears to be behind the log timestamps (logs.future_max): retry later");
    if (out.outcome.accepted == 0) return out;
    auto decoded = std::make_shared<codec::DecodedLogs>();
    decoded->lines = all;
    out.record.topic = static_cast<uint32_t>(queue::Topic::logs);
    out.record.payload = codec::encode_log_lines(*all, lines.mark());
    out.record.decoded = std::move(decoded);
    out.record.decoded_bytes = memory_bytes(*all);
    return out;
}

Result<LineOutcome> LogWriter::write(LineRecord record) {
    LineOutcome& outcome = record.outcome;
    if (outcome.accepted > 0) {
        outcome.offset = TRY(records_.write(std::move(record.record)));
        if (counts_ != nullptr) counts_->add(*record.lines);
    }
    lines_accepted.add(outcome.accepted);
    lines_cut.add(outcome.cut);
    for (size_t i = 0; i < LINE_REFUSAL_COUNT; ++i)
        if (outcome.by_reason[i] > 0)
            lines_refused.at({std::string(to_string(static_cast<LineRefusal>(i)))}).add(outcome.by_reason[i]);
    return std::move(outcome);
}

Result<uint64_t> LogWriter::erase(std::string_view tenant, const codec::LogDeletion& deletion) {
    queue::Append append;
    append.topic = static_cast<uint32_t>(queue::Topic::logs);
    append.payload = codec::encode_log_deletion(tenant, deletion);
    return records_.write(std::move(append));
}

}  // namespace belfry::ingest
