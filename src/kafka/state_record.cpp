#include "kafka/state.h"

#include "codec/protobuf.h"

namespace belfry::kafka {
namespace {

using codec::ProtoReader;
using codec::ProtoWriter;

// Record   1 topic   2 id of a topic that is gone   3 offset*   4 group that is gone   5 next producer id   6 partition*
//          7 1: this is all of the state   8 next topic id   9 transaction*   10 transaction that is gone {1 tenant   2 id}
//          11 partition*, all that is known of it   12 of all of the state: the offset from which on there are such records
//          13 marker* {1 topic   2 partition   3 offset   4 producer   5 epoch   6 1: committed}
// Topic    1 id   2 tenant   3 name   4 partitions   5 setting* {1 name   2 value}
//          6 reused slot* {1 partition ID in the log   2 base offset}, one for each of the last partitions
// Offset   1 tenant   2 group   3 topic   4 partition   5 offset, zigzag   6 leader epoch, zigzag   7 metadata   8 time
// Group    1 tenant   2 group
// Partition  1 topic   2 number   3 begin   4 read to   5 producer* {1 id   2 epoch   3 time   4 batch* {1 first   2 last   3 offset}}
//            6 open transaction* {1 producer   2 first}   7 aborted* {1 producer   2 first   3 last}
//            (in field 6 of a record only the begin, but for older ones that hold all of the state)
// Transaction  1 tenant   2 id   3 producer   4 epoch   5 timeout   6 changed   7 stage   8 how the last one ended
//              9 partition* {1 topic   2 number}   10 offset*, as above   11 partition that ends before the others*
//              12 1: these are committed   13 1: the epoch ends with it   14, 15 producer and epoch that ended the last one
//              16 start time; without it, the same as 6   17, 18 bit sets of committed and aborted earlier epochs
//              19 partition that has ended before the others* {1 topic   2 number   3 1: committed}
enum Field : uint32_t {
    TOPIC = 1,
    TOPIC_GONE,
    OFFSET,
    GROUP_GONE,
    PRODUCER_ID,
    PARTITION,
    ALL,
    TOPIC_ID,
    TRANSACTION,
    TRANSACTION_GONE,
    KNOWN_PARTITION,
    FROM,
    MARKER
};

template <typename Fill>
void message(ProtoWriter& out, uint32_t field, const Fill& fill) {
    std::string bytes;
    ProtoWriter inner(bytes);
    fill(inner);
    out.bytes(field, bytes);
}

void put(ProtoWriter& out, const TopicInfo& topic) {
    message(out, TOPIC, [&](ProtoWriter& to) {
        to.varint(1, topic.id);
        to.bytes(2, topic.tenant);
        to.bytes(3, topic.name);
        to.varint(4, topic.partitions);
        for (const auto& [name, value] : topic.settings)
            message(to, 5, [&, &name = name, &value = value](ProtoWriter& setting) {
                setting.bytes(1, name);
                setting.bytes(2, value);
            });
        for (const ReusedSlot& slot : topic.reused)
            message(to, 6, [&](ProtoWriter& one) {
                one.varint(1, slot.id);
                one.varint(2, slot.base);
            });
    });
}

void put(ProtoWriter& out, uint32_t field, const GroupKey& group, PartitionKey partition, const SavedOffset& saved) {
    message(out, field, [&](ProtoWriter& to) {
        to.bytes(1, group.tenant);
        to.bytes(2, group.group);
        to.varint(3, partition.topic);
        to.varint(4, partition.number);
        to.varint(5, zigzag(saved.offset));
        to.varint(6, zigzag(saved.leader_epoch));
        to.bytes(7, saved.metadata);
        to.int64(8, saved.time_ms);
    });
}

void put(ProtoWriter& out, uint32_t field, PartitionKey key, const PartitionState& partition) {
    message(out, field, [&](ProtoWriter& to) {
        to.varint(1, key.topic);
        to.varint(2, key.number);
        to.varint(3, partition.begin);
        to.varint(4, partition.read_to);
        for (const auto& [id, producer] : partition.producers)
            message(to, 5, [&, id = id, &producer = producer](ProtoWriter& one) {
                one.int64(1, id);
                one.int64(2, producer.epoch);
                one.int64(3, producer.time_ms);
                for (const ProducerBatch& batch : producer.batches)
                    message(one, 4, [&](ProtoWriter& b) {
                        b.int64(1, batch.first);
                        b.int64(2, batch.last);
                        b.varint(3, batch.offset);
                    });
            });
        for (const auto& [producer, first] : partition.open)
            message(to, 6, [&, producer = producer, first = first](ProtoWriter& one) {
                one.int64(1, producer);
                one.varint(2, first);
            });
        for (const AbortedRange& range : partition.aborted)
            message(to, 7, [&](ProtoWriter& one) {
                one.int64(1, range.producer_id);
                one.varint(2, range.first);
                one.varint(3, range.last);
            });
    });
}

void put_begin(ProtoWriter& out, PartitionKey key, uint64_t begin) {
    put(out, PARTITION, key, PartitionState{.begin = begin, .producers = {}, .open = {}, .aborted = {}});
}

void put(ProtoWriter& out, const TransactionKey& key, const TransactionInfo& transaction) {
    message(out, TRANSACTION, [&](ProtoWriter& to) {
        to.bytes(1, key.tenant);
        to.bytes(2, key.id);
        to.int64(3, transaction.producer_id);
        to.int64(4, transaction.epoch);
        to.int64(5, transaction.timeout_ms);
        to.int64(6, transaction.changed_ms);
        to.varint(7, static_cast<uint64_t>(transaction.stage));
        to.varint(8, static_cast<uint64_t>(transaction.ended_by));
        const auto put_partitions = [&](uint32_t field, const std::set<PartitionKey>& partitions) {
            for (const PartitionKey& partition : partitions)
                message(to, field, [&](ProtoWriter& one) {
                    one.varint(1, partition.topic);
                    one.varint(2, partition.number);
                });
        };
        put_partitions(9, transaction.partitions);
        put_partitions(11, transaction.ending);
        if (transaction.started_ms != transaction.changed_ms) to.int64(16, transaction.started_ms);
        if (transaction.ending_committed) to.varint(12, 1);
        if (transaction.committed_epochs != 0) to.varint(17, transaction.committed_epochs);
        if (transaction.aborted_epochs != 0) to.varint(18, transaction.aborted_epochs);
        for (const auto& ended : transaction.ended_partitions)
            message(to, 19, [&](ProtoWriter& one) {
                one.varint(1, ended.first.topic);
                one.varint(2, ended.first.number);
                if (ended.second) one.varint(3, 1);
            });
        if (transaction.renews) to.varint(13, 1);
        if (transaction.ended_id >= 0) {
            to.int64(14, transaction.ended_id);
            to.int64(15, transaction.ended_epoch);
        }
        for (const auto& [group, offsets] : transaction.offsets)
            for (const auto& [partition, saved] : offsets)
                put(to, 10, group, partition, saved);
    });
}

void put(ProtoWriter& out, PartitionKey key, uint64_t offset, const MarkerCopy& marker) {
    message(out, MARKER, [&](ProtoWriter& to) {
        to.varint(1, key.topic);
        to.varint(2, key.number);
        to.varint(3, offset);
        to.int64(4, marker.producer_id);
        to.int64(5, marker.epoch);
        if (marker.committed) to.varint(6, 1);
    });
}

/// Calls `read(field, reader)` for each field.
template <typename Read>
Status each_field(std::string_view bytes, const Read& read) {
    ProtoReader in(bytes);
    while (in.next())
        read(in.field(), in);
    return in.ok() ? Status() : make_error(Code::invalid, "malformed broker state record");
}

Status read_topic(std::string_view bytes, TopicInfo& out) {
    Status inner;
    TRY(each_field(bytes, [&](uint32_t field, ProtoReader& in) {
        if (field == 1) out.id = in.uint32();
        if (field == 2) out.tenant = in.bytes();
        if (field == 3) out.name = in.bytes();
        if (field == 4) out.partitions = in.uint32();
        if (field == 6 && inner.ok()) {
            ReusedSlot& slot = out.reused.emplace_back();
            inner = each_field(in.bytes(), [&](uint32_t part, ProtoReader& one) {
                if (part == 1) slot.id = one.uint32();
                if (part == 2) slot.base = one.uint64();
            });
        }
        if (field != 5 || !inner.ok()) return;
        std::string name;
        std::string value;
        inner = each_field(in.bytes(),
                           [&](uint32_t part, ProtoReader& setting) { (part == 1 ? name : value) = setting.bytes(); });
        out.settings.insert_or_assign(std::move(name), std::move(value));
    }));
    if (out.reused.size() > out.partitions) return make_error(Code::invalid, "malformed broker state record");
    return inner;
}

Status read_offset(std::string_view bytes, Change& out) {
    auto& [group, what] = out.offsets.emplace_back();
    auto& [partition, saved] = what;
    return each_field(bytes,
                      [&, &group = group, &partition = partition, &saved = saved](uint32_t field, ProtoReader& in) {
                          if (field == 1) group.tenant = in.bytes();
                          if (field == 2) group.group = in.bytes();
                          if (field == 3) partition.topic = in.uint32();
                          if (field == 4) partition.number = in.uint32();
                          if (field == 5) saved.offset = in.sint64();
                          if (field == 6) saved.leader_epoch = static_cast<int32_t>(in.sint64());
                          if (field == 7) saved.metadata = in.bytes();
                          if (field == 8) saved.time_ms = in.int64();
                      });
}

Status read_producer(std::string_view bytes, PartitionState& out) {
    int64_t id = 0;
    ProducerState producer;
    Status inner;
    TRY(each_field(bytes, [&](uint32_t field, ProtoReader& in) {
        if (field == 1) id = in.int64();
        if (field == 2) producer.epoch = static_cast<int16_t>(in.int64());
        if (field == 3) producer.time_ms = in.int64();
        if (field != 4) return;
        ProducerBatch& batch = producer.batches.emplace_back();
        inner = each_field(in.bytes(), [&](uint32_t part, ProtoReader& b) {
            if (part == 1) batch.first = static_cast<int32_t>(b.int64());
            if (part == 2) batch.last = static_cast<int32_t>(b.int64());
            if (part == 3) batch.offset = b.uint64();
        });
    }));
    out.producers[id] = std::move(producer);
    return inner;
}

Status read_partition(std::string_view bytes, PartitionKey& key, PartitionState& out) {
    Status inner;
    TRY(each_field(bytes, [&](uint32_t field, ProtoReader& in) {
        if (field == 1) key.topic = in.uint32();
        if (field == 2) key.number = in.uint32();
        if (field == 3) out.begin = in.uint64();
        if (field == 4) out.read_to = in.uint64();
        if (field == 5 && inner.ok()) inner = read_producer(in.bytes(), out);
        if ((field != 6 && field != 7) || !inner.ok()) return;
        AbortedRange range;
        inner = each_field(in.bytes(), [&](uint32_t part, ProtoReader& one) {
            if (part == 1) range.producer_id = one.int64();
            if (part == 2) range.first = one.uint64();
            if (part == 3) range.last = one.uint64();
        });
        if (field == 6)
            out.open[range.producer_id] = range.first;
        else
            out.aborted.push_back(range);
    }));
    return inner;
}

Status read_marker(std::string_view bytes, State& out) {
    PartitionKey key;
    uint64_t offset = 0;
    MarkerCopy marker;
    TRY(each_field(bytes, [&](uint32_t field, ProtoReader& in) {
        if (field == 1) key.topic = in.uint32();
        if (field == 2) key.number = in.uint32();
        if (field == 3) offset = in.uint64();
        if (field == 4) marker.producer_id = in.int64();
        if (field == 5) marker.epoch = static_cast<int16_t>(in.int64());
        if (field == 6) marker.committed = in.boolean();
    }));
    out.markers[key][offset] = marker;
    return {};
}

TransactionInfo::Stage stage_of(uint64_t number) {
    return static_cast<TransactionInfo::Stage>(std::min<uint64_t>(number, 3));
}

Status read_transaction(std::string_view bytes, TransactionKey& key, TransactionInfo& out) {
    Status inner;
    Change offsets;
    std::optional<int64_t> started_ms;
    TRY(each_field(bytes, [&](uint32_t field, ProtoReader& in) {
        if (field == 1) key.tenant = in.bytes();
        if (field == 2) key.id = in.bytes();
        if (field == 3) out.producer_id = in.int64();
        if (field == 4) out.epoch = static_cast<int16_t>(in.int64());
        if (field == 5) out.timeout_ms = in.int64();
        if (field == 6) out.changed_ms = in.int64();
        if (field == 7) out.stage = stage_of(in.uint64());
        if (field == 8) out.ended_by = stage_of(in.uint64());
        if (field == 10 && inner.ok()) inner = read_offset(in.bytes(), offsets);
        if (field == 12) out.ending_committed = in.boolean();
        if (field == 13) out.renews = in.boolean();
        if (field == 14) out.ended_id = in.int64();
        if (field == 15) out.ended_epoch = static_cast<int16_t>(in.int64());
        if (field == 16) started_ms = in.int64();
        if (field == 17) out.committed_epochs = in.uint64();
        if (field == 18) out.aborted_epochs = in.uint64();
        if ((field != 9 && field != 11 && field != 19) || !inner.ok()) return;
        PartitionKey partition;
        bool committed = false;
        inner = each_field(in.bytes(), [&](uint32_t part, ProtoReader& one) {
            if (part == 1) partition.topic = one.uint32();
            if (part == 2) partition.number = one.uint32();
            if (part == 3) committed = one.boolean();
        });
        if (field == 19)
            out.ended_partitions[partition] = committed;
        else
            (field == 9 ? out.partitions : out.ending).insert(partition);
    }));
    out.started_ms = started_ms.value_or(out.changed_ms);
    for (const auto& [group, what] : offsets.offsets)
        out.offsets[group][what.first] = what.second;
    return inner;
}

}  // namespace

std::string encode(const Change& change) {
    std::string out;
    ProtoWriter to(out);
    if (change.topic) put(to, *change.topic);
    if (change.topic_gone) to.varint(TOPIC_GONE, *change.topic_gone);
    for (const auto& [group, what] : change.offsets)
        put(to, OFFSET, group, what.first, what.second);
    if (change.group_gone)
        message(to, GROUP_GONE, [&](ProtoWriter& group) {
            group.bytes(1, change.group_gone->tenant);
            group.bytes(2, change.group_gone->group);
        });
    if (change.next_producer_id) to.int64(PRODUCER_ID, *change.next_producer_id);
    if (change.begin) put_begin(to, change.begin->first, change.begin->second);
    if (change.transaction) put(to, change.transaction->first, change.transaction->second);
    for (const auto& [key, markers] : change.markers)
        for (const auto& [offset, marker] : markers)
            put(to, key, offset, marker);
    if (change.transaction_gone)
        message(to, TRANSACTION_GONE, [&](ProtoWriter& gone) {
            gone.bytes(1, change.transaction_gone->tenant);
            gone.bytes(2, change.transaction_gone->id);
        });
    return out;
}

void append_partition(std::string& record, PartitionKey key, const PartitionState& partition) {
    ProtoWriter to(record);
    put(to, KNOWN_PARTITION, key, partition);
}

std::string encode(const State& state, uint64_t from) {
    std::string out;
    ProtoWriter to(out);
    to.varint(ALL, 1);  // these two come first
    to.varint(FROM, from);
    to.varint(TOPIC_ID, state.next_topic_id);
    to.int64(PRODUCER_ID, state.next_producer_id);
    for (const auto& [id, topic] : state.topics)
        put(to, topic);
    for (const auto& [group, saved] : state.offsets)
        for (const auto& [partition, offset] : saved)
            put(to, OFFSET, group, partition, offset);
    for (const auto& [key, partition] : state.partitions)
        if (partition.begin > 0 && state.topics.contains(key.topic)) put_begin(to, key, partition.begin);
    for (const auto& [key, transaction] : state.transactions)
        put(to, key, transaction);
    return out;
}

std::optional<uint64_t> whole_from(std::string_view record, uint64_t offset) {
    ProtoReader in(record);
    if (!in.next() || in.field() != ALL) return std::nullopt;
    (void)in.uint64();
    return in.next() && in.field() == FROM ? in.uint64() : offset;
}

bool changes_topics(std::string_view record) {
    ProtoReader in(record);
    while (in.next())
        if (in.field() == ALL || in.field() == TOPIC || in.field() == TOPIC_GONE || in.field() == PARTITION)
            return true;
    return false;
}

Status apply_record(std::string_view record, State& state) {
    if (whole_from(record, 0)) {
        State all;
        all.partitions = std::move(state.partitions);
        all.markers = std::move(state.markers);
        state = std::move(all);
    }
    Status inner;
    TRY(each_field(record, [&](uint32_t field, ProtoReader& in) {
        if (!inner.ok()) return;
        Change change;
        switch (field) {
            case TOPIC: inner = read_topic(in.bytes(), change.topic.emplace()); break;
            case TOPIC_GONE: change.topic_gone = in.uint32(); break;
            case OFFSET: inner = read_offset(in.bytes(), change); break;
            case GROUP_GONE:
                change.group_gone.emplace();
                inner = each_field(in.bytes(), [&](uint32_t part, ProtoReader& group) {
                    (part == 1 ? change.group_gone->tenant : change.group_gone->group) = group.bytes();
                });
                break;
            case PRODUCER_ID: change.next_producer_id = in.int64(); break;
            case TOPIC_ID: state.next_topic_id = in.uint32(); break;
            case PARTITION:
            case KNOWN_PARTITION: {
                PartitionKey key;
                PartitionState partition;
                inner = read_partition(in.bytes(), key, partition);
                change.begin = {key, partition.begin};
                PartitionState& known = state.partitions[key];
                partition.begin = std::max(partition.begin, known.begin);
                if (partition.read_to > 0) known = std::move(partition);
                break;
            }
            case TRANSACTION: {
                auto& [key, transaction] = change.transaction.emplace();
                inner = read_transaction(in.bytes(), key, transaction);
                break;
            }
            case TRANSACTION_GONE:
                change.transaction_gone.emplace();
                inner = each_field(in.bytes(), [&](uint32_t part, ProtoReader& gone) {
                    (part == 1 ? change.transaction_gone->tenant : change.transaction_gone->id) = gone.bytes();
                });
                break;
            case MARKER: inner = read_marker(in.bytes(), state); break;
            default: break;
        }
        if (inner.ok()) state.apply(change);
    }));
    return inner;
}

}  // namespace belfry::kafka
