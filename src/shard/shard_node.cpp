#include "shard/shard_node.h"

#include "base/log.h"
#include "base/number.h"
#include "base/scope_exit.h"
#include "cluster/config_files.h"
#include "datapath/snapshot_files.h"
#include "http/server.h"
#include "http/url.h"
#include "shard/bucket_markers.h"
#include "shard/stats.h"
#include "shard/status.h"

#include <numeric>

namespace belfry::shard {
namespace {

constexpr int64_t CATCH_UP_WAIT_MS = 2'000;  // of a query, for a shard to apply what was acknowledged
// Below the default of alarms.delay, and long enough for a shard to write the metrics of the records that it has replayed.
constexpr int64_t DERIVED_LAG_MS_MAX = 20'000;

LogLimiter local_deletion_log;

constexpr s3::SettingNames SHARD_BUCKET_KEYS{.endpoint = "shards.endpoint",
                                             .region = "shards.region",
                                             .addressing = "shards.addressing",
                                             .credentials_file = "shards.credentials_file",
                                             .ca_file = "shards.ca_file"};

Status check_shard_config(const config::Config& config) {
    if (config.shards.brokers.empty() || config.shards.bucket.empty())
        return make_error(Code::invalid, "sharded mode needs both shards.brokers and shards.bucket");
    if (!config.forward.to.empty()) (void)TRY(http::parse_url(config.forward.to).context("forward.to"));
    for (const kafka::TopicOutlet& outlet : config.kafka.send)
        if (outlet.from == "belfry.metrics" || outlet.from == "belfry.spans" || outlet.from == "belfry.logs")
            return make_error(Code::invalid, "kafka.send from {} is not supported with [shards]", outlet.from);
    return {};
}

/// Twice what the HTTP workers and the rules of equal nodes can cause, so that queries wait in the scheduler instead of failing.
size_t served_reads_limit(const config::Config& config) {
    constexpr uint64_t BACKGROUND_QUERIES = 16;
    const uint64_t workers = http::configured_workers(config.http);
    return std::clamp<uint64_t>(2 * (workers + BACKGROUND_QUERIES) * (config.shards.count + 1), 1'024, 16'384);
}

store::MetricStoreConfig metric_store_of_shard(store::MetricStoreConfig parsed, const store::MetricStoreConfig& share) {
    parsed.head_bytes_max = share.head_bytes_max;
    parsed.retention_bytes = share.retention_bytes;
    parsed.keeps_unused_metadata = true;
    return parsed;
}

/// Of an earlier process, only the copies of checkpoints are of use.
Status remove_scratch_files(FileSystem& files, const std::string& directory) {
    TRY(files.make_dirs(directory));
    for (const std::string& shard : TRY(files.list(directory))) {
        if (!parse_uint(shard) && shard != shard_name(ADOPTED_SHARD)) continue;
        for (const std::string& name : TRY(files.list(fmt::format("{}/{}", directory, shard))))
            if (name != ShardOwner::LOCAL_CHECKPOINT)
                TRY(datapath::remove_tree(files, fmt::format("{}/{}/{}", directory, shard, name)));
    }
    return {};
}

}  // namespace

Result<std::unique_ptr<ShardNode>> ShardNode::open(Parts parts) {
    const ShardConfig& config = parts.config.shards;
    TRY(check_shard_config(parts.config));
    std::optional<forward::Destinations> destinations;
    if (!parts.config.forward.file.empty())
        destinations = TRY(forward::load_destinations(parts.files, parts.config.forward.file));
    const s3::Settings settings{.url = config.bucket,
                                .endpoint = config.endpoint,
                                .region = config.region,
                                .addressing = config.addressing,
                                .credentials_file = config.credentials_file,
                                .tls = {.ca_file = config.ca_file},
                                .http_config_file = config.http_config_file,
                                .kms_key_id = config.kms_key_id};
    s3::Options bucket = TRY(s3::resolve_options(settings, SHARD_BUCKET_KEYS).context("shards.bucket"));
    TRY(remove_scratch_files(parts.files, parts.directory));
    auto topic = TRY(ShardTopic::open(config, parts.clock).context("shards.properties"));
    std::unique_ptr<ShardNode> out(new ShardNode(std::move(parts), std::move(bucket), std::move(topic)));
    (void)TRY(out->fetchers_.lease(0).context("shards.properties"));
    out->own_destinations_ = std::move(destinations);
    return out;
}

// A shard that opened without them would discard its backlog.
Result<forward::Destinations> ShardNode::destinations() {
    if (own_destinations_) return *own_destinations_;
    const Result<cluster::ConfigFiles> replicated = cluster::replicated_config_files(parts_.catalog, "forward.file");
    if (!replicated.ok() || replicated->is_directory || replicated->node == self_) return forward::Destinations();
    Result<forward::Destinations> read =
        forward::decode_destinations(replicated->files.front().second, replicated->path);
    const std::lock_guard lock(mutex_);
    if (read.ok()) replicated_destinations_ = *read;
    return replicated_destinations_ ? *replicated_destinations_ : read;
}

ShardNode::ShardNode(Parts parts, s3::Options bucket, std::unique_ptr<ShardTopic> topic)
    : parts_(std::move(parts)),
      self_(parts_.links != nullptr ? parts_.links->self() : 1),
      shard_config_(config_of_one_shard(parts_.config)),
      shard_metric_store_(metric_store_of_shard(parts_.metric_store, shard_config_.metric_store)),
      bucket_(std::move(bucket)),
      topic_(std::move(topic)),
      directory_(parts_.clock, shard_config_.shards.count),
      thresholds_(parts_.catalog, parts_.config.threshold.limits),
      leader_term_({parts_.clock, parts_.leadership, parts_.local.wal(), *topic_, hash64(parts_.installation)}),
      writer_({shard_config_.shards, parts_.clock, *topic_, directory_, thresholds_, parts_.local.metrics(),
               leader_term_,
               [this](const ingest::WireBatch& batch, ingest::ValidRows& valid) { admission_.apply(batch, valid); }}),
      owner_parts_{.store = {parts_.files, parts_.clock, shard_config_, shard_metric_store_,
                             std::bind_front(&ShardWriter::select_derived, &writer_), [this] { return destinations(); },
                             [this](const std::string& consumer) {
                                 return forward::Pacer(
                                     parts_.clock, shard_config_.shards.forward_lead_ms_max,
                                     [this, consumer] { return directory_.slowest_progress(consumer); });
                             },
                             parts_.event_collector},
                   .reader_store = {.files = parts_.files,
                                    .clock = parts_.clock,
                                    .config = reader_config_,
                                    .metric_store = shard_metric_store_,
                                    .is_reader = true},
                   .adopted_store = {parts_.files, parts_.clock, adopted_config_, parts_.metric_store, nullptr},
                   .local = parts_.local,
                   .catalog = parts_.catalog,
                   .topic = *topic_,
                   .fetchers = fetchers_,
                   .bucket = bucket_,
                   .node_name = parts_.name,
                   .directory = parts_.directory,
                   .on_checkpoint =
                       [this](uint32_t shard, const CommittedOffset& offset) {
                           tick_report();
                           const std::lock_guard lock(mutex_);
                           if (group_ && shard != ADOPTED_SHARD) group_->commit(shard, offset);
                       },
                   .on_change = [this] { tick_report(); },
                   .owned_count =
                       [this] {
                           const std::lock_guard lock(mutex_);
                           return owners_.size();
                       }},
      exchange_({.clock = parts_.clock,
                 .self = self_,
                 .send =
                     [this](cluster::NodeId to, std::string message) {
                         parts_.links->send(to, cluster::Channel::shard_reads, std::move(message));
                     },
                 .serve = std::bind_front(&ReadServer::serve, &read_server_),
                 .served_reads_max = served_reads_limit(parts_.config)}),
      tasks_(parts_.clock,
             directory_,
             self_,
             [this](cluster::NodeId to, std::string message) {
                 parts_.links->send(to, cluster::Channel::leader_tasks, std::move(message));
             }),
      reader_{parts_.clock,
              directory_,
              exchange_,
              ingestion_gap_,
              self_,
              shard_config_.shards.count,
              shard_config_.shards.pushdown,
              [this](int64_t since_ms) -> Result<std::vector<int64_t>> { return topic_->end_offsets(since_ms); },
              [this] {
                  const std::optional<Adoption> adoption = Adoption::find(parts_.catalog);
                  return adoption && adoption->stage != Adoption::Stage::uploading ? ADOPTED_SHARD : LOCAL_STORES;
              },
              [this] { return parts_.links != nullptr ? parts_.leader() : self_; }} {
    redirect_data_path();
    if (ingestion_gap_.is_open()) topic_->request_probe();
    if (parts_.links == nullptr) return;
    parts_.links->on_message(cluster::Channel::shard_reads, [this](cluster::NodeId from, const std::string& message) {
        exchange_.receive(from, message);
    });
    parts_.links->on_message(cluster::Channel::leader_tasks, [this](cluster::NodeId from, const std::string& message) {
        tasks_.receive(from, message);
    });
    parts_.links->on_message(cluster::Channel::shard_reports, [this](cluster::NodeId from, const std::string& message) {
        Result<NodeReport> report = NodeReport::decode(message);
        if (!report.ok()) return;
        if (!report->shards.empty() && parts_.clock.monotonic_ms() >= trusts_peers_from_ms_) topic_->set_verified();
        directory_.update(from, *std::move(report));
    });
}

ShardNode::~ShardNode() {
    stop();
}

void ShardNode::redirect_data_path() {
    datapath::DataPath& local = parts_.local;
    local.metrics().redirect(
        {.write = [this](const ingest::WireBatch& batch,
                         std::string_view receiver) { return writer_.write(batch, receiver); },
         .erase = [this](const model::MetricDeletion& deletion) { return writer_.erase(deletion); },
         .write_as_leader = std::bind_front(&ShardWriter::write_as_leader, &writer_)});
    const auto route = [this](queue::Append record, const ingest::RecordWriter::Appender& append_locally) {
        return writer_.write(std::move(record), append_locally);
    };
    local.traces().redirect(route, traces_);
    local.logs().redirect(route, logs_);
    local.logs().tails().set_subscribe(std::bind_front(&TailFeed::subscribe, &tail_feed_));
    local.blobs().redirect(route, traces_.blobs());
    for (const datapath::StoreComponent* store : local.stores())
        store->base_store().use_clock_for_retention();
}

// Lost shards stay open until the next assignment, so that queries work while Kafka is down. The bucket fences them.
// Without a usable topic, no shard is released, because the next owner could not replay its records.
void ShardNode::on_assignment(ShardGroup::Change change, const std::vector<uint32_t>& shards) {
    const std::lock_guard assigning(assignment_mutex_);
    is_release_deferred_ = false;
    if (change == ShardGroup::Change::revoked && topic_->refresh()) return release(shards, true);
    const bool is_assigned = change == ShardGroup::Change::assigned;
    std::unique_lock lock(mutex_);
    for (const uint32_t shard : shards) {
        if (is_assigned ? !is_leaving_ && shard < shard_config_.shards.count : owners_.contains(shard))
            owner_of(shard).set_assigned(is_assigned);
    }
    if (!is_assigned) return;
    lock.unlock();
    const std::vector<uint32_t> moved = unassigned_shards();
    is_release_deferred_ = !moved.empty() && !topic_->refresh();
    if (is_release_deferred_) return;
    release(moved, false);
    remove_unassigned_files();
}

ShardOwner& ShardNode::owner_of(uint32_t shard) {
    std::unique_ptr<ShardOwner>& owner = owners_[shard];
    if (!owner) owner = std::make_unique<ShardOwner>(owner_parts_, shard);
    return *owner;
}

bool ShardNode::owns_shards() const {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(owners_, [](const auto& entry) { return entry.second->is_owner(); });
}

std::vector<uint32_t> ShardNode::with_adopted(std::vector<uint32_t> shards) {
    shards.push_back(ADOPTED_SHARD);
    return shards;
}

std::vector<uint32_t> ShardNode::all_shards() const {
    std::vector<uint32_t> out(shard_config_.shards.count);
    std::iota(out.begin(), out.end(), 0U);
    return out;
}

std::vector<uint32_t> ShardNode::unassigned_shards() const {
    std::vector<uint32_t> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [shard, owner] : owners_)
        if (owner->is_owner() && !owner->is_assigned() && shard != ADOPTED_SHARD) out.push_back(shard);
    return out;
}

