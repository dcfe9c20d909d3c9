#include "ingest/metric/rejections.h"

#include "base/utf8.h"
#include "ingest/metric/stats.h"

namespace belfry::ingest {

void count_refusals(const WriteOutcome& outcome) {
    exemplars_refused.add(outcome.rejected_exemplars);
    for (size_t i = 0; i < REFUSAL_COUNT; ++i)
        if (outcome.rejected[i] > 0)
            samples_refused.at({std::string(to_string(static_cast<Refusal>(i)))}).add(outcome.rejected[i]);
}

std::string show_series(const WireBatch& batch, std::string_view wire) {
    constexpr size_t SHOWN_BYTES = 300;
    std::vector<model::Label> labels;
    std::vector<std::string> arena;
    if (!batch.decoder->decode(wire, labels, arena).ok()) return "(labels that cannot be decoded)";
    std::string text = model::Labels::from(std::move(labels)).to_string();
    if (text.size() > SHOWN_BYTES) {
        text.resize(SHOWN_BYTES);
        text.append("...");
    }
    text.resize(utf8_prefix(text));
    return text;
}

void refuse_exemplar(const WireBatch& batch, uint32_t series, WriteOutcome& outcome, const std::string& message) {
    if (outcome.rejected_exemplars++ == 0)
        outcome.first_exemplar_message = fmt::format("{}: {}", show_series(batch, batch.series[series].wire), message);
}

void reject_series(const WireBatch& batch,
                   ValidRows& valid,
                   const std::function<std::string_view(const ValidRows::Series&)>& reason_of) {
    WriteOutcome& outcome = valid.outcome;
    std::vector<bool> is_rejected(batch.series.size());
    uint64_t rejected = 0;
    std::erase_if(valid.series, [&](const ValidRows::Series& series) {
        const std::string_view reason = reason_of(series);
        if (reason.empty()) return false;
        is_rejected[series.row] = true;
        uint64_t samples = 0;
        for (size_t k = batch.samples_begin(series.row); k < batch.series[series.row].samples_end; ++k) {
            samples += valid.samples[k];
            outcome.accepted_histograms -= valid.samples[k] && std::ranges::binary_search(batch.histogram_rows, k);
        }
        refuse(
            outcome, Refusal::series_limit, samples, [&] { return std::string(reason); },
            [&] { return show_series(batch, batch.series[series.row].wire); });
        rejected += samples;
        return true;
    });
    std::erase_if(valid.exemplars, [&](uint32_t place) {
        const uint32_t row = batch.exemplar_rows[place];
        if (is_rejected[row]) refuse_exemplar(batch, row, outcome, "the exemplar's series was rejected");
        return is_rejected[row];
    });
    outcome.accepted_samples -= rejected;
    outcome.accepted_exemplars = valid.exemplars.size();
    samples_refused.at({std::string(to_string(Refusal::series_limit))}).add(rejected);
}

}  // namespace belfry::ingest
