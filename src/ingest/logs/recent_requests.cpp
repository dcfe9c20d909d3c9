#include "ingest/logs/recent_requests.h"

#include "base/bytes.h"
#include "codec/log_deletion_record.h"

namespace belfry::ingest {
namespace {

constexpr auto TOPIC = static_cast<uint32_t>(queue::Topic::logs);
constexpr uint64_t READ_BYTES = 1 << 20;
constexpr uint64_t STEP_RECORDS_MIN = 64;
constexpr uint64_t STEP_RECORDS_MAX = 4096;

}  // namespace

std::string encode_request_mark(std::span<const Hash128> keys) {
    std::string out;
    put_sized(out, "");
    put_varint(out, keys.size() * sizeof(Hash128));
    for (const Hash128& key : keys) {
        put_le(out, key.low);
        put_le(out, key.high);
    }
    return out;
}

RecentRequests::Attempt::Attempt(RecentRequests& of, const Hash128& key) : of_(of), key_(key) {
    std::unique_lock lock(of_.attempts_mutex_);
    of_.attempt_ended_.wait(lock, [this] { return of_.attempts_.insert(key_).second; });
}

RecentRequests::Attempt::~Attempt() {
    const std::lock_guard lock(of_.attempts_mutex_);
    of_.attempts_.erase(key_);
    of_.attempt_ended_.notify_all();
}

void RecentRequests::take(const queue::Record& record, std::deque<Stored>& to) {
    if (const std::optional<codec::DecodedLogs> deletion = codec::decode_if_log_deletion(record.payload)) {
        uint64_t& offset = deletions_[deletion->lines->tenant];
        offset = std::max(offset, record.offset);
        return;
    }
    ByteReader mark(codec::mark_of_log_record(record.payload));
    std::string_view id;
    std::string_view bytes;
    if (!mark.sized(&id) || !id.empty() || !mark.sized(&bytes)) return;
    ByteReader keys(bytes);
    for (Hash128 key; keys.le(&key.low) && keys.le(&key.high);)
        to.push_back({key, record.offset, record.time_ms});
}

/// Goes backward from the end in steps, so that the newest requests are known when the limit is reached. If the WAL cannot be
/// read, a retry is stored again, which is better than rejecting it.
void RecentRequests::catch_up() {
    const int64_t oldest_ms = clock_.now_ms() - WINDOW_MS;
    const uint64_t end = queue_.end_offset(TOPIC);
    if (next_offset_ < end) {
        const uint64_t unread = std::exchange(next_offset_, end);
        const uint64_t begin = std::max(unread, queue_.begin_offset(TOPIC));
        std::deque<Stored> found;
        uint64_t bytes = 0;
        uint64_t to = end;  // [to, end) was read
        uint64_t step_records = STEP_RECORDS_MIN;
        for (bool is_recent = true; to > begin && is_recent && bytes < CATCH_UP_BYTES_MAX && found.size() < KEYS_MAX;) {
            const uint64_t from = to - std::min(to - begin, step_records);
            const uint64_t bytes_before = bytes;
            std::deque<Stored> step;
            uint64_t at = from;
            while (at < to) {
                const Result<std::vector<queue::RecordPtr>> records = queue_.read(TOPIC, 0, at, READ_BYTES);
                if (!records.ok() || records->empty()) break;
                for (const queue::RecordPtr& record : *records) {
                    if (record->offset < at || record->offset >= to) continue;
                    bytes += record->payload.size();
                    is_recent = is_recent && record->time_ms >= oldest_ms;
                    take(*record, step);
                }
                at = std::max(at + 1, records->back()->next_offset());
            }
            if (at < to) break;
            found.insert(found.begin(), step.begin(), step.end());
            to = from;
            // each step reads READ_BYTES at least, so small records need longer steps
            step_records =
                bytes - bytes_before < READ_BYTES ? std::min(2 * step_records, STEP_RECORDS_MAX) : STEP_RECORDS_MIN;
        }
        // Records that were not read may include a deletion, after which the requests before it must be stored again.
        if (std::max(to, queue_.begin_offset(TOPIC)) > unread) {
            offsets_.clear();
            oldest_first_.clear();
        }
        for (const Stored& one : found) {
            offsets_[one.key] = one.offset;
            oldest_first_.push_back(one);
        }
    }
    for (; !oldest_first_.empty() && (oldest_first_.size() > KEYS_MAX || oldest_first_.front().time_ms < oldest_ms);
         oldest_first_.pop_front())
        if (const auto known = offsets_.find(oldest_first_.front().key);
            known != offsets_.end() && known->second == oldest_first_.front().offset)
            offsets_.erase(known);
}

bool RecentRequests::contains(std::string_view tenant, const Hash128& key) {
    const std::lock_guard lock(wal_mutex_);
    catch_up();
    const auto stored = offsets_.find(key);
    const auto deletion = deletions_.find(tenant);
    return stored != offsets_.end() && (deletion == deletions_.end() || deletion->second < stored->second);
}

}  // namespace belfry::ingest
