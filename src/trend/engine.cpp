#include "trend/engine.h"

#include "trend/late_spans.h"
#include "trend/service_info.h"
#include "trend/stats.h"

#include <atomic>
#include <mutex>
#include <thread>

namespace belfry::trend {
namespace {

constexpr int64_t JUMP_MS = 60'000;          // a clock that was set back by less stands still meanwhile
constexpr int64_t FORGET_MS = 600'000;       // without a span; counters that come back begin at 0
constexpr uint64_t LATE_SLOTS_DUE = 10'000;  // so many are written without waiting for the next sample
constexpr uint64_t INFO_ROWS_FACTOR = 5;     // such a row has only one series, with one sample per minute
constexpr uint64_t TENANTS_PER_WRITER = 32;
constexpr uint64_t RESERVED_MS_MAX = 172'800'000;  // two days: as long as the metric store counts a series as active

/// Keeps sequence numbers from repeating when the checkpoint is lost. It takes the time of a sample, not that of the clock: a
/// replay must write its pulses at the same milliseconds, or late spans would be counted twice.
uint64_t sequence_floor(int64_t sample_ms) {
    return static_cast<uint64_t>(sample_ms / LATE_SLOT_MS);
}

/// An idle row is reset, which stops its samples, but stays in the budget. Otherwise, a service with IDs in its span names would
/// get a full set of new series every ten minutes and exhaust `metric.max_series` for all tenants. The key's hash spreads the
/// releases over time, so that a service at its limit gradually gets rows for new names.
void expire_rows(RowTable& table, int64_t idle_before_ms) {
    constexpr int64_t RELEASED = INT64_MIN;
    for (auto& [key, row] : table.rows()) {
        if (row.changed_ms >= idle_before_ms || !row.late.empty()) continue;
        if (row.changed_ms < idle_before_ms - static_cast<int64_t>(row.id % RESERVED_MS_MAX)) {
            row.changed_ms = RELEASED;
        } else if (row.cells[0] != 0) {
            Row idle;
            idle.cells.resize(row.cells.size());
            idle.id = row.id;
            idle.changed_ms = row.changed_ms;
            row = std::move(idle);
        }
    }
    table.forget_before(RELEASED + 1);
}

}  // namespace

TrendEngine::TrendEngine(TrendConfig config, ingest::MetricSink sink)
    : config_(config),
      span_rows_{.max = config.rows_max, .service_max = config.service_rows_max},
      edge_rows_(span_rows_),
      info_rows_{.max = INFO_ROWS_FACTOR * config.rows_max, .service_max = INFO_ROWS_FACTOR * config.service_rows_max},
      waiting_{.max = config.waiting_spans_max},
      sink_(std::move(sink)),
      writer_(sink_, config.interval_ms) {}

TrendEngine::Tenant::Tenant(TrendEngine& engine)
    : spans(engine.span_rows_),
      graph(engine.edge_rows_, engine.waiting_, &spans.table()),
      requests(request_family()),
      info(info_family(), engine.info_rows_),
      tables{&spans.table(),       &graph.table(), &graph.corrections(), requests.tables()[0], requests.tables()[1],
             requests.tables()[2], &info} {}

TrendEngine::Tenant& TrendEngine::tenant(std::string_view name) {
    const auto at = tenants_.find(name);
    return at != tenants_.end() ? at->second : tenants_.try_emplace(std::string(name), *this).first->second;
}

void TrendEngine::apply(std::string_view tenant,
                        const model::SpanBatch& batch,
                        int64_t time_ms,
                        std::span<const uint32_t> span_bytes) {
    advance(time_ms);
    Tenant& to = this->tenant(tenant);
    trend_repeated_spans.add(dedup_.mark(tenant, batch, time_ms_, skipped_));
    const ResolvedSpans resolved = to.spans.count(batch, span_bytes, skipped_, time_ms_);
    to.graph.add(batch, resolved, time_ms_, true, skipped_);
    report_senders(to.info, resolved.senders, time_ms_, config_.interval_ms);
    if (span_rows_.late + edge_rows_.late < LATE_SLOTS_DUE || late_write_failed_) return;
    late_sequence_ = std::max(late_sequence_, sequence_floor(written_ms_));
    write_late(time_ms_);
}

void TrendEngine::read_again(std::string_view tenant, const model::SpanBatch& batch, int64_t time_ms) {
    settle(begin_of(time_ms), false);
    (void)replay_dedup_.mark(tenant, batch, time_ms, skipped_);
    Tenant& to = this->tenant(tenant);
    to.graph.add(batch, to.spans.resolve(batch), time_ms, false, skipped_);
}

void TrendEngine::caught_up() {
    settle(written_ms_, false);
    replay_dedup_ = {};
}

void TrendEngine::clear() {
    tenants_.clear();
    dedup_ = {};
    time_ms_ = written_ms_ = 0;
    late_sequence_ = 0;
}

void TrendEngine::write_late(int64_t time_ms) {
    if (span_rows_.late + edge_rows_.late == 0 && !late_write_failed_) return;
    ++late_sequence_;
    late_write_failed_ = !write_tenants([&](RowWriter& writer, std::string_view name, Tenant& tenant) {
        tenant.requests.collect_late(tenant.spans.table(), time_ms);
        bool done = true;
        for (RowTable* table : tenant.tables)
            done = writer.write_late(name, *table, late_sequence_) && done;
        return done;
    });
}

// A batch has one tenant, and the sink waits until it is durable. Concurrent batches share an fsync and a Raft round trip.
bool TrendEngine::write_tenants(const std::function<bool(RowWriter&, std::string_view, Tenant&)>& write_tenant) {
    std::mutex mutex;  // guards next
    auto next = tenants_.begin();
    const auto take = [&] {
        const std::lock_guard lock(mutex);
        return next == tenants_.end() ? nullptr : &*next++;
    };
    std::atomic<bool> all_written{true};
    const auto work = [&](RowWriter& writer) {
        while (auto* entry = take())
            if (!write_tenant(writer, entry->first, entry->second)) all_written = false;
    };
    const uint64_t writers = std::min<uint64_t>(config_.writers_max, tenants_.size() / TENANTS_PER_WRITER);
    std::vector<std::jthread> threads;
    try {
        for (uint64_t i = 1; i < writers; ++i)
            threads.emplace_back([&] {
                RowWriter writer(sink_, config_.interval_ms);
                work(writer);
            });
    } catch (const std::system_error&) {
        // At the thread or address space limit, the threads that did start write all tenants.
    }
    work(writer_);
    threads.clear();
    return all_written;
}

bool TrendEngine::waits() const {
    return std::any_of(tenants_.begin(), tenants_.end(), [](const auto& t) { return t.second.graph.waits(); });
}

/// As it is due at a multiple of the interval.
void TrendEngine::settle(int64_t time_ms, bool counting) {
    for (auto& [name, tenant] : tenants_)
        tenant.graph.settle(time_ms - config_.pair_ms, time_ms, counting);
}

void TrendEngine::advance(int64_t time_ms) {
    if (time_ms < time_ms_ - JUMP_MS)
        written_ms_ = begin_of(time_ms);  // somebody has set the clock back
    else
        time_ms = std::max(time_ms, time_ms_);
    time_ms_ = time_ms;
    const int64_t due_ms = begin_of(time_ms);
    if (written_ms_ == 0) written_ms_ = due_ms;
    if (due_ms <= written_ms_) return;
    // Of a gap only the beginning, as long as calls wait, and the end are written: between them nothing changes.
    // Spans from before the clock was set back could wait throughout the gap, so the beginning is bounded.
    const int64_t end_ms = std::min(due_ms, written_ms_ + reach_ms() + (config_.fills_gaps ? FORGET_MS : 0));
    for (int64_t next_ms = written_ms_ + config_.interval_ms; next_ms < end_ms; next_ms += config_.interval_ms) {
        write(next_ms);
        if (!config_.fills_gaps && !waits()) break;
    }
    write(due_ms);
    written_ms_ = due_ms;
}

void TrendEngine::write(int64_t time_ms) {
    settle(time_ms, true);
    late_sequence_ = std::max(late_sequence_, sequence_floor(time_ms));
    write_late(time_ms);
    std::mutex budget_mutex;  // all tenants share the row budgets
    (void)write_tenants([&](RowWriter& writer, std::string_view name, Tenant& tenant) {
        tenant.requests.collect(tenant.spans.table(), time_ms);
        if (!writer.write(name, tenant.tables, time_ms)) return false;
        tenant.requests.expire(time_ms - FORGET_MS);
        const std::lock_guard lock(budget_mutex);
        for (RowTable* table :
             {&tenant.spans.table(), &tenant.graph.table(), &tenant.graph.corrections(), &tenant.info})
            expire_rows(*table, time_ms - FORGET_MS);
        return true;
    });
    for (auto at = tenants_.begin(); at != tenants_.end();) {
        Tenant& tenant = at->second;
        bool empty = !tenant.graph.waits();
        for (const RowTable* table : tenant.tables)
            empty = empty && table->rows().empty();
        at = empty ? tenants_.erase(at) : std::next(at);
    }
    trend_rows.set(static_cast<double>(row_count()));
}

}  // namespace belfry::trend
