#pragma once

#include "base/file.h"
#include "base/result.h"
#include "datapath/layout.h"
#include "raft/transport.h"

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace belfry::cluster {

/// A node of a cluster, as all others know it.
struct Member {
    NodeId node = 0;
    std::string name;     // unique in the cluster: the host's name, or that with a number
    std::string address;  // "host:port"
    friend bool operator==(const Member&, const Member&) = default;
};

/// Who this node is: DATA/cluster.json. The members in it are those it knew last, so that it finds them before its
/// catalog is open.
struct NodeFile {
    std::string cluster;  // its id
    NodeId node = 0;
    std::string name;
    std::vector<Member> members;
    /// The shared settings that all members last agreed on, as TOML values. Empty in the file of an earlier release.
    std::map<std::string, std::string> settings;
    friend bool operator==(const NodeFile&, const NodeFile&) = default;
};

/// A second copy, which is read if the first is corrupt.
[[nodiscard]] inline std::string spare_of(const std::string& node_file) {
    return node_file + ".spare";
}
[[nodiscard]] std::string encode_node_file(const NodeFile& file);
[[nodiscard]] Result<NodeFile> decode_node_file(std::string_view text);
/// Nothing when there is none: no node of a cluster.
[[nodiscard]] Result<std::optional<NodeFile>> read_node_file(FileSystem& files, const std::string& path);
[[nodiscard]] Status write_node_file(FileSystem& files, const std::string& path, const NodeFile& file);
/// True if the directory belongs to a cluster node, but only the spare copy of its node file exists.
[[nodiscard]] bool is_node_file_lost(FileSystem& files, const datapath::Layout& data);
/// Otherwise the node would start as a single node or create a second cluster. The caller holds the directory's lock.
[[nodiscard]] Status restore_lost_node_file(FileSystem& files, const datapath::Layout& data);

}  // namespace belfry::cluster
