#include "base/bytes.h"
#include "base/hash.h"
#include "store/shelf/folding.h"
#include "store/trace/sampling.h"
#include "store/trace/stats.h"
#include "store/trace/store_impl.h"

#include <numeric>

namespace belfry::store {
namespace {

constexpr int PART_LEVEL = 3;
constexpr int64_t MS_NS = 1'000'000;

/// A part that is being written.
struct OpenPart {
    FileEntry entry;
    std::unique_ptr<TraceFileWriter> writer;
    int64_t oldest_ns = INT64_MAX;
    int64_t newest_ns = INT64_MIN;
    bool has_tenant = false;  // the one whose traces are being written
};

/// Holds the traces that tail sampling has not decided about. Unlike a part, it is compacted again as soon as they are due.
constexpr FileKind PENDING = FileKind::late;

/// Nothing when tail sampling is disabled. A sender whose clock is ahead must not end the decision wait of other traces.
std::optional<SamplingRule> sampling_rule(const TraceStoreConfig& config, const Manifest& manifest, int64_t now_ms) {
    if (config.keep_ratio >= 1) return std::nullopt;
    int64_t newest_ms = 0;
    for (const FileEntry& file : manifest.files)
        newest_ms = std::max(newest_ms, file.max_ms);
    return SamplingRule(config, std::min(newest_ms, now_ms) * MS_NS);
}

/// Applies tail sampling to one tenant's traces in a compaction, which may have more spans outside its inputs.
class CompactionSampler {
  public:
    /// `others`: the store without the inputs.
    CompactionSampler(const SamplingRule& rule, const TraceView& others, std::string_view tenant)
        : rule_(rule),
          parts_({files_of(others, true), {}}, tenant, nullptr, ReadContext::strict()),
          recent_({files_of(others, false), others.epochs}, tenant, nullptr, ReadContext::strict()) {}

    [[nodiscard]] SamplingVerdict verdict(const model::SpanBatch& trace) {
        const SamplingVerdict own = rule_.verdict(trace);
        if (own != SamplingVerdict::drop) return own;
        const model::TraceId& id = trace.spans.front().trace_id;
        if (may_have(parts_, id)) return SamplingVerdict::keep;
        return may_have(recent_, id) ? SamplingVerdict::pending : own;
    }
    [[nodiscard]] bool keeps_all(const SpanTable& block) const {
        return std::all_of(block.traces.begin(), block.traces.end(), [&](const SpanTable::Trace& trace) {
            return rule_.verdict(block, trace) == SamplingVerdict::keep;
        });
    }

  private:
    [[nodiscard]] static TraceView::Files files_of(const TraceView& view, bool parts) {
        std::set<std::string> names;
        for (const FileEntry& file : view.manifest.files)
            if ((file.kind == FileKind::part) == parts) names.insert(file.name);
        return view.select(names);
    }
    /// Reads the spans, because the index has false positives that differ between nodes.
    [[nodiscard]] static bool may_have(TraceMerge& source, const model::TraceId& id) {
        const auto found = source.find(id);
        return !found || !(*found)->spans.empty();
    }

    const SamplingRule rule_;
    TraceMerge parts_;
    TraceMerge recent_;
};

}  // namespace

/// Takes traces in the order of their last starts, tenant by tenant, and puts each into the part of its days.
class TraceStoreImpl::PartWriter {
  public:
    PartWriter(TraceStoreImpl& store, const Manifest& others, Compaction& job, FileKind kind)
        : store_(store), manifest_(others), job_(job), kind_(kind) {}

