#pragma once

#include "query/change_source.h"
#include "query/vector/answer.h"
#include "query/vector/grid.h"

#include <any>
#include <functional>
#include <string>
#include <vector>

namespace belfry::query {

/// The result of a range query, in any language.
struct RangeResult {
    /// Something of the language's own, such as an exemplar. It belongs to the first step at or after its time.
    struct Attachment {
        int64_t time_ms = 0;
        std::any value;
        uint64_t bytes = 0;
    };
    std::vector<ResultSeries> series;  // sorted by labels
    std::vector<std::string> warnings;
    std::vector<std::string> infos;
    std::vector<Attachment> attachments;
};

/// The step at time t depends only on data in [t - before_ms, t + after_ms].
struct Reach {
    int64_t before_ms = 0;
    int64_t after_ms = 0;

    /// Extends it by a window that ends `offset_ms` before the step.
    void add_window(int64_t range_ms, int64_t offset_ms) {
        before_ms = std::max(before_ms, offset_ms + range_ms);
        after_ms = std::max(after_ms, -offset_ms);
    }
};

/// A query whose value at a step does not depend on the other steps.
struct CacheableQuery {
    const ChangeSource& source;
    std::string key;  // the language, the text and the options
    Grid grid;
    Reach reach;
    std::function<Result<RangeResult>(const Grid& steps)> evaluate;
};

/// The same result as `evaluate(grid)`. With a cache in the context, it evaluates only the steps that the previous result lacks
/// or whose data has changed since.
[[nodiscard]] Result<RangeResult> evaluate_cached(Context& context, const CacheableQuery& query);

}  // namespace belfry::query
