#include "store/kv/prefetch.h"
#include "store/metric/hidden.h"
#include "store/metric/selection.h"

namespace belfry::store {
namespace {

// Selections of fewer series copy their labels; larger ones borrow them from the head.
constexpr size_t SHARE_LABELS_MIN = 400;

Error too_many_series(uint64_t series_max) {
    return make_error(Code::exhausted, "the query selects more than {} series. Add a filter", series_max);
}

bool overlaps(const MetricFile& file, model::TimeRange range) {
    return file.meta.min_ms < range.to_ms && file.meta.max_ms >= range.from_ms;
}

bool is_inside(const MetricFile& file, model::TimeRange range) {
    return file.meta.min_ms >= range.from_ms && file.meta.max_ms < range.to_ms;
}

Status touch_labels(PartIndex& index, const Ids& ids, uint64_t series_max) {
    if (series_max != 0 && ids.size() > series_max) return too_many_series(series_max);
    std::string labels;
    for (const uint32_t id : ids) {
        labels.clear();
        TRY(index.append_labels(id, true, labels));
    }
    return {};
}

/// The places of the parts in the range.
std::vector<size_t> parts_in(const MetricView& view, model::TimeRange range) {
    std::vector<size_t> out;
    for (size_t p = 0; p < view.parts.size(); ++p)
        if (overlaps(*view.parts[p], range)) out.push_back(p);
    return out;
}

/// Which series of a file have samples in a range that begins or ends inside of it: the file's own times say nothing of
/// them. One thread.
class SeriesInRange {
  public:
    SeriesInRange(const MetricFile& file, model::TimeRange range, const ReadContext& context)
        : all_(is_inside(file, range) || file.meta.resolution_ms != 0),
          range_(range),
          reader_(*file.file, file.number, columns_, context) {}

    [[nodiscard]] bool has_all() const { return all_; }
    [[nodiscard]] Result<bool> has(uint32_t id) { return all_ ? Result<bool>(true) : reader_.has_sample(id, range_); }
    [[nodiscard]] Result<bool> has_any(const PartIndex::ReadSeries& series) {
        const Ids* ids = TRY(series());
        for (const uint32_t id : *ids)
            if (TRY(has(id))) return true;
        return false;
    }

