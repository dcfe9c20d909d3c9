#include "base/bytes.h"
#include "base/hash.h"
#include "base/time_units.h"
#include "store/log/store_impl.h"
#include "store/shelf/folding.h"

#include <map>

namespace belfry::store {
namespace {

constexpr int PART_LEVEL = 3;
constexpr int64_t MS_NS = 1'000'000;
/// Blocks with so much of the text that one should have are taken over as they are.
constexpr uint64_t WHOLE_PART = 2;

using Files = LogView::Files;

/// A block of a stream in one of the files.
struct BlockRef {
    const LogFile* file = nullptr;
    LogFile::Place place;
    const LineBlockSummary* summary = nullptr;
};
/// The streams of a tenant, each with its blocks by their first times.
using StreamBlocks = std::map<std::string_view, std::vector<BlockRef>>;

StreamBlocks blocks_of(const Files& files, std::string_view tenant_name) {
    StreamBlocks out;
    for (const auto& file : files) {
        const LogFile::Tenant* tenant = file->find_tenant(tenant_name);
        if (tenant == nullptr) continue;
        for (uint32_t s = 0; s < tenant->streams.size(); ++s) {
            const LogFile::Stream& stream = tenant->streams[s];
            std::vector<BlockRef>& blocks = out[stream.labels];
            for (uint32_t b = 0; b < stream.blocks.size(); ++b)
                blocks.push_back({file.get(), {file->number_of(*tenant), s, b}, &stream.blocks[b]});
        }
    }
    for (auto& [labels, blocks] : out)
        std::stable_sort(blocks.begin(), blocks.end(), [](const BlockRef& a, const BlockRef& b) {
            return a.summary->begin_ns < b.summary->begin_ns;
        });
    return out;
}

}  // namespace

/// Puts the lines of one stream after another into the parts of their days.
class LogStoreImpl::PartWriter {
  public:
    /// All outlive this. `before`: the manifest that names the inputs.
    PartWriter(LogStoreImpl& store, const LogManifest& before, Compaction& job)
        : store_(store), erased_(before), job_(job), others_(before.files), blocks_(PART_LEVEL, true) {
        std::erase_if(others_, [&](const FileEntry& file) { return job.inputs().contains(file.name); });
    }

