#include "shard/status.h"

#include "base/plural.h"
#include "shard/shard_node.h"

#include <fmt/ranges.h>

#include <map>
#include <set>

namespace belfry::shard {
namespace {

constexpr std::string_view DROPPED_SAMPLES = "acknowledged samples were dropped";

/// Errors cross nodes as text. The first row whose marker occurs applies.
constexpr std::pair<std::string_view, std::string_view> PUBLIC_CAUSES[] = {
    {DROPPED_SAMPLES, DROPPED_SAMPLES},
    {"run the newer version", "a newer version of Belfry wrote the files"},
    {"disk is full", "the disk is full"},
    {"accept_data_loss", "Kafka or the bucket has lost data"},
    {"corrupt", "data is corrupt or lost"},
    {"has no checkpoint", "a checkpoint is overdue"},
    {"shards.bucket", "the bucket (shards.bucket) is unreachable or unusable"},
    {"Kafka", "Kafka (shards.brokers) is unreachable or its topic is unusable"},
    {"consumer group", "the Kafka consumer group is failing"},
    {"cannot reach the leader", "the leader is unreachable"},
    {"forward", "forwarding is failing"},
};

/// "HTTP 403 AccessDenied", or nothing.
std::string_view http_status_in(std::string_view error) {
    constexpr std::string_view LETTERS = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
    constexpr size_t STATUS_BYTES = std::string_view("HTTP 403").size();
    const std::string_view rest = error.substr(std::min(error.find("HTTP "), error.size()));
    if (rest.size() < STATUS_BYTES || rest.find_first_not_of("0123456789", STATUS_BYTES - 3) < STATUS_BYTES) return {};
    const bool has_code = rest.substr(STATUS_BYTES).starts_with(' ') && rest.size() > STATUS_BYTES + 1 &&
                          LETTERS.find(rest[STATUS_BYTES + 1]) < LETTERS.size() / 2;
    return rest.substr(0, has_code ? rest.find_first_not_of(LETTERS, STATUS_BYTES + 1) : STATUS_BYTES);
}

struct AffectedShards {
    size_t count = 0;
    std::set<std::string> nodes;
};

/// By what happens to the shards, and why.
using ShardFaults = std::map<std::pair<std::string_view, std::string>, AffectedShards>;
constexpr std::string_view UNAVAILABLE = "Queries fail, because";
constexpr std::string_view FAILING = "Storage, ingestion or forwarding is failing in";
constexpr std::string_view STANDBY_FAILING = "The standby is failing for";

ShardFaults faults_of(const std::vector<ShardNode::ShardFacts>& shards) {
    ShardFaults out;
    const auto add = [&out](std::string_view effect, std::string cause, const auto& entry) {
        AffectedShards& affected = out[{effect, std::move(cause)}];
        ++affected.count;
        if (entry) affected.nodes.insert(entry->node_name);
    };
    for (const ShardNode::ShardFacts& shard : shards) {
        const bool has_stopped = shard.owner && shard.owner->report.stage == ShardStage::stopped;
        const bool is_read = shard.reader && shard.reader->report.is_open && !has_stopped;
        const std::string_view error = shard.owner ? std::string_view(shard.owner->report.error) : "";
        const std::string_view state = shard.owner ? "still opening" : "no node has taken over yet";
        if (!is_read && (!shard.owner || !shard.owner->report.is_open))
            add(UNAVAILABLE, error.empty() ? std::string(state) : public_cause(error), shard.owner);
        else if (!error.empty())
            add(FAILING, public_cause(error), shard.owner);
        if (shard.reader && !shard.reader->report.error.empty())
            add(STANDBY_FAILING, public_cause(shard.reader->report.error), shard.reader);
    }
    return out;
}

api::ProblemFacts finding_of(std::string_view effect, const std::string& cause, const AffectedShards& affected) {
    const std::string where = affected.nodes.empty() ? "" : fmt::format(" on {}", fmt::join(affected.nodes, ", "));
    const std::string_view verb = affected.count == 1 ? " is unavailable" : " are unavailable";
    return {.is_error = effect != STANDBY_FAILING,
            .sentence = fmt::format("{} {}{}{}: {}.", effect, plural(affected.count, "shard"), where,
                                    effect == UNAVAILABLE ? verb : "", cause),
            .check = model::HealthCheck::shards,
            .subject = cause == DROPPED_SAMPLES ? "dropped_samples" : ""};
}

}  // namespace

std::string public_cause(std::string_view error) {
    const auto* row =
        std::ranges::find_if(PUBLIC_CAUSES, [&](const auto& one) { return error.find(one.first) != error.npos; });
    const std::string_view cause = row == std::end(PUBLIC_CAUSES) ? "see `belfry shards status`" : row->second;
    const std::string_view status = http_status_in(error);
    return status.empty() ? std::string(cause) : fmt::format("{} ({})", cause, status);
}

void add_shard_status(const ShardNode& node, api::StatusFacts& out) {
    ShardNode::Facts facts = node.facts(false);
    if (facts.adoption && facts.adoption->stage != Adoption::Stage::uploading) facts.shards.push_back(facts.adopted);
    const auto report = [&](bool is_error, std::string sentence) {
        out.problems.push_back({is_error, std::move(sentence), model::HealthCheck::shards});
    };
    // First, because they explain what follows.
    std::set<std::string> causes;
    for (const api::ProblemFacts& problem : facts.problems)
        if (std::string cause = public_cause(problem.sentence); problem.subject.empty() && causes.insert(cause).second)
            report(
                problem.is_error,
                fmt::format("{}: {}.", facts.are_writes_failing ? "Writes are failing" : "Shards are at risk", cause));
    for (const auto& [fault, affected] : faults_of(facts.shards))
        out.problems.push_back(finding_of(fault.first, fault.second, affected));
    for (std::string& sentence : facts.node_faults)
        report(true, std::move(sentence));
    if (std::string problem = node.span_metric_feed().problem(); !problem.empty()) report(true, std::move(problem));
    // A shard error would hide a warning. The error of another health check must not make this one fail.
    const auto is_shard_error = [](const api::ProblemFacts& problem) {
        return problem.is_error && problem.check == model::HealthCheck::shards && problem.subject.empty();
    };
    if (facts.has_ingestion_gap)
        report(std::ranges::any_of(out.problems, is_shard_error),
               "Ingestion was blocked, so for some minutes alarms neither resolve nor fire on missing data.");

    uint64_t bytes = 0;
    std::set<std::string> lossy_destinations;
    for (const ShardNode::ShardFacts& shard : facts.shards) {
        if (!shard.owner) continue;
        bytes += shard.owner->report.stored_bytes;
        for (const DestinationReport& destination : shard.owner->report.destinations)
            if (destination.has_recent_loss) lossy_destinations.insert(destination.consumer);
    }
    for (const std::string& name : lossy_destinations)
        out.problems.push_back(
            {.sentence =
                 fmt::format("Some data of \"{}\" was discarded in the last hour; see the logs of the nodes.", name),
             .check = model::HealthCheck::shards,
             .alerts = true});
    out.stores.push_back(
        {.id = "shards",
         .title = "Shards",
         .bytes = bytes,
         .kept = "as above",
         .detail = fmt::format("{} in the bucket, on all nodes together", plural(facts.shards.size(), "shard"))});
}

}  // namespace belfry::shard
