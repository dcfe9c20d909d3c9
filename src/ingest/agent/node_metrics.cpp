#include "ingest/agent/node_metrics.h"

#include "base/utf8.h"
#include "ingest/machine/collector.h"
#include "ingest/monasca/decode.h"

#include <cmath>

namespace belfry::ingest::agent {
namespace {

/// Empty when no usable value is left.
std::string dimension_value(std::string_view text) {
    text = text.substr(0, monasca::TEXT_CHARACTERS_MAX);
    std::string out(text.substr(0, utf8_prefix(text)));
    if (monasca::check_dimension_value(out).empty()) return out;
    for (char& c : out)
        if (c != ' ' && !monasca::check_dimension_value(std::string_view(&c, 1)).empty()) c = '_';
    return monasca::check_dimension_value(out).empty() ? out : std::string();
}

class NodeCheck final : public Check {
  public:
    NodeCheck(Clock& clock, const host::HostConfig& config, Encoding encoding)
        : clock_(clock),
          encoding_(encoding),
          reader_(config.root),
          mapper_(host::identity_of_node(reader_, config), config.instance),
          processes_(config.root + "/proc", config.processes_top),
          machine_(clock,
                   machine::sources_of(config),
                   {.instance = config.instance, .job = "host", .interval_ms = config.collector_interval_ms}) {}

    Status run(Measurements& out) override {
        const int64_t now_ms = clock_.now_ms();
        const host::HostSnapshot& snapshot = reader_.read(now_ms);
        const host::ProcessScan scan = processes_.scan(now_ms);
        mapper_.map(snapshot, reader_.read_details(), scan, false, batch_);
        machine_.append(now_ms, false, batch_);
        Measurements found = to_measurements(batch_, encoding_);
        std::move(found.begin(), found.end(), std::back_inserter(out));
        return {};
    }

  private:
    Clock& clock_;  // outlives this
    const Encoding encoding_;
    host::HostReader reader_;
    host::HostMapper mapper_;
    host::Processes processes_;
    machine::MachineCollector machine_;
    WireBatch batch_;
};

}  // namespace

Measurements to_measurements(const WireBatch& batch, Encoding encoding) {
    Measurements out;
    size_t sample = 0;
    for (const WireBatch::Series& series : batch.series) {
        Measurement one;
        for (const model::Label& label : model::LabelsView(series.wire)) {
            if (label.name == model::METRIC_NAME) {
                one.name = label.value;
            } else if (encoding == Encoding::lossless) {
                one.dimensions.emplace(label.name, label.value);
            } else if (std::string value = dimension_value(label.value); !value.empty()) {
                one.dimensions.emplace(label.name, std::move(value));
            }
        }
        for (; sample < series.samples_end; ++sample) {
            one.time_ms = batch.samples[sample].time_ms;
            one.value = batch.samples[sample].value;
            if (encoding == Encoding::lossless || std::isfinite(one.value)) out.push_back(one);
        }
    }
    return out;
}

std::unique_ptr<Check> make_node_check(Clock& clock, const host::HostConfig& config, Encoding encoding) {
    return std::make_unique<NodeCheck>(clock, config, encoding);
}

}  // namespace belfry::ingest::agent