    void begin_tenant(std::string_view tenant) { tenant_ = tenant; }
    void end_tenant() {
        for (auto& [first_day, part] : parts_)
            part.has_tenant = false;
    }
    void begin_stream(std::string_view labels, int64_t kept_from_ns) {
        labels_ = labels;
        kept_from_ns_ = kept_from_ns;
        text_bytes_ = BLOCK_TEXT_BYTES;
    }
    [[nodiscard]] Status add(const BlockRef& block) {
        const LineBlockSummary& summary = *block.summary;
        const ErasedTimes erased =
            erased_.erased(block.file->name(), tenant_, model::LabelsView(labels_), summary.begin_ns, summary.end_ns);
        if (summary.end_ns < kept_from_ns_ || erased.contain_all(summary.begin_ns, summary.end_ns)) return {};
        const DaySpan days = days_of(summary.end_ns);
        const bool is_changed = summary.begin_ns < kept_from_ns_ || !erased.empty();
        const auto skip = [&](const Error& error) {
            return job_.reading().skip(block.file->name(), LogFile::describe(block.place), error);
        };
        const Result<std::string_view> read = block.file->block(block.place);
        if (!read) return skip(read.error());
        const std::string_view bytes = *read;
        learn_size(summary, bytes.size());
        const bool is_copied = !is_changed && summary.text_bytes >= text_bytes_ / WHOLE_PART &&
                               day_of_line(summary.begin_ns) >= days.first;
        // A block whose index is corrupt is encoded again, which rebuilds the index.
        if (std::optional<BlockWords> words = is_copied ? TRY(words_of(block)) : std::nullopt) {
            TRY(flush());
            block_.summary = summary;
            block_.words = *std::move(words);
            block_.bytes.clear();
            put_le(block_.bytes, crc32c(bytes));
            block_.bytes += bytes;
            return write(days);
        }
        auto lines = std::make_unique<model::LogLines>();
        if (const Status decoded = read_line_block(bytes, *lines); !decoded) return skip(decoded.error());
        for (const model::LogLines::Line& line : lines->lines) {
            if (line.time_ns < kept_from_ns_ || erased.contain(*lines, line)) continue;
            waiting_.push_back({lines.get(), &line});
            waiting_bytes_ += line.text.size();
            for (const model::Label& field : lines->metadata_of(line))
                field_bytes_ += field.value.size();
        }
        held_.push_back(std::move(lines));
        constexpr uint64_t FIELD_BYTES_MAX = 8ULL << 20;  // short lines can have large fields
        if (field_bytes_ >= FIELD_BYTES_MAX) return flush();
        return waiting_bytes_ < text_bytes_ && waiting_.size() < BLOCK_LINES ? Status() : flush();
    }
    [[nodiscard]] Status end_stream() {
        letters_.clear();
        TRY(flush());
        for (auto& [first_day, part] : parts_) {
            if (part.has_stream) TRY(part.writer->end_stream());
            part.has_stream = false;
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
    struct Part {
        FileEntry entry;
        std::unique_ptr<LogFileWriter> writer;
        int64_t oldest_ns = INT64_MAX;
        int64_t newest_ns = INT64_MIN;
        bool has_tenant = false;  // the one whose lines are being written
        bool has_stream = false;
    };

    [[nodiscard]] static int32_t day_of_line(int64_t time_ns) { return day_of(time_ns / MS_NS); }
    [[nodiscard]] DaySpan days_of(int64_t time_ns) const {
        return store::days_of(day_of_line(time_ns), others_, current_retention_ms(store_.options_.config));
    }

    [[nodiscard]] Result<Part*> part_of(const DaySpan& days) {
        Part& part = parts_[days.first];
        if (!part.writer) {
            FileEntry& entry = part.entry;
            entry.kind = FileKind::part;
            entry.seq = job_.new_seq();
            entry.first_day = days.first;
            entry.last_day = days.last;
            entry.rules = store_.rules_due(days.last);
            entry.name = file_name(entry.kind, entry.first_day, entry.seq);
            part.writer = TRY(LogFileWriter::create(store_.shelf_.path(entry.name), LISTED_BLOCKS_LEAST));
        }
        if (!part.has_tenant) TRY(part.writer->begin_tenant(tenant_));
        part.has_tenant = true;
        if (!part.has_stream) part.writer->begin_stream(labels_);
        part.has_stream = true;
        return &part;
    }

    /// Nothing if the index is corrupt.
    [[nodiscard]] Result<std::optional<BlockWords>> words_of(const BlockRef& block) {
        auto found = letters_.find(block.file);
        if (found == letters_.end())
            found = letters_.emplace(block.file, block.file->letters_by_block(block.place.tenant, block.place.stream))
                        .first;
        const Result<LogFile::StreamLetters>& letters = found->second;
        Result<BlockWords> words = letters ? block.file->words(block.place, *letters) : letters.error();
        if (words) return std::optional(*std::move(words));
        if (!is_corruption(words.error())) return std::move(words).error();
        return std::optional<BlockWords>();
    }

    /// Puts `block_` into the part of these days.
    [[nodiscard]] Status write(const DaySpan& days) {
        Part& part = *TRY(part_of(days));
        part.oldest_ns = std::min(part.oldest_ns, block_.summary.begin_ns);
        part.newest_ns = std::max(part.newest_ns, block_.summary.end_ns);
        return part.writer->add(block_);
    }

    /// Small blocks do not tell how much the next one should have.
    void learn_size(const LineBlockSummary& summary, size_t block_bytes) {
        if (summary.text_bytes >= BLOCK_TEXT_BYTES / WHOLE_PART)
            text_bytes_ = next_text_bytes(summary.text_bytes, block_bytes);
    }

    /// Writes what waits as blocks, each with lines of one part.
    [[nodiscard]] Status flush() {
        std::stable_sort(waiting_.begin(), waiting_.end(),
                         [](const auto& a, const auto& b) { return a.line->time_ns < b.line->time_ns; });
        // of one size each, so that no small one is left
        const uint64_t text_bytes = waiting_bytes_ / std::max<uint64_t>(waiting_bytes_ / text_bytes_, 1) + 1;
        for (size_t begin = 0; begin < waiting_.size();) {
            const DaySpan days = days_of(waiting_[begin].line->time_ns);
            size_t end = begin;
            for (size_t bytes = 0; end < waiting_.size() && end - begin < BLOCK_LINES && bytes < text_bytes &&
                                   day_of_line(waiting_[end].line->time_ns) <= days.last;
                 ++end)
                bytes += waiting_[end].line->text.size();
            blocks_.write(std::span(waiting_).subspan(begin, end - begin), block_);
            learn_size(block_.summary, block_.bytes.size());
            TRY(write(days));
            begin = end;
        }
        waiting_.clear();
        waiting_bytes_ = 0;
        held_.clear();
        field_bytes_ = 0;
        return {};
    }

    LogStoreImpl& store_;
    const LogManifest& erased_;
    Compaction& job_;
    std::vector<FileEntry> others_;  // the files that stay
    LineBlockWriter blocks_;
    LineBlockWriter::Output block_;
    std::string tenant_;
    std::string labels_;
    int64_t kept_from_ns_ = INT64_MIN;
    std::map<int32_t, Part> parts_;                                     // by first day
    size_t text_bytes_ = BLOCK_TEXT_BYTES;                              // that the next block of the stream should have
    std::map<const LogFile*, Result<LogFile::StreamLetters>> letters_;  // of the current stream, by input file
    std::vector<LineBlockWriter::Line> waiting_;
    uint64_t waiting_bytes_ = 0;
    uint64_t field_bytes_ = 0;
    std::vector<std::unique_ptr<model::LogLines>> held_;  // those that wait
};

Status LogStoreImpl::write_parts(const LogView& view, Compaction& job) {
    const Files inputs = view.select(job.inputs());
    std::set<std::string> tenants;
    for (const auto& file : inputs)
        for (const LogFile::Tenant& tenant : file->tenants())
            tenants.insert(tenant.name);
    PartWriter writer(*this, view.manifest, job);
    const int64_t now_ms = kept_now_ms();
    const int64_t oldest_ns = ns_of_ms(now_ms - expiry_age_ms(options_.config));
    for (const std::string& tenant : tenants) {
        writer.begin_tenant(tenant);
        for (const auto& [labels, blocks] : blocks_of(inputs, tenant)) {
            const model::LabelsView stream(labels);
            writer.begin_stream(labels, std::max(oldest_ns, kept_from_ns(tenant, stream, now_ms)));
            for (const BlockRef& block : blocks) {
                TRY(writer.add(block));
                TRY(job.checkpoint());
            }
            TRY(writer.end_stream());
        }
        writer.end_tenant();
    }
    return writer.finish();
}

Status LogStoreImpl::merge_files(const std::set<std::string>& names, std::string_view work) {
    const std::shared_ptr<const LogView> v = shelf_.view();
    const auto write = [&](Compaction& job) -> Status {
        TRY(job.take(v->manifest.files, names));
        return write_parts(*v, job);
    };
    return replace_files(work, write, [&](LogView& next, const Compaction& job) {
        next.manifest.inherit(v->manifest, names, job.outputs());
    });
}

Status LogStoreImpl::merge(bool everything) {
    return merge_files(files_to_fold(shelf_.view()->manifest.files, everything, part_bytes_max()), "fold");
}

// ---------------------------------------------------------------- rules of keeping, deletions

namespace {

bool may_have_erased(const LogFile& file, const LogErasure& erasure) {
    const LogFile::Tenant* of = file.find_tenant(erasure.tenant);
    return of != nullptr && std::ranges::any_of(of->streams, [&](const LogFile::Stream& stream) {
               return erasure.concerns(erasure.tenant, model::LabelsView(stream.labels)) &&
                      std::ranges::any_of(stream.blocks, [&](const LineBlockSummary& block) {
                          return erasure.concerns(block.begin_ns, block.end_ns);
                      });
           });
}

}  // namespace

// A number for the rules that concern all of the days; 0: none.
uint64_t LogStoreImpl::rules_due(int32_t last_day) const {
    std::string due;
    for (const LogRetentionRule& rule : options_.config.retention_rules) {
        if (int64_t{last_day + 1} * DAY_MS > kept_now_ms() - rule.keep_ms) continue;
        for (const model::Matcher& matcher : rule.streams)
            put_sized(due, matcher.to_string());
        put_sized(due, rule.tenant);
        put_varint(due, static_cast<uint64_t>(rule.keep_ms));
    }
    return due.empty() ? 0 : hash64(due);
}

Status LogStoreImpl::rewrite(bool all) {
    std::shared_ptr<const LogView> v = shelf_.view();
    for (; !v->manifest.erasures.empty(); v = shelf_.view()) {
        TRY(rewrite_erased(*v));
        if (!all) return {};
    }
    const auto due = [this](int32_t day) { return rules_due(day); };
    for (const std::string& name : parts_to_rewrite(v->manifest.files, all, due))
        TRY(merge_files({name}, "rewrite"));
    return {};
}

Status LogStoreImpl::rewrite_erased(const LogView& view) {
    const std::set<std::string>& concerned = view.manifest.erasures.front().files;
    const bool has_seal = std::any_of(concerned.begin(), concerned.end(), is_flushed);
    if (has_seal) return compact_flushed(false);
    const std::string& name = *concerned.begin();
    const auto part = std::ranges::find(view.files, name, &LogFile::name);
    if (part == view.files.end() || may_have_erased(**part, view.manifest.erasures.front()))
        return merge_files({name}, "erase");
    const std::lock_guard lock(flush_mutex_);
    LogView next = *shelf_.view();
    for (LogErasure& erasure : next.manifest.erasures)
        if (!may_have_erased(**part, erasure)) erasure.files.erase(name);
    next.manifest.leave_out({});  // drops those without files
    return shelf_.publish(std::move(next));
}

// A deletion stands in the log and erases what stands before it. When it is applied the head is sealed, so that all it
// concerns is in files and nothing else is; the manifest says what readers leave out of these files until they are written again
// without it. Until a later seal covers the record, a crash only means that this is done once more.
Status LogStoreImpl::erase(std::string_view tenant,
                           const model::LogScan& scan,
                           uint64_t offset,
                           const codec::LogTextFilters& filters) {
    if (offset < applied_offset()) return {};
    const std::lock_guard lock(flush_mutex_);
    TRY(flush());
    shelf_.crash_point("erase.sealed");
    LogErasure erasure{offset, std::string(tenant), {scan.streams, scan.from_ns, scan.to_ns, filters}, {}};
    LogView next = *shelf_.view();
    for (const auto& file : next.files)
        if (may_have_erased(*file, erasure)) erasure.files.insert(file->name());
    // Later records do not wait for the download of an index. The rewrite skips these files if they have no such lines.
    for (const FileEntry& file : next.manifest.files)
        if (next.find(file.name) == nullptr && file.min_ms <= scan.to_ns / MS_NS && file.max_ms >= scan.from_ns / MS_NS)
            erasure.files.insert(file.name);
    if (!erasure.files.empty()) {
        std::erase_if(next.manifest.erasures, [&](const LogErasure& one) { return one.offset == offset; });
        next.manifest.erasures.push_back(std::move(erasure));
        TRY(shelf_.publish(std::move(next)));
        shelf_.changes().record(INT64_MIN, INT64_MAX);
        shelf_.crash_point("erase.published");
    }
    const std::lock_guard write_lock(write_mutex_);
    set_applied(offset);
    return {};
}

}  // namespace belfry::store
