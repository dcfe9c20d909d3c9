#include "store/shelf/folder.h"

#include "base/disk_reserve.h"
#include "base/file_copy.h"
#include "base/log.h"

namespace belfry::store {

Result<std::vector<std::string>> Folder::store_files() const {
    std::vector<std::string> names = TRY(files_.list(options_.directory));
    std::erase_if(names, [](const std::string& name) { return !is_store_file(name) || name.ends_with(".tmp"); });
    return names;
}

Result<std::optional<std::string>> Folder::read_manifest() const {
    if (has_manifest()) return std::optional(TRY(read_file(files_, path(Manifest::NAME), Manifest::BYTES_MAX)));
    const size_t count = TRY(store_files()).size();
    if (count == 0) return std::optional<std::string>();
    return make_error(Code::invalid,
                      "{} contains {} files of {}, but their manifest {} is missing: restore it from a backup of the "
                      "same day, or move the files away to start without them",
                      options_.directory, count, options_.holds, Manifest::NAME);
}

Status Folder::write_manifest(std::string_view bytes) const {
    Status written = write_file_atomically(files_, path(Manifest::NAME), bytes);
    if (written || !reports_no_space(written.error().message)) return written;
    // Retention can delete files only after the manifest has stopped listing them.
    const std::string store = directory().substr(directory().rfind('/') + 1);
    return DiskReserve(parent_dir(directory())).replace(store, path(Manifest::NAME), bytes) ? Status() : written;
}

Status Folder::check_size(const FileEntry& entry) const {
    const uint64_t bytes = TRY(TRY(files_.open(path(entry.name), OpenMode::read))->size());
    if (bytes == entry.bytes) return {};
    return make_error(Code::damaged, "{} has {} bytes, but the manifest lists {}", path(entry.name), bytes,
                      entry.bytes);
}

Status Folder::remove_unnamed(const std::vector<FileEntry>& named) const {
    for (const std::string& name : TRY(files_.list(options_.directory))) {
        if (!is_store_file(name)) continue;
        const bool is_named = std::any_of(named.begin(), named.end(), [&](const auto& f) { return f.name == name; });
        if (!is_named) TRY(files_.remove(path(name)));
    }
    return {};
}

void Folder::remove(const std::set<std::string>& names) const {
    for (const std::string& name : names) {
        if (Status removed = files_.remove(path(name)); !removed)
            log_warn("store", "could not delete an obsolete file",
                     {{"file", name}, {"error", removed.error().message}});
    }
}

void Folder::quarantine(const std::string& name, const Error& why) {
    log_error("store", "quarantining a corrupt file", {{"file", name}, {"error", why.message}});
    quarantined_gauge_.set(static_cast<double>(++quarantined_files_));
    if (!files_.exists(path(name))) return write_note(name, fmt::format("{} was missing.\n", name));
    const std::string directory = path(QUARANTINE);
    Status moved = files_.make_dirs(directory);
    if (moved) moved = files_.rename(path(name), directory + "/" + name);
    if (!moved) log_error("store", "could not quarantine the file", {{"file", name}, {"error", moved.error().message}});
}

void Folder::note_lost_blocks(const std::string& name, const std::string& why) {
    log_error("store", "compaction dropped corrupt blocks", {{"file", path(name)}, {"error", why}});
    quarantined_gauge_.set(static_cast<double>(++quarantined_files_));
    write_note(name, fmt::format("Compaction dropped corrupt blocks of {}. The first was {}\n", name, why));
}

void Folder::write_note(const std::string& name, std::string_view note) const {
    Status written = files_.make_dirs(path(QUARANTINE));
    if (written) written = write_file_atomically(files_, fmt::format("{}/{}.txt", path(QUARANTINE), name), note);
    if (!written) log_error("store", "could not record the loss", {{"file", name}, {"error", written.error().message}});
}

Status Folder::count_quarantined() {
    if (files_.exists(path(QUARANTINE))) quarantined_files_ = TRY(files_.list(path(QUARANTINE))).size();
    quarantined_gauge_.set(static_cast<double>(quarantined_files()));
    return {};
}

Status Folder::link_to(const std::string& directory,
                       const std::vector<FileEntry>& files,
                       std::string_view manifest) const {
    TRY(files_.make_dirs(directory));
    for (const FileEntry& file : files)
        TRY(link_or_copy(files_, path(file.name), directory + "/" + file.name));
    crash_point("snapshot.linked");
    return write_file_atomically(files_, fmt::format("{}/{}", directory, Manifest::NAME), manifest);
}

}  // namespace belfry::store
