#include "base/log.h"
#include "store/metric/chunk_table.h"
#include "store/metric/exemplar_table.h"
#include "store/metric/hidden.h"
#include "store/metric/merge.h"
#include "store/metric/part_writer.h"
#include "store/metric/series_table.h"
#include "store/metric/stats.h"
#include "store/metric/store_impl.h"

// A fold makes parts of all seals. Parts lie in spans of days that never overlap; a span has a stack of files, newest on top.
// What is new is merged with the files on top of the stack as long as they are not much larger, so that a few late samples
// do not rewrite a day, and a day is rewritten a few times only. Days long past that hold little share one span, so that
// sparse back-fill does not end in a file a day.

namespace belfry::store {
namespace {

constexpr uint64_t MERGE_RATIO = 4;  // a file of the stack is rewritten when it is at most this much larger
constexpr uint64_t SHARED_SPAN_SAMPLES_MAX = 4'000'000;  // about 3 MB
constexpr size_t SMALL_SPANS_MERGED = 8;                 // neighbouring small spans become one when there are this many
constexpr int64_t RETENTION_PER_SPAN = 32;  // a span is at most this fraction of the retention: what is kept too long
constexpr int64_t AGE_PER_SPAN = 8;         // the same of the age at which a rule falls due
constexpr uint64_t FOLD_COLUMN_CACHE_BYTES = 64ULL << 20;

/// One input of a merge, at its current series.
struct Source {
    const MetricFile* part = nullptr;  // null: the seals, by slot
    std::unique_ptr<PartIndex> index;
    std::vector<std::unique_ptr<ChunkReader>> readers;       // of a part: one; of the seals: one each
    std::vector<uint64_t> seqs;                              // of the readers' files
    std::vector<std::unique_ptr<ExemplarReader>> exemplars;  // of the readers' files
    const std::vector<Slot>* slots = nullptr;
    uint32_t at = 0;
    std::string labels;

