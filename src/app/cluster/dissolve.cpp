#include "app/cluster/dissolve.h"

#include "app/cluster/node_file.h"
#include "app/cluster/swap_stores.h"
#include "app/data_dir.h"
#include "cluster/raft_files.h"

namespace belfry::app {

Status dissolve(FileSystem& files, const std::string& data) {
    if (!files.exists(node_file_path(data)))
        return make_error(Code::invalid, "{} is not the data directory of a cluster node", data);
    const DataDir held = TRY(DataDir::hold(files, data));
    if (files.exists(incoming_copy(data)) || files.exists(copy_wanted(data)))
        return make_error(
            Code::conflict,
            "this node has not replicated all data yet: run it until it is ready, or dissolve another node");
    for (const std::string& log : {held.topics(), held.log()})
        if (files.exists(log)) TRY(cluster::RaftFiles::remove(files, log));
    TRY(files.remove(node_file_path(data)));
    return files.sync_dir(data);
}

}  // namespace belfry::app
