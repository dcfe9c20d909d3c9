#include "app/rule_sink.h"

namespace belfry::app {

alarm::SampleSink rule_sink(datapath::Metrics& metrics, std::string_view receiver) {
    return [&metrics, receiver](std::string_view tenant,
                                std::span<const alarm::RuleSample> samples) -> Result<alarm::SinkOutcome> {
        ingest::WireBatch batch;
        batch.decoder = &ingest::canonical_label_decoder();
        batch.tenant = tenant;
        for (const alarm::RuleSample& sample : samples) {
            batch.add_series(sample.labels.bytes());
            if (sample.histogram)
                batch.add_histogram(sample.time_ms, sample.histogram);
            else
                batch.add_sample(sample.time_ms, sample.value);
        }
        const ingest::WriteOutcome outcome = TRY(metrics.write(batch, receiver));
        return alarm::SinkOutcome{
            .refused = outcome.rejected_samples,
            .first_message =
                outcome.first_message + (outcome.first_series.empty() ? "" : " (" + outcome.first_series + ")")};
    };
}

}  // namespace belfry::app
