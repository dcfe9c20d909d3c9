#pragma once

#include "store/shelf/file_view.h"
#include "store/shelf/lifecycle.h"
#include "store/trace/expired_counts.h"
#include "store/trace/hidden_spans.h"
#include "store/trace/span_epoch.h"
#include "store/trace/trace_file.h"
#include "store/trace/trace_merge.h"
#include "store/trace/trace_store.h"

#include <atomic>
#include <memory>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

using TraceView = FileView<SpanEpoch, TraceFile>;

class TraceStoreImpl final : public Lifecycle<TraceStore, TraceView, SpanEpoch, ErasedSpans> {
  public:
    TraceStoreImpl(FileSystem& files, Clock& clock, Options options);

    model::DataChanges changes_since(const model::Revision& known) const override;
    Status apply(std::string_view tenant, const model::SpanBatch& batch, uint64_t offset) override;
    Status erase(std::string_view tenant, std::string_view key, std::string_view value, uint64_t offset) override;
    Status find(std::string_view tenant,
                const model::TraceId& id,
                const Meter& meter,
                const Visit& visit,
                const ReadContext& caller) const override;
    Status scan(std::string_view tenant,
                const model::TraceScan& scan,
                const Meter& meter,
                const VisitNext& visit,
                const ReadContext& caller) const override;
    Result<Counts> services(std::string_view tenant,
                            int64_t from_ns,
                            int64_t to_ns,
                            const ReadContext& caller) const override;
    Result<Counts> operations(std::string_view tenant,
                              std::string_view service,
                              int64_t from_ns,
                              int64_t to_ns,
                              const ReadContext& caller) const override;
    Result<Counts> keys(std::string_view tenant,
                        model::AttributeScope scope,
                        int64_t from_ns,
                        int64_t to_ns,
                        const ReadContext& caller) const override;
    TraceStoreStatus status() const override;

  private:
    class PartWriter;  // fold.cpp

    std::shared_ptr<SpanEpoch> new_head() override { return std::make_shared<SpanEpoch>(); }
    HeadLoad load_of(const SpanEpoch& head) const override;
    bool is_flush_due(const SpanEpoch& head, int64_t /*since_flush_ms*/) const override {
        return head.spans > options_.config.seal_spans_max;
    }
    bool is_compaction_due(uint64_t flushed_items) override { return flushed_items > options_.config.fold_spans_max; }
    Result<FileEntry> write_head(const SpanEpoch& head, uint64_t seq, TraceView& next) override;
    /// Marks traces of the batch that older files and heads have spans of, too.
    void mark_joined(const TraceView& v, SpanRows& rows, std::string_view tenant, size_t first_trace) const;

    // fold.cpp
    Status merge(bool everything) override;
    Status rewrite(bool all) override;
    /// `erased` may be null.
    [[nodiscard]] Status merge_files(const std::set<std::string>& names,
                                     std::string_view work,
                                     const ErasedSpans* erased);
    Status erase_from(const PendingDeletion<ErasedSpans>& deletion) override;
    [[nodiscard]] Status write_parts(const TraceView& v, const ErasedSpans* erased, Compaction& job);
    [[nodiscard]] uint64_t rules_due(int32_t last_day) const;
    /// The file has no traces of rules with a retention up to this; 0 if that is unknown.
    [[nodiscard]] int64_t applied_retention_ms(const Manifest& manifest, const std::string& file) const;

    /// `index`: in `v.epochs`.
    [[nodiscard]] SeenCounts head_counts(const TraceView& v, size_t index, std::string_view tenant) const;
    [[nodiscard]] Result<SeenCounts> seen(std::string_view tenant,
                                          int64_t from_ns,
                                          int64_t to_ns,
                                          const ReadContext& caller) const;
    /// A rule says that it is too old to be kept.
    [[nodiscard]] bool is_expired(std::string_view tenant, const model::SpanBatch& trace, int64_t now_ms) const;

    const Options options_;
    mutable SpareBlocks spare_blocks_;
    mutable ExpiredCountCache expired_counts_;
    std::atomic<uint64_t> applied_spans_{0};
};

}  // namespace belfry::store