  private:
    static constexpr uint64_t COLUMNS_BYTES_MAX = 16 << 20;
    const bool all_;
    const model::TimeRange range_;
    ColumnCache columns_{COLUMNS_BYTES_MAX};
    ChunkReader reader_;
};

}  // namespace

Result<std::unique_ptr<MetricSelection>> MetricStoreImpl::select(std::string_view tenant,
                                                                 const model::Matchers& matchers,
                                                                 model::TimeRange range,
                                                                 uint64_t series_max,
                                                                 const ReadContext& caller) const {
    TRY(open_deferred(range.from_ms));
    const ReadContext context = observed(caller);
    std::unique_ptr<StoreSelection> out;
    std::shared_ptr<const MetricView> seen;
    std::vector<size_t> runs = {0};
    std::string labels;
    {
        // The index is locked before the view is taken: a series leaves the index only after the view that has its samples in
        // a part is public.
        const std::shared_lock lock(index_.mutex());
        seen = shelf_.view();
        out = std::make_unique<StoreSelection>(seen, range, options_.config.column_cache_bytes_max, context);
        bool any_part = false;
        for (const auto& part : seen->parts)
            any_part = any_part || overlaps(*part, range);
        if (any_part) out->use_hashes();

        std::vector<Slot> slots = TRY(find_series(index_, tenant, matchers));
        std::vector<std::vector<EpochMark>> marks(seen->epochs.size());
        for (size_t e = 0; e < marks.size(); e++)
            seen->epochs[e]->mark(slots, range, marks[e]);
        const bool any_seal =
            std::any_of(seen->seals.begin(), seen->seals.end(), [&](const auto& s) { return overlaps(*s, range); });
        std::vector<Slot> kept;
        for (size_t i = 0; i < slots.size(); i++) {
            bool has_samples = any_seal && index_.overlaps(slots[i], range.from_ms, range.to_ms);
            for (const auto& m : marks)
                has_samples = has_samples || !m[i].empty();
            if (has_samples) kept.push_back(slots[i]);
        }
        if (series_max != 0 && kept.size() > series_max) return too_many_series(series_max);
        index_.sort_by_labels(kept);
        // the marks in the new order; `slots` ascends
        std::vector<std::vector<EpochMark>> kept_marks(marks.size(), std::vector<EpochMark>(kept.size()));
        std::vector<uint32_t> place;  // by slot, where that is less than searching for each
        if (kept.size() >= SHARE_LABELS_MIN && kept.size() * 16 > slots.back()) {
            place.resize(slots.back() + size_t{1});
            for (size_t i = 0; i < slots.size(); i++)
                place[slots[i]] = static_cast<uint32_t>(i);
        }
        for (size_t i = 0; i < kept.size(); i++) {
            const size_t at =
                !place.empty()
                    ? place[kept[i]]
                    : static_cast<size_t>(std::lower_bound(slots.begin(), slots.end(), kept[i]) - slots.begin());
            for (size_t e = 0; e < marks.size(); e++)
                kept_marks[e][i] = marks[e][at];
        }
        out->reserve(kept.size());
        if (kept.size() >= SHARE_LABELS_MIN) {
            std::vector<model::LabelsView> shared;
            auto keep_alive = index_.share_labels(kept, shared);
            out->add_head_series(kept, shared, index_, std::move(keep_alive));
        } else {
            for (const Slot slot : kept) {
                labels.clear();
                index_.append_labels(slot, false, labels);
                out->add_head_series(slot, index_.hash(slot), labels);
            }
        }
        out->set_marks(std::move(kept_marks));
    }
    TRY(context.report_losses(seen->manifest, range.from_ms, range.to_ms));
    const Hidden hidden(seen->manifest, options_.config.retention_rules, kept_now_ms());
    const std::vector<size_t> places = parts_in(*seen, range);
    const auto touch = [&](size_t i) -> Status {
        PartIndex index(*seen->parts[places[i]]);
        return touch_labels(index, TRY(find_series(index, tenant, matchers)), series_max);
    };
    const kv::Prefetcher prefetcher(places.size(), touch, kv::Prefetcher::WINDOW_MAX);
    for (size_t place = places.size(); place-- > 0;) {
        const size_t p = places[place];
        const MetricFile& part = *seen->parts[p];
        PartIndex index(part);
        Result<Ids> found = find_series(index, tenant, matchers);
        if (found) found = hidden.visible(part, index, tenant, *std::move(found));
        if (!found) {
            TRY(index.skip(context, found.error()));
            continue;
        }
        const Ids& ids = *found;
        if (series_max != 0 && ids.size() > series_max) return too_many_series(series_max);
        out->reserve(ids.size());
        runs.push_back(out->size());
        const auto add = [&](uint32_t id) -> Status {
            const Hash128 hash = TRY(index.hash(id));
            auto series = out->find(hash);
            if (!series) {
                labels.clear();
                TRY(index.append_labels(id, false, labels));
                series = out->add_series(hash, labels);
            }
            out->add_part(*series, static_cast<uint32_t>(p), id);
            return {};
        };
        for (const uint32_t id : ids)
            if (const Status added = add(id); !added) TRY(index.skip(context, added.error()));
        if (series_max != 0 && out->size() > series_max) return too_many_series(series_max);
    }
    out->finish(runs);
    if (hidden.hides_samples(tenant, range)) out->hide(hidden, tenant, range);
    return std::unique_ptr<MetricSelection>(std::move(out));
}

// ---------------------------------------------------------------- label sets

namespace {

/// Sorts by the eight bytes behind the common prefix, which decide most comparisons without reading the strings.
void sort_texts(std::vector<std::string_view>& texts) {
    if (texts.empty()) return;
    std::string_view prefix = texts.front();
    for (const std::string_view text : texts)
        prefix = {prefix.begin(), std::ranges::mismatch(prefix, text).in1};
    struct Keyed {
        uint64_t key = 0;
        std::string_view text;
    };
    std::vector<Keyed> keyed;
    keyed.reserve(texts.size());
    for (const std::string_view text : texts) {
        uint64_t key = 0;
        for (size_t i = prefix.size(); i < prefix.size() + sizeof key; ++i)
            key = key << 8 | (i < text.size() ? static_cast<unsigned char>(text[i]) : 0U);
        keyed.push_back({key, text});
    }
    // a merge sort: values arrive in ascending runs, such as host_1 to host_9
    std::stable_sort(keyed.begin(), keyed.end(),
                     [](const Keyed& a, const Keyed& b) { return a.key != b.key ? a.key < b.key : a.text < b.text; });
    std::ranges::transform(keyed, texts.begin(), &Keyed::text);
}

/// Strings without doubles, sorted at the end.
class TextSet {
  public:
    void add(std::string_view text) {
        if (texts_.find(text) == texts_.end()) texts_.insert(arena_.copy(text));
    }
    [[nodiscard]] bool has(std::string_view text) const { return texts_.find(text) != texts_.end(); }
    [[nodiscard]] std::vector<std::string> sorted(size_t limit) const {
        std::vector<std::string_view> views(texts_.begin(), texts_.end());
        sort_texts(views);
        if (limit != 0 && views.size() > limit) views.resize(limit);
        return {views.begin(), views.end()};
    }

