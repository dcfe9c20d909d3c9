#include "base/log.h"
#include "store/kv/prefetch.h"
#include "store/trace/retried_spans.h"
#include "store/trace/stats.h"
#include "store/trace/store_impl.h"

namespace belfry::store {
namespace {

constexpr int64_t MS_NS = 1'000'000;

/// The spans from index `first` on, except for exact duplicates of earlier spans, which a flush drops too.
std::vector<uint32_t> distinct_spans_from(const SpanTable& table, size_t first) {
    std::vector<uint32_t> out;
    SpanOrder order;
    for (const SpanTable::Trace& trace : table.traces) {
        if (trace.last < first) continue;
        (void)order.settle(table, trace);
        for (const SpanOrder::Key& key : order.keys)
            if (key.place >= first) out.push_back(key.place);
    }
    return out;
}

// A file is dated by the last start of its traces, and their other spans may lie before and after that.
Status report_losses(const ReadContext& context, const Manifest& manifest, int64_t from_ns, int64_t to_ns) {
    constexpr int64_t NEAR_MS = TraceMerge::JOIN_GAP_NS / MS_NS;
    return context.report_losses(manifest, from_ns / MS_NS - NEAR_MS, to_ns / MS_NS + NEAR_MS);
}

}  // namespace

Result<std::unique_ptr<TraceStore>> TraceStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.directory));
    auto store = std::make_unique<TraceStoreImpl>(files, clock, std::move(options));
    TRY(store->recover().context("open the trace store"));
    return std::unique_ptr<TraceStore>(std::move(store));
}

TraceStoreImpl::TraceStoreImpl(FileSystem& files, Clock& clock, Options options)
    : Lifecycle(files,
                clock,
                trace_stats::shelf,
                {.folder = {options.directory, "spans", options.crash_point},
                 .retention = {.keep_ms = options.config.retention_ms, .bytes_max = options.config.retention_bytes},
                 .flush_interval_ms = options.config.seal_interval_ms,
                 .compaction_interval_ms = options.config.fold_interval_ms,
                 .head_bytes_max = options.config.head_bytes_max,
                 .head_bytes_key = "trace.head_bytes_max",
                 .check_values = check_trace_values,
                 .origin = options.origin,
                 .expiry_age_ms = [config = options.config] { return expiry_age_ms(config); },
                 .part_bytes_max = options.config.memory_bytes / 8}),
      options_(std::move(options)) {}

HeadLoad TraceStoreImpl::load_of(const SpanEpoch& head) const {
    const bool is_empty = head.spans == 0;
    return {is_empty, head.memory_bytes, is_empty ? INT64_MIN : head.newest_ns / MS_NS};
}

// ---------------------------------------------------------------- writing

model::DataChanges TraceStoreImpl::changes_since(const model::Revision& known) const {
    // Retention rules hide whole traces, so one span can change what is visible at any other time.
    return options_.config.retention_rules.empty() ? shelf_.changes().since(known) : model::DataChanges();
}

