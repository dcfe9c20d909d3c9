#pragma once

#include "app/cli/history/time_windows.h"
#include "ingest/scrape/config.h"
#include "model/labels.h"

#include <map>
#include <optional>
#include <string>

namespace belfry::app {

/// How the history of a Prometheus meets the data that Belfry already has.
class Handover {
  public:
    struct Servers {
        TimeWindows::GetJson source;
        TimeWindows::GetJson belfry;
    };
    /// The source's external labels, and those of them that the import writes.
    struct ExternalLabels {
        ingest::scrape::TextPairs all;
        ingest::scrape::TextPairs kept;
    };

    /// Whether Belfry's targets have an external label that the source does not store, as after a remote write.
    [[nodiscard]] static Result<bool> receives_label(const Servers& servers, model::Label label);
    /// Compares Belfry's current targets with those that the source has had in the 30 days before `now_ms`.
    [[nodiscard]] static Result<Handover> find(const Servers& servers, const ExternalLabels& labels, int64_t now_ms);

    /// When Belfry began to collect the target of a source series under other labels. Later samples would count twice.
    [[nodiscard]] std::optional<int64_t> time_of(model::LabelsView series) const;
    /// "2 targets of the job kubelet"; empty if there are none.
    [[nodiscard]] std::string describe_targets() const;
    /// Whether the source has hosts that do not report to Belfry under the same name.
    [[nodiscard]] bool has_unmonitored_hosts() const { return has_unmonitored_hosts_; }

  private:
    std::map<std::pair<std::string, std::string>, int64_t> times_ms_;  // by job and instance
    bool has_unmonitored_hosts_ = false;
};

}  // namespace belfry::app
