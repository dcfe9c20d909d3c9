#pragma once

#include "store/metric/head_epoch.h"
#include "store/metric/head_index.h"
#include "store/metric/label_copies.h"
#include "store/metric/manifest.h"
#include "store/metric/metric_store.h"
#include "store/metric/part_reader.h"
#include "store/shelf/lifecycle.h"

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <string>
#include <vector>

namespace belfry::store {

/// An epoch, and once it is frozen, what its file holds beside the samples.
struct MetricHead : HeadEpoch {
    using HeadEpoch::HeadEpoch;
    std::vector<Slot> changed_slots;
    std::vector<model::MetricMetadata> changed_metadata;
    std::atomic<bool> has_changes{false};
};

/// Everything a reader sees, as one immutable value that is swapped whole.
struct MetricView {
    MetricManifest manifest;
    std::vector<std::shared_ptr<MetricHead>> epochs;       // oldest first; the last one is filled
    std::vector<std::shared_ptr<const MetricFile>> seals;  // by seq
    std::vector<std::shared_ptr<const MetricFile>> parts;  // by seq, late files too

    [[nodiscard]] Status open(const std::string& directory, const FileEntry& entry, kv::Origin* origin);
    void add(FileKind kind, std::shared_ptr<const MetricFile> file);
    void leave_out(const std::set<std::string>& gone);
    [[nodiscard]] const kv::ReadFile* find(const std::string& name) const;
    /// The times of the samples in the seals, inclusive; the first is the greater one if there are none.
    [[nodiscard]] std::pair<int64_t, int64_t> sealed_times() const;
};

/// After the life cycle's locks: index_.mutex(), then the shelf's or an epoch's own.
class MetricStoreImpl final : public Lifecycle<MetricStore, MetricView, MetricHead> {
  public:
    MetricStoreImpl(FileSystem& files, Clock& clock, Options options);
    [[nodiscard]] Status recover_with_series();

    model::DataChanges changes_since(const model::Revision& known) const override;
    Status apply(const model::MetricBatch& batch, uint64_t offset) override;
    void head_labels(std::span<const model::HeadId> ids,
                     const std::function<void(size_t place, std::string_view canonical)>& visit) const override;
    void for_each_head_series(const std::function<void(model::HeadId id, model::LabelsView labels, int32_t logged_day)>&
                                  visit) const override;
    model::HeadId next_head_id() const override;

    void clean_tombstones() override { clean_wanted_.store(true, std::memory_order_relaxed); }

    Result<std::unique_ptr<MetricSelection>> select(std::string_view tenant,
                                                    const model::Matchers& matchers,
                                                    model::TimeRange range,
                                                    uint64_t series_max,
                                                    const ReadContext& caller) const override;
    Result<std::vector<std::string>> label_names(const MetricScope& scope) const override;
    Result<std::vector<std::string>> label_values(const MetricScope& scope, std::string_view name) const override;
    Result<std::vector<model::Labels>> series(const MetricScope& scope) const override;
    Result<std::vector<std::string>> tenants(const MetricScope& scope) const override;

    Result<std::vector<SeriesExemplars>> exemplars(std::string_view tenant,
                                                   const model::Matchers& matchers,
                                                   model::TimeRange range,
                                                   uint64_t series_max,
                                                   const ReadContext& caller) const override;

    MetricStoreStatus status() const override;
    Cardinality cardinality(std::string_view tenant, size_t limit) const override;
    std::vector<MetricName> metrics(std::string_view tenant, std::string_view prefix, size_t limit) const override;
    std::vector<model::MetricMetadata> metadata(std::string_view tenant,
                                                std::string_view name,
                                                size_t limit) const override;

  private:
    /// Slots (ascending) with samples in the scope's range; under the index's lock.
    [[nodiscard]] Result<std::vector<Slot>> slots_in_scope(const MetricView& v, const MetricScope& scope) const;

    /// Valid while the index is locked.
    [[nodiscard]] std::vector<std::string_view> values_in_range(const MetricView& v,
                                                                std::string_view name,
                                                                model::TimeRange range) const;

    using VisitPart = std::function<Status(const MetricFile& part, PartIndex& index, const ReadContext& context)>;
    /// The parts in the scope's range. One whose index is corrupt is skipped, if the scope's context allows it.
    /// `name`: the label whose values are listed, if any.
    [[nodiscard]] Status for_each_part(const MetricView& v,
                                       const MetricScope& scope,
                                       std::string_view name,
                                       const VisitPart& visit) const;

    using MetadataKey = std::pair<std::string, std::string>;  // tenant, name
    /// What one output file of a fold is made of.
    struct FoldPlan {
        int32_t first_day = 0;
        int32_t last_day = 0;
        uint64_t seal_samples = 0;
        std::vector<FileEntry> inputs;  // by seq
        bool whole_span = true;         // no older file of the span is left out
        bool from_seals = false;
        uint64_t records_seq = 0;  // the span has records, made of its files below this number
    };

    // recover.cpp
    [[nodiscard]] Status put_first_seal_aside();
    Status recover_file(const FileEntry& entry, MetricView& next) override;

