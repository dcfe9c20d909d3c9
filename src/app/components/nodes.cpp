#include "app/components/nodes.h"

#include "app/backup/archive.h"
#include "app/cluster/cluster_start.h"
#include "app/cluster/passed_samples.h"
#include "app/cluster/shared_keys.h"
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
constexpr int64_t FACTS_MS = 1'000;
constexpr int64_t FIND_LEADER_MS = 10'000;
constexpr auto LOOK_AGAIN = std::chrono::milliseconds(20);
constexpr int64_t ENDS_MS = 500;  // a leader that does not answer for so long is about to be replaced
constexpr int64_t JOIN_MS = 20'000;
constexpr int64_t TOPICS_MS = 15'000;
constexpr uint64_t KEY_BYTES_MAX = 4096;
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

}  // namespace

Status NodesComponent::open() {
    const ClusterNode* node = shared_.cluster;
    if (node == nullptr) return {};
    cluster::Links& links = *shared_.cluster->parts->links;
    cluster::RaftLog& raft = *shared_.cluster->parts->raft;
    changes_.emplace(node->file.cluster, uses_.catalog.catalog(), uses_.catalog.changes());
    steward_ = std::make_unique<Steward>(Steward::Parts{
        .links = links,
        .raft = raft,
        .leadership = shared_.leadership,
        .cluster = node->file.cluster,
        .catalog = uses_.catalog.catalog(),
        .changes = *changes_,
        .self = {node->file.node, node->file.name, node->address},
        .shared_keys = hash_of_shared_keys(shared_.config),
        .clock = shared_.clock,
        .on_leaving = [this](NodeId old) { wait_for_topics_without(old); },
        .on_members =
            [this, file = node->file](const std::vector<Member>& members) mutable {
                file.members = members;
                const Status done = write_node_file(shared_.files, node_file_path(shared_.data.path()), file);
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
    pass_requests_on();
    pass_samples_on();
    pass_records_on();
    answer_calls();
    return {};
}

void NodesComponent::start() {
    if (shared_.cluster == nullptr) return;
    const int64_t until_ms = shared_.clock.monotonic_ms() + FIND_LEADER_MS;
    while (shared_.clock.monotonic_ms() < until_ms) {
        const cluster::Leadership now = shared_.cluster->parts->raft->leadership();
        if (now.open && now.leader == shared_.cluster->file.node) return;
        if (const auto ends = ends_at_leader(); ends.ok()) return wait_for(*ends);
        std::this_thread::sleep_for(LOOK_AGAIN);
    }
}

void NodesComponent::pass_requests_on() {
    const auto wait = [this](const std::vector<uint64_t>& ends) { wait_for(ends); };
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
                         .before_read = [this] { fresh_->before_read(); }});
}

/// What this node measures of itself, and what came by protocols without answers.
void NodesComponent::pass_samples_on() {
    uses_.metrics.pass_on_by(
        [this](const ingest::WireBatch& batch, std::string_view receiver) -> Result<ingest::WriteOutcome> {
            const auto pass = [&](SampleParts parts) -> Result<ingest::WriteOutcome> {
                const std::string samples = TRY(encode_samples(batch, receiver, parts));
                return decode_outcome(TRY(shared_.cluster->parts->links->call(TRY(other_leader()), Call::samples,
                                                                              samples, PassingOn::ANSWER_MS)));
            };
            Result<ingest::WriteOutcome> outcome = pass(SampleParts::all);
            // during an upgrade the leader may be of the version before
            if (!outcome.ok() && outcome.error().code == Code::corrupt && batch.histograms.empty())
                outcome = pass(SampleParts::values);
            return outcome;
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
    desk.set_handler(Call::copy_read, [this](NodeId, const std::string& range) { return copies_->read(range); });
    desk.set_handler(Call::copy_end, [this](NodeId from, const std::string&) -> Result<std::string> {
        copies_->end(from);
        return std::string();
    });
    work_.emplace("cluster-nodes", WORK_MS, [this] {
        if (!shared_.readiness.reasons().empty()) return;
        let_sources_read();
        steward_->tick();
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
                             .members = members_in(uses_.catalog.catalog(), shared_.cluster->file.cluster)});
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
    const std::string name = TRY(uses_.backups.snapshots().make(true));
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

void NodesComponent::wait_for(const std::vector<uint64_t>& ends) {
    const int64_t until_ms = shared_.clock.monotonic_ms() + SEEN_MS;
    all_.for_each([&](Component& component) {
        for (const TopicReader& reader : component.readers()) {
            const uint32_t topic = reader.consumer.topic();
            const int64_t left_ms = until_ms - shared_.clock.monotonic_ms();
            if (reader.answers_wait && topic < ends.size() && left_ms > 0)
                reader.consumer.settle_at(ends[topic], left_ms);
        }
    });
}

NodeFacts NodesComponent::facts() const {
    const Result<DiskSpace> disk = shared_.files.space(shared_.data.path());
    return {.version = std::string(VERSION),
            .log_end = shared_.cluster->parts->raft->high_watermark(),
            .disk_free_bytes = disk.ok() ? disk->free_bytes : 0,
            .disk_total_bytes = disk.ok() ? disk->total_bytes : 0,
            .disk_full = is_disk_full(),
            .start_ms = shared_.server.start_ms};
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
        .links = links.states()};
    out.facts[out.self] = facts();
    for (const cluster::LinkState& link : out.links) {
        if (!link.open) continue;
        const auto answer = links.call(link.node, Call::status, "", FACTS_MS);
        if (!answer.ok()) continue;
        if (const auto known = decode_facts(*answer); known.ok()) out.facts[link.node] = *known;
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
    while (is_member() && shared_.clock.monotonic_ms() < until_ms)
        std::this_thread::sleep_for(LOOK_AGAIN);
}

void NodesComponent::add_routes(http::Router& router) {
    using http::Access;
    const http::RouteTable<NodesComponent*> rows = {
        {"GET", "/api/v1/belfry/nodes", Access::read,
         [](NodesComponent* self, const http::Request&) {
             return http::json_response(report_nodes(self->all_facts()));
         }},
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
    work_.reset();
    for (const Call call : {Call::leader, Call::status, Call::join, Call::copy_begin, Call::copy_read, Call::copy_end,
                            Call::samples, Call::request, Call::ends, Call::record})
        shared_.cluster->parts->links->desk().set_handler(call, nullptr);
    copies_.reset();
}

}  // namespace belfry::app
