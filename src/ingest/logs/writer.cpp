#include "ingest/logs/writer.h"

#include "base/request_budget.h"
#include "base/time_units.h"
#include "ingest/logs/own_keys.h"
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

/// Lines without a timestamp get consecutive nanoseconds, because clients page through results by timestamp.
void spread_arrival_times(model::LogLines& lines, int64_t now_ns) {
    int64_t next_ns = now_ns;
    for (model::LogLines::Line& line : lines.lines)
        if (line.time_ns == now_ns) line.time_ns = next_ns++;
}

/// The record, as its buffer grows and is compressed. Lines share a resource's attributes in memory, but not in the record.
uint64_t encoding_bytes(const model::LogLines& lines) {
    constexpr uint64_t TEXT_COPIES = 2;
    constexpr uint64_t FIELD_COPIES = 3;
    uint64_t out = 0;
    for (const model::LogLines::Line& line : lines.lines)
        out += TEXT_COPIES * line.text.size();
    for (const model::Label& label : lines.metadata)
        out += FIELD_COPIES * label.value.size();
    return out;
}

/// Identifies a request by its lines.
Hash128 key_of(const model::LogLines& lines, uint64_t part) {
    uint64_t texts = hash64(lines.tenant, part);
    uint64_t rest = lines.lines.size();
    for (const model::LogLines::Stream& stream : lines.streams) {
        texts = hash64(stream.labels, texts + stream.line_count);
        for (const model::LogLines::Line& line : lines.lines_of(stream)) {
            texts = hash64(line.text, texts + static_cast<uint64_t>(line.time_ns));
            for (const model::Label& label : lines.metadata_of(line))
                rest = hash64(label.value, hash64(label.name, rest));
            ++rest;
        }
    }
    return {texts, rest};
}

}  // namespace

LineBuilder LogWriter::begin(std::string_view tenant) const {
    const int64_t now_ns = clock_.now_ns();
    LineBuilder out{tenant,
                    config_,
                    {.now_ns = now_ns,
                     .oldest_ns = ns_of_ms(clock_.settled_ms() - expiry_age_ms(config_)),
                     .newest_ns = now_ns + config_.future_ms_max * MS_NS,
                     .is_clock_behind = clock_.behind()},
                    &recent_};
    if (secrets_.is_enabled()) out.defer_truncation();
    return out;
}

Result<LineRecord> LogWriter::prepare(LineBuilder lines) const {
    const std::shared_ptr<model::LogLines> all = lines.finish();
    TRY(check_request_memory(encoding_bytes(*all)));
    std::optional<Hash128> key;  // before redaction, which can make different requests equal
    if (const std::optional<uint64_t> part = lines.retriable_part(); part && !all->lines.empty())
        key = key_of(*all, *part);
    lines_scrubbed.add(secrets_.apply(*all, lines.renamed_fields(), config_.line_bytes_max));
    if (!secrets_.covers_own_keys()) redact_own_keys(*all);
    lines.truncate(*all);
    lines_past_streams.add(streams_.apply(*all, clock_.now_ns(), current_retention_ms(config_)));
    LineRecord out{.record = {}, .lines = all, .outcome = std::move(lines.outcome()), .request_key = key};
    constexpr size_t SAMPLE_BYTES = 200;
    // redacted first, because half a secret is not recognized
    if (out.outcome.refused > 0) out.outcome.first_line = redact(out.outcome.first_line).substr(0, SAMPLE_BYTES);
    const uint64_t ahead = out.outcome.by_reason[static_cast<size_t>(LineRefusal::too_far_ahead)];
    if (out.outcome.accepted == 0 && ahead > 0 && ahead == out.outcome.refused && clock_.behind())
        return make_error(Code::try_again,
                          "the server's clock appears to be behind the log timestamps (logs.future_max): retry later");
    if (out.outcome.accepted == 0) return out;
    auto decoded = std::make_shared<codec::DecodedLogs>();
    decoded->lines = all;
    if (!key) decoded->retry_groups = lines.take_retry_groups();
    out.record.topic = static_cast<uint32_t>(queue::Topic::logs);
    if (key) {
        lines.set_mark(encode_request_mark({&*key, 1}));
    } else if (const std::set<Hash128>& keys = lines.message_keys(); !keys.empty()) {
        lines.set_mark(encode_request_mark(std::vector(keys.begin(), keys.end())));
    }
    if (lines.has_arrival_times()) spread_arrival_times(*all, lines.now_ns());
    out.record.payload = codec::encode_log_lines(*all, lines.mark());
    out.record.decoded = std::move(decoded);
    out.record.decoded_bytes = memory_bytes(*all);
    return out;
}

Result<LineOutcome> LogWriter::write(LineRecord record) {
    LineOutcome& outcome = record.outcome;
    std::optional<RecentRequests::Attempt> attempt;
    if (record.request_key) {
        attempt.emplace(recent_, *record.request_key);
        if (recent_.contains(record.lines->tenant, *record.request_key)) {
            outcome.duplicates = outcome.accepted;
            lines_duplicate.add(outcome.duplicates);
            return std::move(outcome);
        }
    }
    if (outcome.accepted > 0) outcome.offset = TRY(records_.write(std::move(record.record)));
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
    append.admission = queue::Admission::cleanup;
    append.payload = codec::encode_log_deletion(tenant, deletion);
    return records_.write(std::move(append));
}

}  // namespace belfry::ingest
