// `belfry shards status`
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "base/byte_size.h"
#include "base/duration.h"
#include "shard/routes.h"

namespace belfry::app {
namespace {

std::vector<std::string> shard_row(const JsonView& shard) {
    const int64_t lag = shard.int_or("lag_records", -1);
    const int64_t age_ms = shard.int_or("checkpoint_age_ms", -1);
    return {std::to_string(shard.int_or("shard", 0)),
            shard.string_or("state", ""),
            shard.get("node").is_null()
                ? "-"
                : fmt::format("{} (node {})", shard.string_or("owner", ""), shard.int_or("node", 0)),
            lag < 0 ? "-" : std::to_string(lag),
            age_ms < 0 ? "-" : format_duration_ms(age_ms - age_ms % 1'000) + " ago",
            age_ms < 0 ? "-" : format_size(static_cast<double>(shard.int_or("stored_bytes", 0)))};
}

}  // namespace

Outcome shards_status_command(const config::CommandLine& line, const Remote& remote) {
    const Result<JsonView> body = remote.call("GET", std::string(shard::SHARDS_PATH));
    if (!body.ok()) return failed(body.error());
    std::vector<std::vector<std::string>> rows = {{"SHARD", "STATE", "OWNER", "LAG", "CHECKPOINT", "SIZE"}};
    std::string problems;
    bool is_serving = true;
    for (size_t i = 0; i < body->get("problems").size(); ++i)
        problems += body->get("problems").at(i).as_string().value_or("") + "\n";
    const JsonView shards = body->get("shards");
    for (size_t i = 0; i < shards.size(); ++i) {
        const JsonView shard = shards.at(i);
        rows.push_back(shard_row(shard));
        is_serving = is_serving && shard.string_or("state", "") == "serving";
        if (const std::string error = shard.string_or("error", ""); !error.empty())
            problems += fmt::format("Shard {}: {}\n", i, error);
    }
    Outcome outcome{.out = format_table(rows) + problems};
    if (body->bool_or("single_replica", false))
        outcome.out +=
            "The topic's min.insync.replicas is 1, so the failure of one broker can lose acknowledged data.\n";
    if (!body->bool_or("enabled", false))
        outcome.out = "Sharded mode is off. It needs shards.brokers and shards.bucket.\n";
    if (line.json) outcome.out = body->dump() + "\n";
    if (!is_serving || !problems.empty()) outcome.status = 1;
    return outcome;
}

}  // namespace belfry::app
