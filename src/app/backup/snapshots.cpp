#include "app/backup/snapshots.h"

#include "app/backup/verification.h"
#include "base/log.h"
#include "datapath/file_checks.h"

namespace belfry::app {
namespace {

// Prefixes of a snapshot that is being made or deleted, and of those that a backup or another node reads.
constexpr std::string_view UNFINISHED = ".making-";
constexpr std::string_view FOR_BACKUP = ".backup-";
constexpr std::string_view FOR_NODE = ".copy-";

bool is_snapshot_name(std::string_view name) {
    return !name.empty() && name.size() <= 64 && std::all_of(name.begin(), name.end(), [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '-';
    });
}

Result<uint64_t> snapshot_bytes(FileSystem& files, const std::string& path) {
    uint64_t bytes = 0;
    for (const std::string& file : TRY(files_below(files, path)))
        bytes += TRY(TRY(files.open(fmt::format("{}/{}", path, file), OpenMode::read))->size());
    return bytes;
}

}  // namespace

Status Snapshots::clean() {
    if (!parts_.files.exists(parts_.directory)) return {};
    for (const std::string& name : TRY(parts_.files.list(parts_.directory))) {
        if (!name.starts_with(UNFINISHED) && !name.starts_with(FOR_BACKUP) && !name.starts_with(FOR_NODE)) continue;
        log_info("app", "removing an incomplete snapshot", {{"name", name}});
        TRY(remove_tree(parts_.files, parts_.directory + "/" + name));
    }
    return {};
}

// "20261122T181502-0001"
std::string Snapshots::new_name() {
    const std::chrono::sys_seconds time{std::chrono::seconds(parts_.clock.now_ms() / 1000)};
    const auto day = std::chrono::floor<std::chrono::days>(time);
    const std::chrono::year_month_day date(day);
    const std::chrono::hh_mm_ss clock(time - day);
    for (;;) {
        std::string name =
            fmt::format("{:04}{:02}{:02}T{:02}{:02}{:02}-{:04}", static_cast<int>(date.year()),
                        static_cast<unsigned>(date.month()), static_cast<unsigned>(date.day()), clock.hours().count(),
                        clock.minutes().count(), clock.seconds().count(), ++serial_);
        if (!parts_.files.exists(parts_.directory + "/" + name)) return name;
    }
}

Status Snapshots::copy_to(const std::string& directory, bool with_head, bool for_restore) const {
    if (parts_.pace) TRY(parts_.pace(0));  // it may have waited for other snapshots
    if (for_restore && parts_.copy_node_files) TRY(parts_.copy_node_files(directory));
    return parts_.copy_to(directory, with_head);
}

Result<std::unique_ptr<ArchiveSource>> Snapshots::open_source(const std::string& directory,
                                                              int64_t time_s,
                                                              bool for_restore) const {
    const datapath::Layout copy(directory);
    std::string corrupt_files;
    if (for_restore)
        for (const std::string& loss : TRY(earlier_losses(parts_.files, parts_.data)))
            corrupt_files += loss + "\n";
    for (const std::string& name : TRY(datapath::checked_files(parts_.files, copy))) {
        const std::string problem = TRY(datapath::find_corruption(parts_.files, copy, name, parts_.pace));
        if (problem.empty()) continue;
        report_corruption(parts_.data + "/" + name, problem);
        if (datapath::impact_of(name) == datapath::Impact::derived)
            TRY(parts_.files.remove(directory + "/" + name));
        else
            corrupt_files += fmt::format("{}: {}\n", name, problem);
    }
    return std::make_unique<ArchiveSource>(parts_.files, directory, TRY(files_below(parts_.files, directory)), time_s,
                                           std::move(corrupt_files), parts_.pace);
}

Result<std::string> Snapshots::create(bool with_head, bool for_restore) {
    const std::lock_guard lock(mutex_);
    const std::string name = std::string(for_restore ? std::string_view() : FOR_NODE) + new_name();
    const std::string making = parts_.directory + "/" + std::string(UNFINISHED) + name;
    auto work = [&]() -> Status {
        TRY(copy_to(making, with_head, for_restore));
        // read once to verify the files and compute the checksums
        const std::unique_ptr<ArchiveSource> source = TRY(open_source(making, 0, for_restore));
        std::string part;
        while (TRY(source->next(part)))
            part.clear();
        TRY(write_file_atomically(parts_.files, making + "/" + std::string(CHECKSUMS), source->checksums()));
        TRY(parts_.files.rename(making, parts_.directory + "/" + name));
        return parts_.files.sync_dir(parts_.directory);
    };
    if (Status done = work(); !done.ok()) {
        if (Status removed = remove_tree(parts_.files, making); !removed.ok())
            log_warn("app", "cannot remove an incomplete snapshot; will retry at the next start",
                     {{"error", removed.error().message}});
        return std::move(done).error().context("create a snapshot");
    }
    return name;
}

Result<std::vector<Snapshots::Entry>> Snapshots::list() const {
    std::vector<Entry> out;
    if (!parts_.files.exists(parts_.directory)) return out;
    for (const std::string& name : TRY(parts_.files.list(parts_.directory))) {
        if (!is_snapshot_name(name)) continue;
        const std::string path = parts_.directory + "/" + name;
        Result<uint64_t> measured = snapshot_bytes(parts_.files, path);
        if (!parts_.files.exists(path)) continue;  // deleted meanwhile
        const uint64_t bytes = TRY(std::move(measured));
        out.push_back({.name = name, .bytes = bytes});
    }
    return out;
}

Status Snapshots::remove(const std::string& name) {
    const std::string path = parts_.directory + "/" + name;
    if (!is_snapshot_name(name) || !parts_.files.exists(path)) return make_error(Code::not_found, "no such snapshot");
    // Renamed first, so that neither a reader nor a crash finds a part of the snapshot under its name.
    const std::string hidden = parts_.directory + "/" + std::string(UNFINISHED) + name;
    TRY(parts_.files.rename(path, hidden));
    TRY(parts_.files.sync_dir(parts_.directory));
    return remove_tree(parts_.files, hidden);
}

Status Snapshots::remove_copy(const std::string& name) {
    return remove_tree(parts_.files, parts_.directory + "/" + name);
}

Result<std::function<Result<bool>(std::string& out)>> Snapshots::stream() {
    struct Stream {
        FileSystem& files;
        std::string directory;
        std::unique_ptr<ArchiveSource> source;
        ~Stream() {
            if (Status removed = remove_tree(files, directory); !removed.ok())
                log_warn("app", "cannot remove temporary backup files; will retry at the next start",
                         {{"error", removed.error().message}});
        }
    };
    std::shared_ptr<Stream> stream;
    {
        const std::lock_guard lock(mutex_);
        stream.reset(new Stream{parts_.files, parts_.directory + "/" + std::string(FOR_BACKUP) + new_name(), nullptr});
    }
    TRY(copy_to(stream->directory, true, true).context("create a backup"));
    stream->source = TRY(open_source(stream->directory, parts_.clock.now_ms() / 1000, true));
    return std::function<Result<bool>(std::string&)>([stream](std::string& out) { return stream->source->next(out); });
}

}  // namespace belfry::app
