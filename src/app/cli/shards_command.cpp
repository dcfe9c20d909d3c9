// `belfry shards`
#include "app/cli/commands.h"
#include "app/cli/table.h"
#include "base/byte_size.h"
#include "base/duration.h"
#include "shard/routes.h"

#include <thread>

namespace belfry::app {
namespace {

std::vector<std::string> shard_row(const std::string& name, const JsonView& shard) {
    const int64_t lag = shard.int_or("lag_records", -1);
    const int64_t age_ms = shard.int_or("checkpoint_age_ms", -1);
    const JsonView reader = shard.get("reader");
    const std::string reader_state = reader.string_or("state", "");
    const bool is_moving = shard.string_or("state", "") == "moving";
    return {name,
            is_moving ? "moving, served by " + reader.string_or("name", "") : shard.string_or("state", ""),
            shard.get("node").is_null()
                ? "-"
                : fmt::format("{} (node {})", shard.string_or("owner", ""), shard.int_or("node", 0)),
            lag < 0 ? "-" : std::to_string(lag),
            age_ms < 0 ? "-" : format_duration_ms(age_ms - age_ms % 1'000) + " ago",
            age_ms < 0 ? "-" : format_size(static_cast<double>(shard.int_or("stored_bytes", 0))),
            reader.is_null() || is_moving
                ? "-"
                : fmt::format("{} (node {}){}", reader.string_or("name", ""), reader.int_or("node", 0),
                              reader_state == "serving" ? "" : ", " + reader_state)};
}

}  // namespace

Outcome shards_status_command(const config::CommandLine& line, const Remote& remote) {
    const Result<JsonView> body = remote.call("GET", std::string(shard::SHARDS_PATH));
    if (!body.ok()) return failed(body.error());
    std::vector<std::vector<std::string>> rows = {{"SHARD", "STATE", "OWNER", "LAG", "CHECKPOINT", "SIZE", "STANDBY"}};
    std::string problems;
    bool is_serving = true;
    for (size_t i = 0; i < body->get("problems").size(); ++i)
        problems += body->get("problems").at(i).as_string().value_or("") + "\n";
    const JsonView shards = body->get("shards");
    const auto add = [&](const std::string& name, const JsonView& shard) {
        rows.push_back(shard_row(name, shard));
        is_serving =
            is_serving && (shard.string_or("state", "") == "serving" || shard.string_or("state", "") == "moving");
        if (const std::string error = shard.string_or("error", ""); !error.empty())
            problems += fmt::format("Shard {}: {}\n", name, error);
        if (const std::string error = shard.get("reader").string_or("error", ""); !error.empty())
            problems += fmt::format("The standby of shard {}: {}\n", name, error);
    };
    for (size_t i = 0; i < shards.size(); ++i)
        add(std::to_string(i), shards.at(i));
    if (!body->get("adopted").is_null()) add("adopted", body->get("adopted"));
    Outcome outcome{.out = format_table(rows) + problems};
    if (body->string_or("adoption", "") == "uploading")
        outcome.out += "The adoption is not complete. `belfry shards adopt` completes it.\n";
    if (body->bool_or("single_replica", false))
        outcome.out +=
            "The topic's min.insync.replicas is 1, so the failure of one broker can lose acknowledged data.\n";
    if (!body->bool_or("enabled", false))
        outcome.out = "Sharded mode is off. It needs shards.brokers and shards.bucket.\n";
    if (line.json) outcome.out = body->dump() + "\n";
    if (!is_serving || !problems.empty()) outcome.status = 1;
    return outcome;
}

Outcome shards_adopt_command(const config::CommandLine& line, const Remote& remote) {
    constexpr int FAILED_POLLS_MAX = 20;  // the server retries, so a brief error does not end the command
    const std::string path = fmt::format("{}/adopt?delete_local={}", shard::SHARDS_PATH, line.remove);
    Result<JsonView> body = remote.call("POST", path, "{}");
    const auto is_uploading = [&] { return body.ok() && body->string_or("adoption", "") == "uploading"; };
    if (is_uploading() && !line.json) fmt::print(stderr, "Uploading the data from before sharding...\n");
    for (int failed_polls = 0; is_uploading(); body = remote.call("POST", path, "{}")) {
        const std::string error = body->get("problems").size() > 0
                                      ? body->get("problems").at(0).as_string().value_or("")
                                      : body->get("adopted").string_or("error", "");
        failed_polls = error.empty() ? 0 : failed_polls + 1;
        if (failed_polls > FAILED_POLLS_MAX)
            return failed(
                make_error(Code::unavailable, "{}. The server keeps retrying; run this command again later", error));
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
    if (!body.ok()) return failed(body.error());
    if (line.json) return {.out = body->dump() + "\n"};
    return {.out = fmt::format("Queries now read the data from before sharding from the bucket. {}\n",
                               body->string_or("adoption", "") == "complete"
                                   ? "The nodes keep their copies; see --delete-local."
                                   : "The nodes are deleting their copies.")};
}

}  // namespace belfry::app
