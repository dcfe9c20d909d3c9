// Checks a data directory or a backup for corruption.
#include "app/backup/archive.h"
#include "app/backup/bucket_backups.h"
#include "app/backup/verification.h"
#include "app/cli/bucket.h"
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "base/plural.h"

namespace belfry::app {
namespace {

/// The store files of an archive cannot be opened in a stream. The backup has verified them and lists the corrupt ones.
Verification verify_archive(FileSystem& files, const std::function<Status(ArchiveTarget&)>& read) {
    ArchiveTarget check(files, "");
    Status done = read(check);
    if (done) done = check.finish();
    Verification out{.files = check.files(), .bytes = check.bytes(), .problems = {}};
    if (!done) out.problems.push_back(done.error().message);
    std::istringstream lines(check.corrupt_files());
    for (std::string line; std::getline(lines, line);)
        out.problems.push_back(line);
    return out;
}

Result<Verification> verify_path(FileSystem& files, const std::string& path, std::FILE* input) {
    if (path == "-") return verify_archive(files, [&](ArchiveTarget& check) { return read_archive(input, check); });
    if (!files.exists(path)) return make_error(Code::invalid, "{} does not exist", path);
    if (!files.exists(path + "/.")) {
        const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(std::fopen(path.c_str(), "rbe"), &std::fclose);
        if (!file) return errno_error("open " + path, errno);
        return verify_archive(files, [&](ArchiveTarget& check) { return read_archive(file.get(), check); });
    }
    Verification own = TRY(verify_directory(files, path));
    // A restored directory keeps its checksum list, which is outdated once a server has run on it.
    const datapath::Layout data(path);
    if (files.exists(data.path_of(datapath::entry::LOCK))) return own;
    // Without a WAL, it can only be a backup.
    if (!files.exists(data.path_of(datapath::entry::CHECKSUMS)) && files.exists(data.wal())) return own;
    Verification out = verify_archive(files, [&](ArchiveTarget& check) { return read_archive(files, path, check); });
    for (std::string& problem : own.problems)
        if (std::find(out.problems.begin(), out.problems.end(), problem) == out.problems.end())
            out.problems.push_back(std::move(problem));
    return out;
}

void add_objects(const std::vector<BucketManifest::FileEntry>& objects, Verification& out) {
    out.files += objects.size();
    for (const BucketManifest::FileEntry& object : objects)
        out.bytes += object.bytes;
}

Result<Verification> verify_shards(const Remote& remote) {
    const ShardSource source = TRY(open_shards(remote));
    Verification out;
    for (const uint32_t shard : source.shards) {
        auto read = ShardObjectReader(source, BACKUP_CHUNK_BYTES, [](std::string_view) {
                        return std::string();
                    }).read_shard(shard);
        if (!read.ok() && read.error().code == Code::corrupt)
            out.problems.push_back(read.error().message);
        else
            add_objects(TRY(std::move(read)), out);
    }
    return out;
}

Result<Verification> verify_bucket(const config::CommandLine& line) {
    const std::unique_ptr<s3::Client> bucket = TRY(open_bucket(line));
    const std::string id = TRY(find_backup(*bucket, line.backup_id));
    Status read;
    Verification out = verify_archive(real_file_system(),
                                      [&](ArchiveTarget& check) { return read = read_archive(*bucket, id, check); });
    if (read.ok()) {
        const BucketManifest manifest = TRY(read_bucket_manifest(*bucket, id));
        read = read_shard_objects(*bucket, manifest, nullptr);
        if (!read.ok()) out.problems.push_back(read.error().message);
        add_objects(manifest.shard_objects, out);
    }
    // An outage or a denied request says nothing about the backup.
    if (!read.ok() && read.error().code != Code::corrupt && read.error().code != Code::not_found) return read.error();
    return out;
}

Outcome verification_outcome(const config::CommandLine& line, const Result<Verification>& found) {
    if (!found) return failed(found.error());
    const std::vector<std::string>& problems = found->problems;
    Outcome out{.status = problems.empty() ? 0 : 1};
    if (line.json) {
        JsonWriter json;
        json.begin_object().field("ok", problems.empty()).field("files", found->files).field("bytes", found->bytes);
        json.key("problems").begin_array();
        for (const std::string& problem : problems)
            json.string(problem);
        json.end_array().end_object();
        out.out = json.take() + "\n";
        return out;
    }
    for (const std::string& problem : problems)
        out.out += problem + "\n";
    if (found->files == 0 && !problems.empty()) return out;  // nothing was read, for example of a compressed archive
    out.out += fmt::format("Verified {} in {}: {}.\n", format_size(static_cast<double>(found->bytes)),
                           plural(found->files, "file"), problems.empty() ? "no corruption found" : "corruption found");
    return out;
}

}  // namespace

Outcome verify_command(const config::CommandLine& line, std::FILE* input) {
    if (const Status usage = check_backup_id_flag(line); !usage.ok()) return failed(usage.error());
    return verification_outcome(
        line, s3::is_bucket_url(line.file) ? verify_bucket(line) : verify_path(real_file_system(), line.file, input));
}

Outcome shards_verify_command(const config::CommandLine& line, const Remote& remote) {
    return verification_outcome(line, verify_shards(remote));
}

}  // namespace belfry::app
