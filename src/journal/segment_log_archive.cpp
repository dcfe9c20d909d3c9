// Garbage collection: live blocks move from mostly expired segments into archives. Format: journal/format.h.
#include "base/hash.h"
#include "base/log.h"
#include "base/number.h"
#include "journal/reclaim_policy.h"
#include "journal/segment_log_impl.h"
#include "journal/stats.h"

#include <set>

namespace belfry::journal {

namespace {

constexpr size_t WRITE_BYTES = 1 << 20;
constexpr size_t INDEX_DIGITS = 20;
constexpr uint64_t OVERHEAD_BYTES = 8 << 10;  // the headers of an archive and of the manifest

struct ArchiveName {
    uint64_t from_index = 0;
    uint64_t to_index = 0;

    [[nodiscard]] std::string text() const { return fmt::format("{:020}-{:020}.arc", from_index, to_index); }
    [[nodiscard]] static std::optional<ArchiveName> parse(std::string_view name) {
        if (name.size() != ArchiveName().text().size() || !name.ends_with(".arc")) return std::nullopt;
        const auto from = parse_uint(name.substr(0, INDEX_DIGITS));
        const auto to = parse_uint(name.substr(INDEX_DIGITS + 1, INDEX_DIGITS));
        return from && to ? std::optional(ArchiveName{*from, *to}) : std::nullopt;
    }
};

uint64_t offset_of(std::span<const uint64_t> live_from, PartitionId id) {
    return id < live_from.size() ? live_from[id] : 0;
}

FileUse use_of(const Segment& segment, std::span<const uint64_t> live_from) {
    FileUse out;
    for (const auto& [id, run] : segment.map.runs()) {
        out.bytes += run.stored_bytes_from(0);
        out.live_bytes += run.stored_bytes_from(offset_of(live_from, id));
    }
    return out;
}

/// Drops segments from the end of `inputs` until their live blocks fit on the disk. A copy that cannot be completed would
/// only take the last free bytes from the other writers.
Status fit_to_disk(SegmentList& inputs, std::span<const FileUse> uses, bool of_segments, uint64_t free_bytes) {
    uint64_t live_bytes = 0;
    for (size_t i = 0; i < inputs.size(); ++i) {
        live_bytes += uses[i].live_bytes;
        if (live_bytes == 0 || live_bytes + OVERHEAD_BYTES <= free_bytes) continue;
        if (i == 0 || !of_segments)
            return make_error(Code::unavailable,
                              "moving the live records needs {} bytes of free disk space, but {} are free",
                              live_bytes + OVERHEAD_BYTES, free_bytes);
        inputs.resize(i);
    }
    return {};
}

Status remove_archive(FileSystem& files, const Segment& archive) {
    for (const std::string& path : {archive.path, archive.map_path()})
        if (Status removed = files.remove(path); !removed.ok() && removed.error().code != Code::not_found)
            return removed;
    return {};
}

/// Appends blocks to an archive's file and map.
class ArchiveWriter {
  public:
    explicit ArchiveWriter(Segment& archive) : archive_(archive), buffer_(archive.header.encode()) {}

    Status add(const LogBlock& block) {
        const BlockHeader header{.body_bytes = static_cast<uint32_t>(block.body.size()),
                                 .body_crc = crc32c(block.body),
                                 .index = block.index,
                                 .term = block.term,
                                 .salt = archive_.header.salt,
                                 .offset = block.offset,
                                 .time_ms = block.time_ms,
                                 .partition = block.partition,
                                 .record_count = block.record_count,
                                 .flags = block.flags};
        const size_t at = buffer_.size();
        archive_.map.add(block.partition, BlockPlace::of(header, archive_.index.used_bytes + at));
        buffer_.resize(at + header.total_bytes());
        header.encode(&buffer_[at]);
        block.body.copy(&buffer_[at + BLOCK_HEADER_BYTES], block.body.size());
        return buffer_.size() < WRITE_BYTES ? Status() : flush();
    }
    Status flush() {
        if (buffer_.empty()) return {};
        TRY(write_all(*archive_.file, buffer_, archive_.index.used_bytes));
        archive_.index.used_bytes += buffer_.size();
        bytes_archived.add(buffer_.size());
        buffer_.clear();
        return {};
    }

