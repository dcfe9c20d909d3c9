#pragma once

#include "query/log_source.h"

#include <functional>

namespace belfry::store {
class LogStore;
}

namespace belfry::query {

/// A log store as query engines see it; charges budgets for the lines that the store reads. Everyone sees what was
/// acknowledged before he asked. Any thread.
class LogStoreSource final : public LogSource {
  public:
    /// `catch_up` waits for what is in the log now, within a limit of its own. Both outlive this.
    LogStoreSource(const store::LogStore& store, std::function<void()> catch_up)
        : store_(store), catch_up_(std::move(catch_up)) {}

    [[nodiscard]] Status scan(Context& context, const LogScan& scan, LogOrder order, const Visit& visit) const override;
    [[nodiscard]] Status measure(Context& context, const LogScan& scan, const VisitExtent& visit) const override;
    [[nodiscard]] Result<std::vector<model::Labels>> streams(Context& context, const LogScan& scan) const override;
    [[nodiscard]] Result<std::vector<LogVolume>> volumes(Context& context, const LogScan& scan) const override;
    [[nodiscard]] Result<model::DataChanges> changes_since(Context& context,
                                                           const model::Revision& known) const override;

  private:
    const store::LogStore& store_;
    const std::function<void()> catch_up_;
};

}  // namespace belfry::query