// The shards keep serving as readers, until `tick_readers` finds that other nodes do.
void ShardNode::release(const std::vector<uint32_t>& shards, bool writes_checkpoints) {
    const std::lock_guard releasing(release_mutex_);
    std::vector<ShardOwner*> leaving;
    std::unique_lock lock(mutex_);
    for (const uint32_t shard : shards)
        if (const auto found = owners_.find(shard); found != owners_.end()) leaving.push_back(found->second.get());
    lock.unlock();
    const int64_t deadline_ms = parts_.clock.monotonic_ms() + (writes_checkpoints ? HANDOVER_MS : 0);
    for (ShardOwner* owner : leaving)
        if (writes_checkpoints) owner->begin_handover();
    for (ShardOwner* owner : leaving)
        owner->wait_for_handover(deadline_ms);
    tick_report();
}

void ShardNode::remove_unassigned_files() {
    for (const uint32_t shard : with_adopted(all_shards())) {
        std::unique_lock lock(mutex_);
        if (is_leaving_ || owners_.empty() || owners_.contains(shard) || owners_.contains(partition_of(shard)))
            continue;
        lock.unlock();
        remove_checkpoint_copy(shard);
    }
}

void ShardNode::remove_checkpoint_copy(uint32_t shard) const {
    const std::string path = fmt::format("{}/{}/{}", parts_.directory, shard_name(shard), ShardOwner::LOCAL_CHECKPOINT);
    if (const Status removed = datapath::remove_tree(parts_.files, path); !removed.ok())
        log_warn("shard", "cannot remove the files of a shard that has moved", {{"error", removed.error().message}});
}

