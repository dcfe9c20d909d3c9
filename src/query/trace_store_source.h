#pragma once

#include "query/trace_source.h"

#include <functional>

namespace belfry::store {
class TraceStore;
}

namespace belfry::query {

/// A trace store as query engines see it; charges budgets for the spans that the store reads. Everyone sees what was
/// acknowledged before he asked. Any thread.
class TraceStoreSource final : public TraceSource {
  public:
    /// `values` looks at the newest traces that have the key, no more than this.
    static constexpr size_t VALUES_TRACES_MAX = 10'000;

    /// `catch_up` waits for what is in the log now, within a limit of its own. Both outlive this.
    TraceStoreSource(const store::TraceStore& store, std::function<void()> catch_up)
        : store_(store), catch_up_(std::move(catch_up)) {}

    [[nodiscard]] Status find(Context& context, const model::TraceId& id, const Visit& visit) const override;
    [[nodiscard]] Status scan(Context& context, const TraceScan& scan, const VisitNext& visit) const override;
    [[nodiscard]] Result<std::vector<Seen>> services(Context& context, int64_t from_ns, int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> operations(Context& context,
                                                       std::string_view service,
                                                       int64_t from_ns,
                                                       int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> keys(Context& context,
                                                 AttributeScope scope,
                                                 int64_t from_ns,
                                                 int64_t to_ns) const override;
    [[nodiscard]] Result<std::vector<Seen>> values(
        Context& context, AttributeScope scope, std::string_view key, int64_t from_ns, int64_t to_ns) const override;
    [[nodiscard]] Result<model::DataChanges> changes_since(Context& context,
                                                           const model::Revision& known) const override;

  private:
    const store::TraceStore& store_;
    const std::function<void()> catch_up_;
};

}  // namespace belfry::query
