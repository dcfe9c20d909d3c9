#include "app/cluster/swap_stores.h"

#include "app/backup/archive.h"
#include "app/cluster/damage.h"
#include "base/log.h"

#include <set>

#include <sys/stat.h>

namespace belfry::app {
namespace {

constexpr uint64_t LIST_BYTES_MAX = 1 << 20;
const std::string WHOLE = "whole";  // names what the copy consists of; only a whole copy has it

/// What a copy replaces, beside all that it has: of these, what it lacks is removed, for it belongs to other stores.
constexpr std::string_view REPLACED[] = {
    "log",
    "metrics",
    "traces",
    "logs",
    "blobs",
    "alarms",
    "catalog.sqlite",
    "catalog.sqlite-wal",
    "catalog.sqlite-shm",
    "alarms.sqlite",
    "alarms.sqlite-wal",
    "alarms.sqlite-shm",
    "notify.sqlite",
    "notify.sqlite-wal",
    "notify.sqlite-shm",
    "identity.key",
};

Status remove_all(FileSystem& files, const std::string& path) {
    struct stat found {};
    if (::lstat(path.c_str(), &found) != 0) return {};
    return S_ISDIR(found.st_mode) ? remove_tree(files, path) : files.remove(path);
}

/// All of a directory but the Raft files, which hold the vote.
Status discard_content(FileSystem& files, const std::string& directory) {
    for (const std::string& name : TRY(files.list(directory)))
        if (!name.starts_with("raft-")) TRY(remove_all(files, fmt::format("{}/{}", directory, name)));
    return files.sync_dir(directory);
}

}  // namespace

bool holds_data(FileSystem& files, const std::string& data) {
    const auto holds = [&](std::string_view name) {
        const std::string path = fmt::format("{}/{}", data, name);
        if (name == "identity.key" || !files.exists(path)) return false;
        const auto names = files.list(path);  // fails for a file
        return !names.ok() || !names->empty();
    };
    return holds("topics") || std::any_of(std::begin(REPLACED), std::end(REPLACED), holds);
}

Status finish_copy(FileSystem& files, const std::string& data) {
    std::string names;
    for (const std::string& name : TRY(files.list(incoming_copy(data))))
        if (name != CHECKSUMS) names += name + "\n";
    TRY(files.sync_dir(incoming_copy(data)));
    return write_file_atomically(files, incoming_copy(data) + "/" + WHOLE, names);
}

// Each step may be the last before a crash, and is done again then: what is still in `incoming` has not been moved, so
// what stands in its place is old.
Status swap_stores(FileSystem& files, const std::string& data) {
    const std::string list = incoming_copy(data) + "/" + WHOLE;
    if (!files.exists(list)) return {};
    const std::string names = TRY(read_file(files, list, LIST_BYTES_MAX));
    std::set<std::string, std::less<>> copied;
    for (size_t at = 0; at < names.size();) {
        const size_t end = std::min(names.find('\n', at), names.size());
        copied.insert(names.substr(at, end - at));
        at = end + 1;
    }
    std::set<std::string> replaced(copied.begin(), copied.end());
    replaced.insert(std::begin(REPLACED), std::end(REPLACED));
    for (const std::string& name : replaced) {
        const std::string from = fmt::format("{}/{}", incoming_copy(data), name);
        const std::string to = fmt::format("{}/{}", data, name);
        const bool waits = files.exists(from);
        if (waits || !copied.contains(name)) TRY(remove_all(files, to).context("replace {}", to));
        if (waits) TRY(files.rename(from, to));
    }
    TRY(files.sync_dir(data));
    TRY(files.sync_dir(incoming_copy(data)));
    for (const std::string& wanted : {topics_wanted(data), copy_wanted(data)})
        if (files.exists(wanted)) TRY(files.remove(wanted));
    TRY(remove_tree(files, incoming_copy(data)));
    log_info("cluster", "replaced the stores with the copy", {{"data", data}});
    return files.sync_dir(data);
}

Status make_space_for_copy(FileSystem& files, const std::string& data, const SpaceNeeded& needed) {
    const uint64_t wanted_bytes = needed.bytes + needed.reserve_bytes;
    uint64_t available_bytes = TRY(files.space(data)).free_bytes;
    if (available_bytes >= wanted_bytes) return {};
    std::vector<std::string> directories;
    for (const std::string_view name : {"log", "blobs", "traces", "logs", "metrics", "topics"}) {
        const std::string path = fmt::format("{}/{}", data, name);
        if (!files.exists(path) || (name == "topics" && !needed.with_topics)) continue;
        available_bytes += TRY(files.disk_usage(path));
        directories.push_back(path);
    }
    if (available_bytes < needed.bytes)
        return make_error(Code::exhausted, "the copy needs {} bytes, but the disk can provide only {}: free up space",
                          needed.bytes, available_bytes);
    TRY(write_file_atomically(files, copy_wanted(data), ""));  // the node must not start with what is left
    for (const std::string& directory : directories) {
        if (TRY(files.space(data)).free_bytes >= wanted_bytes) break;
        log_warn("cluster", "deleting local data to make space for the leader's copy", {{"directory", directory}});
        TRY(discard_content(files, directory));
    }
    return {};
}

Status finish_repair(FileSystem& files, const std::string& data, const std::string& store) {
    if (!files.exists(fmt::format("{}/{}/manifest", repair_copy(data), store)))
        return make_error(Code::corrupt, "the snapshot does not contain the store {}", store);
    return write_file_atomically(files, repair_copy(data) + "/" + WHOLE, store);
}

Status install_repair(FileSystem& files, const std::string& data) {
    const std::string marker = repair_copy(data) + "/" + WHOLE;
    if (files.exists(marker)) {
        const std::string store = TRY(read_file(files, marker, LIST_BYTES_MAX));
        const std::string from = fmt::format("{}/{}", repair_copy(data), store);
        if (is_replaceable_store(store) && files.exists(from)) {
            const std::string to = fmt::format("{}/{}", data, store);
            TRY(remove_all(files, to).context("replace {}", to));
            TRY(files.rename(from, to));
            TRY(files.sync_dir(data));
            log_info("cluster", "replaced a corrupt store with an intact copy", {{"store", store}});
        }
        TRY(files.remove(marker));
        TRY(files.sync_dir(repair_copy(data)));
    }
    return remove_tree(files, repair_copy(data));
}

}  // namespace belfry::app