void ShardNode::tick_report() {
    const std::lock_guard reporting(report_mutex_);
    NodeReport report{.name = parts_.name, .is_blocked = writer_.is_blocked() || lacks_broker_, .kafka = kafka_reach_};
    if (report.kafka != KafkaReach::cut_off && topic_->are_writes_timing_out()) report.kafka = KafkaReach::timing_out;
    if (!reader_.peers_with(KafkaReach::timing_out).empty()) topic_->request_probe();
    {
        const std::lock_guard lock(mutex_);
        for (const auto& [shard, owner] : owners_) {
            owner->want_checkpoint(directory_.wanted_checkpoint_offset(shard));
            if (owner->is_owner()) report.shards.push_back(owner->report());
            if (std::optional<ShardReport> reader = owner->reader_report())
                report.readers.push_back(*std::move(reader));
        }
        report.unfit_reason = is_rejected_ ? join_error_ : unfit_reason_;
        report.checkpoint_offsets = checkpoint_offsets_;
        report.duty = is_leaving_                         ? NodeDuty::leaving
                      : group_ && !group_->is_suspended() ? NodeDuty::ready
                                                          : NodeDuty::unready;
    }
    report.fitness = fitness_;
    shard_readers.set(static_cast<double>(std::ranges::count(report.readers, true, &ShardReport::is_open)));
    uint64_t cached_bytes = 0;
    for (const auto* copies : {&report.shards, &report.readers})
        for (const ShardReport& shard : *copies)
            cached_bytes += shard.cached_bytes;
    shard_cache_bytes.set(static_cast<double>(cached_bytes));
    const int64_t failing =
        std::ranges::count_if(report.shards, [](const ShardReport& shard) { return !shard.error.empty(); });
    shards_failing.set(static_cast<double>(
        std::max<int64_t>(failing, topic_->write_problem().empty() && report.unfit_reason.empty() ? 0 : 1)));
    shards_owned.set(static_cast<double>(std::ranges::count(report.shards, true, &ShardReport::is_open)));
    if (parts_.links != nullptr) {
        const std::string message = report.encode();
        for (const cluster::LinkState& peer : parts_.links->states()) {
            directory_.set_connected(peer.node, peer.open);
            if (peer.open) {
                parts_.links->send(peer.node, cluster::Channel::shard_reports, message);
                continue;
            }
            exchange_.cancel_reads_of(peer.node);
            tasks_.cancel_tasks_of(peer.node);
        }
    }
    // All nodes follow the leader, so its successor knows of the gap, and one broken follower cannot suspend all alarms.
    const cluster::NodeId leader = reader_.leader();
    ingestion_gap_.update(directory_.has_report_of(leader) ? directory_.is_blocked(leader) : report.is_blocked);
    directory_.update(self_, std::move(report));
    std::vector<uint32_t> shards = all_shards();
    const bool is_behind = std::ranges::any_of(shards, [this](uint32_t shard) {
        const auto owner = directory_.find(shard);
        return !owner || !owner->report.is_open || owner->report.lag_ms > DERIVED_LAG_MS_MAX;
    });
    if (is_behind)
        complete_from_ms_ = INT64_MAX;
    else if (complete_from_ms_ == INT64_MAX)
        complete_from_ms_ = parts_.clock.monotonic_ms() + DERIVED_LAG_MS_MAX;
    if (reader_.earlier_data() == ADOPTED_SHARD) shards.push_back(ADOPTED_SHARD);
    shards_unavailable.set(static_cast<double>(std::ranges::count_if(shards, [this](uint32_t shard) {
        const auto server = directory_.route(shard);
        return !server || !server->report.is_open;
    })));
}

