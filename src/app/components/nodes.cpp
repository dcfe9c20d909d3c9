#include "app/components/nodes.h"

#include "app/backup/archive.h"
#include "app/cluster/cluster_start.h"
#include "app/cluster/damage.h"
#include "app/cluster/passed_samples.h"
#include "app/cluster/shared_keys.h"
#include "app/cluster/shared_log.h"
#include "app/cluster/topic_members.h"
#include "app/leader_place.h"
#include "app/leadership.h"
#include "base/log.h"
#include "base/number.h"
#include "base/version.h"
#include "consumer/topic_consumer.h"
#include "http/route_table.h"

namespace belfry::app {
namespace {

using cluster::Call;
using cluster::NodeId;

constexpr int64_t WORK_MS = 500;
constexpr int64_t SEEN_MS = 1'000;  // how long an answer waits until this node's stores show what it tells of
constexpr int64_t MONITOR_MS = 1'000;
constexpr int64_t FIRST_SAMPLES_MS = 30'000;  // after the start, this node's own samples wait for a leader
constexpr int64_t FACTS_MS = 1'000;
constexpr int64_t FIND_LEADER_MS = 10'000;
constexpr auto LOOK_AGAIN = std::chrono::milliseconds(20);
constexpr int64_t ENDS_MS = 500;  // a leader that does not answer for so long is about to be replaced
constexpr int64_t JOIN_MS = 20'000;
constexpr int64_t TOPICS_MS = 15'000;
constexpr uint64_t KEY_BYTES_MAX = 4096;
constexpr uint64_t CORRUPT_FILES_BYTES_MAX = 64ULL << 20;
const std::string AFTER_WRITES = "after writes";  // how Call::ends is asked for the ends behind what is being written

static_assert(PassingOn::NOT_HERE == LeaderPlace::NOT_HERE);

/// Those that consumers keep in the log: one that begins here has them, too.
Status save_positions_again(queue::Queue& queue) {
    for (const queue::ConsumerStatus& consumer : queue.snapshot().consumers)
        for (const queue::GroupPosition& position : queue.positions_of(consumer.name)) {
            const queue::Ticket ticket = TRY(queue.save_position(position));
            if (const auto saved = ticket.wait(); !saved.ok()) return saved.error();
        }
    return {};
}

http::Response probe_response(const std::string& failure) {
    http::Response out;
    out.status = failure.empty() ? 200 : 503;
    out.content_type = "text/plain; charset=utf-8";
    out.body = failure.empty() ? "Belfry is writable.\n" : fmt::format("Belfry is not writable.\n{}\n", failure);
    out.set_header("Cache-Control", "no-store");
    return out;
}

}  // namespace

Status NodesComponent::open() {
    const ClusterNode* node = shared_.cluster;
    if (node == nullptr) return {};
    cluster::Links& links = *shared_.cluster->parts->links;
    cluster::RaftLog& raft = *shared_.cluster->parts->raft;
    file_ = node->file;
    changes_.emplace(node->file.cluster, uses_.catalog.catalog(), uses_.catalog.changes());
    steward_ = std::make_unique<Steward>(Steward::Parts{
        .links = links,
        .raft = raft,
        .leadership = shared_.leadership,
        .cluster = node->file.cluster,
        .catalog = uses_.catalog.catalog(),
        .changes = *changes_,
        .self = {node->file.node, node->file.name, node->address},
        .shared_keys = node->configured_settings_hash,
        .shared_keys_in_effect = hash_of_shared_keys(shared_.config),
        .clock = shared_.clock,
        .on_leaving = [this](NodeId old) { wait_for_topics_without(old); },
        .on_members =
            [this](const std::vector<Member>& members) {
                const Status done = update_node_file([&](NodeFile& file) { file.members = members; });
                if (!done.ok())
                    log_warn("cluster", "cannot save the cluster membership", {{"error", done.error().message}});
            }});
    copies_ = std::make_unique<CopySource>(CopySource::Parts{
        .files = shared_.files,
        .clock = shared_.clock,
        .snapshots = shared_.data.snapshots(),
        .make = [this](std::shared_ptr<const void>& hold) { return make_copy(hold); },
        .remove =
            [this](const std::string& name) {
                const Status done = uses_.backups.snapshots().remove(name);
                if (!done.ok())
                    log_warn("cluster", "cannot remove a store copy from disk", {{"error", done.error().message}});
            }});
    open_monitor();
    pass_requests_on();
    pass_samples_on();
    pass_records_on();
    answer_calls();
    return {};
}

Status NodesComponent::update_node_file(const std::function<void(NodeFile&)>& change) {
    const std::lock_guard lock(file_mutex_);
    change(file_);
    return write_node_file(shared_.files, node_file_path(shared_.data.path()), file_);
}

void NodesComponent::open_monitor() {
    ClusterParts& parts = *shared_.cluster->parts;
    const auto restart = [&parts] { parts.restart(); };
    const auto save_settings = [this] {
        return update_node_file([this](NodeFile& file) { file.settings = shared_.cluster->configured_settings; });
    };
    monitor_ = std::make_unique<ClusterMonitor>(
        ClusterMonitor::Parts{.clock = shared_.clock,
                              .raft = *parts.raft,
                              .settings = hash_of_shared_keys(shared_.config),
                              .find_damage = [this] { return find_damage(); },
                              .check_caught_up = [this] { return shared_.readiness.reasons().empty() && catch_up(); },
                              .poll = [this] { return *all_facts(); },
                              .save_configured_settings = save_settings,
                              .restart = restart});
    repair_ = std::make_unique<StoreRepair>(
        StoreRepair::Parts{.files = shared_.files,
                           .clock = shared_.clock,
                           .links = *parts.links,
                           .raft = *parts.raft,
                           .stopping = parts.stopping,
                           .data = shared_.data.path(),
                           .reserve_bytes = shared_.config.queue.disk_reserve_bytes,
                           .log_bytes_max = shared_.config.queue.log_bytes_max / 2,
                           .ends = [this] { return ends(); },
                           .restart = restart,
                           .resync = [this] { start_resync(shared_, false, "this node has corrupt data"); }});
}

Status NodesComponent::listen() {
    if (shared_.cluster == nullptr) return {};
    monitoring_.emplace("cluster-monitor", MONITOR_MS, [this] { monitor_->tick(); });
    repairing_.emplace("cluster-repair", WORK_MS, [this] { repair_->tick(monitor_->cluster()); });
    return {};
}

void NodesComponent::start() {
    if (shared_.cluster == nullptr) return;
    const ClusterParts& parts = *shared_.cluster->parts;
    // The target is fixed, because the leader's offsets keep moving under load.
    std::optional<std::vector<uint64_t>> target;
    int64_t until_ms = shared_.clock.monotonic_ms() + FIND_LEADER_MS;
    while (shared_.clock.monotonic_ms() < until_ms && !parts.stopping) {
        if (parts.raft->leads()) return;
        if (const auto ends = ends_at_leader(); ends.ok()) {
            if (!target) target = *ends;
            until_ms = shared_.clock.monotonic_ms() + FIND_LEADER_MS;
        }
        if (target && wait_for(*target)) return;
        std::this_thread::sleep_for(LOOK_AGAIN);
    }
}

std::vector<std::string> NodesComponent::find_damage() const {
    DamageEvidence evidence{.stores = {{"blobs", uses_.blobs.store_status()},
                                       {"logs", uses_.lines.store_status()},
                                       {"metrics", uses_.metrics.store().store_status()},
                                       {"traces", uses_.traces.store_status()}}};
    all_.for_each([&](Component& component) {
        for (const TopicReader& reader : component.readers())
            for (const consumer::StageStatus& stage : reader.consumer.status())
                evidence.consumer_errors.push_back(stage.error);
    });
    const std::lock_guard lock(snapshot_mutex_);
    evidence.corrupt_files = corrupt_files_;
    return damaged_parts(evidence);
}

bool NodesComponent::catch_up() {
    const cluster::RaftLog& raft = *shared_.cluster->parts->raft;
    // On a busy leader, the lease can lapse between two heartbeats.
    const int64_t until_ms = shared_.clock.monotonic_ms() + SEEN_MS;
    while (raft.leads()) {
        const int64_t now_ms = shared_.clock.monotonic_ms();
        // The stores of a newly elected leader may not have applied its predecessor's writes yet.
        if (now_ms < raft.lease_until_ms()) return shared_.leadership.leads_now() || wait_for(ends());
        if (now_ms >= until_ms) return false;
        std::this_thread::sleep_for(LOOK_AGAIN);
    }
    return fresh_->before_read();
}

// It waits for nothing, because anyone may call the probe.
std::string NodesComponent::why_not_writable() const {
    if (const std::vector<std::string> reasons = shared_.readiness.reasons(); !reasons.empty()) return reasons.front();
    const cluster::Leadership now =
        shared_.cluster == nullptr ? cluster::Leadership() : shared_.cluster->parts->raft->leadership();
    if ((shared_.cluster == nullptr || now.open) && is_disk_full()) return "the disk is full";
    if (shared_.cluster == nullptr) return "";
    if (now.leader == 0) return "the cluster has no leader";
    if (!monitor_->own_health().caught_up) return "this node has not caught up with the leader";
    const ClusterFacts polled = monitor_->cluster();
    const auto leader = polled.facts.find(now.leader);
    return leader != polled.facts.end() && leader->second.disk_full ? "the leader's disk is full" : "";
}

void NodesComponent::pass_requests_on() {
    const auto wait = [this](const std::vector<uint64_t>& ends) { return wait_for(ends); };
    fresh_ =
        std::make_unique<FreshReads>(FreshReads::Parts{.ask = [this] { return ends_at_leader(); }, .wait_for = wait});
    passing_ = std::make_unique<PassingOn>(
        PassingOn::Parts{.clock = shared_.clock,
                         .links = *shared_.cluster->parts->links,
                         .leader =
                             [this] {
                                 const cluster::Leadership now = shared_.cluster->parts->raft->leadership();
                                 const bool here = now.open && now.leader == shared_.cluster->file.node;
                                 return PassingOn::Leader{.node = now.leader, .here = here};
                             },
                         .ends = [this] { return ends(); },
                         .wait_for = wait,
                         .before_read = [this] { return catch_up(); }});
}

Result<ingest::WriteOutcome> NodesComponent::forward_samples(const ingest::WireBatch& batch,
                                                             std::string_view receiver) const {
    if (shared_.leadership.leads()) return uses_.metrics.writer().write(batch, receiver);
    const auto pass = [&](SampleParts parts) -> Result<ingest::WriteOutcome> {
        const NodeId leader = TRY(other_leader());
        const std::string samples = TRY(encode_samples(batch, receiver, parts));
        return decode_outcome(
            TRY(shared_.cluster->parts->links->call(leader, Call::samples, samples, PassingOn::ANSWER_MS)));
    };
    Result<ingest::WriteOutcome> outcome = pass(SampleParts::all);
    // during an upgrade the leader may be of the version before
    if (!outcome.ok() && outcome.error().code == Code::corrupt && batch.histograms.empty())
        outcome = pass(SampleParts::values);
    return outcome;
}

/// What this node measures of itself, and what came by protocols without answers.
void NodesComponent::pass_samples_on() {
    const int64_t until_ms = shared_.clock.monotonic_ms() + FIRST_SAMPLES_MS;
    uses_.metrics.pass_on_by([this, until_ms](const ingest::WireBatch& batch, std::string_view receiver) {
        while (true) {
            // Collectors start before the node knows the leader. Their first samples wait instead of being rejected.
            const bool may_wait =
                !has_forwarded_ && !shared_.cluster->parts->stopping && shared_.clock.monotonic_ms() < until_ms;
            Result<ingest::WriteOutcome> outcome = forward_samples(batch, receiver);
            if (outcome.ok()) has_forwarded_ = true;
            if (outcome.ok() || !may_wait || !may_pass(outcome.error().code)) return outcome;
            std::this_thread::sleep_for(5 * LOOK_AGAIN);
        }
    });
    shared_.cluster->parts->links->desk().set_handler(
        Call::samples, [this](NodeId, const std::string& bytes) -> Result<std::string> {
            if (!shared_.leadership.leads()) return make_error(Code::unavailable, "this node is not the leader");
            PassedSamples passed = TRY(decode_samples(bytes));
            passed.batch.tenant = passed.tenant;
            const ingest::WriteOutcome outcome = TRY(uses_.metrics.writer().write(passed.batch, passed.receiver));
            return encode_outcome(outcome);
        });
}

/// Lines and spans that came by ports of their own, or from files and the journal.
void NodesComponent::pass_records_on() {
    records_ = std::make_unique<RecordPath>(RecordPath::Parts{
        .queue = uses_.log.queue(),
        .clock = shared_.clock,
        .leadership = shared_.leadership,
        .ask_leader = [this](const std::string& record) -> Result<std::string> {
            return shared_.cluster->parts->links->call(TRY(other_leader()), Call::record, record, PassingOn::ANSWER_MS);
        }});
    const auto write = [this](queue::Append record) { return records_->write(std::move(record)); };
    uses_.lines.writer().records().set_way(write);
    uses_.traces.writer().records().set_way(write);
    shared_.cluster->parts->links->desk().set_handler(
        Call::record, [this](NodeId, const std::string& bytes) { return records_->take(bytes); });
}

/// How far this machine's files are read stands in the log; its last record before a crash may have reached the leader only,
/// which may be writing it still.
void NodesComponent::let_sources_read() {
    if (uses_.sources.reads()) return;
    constexpr auto LINES = static_cast<uint32_t>(queue::Topic::logs);
    if (!shared_.leadership.leads_now()) {
        if (!lines_end_)
            if (const auto ends = ends_at_leader(AFTER_WRITES); ends.ok() && ends->size() > LINES)
                lines_end_ = (*ends)[LINES];
        if (!lines_end_ || uses_.log.queue().end_offset(LINES) < *lines_end_) return;
    }
    uses_.sources.begin_reading();
}

Result<NodeId> NodesComponent::other_leader() const {
    const NodeId leader = shared_.cluster->parts->raft->leadership().leader;
    if (leader == 0 || leader == shared_.cluster->file.node)
        return make_error(Code::unavailable, "no other node is the leader at the moment");
    return leader;
}

void NodesComponent::answer_calls() {
    cluster::CallDesk& desk = shared_.cluster->parts->links->desk();
    desk.set_handler(Call::leader, [this](NodeId, const std::string&) -> Result<std::string> {
        return std::to_string(shared_.cluster->parts->raft->leadership().leader);
    });
    desk.set_handler(Call::status,
                     [this](NodeId, const std::string&) -> Result<std::string> { return encode_facts(facts()); });
    desk.set_handler(Call::ends, [this](NodeId, const std::string& ask) -> Result<std::string> {
        if (ask == AFTER_WRITES) records_->wait_for_writes();
        if (!shared_.leadership.may_act()) return make_error(Code::unavailable, "this node is not the leader");
        return encode_ends(ends());
    });
    desk.set_handler(Call::join, [this](NodeId from, const std::string& greeting) { return join(from, greeting); });
    desk.set_handler(Call::copy_begin, [this](NodeId from, const std::string&) { return copies_->begin(from); });
    desk.set_handler(Call::repair_begin, [this](NodeId from, const std::string& bytes) -> Result<std::string> {
        const RepairRequest request = TRY(decode_repair_request(bytes));
        return copies_->begin(from, [&](std::shared_ptr<const void>&) { return make_repair_copy(request); });
    });
    desk.set_handler(Call::copy_read, [this](NodeId, const std::string& range) { return copies_->read(range); });
    desk.set_handler(Call::copy_end, [this](NodeId from, const std::string&) -> Result<std::string> {
        copies_->end(from);
        return std::string();
    });
    work_.emplace("cluster-nodes", WORK_MS, [this] {
        steward_->tick();
        if (!shared_.readiness.reasons().empty()) return;
        let_sources_read();
        copies_->clean();
        limit_kept_log();
        leave_full_disk();
    });
}

/// Any member may be asked; the one that leads decides.
Result<std::string> NodesComponent::join(NodeId from, const std::string& greeting) {
    if (!steward_->leads()) {
        const NodeId leader = shared_.cluster->parts->raft->leadership().leader;
        if (leader == 0 || leader == shared_.cluster->file.node)
            return make_error(Code::try_again, "the cluster has no leader at the moment");
        return shared_.cluster->parts->links->call(leader, Call::join, greeting, JOIN_MS);
    }
    const cluster::Greeting asks = TRY(cluster::decode_greeting(greeting));
    const Member member = TRY(steward_->admit(from, asks));
    return encode_node_file({.cluster = shared_.cluster->file.cluster,
                             .node = member.node,
                             .name = member.name,
                             .members = members_in(uses_.catalog.catalog(), shared_.cluster->file.cluster),
                             .settings = shared_settings(shared_.config)});
}

Result<std::string> NodesComponent::make_intact_snapshot(const std::string& store) {
    const auto check = [&]() -> Status {
        for (const std::string& part : find_damage())
            if (store.empty() || part == store)
                return make_error(Code::try_again, "node {} serves no snapshot while it has corrupt data ({})",
                                  shared_.cluster->file.node, part);
        return {};
    };
    TRY(check());
    std::string name = TRY(uses_.backups.snapshots().make(true));
    const auto check_snapshot = [&]() -> Status {
        // Creating it has verified every file.
        const std::string list = fmt::format("{}/{}/{}", shared_.data.snapshots(), name, CORRUPT_FILES);
        std::string found;
        if (shared_.files.exists(list)) found = TRY(read_file(shared_.files, list, CORRUPT_FILES_BYTES_MAX));
        {
            const std::lock_guard lock(snapshot_mutex_);
            corrupt_files_ = std::move(found);
        }
        return check();
    };
    if (const Status intact = check_snapshot(); !intact.ok()) {
        TRY(uses_.backups.snapshots().remove(name));
        return intact.error();
    }
    return name;
}

Result<CopyOffer> NodesComponent::make_repair_copy(const RepairRequest& request) {
    if (!shared_.readiness.reasons().empty() || !wait_for(request.ends))
        return make_error(Code::try_again, "node {} has not caught up yet", shared_.cluster->file.node);
    std::string name = TRY(make_intact_snapshot(request.store));
    return CopyOffer{.name = std::move(name)};
}

Result<CopyOffer> NodesComponent::make_copy(std::shared_ptr<const void>& hold) {
    cluster::RaftLog& raft = *shared_.cluster->parts->raft;
    cluster::RaftLog& topics = *shared_.cluster->parts->topics;
    // A node that voted must find in its copy all that it had acknowledged: whoever leads has it.
    if (!shared_.leadership.may_act() || shared_.clock.monotonic_ms() >= topics.lease_until_ms())
        return make_error(Code::try_again, "this node is not the leader for both the WAL and the topics at the moment");
    const cluster::LogStart start = raft.copy_start();
    hold = std::make_shared<std::pair<std::shared_ptr<const void>, std::shared_ptr<const void>>>(
        raft.keep_from(start.index), topics.keep_from(topics.copy_start().index));
    TRY(save_positions_again(uses_.log.queue()));
    const std::string key = TRY(read_file(shared_.files, shared_.data.token_key(), KEY_BYTES_MAX));
    const std::string name = TRY(make_intact_snapshot(""));
    if (Status added = add_windows(name); !added.ok())
        log_warn("cluster", "the store copy omits the alarm evaluation windows; new samples will refill them",
                 {{"error", added.error().message}});
    // its log begins anew, which says how far it had read its files
    if (Status added = uses_.sources.copy_marks(fmt::format("{}/{}", shared_.data.snapshots(), name)); !added.ok())
        log_warn("cluster", "the store copy omits the file read positions; some log lines may be duplicated",
                 {{"error", added.error().message}});
    return CopyOffer{.name = name, .log_start = start.encode(), .token_key = key};
}

/// What alarms of samples have seen: without it a new node that soon leads would decide late.
Status NodesComponent::add_windows(const std::string& snapshot) {
    const std::string directory = fmt::format("{}/{}", shared_.data.snapshots(), snapshot);
    TRY(shared_.files.make_dirs(directory + "/alarms"));
    TRY(uses_.threshold.copy_windows(directory + "/alarms/windows"));
    return add_to_checksums(shared_.files, directory, "alarms/windows");
}

std::vector<uint64_t> NodesComponent::ends() const {
    std::vector<uint64_t> out;
    for (uint32_t topic = 0; topic < queue::BUILT_IN_TOPIC_COUNT; ++topic)
        out.push_back(uses_.log.queue().end_offset(topic));
    return out;
}

Result<std::vector<uint64_t>> NodesComponent::ends_at_leader(const std::string& ask) const {
    return decode_ends(TRY(shared_.cluster->parts->links->call(TRY(other_leader()), Call::ends, ask, ENDS_MS)));
}

bool NodesComponent::wait_for(const std::vector<uint64_t>& ends) {
    bool reached = true;
    const int64_t until_ms = shared_.clock.monotonic_ms() + SEEN_MS;
    all_.for_each([&](Component& component) {
        for (const TopicReader& reader : component.readers()) {
            const uint32_t topic = reader.consumer.topic();
            const int64_t left_ms = until_ms - shared_.clock.monotonic_ms();
            if (!reader.answers_wait || topic >= ends.size()) continue;
            if (left_ms > 0) reader.consumer.settle_at(ends[topic], left_ms);
            reached = reached && reader.consumer.wait_applied(ends[topic], 0);
        }
    });
    return reached;
}

NodeFacts NodesComponent::facts() const {
    const Result<DiskSpace> disk = shared_.files.space(shared_.data.path());
    NodeHealth health = monitor_->own_health();
    health.copying = copies_->readers();
    health.clock_ms = shared_.clock.now_ms();
    return {.version = std::string(VERSION),
            .log_end = shared_.cluster->parts->raft->high_watermark(),
            .disk_free_bytes = disk.ok() ? disk->free_bytes : 0,
            .disk_total_bytes = disk.ok() ? disk->total_bytes : 0,
            .disk_full = is_disk_full(),
            .start_ms = shared_.server.start_ms,
            .health = std::move(health)};
}

bool NodesComponent::is_disk_full() const {
    return uses_.log.queue().snapshot().disk_guard == queue::DiskGuard::full;
}

/// Nobody can write while this node leads: one that has room takes over.
void NodesComponent::leave_full_disk() const {
    // also when what only the leader runs could not begin, for it cannot write either
    if (!shared_.cluster->parts->raft->leads() || !is_disk_full()) return;
    const NodeId next = node_with_room(*all_facts());
    if (next == 0 || !shared_.cluster->parts->raft->move_leadership(next).ok()) return;
    log_warn("cluster", "the disk is full; transferring leadership", {{"node", next}});
}

/// Past `queue.log_bytes_max` all writes would be refused: they count more than a copy that takes so long.
void NodesComponent::limit_kept_log() const {
    const uint64_t bytes = shared_.cluster->parts->raft->size().used_bytes;
    if (bytes <= shared_.config.queue.log_bytes_max / 2 || !copies_->release_log()) return;
    log_warn("cluster",
             "no longer retaining the WAL for nodes that are copying the stores; they may have to copy again",
             {{"log_bytes", bytes}, {"queue.log_bytes_max", shared_.config.queue.log_bytes_max}});
}

std::optional<ClusterFacts> NodesComponent::all_facts() const {
    const ClusterNode* node = shared_.cluster;
    if (node == nullptr) return std::nullopt;
    cluster::Links& links = *shared_.cluster->parts->links;
    ClusterFacts out{
        .cluster = node->file.cluster,
        .self = node->file.node,
        .leadership = shared_.cluster->parts->raft->leadership(),
        .members = members_in(uses_.catalog.catalog(), node->file.cluster),
        .in_log = members_of_both(shared_.cluster->parts->raft->members(), shared_.cluster->parts->topics->members()),
        .links = links.states(),
        .configured_settings = node->configured_settings_hash};
    out.facts[out.self] = facts();
    out.clock_ahead_ms[out.self] = 0;
    for (const cluster::LinkState& link : out.links) {
        if (!link.open) continue;
        const int64_t asked_ms = shared_.clock.now_ms();
        const auto answer = links.call(link.node, Call::status, "", FACTS_MS, &node->parts->stopping);
        if (!answer.ok()) continue;
        const auto known = decode_facts(*answer);
        if (!known.ok()) continue;
        out.facts[link.node] = *known;
        out.clock_ahead_ms[link.node] = link.clock_ahead_ms;
        if (!known->health) continue;
        // A timestamp within the round trip is no evidence of skew.
        const int64_t clock_ms = known->health->clock_ms;
        out.clock_ahead_ms[link.node] =
            clock_ms - std::clamp(clock_ms, asked_ms, std::max(asked_ms, shared_.clock.now_ms()));
    }
    return out;
}

void NodesComponent::add_status(api::StatusFacts& out) const {
    const ClusterNode* node = shared_.cluster;
    if (node == nullptr) return;
    out.cluster = health_of({.self = node->file.node,
                             .leadership = node->parts->raft->leadership(),
                             .members = members_in(uses_.catalog.catalog(), node->file.cluster),
                             .links = node->parts->links->states()});
    const ClusterFacts polled = monitor_->cluster();
    for (const Member& member : polled.members)
        for (const NodeProblem& problem : problems_of(polled, member.node))
            out.cluster->problems.push_back(fmt::format("Node {} ({}) {}.", member.node, member.name, problem.text));
}

http::Response NodesComponent::move_leadership(const http::Request& request) {
    if (shared_.cluster == nullptr)
        return http::error_response(make_error(Code::conflict, "this server is not part of a cluster"));
    const auto node = parse_uint(request.path_params.at("node"));
    if (!node || *node > UINT32_MAX)
        return http::error_response(make_error(Code::invalid, "the node ID must be a number"));
    const Status done = shared_.cluster->parts->raft->move_leadership(static_cast<NodeId>(*node));
    return done.ok() ? http::empty_response() : http::error_response(done.error());
}

http::Response NodesComponent::remove(const http::Request& request) {
    if (shared_.cluster == nullptr)
        return http::error_response(make_error(Code::conflict, "this server is not part of a cluster"));
    const auto node = parse_uint(request.path_params.at("node"));
    if (!node || *node > UINT32_MAX)
        return http::error_response(make_error(Code::invalid, "the node ID must be a number"));
    const Status done = steward_->remove(static_cast<NodeId>(*node), request.identity.user);
    return done.ok() ? http::empty_response() : http::error_response(done.error());
}

/// The log of topics follows, and needs the answers of the old node until then.
void NodesComponent::wait_for_topics_without(NodeId node) const {
    const int64_t until_ms = shared_.clock.monotonic_ms() + TOPICS_MS;
    const auto is_member = [&] {
        const cluster::RaftMembers members = shared_.cluster->parts->topics->members();
        return std::any_of(members.begin(), members.end(), [&](const auto& one) { return one.node == node; });
    };
    while (is_member() && !shared_.cluster->parts->stopping && shared_.clock.monotonic_ms() < until_ms)
        std::this_thread::sleep_for(LOOK_AGAIN);
}

void NodesComponent::add_routes(http::Router& router) {
    using http::Access;
    const http::RouteTable<NodesComponent*> rows = {
        {"GET", "/api/v1/belfry/nodes", Access::read,
         [](NodesComponent* self, const http::Request&) {
             return http::json_response(report_nodes(self->all_facts()));
         }},
        {"GET", "/-/writable", Access::open,
         [](NodesComponent* self, const http::Request&) { return probe_response(self->why_not_writable()); }},
        {"POST", "/api/v1/belfry/nodes/:node/lead", Access::change,
         [](NodesComponent* self, const http::Request& request) { return self->move_leadership(request); }},
        {"DELETE", "/api/v1/belfry/nodes/:node", Access::change,
         [](NodesComponent* self, const http::Request& request) { return self->remove(request); }},
    };
    http::add_routes(router, this, rows);
}

http::Authenticator& NodesComponent::authenticator(http::Authenticator& inner) {
    if (!fresh_) return inner;
    authenticator_ = std::make_unique<FreshAuthenticator>(inner, [this] {
        if (!shared_.leadership.leads_now()) fresh_->before_read();
    });
    return *authenticator_;
}

void NodesComponent::pass_on(http::Router& router) {
    if (passing_) router.wrap_handlers([this](const http::Route& route) { return passing_->wrap(route); });
}

void NodesComponent::answer_others(const http::Router& router) {
    if (passing_) passing_->answer_others(router);
}

void NodesComponent::stop() {
    if (shared_.cluster == nullptr) return;
    shared_.cluster->parts->stopping = true;
    repairing_.reset();
    monitoring_.reset();
    work_.reset();
    for (const Call call : {Call::leader, Call::status, Call::join, Call::copy_begin, Call::copy_read, Call::copy_end,
                            Call::samples, Call::request, Call::ends, Call::record, Call::repair_begin})
        shared_.cluster->parts->links->desk().set_handler(call, nullptr);
    copies_.reset();
}

}  // namespace belfry::app