    void begin_tenant(std::string_view tenant) { tenant_ = tenant; }
    [[nodiscard]] Status add(const model::SpanBatch& trace, bool is_elsewhere) {
        const int64_t newest_ns = trace.spans.back().start_ns;
        const int32_t day = day_of(newest_ns / MS_NS);
        if (part_ == nullptr || day < part_->entry.first_day || day > part_->entry.last_day) {
            TRY(flush());
            part_ = TRY(open_part(day));
        }
        part_->oldest_ns = std::min(part_->oldest_ns, newest_ns);
        part_->newest_ns = std::max(part_->newest_ns, newest_ns);
        rows_.add(trace);
        if (is_elsewhere) rows_.set_joined(*rows_.find(trace.spans.front().trace_id));
        for (const model::Attribute& attribute : trace.attributes)
            text_bytes_ += attribute.value.text.size();
        const bool is_full = rows_.table().spans.size() >= TraceFileWriter::BLOCK_SPANS ||
                             rows_.table().columns.size() >= TraceFileWriter::BLOCK_COLUMNS / 2 ||
                             text_bytes_ >= TraceFileWriter::BLOCK_TEXT_BYTES;
        return is_full ? flush() : Status();
    }
    /// Traces as a block of a file has them, in their order. False: they have to be added one by one.
    [[nodiscard]] Result<bool> add(const SpanTable& block) {
        if (block.spans.size() < TraceFileWriter::BLOCK_SPANS / 2) return false;  // small blocks grow together
        const int64_t oldest_ns = block.traces.front().newest_ns;
        const int64_t newest_ns = block.traces.back().newest_ns;
        const int32_t day = day_of(newest_ns / MS_NS);
        if (day != day_of(oldest_ns / MS_NS)) return false;
        TRY(flush());
        part_ = TRY(open_part(day));
        part_->oldest_ns = std::min(part_->oldest_ns, oldest_ns);
        part_->newest_ns = std::max(part_->newest_ns, newest_ns);
        hashes_.clear();
        for (const std::string_view text : block.texts)
            hashes_.push_back(hash64(text));
        places_.resize(block.traces.size());
        std::iota(places_.begin(), places_.end(), 0);
        TRY(part_->writer->add(block, hashes_, places_));
        return true;
    }
    [[nodiscard]] Status end_tenant() {
        TRY(flush());
        part_ = nullptr;
        for (auto& [first_day, part] : parts_) {
            if (part.has_tenant) TRY(part.writer->end_tenant());
            part.has_tenant = false;
        }
        return {};
    }
    [[nodiscard]] Status finish() {
        for (auto& [first_day, part] : parts_) {
            store_.shelf_.crash_point("part.before_sync");
            (void)TRY(part.writer->finish(part.entry));
            store_.shelf_.crash_point("part.written");
            part.entry.max_ms = part.newest_ns / MS_NS;
            part.entry.min_ms = std::min(part.oldest_ns / MS_NS, part.entry.max_ms);
            job_.add(part.entry);
        }
        return {};
    }

  private:
    [[nodiscard]] Result<OpenPart*> open_part(int32_t day) {
        const DaySpan days = days_of(day, manifest_.files, current_retention_ms(store_.options_.config));
        OpenPart& part = parts_[days.first];
        if (!part.writer) {
            FileEntry& entry = part.entry;
            entry.kind = kind_;
            entry.seq = job_.new_seq();
            entry.first_day = days.first;
            entry.last_day = days.last;
            entry.rules = store_.rules_due(days.last);
            entry.name = file_name(entry.kind, entry.first_day, entry.seq);
            part.writer = TRY(TraceFileWriter::create(store_.shelf_.path(entry.name), PART_LEVEL));
        }
        if (!part.has_tenant) part.writer->begin_tenant(tenant_);
        part.has_tenant = true;
        return &part;
    }
    [[nodiscard]] Status flush() {
        if (rows_.table().traces.empty()) return {};
        places_.resize(rows_.table().traces.size());
        std::iota(places_.begin(), places_.end(), 0);
        TRY(part_->writer->add(rows_.table(), rows_.texts().hashes(), places_));
        rows_.clear();
        text_bytes_ = 0;
        return {};
    }