bool ShardNode::is_incomplete(std::string_view metric) const {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    return is_derived_metric(metric) && now_ms < complete_from_ms_;
}

std::vector<std::shared_ptr<ShardConsumer>> ShardNode::consumers() const {
    std::vector<std::shared_ptr<ShardConsumer>> out;
    const std::lock_guard lock(mutex_);
    for (const auto& [shard, owner] : owners_)
        if (auto consumer = owner->consumer()) out.push_back(std::move(consumer));
    return out;
}

void ShardNode::tick_maintenance() {
    for (const auto& consumer : consumers())
        for (datapath::StoreComponent* store : consumer->store().path().stores())
            store->maintain();
    const std::optional<Adoption> adoption = Adoption::find(parts_.catalog);
    if (!adoption || adoption->stage != Adoption::Stage::local_deleted) return;
    uint64_t more = 0;
    if (const Status deleted = delete_local_copies(parts_.local, parts_.clock.settled_ms());
        !deleted.ok() && local_deletion_log.allow(&more))
        log_warn("shard", "cannot delete the local copies of adopted data",
                 {{"error", deleted.error().message}, {"more", more}});
}

void ShardNode::tick_adoption() {
    const bool has_adoption = Adoption::find(parts_.catalog).has_value();
    std::unique_lock lock(mutex_);
    if (is_leaving_) return;
    const auto owns = [this](uint32_t shard) { return owners_.contains(shard) && owners_.at(shard)->is_owner(); };
    if (has_adoption && owns(ADOPTED_PARTITION)) {
        owner_of(ADOPTED_SHARD).set_assigned(owners_.at(ADOPTED_PARTITION)->is_assigned());
    } else if (owns(ADOPTED_SHARD)) {
        lock.unlock();
        release({ADOPTED_SHARD}, false);
    }
}

