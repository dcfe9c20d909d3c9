// Lists and prunes the backups in a bucket.
#include "app/backup/bucket_backups.h"
#include "app/cli/bucket.h"
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "base/plural.h"

namespace belfry::app {
namespace {

Result<Outcome> list_bucket(const config::CommandLine& line) {
    const std::unique_ptr<s3::Client> bucket = TRY(open_bucket(line));
    Outcome out;
    std::vector<std::vector<std::string>> rows{{"ID", "CREATED", "SIZE", "STATE"}};
    JsonWriter json;
    json.begin_object().key("backups").begin_array();
    for (const std::string& id : TRY(list_backups(*bucket))) {
        const Result<BucketManifest> manifest = read_bucket_manifest(*bucket, id);
        if (!manifest.ok() && manifest.error().code == Code::not_found) continue;  // pruned since the listing
        if (!manifest.ok() && manifest.error().code != Code::corrupt) return manifest.error();
        json.begin_object().field("id", id);
        if (manifest.ok()) {
            const std::string created = format_time_ms(manifest->created_ms);
            const char* const state = manifest->has_corrupt_files() ? "has_corrupt_files" : "complete";
            rows.push_back({id, created, format_size(static_cast<double>(manifest->data_bytes())), state});
            json.field("created", created).field("bytes", manifest->data_bytes());
        } else {
            rows.push_back({id, "-", "-", "unreadable"});
            out.status = 1;
            out.err += failed(manifest.error()).err;
        }
        json.field("state", rows.back().back()).end_object();
    }
    json.end_array().end_object();
    if (line.json)
        out.out = json.take() + "\n";
    else if (rows.size() == 1)
        out.out = fmt::format("There are no backups in {}.\n", bucket->options().url_of(""));
    else
        out.out = format_table(rows);
    return out;
}

Result<Outcome> prune_bucket(const config::CommandLine& line) {
    const std::unique_ptr<s3::Client> bucket = TRY(open_bucket(line));
    const PruneOptions options{.keep = line.keep, .dry_run = line.dry_run};
    const PrunedBackups pruned = TRY(prune_backups(*bucket, system_clock(), options));
    Outcome out;
    if (line.json) {
        JsonWriter json;
        json.begin_object().key("removed").begin_array();
        for (const std::string& id : pruned.removed)
            json.string(id);
        json.end_array().field("kept", pruned.kept).field("freed_bytes", pruned.freed_bytes);
        out.out = json.field("dry_run", line.dry_run).end_object().take() + "\n";
        return out;
    }
    const char* const verb = line.dry_run ? "Would remove" : "Removed";
    for (const std::string& id : pruned.removed)
        out.out += fmt::format("{} backup {}\n", verb, id);
    out.out +=
        fmt::format("{} {} and {} of unreferenced data; {} kept.\n", verb, plural(pruned.removed.size(), "backup"),
                    format_size(static_cast<double>(pruned.freed_bytes)), pruned.kept);
    return out;
}

}  // namespace

Outcome backups_list_command(const config::CommandLine& line) {
    const Result<Outcome> done = list_bucket(line);
    return done.ok() ? *done : failed(done.error());
}

Outcome backups_prune_command(const config::CommandLine& line) {
    const Result<Outcome> done = prune_bucket(line);
    return done.ok() ? *done : failed(done.error());
}

}  // namespace belfry::app
