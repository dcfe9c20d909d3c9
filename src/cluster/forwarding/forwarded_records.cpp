#include "cluster/forwarding/forwarded_records.h"

#include "base/bytes.h"
#include "base/number.h"
#include "catalog/audit_table.h"

namespace belfry::cluster {
namespace {

constexpr uint64_t LOOK_BYTES = 4ULL << 20;

}  // namespace

std::string encode_record(const ForwardedRecord& record) {
    std::string out(1, static_cast<char>(record.topic));
    put_varint(out, record.written_from ? *record.written_from + 1 : 0);
    out += record.payload;
    return out;
}

Result<ForwardedRecord> decode_record(std::string_view bytes) {
    ByteReader reader(bytes);
    uint8_t topic = 0;
    uint64_t from = 0;
    if (!reader.le(&topic) || !reader.varint(&from))
        return make_error(Code::corrupt, "a forwarded record is truncated");
    ForwardedRecord out{.topic = static_cast<queue::Topic>(topic), .payload = {reader.position(), reader.left()}};
    const bool is_audit = out.topic == queue::Topic::definitions && catalog::AuditTable::has_only_entries(out.payload);
    if (!is_audit && out.topic != queue::Topic::logs && out.topic != queue::Topic::spans)
        return make_error(Code::invalid, "records of topic {} cannot be forwarded to the leader", topic);
    if (from > 0) out.written_from = from - 1;
    return out;
}

Result<uint64_t> RecordForwarder::write(queue::Append record) {
    const Hash128 key = hash128(record.payload);
    std::optional<uint64_t> written_from;
    {
        const std::lock_guard lock(mutex_);
        if (const auto found = unsettled_.find(key); found != unsettled_.end()) written_from = found->second.from;
    }
    // what is committed as far as this node knows, the leader has as well, so the record comes behind it
    const uint64_t from = written_from.value_or(parts_.queue.end_offset(record.topic));
    auto written = [&]() -> Result<uint64_t> {
        if (parts_.leadership.leads()) return write_here(std::move(record), Sender::request, written_from);
        const ForwardedRecord passed{
            .topic = static_cast<queue::Topic>(record.topic), .written_from = written_from, .payload = record.payload};
        const auto offset = parse_uint(TRY(parts_.ask_leader(encode_record(passed))));
        if (!offset) return make_error(Code::corrupt, "the leader's response has no offset");
        return *offset;
    }();
    settle(key, from, written);
    return written;
}

void RecordForwarder::settle(const Hash128& key, uint64_t from, const Result<uint64_t>& offset) {
    const std::lock_guard lock(mutex_);
    if (offset.ok() || !may_pass(offset.error().code)) {
        unsettled_.erase(key);
        return;
    }
    unsettled_.try_emplace(key, Unsettled{.from = from}).first->second.attempt = ++attempts_;
    if (unsettled_.size() > UNSETTLED_MAX)
        unsettled_.erase(std::min_element(unsettled_.begin(), unsettled_.end(), [](const auto& a, const auto& b) {
            return a.second.attempt < b.second.attempt;
        }));
}

Result<std::string> RecordForwarder::take(std::string_view bytes) {
    const ForwardedRecord passed = TRY(decode_record(bytes));
    if (!parts_.leadership.leads()) return make_error(Code::unavailable, "this node is not the leader");
    queue::Append record;
    record.topic = static_cast<uint32_t>(passed.topic);
    record.payload = passed.payload;
    return std::to_string(TRY(write_here(std::move(record), Sender::node, passed.written_from)));
}

void RecordForwarder::wait_for_writes() {
    std::unique_lock lock(mutex_);
    const std::set<Hash128> now = writing_;
    written_.wait(lock, [&] {
        return std::none_of(now.begin(), now.end(), [&](const Hash128& key) { return writing_.contains(key); });
    });
}

Result<uint64_t> RecordForwarder::write_here(queue::Append record,
                                             Sender sender,
                                             std::optional<uint64_t> written_from) {
    // Before the look into the log: what another leader writes behind it makes the log refuse this record.
    record.expected_epoch = parts_.leadership.fence();
    const Hash128 key = hash128(record.payload);
    {
        // an earlier attempt that still runs has to end first, or `find` would miss its record
        std::unique_lock lock(mutex_);
        written_.wait(lock, [&] { return !writing_.contains(key); });
        writing_.insert(key);
    }
    auto offset = [&]() -> Result<uint64_t> {
        if (written_from) {
            if (const auto found = TRY(find(record, *written_from))) return *found;
        } else if (sender == Sender::request && record.decoded && !parts_.leadership.alone()) {
            // not of deletions, which have nothing decoded: a second one removes what came in between
            if (const auto found = dedup_.take(key, record.expected_epoch)) return *found;
        }
        const queue::Ticket ticket = TRY(parts_.queue.append(std::move(record)));
        return ticket.wait();
    }();
    {
        const std::lock_guard lock(mutex_);
        writing_.erase(key);
    }
    written_.notify_all();
    return offset;
}

Result<std::optional<uint64_t>> RecordForwarder::find(const queue::Append& record, uint64_t from) const {
    const uint64_t end = parts_.queue.end_offset(record.topic);
    while (from < end) {
        const auto records = TRY(parts_.queue.read(record.topic, 0, from, LOOK_BYTES));
        if (records.empty()) break;
        for (const queue::RecordPtr& one : records)
            if (one->payload == record.payload) return std::optional(one->offset);
        from = records.back()->next_offset();
    }
    return std::optional<uint64_t>();
}

}  // namespace belfry::cluster