Status ShardNode::adopt(bool deletes_local_copies) {
    const std::lock_guard lock(adopt_mutex_);
    std::optional<Adoption> adoption = Adoption::find(parts_.catalog);
    s3::Client bucket = connect_to_bucket();
    if (!adoption || !directory_.find(ADOPTED_SHARD)) {
        const std::optional<int64_t> final_id = TRY(read_final_adoption(bucket).context("shards.bucket"));
        if (final_id && !Adoption::is_known(parts_.catalog, *final_id)) {
            adoption = {.stage = Adoption::Stage::complete, .id = *final_id, .is_recovered = true};
            TRY(adoption->save(parts_.changes));
        }
    }
    if (!adoption) {
        (void)TRY(topic_->facts());
        const std::vector<int64_t> ends = TRY(topic_->end_offsets(parts_.clock.monotonic_ms()));
        TRY(bucket.remove(FINAL_ADOPTION_KEY).context("shards.bucket"));  // of a canceled adoption
        return Adoption{.offset = ends[ADOPTED_PARTITION], .id = parts_.clock.now_ms()}.save(parts_.changes);
    }
    const auto wanted = deletes_local_copies ? Adoption::Stage::local_deleted : Adoption::Stage::complete;
    if (adoption->stage >= wanted) return {};
    if (adoption->is_recovered)
        return make_error(Code::conflict,
                          "the adopted shard was not made from the local data, so that stays until its retention ends");
    const std::optional<ShardDirectory::Entry> owner = directory_.find(ADOPTED_SHARD);
    if (owner && owner->report.is_open && owner->report.error.empty() && owner->report.stored_bytes > 0) {
        if (deletes_local_copies)
            TRY(Checkpoints({bucket, parts_.files, ADOPTED_SHARD, ""})
                    .check_objects()
                    .context("the local copies were kept"));
        TRY(write_final_adoption(bucket, adoption->id).context("shards.bucket"));
        adoption->stage = wanted;
        return adoption->save(parts_.changes);
    }
    if (adoption->stage == Adoption::Stage::uploading) return {};
    return make_error(Code::try_again,
                      "the adopted shard is not healthy, so the local copies were kept; see `belfry shards status`");
}