    // store.cpp
    HeadLoad load_of(const MetricHead& head) const override;
    bool is_flush_due(const MetricHead& head, int64_t since_flush_ms) const override;
    bool is_compaction_due(uint64_t flushed_items) override;
    /// Under write_mutex_.
    [[nodiscard]] bool is_idle() const;

    // seal.cpp
    std::shared_ptr<MetricHead> new_head() override;
    Result<FileEntry> write_head(const MetricHead& head, uint64_t seq, MetricView& next) override;
    [[nodiscard]] Result<uint64_t> write_series_file(const std::string& name,
                                                     uint64_t seq,
                                                     const std::vector<Slot>& slots);

    // exemplars.cpp
    /// Of the seals. Counts those that lie in no span of the plans: they have no file to go to.
    [[nodiscard]] Result<std::set<Slot>> slots_with_exemplars(const MetricView& v,
                                                              const std::vector<FoldPlan>& plans,
                                                              const ReadContext& context) const;
    /// How many a series may keep in a file that is made of these (files and where their table is).
    [[nodiscard]] Result<size_t> exemplars_a_series(const std::vector<std::pair<const MetricFile*, size_t>>& files,
                                                    const ReadContext& context) const;

    // erase.cpp
    [[nodiscard]] Status erase(const model::MetricBatch& batch);
    [[nodiscard]] Status metric_names(const MetricView& v,
                                      const model::MetricDeletion& deletion,
                                      std::set<MetadataKey>& names) const;
    [[nodiscard]] Status forget_metadata(const std::set<MetadataKey>& names);
    [[nodiscard]] Result<bool> has_family(const MetadataKey& key) const;

    // fold.cpp; under compaction_mutex_
    Status merge(bool everything) override;
    /// `dropped`: the series that the new series file leaves out.
    [[nodiscard]] Status write_parts(const MetricView& v,
                                     bool everything,
                                     const std::vector<Slot>& dropped,
                                     Compaction& job);
    [[nodiscard]] static Result<std::map<int32_t, uint64_t>> samples_by_day(const MetricView& v, const Compaction& job);
    [[nodiscard]] std::vector<FoldPlan> plan_fold(const MetricView& v,
                                                  const std::map<int32_t, uint64_t>& days,
                                                  bool everything) const;
    [[nodiscard]] Status write_part(const MetricView& v,
                                    const FoldPlan& plan,
                                    const std::vector<Slot>& slots,
                                    Compaction& job);
    /// Series that were not logged today or yesterday and have no samples in the head; ascending.
    [[nodiscard]] std::vector<Slot> forgotten(const MetricView& v);
    /// After a fold: only epochs, and seals that were flushed during it, hold samples of slots.
    void evict(const std::vector<Slot>& candidates);

    // keep.cpp; under compaction_mutex_
    /// A span of days whose files are to be written anew.
    struct KeepPlan {
        int32_t first_day = 0;
        int32_t last_day = 0;
        std::vector<FileEntry> inputs;  // by seq
        uint64_t rules = 0;             // what is due for it
        bool by_rules = false;          // not all files had that
        bool must = false;              // erased samples, or samples that came after records
    };
    Status rewrite(bool all) override;
    [[nodiscard]] Result<bool> keep_one();
    [[nodiscard]] std::vector<KeepPlan> plan_keep(const MetricView& v, bool clean) const;
    [[nodiscard]] uint64_t rules_due(int32_t last_day) const;
    [[nodiscard]] Result<bool> rules_concern(const MetricView& v, const KeepPlan& plan) const;
    [[nodiscard]] Status rewrite_span(const MetricView& v, const KeepPlan& plan, Compaction& job);
    [[nodiscard]] bool is_due(const RetentionRule& rule, int32_t last_day) const;
    [[nodiscard]] bool is_due(const DownsampleRule& rule, int32_t last_day, int64_t age_ms) const;
    [[nodiscard]] static Result<std::vector<std::string>> tenants_of(const PartIndex& index);

    const Options options_;

    // under compaction_mutex_
    int64_t last_keep_ms_ = 0;
    bool keep_goes_on_ = false;        // more spans are due
    size_t keep_planned_ = 0;          // when this run of rewriting began
    bool series_file_is_old_ = false;  // it names metadata that is gone

    LabelCopies label_copies_;  // under flush_mutex_

    // under write_mutex_, which also orders writes against the removal of series
    std::vector<Slot> changed_slots_;
    std::set<MetadataKey> changed_metadata_;
    int64_t last_apply_ms_ = 0;  // monotonic
    int64_t usual_gap_ms_ = 0;   // the longest lately

    HeadIndex index_;
    std::atomic<int32_t> record_day_{0};  // of the last series record since startup; it follows the clock backward too
    std::atomic<uint64_t> applied_samples_{0};
    std::atomic<uint64_t> out_of_order_samples_{0};
    std::atomic<uint64_t> dropped_samples_{0};
    std::atomic<bool> clean_wanted_{false};
    std::atomic<bool> fold_wanted_{false};  // so that the head forgets deleted series

    mutable std::mutex metadata_mutex_;  // guards metadata_
    std::map<MetadataKey, model::MetricMetadata> metadata_;
};

}  // namespace belfry::store
