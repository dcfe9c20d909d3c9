#pragma once

namespace belfry::query {

/// The base of each language's interface for evaluating a query in the partitions of a source.
class PushdownSource {
  public:
    virtual ~PushdownSource() = default;
    [[nodiscard]] virtual bool is_pushdown_enabled() const { return true; }
};

/// Null if the engine has to read the source's data itself.
template <typename Partitioned, typename Source>
[[nodiscard]] const Partitioned* pushdown_source(const Source& source) {
    const auto* partitioned = dynamic_cast<const Partitioned*>(&source);
    return partitioned != nullptr && partitioned->is_pushdown_enabled() ? partitioned : nullptr;
}

}  // namespace belfry::query
