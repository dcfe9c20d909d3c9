#include "app/cluster/dissolve.h"

#include "app/cluster/node_file.h"
#include "app/cluster/swap_stores.h"
#include "app/data_dir.h"
#include "cluster/raft_files.h"

namespace belfry::app {

Result<bool> dissolve(FileSystem& files, const std::string& data) {
    if (!files.exists(node_file_path(data)))
        return make_error(Code::invalid, "{} is not the data directory of a cluster node", data);
    const DataDir held = TRY(DataDir::hold(files, data));
    if (files.exists(incoming_copy(data)) || files.exists(copy_wanted(data)))
        return make_error(
            Code::conflict,
            "this node has not replicated all data yet: run it until it is ready, or dissolve another node");
    TRY(install_repair(files, data));
    const auto node = read_node_file(files, node_file_path(data));
    const auto vote = cluster::RaftFiles::read_vote(files, held.log());
    const bool voted_for_itself = node.ok() && *node && vote.ok() && vote->node == (*node)->node;
    for (const std::string& log : {held.topics(), held.log()})
        if (files.exists(log)) TRY(cluster::RaftFiles::remove(files, log));
    for (const std::string& path : {removed_marker(data), spare_of(node_file_path(data)), node_file_path(data)})
        if (files.exists(path)) TRY(files.remove(path));
    TRY(files.sync_dir(data));
    return voted_for_itself;
}

}  // namespace belfry::app
