#pragma once

#include "model/sample_record.h"
#include "store/metric/id_set.h"
#include "store/metric/keep_rules.h"
#include "store/metric/manifest.h"
#include "store/metric/part_reader.h"

#include <span>
#include <string_view>
#include <vector>

namespace belfry::store {

/// Samples of a series that readers do not show, though a file holds them.
struct HiddenRange {
    uint64_t below_seq = 0;  // in files below this number
    model::TimeRange range;
};

/// Is what a file of this number has at this time erased?
[[nodiscard]] inline bool is_erased(std::span<const HiddenRange> erased, uint64_t seq, int64_t time_ms) {
    return std::any_of(erased.begin(), erased.end(),
                       [&](const HiddenRange& gone) { return seq < gone.below_seq && gone.range.contains(time_ms); });
}

/// Part of a record cannot be erased, so this holds only if one range covers all of its samples.
[[nodiscard]] inline bool is_erased(std::span<const HiddenRange> erased,
                                    uint64_t seq,
                                    const model::SampleRecord& record) {
    const int64_t first_ms = record.count > 0 ? record.first_ms : record.gone_ms;
    const int64_t last_ms = record.count > 0 ? record.last_ms : record.gone_ms;
    return std::any_of(erased.begin(), erased.end(), [&](const HiddenRange& gone) {
        return seq < gone.below_seq && gone.range.contains(first_ms) && gone.range.contains(last_ms);
    });
}

/// What files hold but readers must not see: erased samples, and those older than their retention rule. Folds leave
/// them out. One thread.
class Hidden {
  public:
    /// Both outlive this.
    Hidden(const MetricManifest& manifest, const std::vector<RetentionRule>& rules, int64_t now_ms)
        : manifest_(manifest), rules_(rules), now_ms_(now_ms) {}

    /// May there be series of the file that are hidden as a whole?
    [[nodiscard]] bool hides_series(const MetricFile& file) const;
    /// `ids` of the part without those of which it holds nothing visible.
    [[nodiscard]] Result<Ids> visible(const MetricFile& part,
                                      const PartIndex& index,
                                      std::string_view tenant,
                                      Ids ids) const;

    /// Are there erased ranges or rules that concern these times of the tenant (empty: of any)?
    [[nodiscard]] bool hides_samples(std::string_view tenant, model::TimeRange range) const;
    /// Appends what is erased of the series.
    void erased(std::string_view tenant,
                model::LabelsView labels,
                model::TimeRange range,
                std::vector<HiddenRange>& out) const;
    /// Older samples of the series are past their rule.
    [[nodiscard]] int64_t kept_from_ms(std::string_view tenant, model::LabelsView labels) const;

  private:
    [[nodiscard]] int64_t kept_from_ms(const RetentionRule& rule) const { return now_ms_ - rule.keep_ms; }
    const MetricManifest& manifest_;
    const std::vector<RetentionRule>& rules_;
    const int64_t now_ms_;
};

}  // namespace belfry::store
