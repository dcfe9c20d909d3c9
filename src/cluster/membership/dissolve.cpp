#include "cluster/membership/dissolve.h"

#include "cluster/copy/swap_stores.h"
#include "cluster/membership/node_file.h"
#include "raft/files.h"

namespace belfry::cluster {

Status check_is_node(FileSystem& files, const datapath::Layout& data) {
    if (files.exists(data.node_file()) || is_node_file_lost(files, data)) return {};
    return make_error(Code::invalid, "{} is not the data directory of a cluster node", data.path());
}

Result<bool> dissolve(FileSystem& files, const datapath::Layout& data) {
    TRY(check_is_node(files, data));
    if (files.exists(data.incoming_copy().path()) || files.exists(data.copy_wanted()))
        return make_error(
            Code::conflict,
            "this node has not replicated all data yet: run it until it is ready, or dissolve another node");
    TRY(restore_lost_node_file(files, data));
    TRY(install_repair(files, data));
    const auto node = read_node_file(files, data.node_file());
    const auto vote = RaftFiles::read_vote(files, data.wal());
    const bool voted_for_itself = node.ok() && *node && vote.ok() && vote->node == (*node)->node;
    for (const std::string& log : {data.topics(), data.wal()})
        if (files.exists(log)) TRY(RaftFiles::remove(files, log));
    for (const std::string& path : {data.removed_marker(), spare_of(data.node_file()), data.node_file()})
        if (files.exists(path)) TRY(files.remove(path));
    TRY(files.sync_dir(data.path()));
    return voted_for_itself;
}

}  // namespace belfry::cluster