  private:
    Segment& archive_;  // outlives this
    std::string buffer_;
};

}  // namespace

// ---------------------------------------------------------------------------------------------------- start

Status SegmentLog::Impl::load_archives(const std::vector<std::string>& names, RecoveryReport& report) {
    has_manifest = std::ranges::binary_search(names, Segment::file_name(0));
    if (has_manifest) {
        const auto file = TRY(files.open(path(Segment::file_name(0)), OpenMode::read));
        const auto manifest = read_segment_header(*file);
        if (!manifest.ok() && manifest.error().code != Code::damaged)
            return Error(manifest.error()).context("{}", Segment::file_name(0));
        if (manifest.ok())
            for (const PartitionBase& partition : manifest->partitions)
                starts.push_back(partition.next_offset);
        else  // it only hides garbage
            log_warn("journal", "ignoring a corrupt archive manifest", {{"error", manifest.error().message}});
    }
    std::vector<ArchiveName> found;
    for (const std::string& name : names)
        if (const auto parsed = ArchiveName::parse(name)) found.push_back(*parsed);
    std::ranges::sort(found, [](const ArchiveName& a, const ArchiveName& b) {
        return std::pair(a.from_index, b.to_index) < std::pair(b.from_index, a.to_index);
    });
    for (const ArchiveName& name : found) {
        auto archive = std::make_shared<Segment>();
        archive->path = path(name.text());
        if (name.to_index <= archived_below) {  // the input of a merge that a crash interrupted
            TRY(remove_archive(files, *archive));
            continue;
        }
        archive->file = TRY(files.open(archive->path, OpenMode::read));
        archive->index.used_bytes = TRY(archive->file->size());
        archive->index.next_index = name.to_index;
        auto header = read_segment_header(*archive->file);
        if (!header.ok()) {
            if (header.error().code != Code::damaged) return Error(header.error()).context("{}", archive->path);
            if (config.shared())
                return make_error(Code::corrupt, "{}: {}; this replica must be copied again from another node",
                                  archive->path, header.error().message);
            log_error("journal", "archive quarantined", {{"file", archive->path}, {"error", header.error().message}});
            report.quarantined.push_back({archive->path + ".bad", 0, archive->index.used_bytes, name.from_index,
                                          name.to_index, header.error().message});
            TRY(files.rename(archive->path, archive->path + ".bad"));
            continue;
        }
        archive->header = *std::move(header);
        TRY(load_map(*archive, BlockMap::Entries::on_disk));
        archived_below = name.to_index;
        archives.push_back(std::move(archive));
    }
    return {};
}

void SegmentLog::Impl::continue_after_archives() {
    for (const auto& file : archives)
        for (const auto& [id, run] : file->map.runs()) {
            while (table.size() <= id) {
                const auto lost = static_cast<PartitionId>(table.size());
                table.push_back({lost, 0, fmt::format("lost-{}", lost)});
            }
            table[id].next_offset = std::max(table[id].next_offset, run.pages.back().end_offset);
        }
    for (PartitionBase& partition : table)
        partition.next_offset = std::max(partition.next_offset, start_of(partition.id));
}

// ---------------------------------------------------------------------------------------------------- manifest

Status SegmentLog::Impl::write_manifest(const std::vector<uint64_t>& offsets) {
    SegmentHeader manifest{.version = JOURNAL_VERSION_ARCHIVE, .partitions = {}};
    for (const uint64_t offset : offsets)
        manifest.partitions.push_back({static_cast<PartitionId>(manifest.partitions.size()), offset, ""});
    TRY(write_file_atomically(files, path(Segment::file_name(0)), manifest.encode()));
    has_manifest = true;
    return {};
}

// ---------------------------------------------------------------------------------------------------- reclamation

Result<Reclaimed> SegmentLog::reclaim(const Reclaim& plan) {
    Impl& m = *impl_;
    if (m.failed) return make_error(Code::unavailable, "the WAL has failed");
    SegmentList archives;
    SegmentList segments;
    std::shared_ptr<Segment> open;
    {
        const std::shared_lock lock(m.mutex);
        archives = m.archives;
        open = m.segments.back();
        for (const auto& segment : m.segments)
            if (segment->index.next_index > m.archived_below && segment->index.next_index <= plan.below_index)
                segments.push_back(segment);
    }
    const auto uses_of = [&](const SegmentList& files) {
        std::vector<FileUse> out;
        for (const auto& file : files) {
            const std::shared_lock lock(m.mutex);  // a commit waits for one file at most
            out.push_back(use_of(*file, plan.live_from));
        }
        return out;
    };
    const ReclaimStep step = choose_step(uses_of(archives), uses_of(segments), plan, m.config.segment_bytes);
    if (step.count == 0) return Reclaimed::nothing;
    const auto chosen = std::span(step.of_segments ? segments : archives).subspan(step.first, step.count);
    SegmentList inputs(chosen.begin(), chosen.end());
    if (inputs.back() == open) inputs.pop_back();
    if (inputs.empty()) return Reclaimed::needs_part;
    if (const Result<DiskSpace> disk = space(); disk.ok())
        TRY(fit_to_disk(inputs, uses_of(inputs), step.of_segments, disk->free_bytes)
                .context("reclaim space in {}", m.config.directory));
    TRY(m.archive(inputs, plan).context("reclaim space in {}", m.config.directory));
    return Reclaimed::some;
}

// Each step leaves a directory that has all live blocks: the inputs go only after the output is durable.
Status SegmentLog::Impl::archive(const SegmentList& inputs, const Reclaim& plan) {
    const uint64_t to_index = inputs.back()->index.next_index;
    std::vector<uint64_t> live_from;
    bool has_live = false;
    {
        // Older archives may still have garbage before the gap that this step leaves. The start offsets hide it.
        std::shared_lock lock(mutex);
        live_from = starts;
        for (const auto& input : inputs)
            for (const auto& [id, run] : input->map.runs()) {
                if (id >= live_from.size()) live_from.resize(id + 1);
                const uint64_t end = run.pages.back().end_offset;
                const uint64_t wanted = offset_of(plan.live_from, id);
                live_from[id] = std::max(live_from[id], std::min(wanted, end));
                has_live = has_live || live_from[id] < end;
            }
        lock.unlock();
        // Deleting an archive must work on a full disk. Without the manifest, garbage is visible again after a restart.
        if (Status written = write_manifest(live_from); !written.ok() && has_live) return written;
        const std::unique_lock changing(mutex);
        starts = live_from;
    }
    std::shared_ptr<Segment> output;
    if (has_live) output = TRY(write_archive(inputs, live_from));
    SegmentList replaced;
    {
        const std::unique_lock lock(mutex);
        auto at = std::ranges::find(archives, inputs.front());
        if (at != archives.end()) {
            replaced = inputs;
            at = archives.erase(at, at + static_cast<std::ptrdiff_t>(inputs.size()));
        }
        if (output) archives.insert(at, output);
        archived_below = std::max(archived_below, to_index);
    }
    if (output || !replaced.empty()) TRY(save_inventory());
    for (const auto& old : replaced)
        if (!output || old->path != output->path) TRY(remove_archive(files, *old));
    return replaced.empty() ? Status() : files.sync_dir(config.directory);
}

Result<std::shared_ptr<Segment>> SegmentLog::Impl::write_archive(const SegmentList& inputs,
                                                                 std::span<const uint64_t> live_from) {
    auto out = std::make_shared<Segment>();
    const ArchiveName name{inputs.front()->header.first_index, inputs.back()->index.next_index};
    out->path = path(name.text());
    out->index.next_index = name.to_index;
    // It differs from the salt of the archive that this one replaces, whose map may outlive a crash.
    const uint32_t salt = inputs.front()->header.salt + 1;
    out->header = {.version = JOURNAL_VERSION_ARCHIVE,
                   .salt = salt,
                   .first_index = name.from_index,
                   .created_ms = clock.now_ms(),
                   .partitions = {}};
    std::set<PartitionId> partitions;
    for (const auto& input : inputs) {
        const std::shared_lock lock(mutex);
        for (const auto& [id, run] : input->map.runs())
            partitions.insert(id);
    }
    const auto copy = [&](PartitionId id, ArchiveWriter& writer) -> Status {
        uint64_t offset = offset_of(live_from, id);
        for (const auto& input : inputs) {
            std::vector<PageRead> live;
            if (const std::shared_lock lock(mutex); const BlockMap::Run* const run = input->map.find(id))
                for (const BlockMap::Page& page : run->pages_from(offset))
                    live.emplace_back(input, id, *run, page);
            for (const PageRead& page : live) {
                const std::vector<BlockPlace> places = TRY(page.places());
                LogSlice slice;
                TRY(page.read({std::ranges::upper_bound(places, offset, {}, &BlockPlace::next_offset), places.end()},
                              UINT32_MAX, on_corruption(), slice));
                for (const LogBlock& block : slice.blocks)
                    TRY(writer.add(block));
                offset = page.page.end_offset;
            }
        }
        return {};
    };
    const std::string temporary = out->path + ".tmp";
    const auto write = [&]() -> Status {
        out->file = TRY(files.open(temporary, OpenMode::create_empty));
        ArchiveWriter writer(*out);
        for (const PartitionId id : partitions)
            TRY(copy(id, writer));
        TRY(writer.flush());
        TRY(out->file->sync_data());
        TRY(files.rename(temporary, out->path));
        return files.sync_dir(config.directory);
    };
    if (const Status written = write(); !written.ok()) {
        (void)files.remove(temporary).ok();  // else the next start does
        return written.error();
    }
    store_map(*out);
    return out;
}

}  // namespace belfry::journal
