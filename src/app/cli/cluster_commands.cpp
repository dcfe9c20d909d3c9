// Commands about the nodes of a cluster.
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "app/data_dir.h"
#include "base/build_info.h"
#include "base/plural.h"
#include "cluster/membership/dissolve.h"

namespace belfry::app {
namespace {

std::string render_nodes(const JsonView& answer) {
    std::vector<std::vector<std::string>> rows = {
        {"NODE", "NAME", "ADDRESS", "ROLE", "LAG", "DISK FREE", "VERSION", "IF NODE FAILS"}};
    const JsonView nodes = answer.get("nodes");
    std::string problems;
    for (size_t i = 0; i < nodes.size(); ++i) {
        const JsonView node = nodes.at(i);
        for (size_t k = 0; k < node.get("problems").size(); ++k)
            problems += fmt::format("Node {} {}.\n", node.int_or("node", 0),
                                    node.get("problems").at(k).as_string().value_or(""));
        const bool answers = node.bool_or("answers", false);
        const JsonView link = node.get("link");
        const std::string error = link.is_null() ? "" : link.string_or("error", "");
        rows.push_back({std::to_string(node.int_or("node", 0)), node.string_or("name", ""),
                        node.string_or("address", ""), node.string_or("role", ""),
                        answers ? plural(node.int_or("behind", 0), "record") : "unreachable",
                        answers ? format_size(node.double_or("disk_free_bytes", 0)) : "-",
                        answers ? describe_version(node.string_or("version", ""), node.string_or("commit", "")) : "-",
                        error.empty() ? node.string_or("if_lost", "") : error});
    }
    return format_table(rows) + problems;
}

/// Why the cluster rejects writes; empty when it accepts them.
std::string outage_of(const JsonView& answer) {
    const int64_t voters = answer.int_or("voters", 0);
    const int64_t reachable = answer.int_or("voters_there", 0);
    if (voters > 0 && reachable <= voters / 2)
        return fmt::format("no quorum: {} of {} voting nodes are reachable", reachable, voters);
    const JsonView nodes = answer.get("nodes");
    const int64_t leader = answer.int_or("leader", 0);
    for (size_t i = 0; i < nodes.size(); ++i)
        if (nodes.at(i).int_or("node", 0) == leader && !nodes.at(i).bool_or("answers", false))
            return fmt::format("the leader, node {}, is unreachable", leader);
    if (leader == 0) return "the cluster has no leader";
    return answer.bool_or("topics_have_leader", true) ? "" : "the topic log has no leader";
}

}  // namespace

Outcome cluster_status_command(const config::CommandLine& line, const Remote& remote) {
    const auto answer = remote.call("GET", "/api/v1/belfry/nodes");
    if (!answer.ok()) return failed(answer.error());
    const bool is_single = answer->get("cluster").is_null();
    if (is_single && !line.json)
        return {.out = "Single node. To start a cluster, run `belfry serve --cluster-secret-file FILE`.\n"};
    const std::string outage = is_single ? "" : outage_of(*answer);
    Outcome outcome = outage.empty() ? Outcome() : failed(make_error(Code::unavailable, "{}", outage));
    outcome.out = line.json ? answer->dump() + "\n" : render_nodes(*answer);
    return outcome;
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
    const auto dissolve = [&]() -> Result<bool> {
        TRY(cluster::check_is_node(real_file_system(), datapath::Layout(line.data_dir)));
        const DataDir held = TRY(DataDir::hold(real_file_system(), line.data_dir));
        return cluster::dissolve(real_file_system(), held);
    };
    const Result<bool> was_leader = dissolve();
    if (!was_leader.ok()) return failed(was_leader.error());
    return {.out = fmt::format("{} is no longer part of a cluster. Start it with: belfry --data {}\n", line.data_dir,
                               line.data_dir),
            .err = *was_leader ? ""
                               : "belfry: warning: this node was not the last leader and may lack recent writes; keep "
                                 "the other nodes' data until you have checked\n"};
}

}  // namespace belfry::app
