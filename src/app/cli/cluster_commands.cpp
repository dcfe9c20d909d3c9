// Commands about the nodes of a cluster.
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "app/cluster/dissolve.h"

namespace belfry::app {
namespace {

std::string render_nodes(const JsonView& answer) {
    std::vector<std::vector<std::string>> rows = {
        {"NODE", "NAME", "ADDRESS", "ROLE", "LAG", "DISK FREE", "VERSION", "IF NODE FAILS"}};
    const JsonView nodes = answer.get("nodes");
    for (size_t i = 0; i < nodes.size(); ++i) {
        const JsonView node = nodes.at(i);
        const bool answers = node.bool_or("answers", false);
        const JsonView link = node.get("link");
        const std::string error = link.is_null() ? "" : link.string_or("error", "");
        rows.push_back(
            {std::to_string(node.int_or("node", 0)), node.string_or("name", ""), node.string_or("address", ""),
             node.string_or("role", ""), answers ? fmt::format("{} records", node.int_or("behind", 0)) : "unreachable",
             answers ? format_size(node.double_or("disk_free_bytes", 0)) : "-",
             answers ? node.string_or("version", "") : "-", error.empty() ? node.string_or("if_lost", "") : error});
    }
    return format_table(rows);
}

}  // namespace

Outcome cluster_status_command(const config::CommandLine& line, const Remote& remote) {
    const auto answer = remote.call("GET", "/api/v1/belfry/nodes");
    if (!answer.ok()) return failed(answer.error());
    if (line.json) return {.out = answer->dump() + "\n"};
    if (answer->get("cluster").is_null())
        return {.out = "Single node. To start a cluster, run `belfry serve --cluster-secret-file FILE`.\n"};
    return {.out = render_nodes(*answer)};
}

Outcome cluster_remove_command(const config::CommandLine& line, const Remote& remote) {
    const auto done = remote.call("DELETE", fmt::format("/api/v1/belfry/nodes/{}", line.node));
    if (!done.ok()) return failed(done.error());
    return {.out = fmt::format("Removed node {} from the cluster. Its ID will not be reused.\n", line.node)};
}

Outcome cluster_move_leader_command(const config::CommandLine& line, const Remote& remote) {
    const auto done = remote.call("POST", fmt::format("/api/v1/belfry/nodes/{}/lead", line.node));
    if (!done.ok()) return failed(done.error());
    return {.out = "Leadership transferred.\n"};
}

Outcome cluster_dissolve_command(const config::CommandLine& line) {
    const Status done = dissolve(real_file_system(), line.data_dir);
    if (!done.ok()) return failed(done.error());
    return {.out = fmt::format("{} is no longer part of a cluster. Start it with: belfry --data {}\n", line.data_dir,
                               line.data_dir)};
}

}  // namespace belfry::app