    [[nodiscard]] size_t count() const { return part != nullptr ? part->meta.series : slots->size(); }
    [[nodiscard]] uint32_t id() const { return part != nullptr ? at : (*slots)[at]; }
    Status load(const HeadIndex& head, const ReadContext& context) {
        if (part != nullptr) return index->next_labels(at, context, labels);
        labels.clear();
        if (at >= count()) return {};
        const std::shared_lock lock(head.mutex());
        head.append_labels(id(), true, labels);
        return {};
    }
};

}  // namespace

Status MetricStoreImpl::merge(bool everything) {
    const std::shared_ptr<const MetricView> before = shelf_.view();
    const bool replaces_series = !before->seals.empty() || series_file_is_old_;
    const std::vector<Slot> dropped = forgotten(*before);
    TRY(replace_files("fold", [&](Compaction& job) { return write_parts(*before, everything, dropped, job); }));
    series_file_is_old_ = false;
    if (shelf_.view()->seals.empty()) fold_wanted_ = false;
    if (replaces_series) evict(dropped);
    return {};
}

Status MetricStoreImpl::write_parts(const MetricView& v,
                                    bool everything,
                                    const std::vector<Slot>& dropped,
                                    Compaction& job) {
    const bool replaces_series = !v.seals.empty() || series_file_is_old_;
    std::vector<FileEntry> flushed = v.manifest.files;
    std::erase_if(flushed, [](const FileEntry& file) { return is_in_span(file.kind); });
    if (replaces_series) TRY(job.take(flushed));
    const std::vector<FoldPlan> plans = plan_fold(v, TRY(samples_by_day(v, job)), everything);
    for (const FoldPlan& plan : plans)
        TRY(job.take(plan.inputs));

    std::vector<Slot> slots;
    const std::set<Slot> with_exemplars = TRY(slots_with_exemplars(v, plans, job.reading()));
    {
        const std::shared_lock lock(index_.mutex());
        index_.for_each([&](Slot slot) {
            if (with_exemplars.contains(slot) ||
                index_.overlaps(slot, std::numeric_limits<int64_t>::min(), std::numeric_limits<int64_t>::max()))
                slots.push_back(slot);
        });
        index_.sort_by_labels(slots);
    }
    for (size_t i = 0; i < plans.size(); i++) {
        housekeeping_.show(fmt::format("compact days {} to {}", plans[i].first_day, plans[i].last_day),
                           static_cast<double>(i) / static_cast<double>(plans.size()));
        TRY(write_part(v, plans[i], slots, job));
        shelf_.crash_point("fold.part");
    }
    if (!replaces_series) return {};
    std::vector<Slot> kept;
    {
        const std::shared_lock lock(index_.mutex());
        index_.for_each([&](Slot slot) {
            if (!std::binary_search(dropped.begin(), dropped.end(), slot)) kept.push_back(slot);
        });
    }
    const uint64_t seq = job.new_seq();
    const std::string name = file_name(FileKind::series, 0, seq);
    const uint64_t bytes = TRY(write_series_file(name, seq, kept));
    job.add({name, FileKind::series, seq, 0, 0, 0, 0, kept.size(), 0, bytes});
    return {};
}

// Exact: every time column is decoded once and weighted by the chunks that use it.
Result<std::map<int32_t, uint64_t>> MetricStoreImpl::samples_by_day(const MetricView& v, const Compaction& job) {
    std::map<int32_t, uint64_t> days;
    for (const auto& seal : v.seals) {
        std::unordered_map<uint32_t, uint64_t> uses;
        TRY(for_each_by_id(*seal->file, SLAB, job.reading(), [&](uint32_t, std::string_view record) -> Status {
            ByteReader in(record);
            uint8_t kind = 0;
            uint64_t column = 0;
            if (!in.le(&kind) || !in.varint(&column)) return make_error(Code::corrupt, "{}: bad chunk", seal->name);
            uses[static_cast<uint32_t>(column)]++;
            return {};
        }));
        ColumnCache cache(0);
        ChunkReader reader(*seal->file, seal->number, cache, job.reading());
        for (const auto& [column, count] : uses) {
            TRY(job.checkpoint());
            const TimeColumn times = TRY(reader.all_times(column));
            for (size_t begin = 0; times && begin < times->size();) {
                const int32_t day = day_of((*times)[begin]);
                size_t end = begin + 1;
                while (end < times->size() && day_of((*times)[end]) == day)
                    end++;
                days[day] += (end - begin) * count;
                begin = end;
            }
        }
    }
    return days;
}

std::vector<MetricStoreImpl::FoldPlan> MetricStoreImpl::plan_fold(const MetricView& v,
                                                                  const std::map<int32_t, uint64_t>& days,
                                                                  bool everything) const {
    const int32_t today = day_of(kept_now_ms());
    const int64_t retention_days = std::max<int64_t>(1, current_retention_ms(options_.config) / DAY_MS);
    int64_t span_days_max = std::max<int64_t>(1, retention_days / RETENTION_PER_SPAN);
    // rules fall due for a span as a whole
    const auto follow = [&](int64_t age_ms) {
        span_days_max = std::min(span_days_max, std::max<int64_t>(1, age_ms / DAY_MS / AGE_PER_SPAN));
    };
    for (const RetentionRule& rule : options_.config.retention_rules)
        follow(rule.keep_ms);
    for (const DownsampleRule& rule : options_.config.downsample_rules)
        follow(rule.after_ms);
    const auto expired = [&](int32_t day) {
        return (static_cast<int64_t>(day) + 1) * DAY_MS <= kept_now_ms() - expiry_age_ms(options_.config);
    };

    // days that still grow keep a file of their own; past days and future ones do not share
    const auto side = [&](int32_t day) { return day < today - 1 ? -1 : day > today + 1 ? 1 : 0; };

    // the spans there are, with their stacks
    std::map<int32_t, FoldPlan> spans;  // by first day
    for (const auto& file : v.manifest.files) {
        if (!is_in_span(file.kind)) continue;
        FoldPlan& span = spans[file.first_day];
        span.first_day = file.first_day;
        span.last_day = file.last_day;
        if (file.kind == FileKind::records)
            span.records_seq = std::max(span.records_seq, file.seq);
        else
            span.inputs.push_back(file);
    }
    // What records were made of stays as it is beside them; keeping rewrites such a span whole.
    for (auto& [day, span] : spans) {
        const uint64_t seq = span.records_seq;
        if (seq == 0) continue;
        const size_t before = span.inputs.size();
        std::erase_if(span.inputs, [&](const auto& f) { return f.seq < seq; });
        span.whole_span = span.inputs.size() == before;
    }
    // samples of the seals: into the spans, or into new ones
    std::optional<int32_t> open_span;  // a new span that may still grow
    for (const auto& [day, samples] : days) {
        if (expired(day)) continue;
        auto it = spans.upper_bound(day);
        if (it != spans.begin() && std::prev(it)->second.last_day >= day) {
            FoldPlan& span = std::prev(it)->second;
            span.seal_samples += samples;
            span.from_seals = true;
            continue;
        }
        const bool is_hot = side(day) == 0;
        if (open_span && !is_hot) {
            FoldPlan& span = spans.at(*open_span);
            const auto next_span = spans.upper_bound(*open_span);
            const bool is_free = next_span == spans.end() || next_span->first > day;
            if (is_free && side(day) == side(span.first_day) && day - span.first_day < span_days_max &&
                span.seal_samples + samples <= SHARED_SPAN_SAMPLES_MAX) {
                span.last_day = day;
                span.seal_samples += samples;
                continue;
            }
        }
        FoldPlan fresh;
        fresh.first_day = day;
        fresh.last_day = day;
        fresh.seal_samples = samples;
        fresh.from_seals = true;
        spans[day] = std::move(fresh);
        open_span = is_hot ? std::nullopt : std::optional(day);
    }
    const auto samples_of = [](const FoldPlan& span) {
        uint64_t total = span.seal_samples;
        for (const auto& file : span.inputs)
            total += file.items;
        return total;
    };

    std::vector<FoldPlan> plans;
    for (auto it = spans.begin(); it != spans.end();) {
        // neighbours that are small and cold become one span
        auto end = std::next(it);
        size_t count = 1;
        bool new_samples = it->second.from_seals;
        uint64_t total = samples_of(it->second);
        const int group = side(it->second.first_day);
        if (group != 0 && it->second.records_seq == 0 && side(it->second.last_day) == group &&
            total <= SHARED_SPAN_SAMPLES_MAX) {
            while (end != spans.end() && side(end->second.first_day) == group && side(end->second.last_day) == group &&
                   end->second.records_seq == 0 && end->second.last_day - it->second.first_day < span_days_max &&
                   total + samples_of(end->second) <= SHARED_SPAN_SAMPLES_MAX) {
                total += samples_of(end->second);
                new_samples = new_samples || end->second.from_seals;
                count++;
                ++end;
            }
        }
        if (count >= (everything ? 2 : SMALL_SPANS_MERGED)) {
            FoldPlan merged;
            merged.first_day = it->second.first_day;
            merged.last_day = std::prev(end)->second.last_day;
            merged.from_seals = new_samples;
            for (; it != end; ++it) {
                merged.seal_samples += it->second.seal_samples;
                merged.inputs.insert(merged.inputs.end(), it->second.inputs.begin(), it->second.inputs.end());
            }
            std::sort(merged.inputs.begin(), merged.inputs.end(),
                      [](const auto& a, const auto& b) { return a.seq < b.seq; });
            plans.push_back(std::move(merged));
            continue;
        }
        FoldPlan span = std::move(it->second);
        ++it;
        if (!span.from_seals && !everything) continue;
        uint64_t taken = span.seal_samples;
        uint64_t taken_bytes = 0;
        size_t kept = span.inputs.size();
        for (; kept > 0; --kept) {
            const FileEntry& file = span.inputs[kept - 1];
            if (!fits_part(file, taken_bytes, part_bytes_max()) || (!everything && file.items > taken * MERGE_RATIO))
                break;
            taken += file.items;
            taken_bytes += file.bytes;
        }
        span.inputs.erase(span.inputs.begin(), span.inputs.begin() + static_cast<ptrdiff_t>(kept));
        span.whole_span = span.whole_span && kept == 0;
        if (!span.from_seals && span.inputs.size() < 2) continue;
        plans.push_back(std::move(span));
    }
    return plans;
}

Status MetricStoreImpl::write_part(const MetricView& v,
                                   const FoldPlan& plan,
                                   const std::vector<Slot>& slots,
                                   Compaction& job) {
    const uint64_t seq = job.new_seq();
    const model::TimeRange range{static_cast<int64_t>(plan.first_day) * DAY_MS,
                                 (static_cast<int64_t>(plan.last_day) + 1) * DAY_MS};
    ColumnCache cache(FOLD_COLUMN_CACHE_BYTES);
    std::vector<Source> sources;
    std::vector<std::pair<const MetricFile*, size_t>> exemplar_files;
    for (const auto& input : plan.inputs) {
        Source source;
        for (const auto& part : v.parts) {
            if (part->name == input.name) source.part = part.get();
        }
        INVARIANT(source.part != nullptr, "the manifest names open parts");
        source.index = std::make_unique<PartIndex>(*source.part);
        source.readers.push_back(
            std::make_unique<ChunkReader>(*source.part->file, source.part->number, cache, job.reading()));
        source.seqs.push_back(source.part->meta.seq);
        source.exemplars.push_back(std::make_unique<ExemplarReader>(*source.part->file, PART_EXM, job.reading()));
        exemplar_files.emplace_back(source.part, PART_EXM);
        sources.push_back(std::move(source));
    }
    if (plan.from_seals) {
        Source source;
        source.slots = &slots;
        for (const auto& seal : v.seals) {
            auto exemplars = std::make_unique<ExemplarReader>(*seal->file, SEAL_EXM, job.reading());
            const bool no_samples =
                seal->meta.samples == 0 || seal->meta.min_ms >= range.to_ms || seal->meta.max_ms < range.from_ms;
            if (no_samples && !TRY(exemplars->any())) continue;
            source.exemplars.push_back(std::move(exemplars));
            exemplar_files.emplace_back(seal.get(), SEAL_EXM);
            source.readers.push_back(std::make_unique<ChunkReader>(*seal->file, seal->number, cache, job.reading()));
            source.seqs.push_back(seal->meta.seq);
        }
        sources.push_back(std::move(source));  // last: newest
    }
    for (Source& source : sources)
        TRY(source.load(index_, job.reading()));
    const size_t exemplars_kept = TRY(exemplars_a_series(exemplar_files, job.reading()));

    const FileKind kind = plan.whole_span ? FileKind::part : FileKind::late;
    const std::string name = file_name(kind, plan.first_day, seq);
    auto writer = TRY(PartWriter::create(shelf_.path(name)));
    const Hidden hidden(v.manifest, options_.config.retention_rules, kept_now_ms());
    const bool hides = hidden.hides_samples("", range);
    std::vector<HiddenRange> erased;
    std::string labels;
    model::SampleColumns samples;
    model::SampleColumns layer;
    model::SampleColumns newer;
    std::vector<model::Exemplar> exemplars;
    std::vector<model::Exemplar> found_exemplars;
    for (;;) {
        const Source* lowest = nullptr;
        for (const Source& source : sources) {
            if (source.at >= source.count()) continue;
            if (lowest == nullptr ||
                model::compare(model::LabelsView(source.labels), model::LabelsView(lowest->labels)) < 0)
                lowest = &source;
        }
        if (lowest == nullptr) break;
        TRY(job.checkpoint());
        labels = lowest->labels;
        samples.clear();
        exemplars.clear();
        model::TimeRange kept = range;
        if (hides) {
            const model::LabelsView view(labels);
            erased.clear();
            hidden.erased(view.tenant(), view, range, erased);
            kept.from_ms = std::max(kept.from_ms, hidden.kept_from_ms(view.tenant(), view));
        }
        for (Source& source : sources) {
            if (source.at >= source.count() || source.labels != labels) continue;
            ReadCounts counts;
            for (size_t r = 0; r < source.readers.size() && kept.from_ms < kept.to_ms; r++) {
                layer.clear();
                newer.clear();
                TRY(source.readers[r]->read(source.id(), kept, layer, newer, counts));
                for (const HiddenRange& gone : erased) {
                    if (source.seqs[r] >= gone.below_seq) continue;
                    cut(layer, gone.range);
                    cut(newer, gone.range);
                }
                overlay(samples, layer);
                overlay(samples, newer);
                found_exemplars.clear();
                TRY(source.exemplars[r]->read(source.id(), kept, found_exemplars));
                for (model::Exemplar& e : found_exemplars)
                    if (!is_erased(erased, source.seqs[r], e.time_ms)) exemplars.push_back(std::move(e));
            }
            source.at++;
            TRY(source.load(index_, job.reading()));
        }
        put_in_order(exemplars);
        if (exemplars.size() > exemplars_kept) {
            stats::exemplars_dropped.add(exemplars.size() - exemplars_kept);
            exemplars.erase(exemplars.begin(), exemplars.end() - static_cast<ptrdiff_t>(exemplars_kept));
        }
        if (!samples.empty() || !exemplars.empty()) TRY(writer->add(model::LabelsView(labels), samples, exemplars));
    }
    if (writer->series_count() == 0) return {};
    PartMeta meta;
    meta.kind = kind;
    meta.seq = seq;
    shelf_.crash_point("fold.before_sync");
    const uint64_t bytes = TRY(writer->finish(meta));
    log_debug("store", "part written",
              {{"file", name}, {"samples", meta.samples}, {"series", meta.series}, {"bytes", bytes}});
    job.add(
        {name, kind, seq, plan.first_day, plan.last_day, meta.min_ms, meta.max_ms, meta.series, meta.samples, bytes});
    return {};
}

// ---------------------------------------------------------------- the head after a fold

std::vector<Slot> MetricStoreImpl::forgotten(const MetricView& v) {
    std::vector<Slot> slots;
    {
        const std::shared_lock lock(index_.mutex());
        const int32_t oldest = record_day_.load() - 1;
        index_.for_each([&](Slot slot) {
            if (index_.logged_day(slot) < oldest) slots.push_back(slot);
        });
    }
    std::vector<EpochMark> marks;
    for (const auto& epoch : v.epochs) {
        epoch->mark(slots, {std::numeric_limits<int64_t>::min(), std::numeric_limits<int64_t>::max()}, marks);
        size_t kept = 0;
        for (size_t i = 0; i < slots.size(); i++) {
            if (marks[i].empty()) slots[kept++] = slots[i];
        }
        slots.resize(kept);
    }
    // A seal that is flushed during the fold must not define a series that the fold then drops.
    const std::lock_guard write_lock(write_mutex_);
    std::vector<Slot> pending = changed_slots_;
    for (const auto& epoch : v.epochs)
        pending.insert(pending.end(), epoch->changed_slots.begin(), epoch->changed_slots.end());
    std::sort(pending.begin(), pending.end());
    std::erase_if(slots, [&](Slot slot) { return std::binary_search(pending.begin(), pending.end(), slot); });
    return slots;
}

void MetricStoreImpl::evict(const std::vector<Slot>& candidates) {
    const std::lock_guard flush_lock(flush_mutex_);
    const std::lock_guard write_lock(write_mutex_);
    const std::lock_guard lock(index_.mutex());
    const std::pair<int64_t, int64_t> sealed = shelf_.view()->sealed_times();
    index_.for_each([&](Slot slot) {
        const bool is_sealed = sealed.first <= sealed.second && index_.overlaps(slot, sealed.first, sealed.second + 1);
        index_.reset_range(slot, is_sealed ? sealed.first : INT64_MAX, is_sealed ? sealed.second : INT64_MIN);
    });
    // those that were logged again meanwhile stay
    std::vector<Slot> gone;
    for (const Slot slot : candidates) {
        if (index_.logged_day(slot) < record_day_.load() - 1) gone.push_back(slot);
    }
    index_.remove(gone);
    index_.drop_shared_labels();  // the next query makes those that are still wanted
    stats::head_series.set(static_cast<double>(index_.series_count()));
}

}  // namespace belfry::store
