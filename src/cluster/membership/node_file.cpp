#include "cluster/membership/node_file.h"

#include "base/checksummed_file.h"
#include "base/json.h"
#include "base/log.h"
#include "raft/files.h"

namespace belfry::cluster {
namespace {

constexpr uint64_t FILE_BYTES_MAX = 1 << 20;

Result<NodeId> node_of(const JsonView& json) {
    const int64_t node = json.int_or("node", 0);
    if (node <= 0 || node >= UINT32_MAX) return make_error(Code::corrupt, "a member has no valid node ID");
    return static_cast<NodeId>(node);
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
    out.end_array().key("settings").begin_object();
    for (const auto& [key, value] : file.settings)
        out.field(key, value);
    return add_checksum(out.end_object().end_object().text(), TextFormat::json);
}

Result<NodeFile> decode_node_file(std::string_view text) {
    const Result<std::string> content = strip_checksum(text, TextFormat::json);
    if (!content.ok()) return make_error(Code::corrupt, "{}", content.error().message);
    const JsonView json = TRY(JsonView::parse(*content));
    const NodeId self = TRY(node_of(json));
    NodeFile out{.cluster = json.string_or("cluster", ""), .node = self, .name = json.string_or("name", "")};
    if (out.cluster.empty()) return make_error(Code::corrupt, "the cluster ID is missing");
    const JsonView members = json.get("members");
    for (size_t i = 0; i < members.size(); ++i) {
        const JsonView one = members.at(i);
        const NodeId node = TRY(node_of(one));
        out.members.push_back({node, one.string_or("name", ""), one.string_or("address", "")});
    }
    const JsonView settings = json.get("settings");
    for (const std::string& key : settings.keys())
        out.settings[key] = settings.string_or(key, "");
    return out;
}

Result<std::optional<NodeFile>> read_node_file(FileSystem& files, const std::string& path) {
    if (!files.exists(path)) return std::optional<NodeFile>();
    Result<NodeFile> file = decode_node_file(TRY(read_file(files, path, FILE_BYTES_MAX))).context("{}", path);
    if (!files.exists(spare_of(path))) return std::optional(TRY(std::move(file)));
    const Result<NodeFile> spare =
        decode_node_file(TRY(read_file(files, spare_of(path), FILE_BYTES_MAX))).context("{}", spare_of(path));
    if (!file.ok()) {
        log_warn("cluster", "restoring a corrupt file from its spare copy", {{"error", file.error().message}});
        file = spare;
        if (file.ok()) TRY(write_node_file(files, path, *file));
    } else if (!spare.ok()) {
        log_warn("cluster", "replacing a corrupt spare copy", {{"error", spare.error().message}});
        TRY(write_node_file(files, path, *file));
    }
    return std::optional(TRY(std::move(file)));
}

Status write_node_file(FileSystem& files, const std::string& path, const NodeFile& file) {
    const std::string text = encode_node_file(file) + "\n";
    TRY(write_file_atomically(files, spare_of(path), text));
    return write_file_atomically(files, path, text);
}

bool is_node_file_lost(FileSystem& files, const datapath::Layout& data) {
    // An earlier release does not know the spare copy, so it leaves it behind when it dissolves a cluster.
    return !files.exists(data.node_file()) && files.exists(spare_of(data.node_file())) &&
           (RaftFiles::exist(files, data.wal()) || RaftFiles::exist(files, data.topics()));
}

Status restore_lost_node_file(FileSystem& files, const datapath::Layout& data) {
    if (!is_node_file_lost(files, data)) return {};
    log_warn("cluster", "restoring a missing file from its spare copy", {{"file", data.node_file()}});
    const std::string text = TRY(read_file(files, spare_of(data.node_file()), FILE_BYTES_MAX));
    return write_file_atomically(files, data.node_file(), text);
}

}  // namespace belfry::cluster
