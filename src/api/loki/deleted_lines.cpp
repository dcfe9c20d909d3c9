#include "api/loki/deleted_lines.h"

#include "codec/log_deletion_record.h"

namespace belfry::loki {
namespace {

constexpr auto TOPIC = static_cast<uint32_t>(queue::Topic::logs);
constexpr uint64_t READ_BYTES = 4 << 20;

}  // namespace

Status DeletedLines::examine(uint64_t from, uint64_t to) {
    while (from < to) {
        const std::vector<queue::RecordPtr> records = TRY(queue_.read(TOPIC, 0, from, READ_BYTES));
        if (records.empty()) break;
        for (const queue::RecordPtr& record : records)
            if (std::optional<codec::DecodedLogs> deletion = codec::decode_if_log_deletion(record->payload))
                deletions_.emplace(record->offset, *std::move(deletion));
        from = std::max(from + 1, records.back()->next_offset());
    }
    return {};
}

Result<std::vector<codec::LogDeletion>> DeletedLines::after(std::string_view tenant, uint64_t offset) {
    const std::lock_guard lock(mutex_);
    const uint64_t end = queue_.end_offset(TOPIC);
    if (from_ == to_) from_ = to_ = offset;
    TRY(examine(offset, from_));
    from_ = std::min(from_, offset);
    TRY(examine(to_, end));
    to_ = std::max(to_, end);
    deletions_.erase(deletions_.begin(), deletions_.lower_bound(queue_.begin_offset(TOPIC)));
    std::vector<codec::LogDeletion> out;
    for (auto one = deletions_.upper_bound(offset); one != deletions_.end(); ++one)
        if (one->second.lines->tenant == tenant) out.push_back(*one->second.deletion);
    return out;
}

bool DeletedLines::covers(const std::vector<codec::LogDeletion>& deletions,
                          model::LabelsView stream,
                          const model::LogLines& lines,
                          const model::LogLines::Line& line) {
    return std::any_of(deletions.begin(), deletions.end(), [&](const codec::LogDeletion& one) {
        return line.time_ns >= one.from_ns && line.time_ns < one.to_ns &&
               std::all_of(
                   one.streams.begin(), one.streams.end(),
                   [&](const model::Matcher& matcher) { return matcher.matches(stream.get(matcher.name())); }) &&
               codec::matches_all(one.filters, line.text, lines.metadata_of(line));
    });
}

}  // namespace belfry::loki
