#include "journal/segment_log.h"

#include "base/bytes.h"
#include "base/hash.h"
#include "base/log.h"
#include "base/number.h"
#include "journal/inventory.h"
#include "journal/segment_log_impl.h"
#include "journal/stats.h"

namespace belfry::journal {

namespace {

constexpr uint64_t GROW_BYTES_MIN = 128ULL << 10;  // an idle data directory stays small
constexpr uint64_t GROW_FREE_DIVISOR = 8;
constexpr uint64_t GROW_BYTES_MAX = 16ULL << 20;  // preallocated ahead of a busy writer that has no spare yet
constexpr uint64_t COPY_BYTES_MAX = 16ULL
                                    << 10;  // smaller bodies are copied beside their headers: fewer vectors to write
constexpr std::string_view CLEAN_FILE = "clean";
constexpr size_t CLEAN_BYTES = 24;
constexpr size_t CLEAN_BYTES_WITHOUT_TERM = 16;  // of the first release

/// `names` are all files of the directory, sorted.
bool is_orphan_map(const std::string& name, const std::vector<std::string>& names) {
    const auto has = [&](const char* suffix) {
        return std::ranges::binary_search(names, name.substr(0, name.size() - 3) + suffix);
    };
    return name.ends_with(".map") && !has("seg") && !has("arc");
}

/// A single node continues, and leaves an empty `.bad` file as a record of the loss.
Status note_missing_files(FileSystem& files, const JournalConfig& config, RecoveryReport& report) {
    for (const std::string& name : missing_files(files, config.directory)) {
        const std::string path = config.directory + "/" + name;
        if (config.shared())
            return make_error(Code::corrupt, "{} is missing; this replica must be copied again from another node",
                              path);
        log_error("journal", "a file is missing; its records are lost", {{"file", path}});
        report.quarantined.push_back({path + ".bad", 0, 0, 0, 0, "the file is missing"});
        if (!files.exists(path + ".bad")) TRY(write_file_atomically(files, path + ".bad", ""));
    }
    return {};
}

/// Of a file name that is a segment's number followed by `suffix`. 0 for other names and for the archive manifest.
uint64_t sequence_of(std::string_view name, std::string_view suffix) {
    constexpr size_t DIGITS = 20;
    if (name.size() != DIGITS + suffix.size() || !name.ends_with(suffix)) return 0;
    return parse_uint(name.substr(0, DIGITS)).value_or(0);
}

}  // namespace

SegmentLog::SegmentLog(FileSystem& files, Clock& clock, JournalConfig config, FatalHook on_fatal)
    : impl_(std::make_unique<Impl>(files, clock, std::move(config), std::move(on_fatal))) {
    if (!impl_->on_fatal) impl_->on_fatal = [](const Error& e) { fatal(e); };
}

Result<std::unique_ptr<SegmentLog>> SegmentLog::open(FileSystem& files,
                                                     Clock& clock,
                                                     JournalConfig config,
                                                     FatalHook on_fatal) {
    auto log = std::unique_ptr<SegmentLog>(new SegmentLog(files, clock, std::move(config), std::move(on_fatal)));
    // Until recovery is complete, the last loaded segment is not the open one, and a shutdown would truncate it.
    log->impl_->failed = true;
    TRY(log->impl_->recover(log->recovery_).context("open WAL {}", log->impl_->config.directory));
    log->impl_->failed = false;
    return log;
}

SegmentLog::~SegmentLog() {
    if (impl_->failed || impl_->segments.empty()) return;
    const Status done = impl_->shut_down();
    if (!done.ok()) log_warn("journal", "not closed cleanly", {{"error", done.error().message}});
}

// ---------------------------------------------------------------------------------------------------- start, end

/// Also leaves `last_term` behind its last block, as far as the segment tells.
Status SegmentLog::Impl::load(Segment& segment,
                              bool scan_it,
                              RecoveryReport& report,
                              std::vector<PartitionBase>& table_out) {
    segment.file = TRY(files.open(segment.path, OpenMode::write));
    segment.allocated_bytes = TRY(segment.file->size());
    segment.header = TRY(read_segment_header(*segment.file).context("{}", segment.path));
    last_term = std::max(last_term, segment.header.term);
    if (!scan_it) {
        const auto bytes = read_file(files, segment.index_path(), 1ULL << 30);
        if (bytes.ok()) {
            auto index = SegmentIndex::decode(*bytes, segment.header, table_out);
            if (index.ok() && index->used_bytes <= segment.allocated_bytes) {
                segment.index = std::move(index).value();
                return {};
            }
            if (index.ok()) {
                if (config.shared()) return make_error(Code::damaged, "{} is truncated", segment.path);
                log_error("journal", "a segment is truncated; its last records are lost", {{"file", segment.path}});
                report.quarantined.push_back({segment.path, segment.allocated_bytes.load(), index->used_bytes, 0, 0,
                                              "the segment is truncated"});
            }
        }
        log_warn("journal", "index missing or bad, segment scanned", {{"file", segment.path}});
    }
    SegmentScan scan = TRY(scan_segment(*segment.file, segment.header, scan_it ? config.committed_below : UINT64_MAX)
                               .context("{}", segment.path));
    report.blocks_scanned += scan.blocks;
    report.bytes_scanned += scan.index.used_bytes;
    report.torn_bytes_cut += scan.torn_bytes;
    if (scan.torn_bytes > 0)
        log_warn("journal", "discarding an incomplete or corrupt last write",
                 {{"file", segment.path}, {"from_byte", scan.index.used_bytes}});
    for (const auto& hole : scan.index.holes) {
        report.quarantined.push_back({segment.path, hole.from_byte, hole.to_byte, hole.from_index, hole.to_index,
                                      "acknowledged blocks are corrupt"});
        log_error("journal", "corrupt range quarantined",
                  {{"file", segment.path},
                   {"from_byte", hole.from_byte},
                   {"to_byte", hole.to_byte},
                   {"blocks", hole.to_index - hole.from_index}});
    }
    if (config.shared() && !scan.index.holes.empty())
        return make_error(Code::corrupt,
                          "{}: this replica of the WAL is corrupt and must be copied again from another node",
                          segment.path);
    loose = std::move(scan.loose);
    segment.map = std::move(scan.map);
    segment.index = std::move(scan.index);
    last_term = std::max(last_term, scan.last_term);
    table_out = std::move(scan.table);
    if (!scan_it)  // otherwise every start scans it
        (void)write_file_atomically(files, segment.index_path(), segment.index.encode(segment.header, table_out)).ok();
    return {};
}

Status SegmentLog::Impl::load_map(Segment& segment, BlockMap::Entries entries) {
    if (auto map = BlockMap::open(files, segment.map_path(), segment.content(), entries); map.ok()) {
        segment.map = *std::move(map);
        return {};
    }
    segment.map = {};
    TRY(each_header(
            *segment.file, {segment.header.salt, segment.header.header_bytes, segment.index.used_bytes},
            [&](const BlockHeader& block, uint64_t at) { segment.map.add(block.partition, BlockPlace::of(block, at)); })
            .context("index {}", segment.path));
    if (entries == BlockMap::Entries::in_memory) return {};
    log_info("journal", "block map rebuilt", {{"file", segment.path}});
    store_map(segment);
    return {};
}

void SegmentLog::Impl::store_map(Segment& segment) {
    const auto store = [&]() -> Result<BlockMap> {
        TRY(write_file_atomically(files, segment.map_path(), segment.map.encode(segment.content())));
        return BlockMap::open(files, segment.map_path(), segment.content(), BlockMap::Entries::on_disk);
    };
    Result<BlockMap> stored = store();
    if (!stored.ok()) {
        log_warn("journal", "could not save a block map; keeping it in memory", {{"error", stored.error().message}});
        return;
    }
    const std::unique_lock lock(mutex);
    std::swap(segment.map, *stored);
}

Status SegmentLog::Impl::recover(RecoveryReport& report) {
    TRY(files.make_dirs(config.directory));
    TRY(note_missing_files(files, config, report));
    std::vector<uint64_t> sequences;
    uint64_t newest = 0;  // including lost segments
    const std::vector<std::string> names = TRY(files.list(config.directory));
    for (const std::string& name : names) {
        const uint64_t sequence = sequence_of(name, ".seg");
        if (sequence > 0) sequences.push_back(sequence);
        newest = std::max({newest, sequence, config.shared() ? 0 : sequence_of(name, ".seg.bad")});
        if (name == RESERVE_FILE && adopt_reserve()) continue;
        const bool is_spare = name.starts_with("spare-") && !name.starts_with(SEGMENT_INVENTORY);
        if (is_spare || name.ends_with(".tmp") || is_orphan_map(name, names)) TRY(files.remove(path(name)));
    }
    allocate_reserve();
    bool clean = false;
    if (const auto mark = read_file(files, path(CLEAN_FILE), 4096); mark.ok()) {
        clean = (mark->size() == CLEAN_BYTES || mark->size() == CLEAN_BYTES_WITHOUT_TERM) &&
                get_le<uint32_t>(mark->data()) == CLEAN_MAGIC &&
                get_le<uint32_t>(mark->data() + 4) == crc32c(std::string_view(*mark).substr(8)) && !sequences.empty() &&
                get_le<uint64_t>(mark->data() + 8) == sequences.back();
        if (clean && mark->size() == CLEAN_BYTES) last_term = get_le<uint32_t>(mark->data() + 16);
        TRY(files.remove(path(CLEAN_FILE)));
    }
    // Files that an earlier process created, but did not sync the directory for, must survive a power cut from now on.
    TRY(files.sync_dir(config.directory));
    report.clean_shutdown = clean;
    TRY(load_archives(names, report));
    for (const uint64_t sequence : sequences) {
        auto segment = std::make_shared<Segment>();
        segment->path = path(Segment::file_name(sequence));
        const bool last = sequence == newest;
        std::vector<PartitionBase> end_table;
        const bool scans = last && (!clean || config.shared());
        Status loaded = load(*segment, scans, report, end_table);
        // A clean shutdown leaves nothing after the last block, so a bad block there is not an incomplete write.
        if (loaded.ok() && scans && clean && segment->index.used_bytes < segment->allocated_bytes)
            loaded = make_error(Code::damaged, "{}: the block at byte {} is corrupt", segment->path,
                                segment->index.used_bytes);
        if (loaded.ok() && !scans)
            loaded = load_map(*segment, last ? BlockMap::Entries::in_memory : BlockMap::Entries::on_disk);
        if (!loaded.ok()) {
            // A version from the future or a failing disk must not be passed over; a damaged file is set aside.
            if (loaded.error().code != Code::damaged) return loaded;
            if (config.shared())
                return make_error(Code::corrupt, "{}; this replica of the WAL must be copied again from another node",
                                  loaded.error().message);
            log_error("journal", "segment quarantined", {{"file", segment->path}, {"error", loaded.error().message}});
            report.quarantined.push_back(
                {segment->path + ".bad", 0, segment->allocated_bytes.load(), 0, 0, loaded.error().message});
            if (files.exists(segment->map_path())) TRY(files.remove(segment->map_path()));
            TRY(files.rename(segment->path, segment->path + ".bad"));
            TRY(files.sync_dir(config.directory));
            continue;
        }
        table = std::move(end_table);
        segments.push_back(std::move(segment));
    }
    report.segments = segments.size();
    uint64_t next_index = segments.empty() ? 1 : segments.back()->index.next_index;
    const bool lost_last = newest > (segments.empty() ? 0 : segments.back()->header.sequence);
    if (table.empty()) table.push_back({0, 0, ""});
    continue_after_archives();
    next_index = std::max(next_index, archived_below);
    for (const PartitionBase& p : table)
        ids.emplace(p.name, p.id);
    if (lost_last) {
        // What the lost segment held is unknown: go on at offsets that it cannot have reached.
        for (PartitionBase& p : table)
            p.next_offset += config.segment_bytes;
        next_index += config.segment_bytes;
    }
    tail = next_index;
    high_watermark = next_index - loose.size();
    term = last_term + 1;
    synced_below = next_index;
    last_sync_ms = last_full_roll_ms = clock.monotonic_ms();
    if (segments.empty() || lost_last) {
        if (lost_last) {
            auto reserve = std::make_shared<Segment>();
            reserve->header.sequence = newest;
            segments.push_back(std::move(reserve));
            const Status begun = begin_segment();
            segments.erase(segments.end() - (begun.ok() ? 2 : 1));
            TRY(Status(begun));
        } else {
            TRY(begin_segment());
        }
    } else {
        Segment& open = open_segment();
        write_at = open.index.used_bytes;
        // What was found good may have been written but not synced by the process that died; from here on it counts as
        // synced.
        if (!clean) TRY(shorten_to(write_at));
    }
    TRY(save_inventory());
    if (report.torn_bytes_cut > 0 || !report.quarantined.empty() || report.blocks_scanned > 0)
        log_info("journal", "WAL recovered",
                 {{"segments", report.segments},
                  {"blocks_scanned", report.blocks_scanned},
                  {"torn_bytes_cut", report.torn_bytes_cut},
                  {"quarantined", report.quarantined.size()}});
    return {};
}

Status SegmentLog::Impl::shut_down() {
    if (unsynced && config.sync_policy != SyncPolicy::never) TRY(sync_now());
    if (is_using_reserve()) return {};  // the next startup needs the rest of it, and scans the segment
    Segment& open = open_segment();
    TRY(open.file->truncate(write_at));
    TRY(open.file->sync_data());
    publish(loose.size());  // a single node's next start counts them as committed, and a replica's scans the segment
    TRY(write_file_atomically(files, open.index_path(), open.index.encode(open.header, table)));
    store_map(open);
    drop_spares();
    // Earlier releases can open the directory again.
    if (has_manifest && archives.empty()) TRY(files.remove(path(Segment::file_name(0))));
    std::string mark;
    put_le<uint32_t>(mark, CLEAN_MAGIC);
    put_le<uint32_t>(mark, 0);
    put_le<uint64_t>(mark, open.header.sequence);
    put_le<uint32_t>(mark, last_term);
    put_le<uint32_t>(mark, 0);
    set_le<uint32_t>(&mark[4], crc32c(std::string_view(mark).substr(8)));
    return write_file_atomically(files, path(CLEAN_FILE), mark);
}

// ---------------------------------------------------------------------------------------------------- segments

/// The new segment is whole on disk, under its name, before the first block goes into it.
Status SegmentLog::Impl::begin_segment(bool from_reserve) {
    auto segment = std::make_shared<Segment>();
    SegmentHeader& header = segment->header;
    header.sequence = segments.empty() ? 1 : segments.back()->header.sequence + 1;
    header.first_index = tail;
    header.term = last_term;
    header.created_ms = clock.now_ms();
    header.version = config.shared() ? JOURNAL_VERSION_SHARED : JOURNAL_VERSION;
    const uint64_t random[3] = {header.sequence, static_cast<uint64_t>(clock.now_ns()), tail};
    header.salt = static_cast<uint32_t>(hash64({reinterpret_cast<const char*>(random), sizeof random}));
    header.partitions = table;
    const std::string bytes = header.encode();
    segment->path = path(Segment::file_name(header.sequence));
    std::string from = segment->path + ".tmp";
    if (from_reserve) {
        from = path(RESERVE_FILE);
        has_reserve = false;
        segment->file = TRY(files.open(from, OpenMode::write));
    } else if (!spares.empty()) {
        from = spares.back();
        segment->file = TRY(files.open(from, OpenMode::write));
        spares.pop_back();
        spare_bytes -= config.segment_bytes;
        segments_recycled.add();
    } else {
        segment->file = TRY(files.open(from, OpenMode::create_empty));
        // In one extent with the header. On a full disk, `make_room` reports the error.
        (void)segment->file->allocate(0, std::min(bytes.size() + GROW_BYTES_MIN, config.segment_bytes)).ok();
    }
    TRY(write_all(*segment->file, bytes, 0));
    TRY(segment->file->sync_data());
    segment->allocated_bytes = TRY(segment->file->size());
    TRY(files.rename(from, segment->path));
    TRY(files.sync_dir(config.directory));
    segment->index.used_bytes = header.header_bytes;
    segment->index.next_index = header.first_index;
    write_at = header.header_bytes;
    segments_created.add();
    const std::unique_lock lock(mutex);
    segments.push_back(std::move(segment));
    return {};
}

/// Everything in a closed segment is synced, and its index is beside it.
Status SegmentLog::Impl::close_segment(bool full) {
    Segment& open = open_segment();
    if (unsynced) TRY(sync_now());
    if (!full && open.allocated_bytes > write_at) {
        TRY(open.file->truncate(write_at));
        open.allocated_bytes = write_at;
    }
    std::string bytes;
    {
        const std::shared_lock lock(mutex);
        bytes = open.index.encode(open.header, table);
    }
    return write_file_atomically(files, open.index_path(), bytes);
}

Status SegmentLog::Impl::roll(bool full) {
    const std::shared_ptr<Segment> closed = segments.back();
    TRY(close_segment(full));
    TRY(begin_segment());
    store_map(*closed);
    return save_inventory();
}

Status SegmentLog::Impl::save_inventory() {
    const std::lock_guard writing(inventory_mutex);
    std::vector<std::string> names;
    {
        const std::shared_lock lock(mutex);
        for (const SegmentList* list : {&archives, &segments})
            for (const auto& file : *list)
                names.push_back(file->path.substr(config.directory.size() + 1));
    }
    return write_inventory(files, path(SEGMENT_INVENTORY), names);
}

/// Cuts the open segment off. What stood there must not be found behind later blocks by a start after a crash: the next
/// write may be as long as the one that is gone.
Status SegmentLog::Impl::shorten_to(uint64_t bytes) {
    Segment& open = open_segment();
    const bool is_zeroed = is_using_reserve() && zero_from(bytes).ok();
    if (!is_zeroed && open.allocated_bytes > bytes) {
        TRY(open.file->truncate(bytes).context("{}", open.path));
        open.allocated_bytes = bytes;
    }
    TRY(sync_now());
    remains = false;
    return {};
}

Status SegmentLog::Impl::make_room(uint64_t bytes) {
    if (remains) TRY(shorten_to(write_at));
    Segment* open = &open_segment();
    // Loose blocks keep the segment open past its size, so that no cut reaches into another file.
    if (write_at + bytes > config.segment_bytes && write_at > open->header.header_bytes && loose.empty()) {
        last_full_roll_ms = clock.monotonic_ms();
        TRY(roll(true));
        open = &open_segment();
    }
    if (write_at + bytes <= open->allocated_bytes) return {};
    // Grow ahead in steps that follow the size, so that neither a small log takes much disk nor a busy one many calls.
    // Few extents also make a sync cheaper: ext4 keeps only four in the inode.
    uint64_t step =
        write_at < GROW_BYTES_MIN / 2 ? GROW_BYTES_MIN : std::clamp(write_at, 8 * GROW_BYTES_MIN, GROW_BYTES_MAX);
    // Other programs need the last free space, and so does the next segment.
    if (const Result<DiskSpace> disk = files.space(config.directory); disk.ok())
        step = std::min(step, std::max(disk->free_bytes / GROW_FREE_DIVISOR, GROW_BYTES_MIN));
    uint64_t wanted = std::max(write_at + bytes, std::min(open->allocated_bytes.load() + step, config.segment_bytes));
    if (!open->file->allocate(open->allocated_bytes, wanted - open->allocated_bytes).ok()) {
        wanted = write_at + bytes;  // a nearly full disk may still take the record that deletes a topic
        TRY(open->file->allocate(open->allocated_bytes, wanted - open->allocated_bytes));
    }
    open->allocated_bytes = wanted;
    return {};
}

void SegmentLog::Impl::drop_spares() {
    for (const std::string& spare : spares) {
        const Status removed = files.remove(spare);
        if (!removed.ok())
            log_warn("journal", "could not delete a spare segment", {{"error", removed.error().message}});
    }
    spares.clear();
    spare_bytes = 0;
}

// ---------------------------------------------------------------------------------------------------- append, commit

Result<std::vector<LogPosition>> SegmentLog::append(std::span<const LogEntry> entries) {
    auto positions = impl_->append(entries);
    if (!positions.ok()) ++impl_->term;
    return positions;
}

Result<std::vector<LogPosition>> SegmentLog::Impl::append(std::span<const LogEntry> entries,
                                                          std::span<const uint64_t> offsets) {
    if (failed) return make_error(Code::unavailable, "the WAL has failed");
    std::vector<LogPosition> positions;
    if (entries.empty()) return positions;
    std::vector<BlockHeader> headers(entries.size());
    std::vector<PartitionBase> declared;
    uint64_t total = 0;
    uint32_t newest_term = last_term;
    for (size_t i = 0; i < entries.size(); ++i) {
        const LogEntry& e = entries[i];
        if (e.body.size() > config.block_bytes_max)
            return make_error(Code::too_large, "block of {} bytes, limit {}", e.body.size(), config.block_bytes_max);
        if ((e.flags & LogEntry::DECLARES) != 0) {
            declared.push_back(TRY(decode_declaration(e.body)));
            if (e.partition != 0 || declared.back().id != table.size() + declared.size() - 1)
                return make_error(Code::invalid, "partition {} is declared out of order", declared.back().id);
        }
        if (!offsets.empty() && e.partition >= table.size() + declared.size())
            return make_error(Code::conflict, "block belongs to unknown partition {}", e.partition);
        INVARIANT(e.partition < table.size() + declared.size(), "partitions are opened before they are appended to");
        headers[i].term = e.term != 0 ? e.term : term.load();
        if (headers[i].term < newest_term)
            return make_error(Code::conflict, "block of term {} follows a block of term {}", headers[i].term,
                              newest_term);
        newest_term = headers[i].term;
        headers[i].body_bytes = static_cast<uint32_t>(e.body.size());
        total += headers[i].total_bytes();
    }
    if (const Status room = make_room(total); !room.ok()) {
        const bool uses_reserve = room.error().code == Code::try_again && has_reserve && loose.empty() && !remains &&
                                  std::ranges::all_of(entries, &LogEntry::may_use_reserve);
        if (!uses_reserve) return room.error();
        TRY(roll_into_reserve());
        TRY(make_room(total));
    }
    Segment& open = open_segment();

    std::map<PartitionId, uint64_t> next;  // offsets as they will be if all goes well
    std::vector<std::string_view> parts;
    uint64_t scratch_bytes = 0;
    for (const BlockHeader& h : headers)
        scratch_bytes += h.body_bytes <= COPY_BYTES_MAX ? h.total_bytes() : BLOCK_HEADER_BYTES + BLOCK_ALIGN;
    scratch.clear();
    scratch.reserve(scratch_bytes);  // parts view it: it must not move
    size_t part_begin = 0;
    const uint64_t first_index = tail;
    positions.reserve(entries.size());
    for (size_t i = 0; i < entries.size(); ++i) {
        const LogEntry& e = entries[i];
        BlockHeader& h = headers[i];
        const auto [slot, added] =
            next.try_emplace(e.partition, e.partition < table.size() ? table[e.partition].next_offset : 0);
        h.body_crc = crc32c(e.body);
        h.index = first_index + i;
        h.salt = open.header.salt;
        h.offset = slot->second;
        if (!offsets.empty() && offsets[i] != h.offset)
            return make_error(Code::conflict,
                              "block {} of partition {} starts at offset {} on this node, but at {} on another",
                              h.index, e.partition, h.offset, offsets[i]);
        h.time_ms = e.time_ms;
        h.partition = e.partition;
        h.record_count = e.record_count;
        h.unsynced = static_cast<uint32_t>(std::min<uint64_t>(h.index - synced_below, UINT32_MAX));
        h.flags = e.flags;
        slot->second = h.next_offset();
        positions.push_back({h.index, h.offset});
        char raw[BLOCK_HEADER_BYTES];
        h.encode(raw);
        scratch.append(raw, sizeof raw);
        if (h.body_bytes <= COPY_BYTES_MAX) {
            scratch.append(e.body);
        } else {
            parts.push_back(std::string_view(scratch).substr(part_begin));
            parts.push_back(e.body);
            part_begin = scratch.size();
        }
        scratch.append(h.total_bytes() - BLOCK_HEADER_BYTES - h.body_bytes, '\0');
    }
    if (part_begin < scratch.size()) parts.push_back(std::string_view(scratch).substr(part_begin));
    const Status written = write_all(*open.file, parts, write_at);
    if (!written.ok()) {
        remains = true;
        const Status cut = shorten_to(write_at);  // else before the next write
        if (!cut.ok())
            log_warn("journal", "a failed write has not been truncated yet", {{"error", cut.error().message}});
        return written.error();
    }
    unsynced = true;
    blocks_appended.add(entries.size());
    bytes_appended.add(total);
    const std::unique_lock lock(mutex);
    for (const BlockHeader& h : headers) {
        loose.emplace_back(h, write_at, open.index.newest_ms, last_term);
        open.index.add(h, write_at);
        write_at += h.total_bytes();
        last_term = h.term;
    }
    for (PartitionBase& p : declared) {
        ids.emplace(p.name, p.id);
        table.push_back(std::move(p));
    }
    for (const auto& [partition, offset] : next)
        table[partition].next_offset = offset;
    if (last_term > term) term = last_term;
    tail = first_index + entries.size();
    return positions;
}

Status SegmentLog::Impl::sync_now() {
    const int64_t start_ns = clock.monotonic_ns();
    Status synced = open_segment().file->sync_data();
    if (!synced.ok()) {
        // The kernel may have dropped the pages: what was written is unknown, and a second try would only hide it.
        failed = true;
        on_fatal(Error(synced.error()).context("WAL sync failed"));
        return make_error(Code::unavailable, "the WAL has failed: {}", synced.error().message);
    }
    sync_timing.observe_ns(clock.monotonic_ns() - start_ns);
    unsynced = false;
    synced_below = tail;
    last_sync_ms = clock.monotonic_ms();
    return {};
}

Status SegmentLog::commit(uint64_t index) {
    Impl& m = *impl_;
    if (m.failed) return make_error(Code::unavailable, "the WAL has failed");
    if (m.config.sync_policy == SyncPolicy::batch && m.unsynced) TRY(m.sync_now());
    return commit_lazily(index);
}

Status SegmentLog::commit_lazily(uint64_t index) {
    Impl& m = *impl_;
    if (m.failed) return make_error(Code::unavailable, "the WAL has failed");
    if (m.config.sync_policy == SyncPolicy::interval && m.unsynced &&
        m.clock.monotonic_ms() - m.last_sync_ms >= m.config.sync_interval_ms)
        TRY(m.sync_now());
    INVARIANT(index < m.tail, "only appended blocks are committed");
    if (index < m.high_watermark) return {};
    m.publish(index + 1 - m.high_watermark);
    return {};
}

void SegmentLog::Impl::publish(size_t count) {
    const std::unique_lock lock(mutex);
    for (const LooseBlock& block : std::span(loose).first(count))
        if (!block.is_filler) open_segment().map.add(block.partition, block.place);
    loose.erase(loose.begin(), loose.begin() + static_cast<std::ptrdiff_t>(count));
    high_watermark += count;
}

Status SegmentLog::cut_from(uint64_t index) {
    Impl& m = *impl_;
    if (m.failed) return make_error(Code::unavailable, "the WAL has failed");
    INVARIANT(index >= m.high_watermark, "what is committed stays");
    if (index >= m.tail) return {};
    const size_t kept = index - m.high_watermark;
    const uint64_t position = m.loose[kept].place.position;
    m.remains = true;  // from here on, whatever the disk says
    {
        const std::unique_lock lock(m.mutex);
        SegmentIndex& places = m.open_segment().index;
        places.cut(position);
        places.next_index = index;
        for (; m.loose.size() > kept; m.loose.pop_back()) {
            const LooseBlock& block = m.loose.back();
            m.table[block.partition].next_offset = block.place.offset;
            if (const auto at = places.partitions.find(block.partition); at != places.partitions.end())
                at->second.end_offset = block.place.offset;
            places.newest_ms = block.newest_before_ms;
            m.last_term = block.term_before;
            if (!block.declares) continue;
            m.ids.erase(m.table.back().name);
            m.table.pop_back();
        }
        m.write_at = position;
        m.tail = index;
    }
    m.synced_below = std::min(m.synced_below, index);
    return m.shorten_to(position);
}

Result<std::vector<PartitionId>> SegmentLog::open_partitions(std::span<const std::string> names) {
    Impl& m = *impl_;
    std::vector<PartitionId> out;
    std::map<std::string_view, PartitionId> fresh;
    std::deque<std::string> bodies;
    std::vector<LogEntry> entries;
    for (const std::string& name : names) {
        if (name.empty() || name.size() > PARTITION_NAME_BYTES_MAX)
            return make_error(Code::invalid, "a partition name must be 1 to {} bytes", PARTITION_NAME_BYTES_MAX);
        if (const auto known = m.ids.find(name); known != m.ids.end()) {
            out.push_back(known->second);
            continue;
        }
        const auto [at, added] = fresh.try_emplace(name, static_cast<PartitionId>(m.table.size() + fresh.size()));
        out.push_back(at->second);
        if (!added) continue;
        if (at->second >= PARTITIONS_MAX)
            return make_error(Code::exhausted, "limit of {} partitions reached, counting those of deleted topics",
                              PARTITIONS_MAX);
        encode_declaration(at->second, name, bodies.emplace_back());
        entries.push_back(
            {.partition = 0, .flags = LogEntry::DECLARES, .time_ms = m.clock.now_ms(), .body = bodies.back()});
    }
    if (!entries.empty()) TRY(commit(TRY(append(entries)).back().index));
    return out;
}

// ---------------------------------------------------------------------------------------------------- state

uint64_t SegmentLog::tail() const {
    return impl_->tail;
}
uint64_t SegmentLog::high_watermark() const {
    return impl_->high_watermark;
}
uint32_t SegmentLog::term() const {
    return impl_->term;
}
bool SegmentLog::failed() const {
    return impl_->failed;
}
Result<DiskSpace> SegmentLog::space() const {
    return impl_->files.space(impl_->config.directory);
}
uint64_t SegmentLog::block_bytes_max() const {
    return impl_->config.block_bytes_max;
}

std::vector<LogPart> SegmentLog::parts() const {
    const Impl& m = *impl_;
    const std::shared_lock lock(m.mutex);
    std::vector<LogPart> out;
    for (const auto& segment : m.segments) {
        LogPart part{.end_index = segment->index.next_index,
                     .used_bytes = segment->index.used_bytes,
                     .newest_ms = segment->index.newest_ms,
                     .end_offsets = {},
                     .archived = segment != m.segments.back() && segment->index.next_index <= m.archived_below};
        for (const auto& [id, p] : segment->index.partitions)
            part.end_offsets.emplace_back(id, p.end_offset);
        out.push_back(std::move(part));
    }
    return out;
}

// ---------------------------------------------------------------------------------------------------- retention

Status SegmentLog::forget_below(uint64_t index) {
    Impl& m = *impl_;
    if (m.failed) return make_error(Code::unavailable, "the WAL has failed");
    std::vector<std::shared_ptr<Segment>> gone;
    {
        const std::unique_lock lock(m.mutex);
        while (m.segments.size() > 1 && m.segments.front()->index.next_index <= index) {
            gone.push_back(std::move(m.segments.front()));
            m.segments.erase(m.segments.begin());
        }
    }
    if (gone.empty()) return {};
    // Lazily committed blocks, such as a consumer's offset, may be what made these segments obsolete.
    if (m.config.sync_policy == SyncPolicy::batch && m.unsynced) TRY(m.sync_now());
    TRY(m.save_inventory());
    for (const auto& segment : gone) {
        for (const std::string& path : {segment->index_path(), segment->map_path()}) {
            const Status removed = m.files.remove(path);
            if (!removed.ok() && removed.error().code != Code::not_found) return removed;
        }
        if (!m.files.exists(segment->path)) continue;
        // A file that a reader still holds is not reused: the reader would see the blocks of a new segment.
        const bool recycle = m.spares.size() < m.config.spare_segments_max && segment.use_count() == 1 &&
                             segment->allocated_bytes == m.config.segment_bytes;
        if (recycle) {
            const std::string spare = m.path(fmt::format("spare-{}", ++m.spare_number));
            TRY(m.files.rename(segment->path, spare));
            m.spares.push_back(spare);
            m.spare_bytes += m.config.segment_bytes;
        } else {
            TRY(m.files.remove(segment->path));
        }
    }
    return m.files.sync_dir(m.config.directory);
}

Status SegmentLog::end_part() {
    Impl& m = *impl_;
    if (m.failed) return make_error(Code::unavailable, "the WAL has failed");
    if (m.write_at == m.open_segment().header.header_bytes || !m.loose.empty() || m.is_using_reserve()) return {};
    return m.roll(false);
}

std::optional<int64_t> SegmentLog::next_tick_ms() const {
    const Impl& m = *impl_;
    if (m.failed || !m.unsynced || m.config.sync_policy != SyncPolicy::interval) return std::nullopt;
    return m.last_sync_ms + m.config.sync_interval_ms;
}

Status SegmentLog::tick() {
    Impl& m = *impl_;
    if (m.failed) return make_error(Code::unavailable, "the WAL has failed");
    const int64_t now_ms = m.clock.monotonic_ms();
    if (m.config.sync_policy == SyncPolicy::interval && m.unsynced &&
        now_ms - m.last_sync_ms >= m.config.sync_interval_ms)
        TRY(m.sync_now());
    if (!m.spares.empty() && now_ms - m.last_full_roll_ms >= m.config.spare_keep_ms) m.drop_spares();
    m.allocate_reserve();
    return {};
}

LogSize SegmentLog::size() const {
    const Impl& m = *impl_;
    const std::shared_lock lock(m.mutex);
    LogSize out;
    out.parts = m.segments.size();
    out.allocated_bytes = m.spare_bytes;
    for (const auto& segment : m.segments) {
        out.used_bytes += segment->index.used_bytes;
        out.allocated_bytes += segment->allocated_bytes;
        if (out.oldest_ms == 0) out.oldest_ms = segment->index.oldest_ms;
    }
    for (const auto& archive : m.archives) {
        out.used_bytes += archive->index.used_bytes;
        out.allocated_bytes += archive->index.used_bytes;
    }
    return out;
}

}  // namespace belfry::journal
