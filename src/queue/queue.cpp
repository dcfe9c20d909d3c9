#include "queue/queue.h"

#include "base/hash.h"
#include "base/log.h"
#include "queue/impl.h"
#include "queue/stats.h"

namespace belfry::queue {

namespace {

// Partition 0 of a topic has the topic's name in the log, number n "name/n".
constexpr char PARTITION_MARK = '/';
constexpr std::string_view GROUPS_PARTITION = "/groups";  // no topic's
constexpr uint32_t NO_TOPIC = UINT32_MAX;
constexpr uint64_t DISK_CHECK_DIVISOR = 16;  // the disk is checked after this fraction of its free space was written

std::pair<std::string_view, uint32_t> topic_and_number(std::string_view partition) {
    const size_t mark = partition.rfind(PARTITION_MARK);
    if (mark == std::string_view::npos) return {partition, 0};
    uint32_t number = 0;
    std::from_chars(partition.data() + mark + 1, partition.data() + partition.size(), number);
    return {partition.substr(0, mark), number};
}

}  // namespace

// ---------------------------------------------------------------------------------------------------- tickets

void Ticket::Group::finish(std::optional<Error> outcome) {
    error = std::move(outcome);
    done.store(1, std::memory_order_release);
    done.notify_all();
}

bool Ticket::done() const {
    return !group_ || group_->done.load(std::memory_order_acquire) != 0;
}

Result<uint64_t> Ticket::wait() const {
    if (!group_) return make_error(Code::internal, "an empty ticket");
    while (!done())  // ThreadSanitizer cannot see the load in the library's `wait`
        group_->done.wait(0, std::memory_order_acquire);
    if (group_->error && place_ >= group_->offsets.size()) return *group_->error;
    return group_->offsets[place_];
}

// ---------------------------------------------------------------------------------------------------- open, close

Queue::Queue(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Result<std::unique_ptr<Queue>> Queue::open(std::unique_ptr<journal::Log> log, Clock& clock, QueueConfig config) {
    auto impl = std::make_unique<Impl>(std::move(log), clock, config);
    TRY(impl->load_topics());
    impl->follows = impl->shared != nullptr && !impl->shared->leads();
    impl->epoch = impl->log->term();
    impl->check_disk();
    impl->measure_log();
    impl->writer = std::thread([m = impl.get()] { m->run(); });
    return std::unique_ptr<Queue>(new Queue(std::move(impl)));
}

Queue::~Queue() {
    close();
}

void Queue::close() {
    Impl& m = *impl_;
    {
        const std::lock_guard lock(m.mutex);
        if (m.closing) return;
        m.closing = true;
        m.wake_consumers();
        m.grown.notify_all();
    }
    m.work.notify_all();
    m.writer.join();
    if (m.shared != nullptr) m.shared->on_news(nullptr);
    std::shared_ptr<journal::Log> last;  // its clean shutdown is not for under the lock
    {
        const std::lock_guard lock(m.mutex);
        last.swap(m.log);
    }
}

Status Queue::Impl::load_topics() {
    std::vector<std::string> own;
    if (config.own_topics) {
        own.assign(std::begin(BUILT_IN_TOPICS), std::end(BUILT_IN_TOPICS));
        own.insert(own.end(), std::begin(CLUSTER_TOPICS), std::end(CLUSTER_TOPICS));
        TRY(log->open_partitions(own));
    }
    // Before the ends are read: what others append from here on is told.
    if (shared != nullptr)
        shared->on_news([this] {
            {
                const std::lock_guard lock(mutex);
                has_news = true;
            }
            work.notify_one();
        });
    for (const std::string& name : own)
        topics[TRY(add_topic(name, 1))].own = true;
    const std::vector<journal::PartitionState> known = log->partitions();
    for (const journal::PartitionState& p : known)
        if (p.id != 0) TRY(add_known(p.name, p.id));
    for (const journal::PartitionState& p : known) {
        const auto at = places.find(p.id);
        if (at == places.end()) continue;
        partitions[at->second].begin = p.begin_offset;
        partitions[at->second].end = p.end_offset;
    }
    return groups_place == NO_PLACE ? Status() : load_groups();
}

/// A partition that the log has.
Status Queue::Impl::add_known(std::string_view partition, journal::PartitionId id) {
    if (partition == GROUPS_PARTITION) return add_groups();
    const auto [name, number] = topic_and_number(partition);
    {
        // The usual case does not ask the log, for which a lookup by name may cost as much as its whole table.
        const std::lock_guard lock(mutex);
        const auto known = topic_numbers.find(name);
        if (number == (known == topic_numbers.end() ? 0 : topics[known->second].places.size())) {
            add_partition({.topic = find_or_add_topic(name), .number = number, .id = id});
            return {};
        }
    }
    TRY(add_topic(name, number + 1));
    return {};
}

uint32_t Queue::Impl::find_or_add_topic(std::string_view name) {
    const auto [at, is_new] = topic_numbers.try_emplace(std::string(name), static_cast<uint32_t>(topics.size()));
    if (is_new) topics.push_back({.name = at->first});
    return at->second;
}

Status Queue::Impl::load_groups() {
    const PartitionState& partition = partitions[groups_place];
    for (uint64_t at = partition.begin; at < partition.end;) {
        const auto slice = TRY(log->read({.partition = partition.id, .offset = at}));
        for (const journal::LogBlock& block : slice.blocks) {
            const Status applied = groups.apply(block.body);
            if (!applied.ok())
                log_warn("queue", "skipping unreadable consumer group offsets; some groups may reread records",
                         {{"offset", block.offset}, {"error", applied.error().message}});
            else if (GroupPositions::holds_all(block.body))
                groups_begin = block.offset;
        }
        if (slice.next_offset <= at) break;
        at = slice.next_offset;
    }
    return {};
}

void Queue::Impl::add_partition(PartitionState partition) {
    const auto place = static_cast<uint32_t>(partitions.size());
    places.emplace(partition.id, place);
    if (partition.topic != NO_TOPIC) topics[partition.topic].places.push_back(place);
    partitions.push_back(std::move(partition));
}

Status Queue::Impl::add_groups() {
    if (groups_place != NO_PLACE) return {};
    const journal::PartitionId id = TRY(log->open_partition(std::string(GROUPS_PARTITION)));
    const std::lock_guard lock(mutex);
    add_partition({.topic = NO_TOPIC, .id = id});
    groups_place = static_cast<uint32_t>(partitions.size() - 1);
    return {};
}

Result<uint32_t> Queue::Impl::add_topic(std::string_view name, uint32_t partition_count) {
    const auto known = topic_numbers.find(name);
    const auto have = static_cast<uint32_t>(known == topic_numbers.end() ? 0 : topics[known->second].places.size());
    if (have >= partition_count) return known->second;
    std::vector<std::string> names;
    for (uint32_t number = have; number < partition_count; ++number)
        names.push_back(number == 0 ? std::string(name) : fmt::format("{}{}{}", name, PARTITION_MARK, number));
    const auto ids = TRY(log->open_partitions(names).context("topic {}", name));
    const std::lock_guard lock(mutex);
    const uint32_t topic = find_or_add_topic(name);
    for (const journal::PartitionId id : ids)
        add_partition({.topic = topic, .number = static_cast<uint32_t>(topics[topic].places.size()), .id = id});
    return topic;
}

Result<uint32_t> Queue::open_topic(std::string_view name, uint32_t partitions) {
    Impl& m = *impl_;
    if (name.empty() || name.find(PARTITION_MARK) != std::string_view::npos || partitions == 0)
        return make_error(
            Code::invalid,
            "invalid topic \"{}\" with {} partitions: it needs a name without {} and at least 1 partition", name,
            partitions, PARTITION_MARK);
    {
        const std::lock_guard lock(m.mutex);
        if (const auto known = m.topic_numbers.find(name); known != m.topic_numbers.end()) {
            const TopicState& topic = m.topics[known->second];
            if (topic.places.size() >= partitions) return known->second;
            if (topic.own) return make_error(Code::invalid, "topic {} has one partition", name);
        }
    }
    Result<uint32_t> out = make_error(Code::unavailable, "the queue is closing");
    m.on_writer([&] { out = m.add_topic(name, partitions); });
    return out;
}

const PartitionState* Queue::Impl::find(uint32_t topic, uint32_t partition) const {
    if (topic >= topics.size() || partition >= topics[topic].places.size()) return nullptr;
    return &partitions[topics[topic].places[partition]];
}

/// The partition's next offset becomes at least `offset`.
Status Queue::Impl::skip_to(uint32_t place, uint64_t offset) {
    PartitionState& partition = partitions[place];
    while (partition.end < offset) {
        const auto count = static_cast<uint32_t>(std::min<uint64_t>(offset - partition.end, UINT32_MAX));
        const journal::LogEntry filler{.partition = partition.id,
                                       .record_count = count,
                                       .flags = journal::LogEntry::FILLER,
                                       .time_ms = clock.now_ms(),
                                       .body = {}};
        const auto positions = TRY(log->append(std::span(&filler, 1)));
        TRY(log->commit(positions[0].index));
        const std::lock_guard lock(mutex);
        partition.end += count;
    }
    return {};
}

// ---------------------------------------------------------------------------------------------------- groups

Result<Ticket> Queue::save_position(const GroupPosition& position, Durability durability) {
    Impl& m = *impl_;
    Status added;
    bool missing = false;
    {
        const std::lock_guard lock(m.mutex);
        missing = m.groups_place == Impl::NO_PLACE;
    }
    if (missing) m.on_writer([&] { added = m.add_groups(); });
    TRY(Status(added));
    Ticket ticket;
    {
        const std::lock_guard lock(m.mutex);
        if (m.find(position.topic, position.partition) == nullptr)
            return make_error(Code::not_found, "topic {} has no partition {}", position.topic, position.partition);
        const GroupPositions::Place place{position.group, m.topics[position.topic].name, position.partition};
        if (m.groups.all().size() >= GroupPositions::COUNT_MAX && !m.groups.find(place))
            return make_error(Code::exhausted, "limit of {} consumer group offsets reached", GroupPositions::COUNT_MAX);
        ticket = TRY(m.take_position(place, position.offset, durability));
    }
    m.work.notify_one();
    return ticket;
}

Result<Ticket> Queue::Impl::take_position(const GroupPositions::Place& place,
                                          std::optional<uint64_t> offset,
                                          Durability durability) {
    PendingRecord taken{.time_ms = clock.now_ms(), .arrived_ms = clock.monotonic_ms(), .place = groups_place};
    taken.record.payload = GroupPositions::encode(place, offset);
    taken.record.durability = durability;
    TRY(check_global(taken.record.payload.size()));
    return take(std::move(taken));
}

std::vector<GroupPosition> Queue::positions_of(std::string_view group) const {
    const Impl& m = *impl_;
    const std::lock_guard lock(m.mutex);
    std::vector<GroupPosition> out;
    for (uint32_t topic = 0; topic < m.topics.size(); ++topic) {
        for (uint32_t number = 0; number < m.topics[topic].places.size(); ++number) {
            const auto offset = m.groups.find({std::string(group), m.topics[topic].name, number});
            if (offset) out.push_back({std::string(group), topic, number, *offset});
        }
    }
    return out;
}

Status Queue::forget_group(std::string_view group) {
    Impl& m = *impl_;
    std::vector<Ticket> tickets;
    {
        const std::lock_guard lock(m.mutex);
        for (auto at = m.groups.all().lower_bound({std::string(group), "", 0});
             at != m.groups.all().end() && at->first.group == group; ++at)
            tickets.push_back(TRY(m.take_position(at->first, std::nullopt)));
    }
    m.work.notify_one();
    for (const Ticket& ticket : tickets)
        TRY(ticket.wait());
    return {};
}

Status Queue::Impl::renew_groups() {
    std::string all;
    {
        const std::lock_guard lock(mutex);
        all = groups.encode();
    }
    PartitionState& partition = partitions[groups_place];
    const journal::LogEntry entry{.partition = partition.id, .time_ms = clock.now_ms(), .body = all};
    const journal::LogPosition position = TRY(log->append(std::span(&entry, 1)))[0];
    TRY(log->commit(position.index));
    const std::lock_guard lock(mutex);
    groups_begin = position.offset;
    partition.end = position.offset + 1;
    return {};
}

// ---------------------------------------------------------------------------------------------------- append

Status Queue::Impl::check_lag(const PartitionState& partition) const {
    for (const auto& c : partition.consumers) {
        if (c->options.policy != ConsumerPolicy::must) continue;
        const uint64_t lag = partition.live_bytes - c->applied_live_bytes;
        if (lag <= config.lag_bytes_max / 8) continue;
        if (lag > config.lag_bytes_max) {
            refused_lag.add();
            return make_error(Code::try_again, "{} is {} bytes behind (queue.lag_bytes_max {}): retry later",
                              c->options.name, lag, config.lag_bytes_max);
        }
        const int64_t age_ms = lag_ms(*c, partition);
        if (age_ms > config.lag_ms_max) {
            refused_lag.add();
            return make_error(Code::try_again, "{} is {} ms behind (queue.lag_max {}): retry later", c->options.name,
                              age_ms, config.lag_ms_max);
        }
    }
    return {};
}

std::string Queue::Impl::write_error() const {
    // The error expires, because a load balancer sends an unwritable node no write that could clear it.
    constexpr int64_t COMMIT_ERROR_MS = 30'000;
    if (failed) return "the log has failed; restart to recover";
    if (!commit_error.empty() && clock.monotonic_ms() - commit_error_ms < COMMIT_ERROR_MS) return commit_error;
    return log_used_bytes > config.log_bytes_max ? "it is larger than queue.log_bytes_max" : "";
}

Status Queue::Impl::check_global(uint64_t more_bytes, Admission admission) const {
    if (closing) return make_error(Code::unavailable, "the queue is closing");
    if (failed) return make_error(Code::unavailable, "the WAL has failed; restart to recover");
    if (follows)
        return make_error(Code::unavailable, "this node is not the leader: retry, or send writes to the leader");
    if (disk_guard == DiskGuard::full && !fits_reserve(more_bytes, admission)) {
        refused_disk.add();
        return make_error(Code::try_again, "{} ({} bytes free): free space or shorten retention", DISK_FULL_ERROR,
                          disk.free_bytes);
    }
    if (log_used_bytes > config.log_bytes_max) {
        refused_log_size.add();
        return make_error(Code::try_again,
                          "the WAL holds {} bytes that stores have not flushed yet (queue.log_bytes_max {})",
                          log_used_bytes, config.log_bytes_max);
    }
    if (admission == Admission::producer && producer_limit == ProducerLimit::size) {
        refused_topic_size.add();
        return make_error(Code::try_again,
                          "topics use {} bytes, above their limit of {}: shorten retention, delete records, or raise "
                          "kafka.bytes_max (kafka.retention_bytes if that is set)",
                          log_used_bytes, config.topic_bytes_max);
    }
    if (admission == Admission::producer && producer_limit == ProducerLimit::disk_share) {
        refused_disk.add();
        return make_error(Code::try_again,
                          "the disk is almost full ({} bytes free) and topics use {} bytes: free space, shorten "
                          "retention or delete records",
                          disk.free_bytes, log_used_bytes);
    }
    if (pending_bytes + more_bytes > config.pending_bytes_max) {
        refused_pending.add();
        return make_error(Code::try_again,
                          "{} bytes are waiting to be written to disk (queue.pending_bytes_max {}): retry later",
                          pending_bytes, config.pending_bytes_max);
    }
    return {};
}

Result<uint32_t> Queue::Impl::route(const Append& record) {
    if (record.topic >= topics.size()) return make_error(Code::not_found, "topic {} does not exist", record.topic);
    TopicState& topic = topics[record.topic];
    const auto count = static_cast<uint32_t>(topic.places.size());
    uint32_t number = record.partition;
    if (number == Append::ANY_PARTITION)
        number = record.key.empty() ? topic.next++ % count : static_cast<uint32_t>(hash64(record.key) % count);
    if (number >= count) return make_error(Code::not_found, "topic {} has no partition {}", topic.name, number);
    return topic.places[number];
}

Ticket Queue::Impl::take(PendingRecord record) {
    const uint64_t bytes = record.record.payload.size();
    if (pending.empty() || pending.back()->bytes + bytes > config.commit_bytes_max || pending.back()->epoch != epoch) {
        pending.push_back(std::make_shared<Ticket::Group>());
        pending.back()->epoch = epoch;
    }
    auto& group = pending.back();
    Ticket ticket(group, group->records.size());
    group->bytes += bytes;
    group->records.push_back(std::move(record));
    pending_bytes += bytes;
    ++pending_records;
    reserve.left_bytes -= std::min(reserve.left_bytes, bytes);
    return ticket;
}

Result<Ticket> Queue::append(Append record) {
    Impl& m = *impl_;
    const uint64_t bytes = record.payload.size();
    if (bytes > m.record_bytes_max)
        return make_error(Code::too_large, "record of {} bytes, limit {}", bytes, m.record_bytes_max);
    const int64_t time_ms = record.time_ms != 0 ? record.time_ms : m.clock.now_ms();
    PendingRecord taken{std::move(record), time_ms, m.clock.monotonic_ms()};
    Ticket ticket;
    {
        const std::lock_guard lock(m.mutex);
        taken.place = TRY(m.route(taken.record));
        auto allowed = m.check_global(bytes, taken.record.admission);
        if (allowed.ok()) allowed = m.check_lag(m.partitions[taken.place]);
        if (allowed.ok() && taken.record.admission == Admission::producer &&
            m.over_share.contains(m.partitions[taken.place].id)) {
            refused_tenant_size.add();
            allowed = make_error(Code::try_again,
                                 "this tenant's topics exceed their share of kafka.bytes_max: shorten retention or "
                                 "delete records");
        }
        if (!allowed.ok()) {
            ++m.refused;
            return std::move(allowed).error();
        }
        if (taken.record.expected_epoch != 0 && taken.record.expected_epoch != m.epoch)
            return make_error(Code::unavailable, "an earlier write was not committed: retry");
        ticket = m.take(std::move(taken));
    }
    m.work.notify_one();
    return ticket;
}

Status Queue::accepting() const {
    const Impl& m = *impl_;
    const std::lock_guard lock(m.mutex);
    TRY(m.check_global(0));
    for (const PartitionState& partition : m.partitions)
        TRY(m.check_lag(partition));
    return {};
}

uint64_t Queue::epoch() const {
    const std::lock_guard lock(impl_->mutex);
    return impl_->epoch;
}

uint32_t Queue::partition_count(uint32_t topic) const {
    const std::lock_guard lock(impl_->mutex);
    return topic < impl_->topics.size() ? static_cast<uint32_t>(impl_->topics[topic].places.size()) : 0;
}

std::vector<std::string> Queue::topic_names() const {
    std::vector<std::string> out;
    const std::lock_guard lock(impl_->mutex);
    out.reserve(impl_->topics.size());
    for (const TopicState& topic : impl_->topics)
        out.push_back(topic.name);
    return out;
}

std::vector<journal::PartitionId> Queue::partition_ids(uint32_t topic) const {
    std::vector<journal::PartitionId> out;
    const std::lock_guard lock(impl_->mutex);
    if (topic >= impl_->topics.size()) return out;
    for (const uint32_t place : impl_->topics[topic].places)
        out.push_back(impl_->partitions[place].id);
    return out;
}

std::optional<PartitionAddress> Queue::find_partition(journal::PartitionId id) const {
    const std::lock_guard lock(impl_->mutex);
    const auto at = impl_->places.find(id);
    if (at == impl_->places.end() || at->second == impl_->groups_place) return std::nullopt;
    const PartitionState& partition = impl_->partitions[at->second];
    return PartitionAddress{.topic = partition.topic, .partition = partition.number};
}

uint64_t Queue::end_offset(uint32_t topic, uint32_t partition) const {
    const std::lock_guard lock(impl_->mutex);
    const PartitionState* found = impl_->find(topic, partition);
    return found == nullptr ? 0 : found->end;
}

uint64_t Queue::begin_offset(uint32_t topic, uint32_t partition) const {
    const std::lock_guard lock(impl_->mutex);
    const PartitionState* found = impl_->find(topic, partition);
    return found == nullptr ? 0 : found->begin;
}

// ---------------------------------------------------------------------------------------------------- the writer thread

void Queue::Impl::on_writer(std::function<void()> command) {
    std::atomic<uint32_t> done{0};
    {
        const std::lock_guard lock(mutex);
        if (closing) return;
        commands.push_back([&] {
            command();
            done.store(1);
            done.notify_all();
        });
    }
    work.notify_all();
    while (done == 0)
        done.wait(0);
}

// With `journal.sync = interval` what was written last must not wait for the next writer.
int64_t Queue::Impl::idle_ms(bool was_idle) const {
    constexpr int64_t BACKOFF = 5;
    const bool backs_off =
        was_idle && shared == nullptr && disk_guard == DiskGuard::ok && producer_limit == ProducerLimit::none;
    const int64_t due_ms = std::min(log->next_tick_ms().value_or(INT64_MAX), lazy_deadline_ms);
    return std::clamp<int64_t>(due_ms - clock.monotonic_ms(), 0, config.housekeeping_ms * (backs_off ? BACKOFF : 1));
}

void Queue::Impl::run() {
    int64_t next_housekeeping_ms = clock.monotonic_ms();
    bool was_idle = false;
    while (true) {
        std::shared_ptr<Ticket::Group> group;
        std::vector<std::function<void()>> now;
        bool tidy = false;
        bool news = false;
        {
            std::unique_lock lock(mutex);
            was_idle = !work.wait_for(lock, std::chrono::milliseconds(idle_ms(was_idle)), [&] {
                return closing || tidy_wanted || has_news || !pending.empty() || !commands.empty();
            });
            if (!pending.empty()) {
                gather_records(lock);
                group = std::move(pending.front());
                pending.pop_front();
                if (!group->records.empty()) committing_since_ms = group->records.front().arrived_ms;
            }
            now.swap(commands);
            tidy = std::exchange(tidy_wanted, false);
            news = std::exchange(has_news, false);
            if (closing && !group && now.empty()) break;
        }
        if (news) take_news();
        if (group) commit_group(*group);
        for (const auto& command : now)
            command();
        const int64_t now_ms = clock.monotonic_ms();
        if (now_ms >= lazy_deadline_ms) (void)sync_lazy_blocks().ok();  // sets `failed`
        const auto tick_at_ms = log->next_tick_ms();
        // A burst can fill the disk between two periodic checks.
        const bool is_disk_stale = unchecked_bytes > disk.free_bytes / DISK_CHECK_DIVISOR;
        if (tidy || is_disk_stale || now_ms >= next_housekeeping_ms) {
            housekeep();
            next_housekeeping_ms = now_ms + config.housekeeping_ms;
        } else if (tick_at_ms && now_ms >= *tick_at_ms && !log->tick().ok()) {
            const std::lock_guard lock(mutex);
            failed = failed || log->failed();
        }
    }
    (void)sync_lazy_blocks().ok();
}

void Queue::Impl::gather_records(std::unique_lock<std::mutex>& lock) {
    const size_t wanted = gather.wanted();
    const auto enough = [&] {
        return closing || pending_records >= wanted || pending.front()->bytes > config.commit_bytes_max / 2;
    };
    if (enough()) return;
    work.wait_for(lock, std::chrono::nanoseconds(gather.wait_ns()), enough);
    gather.gathered(pending_records);
}

void Queue::Impl::wake_consumers() {
    for (PartitionState& partition : partitions)
        for (const auto& consumer : partition.consumers)
            consumer->arrived.notify_all();
}

void Queue::Impl::commit_group(Ticket::Group& group) {
    std::vector<journal::LogEntry> entries;
    entries.reserve(group.records.size());
    for (const PendingRecord& p : group.records)
        entries.push_back(
            {.partition = partitions[p.place].id,  // they only grow, and on this thread
             .record_count = p.record.record_count,
             .term = shared == nullptr ? 0 : static_cast<uint32_t>(group.epoch),
             .time_ms = p.time_ms,
             .body = p.record.payload,
             .may_use_reserve = p.record.admission != Admission::normal && p.record.admission != Admission::producer});
    const int64_t start_ns = clock.monotonic_ns();
    auto appended = log->append(entries);
    Status committed;
    if (appended.ok())
        committed = commit_blocks(group, appended->back().index);
    else
        committed = appended.error();
    if (!committed.ok()) {
        for (size_t i = 0; shared != nullptr && appended.ok() && i < appended->size(); ++i)
            if ((*appended)[i].index < shared->kept_below()) group.offsets.push_back((*appended)[i].offset);
        check_disk();
        fail_pending(group, committed.error());
        return;
    }
    const int64_t took_ns = clock.monotonic_ns() - start_ns;
    commit_timing.observe_ns(took_ns);
    commits.add();
    append_records.add(group.records.size());
    append_bytes.add(group.bytes);
    unchecked_bytes += group.bytes;
    if (!reserve.is_in_use && log->reserve().is_in_use) check_disk();  // before other writes consume it

    std::vector<std::pair<uint32_t, std::shared_ptr<Record>>> records;  // with their places
    records.reserve(group.records.size());
    group.offsets.reserve(group.records.size());
    for (size_t i = 0; i < group.records.size(); ++i) {
        PendingRecord& p = group.records[i];
        auto record = std::make_shared<Record>();
        record->topic = p.record.topic;
        record->partition = partitions[p.place].number;
        record->record_count = p.record.record_count;
        record->offset = (*appended)[i].offset;
        record->time_ms = p.time_ms;
        record->arrived_ms = p.arrived_ms;
        record->payload_storage = std::move(p.record.payload);
        record->payload = record->payload_storage;
        record->decoded = std::move(p.record.decoded);
        record->decoded_bytes = p.record.decoded_bytes;
        group.offsets.push_back(record->offset);
        records.emplace_back(p.place, std::move(record));
    }
    group.records.clear();
    {
        const std::lock_guard lock(mutex);
        for (auto& [place, record] : records) {
            PartitionState& partition = partitions[place];
            partition.end = record->next_offset();
            if (place == groups_place) {
                groups.apply(record->payload).value();  // encoded here
                continue;
            }
            partition.live_bytes += record->payload.size();
            for (const auto& consumer : partition.consumers)
                consumer->arrived.notify_one();
            partition.announce_commit();
            ring.push(place, std::move(record));
        }
        appended_records += records.size();
        appended_bytes += group.bytes;
        commit_error.clear();
        committing_since_ms.reset();
        pending_bytes -= group.bytes;
        pending_records -= records.size();
        gather.committed(records.size(), pending_records, took_ns);
        sync_times_ns[sync_count++ % SYNC_TIMES] = took_ns;
        grown.notify_all();
        pending_bytes_now.set(static_cast<double>(pending_bytes));
        ring_bytes_now.set(static_cast<double>(ring.bytes()));
    }
    group.finish(std::nullopt);
}

/// A failed write takes with it all that was accepted behind it: later records may build on lost ones.
void Queue::Impl::fail_pending(Ticket::Group& group, const Error& error) {
    commit_failures.add();
    log_error("queue", "commit failed, records rejected", {{"error", error.message}});
    std::deque<std::shared_ptr<Ticket::Group>> lost;
    {
        const std::lock_guard lock(mutex);
        lost.swap(pending);
        committing_since_ms.reset();
        pending_bytes = 0;
        pending_records = 0;
        epoch = log->term();
        failed = failed || log->failed();
        // A lost leadership or quorum is no fault of this log, and the cluster reports it.
        if (shared == nullptr || error.code != Code::unavailable) {
            commit_error = error.message;
            commit_error_ms = clock.monotonic_ms();
        }
        pending_bytes_now.set(0);
    }
    group.finish(error);
    for (const auto& g : lost)
        g->finish(error);
}

// ---------------------------------------------------------------------------------------------------- start of retention

void Queue::start_retention() {
    const std::lock_guard lock(impl_->mutex);
    impl_->retention_on = true;
}

void Queue::housekeep_now() {
    impl_->on_writer([&] { impl_->housekeep(); });
}

}  // namespace belfry::queue
