#include "app/cluster/node_file.h"

#include "base/json.h"

namespace belfry::app {
namespace {

constexpr uint64_t FILE_BYTES_MAX = 1 << 20;

Result<cluster::NodeId> node_of(const JsonView& json) {
    const int64_t node = json.int_or("node", 0);
    if (node <= 0 || node >= UINT32_MAX) return make_error(Code::corrupt, "a member has no valid node ID");
    return static_cast<cluster::NodeId>(node);
}

}  // namespace

std::string encode_node_file(const NodeFile& file) {
    JsonWriter out;
    out.begin_object();
    out.field("cluster", file.cluster).field("node", file.node).field("name", file.name);
    out.key("members").begin_array();
    for (const Member& member : file.members) {
        out.begin_object();
        out.field("node", member.node).field("name", member.name).field("address", member.address);
        out.end_object();
    }
    out.end_array().end_object();
    return out.take();
}

Result<NodeFile> decode_node_file(std::string_view text) {
    const JsonView json = TRY(JsonView::parse(text));
    const cluster::NodeId self = TRY(node_of(json));
    NodeFile out{.cluster = json.string_or("cluster", ""), .node = self, .name = json.string_or("name", "")};
    if (out.cluster.empty()) return make_error(Code::corrupt, "the cluster ID is missing");
    const JsonView members = json.get("members");
    for (size_t i = 0; i < members.size(); ++i) {
        const JsonView one = members.at(i);
        const cluster::NodeId node = TRY(node_of(one));
        out.members.push_back({node, one.string_or("name", ""), one.string_or("address", "")});
    }
    return out;
}

Result<std::optional<NodeFile>> read_node_file(FileSystem& files, const std::string& path) {
    if (!files.exists(path)) return std::optional<NodeFile>();
    const std::string text = TRY(read_file(files, path, FILE_BYTES_MAX));
    return std::optional(TRY(decode_node_file(text).context("{}", path)));
}

Status write_node_file(FileSystem& files, const std::string& path, const NodeFile& file) {
    return write_file_atomically(files, path, encode_node_file(file) + "\n");
}

}  // namespace belfry::app
