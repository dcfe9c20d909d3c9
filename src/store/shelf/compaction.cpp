#include "store/shelf/compaction.h"

namespace belfry::store {
namespace {

// Of all running compactions in the process, because the stores share a disk.
std::atomic<uint64_t> all_reserved_bytes{0};

}  // namespace

Compaction::Compaction(Host host) : host_(std::move(host)) {
    reading_.on_damage = [this](const Damage& damage) {
        if (damage.effect == Damage::Effect::skipped)
            skipped_.try_emplace(std::string(damage.file), fmt::format("{}: {}", damage.block, damage.reason));
        return Status();
    };
}

Compaction::~Compaction() {
    all_reserved_bytes -= reserved_bytes_;
}

Status Compaction::take(std::vector<FileEntry> files, const std::set<std::string>& names) {
    std::erase_if(files, [&](const FileEntry& file) { return !names.contains(file.name); });
    return take(files);
}

Status Compaction::take(const std::vector<FileEntry>& files) {
    std::vector<std::string> added;
    uint64_t bytes = 0;
    for (const FileEntry& file : files) {
        if (!inputs_.insert(file.name).second) continue;
        added.push_back(file.name);
        bytes += file.bytes;
    }
    if (added.empty()) return {};
    reserved_bytes_ += bytes;
    const uint64_t needed_bytes = (all_reserved_bytes += bytes) + host_.keep_free_bytes;
    const uint64_t free_bytes = TRY(host_.folder.free_bytes());
    if (free_bytes < needed_bytes && host_.is_optimistic)
        free_bytes_min_ = free_bytes / 4;
    else if (free_bytes < needed_bytes)
        return make_error(Code::try_again, "not enough disk space: compaction needs {} KiB, and {} KiB are free",
                          needed_bytes >> 10, free_bytes >> 10);
    for (const std::string& name : added)
        TRY(host_.verify(name));
    return {};
}

Status Compaction::checkpoint() const {
    if (free_bytes_min_ > 0 && TRY(host_.folder.free_bytes()) < free_bytes_min_)
        return make_error(Code::try_again, "not enough disk space: rewriting the remaining data needs up to {} KiB",
                          reserved_bytes_ >> 10);
    return host_.checkpoint();
}

uint64_t Compaction::new_seq(uint64_t count) {
    const uint64_t first = host_.next_seq.fetch_add(count);
    for (uint64_t seq = first; seq < first + count; ++seq)
        seqs_.push_back(seq);
    return first;
}

// What cannot be listed now is removed at the next start.
std::set<std::string> Compaction::written_files() const {
    std::set<std::string> out;
    const auto names = host_.folder.store_files();
    for (const std::string& name : names ? *names : std::vector<std::string>())
        if (std::any_of(seqs_.begin(), seqs_.end(), [&](uint64_t seq) { return has_seq(name, seq); })) out.insert(name);
    return out;
}

}  // namespace belfry::store