Status TraceStoreImpl::apply(std::string_view tenant, const model::SpanBatch& batch, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const kv::CachedPagesOnly no_downloads;
    const auto oldest = std::ranges::min_element(batch.spans, {}, &model::Span::start_ns);
    const bool lacks_files = oldest != batch.spans.end() && !open_deferred(oldest->start_ns / MS_NS).ok();
    const auto lock = TRY(begin_write());
    SpanEpoch& epoch = *live_;
    if (!batch.spans.empty()) {
        const std::shared_ptr<const TraceView> v = shelf_.view();
        const std::lock_guard epoch_lock(epoch.mutex);
        SpanRows& rows = epoch.tenants[std::string(tenant)];
        const uint64_t bytes_before = rows.memory_bytes();
        const size_t first_trace = rows.table().traces.size();
        rows.add(batch);
        mark_joined(*v, rows, tenant, first_trace);
        // Any of these traces may continue in a file whose index is not downloaded yet.
        for (size_t i = first_trace; lacks_files && i < rows.table().traces.size(); ++i)
            rows.set_joined(static_cast<uint32_t>(i));
        epoch.memory_bytes += rows.memory_bytes() - bytes_before;
        epoch.spans += batch.spans.size();
        const int64_t newest_ns = std::ranges::max_element(batch.spans, {}, &model::Span::start_ns)->start_ns;
        epoch.newest_ns = std::max<int64_t>(epoch.newest_ns, newest_ns);
        epoch.oldest_ns = std::min<int64_t>(epoch.oldest_ns, oldest->start_ns);
        shelf_.changes().record(oldest->start_ns / MS_NS, newest_ns / MS_NS);
    }
    applied_spans_.fetch_add(batch.spans.size(), std::memory_order_relaxed);
    trace_stats::spans_applied.add(batch.spans.size());
    set_applied(offset);
    return {};
}

void TraceStoreImpl::mark_joined(const TraceView& v,
                                 SpanRows& rows,
                                 std::string_view tenant,
                                 size_t first_trace) const {
    const auto& traces = rows.table().traces;
    if (first_trace == traces.size()) return;
    int64_t begin_ns = INT64_MAX;
    int64_t end_ns = INT64_MIN;
    for (size_t i = first_trace; i < traces.size(); ++i) {
        begin_ns = std::min(begin_ns, traces[i].begin_ns);
        end_ns = std::max(end_ns, traces[i].end_ns);
    }
    const auto is_near = [&](int64_t from_ns, int64_t to_ns) {
        return duration_ns_of({end_ns, from_ns}) <= TraceMerge::JOIN_GAP_NS &&
               duration_ns_of({to_ns, begin_ns}) <= TraceMerge::JOIN_GAP_NS;
    };
    for (const auto& file : v.files) {
        const auto place = file->find_tenant(tenant);
        if (!place || !is_near(file->tenants()[*place].begin_ns, file->tenants()[*place].end_ns)) continue;
        for (size_t i = first_trace; i < traces.size(); ++i)
            if (!traces[i].joined && file->may_have(*place, traces[i].id)) rows.set_joined(static_cast<uint32_t>(i));
    }
    for (const auto& epoch : v.epochs) {
        if (epoch == live_) continue;  // the others do not change any more
        const auto known = epoch->tenants.find(tenant);
        if (known == epoch->tenants.end()) continue;
        for (size_t i = first_trace; i < traces.size(); ++i)
            if (!traces[i].joined && known->second.find(traces[i].id)) rows.set_joined(static_cast<uint32_t>(i));
    }
}

// ---------------------------------------------------------------- reading

Status TraceStoreImpl::find(std::string_view tenant,
                            const model::TraceId& id,
                            const Meter& meter,
                            const Visit& visit,
                            const ReadContext& caller) const {
    const Readable readable = TRY(begin_read(INT64_MIN));
    const std::shared_ptr<const TraceView>& v = readable.view;
    HiddenSpans hidden(readable.deletions, v->files, tenant);
    const ReadContext context = observed(caller);
    TraceMerge merge({v->files, v->epochs}, tenant, meter, context, &spare_blocks_);
    const model::SpanBatch& trace = *TRY(merge.find(id));
    // The spans of a trace can be days apart, so any lost file may have had some.
    TRY(context.report_losses(v->manifest, INT64_MIN, INT64_MAX));
    visit(is_expired(tenant, trace, kept_now_ms()) ? model::SpanBatch() : hidden.remove_from(trace));
    return {};
}

