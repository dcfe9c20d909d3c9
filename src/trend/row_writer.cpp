#include "trend/row_writer.h"

#include "base/log.h"
#include "model/span_text.h"
#include "trend/late_spans.h"
#include "trend/stats.h"

#include <optional>

namespace belfry::trend {
namespace {

constexpr size_t WIRES_BYTES = 512 << 10;    // of one record: some 5,000 series
constexpr int64_t EXAMPLE_STEP_MS = 60'000;  // the store keeps a hundred of a series, a hundred thousand in all
constexpr size_t SAMPLES_MAX = 30'000;       // a record is sent once it has so many
constexpr size_t HISTOGRAMS_MAX = 2'000;     // likewise
constexpr size_t LATE_SLOTS_AT_ONCE = 200;   // of one row: up to 130 samples each
constexpr int64_t ZERO_REPEAT_MS = 600'000;  // a new leader repeats the leading zeros of rows up to this age

LogLimiter write_log;

/// The time of the row's sample in a write at `time_ms`, if one is due.
std::optional<int64_t> due_sample_ms(const Family& family, const Row& row, int64_t time_ms) {
    if (row.cells[0] == 0) return std::nullopt;  // it is idle or has only late spans
    if (row.is_migrated && row.superseded_ms == row.changed_ms && row.sketch.empty()) return std::nullopt;
    if (family.window_ms == 0) return time_ms;
    const auto end_ms = static_cast<int64_t>(row.cells[0]);
    if (end_ms > time_ms + family.window_ms) return time_ms;  // the clock was set back
    return end_ms <= time_ms && !row.is_held ? std::optional(end_ms) : std::nullopt;
}

}  // namespace

RowWriter::RowWriter(ingest::MetricSink sink, int64_t interval_ms, int64_t start_ms)
    : sink_(std::move(sink)), interval_ms_(interval_ms), start_ms_(start_ms) {}

void RowWriter::add_series(uint8_t family, size_t column, const std::string& key) {
    const size_t begin = wires_.size();
    wires_.push_back(static_cast<char>(family));
    wires_.push_back(static_cast<char>(column));
    wires_ += key;
    batch_.add_series(std::string_view(wires_).substr(begin));
}

void RowWriter::add_sketch(const Family& family, const LatencySketch& sketch, int64_t time_ms) {
    auto histogram = std::make_shared<model::Histogram>(sketch.histogram(family.schema));
    if (family.is_cumulative) histogram->reset_hint = model::Histogram::ResetHint::unknown;
    batch_.add_histogram(time_ms, std::move(histogram));
}

bool RowWriter::is_full(const Family& family, const std::string& key) const {
    const size_t bytes = columns_of(family).size() * (2 + key.size());
    INVARIANT(bytes <= WIRES_BYTES, "labels are cut when a key is made");
    return wires_.size() + bytes > WIRES_BYTES || batch_.samples.size() >= SAMPLES_MAX ||
           batch_.histograms.size() >= HISTOGRAMS_MAX;
}

int64_t RowWriter::zero_time_ms(const Row& row, int64_t time_ms) const {
    if (!row.written) return std::max(time_ms - interval_ms_, std::min(start_ms_, time_ms - 1));
    const int64_t age_ms = time_ms - row.unconfirmed_zero_ms;
    return age_ms > 0 && age_ms <= ZERO_REPEAT_MS ? row.unconfirmed_zero_ms : 0;
}

void RowWriter::add(const Family& family, const std::string& key, Row& row, int64_t time_ms) {
    const std::span<const Column> columns = columns_of(family);
    const bool with_example = row.slowest.duration_ns >= 0 && std::abs(time_ms - row.example_at_ms) >= EXAMPLE_STEP_MS;
    const size_t example_bucket = with_example ? bucket_of(row.slowest.duration_ns) : BUCKET_COUNT;
    const int64_t zero_ms = zero_time_ms(row, time_ms);
    const bool with_zeros = family.window_ms == 0 && (!row.written || zero_ms != 0);
    const LatencySketch none;
    for (size_t i = 0; i < columns.size(); ++i) {
        if (columns[i].reads == Column::Reads::sketch && (family.is_cumulative || !row.sketch.empty())) {
            add_series(family.number, i, key);
            if (with_zeros && family.is_cumulative) add_sketch(family, none, zero_ms);
            add_sketch(family, row.is_held ? none : row.sketch, time_ms);
        }
        if (!has_value(columns[i], row.cells)) continue;
        add_series(family.number, i, key);
        if (with_zeros && columns[i].reads != Column::Reads::extreme) batch_.add_sample(zero_ms, 0);
        batch_.add_sample(time_ms, row.is_held ? 0 : value_of(columns[i], row.cells));
        if (columns[i].cell == family.example_cell && columns[i].reads == Column::Reads::bucket &&
            columns[i].bucket == example_bucket)
            batch_.add_exemplar({.time_ms = row.slowest.time_ms,
                                 .value = static_cast<double>(row.slowest.duration_ns) / 1e9,
                                 .labels = {{"span_id", model::hex_of(row.slowest.span_id)},
                                            {"trace_id", model::hex_of(row.slowest.trace_id)}}});
    }
    batch_rows_.push_back({&family, &row, with_example});
}

RowWriter::Sent RowWriter::send(std::string_view tenant) {
    batch_.decoder = &trend_label_decoder();
    batch_.tenant = tenant;
    const Result<ingest::WriteOutcome> outcome = sink_(batch_);
    batch_.clear();
    wires_.clear();
    if (outcome.ok()) {
        trend_samples_refused.add(outcome->rejected_samples);
        return outcome->accepted_samples + outcome->rejected_samples > 0 ? Sent::stored : Sent::discarded;
    }
    trend_writes_failed.add();
    uint64_t more = 0;
    if (write_log.allow(&more))
        log_warn("trend", "could not write span metrics; the next samples will include their counts",
                 {{"error", outcome.error().message}, {"more", more}});
    return Sent::failed;
}

bool RowWriter::flush(std::string_view tenant, int64_t time_ms) {
    if (batch_rows_.empty() && batch_.metadata.empty()) return true;
    const Sent sent = send(tenant);
    const bool done = sent != Sent::failed;
    if (!done) batch_rows_.clear();
    for (const auto& [family, row, with_example] : batch_rows_) {
        row->unconfirmed_zero_ms = sent == Sent::discarded ? zero_time_ms(*row, time_ms) : 0;
        row->written = true;
        if (family->is_cumulative) continue;
        row->sketch = {};
        row->adjustment = {};
        if (family->window_ms > 0) row->cells[0] = 0;
        if (family->spread_cell > 0)
            std::fill_n(row->cells.begin() + static_cast<ptrdiff_t>(family->spread_cell), 2, 0);
        if (!with_example) continue;
        row->slowest = {};
        row->example_at_ms = time_ms;
    }
    batch_rows_.clear();
    return done;
}

bool RowWriter::write(std::string_view tenant, RowTable& table, int64_t time_ms) {
    RowTable* const tables[] = {&table};
    return write(tenant, tables, time_ms);
}

bool RowWriter::write(std::string_view tenant, std::span<RowTable* const> tables, int64_t time_ms) {
    wires_.reserve(WIRES_BYTES);
    bool done = true;
    for (RowTable* table : tables) {
        const Family& family = table->family();
        if (!table->rows().empty() && table->takes_description(time_ms))
            for (const Measure& measure : family.measures)
                batch_.metadata.push_back({.name = std::string(measure.name),
                                           .type = measure.type,
                                           .unit = std::string(measure.unit),
                                           .help = std::string(measure.help)});
        for (auto& [key, row] : table->rows()) {
            const std::optional<int64_t> sample_ms = due_sample_ms(family, row, time_ms);
            if (!sample_ms) continue;
            if (is_full(family, key)) done = flush(tenant, time_ms) && done;
            add(family, key, row, *sample_ms);
        }
    }
    return flush(tenant, time_ms) && done;
}

void RowWriter::add_late(const Family& family, const std::string& key, const LateRange& range, uint64_t sequence) {
    const std::span<const Column> columns = columns_of(family);
    const auto end = range.row->late.upper_bound(range.last);
    for (size_t i = 0; i < columns.size(); ++i) {
        bool has_series = false;
        for (auto at = range.row->late.lower_bound(range.first); at != end; ++at) {
            const Counts& counts = at->second;
            if (counts.cells[0] == 0) continue;  // it has only an adjustment
            const bool is_sketch = columns[i].reads == Column::Reads::sketch;
            if (is_sketch ? counts.sketch.empty() : !has_value(columns[i], counts.cells)) continue;
            if (!std::exchange(has_series, true)) add_series(family.number | LATE_SERIES, i, key);
            const int64_t time_ms = pulse_time_ms(at->first, sequence);
            if (is_sketch) {
                if (family.is_cumulative) add_sketch(family, {}, time_ms - 1);
                add_sketch(family, counts.sketch, time_ms);
                if (family.is_cumulative) add_sketch(family, {}, time_ms + 1);
                continue;
            }
            const bool is_counter = columns[i].reads != Column::Reads::extreme;
            if (is_counter) batch_.add_sample(time_ms - 1, 0);
            batch_.add_sample(time_ms, value_of(columns[i], counts.cells));
            if (is_counter) batch_.add_sample(time_ms + 1, 0);
        }
    }
}

bool RowWriter::write_late(std::string_view tenant, RowTable& table, uint64_t sequence) {
    wires_.reserve(WIRES_BYTES);
    std::vector<LateRange> ranges;
    const auto send_ranges = [&] {
        if (!ranges.empty() && send(tenant) == Sent::failed) return false;
        for (const LateRange& range : ranges)
            table.remove_late(*range.row, range.first, range.last);
        ranges.clear();
        return true;
    };
    for (auto& [key, row] : table.rows()) {
        for (auto at = row.late.begin(); at != row.late.end();) {
            if (is_full(table.family(), key) && !send_ranges()) return false;
            LateRange range{&row, at->first, at->first};
            for (size_t n = 0; n < LATE_SLOTS_AT_ONCE && at != row.late.end(); ++n)
                range.last = (at++)->first;
            add_late(table.family(), key, ranges.emplace_back(range), sequence);
        }
    }
    return send_ranges();
}

}  // namespace belfry::trend
