#pragma once

#include "base/result.h"
#include "ingest/kubernetes/objects.h"

#include <string>
#include <vector>

namespace belfry::ingest::kubernetes {

/// A selector with `matchLabels` and `matchExpressions`. The empty selector matches every object.
class LabelSelector {
  public:
    [[nodiscard]] static Result<LabelSelector> read(const JsonView& json);
    [[nodiscard]] bool matches(const Pairs& labels) const;

  private:
    struct Requirement {
        std::string key;
        std::vector<std::string> values;  // empty: any value
        bool negated = false;
    };
    std::vector<Requirement> requirements_;
};

}  // namespace belfry::ingest::kubernetes