Status TraceStoreImpl::scan(std::string_view tenant,
                            const model::TraceScan& scan,
                            const Meter& meter,
                            const VisitNext& visit,
                            const ReadContext& caller) const {
    const Readable readable = TRY(begin_read(scan.from_ns / MS_NS));
    const std::shared_ptr<const TraceView>& v = readable.view;
    HiddenSpans hidden(readable.deletions, v->files, tenant);
    const int64_t now_ms = kept_now_ms();
    const ReadContext context = observed(caller);
    TraceMerge merge({v->files, v->epochs}, tenant, meter, context, &spare_blocks_);
    TRY(report_losses(context, v->manifest, scan.from_ns, scan.to_ns));
    model::TraceScan wanted = scan;
    const bool has_rules = !options_.config.retention_rules.empty();
    if (has_rules) {  // they are about the service of a trace's root
        wanted.needs.ids = true;
        if (wanted.needs.keys) wanted.needs.keys->emplace_back(SERVICE_NAME);
        wanted.filter = [&](const model::SpanBatch& trace) {
            return !is_expired(tenant, trace, now_ms) && (!scan.filter || scan.filter(trace));
        };
    }
    hidden.add_needs(wanted.needs);
    if (!scan.whole_traces && !scan.needs.events && !has_rules && hidden.empty())
        return merge.scan_spans(wanted, [&](const model::SpanBatch& spans) -> Result<bool> { return visit(spans); });
    return merge.scan(wanted, TraceMerge::Order::newest_first,
                      [&](const model::SpanBatch& trace, bool) -> Result<bool> {
                          const model::SpanBatch& rest = hidden.remove_from(trace);
                          return rest.spans.empty() || is_expired(tenant, trace, now_ms) || visit(rest);
                      });
}

bool TraceStoreImpl::is_expired(std::string_view tenant, const model::SpanBatch& trace, int64_t now_ms) const {
    const std::optional<int64_t> retention_ms = retention_ms_of(trace, tenant, options_.config.retention_rules);
    return retention_ms && trace.spans.back().start_ns / MS_NS < now_ms - *retention_ms;
}

SeenCounts TraceStoreImpl::head_counts(const TraceView& v, size_t index, std::string_view tenant) const {
    const SpanEpoch& epoch = *v.epochs[index];
    const std::lock_guard counted_lock(epoch.counted_mutex);
    std::shared_lock lock(epoch.mutex);
    const auto rows = epoch.tenants.find(tenant);
    if (rows == epoch.tenants.end()) return {};
    SpanEpoch::Counted& counted = epoch.counted[rows->first];
    const SpanTable& table = rows->second.table();
    const size_t end = table.spans.size();
    if (counted.spans == end) return counted.names;
    lock.unlock();  // ingestion goes on while files are read
    const std::vector<uint32_t> retried = retried_spans(
        epoch, tenant, counted.spans, {v.files, {v.epochs.begin(), v.epochs.begin() + static_cast<ptrdiff_t>(index)}});
    lock.lock();
    std::vector<uint32_t> spans = distinct_spans_from(table, counted.spans);
    std::erase_if(
        spans, [&](uint32_t span) { return span >= end || std::binary_search(retried.begin(), retried.end(), span); });
    counted.names.add(table, spans);
    counted.spans = end;
    return counted.names;
}

