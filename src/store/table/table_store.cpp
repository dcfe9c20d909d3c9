#include "store/table/table_store.h"

#include "base/time_units.h"
#include "store/table/hot_batch.h"
#include "store/table/stats.h"

#include <algorithm>
#include <deque>

namespace belfry::store {
namespace {

// Sealing this much takes about half a millisecond, during which other threads wait.
constexpr uint64_t HOT_BATCH_BYTES_MAX = 512ULL << 10;
// In a small budget, hot batches are smaller, so that they leave space for compressed rows.
constexpr uint64_t HOT_BATCHES_PER_BUDGET = 64;
// Retention and persistence work on sealed batches, so a slow table is sealed after this time.
constexpr int64_t HOT_BATCH_AGE_MS_MAX = 60'000;

}  // namespace

struct TableStore::Table {
    std::unique_ptr<HotBatch> hot;  // null while the table is idle
    std::deque<NumberedBatch> sealed;
    uint64_t hot_bytes = 0;
    uint64_t sealed_bytes = 0;
    uint64_t next_row = 0;
    uint64_t evicted_rows = 0;
    uint64_t expired_rows = 0;
    int64_t last_evicted_ns = INT64_MIN;
    int64_t last_loss_ns = INT64_MIN;
    std::optional<int64_t> restored_since_ns;
    std::optional<int64_t> deleted_until_ns;  // exclusive

