#include "shard/checkpoints.h"

#include "base/file_copy.h"
#include "base/log.h"
#include "base/number.h"
#include "datapath/snapshot_files.h"
#include "s3/digest.h"
#include "shard/download.h"
#include "shard/stats.h"
#include "store/shelf/manifest.h"

#include <sys/stat.h>
#include <set>

namespace belfry::shard {
namespace {

constexpr uint64_t STATE_BYTES_MAX = 64ULL << 20;  // a file takes about 200 bytes
constexpr std::string_view RETAINED_PREFIX = "retained/";
constexpr const char* ROLLBACK_REMEDY = "set shards.accept_data_loss to continue from an earlier checkpoint";

/// The epoch and the number of the write that have created an object.
using Write = std::pair<uint64_t, uint64_t>;

std::optional<Write> write_of(std::string_view key) {
    const size_t first = key.find('/');
    const auto epoch = parse_uint(key.substr(0, first));
    if (!epoch || first == key.npos) return std::nullopt;
    return Write(*epoch, parse_uint(key.substr(first + 1, key.find('/', first + 1) - first - 1)).value_or(0));
}

/// Sorts by time.
std::string retained_key(int64_t checkpoint_ms) {
    return fmt::format("{}{:014}", RETAINED_PREFIX, std::max<int64_t>(checkpoint_ms, 0));
}

bool is_manifest(const ShardState::File& file) {
    return file.name.ends_with("manifest");
}

/// Equal for two hard links of a file that has not changed.
Result<std::string> file_identity(const std::string& path) {
    // A store never reuses a published name, while the cache changes the local file.
    if (store::is_store_file(std::string_view(path).substr(path.rfind('/') + 1))) return std::string();
    struct stat found {};
    if (::stat(path.c_str(), &found) != 0) return errno_error(path, errno);
    return fmt::format("{} {} {}.{}", found.st_ino, found.st_size, found.st_mtim.tv_sec, found.st_mtim.tv_nsec);
}

bool has_whole_object(const std::map<std::string, uint64_t>& sizes, const ShardState::File& file) {
    const auto found = sizes.find(file.key);
    return found != sizes.end() && found->second == file.bytes;
}

Result<std::string> sha256_of_pages(const std::string& path) {
    const kv::Mapping mapping = TRY(kv::Mapping::open(path));
    s3::Sha256 digest;
    digest.add(TRY(kv::read_footer(mapping.bytes())).page_crcs);
    return digest.finish_hex();
}

}  // namespace

Checkpoints::Checkpoints(Parts parts) : parts_(std::move(parts)), prefix_(bucket_prefix(parts_.shard)) {}

Result<ShardState> Checkpoints::read_state() {
    Result<s3::Object> object = parts_.bucket.read(prefix_ + "state", STATE_BYTES_MAX);
    if (!object.ok()) return object.take_error();
    ShardState state =
        TRY(ShardState::decode(object->content).context("{}", parts_.bucket.options().url_of(prefix_ + "state")));
    // Taking over another owner's ETag would defeat the fence.
    if (state_.epoch == 0 || state.epoch == state_.epoch) etag_ = object->etag;
    return state;
}

Status Checkpoints::write_state(ShardState next) {
    next.writes = writes_;
    etag_ = TRY(parts_.bucket.put(prefix_ + "state", next.encode(),
                                  {.content_type = "application/json", .if_match = etag_, .if_absent = etag_.empty()}));
    state_ = std::move(next);
    return {};
}

Result<bool> Checkpoints::has_other_topic(const std::string& topic_id) {
    Result<ShardState> found = read_state();
    if (!found.ok() && may_pass(found.error().code)) return found.take_error();
    return found.ok() && found->topic_id != topic_id;  // `claim` reports the other errors
}

Status Checkpoints::check_objects() {
    constexpr int ATTEMPTS = 3;  // the owner's next checkpoint can remove objects meanwhile
    for (int attempt = 1;; ++attempt) {
        const ShardState state = TRY(read_state());
        const ObjectSizes objects = TRY(list_objects());
        const auto lost =
            std::ranges::find_if(state.files, [&](const auto& file) { return !has_whole_object(objects, file); });
        if (lost == state.files.end()) return {};
        if (attempt == ATTEMPTS)
            return make_error(Code::conflict, "{} is missing or truncated",
                              parts_.bucket.options().url_of(prefix_ + lost->key));
    }
}

Result<ShardState> Checkpoints::read_retained(const std::string& key) {
    return ShardState::decode(TRY(parts_.bucket.read(prefix_ + key, STATE_BYTES_MAX)).content);
}

bool Checkpoints::lacks(const ObjectSizes& objects, const ShardState::File& file) const {
    return !has_whole_object(objects, file) && !has_complete_copy(file);
}

Result<std::optional<ShardState>> Checkpoints::best_retained(const ObjectSizes& objects) {
    std::optional<ShardState> out;
    ptrdiff_t fewest = PTRDIFF_MAX;
    for (auto object = objects.rbegin(); object != objects.rend() && fewest > 0; ++object) {
        if (!object->first.starts_with(RETAINED_PREFIX)) continue;
        Result<ShardState> state = read_retained(object->first);
        if (!state.ok() && may_pass(state.error().code)) return state.take_error();
        const auto is_missing = [&](const ShardState::File& file) { return !has_whole_object(objects, file); };
        const auto is_fatal = [&](const ShardState::File& file) { return is_manifest(file) && lacks(objects, file); };
        if (!state.ok() || std::ranges::any_of(state->files, is_fatal)) continue;
        if (const ptrdiff_t missing = std::ranges::count_if(state->files, is_missing); missing < fewest) {
            fewest = missing;
            out = *std::move(state);
        }
    }
    return out;
}

Result<std::optional<ShardState>> Checkpoints::state_to_claim() {
    Result<ShardState> found = read_state();
    if (!found.ok() && found.error().code != Code::not_found) return found.take_error();
    std::optional<ShardState> current = found.ok() ? std::optional(*std::move(found)) : std::nullopt;
    if (current && !accepts_data_loss_) return current;
    const ObjectSizes objects = TRY(list_objects());
    const auto is_fatal = [&](const ShardState::File& file) { return is_manifest(file) && lacks(objects, file); };
    if (current && std::ranges::none_of(current->files, is_fatal)) return current;
    std::optional<ShardState> retained = TRY(best_retained(objects));
    if (retained && accepts_data_loss_) {
        log_error("shard", "the last checkpoint is incomplete; continuing from an earlier one",
                  {{"shard", shard_name(parts_.shard)},
                   {"checkpoint_ms", retained->checkpoint_ms},
                   {"offset", retained->offset}});
        for (const auto& [key, bytes] : objects) {
            retained->epoch = std::max(retained->epoch, write_of(key).value_or(Write()).first);
            // The cleanup relies on each file being in consecutive checkpoints.
            if (key.starts_with(RETAINED_PREFIX) && key > retained_key(retained->checkpoint_ms))
                TRY(parts_.bucket.remove(prefix_ + key));
        }
        if (current) retained->epoch = std::max(retained->epoch, current->epoch);
        return retained;
    }
    // An empty shard would delete these objects as unreferenced.
    if (!current && std::ranges::any_of(objects, [](const auto& object) { return object.first.ends_with(".mdb"); }))
        return make_error(Code::damaged, "{} is missing; restore it, or {}",
                          parts_.bucket.options().url_of(prefix_ + "state"),
                          retained ? ROLLBACK_REMEDY : "delete the shard's other objects to start empty");
    return current;
}

Status Checkpoints::read(const Claim& claim) {
    accepts_data_loss_ = claim.accepts_data_loss;
    state_ = TRY(read_state());
    if (state_.shard_count == claim.shard_count && state_.topic_id == claim.topic_id) return {};
    return make_error(Code::invalid, "its checkpoint belongs to another Kafka topic or shards.count");
}

Status Checkpoints::claim(const Claim& claim) {
    TRY(parts_.bucket.verify_conditional_writes(prefix_ + "probe"));
    accepts_data_loss_ = claim.accepts_data_loss;
    ShardState next =
        TRY(state_to_claim()).value_or(ShardState{.topic_id = claim.topic_id, .shard_count = claim.shard_count});
    if (next.shard_count != claim.shard_count)
        return make_error(Code::invalid, "it holds {} shards, but shards.count is {}", next.shard_count,
                          claim.shard_count);
    if (next.topic_id != claim.topic_id) {
        if (!claim.accepts_data_loss)
            return make_error(Code::invalid,
                              "its checkpoint belongs to another Kafka topic; if the topic was created again, set "
                              "shards.accept_data_loss");
        next.topic_id = claim.topic_id;
        next.offset = 0;
    }
    ++next.epoch;
    next.owner = claim.owner;
    writes_ = next.writes + 1;
    Status written = write_state(std::move(next));
    if (written.ok() || written.error().code != Code::conflict) return written;
    return make_error(Code::try_again, "another node has just written the shard's state");
}

Status Checkpoints::update_local_copy(const ShardState::File& file, const std::string& path) {
    const bool has_stub = !file.stub_sha256.empty();
    const Result<std::string> local = has_stub ? sha256_of_pages(path) : sha256_of_file(parts_.files, path);
    if (local.ok() && *local == (has_stub ? file.pages_sha256 : file.sha256)) return {};
    TRY(datapath::remove_tree(parts_.files, path));  // it may be linked to a file that is still being read
    TRY(parts_.files.make_dirs(parent_dir(path)));
    if (has_stub) return TRY(parts_.files.open(path, OpenMode::create_empty))->truncate(file.bytes);
    return download_file(parts_.bucket, parts_.files, parts_.shard, file, path);
}

Status Checkpoints::relink(const std::string& name, const std::string& path) {
    const std::string copy = fmt::format("{}/{}", parts_.directory, name);
    TRY(datapath::remove_tree(parts_.files, copy));
    return parts_.files.link(path, copy);
}

// Nothing is synced, because every restore verifies the local copy.
Status Checkpoints::restore(const std::string& target) {
    TRY(parts_.files.make_dirs(target));
    TRY(parts_.files.make_dirs(parts_.directory));
    std::set<std::string_view> names;
    for (const ShardState::File& file : state_.files)
        names.insert(file.name);
    for (const std::string& name : TRY(datapath::files_below(parts_.files, parts_.directory)))
        if (!names.contains(name)) TRY(parts_.files.remove(fmt::format("{}/{}", parts_.directory, name)));
    ObjectSizes objects;
    if (accepts_data_loss_) objects = TRY(list_objects());
    for (const ShardState::File& file : state_.files) {
        // The store records the loss of a file that its manifest names.
        if (accepts_data_loss_ && file.name.ends_with(".mdb") && lacks(objects, file)) continue;
        const std::string path = fmt::format("{}/{}", parts_.directory, file.name);
        if (Status updated = update_local_copy(file, path); !updated.ok()) {
            const bool is_lost = updated.error().code == Code::damaged || updated.error().code == Code::not_found;
            if (!is_lost) return updated;
            if (is_manifest(file))
                return make_error(updated.error().code, "{}; restore it, or delete it and {}", updated.error().message,
                                  ROLLBACK_REMEDY);
            if (!accepts_data_loss_)
                return make_error(updated.error().code, "{}; restore it, or set shards.accept_data_loss",
                                  updated.error().message);
            log_error("shard", "skipped a lost file of the checkpoint", {{"error", updated.error().message}});
            continue;
        }
        const std::string restored = fmt::format("{}/{}", target, file.name);
        TRY(parts_.files.make_dirs(parent_dir(restored)));
        TRY(link_or_copy(parts_.files, path, restored));
        uploaded_[file.name] = {TRY(file_identity(restored)), file};
    }
    return {};
}

Status Checkpoints::put(const std::string& key, const std::string& path) {
    const auto content = TRY(parts_.files.open(path, OpenMode::read));
    TRY(parts_.bucket.put_file(prefix_ + key, *content));
    shard_uploaded_bytes_total.add(TRY(content->size()));
    return {};
}

Result<ShardState::File> Checkpoints::upload(const std::string& snapshot,
                                             const std::string& name,
                                             const CachedFiles& cached) {
    const std::string path = fmt::format("{}/{}", snapshot, name);
    const std::string identity = TRY(file_identity(path));
    const auto known = uploaded_.find(name);
    if (known != uploaded_.end() && known->second.identity == identity) return known->second.file;
    ShardState::File file{name, fmt::format("{}/{}/{}", state_.epoch, writes_, name)};
    file.bytes = TRY(TRY(parts_.files.open(path, OpenMode::read))->size());
    file.sha256 = TRY(sha256_of_file(parts_.files, path));
    if (known != uploaded_.end() && known->second.file.sha256 == file.sha256) {
        known->second.identity = identity;
        return known->second.file;
    }
    TRY(put(file.key, path));
    if (const auto found = cached.find(name); found != cached.end()) {
        const std::string stub = path + ".stub";
        TRY(found->second->write_stub(stub));
        file.stub_sha256 = TRY(sha256_of_file(parts_.files, stub));
        TRY(put(file.stub_key(), stub));
        file.pages_sha256 = TRY(sha256_of_pages(path));
        TRY(parts_.files.remove(stub));
    }
    uploaded_[name] = {identity, file};
    return file;
}

Status Checkpoints::publish(const std::string& snapshot, int64_t offset, int64_t now_ms, const CachedFiles& cached) {
    ++writes_;
    ShardState next = state_;
    next.offset = offset;
    next.checkpoint_ms = now_ms;
    next.files.clear();
    const std::vector<std::string> names = TRY(datapath::files_below(parts_.files, snapshot));
    for (const std::string& name : names)
        next.files.push_back(TRY(upload(snapshot, name, cached)));
    if (next.files != state_.files) is_retained_ = false;
    Status written = write_state(next);
    if (!written.ok() && (written.error().code == Code::conflict || written.error().code == Code::not_found)) {
        // An earlier write of this owner may have succeeded although it seemed to fail.
        Result<ShardState> current = read_state();
        if (!current.ok() && current.error().code != Code::not_found) return current.take_error();
        if (!current.ok())
            etag_.clear();  // somebody has deleted it
        else if (current->epoch != state_.epoch)
            return make_error(Code::conflict, "{} has claimed the shard", current->owner);
        written = write_state(std::move(next));
    }
    TRY(std::move(written));
    shard_checkpoints_total.add();
    const std::set<std::string> kept(names.begin(), names.end());
    std::erase_if(uploaded_, [&](const auto& entry) { return !kept.contains(entry.first); });
    TRY(datapath::remove_tree(parts_.files, parts_.directory));
    return parts_.files.rename(snapshot, parts_.directory);
}

Result<std::optional<ShardState>> Checkpoints::oldest_needed(const ObjectSizes& objects) {
    const auto first = objects.lower_bound(std::string(RETAINED_PREFIX));
    auto end = objects.upper_bound(retained_key(state_.checkpoint_ms - parts_.retention_ms));
    if (parts_.retention_ms > 0) {
        if (first == end) return std::optional<ShardState>();
        --end;
        if (!oldest_ || oldest_->first != end->first) {
            Result<ShardState> read = read_retained(end->first);
            if (!read.ok() && may_pass(read.error().code)) return read.take_error();
            if (!read.ok()) return std::optional<ShardState>();  // until the next one takes its place
            oldest_.emplace(end->first, *std::move(read));
        }
    }
    for (auto expired = first; expired != end; ++expired)
        TRY(parts_.bucket.remove(prefix_ + expired->first));
    return std::optional(parts_.retention_ms > 0 ? oldest_->second : state_);
}

// A file is in consecutive checkpoints, so the retained ones need only the oldest one's objects and those that were written after it.
// Safe even if this owner has been replaced meanwhile: its successors start from the state that it has just published, and
// write only below later epochs.
Status Checkpoints::remove_unreferenced() {
    if (!is_retained_ && parts_.retention_ms > 0)
        TRY(parts_.bucket.put(prefix_ + retained_key(state_.checkpoint_ms), state_.encode(),
                              {.content_type = "application/json"}));
    is_retained_ = true;
    ObjectSizes objects = TRY(list_objects());
    Status out;
    for (const ShardState::File& file : state_.files) {
        if (!has_whole_object(objects, file) && !TRY(upload_again(file)))
            out = make_error(Code::damaged, "{} {}; restore it, or set shards.accept_data_loss",
                             parts_.bucket.options().url_of(prefix_ + file.key),
                             objects.contains(file.key) ? "has the wrong size" : "is missing");
        objects.erase(file.stub_key());
        objects.erase(file.key);
    }
    const std::optional<ShardState> oldest = TRY(oldest_needed(objects));
    if (!oldest) return out;
    for (const ShardState::File& file : oldest->files) {
        objects.erase(file.stub_key());
        objects.erase(file.key);
    }
    const Write last = std::min(Write(oldest->epoch, oldest->writes), Write(state_.epoch, state_.writes));
    for (const auto& [key, bytes] : objects)
        if (const std::optional<Write> write = write_of(key); write && *write <= last)
            TRY(parts_.bucket.remove(prefix_ + key));
    return out;
}

Result<bool> Checkpoints::upload_again(const ShardState::File& file) {
    if (!has_complete_copy(file)) return false;
    TRY(put(file.key, fmt::format("{}/{}", parts_.directory, file.name)));
    return true;
}

Result<Checkpoints::ObjectSizes> Checkpoints::list_objects() {
    ObjectSizes out;
    TRY(parts_.bucket.list(
        prefix_, [&](const s3::ListedObject& object) { out[object.key.substr(prefix_.size())] = object.bytes; }));
    return out;
}

bool Checkpoints::has_complete_copy(const ShardState::File& file) const {
    const Result<std::string> sha256 = sha256_of_file(parts_.files, fmt::format("{}/{}", parts_.directory, file.name));
    return sha256.ok() && *sha256 == file.sha256;
}

}  // namespace belfry::shard