Result<SeenCounts> TraceStoreImpl::seen(std::string_view tenant,
                                        int64_t from_ns,
                                        int64_t to_ns,
                                        const ReadContext& caller) const {
    const Readable readable = TRY(begin_read(from_ns / MS_NS));
    const std::shared_ptr<const TraceView>& v = readable.view;
    const HiddenSpans hidden(readable.deletions, v->files, tenant);
    const ReadContext context = observed(caller);
    TRY(report_losses(context, v->manifest, from_ns, to_ns));
    SeenCounts out;
    ExpiredCounter expired({v->files, v->epochs}, tenant, options_.config.retention_rules, kept_now_ms(), context);
    // Charging memory for each file also checks whether the query was canceled.
    const auto add = [&](const SeenCounts& names) -> Status {
        HeldMemory memory(context);
        TRY(memory.grow_to(out.memory_bytes() + names.memory_bytes()));
        out.add(names);
        return {};
    };
    const auto place_in = [&](const TraceFile& file) -> std::optional<uint32_t> {
        const auto place = file.find_tenant(tenant);
        if (!place) return std::nullopt;
        const TraceFile::Tenant& of = file.tenants()[*place];
        return is_in({of.begin_ns, of.end_ns}, from_ns, to_ns) ? place : std::nullopt;
    };
    const auto touch = [&](size_t i) -> Status {
        if (const auto place = place_in(*v->files[i])) (void)TRY(v->files[i]->seen(*place));
        return {};
    };
    const kv::Prefetcher prefetcher(v->files.size(), touch, kv::Prefetcher::WINDOW_MAX);
    for (const auto& file : v->files) {
        const auto place = place_in(*file);
        if (!place) continue;
        Result<SeenCounts> names = file->seen(*place);
        if (!names) {
            TRY(context.skip(file->name(), fmt::format("tenant {} names", *place), names.error()));
            continue;
        }
        names->subtract(TRY(hidden.count_in(file, *names, context)));
        names->subtract(TRY(expired.of_file(file, applied_retention_ms(v->manifest, file->name()), expired_counts_)));
        TRY(add(*names));
    }
    for (size_t i = 0; i < v->epochs.size(); ++i) {
        if (!is_in({v->epochs[i]->oldest_ns, v->epochs[i]->newest_ns}, from_ns, to_ns)) continue;
        const SeenCounts removed = TRY(expired.of_head(i));  // first, so that all of these spans are counted below
        SeenCounts names = head_counts(*v, i, tenant);
        names.subtract(removed);
        TRY(add(names));
    }
    return out;
}

Result<TraceStore::Counts> TraceStoreImpl::services(std::string_view tenant,
                                                    int64_t from_ns,
                                                    int64_t to_ns,
                                                    const ReadContext& caller) const {
    Counts out;
    const SeenCounts all = TRY(seen(tenant, from_ns, to_ns, caller));
    for (const auto& [operation, spans] : all.operations())
        out[operation.first] += spans;
    return out;
}

Result<TraceStore::Counts> TraceStoreImpl::operations(std::string_view tenant,
                                                      std::string_view service,
                                                      int64_t from_ns,
                                                      int64_t to_ns,
                                                      const ReadContext& caller) const {
    Counts out;
    const SeenCounts all = TRY(seen(tenant, from_ns, to_ns, caller));
    for (const auto& [operation, spans] : all.operations())
        if (service.empty() || operation.first == service) out[operation.second] += spans;
    return out;
}

Result<TraceStore::Counts> TraceStoreImpl::keys(std::string_view tenant,
                                                model::AttributeScope scope,
                                                int64_t from_ns,
                                                int64_t to_ns,
                                                const ReadContext& caller) const {
    Counts out;
    const SeenCounts all = TRY(seen(tenant, from_ns, to_ns, caller));
    const std::span<const Owner> owners = owners_of(scope);
    for (const auto& [key, spans] : all.keys())
        if (std::find(owners.begin(), owners.end(), key.first) != owners.end()) out[key.second] += spans;
    return out;
}

TraceStoreStatus TraceStoreImpl::status() const {
    TraceStoreStatus out;
    const std::shared_ptr<const TraceView> v = shelf_.view();
    add_status(out, *v);
    for (const auto& epoch : v->epochs) {
        out.head_spans += epoch->spans;
        out.head_bytes += epoch->memory_bytes;
        const int64_t oldest_ms = epoch->oldest_ns / MS_NS;
        if (epoch->spans > 0) out.oldest_ms = out.oldest_ms == 0 ? oldest_ms : std::min(out.oldest_ms, oldest_ms);
    }
    for (const FileEntry& file : out.files) {
        out.stored_spans += file.items;
        out.stored_traces += file.series;
    }
    out.applied_spans = applied_spans_.load();
    return out;
}

}  // namespace belfry::store
