#include "app/backup/verification.h"

#include "cluster/membership/node_file.h"
#include "datapath/agent_directory.h"
#include "datapath/file_checks.h"
#include "datapath/layout.h"
#include "datapath/missing_data.h"
#include "store/blob/blob_file.h"
#include "store/log/log_file.h"
#include "store/metric/part_reader.h"
#include "store/shelf/folder.h"
#include "store/trace/trace_file.h"

namespace belfry::app {
namespace {

struct StoreFormat {
    datapath::Entry entry;
    kv::CheckValues check_values;
};
constexpr StoreFormat STORE_FORMATS[] = {{datapath::entry::METRICS, store::check_metric_values},
                                         {datapath::entry::TRACES, store::check_trace_values},
                                         {datapath::entry::LOGS, store::check_log_values},
                                         {datapath::entry::BLOBS, store::check_blob_values}};

Result<store::Manifest> read_store_manifest(FileSystem& files, const std::string& directory) {
    const std::string path = fmt::format("{}/{}", directory, store::Manifest::NAME);
    return store::Manifest::decode_shared(TRY(read_file(files, path, store::Manifest::BYTES_MAX)));
}

Status verify_store(FileSystem& files, const std::string& directory, const StoreFormat& format, Verification& out) {
    const auto report = [&](std::string_view name, std::string_view problem) {
        out.problems.push_back(fmt::format("{}/{}: {}", format.entry.name, name, problem));
    };
    const Result<store::Manifest> manifest = read_store_manifest(files, directory);
    if (!manifest && manifest.error().code == Code::internal) return manifest.error();  // unreadable, not corrupt
    if (!manifest) {
        report(store::Manifest::NAME, manifest.error().message);
        return {};
    }
    for (const store::FileEntry& file : manifest->files) {
        const Result<kv::Findings> found = kv::verify(directory + "/" + file.name, format.check_values, nullptr);
        if (!found && found.error().code == Code::not_found) {
            // A running server may have compacted it meanwhile.
            if (TRY(read_store_manifest(files, directory)).find(file.name) != nullptr) report(file.name, "missing");
            continue;
        }
        if (!found) return found.error();
        if (!found->clean())
            report(file.name, found->describe());
        else if (found->file_bytes != file.bytes)
            report(file.name, fmt::format("it has {} bytes, but the manifest lists {}", found->file_bytes, file.bytes));
        ++out.files;
        out.bytes += file.bytes;
    }
    return {};
}

Status verify_other_files(FileSystem& files, const datapath::Layout& data, Verification& out) {
    for (const std::string& name : TRY(datapath::checked_files(files, data))) {
        if (datapath::find_entry(name)->kind == datapath::Entry::Kind::store) continue;  // `verify_store` reads it
        const std::string problem = TRY(datapath::find_corruption(files, data, name, nullptr));
        if (!problem.empty()) out.problems.push_back(fmt::format("{}: {}", name, problem));
        const Result<uint64_t> bytes = files.disk_usage(data.file(name));  // it may be gone by now
        ++out.files;
        out.bytes += bytes.ok() ? *bytes : 0;
    }
    return {};
}

std::vector<std::string> missing_entries(FileSystem& files, const datapath::Layout& data) {
    // Every release that writes the blob store's marker also creates the entries that have no marker.
    const bool has_all_entries = files.exists(data.created_marker(datapath::entry::BLOBS));
    const auto must_exist = [&](const datapath::Entry& row) {
        if (datapath::is_agent_directory(files, data))
            return row.name == datapath::entry::WAL.name || row.name == datapath::entry::CATALOG.name;
        // A backup has no WAL, and no lock file until a server has run on it.
        if (row.kind == datapath::Entry::Kind::wal)
            return has_all_entries && files.exists(data.path_of(datapath::entry::LOCK));
        return !row.holds.empty() && (row.has_marker ? files.exists(data.created_marker(row)) : has_all_entries);
    };
    std::vector<std::string> out;
    for (const datapath::Entry& row : datapath::ENTRIES)
        if (must_exist(row) && !datapath::is_present(files, data, row)) out.emplace_back(row.name);
    return out;
}

/// A cluster node has a node file, and Raft's state in each journal.
std::vector<std::string> missing_cluster_files(FileSystem& files, const datapath::Layout& data) {
    if (!files.exists(data.node_file()) && !files.exists(cluster::spare_of(data.node_file()))) return {};
    std::vector<std::string> out{std::string(datapath::entry::NODE_FILE.name)};
    for (const datapath::Entry& row : {datapath::entry::WAL, datapath::entry::TOPICS})
        if (datapath::is_present(files, data, row))
            for (const char* name : {"raft-start", "raft-vote"})
                out.push_back(fmt::format("{}/{}", row.name, name));
    std::erase_if(out, [&](const std::string& name) { return files.exists(data.file(name)); });
    // Without a marker, `missing_entries` does not report the topics.
    const datapath::Entry& topics = datapath::entry::TOPICS;
    if (!datapath::is_present(files, data, topics) && !files.exists(data.created_marker(topics)))
        out.emplace_back(topics.name);
    return out;
}

}  // namespace

kv::CheckValues value_check_of(std::string_view name) {
    const size_t slash = name.find('/');
    if (slash == std::string_view::npos || !store::is_store_file(name.substr(slash + 1))) return nullptr;
    for (const StoreFormat& format : STORE_FORMATS)
        if (name.substr(0, slash) == format.entry.name) return format.check_values;
    return nullptr;
}

Result<std::vector<std::string>> earlier_losses(FileSystem& files, const std::string& directory) {
    std::vector<std::string> out;
    const auto add = [&](std::string_view folder, std::string_view suffix) -> Status {
        const std::string path = fmt::format("{}/{}", directory, folder);
        if (!files.exists(path)) return {};
        for (const std::string& name : TRY(files.list(path)))
            if (name.ends_with(suffix))
                out.push_back(fmt::format("{}/{}: data was lost to earlier corruption", folder, name));
        return {};
    };
    for (const StoreFormat& format : STORE_FORMATS)
        TRY(add(fmt::format("{}/{}", format.entry.name, store::Folder::QUARANTINE), ""));
    for (const datapath::Entry& row : {datapath::entry::WAL, datapath::entry::TOPICS})
        TRY(add(row.name, ".bad"));
    return out;
}

Result<Verification> verify_directory(FileSystem& files, const std::string& directory) {
    const datapath::Layout data(directory);
    Verification out;
    bool has_store = false;
    for (const StoreFormat& format : STORE_FORMATS) {
        const std::string path = data.path_of(format.entry);
        if (files.exists(path)) {
            has_store = true;
            TRY(verify_store(files, path, format, out));
        }
    }
    for (const std::string& name : missing_entries(files, data))
        out.problems.push_back(name + ": missing");
    for (const std::string& name : missing_cluster_files(files, data))
        out.problems.push_back(name + ": missing");
    if (!has_store && !datapath::is_agent_directory(files, data))
        return make_error(Code::invalid, "{} is neither a data directory nor a backup", directory);
    TRY(verify_other_files(files, data, out));
    for (std::string& loss : TRY(earlier_losses(files, directory)))
        out.problems.push_back(std::move(loss));
    return out;
}

}  // namespace belfry::app
