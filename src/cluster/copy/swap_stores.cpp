#include "cluster/copy/swap_stores.h"

#include "base/file_copy.h"
#include "base/log.h"
#include "cluster/copy/damage.h"
#include "datapath/snapshot_files.h"

#include <set>

namespace belfry::cluster {
namespace {

using datapath::Entry;
using datapath::remove_tree;

constexpr uint64_t LIST_BYTES_MAX = 1 << 20;
const std::string WHOLE = "whole";  // names what the copy consists of; only a whole copy has it

/// Whether a copy that lacks the entry removes it, because it belongs to the replaced data. Topics are copied only on request.
bool is_replaced(const Entry& row) {
    return row.scope == Entry::Scope::replicated && row.kind != Entry::Kind::topics;
}

/// All of a directory but the Raft files, which hold the vote.
Status discard_content(FileSystem& files, const std::string& directory) {
    for (const std::string& name : TRY(datapath::list_content(files, directory)))
        if (!name.starts_with("raft-")) TRY(remove_tree(files, fmt::format("{}/{}", directory, name)));
    return files.sync_dir(directory);
}

}  // namespace

bool holds_data(FileSystem& files, const datapath::Layout& data) {
    return std::ranges::any_of(datapath::ENTRIES, [&](const Entry& row) {
        if (row.kind == Entry::Kind::other || !files.exists(data.path_of(row))) return false;
        const auto names = datapath::list_content(files, data.path_of(row));  // fails for a file
        return !names.ok() || !names->empty();
    });
}

Status finish_copy(FileSystem& files, const datapath::Layout& data) {
    std::string names;
    for (const std::string& name : TRY(files.list(data.incoming_copy().path())))
        if (name != datapath::CHECKSUMS) names += name + "\n";
    TRY(files.sync_dir(data.incoming_copy().path()));
    return write_file_atomically(files, data.incoming_copy().path() + "/" + WHOLE, names);
}

// Each step may be the last before a crash, and is done again then: what is still in `incoming` has not been moved, so
// what stands in its place is old.
Status swap_stores(FileSystem& files, const datapath::Layout& data) {
    const std::string list = data.incoming_copy().path() + "/" + WHOLE;
    if (!files.exists(list)) return {};
    const std::string names = TRY(read_file(files, list, LIST_BYTES_MAX));
    std::set<std::string, std::less<>> copied;
    for (size_t at = 0; at < names.size();) {
        const size_t end = std::min(names.find('\n', at), names.size());
        copied.insert(names.substr(at, end - at));
        at = end + 1;
    }
    std::set<std::string> replaced(copied.begin(), copied.end());
    for (const Entry& row : datapath::ENTRIES)
        if (is_replaced(row))
            for (std::string& name : datapath::file_names(row))
                replaced.insert(std::move(name));
    for (const std::string& name : replaced) {
        const std::string from = fmt::format("{}/{}", data.incoming_copy().path(), name);
        const std::string to = fmt::format("{}/{}", data.path(), name);
        if (files.exists(from))
            TRY(datapath::replace_entry(files, from, to));
        else if (!copied.contains(name))
            TRY(datapath::remove_entry(files, to).context("remove {}", to));
    }
    TRY(files.sync_dir(data.path()));
    TRY(files.sync_dir(data.incoming_copy().path()));
    for (const std::string& wanted : {data.topics_wanted(), data.copy_wanted()})
        if (files.exists(wanted)) TRY(files.remove(wanted));
    TRY(remove_tree(files, data.incoming_copy().path()));
    log_info("cluster", "replaced the stores with the copy", {{"data", data.path()}});
    return files.sync_dir(data.path());
}

Status make_space_for_copy(FileSystem& files, const datapath::Layout& data, const SpaceNeeded& needed) {
    const uint64_t wanted_bytes = needed.bytes + needed.reserve_bytes;
    uint64_t available_bytes = TRY(files.space(data.path())).free_bytes;
    if (available_bytes >= wanted_bytes) return {};
    std::vector<std::string> directories;
    for (const Entry& row : datapath::ENTRIES) {
        const std::string path = data.path_of(row);
        const bool is_large = row.kind == Entry::Kind::wal || row.kind == Entry::Kind::store ||
                              (row.kind == Entry::Kind::topics && needed.with_topics);
        if (!is_large || !files.exists(path) || !is_same_file_system(path, data.path())) continue;
        available_bytes += TRY(files.disk_usage(path));
        directories.push_back(path);
    }
    if (available_bytes < needed.bytes)
        return make_error(Code::exhausted, "the copy needs {} bytes, but the disk can provide only {}: free up space",
                          needed.bytes, available_bytes);
    TRY(write_file_atomically(files, data.copy_wanted(), ""));  // the node must not start with what is left
    for (const std::string& directory : directories) {
        if (TRY(files.space(data.path())).free_bytes >= wanted_bytes) break;
        log_warn("cluster", "deleting local data to make space for the leader's copy", {{"directory", directory}});
        TRY(discard_content(files, directory));
    }
    return {};
}

Status finish_repair(FileSystem& files, const datapath::Layout& data, const std::string& store) {
    if (!files.exists(fmt::format("{}/{}/manifest", data.repair_copy().path(), store)))
        return make_error(Code::corrupt, "the snapshot does not contain the store {}", store);
    return write_file_atomically(files, data.repair_copy().path() + "/" + WHOLE, store);
}

Status install_repair(FileSystem& files, const datapath::Layout& data) {
    const std::string marker = data.repair_copy().path() + "/" + WHOLE;
    if (files.exists(marker)) {
        const std::string store = TRY(read_file(files, marker, LIST_BYTES_MAX));
        const std::string from = fmt::format("{}/{}", data.repair_copy().path(), store);
        if (is_replaceable_store(store) && files.exists(from)) {
            TRY(datapath::replace_entry(files, from, data.file(store)));
            TRY(files.sync_dir(data.path()));
            log_info("cluster", "replaced a corrupt store with an intact copy", {{"store", store}});
        }
        TRY(files.remove(marker));
        TRY(files.sync_dir(data.repair_copy().path()));
    }
    return remove_tree(files, data.repair_copy().path());
}

}  // namespace belfry::cluster