// The group's offsets tell the next owner where its replay ends.
void ShardNode::tick_progress() {
    for (const auto& consumer : consumers()) {
        const int64_t before = consumer->derived_offset();
        consumer->pass_on_derived(std::bind_front(&ShardWriter::send_derived, &writer_));
        const CommittedOffset next{consumer->derived_offset(), consumer->store().encode_forward_progress()};
        const std::lock_guard lock(mutex_);
        const auto owner = owners_.find(consumer->partition());
        if (group_ && owner != owners_.end() && owner->second->consumer() == consumer &&
            (next.offset != before || !next.metadata.empty()))
            group_->commit(consumer->partition(), next);
    }
}

Result<std::shared_ptr<datapath::DataPath>> ShardNode::find_data_path(uint32_t shard, int64_t offset) const {
    using DataPathPtr = std::shared_ptr<datapath::DataPath>;
    if (shard == LOCAL_STORES) return DataPathPtr(DataPathPtr(), &parts_.local);
    if (!topic_->facts().ok()) return make_error(Code::try_again, "its Kafka topic has changed");
    std::unique_lock lock(mutex_);
    const auto owner = owners_.find(shard);
    const std::shared_ptr<ShardConsumer> consumer = owner == owners_.end() ? nullptr : owner->second->serving();
    lock.unlock();
    if (!consumer) return make_error(Code::unavailable, "it is moving away from {}", parts_.name);
    TRY(consumer->wait_for(offset, CATCH_UP_WAIT_MS));
    if (offset > 0 && shard != ADOPTED_SHARD) TRY(consumer->wait_for_derived(CATCH_UP_WAIT_MS));
    return DataPathPtr(consumer, &consumer->store().path());
}

Status ShardNode::checkpoint_all() {
    constexpr int64_t WAIT_MS = 10'000;
    constexpr int64_t POLL_MS = 100;
    const int64_t began_ms = parts_.clock.monotonic_ms();
    (void)TRY(topic_->facts());
    const std::vector<int64_t> ends = TRY(topic_->end_offsets(began_ms));
    const auto ask_for = [this](const std::vector<int64_t>& offsets) {
        const std::lock_guard lock(mutex_);
        checkpoint_offsets_ = offsets;
    };
    const ScopeExit withdraw([&] { ask_for({}); });
    for (const uint32_t shard : all_shards()) {
        const auto is_saved = [&] {
            const std::optional<ShardDirectory::Entry> owner = directory_.find(shard);
            return owner && owner->report.checkpoint_offset >= ends[shard];
        };
        while (!is_saved()) {
            ask_for(ends);
            if (parts_.clock.monotonic_ms() - began_ms > WAIT_MS || owner_parts_.stopped->wait(POLL_MS))
                return make_error(Code::timeout, "shard {} has no current checkpoint; see `belfry shards status`",
                                  shard);
        }
    }
    return {};
}