  private:
    Arena arena_;
    std::unordered_set<std::string_view> texts_;
};

/// A value of a part's label that no other source has listed.
struct Candidate {
    std::string_view value;
    uint32_t first_series = 0;
    bool is_in_range = false;
};

/// Mostly the first series of a value is in range. Those are read in the order of the file, and the others only if needed.
Status check_candidates(const PartIndex& index,
                        std::string_view name,
                        SeriesInRange& in_range,
                        std::span<Candidate> candidates) {
    std::vector<Candidate*> by_series;
    for (Candidate& candidate : candidates)
        by_series.push_back(&candidate);
    std::ranges::sort(by_series, {}, [](const Candidate* one) { return one->first_series; });
    for (Candidate* candidate : by_series)
        candidate->is_in_range = TRY(in_range.has(candidate->first_series));
    if (std::ranges::all_of(candidates, &Candidate::is_in_range)) return {};
    auto next = candidates.begin();
    return index.for_each_posting_list(name,
                                       [&](std::string_view value, const PartIndex::ReadSeries& series) -> Status {
                                           if (next == candidates.end() || next->value != value) return {};
                                           if (!next->is_in_range) next->is_in_range = TRY(in_range.has_any(series));
                                           ++next;
                                           return {};
                                       });
}

/// Adds the values of a part's label that have a sample in the range to `values`, which stays sorted and distinct.
/// After an error, it adds those that it has found.
Status merge_values(const PartIndex& index,
                    std::string_view name,
                    SeriesInRange& in_range,
                    std::vector<std::string>& values) {
    const size_t known = values.size();
    size_t at = 0;
    std::vector<Candidate> candidates;
    Status listed =
        index.for_each_posting_list(name, [&](std::string_view value, const PartIndex::ReadSeries& series) -> Status {
            while (at < known && values[at] < value)
                ++at;
            if (at < known && values[at] == value) return {};
            if (in_range.has_all())
                candidates.push_back({.value = value, .is_in_range = true});
            else if (const Ids* ids = TRY(series()); !ids->empty())
                candidates.push_back({.value = value, .first_series = ids->front()});
            return {};
        });
    Status checked = in_range.has_all() ? Status() : check_candidates(index, name, in_range, candidates);
    values.reserve(known + candidates.size());
    for (const Candidate& candidate : candidates)
        if (candidate.is_in_range) values.emplace_back(candidate.value);
    std::inplace_merge(values.begin(), values.begin() + static_cast<ptrdiff_t>(known), values.end());
    TRY(std::move(listed));
    return checked;
}

/// The ids that any of the selectors accepts; without selectors all of the tenant.
Result<Ids> find_in_scope(const PostingSource& source, const MetricScope& scope) {
    if (scope.selectors.empty()) return find_series(source, scope.tenant, {});
    Ids found;
    for (const model::Matchers& matchers : scope.selectors)
        found = unite(found, TRY(find_series(source, scope.tenant, matchers)));
    if (scope.series_max != 0 && found.size() > scope.series_max) return too_many_series(scope.series_max);
    return found;
}

}  // namespace

Status MetricStoreImpl::for_each_part(const MetricView& v,
                                      const MetricScope& scope,
                                      std::string_view name,
                                      const VisitPart& visit) const {
    const ReadContext context = observed(scope.context);
    const std::vector<size_t> places = parts_in(v, scope.range);
    const auto touch = [&](size_t i) -> Status {
        PartIndex index(*v.parts[places[i]]);
        const bool reads_series = name != model::TENANT_LABEL && (!scope.selectors.empty() || index.has_tenants());
        if (reads_series) return touch_labels(index, TRY(find_in_scope(index, scope)), scope.series_max);
        return index.for_each_value(name, [](std::string_view) {});
    };
    const kv::Prefetcher prefetcher(places.size(), touch, kv::Prefetcher::WINDOW_MAX);
    for (const size_t place : places) {
        const auto& part = v.parts[place];
        PartIndex index(*part);
        if (const Status done = visit(*part, index, context); !done) TRY(index.skip(context, done.error()));
    }
    return context.report_losses(v.manifest, scope.range.from_ms, scope.range.to_ms);
}

Result<std::vector<std::string>> MetricStoreImpl::label_names(const MetricScope& scope) const {
    TRY(open_deferred(scope.range.from_ms));
    TextSet names;
    std::shared_ptr<const MetricView> seen;
    const bool whole_tenant = scope.selectors.empty() && scope.tenant == model::DEFAULT_TENANT;
    {
        const std::shared_lock lock(index_.mutex());
        seen = shelf_.view();
        const std::vector<Slot> slots = TRY(slots_in_scope(*seen, scope));
        for (const Slot slot : slots)
            index_.for_each_label(slot, [&](std::string_view name, std::string_view) { names.add(name); });
    }
    const Hidden hidden(seen->manifest, options_.config.retention_rules, kept_now_ms());
    TRY(for_each_part(
        *seen, scope, "", [&](const MetricFile& part, PartIndex& index, const ReadContext& context) -> Status {
            if (whole_tenant && !index.has_tenants() && !hidden.hides_series(part) && is_inside(part, scope.range)) {
                for (const auto& name : index.names())
                    names.add(name.name);
                return {};
            }
            SeriesInRange in_range(part, scope.range, context);
            // names by schema: each is looked at once
            std::set<const std::vector<uint32_t>*> schemas;
            for (const uint32_t id : TRY(hidden.visible(part, index, scope.tenant, TRY(find_in_scope(index, scope))))) {
                const auto* schema = TRY(index.schema(id));
                if (!schemas.contains(schema) && TRY(in_range.has(id))) schemas.insert(schema);
            }
            for (const auto* schema : schemas) {
                for (const uint32_t name : *schema)
                    names.add(index.names()[name].name);
            }
            return {};
        }));
    std::vector<std::string> out = names.sorted(0);
    std::erase(out, std::string(model::TENANT_LABEL));
    if (scope.limit != 0 && out.size() > scope.limit) out.resize(scope.limit);
    return out;
}

Result<std::vector<std::string>> MetricStoreImpl::label_values(const MetricScope& scope, std::string_view name) const {
    TRY(open_deferred(scope.range.from_ms));
    std::vector<std::string> listed;  // from the indexes that list exactly the values in scope; sorted
    TextSet values;                   // from the series of the others
    if (name == model::TENANT_LABEL) return std::vector<std::string>();
    std::shared_ptr<const MetricView> seen;
    const bool whole_tenant = scope.selectors.empty() && scope.tenant == model::DEFAULT_TENANT;
    {
        const std::shared_lock lock(index_.mutex());
        seen = shelf_.view();
        if (whole_tenant && !index_.has_tenants()) {
            std::vector<std::string_view> in_head = values_in_range(*seen, name, scope.range);
            sort_texts(in_head);
            listed.assign(in_head.begin(), in_head.end());
        } else {
            for (const Slot slot : TRY(slots_in_scope(*seen, scope))) {
                const std::string_view value = index_.value(slot, name);
                if (!value.empty()) values.add(value);
            }
        }
    }
    const Hidden hidden(seen->manifest, options_.config.retention_rules, kept_now_ms());
    TRY(for_each_part(
        *seen, scope, name, [&](const MetricFile& part, PartIndex& index, const ReadContext& context) -> Status {
            SeriesInRange in_range(part, scope.range, context);
            if (whole_tenant && !index.has_tenants() && !hidden.hides_series(part))
                return merge_values(index, name, in_range, listed);
            for (const uint32_t id : TRY(hidden.visible(part, index, scope.tenant, TRY(find_in_scope(index, scope))))) {
                const std::string_view value = TRY(index.value(id, name));
                if (!value.empty() && !values.has(value) && TRY(in_range.has(id))) values.add(value);
            }
            return {};
        }));
    std::vector<std::string> out = std::move(listed);
    if (std::vector<std::string> others = values.sorted(scope.limit); !others.empty()) {
        const auto middle =
            out.insert(out.end(), std::make_move_iterator(others.begin()), std::make_move_iterator(others.end()));
        std::inplace_merge(out.begin(), middle, out.end());
        out.erase(std::unique(out.begin(), out.end()), out.end());
    }
    if (scope.limit != 0 && out.size() > scope.limit) out.resize(scope.limit);
    return out;
}

Result<std::vector<std::string>> MetricStoreImpl::tenants(const MetricScope& scope) const {
    TRY(open_deferred(scope.range.from_ms));
    TextSet found;
    std::shared_ptr<const MetricView> seen;
    {
        const std::shared_lock lock(index_.mutex());
        seen = shelf_.view();
        index_.for_each_value(model::TENANT_LABEL, [&](std::string_view tenant, const Ids&) { found.add(tenant); });
    }
    TRY(for_each_part(
        *seen, scope, model::TENANT_LABEL, [&](const MetricFile&, PartIndex& index, const ReadContext&) -> Status {
            if (!index.has_tenants()) return {};
            return index.for_each_value(model::TENANT_LABEL, [&](std::string_view tenant) { found.add(tenant); });
        }));
    return found.sorted(0);
}

// Mostly the first series of a value is in range. Each round looks at a longer run of the series of all undecided values.
std::vector<std::string_view> MetricStoreImpl::values_in_range(const MetricView& v,
                                                               std::string_view name,
                                                               model::TimeRange range) const {
    std::vector<const HeadEpoch*> epochs;
    for (const auto& epoch : v.epochs)
        if (epoch->min_time_ms() < range.to_ms && epoch->max_time_ms() >= range.from_ms) epochs.push_back(epoch.get());
    const std::pair<int64_t, int64_t> sealed = v.sealed_times();
    const bool may_be_sealed = sealed.first < range.to_ms && sealed.second >= range.from_ms;
    if (epochs.empty() && !may_be_sealed) return {};
    struct Undecided {
        std::string_view value;
        std::span<const Slot> slots;  // not looked at yet
    };
    std::vector<Undecided> undecided;
    index_.for_each_value(name, [&](std::string_view value, const Ids& slots) { undecided.push_back({value, slots}); });
    std::vector<std::string_view> out;
    std::vector<Slot> slots;
    std::vector<std::vector<EpochMark>> marks(epochs.size());
    const auto is_in_range = [&](size_t i) {
        return std::ranges::any_of(marks, [&](const auto& of_epoch) { return !of_epoch[i].empty(); }) ||
               (may_be_sealed && index_.overlaps(slots[i], range.from_ms, range.to_ms));
    };
    for (size_t run = 1; !undecided.empty(); run *= 4) {
        slots.clear();
        for (const Undecided& one : undecided)
            for (const Slot slot : one.slots.first(std::min(run, one.slots.size())))
                slots.push_back(slot);
        for (size_t e = 0; e < epochs.size(); ++e)
            epochs[e]->mark(slots, range, marks[e]);
        size_t at = 0;
        size_t kept = 0;
        for (const Undecided& one : undecided) {
            const size_t end = at + std::min(run, one.slots.size());
            while (at < end && !is_in_range(at))
                ++at;
            if (at < end)
                out.push_back(one.value);
            else if (one.slots.size() > run)
                undecided[kept++] = {one.value, one.slots.subspan(run)};
            at = end;
        }
        undecided.resize(kept);
    }
    return out;
}

Result<std::vector<Slot>> MetricStoreImpl::slots_in_scope(const MetricView& v, const MetricScope& scope) const {
    std::vector<Slot> slots = TRY(find_in_scope(index_, scope));
    std::vector<bool> has(slots.size());
    std::vector<EpochMark> marks;
    for (const auto& epoch : v.epochs) {
        epoch->mark(slots, scope.range, marks);
        for (size_t i = 0; i < slots.size(); i++)
            has[i] = has[i] || !marks[i].empty();
    }
    std::vector<Slot> kept;
    for (size_t i = 0; i < slots.size(); i++) {
        if (has[i] || index_.overlaps(slots[i], scope.range.from_ms, scope.range.to_ms)) kept.push_back(slots[i]);
    }
    return kept;
}

Result<std::vector<model::Labels>> MetricStoreImpl::series(const MetricScope& scope) const {
    TRY(open_deferred(scope.range.from_ms));
    std::vector<model::Labels> out;
    static const model::Matchers EVERYTHING;
    const size_t count = std::max<size_t>(1, scope.selectors.size());
    // A part that reaches beyond the range has series without a sample in it.
    const auto seen = shelf_.view();
    const bool looks = std::any_of(seen->parts.begin(), seen->parts.end(), [&](const auto& part) {
        return overlaps(*part, scope.range) && !is_inside(*part, scope.range);
    });
    for (size_t i = 0; i < count; i++) {
        const auto selection = TRY(select(scope.tenant, scope.selectors.empty() ? EVERYTHING : scope.selectors[i],
                                          scope.range, scope.series_max, scope.context));
        const size_t middle = out.size();
        const auto labels = selection->series();
        model::SampleColumns newest;
        ReadCounts counts;
        for (size_t row = 0; row < labels.size(); ++row) {
            if (looks) TRY(selection->read_newest(row, scope.range, false, newest, counts));
            if (!looks || !newest.empty()) out.emplace_back(labels[row]);
        }
        std::inplace_merge(out.begin(), out.begin() + static_cast<ptrdiff_t>(middle), out.end(),
                           [](const auto& a, const auto& b) { return model::compare(a, b) < 0; });
        out.erase(std::unique(out.begin(), out.end()), out.end());
    }
    if (scope.limit != 0 && out.size() > scope.limit) out.resize(scope.limit);
    return out;
}

}  // namespace belfry::store