    TraceStoreImpl& store_;
    const Manifest& manifest_;  // of the files that stay
    Compaction& job_;
    const FileKind kind_;
    std::string tenant_;
    std::map<int32_t, OpenPart> parts_;  // by first day
    OpenPart* part_ = nullptr;           // of the rows
    SpanRows rows_;
    uint64_t text_bytes_ = 0;  // of their attributes
    std::vector<uint32_t> places_;
    std::vector<uint64_t> hashes_;  // of a block's texts
};

Status TraceStoreImpl::write_parts(const TraceView& v, const ErasedSpans* erased, Compaction& job) {
    const TraceView::Files inputs = v.select(job.inputs());
    TraceView others = v;
    others.leave_out(job.inputs());
    std::set<std::string> tenants;
    for (const auto& file : inputs)
        for (const TraceFile::Tenant& tenant : file->tenants())
            tenants.insert(tenant.name);
    PartWriter writer(*this, others.manifest, job, FileKind::part);
    PartWriter pending(*this, others.manifest, job, PENDING);
    const std::optional<SamplingRule> sampling = sampling_rule(options_.config, v.manifest, clock_.now_ms());
    ReadContext reading = job.reading();
    reading.memory_bytes_max = options_.config.memory_bytes / 2;  // limits the cache of decoded blocks
    uint64_t sampled_out = 0;
    const int64_t now_ms = kept_now_ms();
    const int64_t oldest_ms = now_ms - expiry_age_ms(options_.config);
    for (const std::string& tenant : tenants) {
        const auto is_elsewhere = [&](const model::TraceId& id) {
            return std::any_of(others.files.begin(), others.files.end(), [&](const auto& file) {
                const auto place = file->find_tenant(tenant);
                return place && file->may_have(*place, id);
            });
        };
        writer.begin_tenant(tenant);
        pending.begin_tenant(tenant);
        std::optional<CompactionSampler> sampler;
        if (sampling) sampler.emplace(*sampling, others, tenant);
        TraceMerge traces(
            {inputs, {}}, tenant, [&](uint64_t, uint64_t) { return job.checkpoint(); }, reading);
        const auto add = [&](const model::SpanBatch& trace, bool is_joined) -> Result<bool> {
            TRY(job.checkpoint());
            const bool is_old = trace.spans.back().start_ns / MS_NS < oldest_ms;
            if (is_old || is_expired(tenant, trace, now_ms)) return true;
            const SamplingVerdict verdict = sampler ? sampler->verdict(trace) : SamplingVerdict::keep;
            if (verdict == SamplingVerdict::drop) {
                ++sampled_out;
                return true;
            }
            PartWriter& to = verdict == SamplingVerdict::keep ? writer : pending;
            const bool joined = is_joined && is_elsewhere(trace.spans.front().trace_id);
            if (erased == nullptr || erased->tenant != tenant) {
                TRY(to.add(trace, joined));
                return true;
            }
            model::SpanBatch rest = trace;
            std::erase_if(rest.spans, [&](const model::Span& span) { return erased->has(trace, span); });
            if (!rest.spans.empty()) TRY(to.add(rest, joined));
            return true;
        };
        const auto add_block = [&](const SpanTable& block) -> Result<bool> {
            const bool may_lose_some = !options_.config.retention_rules.empty() || erased != nullptr ||
                                       block.traces.front().newest_ns / MS_NS < oldest_ms ||
                                       (sampler && !sampler->keeps_all(block));
            return !may_lose_some && TRY(writer.add(block));
        };
        TRY(traces.scan_all(add, add_block));
        TRY(writer.end_tenant());
        TRY(pending.end_tenant());
    }
    TRY(writer.finish());
    TRY(pending.finish());
    trace_stats::traces_left_out.add(sampled_out);
    return {};
}

Status TraceStoreImpl::merge_files(const std::set<std::string>& names,
                                   std::string_view work,
                                   const ErasedSpans* erased) {
    return replace_files(work, [&](Compaction& job) -> Status {
        const std::shared_ptr<const TraceView> v = shelf_.view();
        TRY(job.take(v->manifest.files, names));
        return write_parts(*v, erased, job);
    });
}

Status TraceStoreImpl::merge(bool everything) {
    const Manifest manifest = shelf_.view()->manifest;
    const std::optional<SamplingRule> sampling = sampling_rule(options_.config, manifest, clock_.now_ms());
    std::vector<FileEntry> files = manifest.files;
    std::erase_if(files, [](const FileEntry& file) { return file.kind == PENDING; });
    std::set<std::string> names = files_to_fold(files, everything, part_bytes_max());
    for (const FileEntry& file : manifest.files)
        if (file.kind == PENDING && (!sampling || sampling->has_waited(file.min_ms * MS_NS))) names.insert(file.name);
    return merge_files(names, "fold", nullptr);
}

// ---------------------------------------------------------------- rules of keeping

// A number for the rules that concern all of the days; 0: none.
uint64_t TraceStoreImpl::rules_due(int32_t last_day) const {
    std::string due;
    for (const TraceRetentionRule& rule : options_.config.retention_rules) {
        if (int64_t{last_day + 1} * DAY_MS > kept_now_ms() - rule.keep_ms) continue;
        put_sized(due, rule.service);
        put_sized(due, rule.tenant);
        put_varint(due, static_cast<uint64_t>(rule.keep_ms));
    }
    return due.empty() ? 0 : hash64(due);
}

int64_t TraceStoreImpl::applied_retention_ms(const Manifest& manifest, const std::string& file) const {
    if (options_.config.retention_rules.empty()) return 0;
    const auto entry = std::ranges::find(manifest.files, file, &FileEntry::name);
    if (entry == manifest.files.end() || entry->rules == 0 || entry->rules != rules_due(entry->last_day)) return 0;
    return kept_now_ms() - int64_t{entry->last_day + 1} * DAY_MS;
}

Status TraceStoreImpl::rewrite(bool all) {
    const auto due = [this](int32_t day) { return rules_due(day); };
    for (const std::string& name : parts_to_rewrite(shelf_.view()->manifest.files, all, due))
        TRY(merge_files({name}, "rewrite", nullptr));
    return {};
}

}  // namespace belfry::store
