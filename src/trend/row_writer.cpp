#include "trend/row_writer.h"

#include "base/log.h"
#include "model/span_text.h"
#include "trend/stats.h"

namespace belfry::trend {
namespace {

constexpr size_t WIRES_BYTES = 512 << 10;    // of one record: some 5,000 series
constexpr int64_t EXAMPLE_STEP_MS = 60'000;  // the store keeps a hundred of a series, a hundred thousand in all

LogLimiter write_log;

}  // namespace

RowWriter::RowWriter(ingest::MetricSink sink, int64_t interval_ms)
    : sink_(std::move(sink)), interval_ms_(interval_ms) {}

void RowWriter::add(const Family& family, const std::string& key, Row& row, int64_t time_ms) {
    const std::span<const Column> columns = columns_of(family);
    const bool with_example = row.slowest.duration_ns >= 0 && std::abs(time_ms - row.example_at_ms) >= EXAMPLE_STEP_MS;
    const size_t example_bucket = with_example ? bucket_of(row.slowest.duration_ns) : BUCKET_COUNT;
    for (size_t i = 0; i < columns.size(); ++i) {
        if (!has_value(columns[i], row.cells)) continue;
        const size_t begin = wires_.size();
        wires_.push_back(static_cast<char>(family.number));
        wires_.push_back(static_cast<char>(i));
        wires_ += key;
        batch_.add_series(std::string_view(wires_).substr(begin));
        if (!row.written && columns[i].reads != Column::Reads::extreme) batch_.add_sample(time_ms - interval_ms_, 0);
        batch_.add_sample(time_ms, value_of(columns[i], row.cells));
        if (columns[i].cell == family.example_cell && columns[i].reads == Column::Reads::bucket &&
            columns[i].bucket == example_bucket)
            batch_.add_exemplar({.time_ms = row.slowest.time_ms,
                                 .value = static_cast<double>(row.slowest.duration_ns) / 1e9,
                                 .labels = {{"span_id", model::hex_of(row.slowest.span_id)},
                                            {"trace_id", model::hex_of(row.slowest.trace_id)}}});
    }
    batch_rows_.emplace_back(&row, with_example);
}

bool RowWriter::flush(std::string_view tenant, const Family& family, int64_t time_ms) {
    bool done = true;
    if (!batch_rows_.empty()) {
        batch_.decoder = &trend_label_decoder();
        batch_.tenant = tenant;
        const Result<ingest::WriteOutcome> outcome = sink_(batch_);
        if (outcome.ok()) {
            trend_samples_refused.add(outcome->rejected_samples);
            for (const auto& [row, with_example] : batch_rows_) {
                row->written = true;
                if (family.spread_cell > 0)
                    std::fill_n(row->cells.begin() + static_cast<ptrdiff_t>(family.spread_cell), 2, 0);
                if (!with_example) continue;
                row->slowest = {};
                row->example_at_ms = time_ms;
            }
        } else {
            done = false;
            trend_writes_failed.add();
            uint64_t more = 0;
            if (write_log.allow(&more))
                log_warn("trend", "could not write span metrics; the next samples will include their counts",
                         {{"error", outcome.error().message}, {"more", more}});
        }
    }
    batch_.clear();
    batch_rows_.clear();
    wires_.clear();
    return done;
}

bool RowWriter::write(std::string_view tenant, RowTable& table, int64_t time_ms) {
    const Family& family = table.family();
    wires_.reserve(WIRES_BYTES);
    if (!table.rows().empty() && table.takes_description(time_ms))
        for (const Measure& measure : family.measures)
            batch_.metadata.push_back({.name = std::string(measure.name),
                                       .type = measure.type,
                                       .unit = std::string(measure.unit),
                                       .help = std::string(measure.help)});
    bool done = true;
    for (auto& [key, row] : table.rows()) {
        const size_t bytes = columns_of(family).size() * (2 + key.size());
        INVARIANT(bytes <= WIRES_BYTES, "labels are cut when a key is made");
        if (wires_.size() + bytes > WIRES_BYTES) done = flush(tenant, family, time_ms) && done;
        add(family, key, row, time_ms);
    }
    return flush(tenant, family, time_ms) && done;
}

}  // namespace belfry::trend
