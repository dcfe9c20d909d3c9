#pragma once

#include "query/metric_source.h"

namespace belfry::store {
class MetricStore;
}

namespace belfry::query {

/// A metric store as query engines see it; charges budgets for what the store reads. Any thread.
class MetricStoreSource : public MetricSource {
  public:
    explicit MetricStoreSource(const store::MetricStore& store) : store_(store) {}

    [[nodiscard]] Result<std::unique_ptr<SeriesSet>> select(Context& context,
                                                            const model::Matchers& matchers,
                                                            model::TimeRange range) const override;
    [[nodiscard]] Result<std::unique_ptr<SeriesSet>> select_for(Context& context,
                                                                const model::Matchers& matchers,
                                                                model::TimeRange range,
                                                                const model::SelectHints& hints) const override;
    [[nodiscard]] Result<std::vector<std::string>> label_names(Context& context,
                                                               const LabelQuery& query) const override;
    [[nodiscard]] Result<std::vector<std::string>> label_values(Context& context,
                                                                std::string_view name,
                                                                const LabelQuery& query) const override;
    [[nodiscard]] Result<std::vector<model::Labels>> series(Context& context, const LabelQuery& query) const override;
    [[nodiscard]] Result<std::vector<std::string>> tenants(Context& context, model::TimeRange range) const override;
    [[nodiscard]] Result<model::DataChanges> changes_since(Context& context,
                                                           const model::Revision& known) const override;

  private:
    const store::MetricStore& store_;  // outlives this
};

}  // namespace belfry::query
