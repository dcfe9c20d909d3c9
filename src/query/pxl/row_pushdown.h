#pragma once

#include "query/pxl/plan.h"

#include <optional>
#include <span>
#include <vector>

namespace belfry::pxl {

/// The rows of a plan node, computed in two steps: every node runs `remote`, and the merging node applies `filters` and then
/// `columns`, which are expressions over the relation of `remote`. Only what needs fleet-wide metadata is left to the merger.
struct PushedRows {
    NodePtr remote;
    std::vector<ExpressionPtr> columns;
    std::vector<ExpressionPtr> filters;

    [[nodiscard]] static PushedRows of(NodePtr node);
    /// The merger only has to select columns.
    [[nodiscard]] bool is_complete() const;
};

// Each applies an operator. There is no result if the merger's expressions would grow too large.

[[nodiscard]] std::optional<PushedRows> push_map(const PushedRows& input, std::span<const ExpressionPtr> columns);
[[nodiscard]] std::optional<PushedRows> push_predicate(const PushedRows& input, const ExpressionPtr& predicate);

[[nodiscard]] bool is_column(const ExpressionPtr& expression);
/// A map whose columns have no names.
[[nodiscard]] NodePtr unnamed_map(NodePtr input, std::vector<ExpressionPtr> columns);

}  // namespace belfry::pxl
