#include "cluster/copy/snapshot_server.h"

#include "base/checksummed_file.h"
#include "base/log.h"
#include "cluster/copy/damage.h"
#include "datapath/snapshot_files.h"

namespace belfry::cluster {
namespace {

constexpr uint64_t KEY_BYTES_MAX = 4096;
constexpr uint64_t CLOCK_BYTES_MAX = 200;
constexpr uint64_t CORRUPT_FILES_BYTES_MAX = 64ULL << 20;

/// Rewrites the offsets that consumers keep in the WAL, so that a WAL that begins here has them too.
Status save_positions_again(queue::Queue& wal) {
    for (const queue::ConsumerStatus& reader : wal.snapshot().consumers)
        for (const queue::GroupPosition& position : wal.positions_of(reader.name)) {
            const queue::Ticket ticket = TRY(wal.save_position(position));
            if (const auto saved = ticket.wait(); !saved.ok()) return saved.error();
        }
    return {};
}

}  // namespace

SnapshotServer::SnapshotServer(const NodeContext& context, const LocalServer& server, const ReplicaProgress& progress)
    : context_(context),
      server_(server),
      progress_(progress),
      copies_(
          {.files = context.files,
           .clock = context.clock,
           .snapshots = context.data.snapshots(),
           .make = [this](std::shared_ptr<const void>& hold) { return make_full_copy(hold); },
           .remove =
               [&server](const std::string& name) {
                   if (const Status done = server.remove_snapshot(name); !done.ok())
                       log_warn("cluster", "cannot remove a store copy from disk", {{"error", done.error().message}});
               },
           .is_in_sync =
               [this](NodeId node) { return context_.wal().is_in_sync(node) && context_.topics().is_in_sync(node); }}) {
    RpcServer& rpc = context.links().rpc_server();
    rpc.set_handler(Call::copy_begin, [this](NodeId from, const std::string&) { return copies_.begin(from); });
    rpc.set_handler(Call::repair_begin, [this](NodeId from, const std::string& bytes) -> Result<std::string> {
        const RepairRequest request = TRY(decode_repair_request(bytes));
        return copies_.begin(from, [&](std::shared_ptr<const void>&) { return make_repair_copy(request); });
    });
    rpc.set_handler(Call::copy_read, [this](NodeId, const std::string& range) { return copies_.read(range); });
    rpc.set_handler(Call::copy_end, [this](NodeId from, const std::string&) -> Result<std::string> {
        copies_.end(from);
        return std::string();
    });
}

std::vector<std::string> SnapshotServer::find_damage() const {
    DamageEvidence evidence;
    for (const datapath::StoreComponent* store : server_.data_path.stores())
        evidence.stores.emplace_back(store->entry().name, store->store_status());
    evidence.reported = corruption_below(context_.data.path());
    const std::lock_guard lock(mutex_);
    evidence.corrupt_files = corrupt_files_;
    return damaged_parts(evidence);
}

// Past `queue.log_bytes_max` all writes are rejected, which is worse than a copy that has to restart.
void SnapshotServer::tick() {
    copies_.clean();
    const uint64_t bytes = context_.wal().size().used_bytes;
    const uint64_t bytes_max = context_.config.queue.log_bytes_max;
    if (bytes <= bytes_max / 2 || !copies_.release_log()) return;
    log_warn("cluster",
             "no longer retaining the WAL for nodes that are copying the stores; they may have to copy again",
             {{"log_bytes", bytes}, {"queue.log_bytes_max", bytes_max}});
}

datapath::Layout SnapshotServer::snapshot_named(const std::string& name) const {
    return datapath::Layout(fmt::format("{}/{}", context_.data.snapshots(), name));
}

Result<std::string> SnapshotServer::make_intact_snapshot(const std::string& store) {
    const auto check = [&]() -> Status {
        for (const std::string& part : find_damage())
            if (store.empty() || part == store)
                return make_error(Code::try_again, "node {} serves no snapshot while it has corrupt data ({})",
                                  context_.self(), part);
        return {};
    };
    TRY(check());
    std::string name = TRY(server_.make_snapshot());
    const auto check_snapshot = [&]() -> Status {
        // Creating it has verified every file.
        const std::string list = snapshot_named(name).path_of(datapath::entry::CORRUPT_FILES);
        std::string found;
        if (context_.files.exists(list)) found = TRY(read_file(context_.files, list, CORRUPT_FILES_BYTES_MAX));
        {
            const std::lock_guard lock(mutex_);
            corrupt_files_ = std::move(found);
        }
        return check();
    };
    if (const Status intact = check_snapshot(); !intact.ok()) {
        TRY(server_.remove_snapshot(name));
        return intact.error();
    }
    return name;
}

Result<CopyOffer> SnapshotServer::make_repair_copy(const RepairRequest& request) {
    if (!server_.is_ready() || !progress_.wait_for(request.ends))
        return make_error(Code::try_again, "node {} has not caught up yet", context_.self());
    std::string name = TRY(make_intact_snapshot(request.store));
    return CopyOffer{.name = std::move(name)};
}

Result<CopyOffer> SnapshotServer::make_full_copy(std::shared_ptr<const void>& hold) {
    RaftLog& wal = context_.wal();
    RaftLog& topics = context_.topics();
    // A voter must find all that it has acknowledged in its copy, and only the leader is sure to have that.
    if (!context_.leadership.may_act() || context_.clock.monotonic_ms() >= topics.lease_until_ms())
        return make_error(Code::try_again, "this node is not the leader for both the WAL and the topics at the moment");
    const LogStart start = wal.copy_start();
    hold = std::make_shared<std::pair<std::shared_ptr<const void>, std::shared_ptr<const void>>>(
        wal.keep_from(start.index), topics.keep_from(topics.copy_start().index));
    TRY(save_positions_again(server_.data_path.wal()));
    const std::string key = TRY(read_file(context_.files, context_.data.token_key(), KEY_BYTES_MAX));
    if (const auto checked = strip_checksum(key, TextFormat::text); !checked.ok())
        report_corruption(context_.data.token_key(), checked.error().message);  // the snapshot is then refused
    const std::string name = TRY(make_intact_snapshot(""));
    const datapath::Layout snapshot = snapshot_named(name);
    // Without the windows, a new node that soon leads would evaluate threshold alarms late.
    if (Status added = add_file(snapshot, snapshot.alarm_windows(), server_.copy_alarm_windows); !added.ok())
        log_warn("cluster", "the store copy omits the alarm evaluation windows; new samples will refill them",
                 {{"error", added.error().message}});
    // The node's new WAL lacks the records that say how far it has read its files.
    if (Status added = add_file(snapshot, snapshot.read_marks(), server_.copy_read_marks); !added.ok())
        log_warn("cluster", "the store copy omits the file read positions; some log lines may be duplicated",
                 {{"error", added.error().message}});
    // A node without the clock state would trust a system clock that is ahead, and its retention would delete current data.
    const auto copy_clock = [&](const std::string& path) -> Status {
        const std::string state =
            TRY(read_checksummed_file(context_.files, context_.data.clock(), CLOCK_BYTES_MAX, TextFormat::text));
        return write_checksummed_file(context_.files, path, state, TextFormat::text);
    };
    if (Status added = add_file(snapshot, snapshot.clock(), copy_clock); !added.ok())
        log_warn("cluster", "the store copy omits the clock state; the node will trust its system clock",
                 {{"error", added.error().message}});
    return CopyOffer{.name = name, .log_start = start.encode(), .token_key = key};
}

Status SnapshotServer::add_file(const datapath::Layout& snapshot,
                                const std::string& path,
                                const std::function<Status(const std::string&)>& copy) const {
    TRY(context_.files.make_dirs(parent_dir(path)));
    TRY(copy(path));
    return datapath::add_to_checksums(context_.files, snapshot.path(), path.substr(snapshot.path().size() + 1));
}

}  // namespace belfry::cluster
