#include "cluster/copy/store_copy.h"

#include "base/bytes.h"
#include "base/hash.h"

#include <set>

namespace belfry::cluster {
namespace {

/// A file below the directory: at most one folder deep, as snapshots are.
bool is_file_name(std::string_view name) {
    return !name.empty() && name.front() != '/' && name.find("..") == std::string_view::npos &&
           name.find('\0') == std::string_view::npos && std::count(name.begin(), name.end(), '/') <= 1;
}

std::string hash_of_range(std::string_view bytes) {
    const Hash128 hash = hash128(bytes);
    std::string out;
    put_le(out, hash.low);
    put_le(out, hash.high);
    return out;
}

}  // namespace

std::string encode_offer(const CopyOffer& offer) {
    std::string out;
    for (const std::string* text : {&offer.name, &offer.log_start, &offer.token_key})
        put_sized(out, *text);
    return out;
}

Result<CopyOffer> decode_offer(std::string_view bytes) {
    ByteReader reader(bytes);
    CopyOffer out;
    for (std::string* text : {&out.name, &out.log_start, &out.token_key}) {
        std::string_view part;
        if (!reader.sized(&part)) return make_error(Code::corrupt, "cannot decode the offer of a store copy");
        *text = part;
    }
    return out;
}

std::string encode_range(const CopyRange& range) {
    std::string out;
    put_sized(out, range.copy);
    put_sized(out, range.file);
    put_varint(out, range.offset);
    put_varint(out, range.bytes);
    if (range.wants_hash) put_varint(out, 1);
    return out;
}

Result<CopyRange> decode_range(std::string_view bytes) {
    ByteReader reader(bytes);
    std::string_view copy;
    std::string_view file;
    CopyRange out;
    uint64_t wants_hash = 0;
    if (!reader.sized(&copy) || !reader.sized(&file) || !reader.varint(&out.offset) || !reader.varint(&out.bytes) ||
        (!reader.done() && !reader.varint(&wants_hash)) || wants_hash > 1 || !reader.done())
        return make_error(Code::corrupt, "cannot decode a range request for a store copy");
    out.copy = copy;
    out.file = file;
    out.wants_hash = wants_hash == 1;
    return out;
}

// ---------------------------------------------------------------- give a copy

CopySource::~CopySource() {
    for (const auto& [node, copy] : copies_)
        parts_.remove(copy.name);
}

Result<std::string> CopySource::begin(NodeId to, const decltype(Parts::make)& make) {
    end(to);
    Copy copy;
    CopyOffer offer = TRY(make(copy.hold));
    copy.name = offer.name;
    copy.read_ms = parts_.clock.monotonic_ms();
    {
        const std::lock_guard lock(mutex_);
        std::swap(copies_[to], copy);
    }
    // A node that restarts asks again while its first snapshot is still being made.
    if (!copy.name.empty()) parts_.remove(copy.name);
    return encode_offer(offer);
}

std::vector<NodeId> CopySource::readers() {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    const std::lock_guard lock(mutex_);
    std::vector<NodeId> out;
    for (const auto& [node, copy] : copies_)
        if (now_ms - copy.read_ms < ACTIVE_MS) out.push_back(node);
    return out;
}

Result<std::string> CopySource::read(std::string_view bytes) {
    const CopyRange range = TRY(decode_range(bytes));
    {
        const std::lock_guard lock(mutex_);
        const auto copy = std::find_if(copies_.begin(), copies_.end(),
                                       [&](const auto& one) { return one.second.name == range.copy; });
        if (copy == copies_.end()) return make_error(Code::not_found, "the store copy {} no longer exists", range.copy);
        copy->second.read_ms = parts_.clock.monotonic_ms();
    }
    if (!is_file_name(range.file) || range.bytes > RANGE_BYTES_MAX)
        return make_error(Code::invalid, "invalid range request for a store copy: {} bytes of {}", range.bytes,
                          range.file);
    const auto file =
        TRY(parts_.files.open(fmt::format("{}/{}/{}", parts_.snapshots, range.copy, range.file), OpenMode::read));
    std::string out(range.bytes, '\0');
    out.resize(TRY(file->pread(out.data(), out.size(), range.offset)));
    if (range.wants_hash) return hash_of_range(out);
    return out;
}

void CopySource::end(NodeId to) {
    std::string name;
    {
        const std::lock_guard lock(mutex_);
        const auto copy = copies_.find(to);
        if (copy == copies_.end()) return;
        name = copy->second.name;
        if (copy->second.hold) holds_[to] = {std::move(copy->second.hold), parts_.clock.monotonic_ms()};
        copies_.erase(copy);
    }
    parts_.remove(name);
}

void CopySource::clean() {
    const int64_t now_ms = parts_.clock.monotonic_ms();
    std::vector<NodeId> unread;
    std::vector<NodeId> fetched;
    {
        const std::lock_guard lock(mutex_);
        std::erase_if(holds_, [&](const auto& one) { return now_ms - one.second.end_ms > UNREAD_MS; });
        for (const auto& one : holds_)
            fetched.push_back(one.first);
        for (const auto& [node, copy] : copies_)
            if (now_ms - copy.read_ms > UNREAD_MS) unread.push_back(node);
    }
    for (const NodeId node : unread)
        end(node);
    for (const NodeId node : fetched) {
        if (!parts_.is_in_sync(node)) continue;
        const std::lock_guard lock(mutex_);
        holds_.erase(node);
    }
}

bool CopySource::release_log() {
    const std::lock_guard lock(mutex_);
    bool released = !holds_.empty();
    holds_.clear();
    for (auto& [node, copy] : copies_)
        released = std::exchange(copy.hold, nullptr) != nullptr || released;
    return released;
}

// ---------------------------------------------------------------- fetch one

Result<std::string> read_copy_file(const CopyTarget::Read& read,
                                   const std::string& copy,
                                   const std::string& file,
                                   uint64_t bytes_max) {
    std::string out;
    while (true) {
        const std::string part =
            TRY(read({.copy = copy, .file = file, .offset = out.size(), .bytes = CopySource::RANGE_BYTES_MAX}));
        out += part;
        if (part.size() < CopySource::RANGE_BYTES_MAX) return out;
        if (out.size() > bytes_max) return make_error(Code::too_large, "{} of the store copy is too large", file);
    }
}

Status CopyTarget::fetch(const std::string& copy, const Read& read, const std::string& without) {
    const auto includes = [&](std::string_view file) { return without.empty() || !file.starts_with(without); };
    return fetch(copy, read, Options{.includes = includes});
}

Status CopyTarget::fetch(const std::string& copy, const Read& read, const Options& options) {
    const std::string checksums =
        TRY(read_copy_file(read, copy, std::string(datapath::CHECKSUMS), datapath::CHECKSUMS_BYTES_MAX));
    std::vector<Wanted> wanted = TRY(datapath::parse_checksums(checksums).context("the store copy"));
    for (const Wanted& file : wanted)
        if (!is_file_name(file.name))
            return make_error(Code::corrupt, "the store copy contains an invalid file name: {}", file.name);
    std::erase_if(wanted, [&](const Wanted& file) { return !options.includes(file.name); });
    TRY(files_.make_dirs(directory_));
    TRY(remove_others(wanted));
    progress_ = {};
    for (const Wanted& file : wanted)
        progress_.total_bytes += file.bytes;
    if (options.make_space) {
        const uint64_t present_bytes = std::min(TRY(files_.disk_usage(directory_)), progress_.total_bytes);
        TRY(options.make_space(progress_.total_bytes - present_bytes));
    }
    std::set<std::string> directories = {directory_};
    for (const Wanted& file : wanted) {
        const std::string directory = parent_dir(directory_ + "/" + file.name);
        if (directories.insert(directory).second) TRY(files_.make_dirs(directory));
        TRY(fetch_file(copy, file, read).context("{}", file.name));
    }
    for (const std::string& directory : directories)
        TRY(files_.sync_dir(directory));
    return {};
}

/// A range from an earlier attempt is kept only if the source has the same hash for it. The file's checksum cannot decide that:
/// all files of one size that end in their own CRC-32C, such as two versions of a manifest, have the same CRC-32C.
Status CopyTarget::fetch_file(const std::string& copy, const Wanted& wanted, const Read& read) {
    const auto file = TRY(files_.open(directory_ + "/" + wanted.name, OpenMode::create));
    if (TRY(file->size()) > wanted.bytes) TRY(file->truncate(0));
    const uint64_t present_bytes = TRY(file->size());
    uint32_t crc = 0;
    for (uint64_t offset = 0; offset < wanted.bytes;) {
        const bool is_present = offset < present_bytes;
        const uint64_t count =
            std::min((is_present ? present_bytes : wanted.bytes) - offset, CopySource::RANGE_BYTES_MAX);
        CopyRange range{.copy = copy, .file = wanted.name, .offset = offset, .bytes = count, .wants_hash = true};
        std::string part;
        bool is_current = false;
        if (is_present) {
            part.resize(count);
            TRY(read_exactly(*file, part.data(), count, offset));
            const Result<std::string> hash = read(range);
            is_current = hash.ok() && *hash == hash_of_range(part);
        }
        if (!is_current) {
            range.wants_hash = false;
            part = TRY(read(range));
            if (part.size() != count) return make_error(Code::corrupt, "{} of {} bytes", part.size(), count);
            TRY(write_all(*file, part, offset));
        }
        crc = crc32c(part, crc);
        offset += count;
        progress_.bytes += count;
        if (on_progress_) on_progress_(progress_);
    }
    if (crc != wanted.crc) return make_error(Code::corrupt, "checksum mismatch in the store copy");
    return file->sync_data();
}

Status CopyTarget::remove_others(const std::vector<Wanted>& wanted) {
    std::set<std::string_view> names;
    for (const Wanted& file : wanted)
        names.insert(file.name);
    for (const std::string& name : TRY(datapath::files_below(files_, directory_)))
        if (!names.contains(name)) TRY(files_.remove(directory_ + "/" + name));
    return {};
}

}  // namespace belfry::cluster
