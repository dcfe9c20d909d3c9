#include "query/vector/answer.h"

#include "query/vector/relabel.h"

namespace belfry::query {
namespace {

// Time and value, and the text that is made of them.
constexpr size_t ANSWER_BYTES_A_SAMPLE = 2 * sizeof(int64_t) + 32;

model::SampleColumns present_samples(const Table& table, size_t row) {
    model::SampleColumns out;
    const size_t count = table.grid().count;
    const bool mixed = !table.histograms(row).empty();
    const double* values = table.values(row);
    size_t present = 0;
    for (size_t i = 0; i < count; i++)
        present += table.present(row, i) ? 1 : 0;
    out.times_ms.reserve(present);
    out.values.reserve(present);
    if (mixed) out.histograms.reserve(present);
    for (size_t i = 0; i < count; i++) {
        if (!table.present(row, i)) continue;
        out.times_ms.push_back(table.grid().at(i));
        out.values.push_back(is_absent(values[i]) ? 0 : values[i]);
        if (mixed) out.histograms.push_back(table.histogram(row, i));
    }
    return out;
}

}  // namespace

QueryStats stats_of(const Budget& budget) {
    return {.series = budget.series(),
            .samples = budget.samples(),
            .bytes = budget.bytes_read(),
            .elapsed_ms = budget.elapsed_ms()};
}

uint64_t answer_bytes(const ResultSeries& series) {
    const size_t label_bytes = 2 * series.labels.bytes().size();  // the copy, and its text
    return label_bytes + series.samples.size() * ANSWER_BYTES_A_SAMPLE;
}

Result<std::vector<ResultSeries>> answer_of(Workspace& space, RowsPtr rows) {
    const std::unique_ptr<Table> table = TRY(materialise(space, std::move(rows)));
    TRY(merge_equal_labels(space, *table, true));
    std::vector<ResultSeries> series;
    series.reserve(table->count());
    for (size_t row = 0; row < table->count(); row++) {
        series.push_back({model::Labels(table->head(row).labels), present_samples(*table, row)});
        TRY(space.budget().charge_memory(answer_bytes(series.back())));
    }
    return series;
}

void sort_by_labels(std::vector<ResultSeries>& series) {
    std::sort(series.begin(), series.end(),
              [](const ResultSeries& a, const ResultSeries& b) { return model::compare(a.labels, b.labels) < 0; });
}

}  // namespace belfry::query
