#include "shard/tail_feed.h"

#include "base/log.h"
#include "codec/log_lines_record.h"

namespace belfry::shard {
namespace {

constexpr auto TAILED_TOPIC = static_cast<uint32_t>(queue::Topic::logs);
constexpr uint64_t TAIL_READ_BYTES = 256 << 10;
constexpr int64_t TAIL_POLL_MS_MAX = 10'000;

LogLimiter tail_error_log;

bool is_selected(const std::vector<model::Matchers>& selectors, model::LabelsView stream) {
    const auto matches = [&](const model::Matcher& matcher) { return matcher.matches(stream.get(matcher.name())); };
    return std::ranges::any_of(selectors,
                               [&](const model::Matchers& all) { return std::ranges::all_of(all, matches); });
}

/// Returns a log record, or nothing if no line is selected.
Result<std::string> select_lines(const std::vector<queue::RecordPtr>& records,
                                 const std::string& tenant,
                                 const std::vector<model::Matchers>& selectors) {
    std::vector<std::shared_ptr<const model::LogLines>> viewed;
    model::LogLines out;
    out.tenant = tenant;
    for (const queue::RecordPtr& record : records) {
        const auto lines = TRY(codec::decode_log_record(record->payload)).lines;
        if (lines->tenant != tenant) continue;
        viewed.push_back(lines);
        for (const model::LogLines::Stream& stream : lines->streams) {
            if (!is_selected(selectors, model::LabelsView(stream.labels))) continue;
            out.streams.push_back({stream.labels, static_cast<uint32_t>(out.lines.size()), stream.line_count});
            for (const model::LogLines::Line& line : lines->lines_of(stream)) {
                out.lines.emplace_back(line).metadata_begin = static_cast<uint32_t>(out.metadata.size());
                std::ranges::copy(lines->metadata_of(line), std::back_inserter(out.metadata));
            }
        }
    }
    return out.lines.empty() ? std::string() : codec::encode_log_lines(out);
}

}  // namespace

// An item is: the next offset, whether the WAL no longer had some records before it, and a log record that may be empty.
Status serve_new_lines(const ReadCall& call) {
    std::vector<model::Matchers> selectors;
    std::vector<uint64_t> offsets;
    TRY(call.arguments.read(selectors, offsets));
    if (call.shard >= offsets.size()) return {};
    const uint64_t end = call.path.wal().end_offset(TAILED_TOPIC);
    uint64_t offset = std::min(offsets[call.shard], end);
    while (offset < end) {
        TRY(call.context.check());
        const auto records = TRY(call.path.wal().read(TAILED_TOPIC, 0, offset, TAIL_READ_BYTES));
        const bool has_gap = records.empty() || records.front()->offset > offset;
        offset = records.empty() ? end : records.back()->next_offset();
        const std::string lines = TRY(select_lines(records, call.context.tenant(), selectors));
        TRY(call.out.add(offset, has_gap, lines));
    }
    return call.out.add(offset, false, std::string_view());
}

Status TailFeed::deliver(const std::string& tenant, ShardStream& stream, uint64_t& offset) {
    bool has_gap = false;
    for (std::string_view record; TRY(stream.next(offset, has_gap, record));) {
        if (has_gap) tails_.miss(tenant, reader_.clock.now_ms() * 1'000'000);
        if (!record.empty()) tails_.put(TRY(codec::decode_log_record(record)).lines);
    }
    return {};
}

Status TailFeed::fetch(const std::string& tenant,
                       const std::vector<model::Matchers>& selectors,
                       std::vector<uint64_t>& offsets) {
    query::Context context(tenant, {.wall_ms_max = TAIL_POLL_MS_MAX}, reader_.clock);
    context.accept_ingestion_gap();
    Status out;
    for (const auto& stream : TRY(reader_.open(context, ReadKind::new_lines, to_wire(selectors, offsets)))) {
        if (predates_sharding(stream->shard())) continue;
        // A later poll catches up. Waiting would delay the other shards and tenants.
        const auto owner = reader_.directory.route(stream->shard());
        if (!selectors.empty() && (!owner || !owner->report.is_open)) continue;
        if (Status delivered = deliver(tenant, *stream, offsets[stream->shard()]); !delivered.ok())
            out = std::move(delivered);
    }
    return out;
}

Status TailFeed::subscribe(const std::shared_ptr<loki::Tail>& tail) {
    std::vector<uint64_t> ends(reader_.shard_count, UINT64_MAX);
    TRY(fetch(tail->tenant(), {}, ends));
    const std::lock_guard lock(mutex_);
    tenants_.try_emplace(tail->tenant(), Subscription{{}, ends}).first->second.tails.push_back(tail);
    return {};
}

void TailFeed::poll() {
    const std::lock_guard lock(mutex_);
    for (auto& [tenant, subscription] : tenants_) {
        std::erase_if(subscription.tails, [](const auto& tail) { return tail.expired(); });
        std::vector<model::Matchers> selectors;
        for (const auto& weak : subscription.tails)
            if (const auto tail = weak.lock()) selectors.push_back(tail->query().streams);
        if (selectors.empty()) continue;
        const Status fetched = fetch(tenant, selectors, subscription.offsets);
        if (uint64_t more = 0; !fetched.ok() && tail_error_log.allow(&more))
            log_warn("shard", "live tails are delayed", {{"error", fetched.error().message}, {"more", more}});
    }
    std::erase_if(tenants_, [](const auto& entry) { return entry.second.tails.empty(); });
}

}  // namespace belfry::shard