    [[nodiscard]] uint64_t bytes() const { return hot_bytes + sealed_bytes; }
    [[nodiscard]] size_t hot_rows() const { return hot ? hot->extent().rows : 0; }
};

TableStore::TableStore(const TableStoreOptions& options)
    : options_(options), hot_bytes_max_(std::min(HOT_BATCH_BYTES_MAX, options.bytes_max / HOT_BATCHES_PER_BUDGET)) {}

TableStore::~TableStore() = default;

const TableStore::Table* TableStore::find(table::TableId id) const {
    const auto index = static_cast<size_t>(id);
    return index < tables_.size() ? tables_[index].get() : nullptr;
}

TableStore::Table& TableStore::open(table::TableId id) {
    const auto index = static_cast<size_t>(id);
    if (index >= tables_.size()) tables_.resize(index + 1);
    if (!tables_[index]) tables_[index] = std::make_unique<Table>();
    return *tables_[index];
}

void TableStore::append(table::TableId id, std::span<const table::Cell> row) {
    const std::lock_guard lock(mutex_);
    Table& target = open(id);
    if (!target.hot) target.hot = std::make_unique<HotBatch>(table::schema_of(id).relation);
    target.hot->append(row);
    ++target.next_row;
    if (target.hot_rows() == SealedBatch::ROWS_MAX || target.hot->used_bytes() >= hot_bytes_max_) seal(target);
    account_hot_batch(target);
    enforce_budget();
}

void TableStore::note_loss(table::TableId id, int64_t time_ns) {
    const std::lock_guard lock(mutex_);
    open(id).last_loss_ns = time_ns;
}

void TableStore::seal(Table& target) {
    const size_t rows = target.hot_rows();
    if (rows != 0)
        add_sealed(target, {target.next_row - rows, std::make_shared<const SealedBatch>(target.hot->seal())});
}

void TableStore::close_hot_batch(Table& target) {
    seal(target);
    target.hot.reset();
    account_hot_batch(target);
}

void TableStore::add_sealed(Table& target, NumberedBatch sealed) {
    target.sealed.push_back(std::move(sealed));
    const size_t bytes = target.sealed.back().batch->memory_bytes();
    target.sealed_bytes += bytes;
    bytes_ += bytes;
}

void TableStore::release(Table& target, const SealedBatch& batch) {
    target.sealed_bytes -= batch.memory_bytes();
    bytes_ -= batch.memory_bytes();
    const int64_t until_ns = std::min(batch.extent.max_ns, INT64_MAX - 1) + 1;
    target.deleted_until_ns = std::max(target.deleted_until_ns.value_or(INT64_MIN), until_ns);
}

void TableStore::account_hot_batch(Table& target) {
    bytes_ -= target.hot_bytes;
    target.hot_bytes = target.hot ? target.hot->memory_bytes() : 0;
    bytes_ += target.hot_bytes;
}

void TableStore::enforce_budget() {
    const auto smaller = [](const auto& a, const auto& b) { return (a ? a->bytes() : 0) < (b ? b->bytes() : 0); };
    while (bytes_ > options_.bytes_max) {
        Table& largest = **std::max_element(tables_.begin(), tables_.end(), smaller);
        if (largest.hot_bytes > largest.sealed_bytes) {
            close_hot_batch(largest);  // compression may free enough
            continue;
        }
        const SealedBatch& oldest = *largest.sealed.front().batch;
        largest.evicted_rows += oldest.extent.rows;
        largest.last_evicted_ns = std::max(largest.last_evicted_ns, oldest.extent.max_ns);
        table_stats::evicted_rows.add(oldest.extent.rows);
        release(largest, oldest);
        largest.sealed.pop_front();
    }
}

void TableStore::maintain(int64_t now_ns) {
    const int64_t expired_before_ns = now_ns - ns_of_ms(options_.retention_ms);
    if (lost_before_ns_ < expired_before_ns) lost_before_ns_ = INT64_MIN;
    const int64_t hot_age_ns = ns_of_ms(std::min(HOT_BATCH_AGE_MS_MAX, options_.retention_ms));
    const std::lock_guard lock(mutex_);
    if (restarted_ns_ < expired_before_ns) restarted_ns_ = INT64_MIN;
    for (const std::unique_ptr<Table>& target : tables_) {
        if (!target) continue;
        if (target->last_loss_ns < expired_before_ns) target->last_loss_ns = INT64_MIN;
        if (target->last_evicted_ns < expired_before_ns) target->last_evicted_ns = INT64_MIN;
        if (target->hot) {
            // The second test holds for an empty batch, and after the clock was set back.
            const int64_t min_ns = target->hot->extent().min_ns;
            if (min_ns < now_ns - hot_age_ns || min_ns > now_ns + hot_age_ns) close_hot_batch(*target);
        }
        const auto expired = [&](const NumberedBatch& sealed) {
            return sealed.batch->extent.max_ns < expired_before_ns;
        };
        for (const NumberedBatch& sealed : target->sealed) {
            if (!expired(sealed)) continue;
            target->expired_rows += sealed.batch->extent.rows;
            table_stats::expired_rows.add(sealed.batch->extent.rows);
            release(*target, *sealed.batch);
        }
        std::erase_if(target->sealed, expired);
    }
    enforce_budget();
}

TableScan TableStore::scan(table::TableId id, TableQuery query) const {
    const table::Relation& relation = table::schema_of(id).relation;
    for (const size_t index : query.columns)
        INVARIANT(index < relation.size(), "a query names columns of its table");
    const std::lock_guard lock(mutex_);
    const Table* source = find(id);
    TableScan out(relation, std::move(query), source != nullptr ? source->next_row : 0);
    if (source == nullptr) return out;
    for (const NumberedBatch& sealed : source->sealed)
        out.add(sealed);
    if (source->hot) out.add(*source->hot);
    return out;
}

TableStatistics TableStore::statistics(table::TableId id) const {
    const std::lock_guard lock(mutex_);
    const Table* source = find(id);
    if (source == nullptr) return {.complete_since_ns = captured_since_ns_, .restarted_ns = restarted_ns_};
    TableStatistics out{
        .rows = source->next_row - source->evicted_rows - source->expired_rows,
        .bytes = source->bytes(),
        .batches = source->sealed.size(),
        .first_row = source->sealed.empty() ? source->next_row - source->hot_rows() : source->sealed.front().first_row,
        .added_rows = source->next_row,
        .evicted_rows = source->evicted_rows,
        .expired_rows = source->expired_rows,
        .complete_since_ns = std::max(source->restored_since_ns ? source->restored_since_ns : captured_since_ns_,
                                      source->deleted_until_ns),
        .last_evicted_ns = source->last_evicted_ns,
        .last_loss_ns = source->last_loss_ns,
        .restarted_ns = restarted_ns_};
    int64_t oldest_ns = source->hot ? source->hot->extent().min_ns : INT64_MAX;
    for (const NumberedBatch& sealed : source->sealed)
        oldest_ns = std::min(oldest_ns, sealed.batch->extent.min_ns);
    if (out.rows != 0) out.oldest_ns = oldest_ns;
    return out;
}

uint64_t TableStore::memory_bytes() const {
    const std::lock_guard lock(mutex_);
    return bytes_;
}

void TableStore::seal_all() {
    const std::lock_guard lock(mutex_);
    for (const std::unique_ptr<Table>& target : tables_)
        if (target) close_hot_batch(*target);
    enforce_budget();
}

std::vector<NumberedBatch> TableStore::sealed_batches(table::TableId id, uint64_t from_row) const {
    const std::lock_guard lock(mutex_);
    const Table* source = find(id);
    if (source == nullptr) return {};
    const auto earlier = [&](const NumberedBatch& sealed) { return sealed.first_row < from_row; };
    return {std::partition_point(source->sealed.begin(), source->sealed.end(), earlier), source->sealed.end()};
}

void TableStore::restore_eviction(table::TableId id, int64_t last_evicted_ns) {
    const std::lock_guard lock(mutex_);
    open(id).last_evicted_ns = last_evicted_ns;
}

uint64_t TableStore::restore(table::TableId id, std::shared_ptr<const SealedBatch> batch) {
    const std::lock_guard lock(mutex_);
    Table& target = open(id);
    close_hot_batch(target);
    for (std::optional<int64_t>* since_ns : {&target.restored_since_ns, &captured_since_ns_})
        *since_ns = std::min(since_ns->value_or(INT64_MAX), batch->extent.min_ns);
    restarted_ns_ = options_.started_ns.value_or(INT64_MIN);
    const uint64_t first_row = target.next_row;
    target.next_row += batch->extent.rows;
    add_sealed(target, {first_row, std::move(batch)});
    enforce_budget();
    return target.next_row;
}

}  // namespace belfry::store
