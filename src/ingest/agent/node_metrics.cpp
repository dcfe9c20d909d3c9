#include "ingest/agent/node_metrics.h"

#include "base/utf8.h"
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
    NodeCheck(Clock& clock, const host::HostConfig& config)
        : clock_(clock),
          reader_(config.root),
          mapper_(host::identity_of_node(reader_, config), config.instance),
          processes_(config.root + "/proc", config.processes_top) {}

    Status run(Measurements& out) override {
        const int64_t now_ms = clock_.now_ms();
        const host::HostSnapshot& snapshot = reader_.read(now_ms);
        const host::ProcessScan scan = processes_.scan(now_ms);
        mapper_.map(snapshot, reader_.read_details(), scan, false, batch_);
        Measurements found = to_measurements(batch_);
        std::move(found.begin(), found.end(), std::back_inserter(out));
        return {};
    }

  private:
    Clock& clock_;  // outlives this
    host::HostReader reader_;
    host::HostMapper mapper_;
    host::Processes processes_;
    WireBatch batch_;
};

}  // namespace

Measurements to_measurements(const WireBatch& batch) {
    Measurements out;
    size_t sample = 0;
    for (const WireBatch::Series& series : batch.series) {
        Measurement one;
        for (const model::Label& label : model::LabelsView(series.wire)) {
            if (label.name == model::METRIC_NAME) {
                one.name = label.value;
            } else if (std::string value = dimension_value(label.value); !value.empty()) {
                one.dimensions.emplace(label.name, std::move(value));
            }
        }
        for (; sample < series.samples_end; ++sample) {
            one.time_ms = batch.samples[sample].time_ms;
            one.value = batch.samples[sample].value;
            if (std::isfinite(one.value)) out.push_back(one);
        }
    }
    return out;
}

std::unique_ptr<Check> make_node_check(Clock& clock, const host::HostConfig& config) {
    return std::make_unique<NodeCheck>(clock, config);
}

}  // namespace belfry::ingest::agent
