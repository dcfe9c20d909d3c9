#pragma once

#include "store/shelf/pending_deletion.h"
#include "store/trace/seen_counts.h"
#include "store/trace/trace_merge.h"

#include <span>
#include <string>

namespace belfry::store {

/// The spans of a tenant that have `key` = `value` in their resource.
struct ErasedSpans {
    std::string tenant;
    std::string key;
    std::string value;

    [[nodiscard]] bool has(const model::SpanBatch& trace, const model::Span& span) const;
    /// False: a file with these names has none of them.
    [[nodiscard]] bool may_be_among(const SeenCounts& names) const;
};

/// Hides deleted spans from a query while their files are waiting to be rewritten. One query, one thread.
class HiddenSpans {
  public:
    /// The arguments outlive this.
    HiddenSpans(std::span<const PendingDeletion<ErasedSpans>> deletions,
                std::span<const std::shared_ptr<const TraceFile>> files,
                std::string_view tenant);

    [[nodiscard]] bool empty() const { return hidden_.empty(); }
    void add_needs(model::SpanNeeds& needs) const;
    /// The other spans of one trace; valid until the next call.
    [[nodiscard]] const model::SpanBatch& remove_from(const model::SpanBatch& trace);
    /// `names`: those of the whole file.
    [[nodiscard]] Result<SeenCounts> count_in(const std::shared_ptr<const TraceFile>& file,
                                              const SeenCounts& names,
                                              const ReadContext& context) const;

  private:
    struct Hidden {
        const ErasedSpans* spans;
        const TraceFile* file;
        uint32_t tenant;  // in the file
    };

    std::string_view tenant_;
    std::vector<Hidden> hidden_;
    model::SpanBatch rest_;
};

}  // namespace belfry::store
