#pragma once

#include "query/metric_source.h"

#include <functional>

namespace belfry::app {

/// A metric source in which everyone sees what was acknowledged before he asked: waits until the store has applied it,
/// mostly not at all, and once a query however many selectors it has. Any thread.
class CurrentSource final : public query::MetricSource {
  public:
    /// `catch_up` waits for what is in the log now, within a limit of its own. Both outlive this.
    CurrentSource(const query::MetricSource& source, std::function<void()> catch_up)
        : source_(source), catch_up_(std::move(catch_up)) {}

    [[nodiscard]] Result<std::unique_ptr<query::SeriesSet>> select(query::Context& context,
                                                                   const model::Matchers& matchers,
                                                                   model::TimeRange range) const override {
        context.once(catch_up_);
        return source_.select(context, matchers, range);
    }
    [[nodiscard]] Result<std::unique_ptr<query::SeriesSet>> select_for(query::Context& context,
                                                                       const model::Matchers& matchers,
                                                                       model::TimeRange range,
                                                                       const model::SelectHints& hints) const override {
        context.once(catch_up_);
        return source_.select_for(context, matchers, range, hints);
    }
    [[nodiscard]] Result<std::vector<std::string>> label_names(query::Context& context,
                                                               const query::LabelQuery& query) const override {
        context.once(catch_up_);
        return source_.label_names(context, query);
    }
    [[nodiscard]] Result<std::vector<std::string>> label_values(query::Context& context,
                                                                std::string_view name,
                                                                const query::LabelQuery& query) const override {
        context.once(catch_up_);
        return source_.label_values(context, name, query);
    }
    [[nodiscard]] Result<std::vector<model::Labels>> series(query::Context& context,
                                                            const query::LabelQuery& query) const override {
        context.once(catch_up_);
        return source_.series(context, query);
    }
    [[nodiscard]] Result<std::vector<std::string>> tenants(query::Context& context,
                                                           model::TimeRange range) const override {
        context.once(catch_up_);
        return source_.tenants(context, range);
    }
    [[nodiscard]] Result<model::DataChanges> changes_since(query::Context& context,
                                                           const model::Revision& known) const override {
        context.once(catch_up_);
        return source_.changes_since(context, known);
    }

  private:
    const query::MetricSource& source_;
    const std::function<void()> catch_up_;
};

}  // namespace belfry::app
