// A backup of a running server, and a data directory made of one.
#include "app/backup/archive.h"
#include "app/backup/bucket_backups.h"
#include "app/cli/bucket.h"
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "shard/routes.h"

#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>

namespace belfry::app {
namespace {

using OpenFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

/// `is_stale`: the node could not confirm that it has all acknowledged writes.
Status fetch(const Remote& remote, bool& is_stale, const std::function<Status(std::string_view)>& take) {
    Status taken;
    const auto response = remote.send({.method = "GET",
                                       .path = "/api/v1/belfry/backup",
                                       .content_type = "",
                                       .body = "",
                                       .headers = {},
                                       .receive = [&](std::string_view part) {
                                           taken = take(part);
                                           return taken.ok();
                                       }});
    if (!taken.ok()) return taken;
    if (!response.ok()) return response.error();
    if (response->status != 200) return answer_error(*response);
    is_stale = std::ranges::any_of(response->headers, [](const auto& header) { return header.first == "warning"; });
    return {};
}

/// `check` verifies the archive on its way.
Result<uint64_t> fetch_to_file(const Remote& remote, bool& is_stale, std::FILE* out, ArchiveTarget& check) {
    uint64_t bytes = 0;
    TarReader reader(check);
    TRY(fetch(remote, is_stale, [&](std::string_view part) -> Status {
        if (std::fwrite(part.data(), 1, part.size(), out) != part.size()) return errno_error("write the backup", errno);
        bytes += part.size();
        return reader.add(part);
    }));
    TRY(reader.finish());
    TRY(check.finish());
    if (std::fflush(out) != 0) return errno_error("write the backup", errno);
    return bytes;
}

/// Opens a staging file or directory, and locks it against an overlapping run if the file system supports locks.
Result<OpenFile> open_staging(const std::string& path, const char* mode) {
    OpenFile file(std::fopen(path.c_str(), mode), &std::fclose);
    if (!file) return errno_error("create " + path, errno);
    const int fd = ::fileno(file.get());
    const bool is_in_use = ::flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    // The previous holder may have renamed it before it released the lock.
    struct stat opened {};
    struct stat named {};
    if (is_in_use || ::fstat(fd, &opened) != 0 || ::lstat(path.c_str(), &named) != 0 || opened.st_ino != named.st_ino)
        return make_error(Code::conflict, "{} is in use by another backup or restore", path);
    return file;
}

/// Empty subdirectories do not count, because they may be mount points for stores.
Status check_empty(FileSystem& files, const std::string& directory) {
    for (const std::string& name : TRY(datapath::list_content(files, directory))) {
        const auto inner = datapath::list_content(files, fmt::format("{}/{}", directory, name));
        if (name != datapath::UNFINISHED_COPY && (!inner.ok() || !inner->empty()))
            return make_error(Code::invalid, "{} is not empty: choose an empty or new directory", directory);
    }
    return {};
}

/// A server refuses to start in `directory` until `staging` is gone.
Status move_content(FileSystem& files, const std::string& staging, const std::string& directory) {
    ::chmod(directory.c_str(), 0700);
    for (const std::string& name : TRY(files.list(staging)))
        TRY(datapath::replace_entry(files, fmt::format("{}/{}", staging, name), fmt::format("{}/{}", directory, name)));
    TRY(files.sync_dir(directory));
    return remove_tree(files, staging);
}

/// Fills a temporary directory, and moves it into place when all files are complete and correct. An existing `directory` stays,
/// because it may be a mount point or a symbolic link, or its parent may be read-only.
Result<ArchiveTarget> fill(FileSystem& files,
                           std::string directory,
                           const std::function<Status(ArchiveTarget&)>& read) {
    while (directory.size() > 1 && directory.ends_with('/'))
        directory.pop_back();
    const bool exists = files.exists(directory);
    if (exists) TRY(check_empty(files, directory));
    const std::string making =
        exists ? fmt::format("{}/{}", directory, datapath::UNFINISHED_COPY) : directory + ".making";
    TRY(files.make_dirs(making));
    const OpenFile lock = TRY(open_staging(making, "re"));
    for (const std::string& name : TRY(files.list(making)))
        TRY(remove_tree(files, fmt::format("{}/{}", making, name)));
    ::chmod(making.c_str(), 0700);
    ArchiveTarget target(files, making);
    Status done = read(target);
    if (done) done = target.finish();
    if (!done) {
        (void)remove_tree(files, making);
        return std::move(done).error();
    }
    TRY(exists ? move_content(files, making, directory) : files.rename(making, directory));
    TRY(files.sync_dir(parent_dir(making)));
    return target;
}

Outcome told(const std::string& sentence, bool json, uint64_t bytes, size_t files) {
    if (!json) return {.out = sentence + "\n"};
    JsonWriter out;
    out.begin_object().field("bytes", bytes).field("files", files).end_object();
    return {.out = out.take() + "\n"};
}

/// A backup of corrupt files is kept, because it has all the other data. It must not pass for a good one.
Outcome with_corruption(Outcome outcome, const std::string& corrupt_files, int status) {
    if (corrupt_files.empty()) return outcome;
    outcome.status = status;
    outcome.err +=
        "belfry: these files were corrupt when the backup was taken; all other data is intact:\n" + corrupt_files;
    return outcome;
}

/// Returns a warning if the backup must use earlier checkpoints, which is better than none.
std::string checkpoint_shards(const Remote& remote) {
    constexpr int ATTEMPTS = 6;
    const auto request = [&] { return remote.call("POST", fmt::format("{}/checkpoint", shard::SHARDS_PATH), "{}"); };
    Result<JsonView> done = request();
    for (int attempt = 1; attempt < ATTEMPTS && !done.ok() && done.error().code != Code::invalid; ++attempt) {
        if (attempt == 1) fmt::print(stderr, "Waiting for checkpoints: {}\n", done.error().message);
        done = request();
    }
    return done.ok() ? "" : fmt::format("belfry: the backup lacks recent data: {}\n", done.error().message);
}

Outcome write_to_bucket(const config::CommandLine& line, const Remote& remote, bool& is_stale) {
    const auto bucket = open_bucket(line);
    if (!bucket.ok()) return failed(bucket.error());
    const Result<ShardSource> shards = line.with_shards ? open_shards(remote) : ShardSource();
    if (!shards.ok()) return failed(shards.error());
    std::string warning = line.with_shards ? checkpoint_shards(remote) : "";
    const Result<UploadedBackup> backup = upload_backup(
        **bucket, system_clock(), [&](const auto& take) { return fetch(remote, is_stale, take); }, BACKUP_CHUNK_BYTES,
        line.with_shards ? &*shards : nullptr);
    if (!backup.ok()) return failed(backup.error());
    JsonWriter json;
    json.begin_object().field("bytes", backup->bytes).field("files", backup->files).field("id", backup->id);
    json.field("uploaded_bytes", backup->uploaded_bytes).end_object();
    const std::string sentence = fmt::format("{} in {} files written to {} as backup {}; {} uploaded",
                                             format_size(static_cast<double>(backup->bytes)), backup->files, line.file,
                                             backup->id, format_size(static_cast<double>(backup->uploaded_bytes)));
    return with_corruption({.out = (line.json ? json.take() : sentence) + "\n", .err = std::move(warning)},
                           backup->corrupt_files, 1);
}

Outcome write_backup(const config::CommandLine& line, const Remote& remote, std::FILE* output, bool& is_stale) {
    if (s3::is_bucket_url(line.file)) return write_to_bucket(line, remote, is_stale);
    if (line.with_shards) return failed(make_error(Code::invalid, "--shards needs an s3:// destination"));
    FileSystem& files = real_file_system();
    ArchiveTarget check(files, "");
    if (line.file == "-") {
        auto done = fetch_to_file(remote, is_stale, output, check);
        return done.ok() ? with_corruption({}, check.corrupt_files(), 1) : failed(done.error());
    }
    if (line.file.ends_with(".tar")) {
        if (files.exists(line.file)) return failed(make_error(Code::invalid, "{} already exists", line.file));
        const std::string making = line.file + ".making";
        const Result<OpenFile> staging = open_staging(making, "abe");
        if (!staging.ok()) return failed(staging.error());
        const OpenFile& out = *staging;
        if (::ftruncate(::fileno(out.get()), 0) != 0) return failed(errno_error("truncate " + making, errno));
        ::fchmod(::fileno(out.get()), 0600);
        auto done = fetch_to_file(remote, is_stale, out.get(), check);
        if (done.ok() && ::fsync(::fileno(out.get())) != 0) done = errno_error("write " + making, errno);
        if (done.ok()) {
            if (Status renamed = files.rename(making, line.file); !renamed.ok()) done = std::move(renamed).error();
        }
        if (!done.ok()) {
            (void)files.remove(making);
            return failed(done.error());
        }
        return with_corruption(told(fmt::format("{} written to {}", format_size(static_cast<double>(*done)), line.file),
                                    line.json, *done, 1),
                               check.corrupt_files(), 1);
    }
    auto filled = fill(files, line.file, [&](ArchiveTarget& target) -> Status {
        TarReader reader(target);
        TRY(fetch(remote, is_stale, [&](std::string_view part) { return reader.add(part); }));
        return reader.finish();
    });
    if (!filled.ok()) return failed(filled.error());
    return with_corruption(
        told(fmt::format("{} in {} files written to {}", format_size(static_cast<double>(filled->bytes())),
                         filled->files(), line.file),
             line.json, filled->bytes(), filled->files()),
        filled->corrupt_files(), 1);
}

/// Returns a notice for the user.
Result<std::string> restore_shards(const config::CommandLine& line, s3::Client& bucket, const std::string& id) {
    const BucketManifest manifest = TRY(read_bucket_manifest(bucket, id));
    if (line.shards_url.empty())
        return std::string(
            manifest.shard_objects.empty() ? "" : "belfry: the backup's shards were not restored; see --shards-to\n");
    if (manifest.shard_objects.empty())
        return make_error(Code::invalid, "backup {} has no shards, because it was taken without --shards", id);
    TRY(read_shard_objects(bucket, manifest, TRY(open_bucket(line, line.shards_url)).get()));
    return fmt::format(
        "belfry: set shards.bucket to {}. Unless shards.topic still has the records since the backup, start once "
        "with shards.accept_data_loss = true\n",
        line.shards_url);
}

}  // namespace

Outcome backup_command(const config::CommandLine& line, const Remote& remote, std::FILE* output) {
    bool is_stale = false;
    Outcome outcome = write_backup(line, remote, output, is_stale);
    const bool looks_compressed =
        line.file.ends_with(".tgz") || line.file.ends_with(".gz") || line.file.ends_with(".zst");
    if (looks_compressed && real_file_system().exists(line.file + "/.") && !outcome.out.empty())
        outcome.err += fmt::format(
            "belfry: {} is a directory; to compress a backup, pipe `belfry backup -` to gzip or zstd\n", line.file);
    if (outcome.status == 0 && !line.with_shards) {
        const Result<JsonView> shards = remote.call("GET", std::string(shard::SHARDS_PATH));
        if (shards.ok() && shards->bool_or("enabled", false))
            outcome.err +=
                "belfry: the backup does not include the metrics, traces and logs in shards.bucket; see --shards\n";
    }
    if (!is_stale) return outcome;
    outcome.status = 1;
    outcome.err += "belfry: the backup may be stale: this node cannot confirm that it has all acknowledged writes\n";
    return outcome;
}

Outcome restore_command(const config::CommandLine& line, std::FILE* input) {
    FileSystem& files = real_file_system();
    if (const Status usage = check_backup_id_flag(line); !usage.ok()) return failed(usage.error());
    if (!line.shards_url.empty() && !(s3::is_bucket_url(line.shards_url) && s3::is_bucket_url(line.file)))
        return failed(make_error(Code::invalid, "--shards-to needs an s3:// URL, and a backup in one"));
    std::string origin;
    std::string notice;
    auto filled = fill(files, line.data_dir, [&](ArchiveTarget& target) -> Status {
        if (s3::is_bucket_url(line.file)) {
            const std::unique_ptr<s3::Client> bucket = TRY(open_bucket(line));
            const std::string id = TRY(find_backup(*bucket, line.backup_id));
            origin = " from backup " + id;
            TRY(read_archive(*bucket, id, target));
            notice = TRY(restore_shards(line, *bucket, id));
            return {};
        }
        if (line.file == "-") return read_archive(input, target);
        if (files.exists(line.file + "/.")) return read_archive(files, line.file, target);
        OpenFile file(std::fopen(line.file.c_str(), "rbe"), &std::fclose);
        if (!file) return errno_error("open " + line.file, errno);
        return read_archive(file.get(), target).context("{}", line.file);
    });
    if (!filled.ok()) return failed(std::move(filled).error().context("nothing was restored"));
    Outcome outcome = with_corruption(
        told(fmt::format("{} in {} files restored{}; start the server with: belfry --data {}",
                         format_size(static_cast<double>(filled->bytes())), filled->files(), origin, line.data_dir),
             line.json, filled->bytes(), filled->files()),
        filled->corrupt_files(), 0);
    outcome.err += notice;
    return outcome;
}

}  // namespace belfry::app
