#include "base/log.h"
#include "store/trace/stats.h"
#include "store/trace/store_impl.h"

#include <numeric>

namespace belfry::store {
namespace {

constexpr uint64_t HEADS_IN_TROUBLE = 2;  // so much more than usual is held while no file can be written
constexpr int64_t MS_NS = 1'000'000;

bool is_root(const model::Span& s) {
    return s.parent_id == model::SpanId{};
}

std::string_view service_of(const model::SpanBatch& trace, const model::Span& span) {
    for (const model::Attribute& a : trace.attributes_of(trace.resource_of(span).attributes))
        if (a.key == SERVICE_NAME) return a.value.text;
    return {};
}

}  // namespace

Result<std::unique_ptr<TraceStore>> TraceStore::open(FileSystem& files, Clock& clock, Options options) {
    TRY(files.make_dirs(options.directory));
    auto store = std::make_unique<TraceStoreImpl>(files, clock, std::move(options));
    TRY(store->recover().context("open the trace store"));
    return std::unique_ptr<TraceStore>(std::move(store));
}

TraceStoreImpl::TraceStoreImpl(FileSystem& files, Clock& clock, Options options)
    : clock_(clock),
      options_(std::move(options)),
      shelf_(files, clock, trace_stats::shelf, {options_.directory, "spans", options_.crash_point}),
      housekeeping_(clock, trace_stats::shelf.work_failing),
      last_seal_ms_(clock.monotonic_ms()),
      last_fold_ms_(clock.monotonic_ms()),
      live_(std::make_shared<SpanEpoch>()) {}

Status TraceStoreImpl::recover() {
    TraceView first;
    first.epochs.push_back(live_);
    TRY(shelf_.recover(std::move(first), [this](const FileEntry& entry, TraceView& next) -> Status {
        next.files.push_back(TRY(TraceFile::open(shelf_.directory(), entry.name)));
        return {};
    }));
    applied_offset_ = shelf_.covered_offset();
    return {};
}

void TraceView::leave_out(const std::set<std::string>& gone) {
    std::erase_if(manifest.files, [&](const FileEntry& f) { return gone.contains(f.name); });
    std::erase_if(files, [&](const auto& f) { return gone.contains(f->name()); });
}

// ---------------------------------------------------------------- writing

Status TraceStoreImpl::apply(std::string_view tenant, const model::SpanBatch& batch, uint64_t offset) {
    if (offset < applied_offset()) return {};
    const std::lock_guard lock(write_mutex_);
    SpanEpoch& epoch = *live_;
    if (sealing_fails_ && epoch.memory_bytes > HEADS_IN_TROUBLE * options_.config.head_bytes_max)
        return make_error(
            Code::try_again,
            "{} MiB of spans are held in memory because they cannot be flushed to disk (trace.head_bytes_max)",
            epoch.memory_bytes >> 20);
    if (!batch.spans.empty()) {
        const std::shared_ptr<const TraceView> v = shelf_.view();
        const std::lock_guard epoch_lock(epoch.mutex);
        SpanRows& rows = epoch.tenants[std::string(tenant)];
        const uint64_t bytes_before = rows.memory_bytes();
        const size_t first_trace = rows.table().traces.size();
        rows.add(batch);
        mark_joined(*v, rows, tenant, first_trace);
        epoch.memory_bytes += rows.memory_bytes() - bytes_before;
        epoch.spans += batch.spans.size();
        int64_t newest_ns = epoch.newest_ns;
        int64_t oldest_ns = epoch.oldest_ns;
        for (const model::Span& s : batch.spans) {
            newest_ns = std::max(newest_ns, s.start_ns);
            oldest_ns = std::min(oldest_ns, s.start_ns);
        }
        epoch.newest_ns = newest_ns;
        epoch.oldest_ns = oldest_ns;
    }
    applied_spans_.fetch_add(batch.spans.size(), std::memory_order_relaxed);
    trace_stats::spans_applied.add(batch.spans.size());
    applied_offset_.store(offset + 1, std::memory_order_release);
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
                            const Visit& visit) const {
    const std::shared_ptr<const TraceView> v = shelf_.view();
    TraceMerge merge({v->files, v->epochs}, tenant, meter, &spare_blocks_);
    const auto found = merge.find(id);
    if (!found) {
        if (found.error().code == Code::damaged) shelf_.count_corrupt_read();
        return found.error();
    }
    const model::SpanBatch& trace = **found;
    visit(is_expired(tenant, trace, kept_now_ms()) ? model::SpanBatch() : trace);
    return {};
}

Status TraceStoreImpl::scan(std::string_view tenant,
                            const model::TraceScan& scan,
                            const Meter& meter,
                            const VisitNext& visit) const {
    const std::shared_ptr<const TraceView> v = shelf_.view();
    const int64_t now_ms = kept_now_ms();
    TraceMerge merge({v->files, v->epochs}, tenant, meter, &spare_blocks_);
    model::TraceScan wanted = scan;
    const bool has_rules = !options_.config.retention_rules.empty();
    if (has_rules) {  // they are about the service of a trace's root
        wanted.needs.ids = true;
        if (wanted.needs.keys) wanted.needs.keys->emplace_back(SERVICE_NAME);
    }
    Status done;
    if (scan.whole_traces || scan.needs.events || has_rules)
        done = merge.scan(wanted, TraceMerge::Order::newest_first,
                          [&](const model::SpanBatch& trace, bool) -> Result<bool> {
                              return is_expired(tenant, trace, now_ms) || visit(trace);
                          });
    else
        done = merge.scan_spans(wanted, [&](const model::SpanBatch& spans) -> Result<bool> { return visit(spans); });
    if (!done && done.error().code == Code::damaged) shelf_.count_corrupt_read();
    return done;
}

bool TraceStoreImpl::is_expired(std::string_view tenant, const model::SpanBatch& trace, int64_t now_ms) const {
    const auto& rules = options_.config.retention_rules;
    if (rules.empty() || trace.spans.empty()) return false;
    const auto root = std::find_if(trace.spans.begin(), trace.spans.end(), is_root);
    const std::string_view service = service_of(trace, root == trace.spans.end() ? trace.spans.front() : *root);
    const auto rule = std::find_if(rules.begin(), rules.end(), [&](const TraceRetentionRule& r) {
        return r.service == service && (r.tenant.empty() || r.tenant == tenant);
    });
    return rule != rules.end() && trace.spans.back().start_ns / MS_NS < now_ms - rule->keep_ms;
}

SeenCounts TraceStoreImpl::head_counts(const SpanEpoch& epoch, std::string_view tenant) const {
    SeenCounts out;
    const std::shared_lock lock(epoch.mutex);
    const auto rows = epoch.tenants.find(tenant);
    if (rows == epoch.tenants.end()) return out;
    std::vector<uint32_t> all(rows->second.table().spans.size());
    std::iota(all.begin(), all.end(), 0);
    out.add(rows->second.table(), all);
    return out;
}

Result<SeenCounts> TraceStoreImpl::seen(std::string_view tenant, int64_t from_ns, int64_t to_ns) const {
    const std::shared_ptr<const TraceView> v = shelf_.view();
    SeenCounts out;
    for (const auto& file : v->files) {
        const auto place = file->find_tenant(tenant);
        if (!place) continue;
        const TraceFile::Tenant& of = file->tenants()[*place];
        if (is_in({of.begin_ns, of.end_ns}, from_ns, to_ns)) out.add(TRY(file->seen(*place)));
    }
    for (const auto& epoch : v->epochs)
        if (is_in({epoch->oldest_ns, epoch->newest_ns}, from_ns, to_ns)) out.add(head_counts(*epoch, tenant));
    return out;
}

Result<TraceStore::Counts> TraceStoreImpl::services(std::string_view tenant, int64_t from_ns, int64_t to_ns) const {
    Counts out;
    const SeenCounts all = TRY(seen(tenant, from_ns, to_ns));
    for (const auto& [operation, spans] : all.operations())
        out[operation.first] += spans;
    return out;
}

Result<TraceStore::Counts> TraceStoreImpl::operations(std::string_view tenant,
                                                      std::string_view service,
                                                      int64_t from_ns,
                                                      int64_t to_ns) const {
    Counts out;
    const SeenCounts all = TRY(seen(tenant, from_ns, to_ns));
    for (const auto& [operation, spans] : all.operations())
        if (service.empty() || operation.first == service) out[operation.second] += spans;
    return out;
}

Result<TraceStore::Counts> TraceStoreImpl::keys(std::string_view tenant,
                                                model::AttributeScope scope,
                                                int64_t from_ns,
                                                int64_t to_ns) const {
    Counts out;
    const SeenCounts all = TRY(seen(tenant, from_ns, to_ns));
    const std::span<const Owner> owners = owners_of(scope);
    for (const auto& [key, spans] : all.keys())
        if (std::find(owners.begin(), owners.end(), key.first) != owners.end()) out[key.second] += spans;
    return out;
}

TraceStoreStatus TraceStoreImpl::status() const {
    TraceStoreStatus out;
    const std::shared_ptr<const TraceView> v = shelf_.view();
    shelf_.add_to(out, *v);
    housekeeping_.add_to(out);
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
    out.applied_offset = applied_offset();
    return out;
}

// ---------------------------------------------------------------- housekeeping

int64_t TraceStoreImpl::kept_now_ms() const {
    const std::shared_ptr<const TraceView> v = shelf_.view();
    int64_t newest_ms = std::numeric_limits<int64_t>::min();
    for (const auto& epoch : v->epochs)
        if (epoch->spans > 0) newest_ms = std::max(newest_ms, epoch->newest_ns / MS_NS);
    return store::kept_now_ms(clock_, v->manifest.files, newest_ms);
}

Status TraceStoreImpl::seal() {
    const std::lock_guard lock(work_mutex_);
    return seal_now();
}

Status TraceStoreImpl::compact() {
    const std::lock_guard lock(work_mutex_);
    TRY(seal_now());
    return fold(true);
}

Status TraceStoreImpl::snapshot(const std::string& directory, bool with_head) {
    const std::lock_guard lock(work_mutex_);
    if (with_head) TRY(seal_now());
    return shelf_.snapshot(directory);
}

Status TraceStoreImpl::maintain() {
    const std::lock_guard lock(work_mutex_);
    Status first_error;
    const TraceStoreConfig& config = options_.config;
    const int64_t now_ms = clock_.monotonic_ms();
    std::shared_ptr<const SpanEpoch> live;
    {
        const std::lock_guard write_lock(write_mutex_);
        live = live_;
    }
    trace_stats::head_bytes.set(static_cast<double>(live->memory_bytes));
    const bool seal_due = now_ms - last_seal_ms_ >= config.seal_interval_ms ||
                          live->memory_bytes > config.head_bytes_max || live->spans > config.seal_spans_max ||
                          !frozen_.empty();
    if (seal_due && (applied_offset() > covered_offset() || !frozen_.empty()))
        housekeeping_.attempt(
            "seal", [&] { return seal_now(); }, first_error);
    uint64_t sealed = 0;
    bool has_seals = false;
    for (const FileEntry& file : shelf_.view()->manifest.files) {
        if (file.kind != FileKind::seal) continue;
        has_seals = true;
        sealed += file.items;
    }
    if (has_seals && (now_ms - last_fold_ms_ >= config.fold_interval_ms || sealed > config.fold_spans_max))
        housekeeping_.attempt(
            "fold", [&] { return fold(false); }, first_error);
    housekeeping_.attempt(
        "rewrite", [&] { return rewrite_due(); }, first_error);
    housekeeping_.attempt(
        "retention",
        [&] {
            return shelf_.drop_expired({.keep_ms = config.retention_ms, .bytes_max = config.retention_bytes},
                                       kept_now_ms());
        },
        first_error);
    return first_error;
}

}  // namespace belfry::store
