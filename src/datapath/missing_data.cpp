#include "datapath/missing_data.h"

#include "base/corruption.h"
#include "base/log.h"
#include "base/number.h"
#include "datapath/snapshot_files.h"
#include "store/shelf/folder.h"
#include "store/shelf/manifest.h"

#include <fmt/ranges.h>

namespace belfry::datapath {
namespace {

uint64_t first_record(const Entry& row, const queue::Queue& wal) {
    return wal.begin_offset(static_cast<uint32_t>(row.topic));
}

/// The WAL may have been trimmed, and that of a restored backup skips the offsets that the stores had reached.
bool can_replay_from(uint64_t offset, const Entry& row, const queue::Queue& wal) {
    const auto topic = static_cast<uint32_t>(row.topic);
    if (offset >= wal.end_offset(topic)) return true;
    const auto records = wal.read(topic, 0, offset, 1);
    return records.ok() && !records->empty() && records->front()->offset <= offset &&
           !records->front()->payload.empty();
}

/// The sequence number of a finished store file; 0 for any other name.
uint64_t seq_of(std::string_view name) {
    if (!store::is_store_file(name)) return 0;
    name = name.substr(name.rfind('-') + 1);
    return parse_uint(name.substr(0, name.rfind('.'))).value_or(0);
}

bool is_journal(const Entry& row) {
    return row.kind == Entry::Kind::wal || row.kind == Entry::Kind::topics;
}

/// Offsets jump after a lost segment, which has been reported already.
Result<bool> has_lost_segment(FileSystem& files, const Layout& data) {
    const std::vector<std::string> names = TRY(files.list(data.wal()));
    return std::ranges::any_of(names, [](const std::string& name) { return name.ends_with(".bad"); });
}

std::string describe_gap(uint64_t stored_offset, uint64_t begin, const Entry& row) {
    return fmt::format("it lacks records {} to {} of {}", stored_offset, begin - 1, to_string(row.topic));
}

/// The next flush hides the gap, so it is recorded on disk. A store at offset 0 may have been emptied on purpose.
Result<Freshness> note_gap(
    FileSystem& files, const Layout& data, const Entry& row, const queue::Queue& wal, uint64_t stored_offset) {
    const uint64_t begin = first_record(row, wal);
    if (stored_offset == 0 || stored_offset >= begin || TRY(has_lost_segment(files, data))) return Freshness::current;
    const std::string gap = describe_gap(stored_offset, begin, row);
    log_error("app", "the store is outdated, and the WAL no longer has the missing records",
              {{"store", data.path_of(row)}, {"error", gap}});
    const std::string quarantine = fmt::format("{}/{}", data.path_of(row), store::Folder::QUARANTINE);
    TRY(files.make_dirs(quarantine));
    TRY(write_file_atomically(files, quarantine + "/outdated.txt", fmt::format("The store is outdated: {}.\n", gap)));
    return Freshness::has_gap;
}

}  // namespace

Status check_is_accessible(FileSystem& files, const std::string& path) {
    if (files.exists(path)) return {};
    const auto opened = files.open(path, OpenMode::read);
    return opened.ok() || opened.error().code == Code::not_found ? Status() : opened.error();
}

bool has_essential_file(FileSystem& files, const Layout& data, const Entry& row) {
    const std::string path = data.essential_file(row);
    if (!files.exists(path)) return false;
    if (is_journal(row)) {
        const auto names = list_content(files, path);
        return !names.ok() || !names->empty();
    }
    if (row.kind != Entry::Kind::database) return true;
    const auto file = files.open(path, OpenMode::read);
    if (!file.ok()) return true;  // opening the database reports the error
    const Result<uint64_t> bytes = (*file)->size();
    return !bytes.ok() || *bytes > 0;
}

bool is_present(FileSystem& files, const Layout& data, const Entry& row) {
    return is_journal(row) ? has_essential_file(files, data, row) : files.exists(data.path_of(row));
}

Status check_marker(FileSystem& files, const Layout& data, const Entry& row) {
    TRY(check_is_accessible(files, data.essential_file(row)));
    if (has_essential_file(files, data, row) || !files.exists(data.created_marker(row))) return {};
    return make_error(Code::invalid,
                      "{} is missing, and with it {}. Mount its disk, put the file back, restore a backup, or "
                      "delete {} to start without that data",
                      data.essential_file(row), row.holds, data.created_marker(row));
}

Status write_marker(FileSystem& files, const Layout& data, const Entry& row) {
    return files.exists(data.created_marker(row)) ? Status()
                                                  : write_file_atomically(files, data.created_marker(row), "");
}

Status check_not_lost(FileSystem& files, const Layout& data, const Entry& row, const queue::Queue& wal) {
    if (row.has_marker) return check_marker(files, data, row);
    if (has_essential_file(files, data, row)) return {};
    const std::string file = data.essential_file(row);
    TRY(check_is_accessible(files, file));
    const uint64_t begin = first_record(row, wal);
    // The WAL of a restored backup starts at 0. The token key shows that an earlier startup has created the catalog.
    const bool was_emptied = row.name == entry::CATALOG.name && files.exists(file) && files.exists(data.token_key());
    if (begin == 0 && !was_emptied) return {};
    return make_error(Code::invalid,
                      "{} is {}, and with it {}: the WAL starts at record {} of {}. Put the file back, restore a "
                      "backup, or also move the WAL directory away to start without that data",
                      file, files.exists(file) ? "lost (the file is empty)" : "missing", row.holds, begin,
                      to_string(row.topic));
}

Result<Freshness> check_manifest_is_current(FileSystem& files,
                                            const Layout& data,
                                            const Entry& row,
                                            const queue::Queue& wal) {
    const std::string path = data.essential_file(row);
    const Result<std::string> bytes = read_file(files, path, store::Manifest::BYTES_MAX);
    if (!bytes.ok()) return Freshness::current;  // opening the store reports this error and the next
    const Result<store::Manifest> manifest = store::Manifest::decode_shared(*bytes);
    if (!manifest.ok()) return Freshness::current;
    const std::string directory = data.path_of(row);
    std::vector<std::string> newer = TRY(files.list(directory));
    std::erase_if(newer, [&](const std::string& name) { return seq_of(name) < manifest->next_seq; });
    // After a crash, such a file is a flush that the WAL can repeat, or a compaction whose inputs still exist.
    const auto is_gone = [&](const store::FileEntry& file) {
        return !files.exists(fmt::format("{}/{}", directory, file.name)) &&
               !files.exists(fmt::format("{}/quarantine/{}", directory, file.name));
    };
    if (newer.empty() ||
        (can_replay_from(manifest->covered_offset, row, wal) && std::ranges::none_of(manifest->files, is_gone)))
        return note_gap(files, data, row, wal, manifest->covered_offset);
    return make_error(Code::damaged,
                      "{} is outdated: it does not list {}, which may hold data that exists nowhere else. Put the "
                      "current manifest back, restore a backup, or move those files away to start without them",
                      path, fmt::join(newer, ", "));
}

Status check_not_behind(FileSystem& files,
                        const Layout& data,
                        const Entry& row,
                        const queue::Queue& wal,
                        uint64_t stored_offset,
                        bool is_replica) {
    const uint64_t begin = first_record(row, wal);
    if (stored_offset >= begin) return {};
    const std::string problem = describe_gap(stored_offset, begin, row);
    if (is_replica) {
        report_corruption(data.path_of(row), problem);
        return {};
    }
    if (TRY(has_lost_segment(files, data))) return {};
    return make_error(Code::invalid,
                      "{} is outdated: {}. Put its -wal file back, restore a backup, or move the WAL directory away "
                      "to start without those changes",
                      data.path_of(row), problem);
}

Status mark_created(
    FileSystem& files, const Layout& data, const Entry& row, const queue::Queue& wal, uint64_t stored_offset) {
    if (!row.has_marker || files.exists(data.created_marker(row))) return {};
    if (const uint64_t begin = first_record(row, wal); stored_offset == 0 && begin > 0)
        log_warn("app", "starting with an empty store; the WAL no longer has its earlier records",
                 {{"store", data.path_of(row)}, {"first_record", begin}});
    return write_marker(files, data, row);
}

Status check_snapshot_is_complete(FileSystem& files, const Layout& snapshot) {
    for (const Entry& row : ENTRIES)
        if (row.in_backup && row.scope == Entry::Scope::replicated && !files.exists(snapshot.essential_file(row)))
            return make_error(Code::unavailable, "the snapshot lacks {}", row.name);
    return {};
}

}  // namespace belfry::datapath