Result<std::string> ShardNode::read_object(const std::string& key, const s3::ByteRange& range) const {
    s3::Options options = bucket_;
    options.attempts_max = std::min<uint64_t>(options.attempts_max, 6);
    s3::Client bucket(options, parts_.clock, s3::connect_to(options, parts_.clock, owner_parts_.stopped->fd()));
    std::string out;
    TRY(bucket.get(key, range, [&](std::string_view part) -> Status {
        if (out.size() + part.size() > OBJECT_READ_BYTES_MAX)
            return make_error(Code::too_large, "request at most {} bytes", OBJECT_READ_BYTES_MAX);
        out += part;
        return {};
    }));
    return out;
}

ShardNode::ShardFacts ShardNode::facts_of(uint32_t shard) const {
    ShardFacts out{directory_.find(shard)};
    if (const std::vector<ShardDirectory::Entry> readers = directory_.readers_of(shard); !readers.empty())
        out.reader = readers.front();
    return out;
}

ShardNode::Facts ShardNode::facts(bool with_lag) const {
    Facts out;
    const Result<ShardTopic::Facts> topic = topic_->facts();
    for (const std::string& problem : {topic_->problem(), topic_->write_problem()})
        if (!problem.empty()) out.problems.push_back({true, problem});
    out.are_writes_failing = !out.problems.empty() || writer_.is_blocked();
    {
        const std::lock_guard lock(mutex_);
        if (const std::string problem = group_ ? group_->problem() : join_error_; !problem.empty() && !is_rejected_)
            out.problems.push_back({false, (group_ ? "consumer group: " : "this node takes no shards: ") + problem});
        if (unfit_reason_.empty() && group_ && group_->is_suspended() && !is_leaving_ &&
            kafka_reach_ != KafkaReach::cut_off)
            out.problems.push_back({false, "this node takes no shards: it cannot reach the leader"});
    }
    for (const auto& [node, report] : directory_.unfit_nodes()) {
        const std::string what = fmt::format("{} (node {}) takes no shards", report.name, node);
        out.problems.push_back(
            {.is_error = true, .sentence = fmt::format("{}: {}", what, report.unfit_reason), .subject = report.name});
        out.node_faults.push_back(fmt::format("{}{}: {}.", what, report.is_blocked ? " and rejects writes" : "",
                                              public_cause(report.unfit_reason)));
    }
    for (const auto& [node, name] : directory_.nodes_with(KafkaReach::cut_off)) {
        const std::string what = fmt::format("{} (node {}) cannot reach all Kafka brokers", name, node);
        out.problems.push_back({.is_error = true, .sentence = what, .subject = name});
        out.node_faults.push_back(what + ".");
    }
    if (const Status fresh = writer_.check_checkpoint_age(0.25); topic.ok() && !fresh.ok())
        out.problems.push_back({true, fresh.error().message});
    const auto ends =
        with_lag && topic.ok() ? topic_->end_offsets(parts_.clock.monotonic_ms()) : std::vector<int64_t>();
    for (uint32_t shard = 0; shard < shard_config_.shards.count; ++shard) {
        ShardFacts& added = out.shards.emplace_back(facts_of(shard));
        if (ends.ok() && !ends->empty()) added.end_offset = (*ends)[shard];
    }
    out.has_ingestion_gap = is_data_missing();
    out.adoption = Adoption::find(parts_.catalog);
    out.adopted = facts_of(ADOPTED_SHARD);
    out.adopted.end_offset = out.shards[ADOPTED_PARTITION].end_offset;
    out.has_single_replica = topic.ok() && topic->in_sync_min == 1;
    return out;
}

}  // namespace belfry::shard
