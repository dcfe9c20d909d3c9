// Reading records, and finding where to begin.
#include "kafka/record_reader.h"
#include "kafka/service.h"
#include "kafka/topic_settings.h"

namespace belfry::kafka {
namespace {

constexpr int64_t LATEST = -1;
constexpr int64_t EARLIEST = -2;
constexpr int64_t MAX_TIMESTAMP = -3;
constexpr int16_t MAX_TIMESTAMP_VERSION = 7;
constexpr int16_t KAFKA_GO_VERSION = 10;  // of Fetch, as segmentio/kafka-go's Reader sends it
constexpr int64_t NO_TIMESTAMP = -1;
constexpr int64_t WAIT_MS_MAX = 60'000;
constexpr int64_t DISCONNECT_CHECK_MS = 2'000;      // a waiting fetch holds one of `kafka.connections_max`
constexpr uint64_t ANSWER_BYTES_MAX = 16ULL << 20;  // whatever a client asks for

/// Kafka Streams deletes the records that it has processed from its repartition topics, which have no retention limit.
/// A client that may produce and consume may do that; deleting other records needs edit permission.
bool may_delete_records(const Rights& rights, std::string_view topic) {
    return rights.edits || (rights.reads && rights.writes && topic.ends_with("-repartition"));
}

struct Wanted {
    std::string_view topic;
    int32_t number = 0;
    int64_t offset = 0;
    uint64_t bytes_max = 0;
    TopicPtr of;                     // keeps the partition
    Partition* partition = nullptr;  // null: there is none
    Fault fault = Fault::none;
    uint64_t begin = 0;
    uint64_t end = 0;
    uint64_t stable_end = 0;
    std::vector<queue::RecordPtr> records;
    std::vector<AbortedRange> aborted;  // as of the time when `records` were read
};

/// Stands for offsets without records, such as those that compaction removed, so that the consumer's position passes them.
/// librdkafka reports that position only after a record or a marker, so clients that know markers get one. The batch has only
/// the gap's last offset, because Sarama 1.43 resumes after an empty batch's first offset.
queue::RecordPtr gap_batch(uint64_t to, bool as_marker) {
    auto out = std::make_shared<queue::Record>();
    out->offset = to - 1;
    out->record_count = 1;
    out->payload_storage =
        as_marker ? make_marker(0, 0, true, NO_TIMESTAMP) : make_empty_batch(out->record_count, NO_TIMESTAMP);
    out->payload = out->payload_storage;
    return out;
}

/// kafka-go rewinds to offset 1 after a response that has only empty batches, and delivers markers as records. It passes a
/// gap if the batch starts with a record below the fetch offset, which every client skips.
queue::RecordPtr placeholder_batch(uint64_t from, uint64_t to) {
    if (from == 0) return gap_batch(to, false);
    auto out = std::make_shared<queue::Record>();
    out->offset = from - 1;
    out->record_count = static_cast<uint32_t>(std::min<uint64_t>(to - out->offset, INT32_MAX));
    out->payload_storage = make_placeholder_batch(out->record_count, NO_TIMESTAMP);
    out->payload = out->payload_storage;
    return out;
}

struct FetchMode {
    bool only_committed = false;
    bool needs_placeholders = false;
};

/// Makes `records`, which were read at `offset`, advance the consumer even if it may see none below `readable`.
void cover_gap(std::vector<queue::RecordPtr>& records, uint64_t offset, uint64_t readable, FetchMode mode) {
    if (mode.needs_placeholders && !records.empty()) {
        const uint64_t read_to = records.back()->next_offset();
        std::erase_if(records,
                      [](const queue::RecordPtr& batch) { return batch->payload.size() == BATCH_HEADER_BYTES; });
        if (records.empty()) readable = std::min(readable, read_to);
    }
    if (!records.empty() && records.front()->offset < readable) return;
    records = {mode.needs_placeholders ? placeholder_batch(offset, readable)
                                       : gap_batch(readable, mode.only_committed)};
}

/// Reads what is there; true when there is enough to answer.
bool read_all(std::vector<Wanted>& wanted, uint64_t bytes_min, uint64_t bytes_max, FetchMode mode) {
    uint64_t bytes = 0;
    uint64_t discarded = 0;    // read, but past a limit
    bool is_full = false;      // a batch did not fit into the response
    bool has_backlog = false;  // readable records are left over, so waiting for `bytes_min` only delays the consumer
    // who also reads others waits for their news: clients ask again at once
    bool fails = std::ranges::none_of(wanted, [](const Wanted& w) { return w.partition != nullptr; });
    for (Wanted& w : wanted) {
        w.records.clear();
        if (w.partition == nullptr) continue;
        if (w.partition->is_retired()) {
            w.fault = Fault::unknown_topic_or_partition;
            fails = true;
            continue;
        }
        w.begin = w.partition->begin();
        w.stable_end = std::max(w.begin, w.partition->stable_end());  // an open transaction may have lost its start
        w.end = w.partition->end();
        const uint64_t readable = mode.only_committed ? w.stable_end : w.end;
        w.fault = Fault::none;
        const auto offset = static_cast<uint64_t>(w.offset);
        if (w.offset < 0 || offset < w.begin || offset > w.end) {
            w.fault = Fault::offset_out_of_range;
            fails = true;
            continue;
        }
        if (offset >= readable) continue;
        if (bytes >= bytes_max || (bytes > 0 && (is_full || discarded > bytes / 2))) {
            has_backlog = true;
            continue;
        }
        auto found = w.partition->read_with_aborted(offset, std::min(w.bytes_max, bytes_max - bytes));
        if (!found.ok() || !found->has_value()) {
            w.fault = found.ok() ? Fault::offset_out_of_range : Fault::storage_error;
            fails = true;
            continue;
        }
        w.records = std::move((*found)->batches);
        w.aborted = std::move((*found)->aborted);
        cover_gap(w.records, offset, readable, mode);
        // the first batch is sent whatever its size, or a reader with small limits would never come past it
        uint64_t taken = 0;
        size_t count = 0;
        for (; count < w.records.size() && w.records[count]->offset < readable; ++count) {
            const uint64_t size = w.records[count]->payload.size();
            is_full = bytes + taken + size > bytes_max;
            if (bytes + taken > 0 && (taken + size > w.bytes_max || is_full)) break;
            taken += size;
        }
        for (size_t i = count; i < w.records.size(); ++i)
            discarded += w.records[i]->payload.size();
        w.records.resize(count);
        bytes += taken;
        has_backlog = has_backlog || count == 0 || w.records.back()->next_offset() < readable;
    }
    return fails || has_backlog || bytes >= bytes_min;
}

uint64_t record_bytes(const std::vector<Wanted>& wanted) {
    uint64_t bytes = 0;
    for (const Wanted& w : wanted)
        for (const queue::RecordPtr& record : w.records)
            bytes += record->payload.size();
    return bytes;
}

void put_records(const Wanted& w, ResponseWriter& out) {
    size_t size = 0;
    for (const queue::RecordPtr& record : w.records)
        size += record->payload.size();
    out.begin_bytes(size);
    for (const queue::RecordPtr& record : w.records) {
        const size_t at = out.out().size();
        out.out().append(record->payload);
        set_batch_place(out.out().data() + at, static_cast<int64_t>(record->offset), BATCH_EPOCH);
    }
}

void put_aborted(const Wanted& w, ResponseWriter& out) {
    std::vector<AbortedRange> ranges = w.aborted;
    std::erase_if(ranges, [&](const AbortedRange& range) { return range.first >= w.records.back()->next_offset(); });
    std::ranges::sort(ranges, {}, &AbortedRange::last);  // as Kafka lists them
    out.begin_list(ranges.size());
    for (const AbortedRange& range : ranges) {
        out.i64(range.producer_id).i64(static_cast<int64_t>(range.first));
        out.end_struct();
    }
}

std::pair<TopicPtr, Partition*> find(const Service& service, const Call& call, std::string_view topic, int32_t number) {
    TopicPtr of = service.broker.find(call.client.rights.tenant, topic);
    Partition* const partition = of && service.broker.leads() ? of->partition(number) : nullptr;
    return {std::move(of), partition};
}

}  // namespace

Fault check_epoch(const Service& service, int32_t known) {
    const auto epoch = static_cast<int32_t>(service.broker.queue().epoch());
    if (known < 0 || known == epoch) return Fault::none;
    return known < epoch ? Fault::fenced_leader_epoch : Fault::unknown_leader_epoch;
}

void answer_fetch(Service& service, Call& call) {
    RequestReader& in = call.in;
    (void)in.i32();  // the replica that asks: none here
    const int64_t wait_ms = std::clamp<int64_t>(in.i32(), 0, WAIT_MS_MAX);
    const int32_t bytes_min = in.i32();
    const int32_t bytes_max = call.version >= 3 ? in.i32() : INT32_MAX;
    const bool only_committed = call.version >= 4 && in.i8() == 1;
    if (call.version >= 7) (void)in.i64();  // a session: there are none, and each request is whole
    std::vector<Wanted> wanted;
    in.each([&] {
        const std::string_view topic = in.text();
        in.each([&] {
            Wanted& w = wanted.emplace_back();
            w.topic = topic;
            w.number = in.i32();
            const int32_t epoch = call.version >= 9 ? in.i32() : -1;
            w.offset = in.i64();
            if (call.version >= 12) (void)in.i32();
            if (call.version >= 5) (void)in.i64();
            w.bytes_max = static_cast<uint64_t>(std::max(in.i32(), 1));
            in.end_struct();
            std::tie(w.of, w.partition) = find(service, call, topic, w.number);
            w.fault = w.partition == nullptr ? fault_of_absent(service) : check_epoch(service, epoch);
            if (!call.client.rights.reads) w.fault = Fault::topic_authorization_failed;
            if (w.fault != Fault::none) w.partition = nullptr;
        });
        in.end_struct();
    });
    if (!in.ok()) return;

    const uint64_t most = std::min<uint64_t>(static_cast<uint64_t>(std::max(bytes_max, 1)), ANSWER_BYTES_MAX);
    const int64_t until_ms = service.broker.clock().monotonic_ms() + wait_ms;
    // Sarama can use the same version, but passes a placeholder at one offset per fetch. Its two size limits differ.
    const bool is_kafka_go = call.version == KAFKA_GO_VERSION && wanted.size() == 1 &&
                             wanted.front().bytes_max == static_cast<uint64_t>(bytes_max);
    const FetchMode mode{.only_committed = only_committed, .needs_placeholders = is_kafka_go};
    const auto read = [&] {
        const uint64_t allowed = call.records_memory.reserve(service.fetch_memory, most);
        const auto least = static_cast<uint64_t>(std::max(bytes_min, 0));
        const bool is_done = read_all(wanted, allowed < most ? std::min(least, allowed / 2) : least, allowed, mode);
        call.records_memory.resize(record_bytes(wanted));
        return is_done;
    };
    if (!read() && wait_ms > 0) {
        queue::Watch watch;
        const auto add = only_committed ? &Partition::add_committed_to : &Partition::add_to;
        for (const Wanted& w : wanted)
            if (w.partition != nullptr) (w.partition->*add)(watch);
        const std::stop_callback at_shutdown(service.stop.get_token(), [&] { watch.wake(); });
        for (bool changed = true; !(changed && read()) && !service.stop.stop_requested();) {
            const int64_t left_ms = until_ms - service.broker.clock().monotonic_ms();
            if (left_ms <= 0) break;
            if (!changed && call.channel != nullptr && call.channel->is_closed()) break;
            changed = watch.wait(std::min(left_ms, DISCONNECT_CHECK_MS));
        }
    }
    // A deposed leader lacks the newest records, and this error would make their consumers reset their offsets.
    const auto is_out_of_range = [](const Wanted& w) { return w.fault == Fault::offset_out_of_range; };
    if (std::ranges::any_of(wanted, is_out_of_range) && !service.confirm_leadership())
        for (Wanted& w : wanted)
            if (is_out_of_range(w)) w.fault = Fault::not_leader;

    ResponseWriter& out = call.out;
    const uint64_t bytes = record_bytes(wanted);
    constexpr size_t PARTITION_BYTES = 64;  // its fields around the records
    size_t field_bytes = 0;
    for (const Wanted& w : wanted)
        field_bytes += PARTITION_BYTES + w.topic.size();
    out.out().reserve(out.out().size() + bytes + field_bytes);  // growing would hold the records a third time
    const int64_t throttle_ms = call.throttle(service, Quotas::Way::read, bytes);
    if (call.version >= 1) out.i32(static_cast<int32_t>(throttle_ms));
    if (call.version >= 7) (out << Fault::none).i32(0);
    size_t topics = 0;
    for (size_t i = 0; i < wanted.size(); ++i)
        topics += i == 0 || wanted[i].topic != wanted[i - 1].topic ? 1 : 0;
    out.begin_list(topics);
    for (size_t i = 0; i < wanted.size();) {
        size_t end = i;
        while (end < wanted.size() && wanted[end].topic == wanted[i].topic)
            ++end;
        out.text(wanted[i].topic).begin_list(end - i);
        for (; i < end; ++i) {
            const Wanted& w = wanted[i];
            out.i32(w.number) << w.fault;
            const bool ok = w.fault == Fault::none;
            out.i64(ok ? static_cast<int64_t>(w.end) : -1);
            if (call.version >= 4) out.i64(ok ? static_cast<int64_t>(w.stable_end) : -1);
            if (call.version >= 5) out.i64(ok ? static_cast<int64_t>(w.begin) : -1);
            if (call.version >= 4 && only_committed && !w.records.empty())
                put_aborted(w, out);
            else if (call.version >= 4)
                out.null_list();
            if (call.version >= 11) out.i32(-1);
            put_records(w, out);
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

void answer_list_offsets(Service& service, Call& call) {
    RequestReader& in = call.in;
    (void)in.i32();
    const bool only_committed = call.version >= 2 && in.i8() == 1;
    const bool is_leader = service.confirm_leadership();
    struct Found {
        int32_t number = 0;
        Fault fault = Fault::none;
        int64_t offset = -1;
        int64_t time_ms = -1;
    };
    std::vector<std::pair<std::string_view, std::vector<Found>>> answers;
    in.each([&] {
        auto& [topic, partitions] = answers.emplace_back();
        topic = in.text();
        in.each([&, &topic = topic, &partitions = partitions] {
            Found& found = partitions.emplace_back();
            found.number = in.i32();
            const int32_t epoch = call.version >= 4 ? in.i32() : -1;
            const int64_t time_ms = in.i64();
            if (call.version == 0) (void)in.i32();
            in.end_struct();
            const auto [of, partition] = find(service, call, topic, found.number);
            if (!call.client.rights.reads) {
                found.fault = Fault::topic_authorization_failed;
            } else if (!is_leader) {
                found.fault = Fault::not_leader;
            } else if (partition == nullptr) {
                found.fault = fault_of_absent(service);
            } else if (const Fault other = check_epoch(service, epoch); other != Fault::none) {
                found.fault = other;
            } else if (time_ms == LATEST) {
                found.offset = static_cast<int64_t>(
                    only_committed ? std::max(partition->begin(), partition->stable_end()) : partition->end());
            } else if (time_ms == EARLIEST) {
                found.offset = static_cast<int64_t>(partition->begin());
            } else if (time_ms == MAX_TIMESTAMP && call.version < MAX_TIMESTAMP_VERSION) {
                found.fault = Fault::unsupported_version;
            } else if (const auto match = time_ms == MAX_TIMESTAMP ? find_max_time(*partition, only_committed)
                                                                   : find_time(*partition, time_ms, only_committed);
                       !match.ok()) {
                found.fault = Fault::storage_error;
            } else if (const std::optional<int64_t> match_ms = match->time_ms) {
                found.offset = static_cast<int64_t>(match->offset);
                found.time_ms = *match_ms;
            }
        });
        in.end_struct();
    });
    in.end_struct();
    ResponseWriter& out = call.out;
    if (call.version >= 2) out.i32(0);
    out.begin_list(answers.size());
    for (const auto& [topic, partitions] : answers) {
        out.text(topic).begin_list(partitions.size());
        for (const Found& found : partitions) {
            out.i32(found.number) << found.fault;
            if (call.version == 0) {
                out.begin_list(found.offset < 0 ? 0 : 1);
                if (found.offset >= 0) out.i64(found.offset);
            } else {
                out.i64(found.time_ms).i64(found.offset);
                if (call.version >= 4) out.i32(found.offset < 0 ? -1 : BATCH_EPOCH);
            }
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

// Batches have one epoch, and it ends where the partition does.
void answer_offset_for_leader_epoch(Service& service, Call& call) {
    RequestReader& in = call.in;
    if (call.version >= 3) (void)in.i32();
    ResponseWriter& out = call.out;
    std::vector<std::pair<std::string_view, std::vector<std::pair<int32_t, int32_t>>>> wanted;
    in.each([&] {
        auto& [topic, partitions] = wanted.emplace_back();
        topic = in.text();
        in.each([&, &partitions = partitions] {
            const int32_t number = in.i32();
            partitions.emplace_back(number, call.version >= 2 ? in.i32() : -1);
            (void)in.i32();
            in.end_struct();
        });
        in.end_struct();
    });
    in.end_struct();
    const bool is_leader = service.confirm_leadership();
    if (call.version >= 2) out.i32(0);
    out.begin_list(wanted.size());
    for (const auto& [topic, partitions] : wanted) {
        out.text(topic).begin_list(partitions.size());
        for (const auto& [number, epoch] : partitions) {
            const auto [of, partition] = find(service, call, topic, number);
            const bool there = partition != nullptr && call.client.rights.reads;
            Fault fault = there ? check_epoch(service, epoch) : fault_of_absent(service);
            if (!is_leader) fault = Fault::not_leader;
            const bool ok = fault == Fault::none;
            out << fault;
            out.i32(number);
            if (call.version >= 1) out.i32(ok ? BATCH_EPOCH : -1);
            out.i64(ok ? static_cast<int64_t>(partition->end()) : -1);
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

void answer_delete_records(Service& service, Call& call) {
    RequestReader& in = call.in;
    struct Deleted {
        int32_t number = 0;
        int64_t begin = -1;
        Fault fault = Fault::none;
    };
    std::vector<std::pair<std::string_view, std::vector<Deleted>>> answers;
    in.each([&] {
        auto& [topic, partitions] = answers.emplace_back();
        topic = in.text();
        in.each([&, &topic = topic, &partitions = partitions] {
            Deleted& one = partitions.emplace_back();
            one.number = in.i32();
            const int64_t offset = in.i64();
            in.end_struct();
            const auto [of, partition] = find(service, call, topic, one.number);
            if (!may_delete_records(call.client.rights, topic)) {
                one.fault = Fault::topic_authorization_failed;
            } else if (partition == nullptr) {
                one.fault = fault_of_absent(service);
            } else {
                const uint64_t to = offset == -1 ? partition->end() : static_cast<uint64_t>(offset);
                if (!deletes_old_records(of->info))
                    one.fault = Fault::policy_violation;
                else if (offset < -1 || to > partition->end())
                    one.fault = Fault::offset_out_of_range;
                else if (const Status done = service.broker.delete_records(*of, static_cast<uint32_t>(one.number), to);
                         !done.ok())
                    one.fault = fault_of_change(done.error());
                if (one.fault == Fault::none) one.begin = static_cast<int64_t>(partition->begin());
            }
        });
        in.end_struct();
    });
    (void)in.i32();
    in.end_struct();
    ResponseWriter& out = call.out;
    out.i32(0).begin_list(answers.size());
    for (const auto& [topic, partitions] : answers) {
        out.text(topic).begin_list(partitions.size());
        for (const Deleted& one : partitions) {
            out.i32(one.number).i64(one.begin) << one.fault;
            // Kafka Streams purges its repartition topics continuously.
            if (one.fault == Fault::none && !topic.ends_with("-repartition"))
                call.changes.push_back(
                    fmt::format("topic {}: partition {} before offset {}", topic, one.number, one.begin));
            out.end_struct();
        }
        out.end_struct();
    }
    out.end_struct();
}

}  // namespace belfry::kafka
